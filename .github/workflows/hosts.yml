# The steps that the full tier runs in an emulated guest, here with the runner's own Docker and systemd.
name: hosts

on:
  workflow_call:
    inputs:
      artifact:
        description: An artifact of the calling workflow that has the packages in its directory "release"
        type: string
        required: true

permissions:
  contents: read

jobs:
  hosts:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: ${{ inputs.artifact }}
      - name: Install the tools
        run: |
          sudo apt-get update -qq
          sudo apt-get install -y -qq --no-install-recommends busybox-static etcd-client etcd-server
          sudo systemctl disable --now etcd
      # An artifact does not keep the modes of its files.
      - run: mv release artifacts && chmod +x artifacts/lutra-*-linux-x64 artifacts/lutra-*-static
      - run: |
          for step in load docker compose copy-from etcd-compose etcd-services deb upgrade journal; do
            sudo "tests/hosts/steps/$step"
          done
