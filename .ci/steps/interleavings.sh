#!/usr/bin/env bash
# Runs the engine under a controlled scheduler with fixed seeds: 60 schedules of each scenario, or 240 with "all".
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"

schedules=60
[[ ${1:-} != all ]] || schedules=240
verification/lock-interleavings/run.sh check "$schedules"
