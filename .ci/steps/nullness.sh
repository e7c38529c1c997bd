#!/usr/bin/env bash
# Runs NullAway in JSpecify mode on the new source files. It needs JDK 25, because the compiler of JDK 17 does not read
# type annotations from class files. With "all", it shows that all sources and tests compile on JDK 25 without a warning.
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"

use_jdk_25 || skip "NullAway needs JDK 25; set JAVA25_HOME"
list_new_files
grep /src/main/ "$work/new-files" >"$work/new-sources"
# NullAway would not see files that are already compiled.
copy_sources build && cd "$work/build" || fail "the sources could not be copied"

# The pattern matches every file except the new ones. It can be too long for a command line.
echo "-Dnullness.exempt=(?!.*/($(paste -sd '|' "$work/new-sources"))\$).*" >>.mvn/maven.config
# Error Prone uses internal packages of the compiler.
for package in api code comp file main model parser processing tree util; do
  MAVEN_OPTS+=" --add-opens jdk.compiler/com.sun.tools.javac.$package=ALL-UNNAMED"
done
export MAVEN_OPTS
if [[ ${1:-} == all ]]; then
  # The excluded module has no sources of its own.
  goal=(package -DskipTests -Dmaven.javadoc.skip=true -pl '!verification/lock-spring-boot-3-application-tests')
else
  goal=(compile -am -pl "$(sed 's|/src/main/.*||' "$work/new-sources" | sort -u | paste -sd ,)")
fi
"${MVN[@]}" -q -Pall -fae "${goal[@]}" || fail "NullAway or the compiler of JDK 25"
report "NullAway checked $(wc -l <"$work/new-sources") files"
