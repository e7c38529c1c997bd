#!/usr/bin/env bash
# Compares this version with the releases: public API, logger names, lock ids, and locks that instances of all versions share.
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"
source .ci/lib/tests.sh

require_history
.ci/compile-release.sh "$work/releases" || fail "the releases could not be compiled"
run_tests releases "${MVN[@]}" verify -pl verification/lock-compatibility-tests -am "-Dlock.test.release=$work/releases" \
  '-Dtest=io/distributedlock/compatibility/*Tests,KeyShapesTests' -Dsurefire.failIfNoSpecifiedTests=false
