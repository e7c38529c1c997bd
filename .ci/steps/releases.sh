#!/usr/bin/env bash
# Compares this version with the latest release: public API, logger names, lock ids, and locks that instances of both versions
# share on Redis and PostgreSQL. With "stores", they share locks on the other stores. With "all", it does both with all releases.
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"
source .ci/lib/tests.sh

case ${1:-} in
  '') selection=latest seconds=10 tags='gate | !all' ;;
  stores) selection=latest seconds=10 tags='all & !gate' ;;
  all) selection=all seconds=20 tags='any() | none()' ;;
  *) fail "usage: releases.sh [stores | all]" ;;
esac
require_history
.ci/compile-release.sh "$work/releases" "$selection" || fail "the releases could not be compiled"
run_named_tests "releases-${1:-latest}" verification/lock-compatibility-tests 'io/distributedlock/compatibility/*Tests,KeyShapesTests' \
  "-Dlock.test.release=$work/releases" "-Dlock.test.seconds=$seconds" "-Dtest.tags=$tags"
require_classes "releases-${1:-latest}" RollingUpgradeTests
