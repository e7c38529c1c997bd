#!/usr/bin/env bash
# Builds the benchmarks and runs them; see README.md in this directory. BENCH_SKIP_BUILD=1 skips the build.
# BENCH_MYSQL and BENCH_MARIADB name the directories in which these servers are installed.
#
#   run.sh all [OPTION...]     measures all scenarios, or those that the options select
#   run.sh smoke               runs a selection briefly; like "all", it fails on a violation, an error or no work
#   run.sh report [FILE...]    prints the results of runs again
#   run.sh docs [FILE...]      writes the results of runs into docs/reference/benchmarks.md and results.md
#   run.sh fleet [OPTION...]   measures up to 100 instances that compete for locks
#   run.sh fleet-docs [FILE...]
#                              writes the results of "fleet" into docs/reference/benchmarks.md and fleet-results.md
#   run.sh shop [OPTION...]    measures a sale over HTTP with JPA on two instances
#   run.sh shop-docs [FILE]    writes the results of "shop" into docs/reference/benchmarks.md and results.md
#   run.sh faults [OPTION...]  counts second holders after restarts, failovers and eviction in Redis
#   run.sh interfaces [OPTION...]
#                              measures free locks through each interface, with a replica, and with eviction
#   run.sh held [OPTION...]    measures the idle cost of held locks, and their restoration after a restart
#   run.sh jmh [ARGUMENT...]   measures the costs within one JVM; the arguments are those of JMH
#
#   --only NAME,...            scenarios or groups, such as new-1,annotation; an unknown name lists all names
#   --contenders NAME,...      contenders, such as ours-jedis,si-jedis; an unknown name lists all names
#   --round-trip MILLISECONDS  the round trip to the server (default: 1); 0 is loopback without the proxy
#   --release DIR              adds the library of a compiled checkout, such as one from .ci/compile-release.sh
#   --twin NAME,...            runs a second copy of these contenders; the ratio of the copies shows the noise
#   --rounds N                 the measured rounds (default: 15 or 9, depending on the scenario)
#   --turn MILLISECONDS        the length of a turn (default: 300)
#   --warm-up SECONDS          the longest warm-up of a new JVM (default: 18); each scenario adds at most a third of it,
#                              or all of it for each JVM if a contender has several
#   --jvm 'OPTION...'          additional options of the worker JVMs, such as a profiler
#   --out FILE                 the result file (default: target/benchmarks/results.json in this module)
#
# "fleet" accepts --round-trip, --release, --jvm, --out (default: target/benchmarks/fleet/results.json) and these options:
#
#   --only NAME,...            scenarios, such as 20x4,100x8,transfers,carts,products
#   --contenders NAME,...      contenders, such as ours,ours-fair,mixed; with --only, each runs in each selected scenario
#   --store NAME               redis (default), postgres, mysql, mariadb, etcd or zookeeper
#   --rounds N                 how often each measurement is repeated (default: 1)
#   --seconds N                the length of each measurement (default: 6)
#   --warm-up SECONDS          the warm-up of a new JVM (default: 8)
#
# "shop" accepts --round-trip, --release, --jvm, --out (default: target/benchmarks/shop/results.json) and these options:
#
#   --only NAME,...            scenarios, such as hot,hot-read-20
#   --contenders NAME,...      ours, release, redisson, si or native
#   --store NAME               redis (default), or postgres for locks on the application's pool
#   --rounds N                 the measured rounds (default: 9)
#   --turn MILLISECONDS        the time in which a contender begins new requests (default: 1000)
#   --warm-up SECONDS          the longest warm-up of all contenders together (default: 900)
#
# "faults" accepts these options:
#
#   --only NAME,...            faults, such as RESTART,EVICTION; an unknown name lists all names
#   --runs N                   the runs of each fault and library (default: 10)
#   --parallel N               the runs that take place concurrently (default: 8)
#
# "interfaces" accepts --round-trip, --release, --jvm and these options:
#
#   --only NAME,...            plain (needs --release), replica or evicting
#   --interfaces NAME,...      annotation, template, mono or detached
#   --threads N,...            1, 4 or 16
#   --client NAME              lettuce (default) or jedis
#   --topology NAME            standalone (default), or cluster for a Cluster with one shard
#   --rounds N                 the measured rounds (default: 16)
#   --turn MILLISECONDS        the length of a turn (default: 250)
#   --warm-up SECONDS          the warm-up of each JVM (default: 20)
#
# "held" accepts --round-trip, --release, --jvm and these options:
#
#   --locks N                  the held locks (default: 100000)
#   --topology NAME            standalone (default), or cluster for a Cluster with one shard
#   --runs N                   the restarts (default: 2)
#   --seconds N                the length of each idle measurement (default: 20); 0 omits them
#   --warm-up SECONDS          the idle time before these measurements (default: 20)
set -eu
module=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
root=${module%/*/*}
if [[ ! ${1:-} =~ ^(all|smoke|report|docs|fleet|fleet-docs|shop|shop-docs|faults|interfaces|held|jmh)$ ]]; then
  sed -n '2,/^set /s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2
  exit 2
fi
if [[ ${BENCH_SKIP_BUILD:-} != 1 ]]; then
  # Maven does not remove the previous version of a dependency.
  rm -rf "$module/target/lib"
  (cd "$root" && mvn -B -q -Pall -pl verification/lock-benchmarks -am -DskipTests -Dmaven.javadoc.skip=true package)
fi
class_path="$module/target/classes:$module/target/lib/*"
[[ $1 != shop ]] || class_path+=":$module/target/lib/shop/*"
java=("${JAVA_HOME:+$JAVA_HOME/bin/}java" -Dfile.encoding=UTF-8 -cp "$class_path")
case $1 in
  jmh)
    exec "${java[@]}" org.openjdk.jmh.Main -foe true "${@:2}"
    ;;
  smoke)
    quick_start='-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-AlwaysPreTouch'
    BENCH_SKIP_BUILD=1 "$module/run.sh" fleet --only 3x8 --contenders ours,ours-fair --seconds 1 --warm-up 0 \
      --jvm "$quick_start" --out "$module/target/benchmarks/smoke/fleet.json"
    BENCH_SKIP_BUILD=1 "$module/run.sh" shop --only hot-read-3 --rounds 1 --turn 300 --warm-up 0 \
      --jvm "$quick_start" --out "$module/target/benchmarks/smoke/shop/results.json"
    # Each library, client and kind of load occurs at least once.
    set -- all --only new-4,rejected-4,min-hold-4,fair-3x8,wake-up,transfers,annotation-1,postgres-latency,etcd-1,zookeeper-1 \
      --contenders ours-lettuce,background-jedis,si-jedis,shedlock-lettuce,lock4j-jedis,redisson,raw-socket,ours,si,jetcd,curator \
      --rounds 3 --turn 150 --warm-up 0 --jvm "$quick_start" \
      --out "$module/target/benchmarks/smoke/results.json" "${@:2}"
    ;;
esac
# The driver's own compiler must not take a processor from the contenders.
exec "${java[@]}" -XX:TieredStopAtLevel=1 -XX:+UseSerialGC io.distributedlock.benchmarks.Benchmarks "$root" "$@"
