#!/usr/bin/env bash
# Runs the published classes on Java 17, the oldest version that they support. It runs the tests that depend on the behavior of
# ForkJoinPool, and applications on Spring Boot 3.2. With "all", it runs the quick tests of the library's modules.
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"
source .ci/lib/tests.sh

homes=(/usr/lib/jvm/java-17-*)
java=${JAVA17_HOME:-${homes[0]}}/bin/java
[[ -x $java ]] || skip "Java 17 is missing; set JAVA17_HOME"
[[ $("$java" -version 2>&1) == *'version "17'* ]] || fail "$java is not Java 17; correct JAVA17_HOME"

if [[ ${1:-} == all ]]; then
  run_tests java-17 "${MVN[@]}" verify -pl lock-spring-boot-autoconfigure -am '-Dtest.tags=!gate & !all & !timing' "-Djvm=$java"
else
  run_named_tests java-17 verification/lock-spring-boot-3-tests 'PoolTaskTests,SharedThreadsTests,io/distributedlock/boot3/**/*Tests' "-Djvm=$java"
  require_classes java-17 PoolTaskTests SharedThreadsTests 'boot3\.'
fi
