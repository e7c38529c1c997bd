#!/usr/bin/env bash
# Compares this version with the releases: public API, logger names, and locks that instances of all versions share.
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"
source .ci/lib/tests.sh

.ci/compile-release.sh --check 2>/dev/null || skip "this clone lacks a release; run git fetch --unshallow"
.ci/compile-release.sh "$work/releases" || fail "the releases could not be compiled"
run_tests releases "${MVN[@]}" verify -pl verification/lock-compatibility-tests -am "-Dlock.test.release=$work/releases" \
  '-Dtest=io/distributedlock/compatibility/*Tests' -Dsurefire.failIfNoSpecifiedTests=false
