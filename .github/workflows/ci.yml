name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 5 * * 1"   # runs the part sweeps too, and advisories appear without a commit

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        part: [core, nodes, shipping, sweeps]
        exclude:
          - part: ${{ github.event_name == 'schedule' && 'none' || 'sweeps' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0   # the tests of upgrades build the last release from the history
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - name: Keep the build of the last release
        if: matrix.part == 'shipping'
        uses: actions/cache@v5
        with:
          path: ${{ runner.temp }}/cache/bloomcoin/releases
          key: releases-${{ hashFiles('tests/releases.txt', 'tests/build-release') }}
      - name: Install micromamba, with which ./dev gets a new OpenSSH
        if: matrix.part == 'shipping'
        uses: mamba-org/setup-micromamba@v3
      # The tests of partitions, of the image, of the Debian package and under emulators need root.
      - name: Run .ci/run
        run: |
          sudo git config --system --add safe.directory "$PWD"
          sudo env CI=true "PATH=$PATH" "DOTNET_ROOT=$DOTNET_ROOT" "XDG_CACHE_HOME=$RUNNER_TEMP/cache" bash .ci/run ${{ matrix.part }}
      - name: Keep the reports and the logs
        if: always()
        uses: actions/upload-artifact@v6
        with:
          name: reports-${{ matrix.part }}-${{ github.run_attempt }}
          path: TestResults
          retention-days: 14

  portable:
    strategy:
      fail-fast: false
      matrix:
        system: [windows-2025, macos-26, ubuntu-24.04-arm]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      # The job test runs the analyzers, and the tests that need Linux.
      - run: dotnet build --configuration Release -p:RunAnalyzers=false
      - name: Run all tests that need no Linux, of which ThisSystemTests starts nodes and pays
        if: runner.os != 'Linux'
        run: dotnet test --configuration Release --no-build --report-xunit-xml --results-directory TestResults
      # Linux skips no test, so this step chooses those that need no tools. Exit code 8 says that a project has none.
      - name: Run the quick tests, start nodes and pay
        if: runner.os == 'Linux'
        run: |
          options=(--configuration Release --no-build --report-xunit-xml --results-directory TestResults)
          dotnet test "${options[@]}" --filter-not-trait 'Needs=*' --ignore-exit-code 8
          dotnet test --project tests/BloomCoin.Platforms.Tests "${options[@]}" --filter-class '*ThisSystemTests'
      - name: Keep the reports and the logs
        if: always()
        uses: actions/upload-artifact@v6
        with:
          name: reports-${{ matrix.system }}-${{ github.run_attempt }}
          path: TestResults
          retention-days: 14

  # A job of its own, so that an advisory hides no result of the tests.
  audit:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - run: ./dev audit
