# Runs tests with Maven and evaluates Surefire's reports. Needs step.sh.
#
# A failed test fails the step. The only exception is a test with @Tag("timing") that passes when it is run again.

# More failures than this are not caused by a pause of the machine.
readonly MAX_RERUNS=2

# Sets the array "readme_command" to the first line of the first code block below "Run the tests" in README.md.
read_readme_command() {
  read -r -a readme_command < <(awk '/^#+ +Run the tests *$/ { heading = 1; next }
    heading && /^```/ { if (block) exit; block = 1; next }
    heading && block && NF && !/^ *#/ { print; exit }' README.md)
  ((${#readme_command[@]})) || fail 'README.md has no code block below the heading "Run the tests"'
  # The tests in containers are a separate step.
  [[ ! -e /var/run/docker.sock ]] || readme_command+=(-P '!docker')
}

# Prints a line for each test of a run. The fields, separated by tabs, are outcome, module, class, test and message.
test_results() {
  find . -path "*/target/surefire-reports/TEST-*-$1.xml" -exec awk -v OFS='\t' '
    function attribute(name) {
      if (!match($0, " " name "=\"[^\"]*\"")) return ""
      return substr($0, RSTART + length(name) + 3, RLENGTH - length(name) - 4)
    }
    function flush() {
      if (outcome == "") return
      if (cause != "" && !index(message, cause)) message = substr(message, 1, 250) " (root cause: " cause ")"
      sub(/^(&#10;)+/, "", message); gsub(/(&#10;|&#9;)+/, " ", message); gsub(/&quot;/, "\"", message)
      gsub(/&lt;/, "<", message); gsub(/&gt;/, ">", message); gsub(/&apos;/, "\047", message); gsub(/&amp;/, "\\&", message)
      print outcome, module, class, test, substr(message, 1, 500)
    }
    /^ *<testcase / {
      flush()
      module = FILENAME; sub(/^\.\//, "", module); sub(/\/?target\/surefire-reports\/.*/, "", module)
      class = attribute("classname"); sub(/\(.*/, "", class)
      test = attribute("name"); if (test == "") test = "(class)"
      outcome = "passed"; message = ""; cause = ""
    }
    /^ *<skipped/ { outcome = "skipped"; message = attribute("message") }
    /^ *<(failure|error)[ >]/ { outcome = "failed"; message = attribute("message"); trace = 1 }
    trace && /^Caused by: / { cause = substr($0, 12) }
    /<\/(failure|error)>|^ *<(failure|error) .*\/>$/ { trace = 0 }
    END { flush() }' {} +
}

# Runs a Maven command, and writes its test results to $work/NAME.results. The suffix separates the reports of runs.
record_tests() {
  local name=$1 status logged
  shift
  find . -path "*/target/surefire-reports/*-$name.*" -delete
  "$@" -Dmaven.test.failure.ignore "-Dsurefire.reportNameSuffix=$name" 2>&1 | tee "$work/$name.log" |
    sed -u -e '/^\(\[INFO\] \)\{0,1\}Download\(ing\|ed\) from /d' -e '/^Progress (/d'
  status=${PIPESTATUS[0]}
  test_results "$name" >"$work/$name.results"
  # A report can overwrite another one, for example if two JVMs run parts of one class. That must not hide a failure.
  logged=$(grep -aoE 'Tests run: [0-9]+, Failures: [0-9]+, Errors: [0-9]+, Skipped: [0-9]+$' "$work/$name.log" |
    awk '{ failures += $5 + $7 } END { print failures + 0 }')
  ((logged <= $(count_tests "$name" '^failed'))) || fail "Maven logged $logged failed tests, but the reports lack some of them"
  return "$status"
}

# Runs the failed tests again. JUnit selects only those that have the tag, so any other test remains failed.
rerun_timing_tests() {
  local name=$1 tests modules
  shift
  tests=$(awk -F '\t' '$1 == "failed" { sub(/[([].*/, "", $4); print $3 "#" $4 }' "$work/$name.results" | sort -u)
  [[ -n $tests ]] && (($(wc -l <<<"$tests") <= MAX_RERUNS)) && ! grep -q '#$' <<<"$tests" || return 0
  modules=$(awk -F '\t' '$1 == "failed" { print $2 }' "$work/$name.results" | sort -u | paste -sd ,)
  record_tests "$name-rerun" "$@" -pl "$modules" -am "-Dtest=$(paste -sd , <<<"$tests")" -Dtest.chosen=timing \
    -Dtest.left-out= -Dsurefire.failIfNoSpecifiedTests=false -Dspring-javaformat.skip -Dmaven.javadoc.skip || return 0
  ! grep -q '^failed' "$work/$name-rerun.results" || return 0
  awk -F '\t' -v OFS='\t' '
    FILENAME == ARGV[1] { if ($1 == "passed") passed[$2, $3, $4]; next }
    $1 == "failed" && ($2, $3, $4) in passed { $1 = "flaky" }
    { print }' "$work/$name-rerun.results" "$work/$name.results" >"$work/merged" && mv "$work/merged" "$work/$name.results"
}

# Prints the number of tests of a run whose line in the results matches a pattern.
count_tests() { grep -cE "$2" "$work/$1.results"; }

# run_tests NAME COMMAND...: runs tests with a Maven command. Ends the step unless they pass.
run_tests() {
  local name=$1 status passed failed outcome module class test message
  shift
  echo "$*"
  record_tests "$name" "$@"
  status=$?
  ((status != 0)) || rerun_timing_tests "$name" "$@"
  while IFS=$'\t' read -r outcome module class test message; do
    report "  $outcome: $class.$test in $module: ${message:-see its report}"
  done < <(grep -v '^passed' "$work/$name.results")
  passed=$(count_tests "$name" '^(passed|flaky)') failed=$(count_tests "$name" '^failed')
  report "Tests $name: $passed passed, $failed failed, $(count_tests "$name" '^skipped') skipped"
  ((status == 0)) || fail "Maven exited with $status"
  ((failed == 0)) || fail "tests failed"
  ((passed > 0)) || fail "no test ran"
}
