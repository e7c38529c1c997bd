#!/usr/bin/env bash
# Runs a small application on each supported version of Spring Boot: alone, in one cluster, and processed ahead of time.
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"

# The latest patch of each supported minor version.
readonly SPRING_BOOT=(4.2.0 4.1.3 4.0.10 3.5.16)
readonly REPOSITORY=-Dmaven.repo.local=$work/repository

test_application() { mvn -B test "$REPOSITORY" "$@" | grep -E '^Sold|ERROR'; }

# The artifacts are installed into a copy of the local repository, so that other builds do not find them.
mkdir "$work/repository" "$work/class-paths"
[[ ! -d ~/.m2/repository ]] || cp -a ~/.m2/repository/. "$work/repository"
"${MVN[@]}" install -DskipTests "$REPOSITORY" || fail "the artifacts could not be installed"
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
test_application -Dtest=MixedClusterTests "-DargLine=-Dshop.class-paths=$work/class-paths" ||
  fail "one lock for applications on Spring Boot ${SPRING_BOOT[*]}"

use_jdk_25 || report "NOTE: the application is processed ahead of time on the default JDK, because JDK 25 is missing"
rm -rf target
test_application -Paot || fail "the application that is processed ahead of time"
