#!/usr/bin/env bash
# Tests the sample's page and the incident page in Chromium. Screenshots go to sample-seckill-app/target/screenshots.
# The longer browser tests, which run every scenario on two instances, are part of "tests.sh release".
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"
source .ci/lib/packages.sh
source .ci/lib/tests.sh

readonly CLASSES=(io.distributedlock.sample.{IncidentPageTests,CurrentRunPageTests})

command -v chromedriver >/dev/null || install_packages chromium chromium-driver
command -v chromedriver >/dev/null || skip "Chromium and its driver are missing; run apt-get install chromium chromium-driver"

run_named_tests pages sample-seckill-app "$(IFS=,; echo "${CLASSES[*]}")" -Dspring-boot.repackage.skip -Dspring-javaformat.skip
require_classes pages "${CLASSES[@]}"
