# This workflow has never run on GitHub. It has only passed actionlint.
name: CI

on: [push, pull_request]

permissions:
  contents: read

jobs:
  gate:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: debian:12
      # Tests mount file systems and make network namespaces, and a skipped test turns the gate red.
      # --init reaps the orphans of killed processes. Chromium and some tests write to /dev/shm.
      options: --privileged --init --shm-size 1g
    env:
      DEBIAN_FRONTEND: noninteractive
    steps:
      # .ci/run installs the rest. Without git, the checkout would be an archive with no history.
      - name: Prepare Debian
        run: |
          apt-get update -qq
          apt-get install -y -qq --no-install-recommends ca-certificates git procps
          # The runner's user owns the checkout, and root runs the gate.
          git config --system --add safe.directory '*'
          # comanda tells machines apart by this id, which the image lacks.
          tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id
      - uses: actions/checkout@v6.0.2
        with:
          fetch-depth: 0 # the compatibility checks read the released commits
          persist-credentials: false
      - uses: actions/setup-go@v6.4.0
        with:
          go-version: 1.26.x # go.mod names the oldest patch release
      - run: .ci/run

  release:
    if: startsWith(github.ref, 'refs/tags/v')
    needs: gate
    runs-on: ubuntu-24.04 # it has zip and gh, and .ci/release needs no root
    timeout-minutes: 120
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v6.0.2
        with:
          fetch-depth: 0 # Go takes the version from the tag
          persist-credentials: false
      # This Go fetches the one in .ci/toolchain, which builds the release.
      - uses: actions/setup-go@v6.4.0
        with:
          go-version-file: go.mod
          cache: false
      - run: .ci/release
      - name: Publish the release
        run: gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes .ci/dist/*
        env:
          GH_TOKEN: ${{ github.token }}
