# Runs all checks each week and for a tag. It then builds the tag's release as an artifact of the run, and publishes nothing.
name: Release

on:
  push:
    tags: ["v*"]
  schedule:
    - cron: "43 3 * * 0"

permissions:
  contents: read

env:
  DOTNET_CLI_TELEMETRY_OPTOUT: 1
  DOTNET_NOLOGO: 1

jobs:
  parts:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    outputs:
      levels: ${{ steps.list.outputs.levels }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: list
        shell: bash
        run: echo "levels=$(.ci/run parts | jq -Rnc '["full"] + [inputs | "release " + .]')" >>"$GITHUB_OUTPUT"

  checks:
    needs: parts
    uses: ./.github/workflows/levels.yml
    with:
      levels: ${{ needs.parts.outputs.levels }}

  files:
    if: github.ref_type == 'tag'
    needs: checks
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Compare the tag with the version
        run: grep -F "<Version>${GITHUB_REF_NAME#v}</Version>" Directory.Build.props
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 10.0.x
      - uses: azure/setup-helm@v4
      - run: deploy/release.sh "$RUNNER_TEMP/release"
      - uses: actions/upload-artifact@v7
        with:
          name: coordination-${{ github.ref_name }}
          path: ${{ runner.temp }}/release

  image:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: docker build -t coordination .
      - name: Write, restart and read
        run: |
          wait_until_ready() { timeout 120 sh -c 'until docker exec silo sh /healthcheck.sh; do sleep 1; done'; }
          docker run --pull never -d --name silo coordination
          wait_until_ready
          docker exec silo coordination create /smoke kept
          docker restart silo
          wait_until_ready
          test "$(docker exec silo coordination get /smoke)" = kept
      - if: failure()
        run: docker logs silo
