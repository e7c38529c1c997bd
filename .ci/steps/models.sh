#!/usr/bin/env bash
# Checks the protocol models with Spin.
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"

command -v spin >/dev/null && command -v gcc >/dev/null || skip "the protocol models need spin and gcc"
verification/models/run.sh quick || fail "the protocol models"
