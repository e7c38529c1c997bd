#!/usr/bin/env bash
# Runs the stress tests on real servers with the default JIT compilers. With "failover", it runs the failover drills of Redis.
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"
source .ci/lib/tests.sh

if [[ ${1:-} == failover ]]; then
  # These drills run one at a time, because their holders must restore and renew locks within seconds. Together, the drills
  # overload two cores so much that a command takes up to a second.
  run_named_tests restoration :lock-store-redis DefaultsFailoverDrill,RollingRestartDrill -Dsurefire.jvm.args=-Xmx1g -Dtest.forks=1
  require_classes restoration {DefaultsFailover,RollingRestart}Drill
  # With a third drill in parallel, the Cluster drill can exceed its time limit on two cores.
  run_named_tests failover :lock-store-redis '*FailoverDrill,!DefaultsFailoverDrill' -Dsurefire.jvm.args=-Xmx1g -Dtest.forks=2
  require_classes failover {Sentinel,Cluster,GroupRestart}FailoverDrill
else
  run_named_tests stress :lock-store-redis,:lock-store-jdbc,:lock-store-etcd 'EngineOn*Tests,RedlockEngineTests' -Dsurefire.jvm.args=-Xmx1g
  require_classes stress EngineOn{Redis,Postgres}Tests RedlockEngineTests
fi
