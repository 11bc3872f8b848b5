name: CI

on:
  pull_request:
  push:
    branches: [main]
  schedule:
    - cron: "17 2 * * *"

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

env:
  DOTNET_CLI_TELEMETRY_OPTOUT: 1
  DOTNET_NOLOGO: 1

jobs:
  linux:
    uses: ./.github/workflows/levels.yml
    with:
      levels: ${{ github.event_name == 'schedule' && '["full", "release modes"]' || '["short"]' }}

  # The scenario of `.ci/run release shipped`, with the real base images.
  compose:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          # The upgrades build an earlier commit.
          fetch-depth: 0
          persist-credentials: false
      - run: tests/Shipped/scenario.py

  quick:
    strategy:
      fail-fast: false
      matrix:
        os: [windows-latest, macos-latest]
    runs-on: ${{ matrix.os }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - name: Run the README's first command and its .NET example
        shell: bash
        run: .ci/readme
      # The test command of the README.
      - run: dotnet test -c Release tests/Quick.slnf
