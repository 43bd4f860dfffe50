# The commands of the README on the systems that check.yml does not cover.
name: platforms

on:
  push:
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # Releases are built on Debian 12. The static program needs further libraries on Debian 13.
  packages:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { debian: 12, libraries: libicu72 }
          - { debian: 13, libraries: libicu76 libzstd-dev }
    runs-on: ubuntu-latest
    timeout-minutes: 60
    container: debian:${{ matrix.debian }}
    steps:
      - name: Install the tools
        run: >
          apt-get update -qq && apt-get install -y -qq --no-install-recommends ca-certificates curl git
          gcc libc6-dev zlib1g-dev make cmake libssl-dev busybox-static ${{ matrix.libraries }}
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - run: ./pack artifacts/release binary deb image
      - run: build/try-program artifacts/release/lutra-*-linux-x64-static
      - uses: actions/upload-artifact@v7
        with:
          name: debian-${{ matrix.debian }}
          path: artifacts
          retention-days: 1

  hosts:
    needs: packages
    uses: ./.github/workflows/hosts.yml
    with:
      artifact: debian-12

  readme:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { system: windows-latest, lutra: ./lutra.cmd }
          - { system: macos-latest, lutra: ./lutra }
          - { system: ubuntu-24.04-arm, lutra: ./lutra }
    runs-on: ${{ matrix.system }}
    timeout-minutes: 90
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - name: Start three nodes, write and read
        run: |
          printf 'put name otter\nget name\nexit\n' | ${{ matrix.lutra }} dev | tee dev.log
          grep -q '^name = otter' dev.log
      - name: Install the tool
        if: ${{ !cancelled() }}
        run: |
          ./pack artifacts tool
          dotnet tool install --tool-path artifacts/tools lutra --source artifacts
          artifacts/tools/lutra version
      - run: dotnet test
        if: ${{ !cancelled() }}
