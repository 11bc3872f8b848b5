# Runs all checks each week and for a tag. It then pushes the tag's image, and publishes its files as a release.
# .ci/README.md lists the variable and the secrets for the registry.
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
      - name: Compare the tag with the version
        if: github.ref_type == 'tag'
        run: |
          version=$(sed -nE 's|.*<Version>(.+)</Version>.*|\1|p' Directory.Build.props)
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::The tag is $GITHUB_REF_NAME, but Directory.Build.props has the version $version."
            exit 1
          fi
      - id: list
        shell: bash
        run: |
          levels=$(.ci/run parts | grep -vx kubernetes | jq -Rnc '["full"] + [inputs | "release " + .]')
          echo "levels=$levels" >>"$GITHUB_OUTPUT"

  checks:
    needs: parts
    uses: ./.github/workflows/levels.yml
    with:
      levels: ${{ needs.parts.outputs.levels }}

  # It blocks no release until it has passed on a hosted runner. Then remove this job, and the `grep` above.
  kubernetes:
    needs: parts
    uses: ./.github/workflows/levels.yml
    with:
      levels: '["release kubernetes"]'

  image:
    needs: parts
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

  publish:
    if: github.ref_type == 'tag'
    needs: [checks, image]
    runs-on: ubuntu-latest
    timeout-minutes: 90
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - uses: azure/setup-helm@v5
      - run: deploy/release.sh "$RUNNER_TEMP/release"
      # Before the release, so that the job can run again if the registry fails.
      - name: Push the image
        env:
          REGISTRY: ${{ vars.IMAGE_REGISTRY }}
          REGISTRY_USER: ${{ secrets.REGISTRY_USER }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
        run: |
          if [ -z "$REGISTRY" ]; then
            echo "::warning::The release has no image, because the repository has no variable IMAGE_REGISTRY."
            exit 0
          fi
          image=$REGISTRY/coordination:${GITHUB_REF_NAME#v}
          docker build -t "$image" .
          printenv REGISTRY_PASSWORD | docker login --username "$REGISTRY_USER" --password-stdin "${REGISTRY%%/*}"
          docker push "$image"
          echo "The image is $image." >"$RUNNER_TEMP/notes.md"
      - name: Create the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          page=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/CHANGELOG.md
          echo "Before you upgrade, read [the changelog]($page)." >>"$RUNNER_TEMP/notes.md"
          case $GITHUB_REF_NAME in
            *-*) is_prerelease=true ;;
            *) is_prerelease=false ;;
          esac
          gh release create "$GITHUB_REF_NAME" --verify-tag --title "Coordination ${GITHUB_REF_NAME#v}" \
            --prerelease="$is_prerelease" --notes-file "$RUNNER_TEMP/notes.md" "$RUNNER_TEMP"/release/*
