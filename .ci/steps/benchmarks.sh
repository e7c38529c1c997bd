#!/usr/bin/env bash
# Runs the benchmarks briefly, to show that they work. It does not compare any timings.
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"

# In the clone of .ci/run, the output of an earlier step is up to date.
[[ -z ${CI_SUMMARY:-} || ! -d verification/lock-benchmarks/target/lib ]] || export BENCH_SKIP_BUILD=1
verification/lock-benchmarks/run.sh smoke || fail "the smoke run of the benchmarks"
BENCH_SKIP_BUILD=1 verification/lock-benchmarks/run.sh jmh -f 0 -wi 0 -i 1 -r 50ms -v SILENT || fail "the JMH benchmarks"
