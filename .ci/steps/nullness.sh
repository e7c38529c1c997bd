#!/usr/bin/env bash
# Runs NullAway in JSpecify mode on the new source files.
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"

list_new_files
grep /src/main/ "$work/new-files" >"$work/new-sources"
# NullAway would not see files that are already compiled.
copy_sources build && cd "$work/build" || fail "the sources could not be copied"

# The pattern matches the exempt and the generated sources. It is too long for a command line.
exempt=$(grep '/src/main/.*\.java$' "$work/exempt-files" | paste -sd '|')
echo "-Dnullness.exempt=.*/(target/generated-sources/.*|$exempt)" >>.mvn/maven.config
# Error Prone uses internal packages of the compiler.
for package in api code comp file main model parser processing tree util; do
  MAVEN_OPTS+=" --add-opens jdk.compiler/com.sun.tools.javac.$package=ALL-UNNAMED"
done
export MAVEN_OPTS
modules=$(sed 's|/src/main/.*||' "$work/new-sources" | sort -u | paste -sd ,)
"${MVN[@]}" -q -Pall -fae compile -am -pl "$modules" || fail "NullAway"
report "NullAway checked $(wc -l <"$work/new-sources") files"
