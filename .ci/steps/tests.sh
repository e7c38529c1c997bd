#!/usr/bin/env bash
# Runs the test command of README.md. With "gate" or "all", it runs only the tests that this level adds to the one below.
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"
source .ci/lib/tests.sh

kotlin_daemons() { grep -las 'KotlinCompile[D]aemon' /proc/[0-9]*/cmdline; }

read -r -a command < <(sed -n '/^## Run the tests$/,/^## /{/^mvn /p;}' README.md)
((${#command[@]})) || fail 'README.md has no Maven command below the heading "Run the tests"'
kotlin_daemons >"$work/daemons"
case ${1:-} in
  '') run_tests quick "${command[@]}" ;;
  gate) run_tests gate "${MVN[@]}" verify -Pgate '-Dtest.tags=gate | (timing & !all)' ;;
  all) run_tests all "${MVN[@]}" verify -Pall '-Dtest.tags=all & !gate' ;;
  *) fail "usage: tests.sh [gate | all]" ;;
esac
[[ -z $(kotlin_daemons | grep -vxFf "$work/daemons") ]] || fail "the build left a Kotlin daemon running"
