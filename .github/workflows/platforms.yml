# The commands of the README on the systems that check.yml does not cover.
name: platforms

on:
  push:
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # The steps that the full tier runs in an emulated guest, here with the runner's own Docker and systemd.
  hosts:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - name: Install the tools
        run: |
          sudo apt-get update -qq
          sudo apt-get install -y -qq --no-install-recommends make cmake libssl-dev busybox-static etcd-client etcd-server
          sudo systemctl disable --now etcd
      - run: ./pack artifacts binary deb image
      - run: for step in load docker compose copy-from etcd-compose deb; do sudo "tests/hosts/steps/$step"; done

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
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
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
