#!/usr/bin/env bash
# Compares this version with the latest release, or with "all" releases: public API, logger names, lock ids, and locks that
# instances of different versions share.
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"
source .ci/lib/tests.sh

require_history
if [[ ${1:-} == all ]]; then selection=all seconds=20; else selection=latest seconds=10; fi
.ci/compile-release.sh "$work/releases" "$selection" || fail "the releases could not be compiled"
run_named_tests "releases-$selection" verification/lock-compatibility-tests 'io/distributedlock/compatibility/*Tests,KeyShapesTests' \
  "-Dlock.test.release=$work/releases" "-Dlock.test.seconds=$seconds"
