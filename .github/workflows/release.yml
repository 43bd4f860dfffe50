# A tag makes a draft release, once its programs have run on their systems. A maintainer reads and publishes it.
name: release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    # The program with the system's libraries needs at least the glibc that it was linked with.
    container: debian:12
    steps:
      - name: Install the tools
        run: >
          apt-get update -qq && apt-get install -y -qq --no-install-recommends ca-certificates curl git libicu72 libatomic1
          gcc libc6-dev zlib1g-dev make cmake libssl-dev busybox-static gcc-aarch64-linux-gnu libc6-dev-arm64-cross
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          fetch-depth: 0
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - name: Build the release
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          build/arm-root /tmp/arm-root
          LUTRA_ARM_ROOT=/tmp/arm-root build/release "$GITHUB_REF_NAME"
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: artifacts

  hosts:
    needs: build
    uses: ./.github/workflows/hosts.yml
    with:
      artifact: release

  start:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        include:
          - { system: ubuntu-latest, file: linux-x64 }
          - { system: ubuntu-latest, file: linux-x64-static }
          - { system: ubuntu-24.04-arm, file: linux-arm64-static }
          - { system: ubuntu-24.04-arm, file: linux-arm64.tar.gz }
          - { system: windows-latest, file: win-x64.tar.gz }
          - { system: macos-latest, file: osx-arm64-untested.tar.gz }
    runs-on: ${{ matrix.system }}
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: release
      - run: build/try-program release/lutra-*-${{ matrix.file }}
        shell: bash

  draft:
    needs: [hosts, start]
    runs-on: ubuntu-latest
    permissions:
      attestations: write
      contents: write
      id-token: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: release
      - uses: actions/attest-build-provenance@v4
        with:
          subject-checksums: release/SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" release/* --draft --verify-tag --notes-file release-notes.md
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
