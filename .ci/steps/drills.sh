#!/usr/bin/env bash
# Runs every drill that stress.sh and real-servers.sh do not run. Some drills measure time, so only one runs at a time.
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"
source .ci/lib/tests.sh

# With 100,000 waiters, the serial collector of the other tests pauses for longer than the command timeout.
run_named_tests load verification/lock-application-tests LoadDrill -Dsurefire.jvm.args=-Xmx1g

git ls-files '*Drill.java' | grep -vE '(Failover|/RollingRestart|/MySqlCrash|/Load)Drill' >"$work/drills"
mapfile -t drills < <(sed 's|.*/||; s|\.java$||' "$work/drills")
modules=$(sed 's|/src/test/.*||' "$work/drills" | sort -u | paste -sd ,)
# RedisStartupDrill takes about eight minutes with 10 starts, which is half of its default.
run_tests drills mvn -B -Pgate package -pl "$modules" -am "-Dtest=$(IFS=,; echo "${drills[*]}")" \
  -Dsurefire.failIfNoSpecifiedTests=false -Dtest.forks=1 -Dlock.test.starts=10
require_classes drills "${drills[@]}"
