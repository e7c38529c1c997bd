name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        # A push or pull request runs the gate. The nightly and the manual run include all steps, in two jobs.
        # "release" ends with the mutation tests.
        level: ${{ fromJSON((github.event_name == 'schedule' || github.event_name == 'workflow_dispatch') && '["all", "release"]' || '[""]') }}
    env:
      LEVEL: ${{ matrix.level }}
    steps:
      - uses: actions/checkout@v5
        with:
          # The compatibility tests and the linter need the released commits.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - uses: stCarolas/setup-maven@v5
        with:
          maven-version: 3.10.3
      - uses: mamba-org/setup-micromamba@v2
        if: env.LEVEL != ''
      # The runner's image includes a browser.
      - run: sudo apt-get update && sudo apt-get install -y etcd-server etcd-client pgbouncer pgpool2 prometheus spin
      - run: .ci/run ${LEVEL:+"$LEVEL"}

  # The scripts in .ci need Linux, so this job runs the README's test command, which includes the sample's sale.
  macos:
    runs-on: macos-15
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - uses: stCarolas/setup-maven@v5
        with:
          maven-version: 3.10.3
      - run: mvn -B -T 2 verify
