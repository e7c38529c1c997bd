#!/usr/bin/env bash
# Runs the failover drills of Redis, and the stress tests on real servers, with the default JIT compilers.
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"
source .ci/lib/tests.sh

run_named_tests stress :lock-store-redis,:lock-store-jdbc,:lock-store-etcd \
  '*FailoverDrill,RollingRestartDrill,EngineOn*Tests,RedlockEngineTests' -Dsurefire.jvm.args=-Xmx1g
require_classes stress {SentinelFailover,ClusterFailover,RollingRestart}Drill EngineOn{Redis,Postgres}Tests
