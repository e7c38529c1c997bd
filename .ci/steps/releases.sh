#!/usr/bin/env bash
# Compares this version with the release: the names in its user documentation, lock ids, and locks that instances of both
# versions share on Redis and PostgreSQL. With "stores", they share locks in the other setups.
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"
source .ci/lib/tests.sh

case ${1:-} in
  '') name=releases tags='gate | !all' classes=(RollingUpgradeTests DetachedLockTests EvictingRedisUpgradeTests RedisRestartUpgradeTests DocumentedNamesTests KeyShapesTests KeyFieldsTests) ;;
  stores) name=releases-stores tags='all & !gate' classes=(RollingUpgradeTests) ;;
  *) fail "usage: releases.sh [stores]" ;;
esac
require_history
.ci/compile-release.sh "$work/release" || fail "the release could not be compiled"
run_named_tests "$name" verification/lock-compatibility-tests 'io/distributedlock/compatibility/*Tests,KeyShapesTests' \
  "-Dlock.test.release=$work/release" -Dlock.test.seconds=10 "-Dtest.tags=$tags" "${REUSE_CLASSES[@]}"
require_classes "$name" "${classes[@]}"
