#!/usr/bin/env bash
# Builds lock-core twice, in different directories, and compares the jars.
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"

for copy in first second; do
  copy_sources "$copy" && (cd "$work/$copy" && "${MVN[@]}" -q -pl lock-core package -DskipTests) ||
    fail "lock-core could not be built"
done
for jar in "$work"/first/lock-core/target/lock-core-*.jar; do
  cmp "$jar" "$work/second/lock-core/target/${jar##*/}" || fail "${jar##*/} differs between two builds"
done
