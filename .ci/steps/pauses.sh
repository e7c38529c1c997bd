#!/usr/bin/env bash
# Runs the gate's tests of the Redis and JDBC stores, and the tests with the tag "timing" in the same classes, while the
# machine pauses. A test that needs a retry fails the step.
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"
source .ci/lib/tests.sh

command -v python3 >/dev/null || skip "the pauses need Python 3.9"
run_tests pauses .ci/with-pauses "${MVN[@]}" package -pl :lock-store-redis,:lock-store-jdbc -am \
  '-Dsurefire.includes=io/distributedlock/store/**/*Tests.java' -Dsurefire.failIfNoSpecifiedTests=false -Dtiming-tests.phase=test
! grep -aq "Flakes: " "$work/pauses.log" || fail "a test passed only at its second attempt"
