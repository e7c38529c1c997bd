#!/usr/bin/env bash
# Builds lock-core in two clones of the last commit, and compares the jars. It must also build without the Git history.
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"

git clone --quiet . "$work/first" && git clone --quiet . "$work/second" && copy_sources archive || fail "the sources could not be copied"
for copy in first second archive; do
  (cd "$work/$copy" && "${MVN[@]}" -q -pl lock-core package -DskipTests) || fail "lock-core could not be built in $copy"
done
for jar in "$work"/first/lock-core/target/lock-core-*.jar; do
  cmp "$jar" "$work/second/lock-core/target/${jar##*/}" || fail "${jar##*/} differs between two builds"
done
