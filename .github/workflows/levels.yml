# Runs levels of .ci/run on Debian, each in a job of its own. The other workflows call it.
name: Levels

on:
  workflow_call:
    inputs:
      levels:
        description: a JSON list of arguments for .ci/run
        required: true
        type: string

permissions:
  contents: read

jobs:
  linux:
    strategy:
      fail-fast: false
      matrix:
        level: ${{ fromJSON(inputs.levels) }}
    runs-on: ubuntu-latest
    container:
      # .ci/run installs Debian's packages as root. Ubuntu lacks some of them, such as chromium-headless-shell.
      image: debian:12
      # Tests create network namespaces (--privileged), and check that orphaned processes have ended (--init reaps them).
      # Chromium and PostgreSQL use /dev/shm, which has 64 MB by default.
      # The nodes of Kubernetes need a cgroup that passes its controllers on, and a folder that is not on overlayfs.
      options: >-
        --privileged --init --shm-size 2g
        ${{ matrix.level == 'release kubernetes' && '--cgroupns host --volume /tmp' || '' }}
    steps:
      # Without git, the checkout would be an archive without history.
      - name: Install git, Python and the libraries of the .NET SDK
        run: |
          apt-get -qq update
          apt-get -qq install -y --no-install-recommends bzip2 ca-certificates curl git libicu72 procps python3
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          # The upgrade tests build an earlier commit, and the format check compares with one.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - if: matrix.level != 'short'
        uses: mamba-org/setup-micromamba@v3
      - run: .ci/run ${{ matrix.level }}
      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: results of ${{ matrix.level }}
          path: TestResults
