#!/usr/bin/env bash
# Checks the format of all Java files, and runs Checkstyle with Spring's rules on the new source and test files.
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"

list_new_files
# Each check uses little more than one processor.
"${MVN[@]}" -q -N checkstyle:check "-Dcheckstyle.includes=$(paste -sd , "$work/new-files")" >"$work/checkstyle.log" 2>&1 &
checkstyle=$!
"${MVN[@]}" -q -Pall,docker,interleavings,mutations -pl '!lock-bom' spring-javaformat:validate
format=$?
wait "$checkstyle" || { cat "$work/checkstyle.log"; fail "Checkstyle"; }
((format == 0)) || fail "the format; run mvn -q spring-javaformat:apply -Pall,docker,interleavings,mutations -pl '!lock-bom'"
report "Checkstyle checked $(wc -l <"$work/new-files") files"
