#!/usr/bin/env bash
# Runs the engine under a controlled scheduler with fixed seeds: 240 schedules of each scenario.
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"

verification/lock-interleavings/run.sh check 240
