# Runs tests with Maven. Needs step.sh.

# Maven compiles all Java tests again when a later step adds or omits the source directory of Kotlin.
readonly REUSE_CLASSES=(${CI_SOURCES_UNCHANGED:+-Dmaven.compiler.useIncrementalCompilation=false})

# Prints the end of the output of each test class that failed in the given log, and its seeds.
show_output_of_failures() {
  local class file
  sed -n 's/.*<<< \(FAILURE\|ERROR\)! -- in \([A-Za-z0-9_.]*\).*/\2/p' "$1" | sort -u | while read -r class; do
    find . -path '*/surefire-reports/*' -name "$class-output.txt" | while read -r file; do
      echo "The output of $class:"
      { grep -a -i seed "$file" | head -n 10; tail -n 100 "$file"; } | cut -c 1-400
    done
  done
}

# run_tests NAME COMMAND...: ends the step unless the tests pass. Writes $work/NAME.log, and sets "skipped".
run_tests() {
  local name=$1 log=$work/$1.log status total failed
  shift
  echo "$*"
  # Failed tests are counted below. Maven would otherwise skip the modules that depend on theirs.
  "$@" --no-transfer-progress --fail-at-end -Dmaven.test.failure.ignore 2>&1 | tee "$log"
  status=$?
  # The lines for failed tests are also present if the second attempt of a test with @Tag("timing") has passed.
  grep -a -A 4 -E ' -- Time elapsed: .*<<< (FAILURE|ERROR)!' "$log" | cut -c 1-300 | head -n 60 >>"${CI_SUMMARY:-/dev/null}"
  show_output_of_failures "$log"
  echo "The slowest classes:"
  sed -n 's/.*Time elapsed: \([0-9.]* s\).* -- in /\1 /p' "$log" | sort -rn | head -n 10
  read -r total failed skipped < <(grep -aoE 'Tests run: .*Skipped: [0-9]+(, Flakes: [0-9]+)?$' "$log" |
    awk '{ total += $3; failed += $5 + $7; skipped += $9 } END { print total + 0, failed + 0, skipped + 0 }')
  report "Tests $name: $((total - failed - skipped)) passed, $failed failed, $skipped skipped"
  ((status == 0 && failed == 0)) || fail "tests failed, or Maven could not run them"
  ((total > skipped)) || fail "no test ran"
}

# run_named_tests NAME MODULES TESTS [OPTION...]: runs the tests that match Surefire's patterns, regardless of their level.
run_named_tests() {
  # With the phase "test", a module would inherit the JUnit settings of the modules whose test jars it uses.
  run_tests "$1" "${MVN[@]}" package -pl "$2" -am "-Dtest=$3" -Dsurefire.failIfNoSpecifiedTests=false "${@:4}"
}

# require_classes NAME CLASS...: ends the step unless each class has run a test, so that a renamed class is noticed.
require_classes() {
  local class
  for class in "${@:2}"; do
    grep -a " -- in .*$class" "$work/$1.log" | grep -vE 'run: ([0-9]+),.*Skipped: \1,' >/dev/null ||
      fail "no test of ${class##*.} ran in $1"
  done
}
