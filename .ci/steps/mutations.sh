#!/usr/bin/env bash
# Seeds one fault at a time, and fails if the tests miss one that is not listed as harmless.
#
#   mutations.sh [engine | lua]
#
# The results are in verification/lock-mutations/target/PART.tsv.
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"

readonly MODULE=verification/lock-mutations
readonly JAVA_OPTIONS=(-Xmx1g -XX:+UseSerialGC -XX:TieredStopAtLevel=1 "-Djava.io.tmpdir=$work")

# A survivor runs every test that covers it, so these lists contain only fast and deterministic tests.
readonly GATE_PACKAGE=io.distributedlock.engine.gate
readonly ENGINE_CLASSES=("$GATE_PACKAGE".{Watchdog,Grant,'Grant$*',HandoffRules})
readonly ENGINE_TESTS=("$GATE_PACKAGE".{RenewalRules,DeadlineRace,TimeSlice,DeadlineRules,GrantRules,HoldRules,OvertakingRules}Tests)
readonly LUA_SCRIPTS=({part-lease-plain,lease,part-renew-plain,renew,extend,exchange,part-tokens,part-record}.lua)
readonly LUA_TESTS=(io.distributedlock.store.redis.operation.ExclusiveScriptTests)

commas() { local IFS=,; echo "$*"; }

# Builds a module, and sets "dependencies" to its class path and that of the tools.
build() {
  "${MVN[@]}" -q -Pmutations -pl "$1,$MODULE" -am test-compile dependency:build-classpath -Dmdep.outputFile=target/classpath ||
    fail "the build of $1"
  dependencies=$(<"$1/target/classpath"):$MODULE/target/test-classes:$(<"$MODULE/target/classpath")
}

mutate_engine() {
  build lock-test
  java "${JAVA_OPTIONS[@]}" -cp "lock-test/target/test-classes:lock-test/target/classes:$dependencies" \
    org.pitest.mutationtest.commandline.MutationCoverageReport --reportDir "$work/pit" --outputFormats CSV \
    --sourceDirs lock-core/src/main/java --mutableCodePaths "$PWD/lock-core/target/classes" \
    --targetClasses "$(commas "${ENGINE_CLASSES[@]}")" --targetTests "$(commas "${ENGINE_TESTS[@]}")" \
    --excludedGroups gate,all --threads 2 --timeoutConst 1500 "--jvmArgs=$(commas "${JAVA_OPTIONS[@]}")" || fail "PIT"
  # The columns are file, class, kind, method, line, status and test.
  awk -F , -v OFS='\t' '{
    sub(/.*\./, "", $2); sub(/.*\./, "", $3); sub(/Mutator/, "", $3)
    print ($6 ~ /^(KILLED|TIMED_OUT|MEMORY_ERROR)$/) ? "DETECTED" : "SURVIVED", $2 " " $4 ": " $3, $5, $7 " (" $6 ")"
  }' "$work/pit/mutations.csv" >"$1"
}

mutate_lua() {
  build lock-stores/lock-store-redis
  java "${JAVA_OPTIONS[@]}" -cp "$dependencies" -Dlogback.configurationFile=$MODULE/logback.xml \
    io.distributedlock.mutations.LuaMutations "$1" "$(commas "${LUA_SCRIPTS[@]}")" "$(commas "${LUA_TESTS[@]}")" || fail "the Lua mutations"
}

# Each line of the list explains one survivor, so that it cannot hide a second one with the same name.
check() {
  local part=$1 results=$2 total survivors unexplained
  sed -n 's/^\([^#].*\) -- .*/\1/p' "$MODULE/$part-survivors.txt" | sort >"$work/listed"
  awk -F '\t' '$1 == "SURVIVED" { print $2 }' "$results" | sort >"$work/survivors"
  comm -13 "$work/listed" "$work/survivors" | sed 's/^/Unexplained survivor: /' | tee "$work/unexplained"
  comm -23 "$work/listed" "$work/survivors" | sed 's/^/Listed, but not a survivor of this run: /'
  total=$(wc -l <"$results") survivors=$(wc -l <"$work/survivors") unexplained=$(wc -l <"$work/unexplained")
  report "Mutations $part: $total, of which $((total - survivors)) detected, $((survivors - unexplained)) listed, $unexplained unexplained"
  ((total > 0 && unexplained == 0))
}

[[ ${1:-} =~ ^(engine|lua|)$ ]] || fail "usage: mutations.sh [engine | lua]"
status=0
for part in ${1:-engine lua}; do
  "mutate_$part" "$MODULE/target/$part.tsv"
  check "$part" "$MODULE/target/$part.tsv" || status=1
done
((status == 0)) || fail "add a test for each unexplained survivor; see \"Mutation tests\" in CONTRIBUTING.md"
