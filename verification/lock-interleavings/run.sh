#!/usr/bin/env bash
# Runs the engine under a controlled scheduler. See README.md.
#
#   run.sh check [SCHEDULES]       runs each scenario with the seeds from 0 to SCHEDULES - 1
#   run.sh search MINUTES          runs all scenarios with random seeds for that time
#   run.sh replay SCENARIO SEED    runs one schedule, and prints each context switch
#
# SCENARIOS is a regular expression that selects scenarios. WORKERS is the number of JVMs. SKIP_BUILD=1 uses the last build.
source "$(dirname "${BASH_SOURCE[0]}")/../../.ci/lib/step.sh"

readonly MODULE=verification/lock-interleavings
readonly TARGET=$MODULE/target
readonly DEFAULT_SCHEDULES=240
pids=()

stop_servers() { ((${#pids[@]} == 0)) || kill "${pids[@]}" 2>/dev/null; }

build() {
  mvn -B -q -Pinterleavings -pl "$MODULE" -am process-test-classes || fail "the build of $MODULE"
  rm -rf "$TARGET/probed"
  java -XX:TieredStopAtLevel=1 -cp "$(<"$TARGET/classpath")" \
    "$MODULE/src/test/instrumentation/InsertProbes.java" lock-core/target/classes "$TARGET/probed" || fail "inserting the probes"
}

# Replaces the current shell with the JVM of one worker.
start_worker() {
  local worker=$1 classpath pin=()
  shift
  classpath=$(<"$TARGET/classpath")
  # Only one thread runs at a time, and a context switch is much faster within one processor.
  ((${#processors[@]} == 0)) || pin=(taskset -c "${processors[worker % ${#processors[@]}]}")
  exec ${pin[@]+"${pin[@]}"} "$TARGET/fray/fray-java/bin/java" -Xmx1g -XX:+UseSerialGC \
    --patch-module "java.base=$TARGET/fray/fray-java/virtual-time" \
    "-javaagent:$(tr : '\n' <<<"$classpath" | grep /fray-instrumentation-agent-)" "-agentpath:$(echo "$TARGET"/fray/fray-jvmti/*jvmti.*)" \
    "-Dfray.workDir=$work/fray-$worker" "-Dscenarios=${SCENARIOS:-.*}" "-Dworker=$worker" "-Dworkers=$workers" "-Dresult=$work/result-$worker" \
    "-DhangSeconds=${HANG_SECONDS:-120}" -cp "$TARGET/probed:$TARGET/test-classes:$classpath" io.distributedlock.interleavings.Interleavings "$@"
}

list_processors() {
  local range
  command -v taskset >/dev/null || return 0
  for range in $(taskset -cp $$ | sed 's/.*: //; s/,/ /g'); do seq "${range%-*}" "${range#*-}"; done
}

main() {
  local worker status=0
  [[ $* =~ ^(check( [1-9][0-9]*)?|search\ [0-9]+(\.[0-9]+)?|replay\ [A-Za-z]+\ [0-9]+)$ ]] ||
    fail "usage: run.sh check [SCHEDULES] | search MINUTES | replay SCENARIO SEED"
  [[ $* != check ]] || set -- check "$DEFAULT_SCHEDULES"
  [[ ${SKIP_BUILD:-} == 1 ]] || build
  processors=($(list_processors))
  workers=${WORKERS:-$((${#processors[@]} > 4 ? 4 : ${#processors[@]} > 0 ? ${#processors[@]} : 2))}
  [[ $1 != replay ]] || workers=1
  for ((worker = 0; worker < workers; worker++)); do
    start_worker "$worker" "$@" &
    pids+=($!)
  done
  for worker in "${pids[@]}"; do wait "$worker" || status=1; done
  pids=()
  # Each line of a result has a scenario, its number of schedules and its number of failures.
  report "$(cat "$work"/result-* | awk '!seen[$1]++ { scenarios++ } { schedules += $2; failed += $3 }
    END { printf "Interleavings: %d schedules of %d scenarios, %d failed", schedules, scenarios, failed }')"
  ((status == 0)) || fail "the engine under the controlled scheduler"
}

main "$@"; exit
