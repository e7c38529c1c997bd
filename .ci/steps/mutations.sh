#!/usr/bin/env bash
# Seeds one fault at a time, and fails if the tests miss one that is not listed as harmless.
#
#   mutations.sh [PART]
#
# verification/lock-mutations/parts.sh defines the parts. The results are in verification/lock-mutations/target/PART.tsv.
# LOCK_MUTATIONS is a regular expression that replaces the Java code of a part, such as 'Gate\.handOn:.*'.
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"

readonly MODULE=verification/lock-mutations
readonly JAVA_OPTIONS=(-Xmx1g -XX:+UseSerialGC -XX:TieredStopAtLevel=1 "-Djava.io.tmpdir=$work" -Dlock.test.timeout-millis=1000)
source "$MODULE/parts.sh"
source "$MODULE/survivors.sh"

# PIT kills a test JVM after a timeout, so that JVM cannot stop its MariaDB server.
stop_servers() { pgrep -f -- "--datadir=$work/" | xargs -r kill -KILL; }

join() { local IFS=$1; shift; echo "$*"; }

# Prints the qualified names of classes in the first argument's directories, with commas between them.
qualify() {
  local roots=$1 name file names=()
  shift
  for name in "$@"; do
    file=$(find $roots -name "$name.java" -printf '%P')
    [[ -n $file ]] || { echo "No class $name in $roots" >&2; return 1; }
    file=${file%.java}
    names+=("${file//\//.}")
  done
  join , "${names[@]}"
}

# Builds modules. Sets "own" to their classes, and "dependencies" to their class paths and that of the tools.
build() {
  local each
  "${MVN[@]}" -q -Pmutations -pl "$(join , "$@" "$MODULE")" -am test-compile dependency:build-classpath \
    -Dmdep.outputFile=target/classpath || fail "the build of $*"
  own= dependencies=
  for each in "$@"; do
    own+=$each/target/test-classes:$each/target/classes: dependencies+=$(<"$each/target/classpath"):
  done
  dependencies+=$MODULE/target/test-classes:$(<"$MODULE/target/classpath")
  test_classes=$(qualify "${*/%//src/test/java}" "${tests[@]}") || fail "the tests of $part"
}

# Mutates the code in the first module, and runs the tests in the others. "timeout" is the time in milliseconds by which
# a test may exceed its usual duration. It must cover the start of a new JVM, or a survivor appears to be detected.
# "kept_calls" matches methods that only make progress or keep a cache. A mutation without such a call would only time out.
mutate_java() {
  local classes each selection=()
  build "${@:2}"
  classes=$(qualify "$1/src/main/java" "${code[@]%%.*}") || fail "the code of $part"
  for each in "${code[@]}"; do
    [[ $each == *.* ]] && selection+=("$each:.*") || selection+=("$each\..*")
  done
  java "${JAVA_OPTIONS[@]}" "-Dlock.mutations=${LOCK_MUTATIONS:-$(join '|' "${selection[@]}")}" \
    "-Dlock.mutations.kept-calls=${kept_calls:-}" -cp "$own$dependencies" org.pitest.mutationtest.commandline.MutationCoverageReport \
    --reportDir "$MODULE/target/pit" --outputFormats XML --sourceDirs "$1/src/main/java" --mutableCodePaths "$PWD/$1/target/classes" \
    --targetClasses "$classes,${classes//,/\$*,}\$*" --targetTests "$test_classes" --excludedGroups "${excluded:-all&!gate,long,slow,timing,release}" \
    ${mutators:+"--mutators=$mutators"} --threads 2 --timeoutConst "$timeout" "--jvmArgs=$(join , "${JAVA_OPTIONS[@]}")" || fail "PIT"
  read_pit_report "$1/src/main/java" <"$MODULE/target/pit/mutations.xml" >"$results"
}

mutate_lua() {
  build lock-stores/lock-store-redis
  java "${JAVA_OPTIONS[@]}" -cp "$dependencies" -Dlogback.configurationFile=$MODULE/logback.xml \
    io.distributedlock.mutations.LuaMutations "$results" "$(join , "${code[@]}")" "$test_classes" || fail "the Lua mutations"
}

mutate_sql() {
  build "$@"
  java "${JAVA_OPTIONS[@]}" -cp "$own$dependencies" -Dlogback.configurationFile=$MODULE/logback.xml \
    io.distributedlock.mutations.SqlMutations "$results" "$MODULE/sql-faults.txt" || fail "the SQL mutations"
}

# Seeds the faults of PART.txt in the first module, and runs the tests that this file names.
seed_faults() {
  local tests=()
  build "$@"
  java "${JAVA_OPTIONS[@]}" -cp "$own$dependencies" -Dlogback.configurationFile=$MODULE/logback.xml \
    io.distributedlock.mutations.SourceFaults "$results" "$MODULE/$part.txt" "$@" || fail "the faults of $part"
}

main() {
  local part results own dependencies test_classes status=0
  [[ -z ${1:-} || " ${PARTS[*]} " == *" $1 "* ]] || fail "usage: mutations.sh [$(join '|' "${PARTS[@]}")]"
  for part in ${1:-${PARTS[*]}}; do
    results=$MODULE/target/$part.tsv
    "part_$part"
    number_duplicates "$results"
    check_survivors "$part" "$results" "$MODULE/$part-survivors.txt" || status=1
  done
  ((status == 0)) || fail "add a test for each unexplained survivor; see \"Mutation tests\" in CONTRIBUTING.md"
}

main "$@"; exit
