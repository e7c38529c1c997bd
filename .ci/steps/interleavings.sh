#!/usr/bin/env bash
# Runs the engine under a controlled scheduler, with fixed seeds and a fixed number of schedules.
exec "$(dirname "${BASH_SOURCE[0]}")/../../verification/lock-interleavings/run.sh" check
