#!/usr/bin/env bash
# Runs the tests of virtual threads and of ForkJoinPool on JDK 25. With "all", it runs the quick tests of the library's modules there.
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"
source .ci/lib/tests.sh

# As in an application, the classes are those that the default JDK has compiled.
java=$(use_jdk_25 >&2 || skip "JDK 25 is missing; set JAVA25_HOME" >&2; echo "$JAVA_HOME/bin/java") || exit
if [[ ${1:-} == all ]]; then
  run_tests jdk-25 "${MVN[@]}" verify -pl lock-spring-boot-autoconfigure -am '-Dtest.tags=!gate & !all & !timing' "-Djvm=$java"
else
  run_named_tests virtual-threads lock-spring-boot-autoconfigure VirtualThreadTests,TenantTemplatesTests,PoolTaskTests "-Djvm=$java"
  require_classes virtual-threads VirtualThreadTests TenantTemplatesTests PoolTaskTests
  ((skipped == 0)) || fail "tests were skipped on JDK 25"
fi
