#!/usr/bin/env bash
# Checks the format of all Java files, and runs Checkstyle with Spring's rules on the new source and test files.
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"

"${MVN[@]}" -q -Pall,docker,interleavings -pl '!lock-bom' spring-javaformat:validate ||
  fail "the format; run mvn -q spring-javaformat:apply -Pall,docker,interleavings -pl '!lock-bom'"
list_new_files
"${MVN[@]}" -q -N checkstyle:check "-Dcheckstyle.includes=$(paste -sd , "$work/new-files")" || fail "Checkstyle"
report "Checkstyle checked $(wc -l <"$work/new-files") files"
