#!/usr/bin/env bash
# Compiles each release in a separate checkout, for lock-compatibility-tests.
#
#   .ci/compile-release.sh DIR        creates DIR/01-COMMIT, DIR/02-COMMIT and so on, which must not exist yet
#   .ci/compile-release.sh DIR latest creates only the checkout of the latest release, as DIR
#   .ci/compile-release.sh --check    only checks that this clone has the commits of all releases
set -eu -o pipefail

# Oldest first.
readonly RELEASES=(04e1e32 780daa8 8a1b021a 71c1e418 e65aa5f8 ae1c5185 b5bc76ae 7a1006cd d30805b1 ff180911 37b50e77)
readonly MODULES=lock-test,lock-spring-boot-autoconfigure
readonly BOOT_3_MODULE=lock-spring-boot-3/lock-spring-boot-3-autoconfigure

directory=${1:?which directory}
root=$(git -C "$(dirname "${BASH_SOURCE[0]}")" rev-parse --show-toplevel)
for release in "${RELEASES[@]}"; do
  git -C "$root" cat-file -e "$release^{commit}"
done
[[ $directory != --check ]] || exit 0

# The older releases lack these JVM options.
MAVEN_OPTS="$(<"$root/.mvn/jvm.config") ${MAVEN_OPTS:-}"
export MAVEN_OPTS

for index in "${!RELEASES[@]}"; do
  checkout=$(printf '%s/%02d-%s' "$directory" $((index + 1)) "${RELEASES[index]}")
  if [[ ${2:-all} == latest ]]; then
    ((index == ${#RELEASES[@]} - 1)) || continue
    checkout=$directory
  fi
  git clone --quiet --no-hardlinks --no-checkout "$root" "$checkout"
  git -C "$checkout" checkout --quiet --detach "${RELEASES[index]}"
  modules=$MODULES
  [[ ! -d $checkout/$BOOT_3_MODULE ]] || modules+=,$BOOT_3_MODULE
  # The format, the warnings and the Javadoc of a release were checked when it was made. No property disables the last two.
  sed -e '/<arg>-Xlint:/d' -e '/<arg>-Werror</d' -e 's/<arg>-Xdoclint:[^<]*</<arg>-Xdoclint:none</' "$checkout/pom.xml" >"$checkout/pom.tmp"
  mv "$checkout/pom.tmp" "$checkout/pom.xml"
  # The annotation processors only write Spring Boot's metadata, which the comparison does not read.
  (cd "$checkout" && mvn -B -q -T 2 compile -Dspring-javaformat.skip -Denforcer.skip -Dmaven.compiler.proc=none -pl "$modules" -am)
done
