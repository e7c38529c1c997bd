#!/usr/bin/env bash
# Builds applications from the installed artifacts: each starter alone, and with Jedis, on the oldest and the newest Spring Boot.
# With "all", it builds the getting-started guide, other class paths, and a small shop (alone, in one cluster, and processed ahead of time).
#
# LOCK_BOOT selects other versions (separated by commas), and LOCK_CELLS other cells of the matrix (a regular expression).
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"
source .ci/lib/tests.sh

if [[ ${1:-} == all ]]; then
  # The oldest and the newest of each major version.
  readonly VERSIONS=${LOCK_BOOT:-3.5.0,3.5.16,4.0.0,4.2.1} TESTS='io/distributedlock/installed/*Tests'
  readonly CELLS=${LOCK_CELLS:-'^(3.5.0|4.2.1) (redis with .*|redlock with REDISSON)$|^(3.5.16|4.0.0) (redis|jdbc) alone'}
else
  readonly VERSIONS=${LOCK_BOOT:-3.5.0,4.2.1} TESTS=ClassPathMatrixTests CELLS=${LOCK_CELLS:-' alone$| redis with JEDIS$'}
fi
IFS=, read -r -a SPRING_BOOT <<<"$VERSIONS"
readonly REPOSITORY=-Dmaven.repo.local=$work/repository
version_option=-Ddistributed-lock.version=$(sed -n 's|^\t<version>\(.*\)</version>|\1|p' pom.xml)

test_application() { mvn -B test "$REPOSITORY" "$version_option" "$@" | grep -E '^Sold|ERROR'; }

# The artifacts are installed into a copy of the local repository, so that other builds do not find them.
copy_repository repository
mkdir "$work/class-paths"
read_readme_command Install
"${command[@]}" -B -q "$REPOSITORY" || fail "the artifacts could not be installed"
run_named_tests installed verification/lock-compatibility-tests "$TESTS" -Dtest.forks=1 \
  "-Dlock.test.repository=$work/repository" "-Dlock.test.boot=$VERSIONS" "-Dlock.test.cells=$CELLS"
[[ ${1:-} == all ]] || exit 0
cd verification/lock-compatibility-tests/application || exit 1

for version in "${SPRING_BOOT[@]}"; do
  starter=lock-spring-boot-starter
  [[ $version != 3.* ]] || starter=lock-spring-boot-3-starter
  rm -rf target
  test_application dependency:build-classpath -DincludeScope=runtime "-Dmdep.outputFile=$work/class-paths/$version" \
    "-Dspring-boot.version=$version" "-Dlock.starter=$starter" || fail "the application on Spring Boot $version"
  mv target/classes "$work/classes-$version"
  sed -i "1s|^|$work/classes-$version:|" "$work/class-paths/$version"
done
((${#SPRING_BOOT[@]} == 1)) || test_application -Dtest=MixedClusterTests "-DargLine=-Dshop.class-paths=$work/class-paths" ||
  fail "one lock for applications on Spring Boot ${SPRING_BOOT[*]}"

rm -rf target
test_application -Paot || fail "the application that is processed ahead of time"
