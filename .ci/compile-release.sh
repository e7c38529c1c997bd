#!/usr/bin/env bash
# Compiles the release in a separate checkout, for lock-compatibility-tests.
#
#   .ci/compile-release.sh DIR        creates the checkout as DIR, which must not exist yet
#   .ci/compile-release.sh --check    only checks that this clone has the commit of the release
set -eu -o pipefail

readonly RELEASE=c8f33586
readonly MODULES=lock-test,lock-spring-boot-autoconfigure,lock-spring-boot-3/lock-spring-boot-3-autoconfigure

checkout=${1:?which directory}
root=$(git -C "$(dirname "${BASH_SOURCE[0]}")" rev-parse --show-toplevel)
git -C "$root" cat-file -e "$RELEASE^{commit}"
[[ $checkout != --check ]] || exit 0

git clone --quiet --no-hardlinks --no-checkout "$root" "$checkout"
cd "$checkout"
git checkout --quiet --detach "$RELEASE"
# The format, the warnings and the Javadoc of the release were checked when it was made. No property disables the last two.
sed -e '/<arg>-Xlint:/d' -e '/<arg>-Werror</d' -e 's/<arg>-Xdoclint:[^<]*</<arg>-Xdoclint:none</' pom.xml >pom.tmp
mv pom.tmp pom.xml
mvn -B -q -T 2 compile -Dspring-javaformat.skip -Denforcer.skip -pl "$MODULES" -am
