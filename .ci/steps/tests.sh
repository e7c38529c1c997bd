#!/usr/bin/env bash
# Runs the test command of README.md. With "gate" or "all", it runs only the tests that this level adds to the one below.
# With "release", it runs the tests that "all" omits: those with the tag "release", and those of the level "all" in the
# sample, on message brokers, and in applications on Spring Boot 3.
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"
source .ci/lib/tests.sh

readonly FULL_TAGS='-Dtest.tags=((all & !gate) | ${long.tags} | timing)'

kotlin_daemons() { grep -las 'KotlinCompile[D]aemon' /proc/[0-9]*/cmdline; }

# Prints the generated Javadoc pages of internal packages.
internal_javadoc() { find . -path '*/apidocs/*' -name package-summary.html -exec grep -l 'Internal:' {} +; }

read_readme_command 'Run the tests'
kotlin_daemons >"$work/daemons"
case ${1:-} in
  '') run_tests quick "${command[@]}" ;;
  gate)
    # The quick tests do not compile Kotlin, so a Kotlin test without the tag would never run.
    [[ -z $(git grep -L '@Tag("gate")' -- '*Tests.kt') ]] || fail 'add @Tag("gate") to each Kotlin test class'
    run_tests gate "${MVN[@]}" verify '-Dtest.tags=(gate | !all) & !(${long.tags}) & !(${quick.tags})' "${REUSE_CLASSES[@]}"
    ;;
  all)
    run_tests all "${MVN[@]}" verify -Pall "$FULL_TAGS & !release" -Dskip.release-tests -Dmaven.javadoc.skip
    ;;
  release)
    # The subshell lets the second build run after a failure of the first.
    (run_tests release-modules "${MVN[@]}" verify -Pall "$FULL_TAGS" -Dskip.library-tests)
    modules=$?
    run_tests release-tag "${MVN[@]}" verify -Pall "$FULL_TAGS & release" -Dskip.release-tests -Dmaven.javadoc.skip
    ((modules == 0)) || exit 1
    [[ -z $(internal_javadoc) ]] || fail "add these packages to excludePackageNames in pom.xml: $(internal_javadoc)"
    ;;
  *) fail "usage: tests.sh [gate | all | release]" ;;
esac
[[ -z $(kotlin_daemons | grep -vxFf "$work/daemons") ]] || fail "the build left a Kotlin daemon running"
