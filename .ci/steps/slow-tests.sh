#!/usr/bin/env bash
# Runs the tests with @Tag("all"), which the test command of README.md leaves out, and generates the Javadoc.
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"
source .ci/lib/tests.sh

read_readme_command
run_tests all "${readme_command[@]}" -Pall -Dspring-javaformat.skip
# One module runs quick tests in this profile, so its tests do not show that the tag selects any.
(($(count_tests all '^passed.*lock-store-redis') > 0)) || fail 'no test with @Tag("all") ran'
