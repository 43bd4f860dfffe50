name: check

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:
  workflow_call:
    inputs:
      command:
        type: string
        required: true

permissions:
  contents: read

concurrency:
  group: check-${{ github.ref }}-${{ inputs.command }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  check:
    runs-on: ubuntu-latest
    timeout-minutes: ${{ inputs.command && 360 || 90 }}
    container:
      # .ci/run installs Debian's packages, and the tests compare Lutra with Debian 12's etcd.
      image: debian:12
      # The fault tests trace processes, mount file systems and create network namespaces.
      options: --init --privileged
    steps:
      - name: Install what the actions and the SDK need
        run: apt-get update -qq && apt-get install -y -qq --no-install-recommends ca-certificates curl git libicu72
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          # The upgrade tests build earlier releases from the history, and are skipped in a shallow clone.
          fetch-depth: 0
      - name: Trust the checkout, which belongs to the runner's user
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: ${{ inputs.command || '.ci/run' }}
