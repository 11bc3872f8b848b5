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
    strategy:
      fail-fast: false
      matrix:
        level: ${{ fromJSON(github.event_name == 'schedule' && '["full", "release modes"]' || '["short"]') }}
    runs-on: ubuntu-latest
    container:
      # .ci/run installs Debian's packages as root. Ubuntu lacks some of them, such as chromium-headless-shell.
      image: debian:12
      # Tests create network namespaces (--privileged), and check that orphaned processes have ended (--init reaps them).
      # Chromium and PostgreSQL use /dev/shm, which has 64 MB by default.
      options: --privileged --init --shm-size 2g
    steps:
      # Without git, the checkout would be an archive without history.
      - name: Install git and the libraries of the .NET SDK
        run: |
          apt-get -qq update
          apt-get -qq install -y --no-install-recommends bzip2 ca-certificates curl git libicu72 procps
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          # The upgrade tests build an earlier commit, and the format check compares with one.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 10.0.x
      - if: github.event_name == 'schedule'
        uses: mamba-org/setup-micromamba@v2
      - run: .ci/run ${{ matrix.level }}
      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: results of ${{ matrix.level }}
          path: TestResults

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
          dotnet-version: 10.0.x
      - name: Run the README's first command and its .NET example
        shell: bash
        run: .ci/readme
      # The test command of the README.
      - run: dotnet test -c Release tests/Quick.slnf
