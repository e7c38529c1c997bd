#!/usr/bin/env bash
# Compiles each release in a separate checkout, for lock-compatibility-tests.
#
#   .ci/compile-release.sh DIR        creates DIR/01-COMMIT, DIR/02-COMMIT and so on, which must not exist yet
#   .ci/compile-release.sh --check    only checks that this clone has the commits of all releases
set -eu -o pipefail

# Oldest first.
readonly RELEASES=(04e1e32 780daa8 8a1b021a)
readonly MODULES=lock-test,lock-spring-boot-autoconfigure

directory=${1:?which directory}
root=$(git -C "$(dirname "${BASH_SOURCE[0]}")" rev-parse --show-toplevel)
for release in "${RELEASES[@]}"; do
  git -C "$root" cat-file -e "$release^{commit}"
done
[[ $directory != --check ]] || exit 0

for index in "${!RELEASES[@]}"; do
  checkout=$(printf '%s/%02d-%s' "$directory" $((index + 1)) "${RELEASES[index]}")
  git clone --quiet --no-hardlinks --no-checkout "$root" "$checkout"
  git -C "$checkout" checkout --quiet --detach "${RELEASES[index]}"
  # The format of a release was checked when it was made.
  (cd "$checkout" && mvn -B -q -T 2 compile -Dspring-javaformat.skip -pl "$MODULES" -am)
done
