#!/usr/bin/env bash
# Runs Checkstyle with Spring's rules on the new source and test files.
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"

list_new_files
"${MVN[@]}" -q -N checkstyle:check "-Dcheckstyle.includes=$(paste -sd , "$work/new-files")" || fail "Checkstyle"
report "Checkstyle checked $(wc -l <"$work/new-files") files"
