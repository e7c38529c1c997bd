#!/usr/bin/env bash
# Runs the test command of README.md, and checks that it leaves no Kotlin daemon running.
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"
source .ci/lib/tests.sh

kotlin_daemons() { grep -las 'KotlinCompile[D]aemon' /proc/[0-9]*/cmdline; }

kotlin_daemons >"$work/daemons"
read_readme_command
run_tests quick "${readme_command[@]}"
[[ -z $(kotlin_daemons | grep -vxFf "$work/daemons") ]] || fail "the build left a Kotlin daemon running"
