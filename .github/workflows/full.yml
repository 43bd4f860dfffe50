# Every step of the full tier. The name of a step selects all its parts.
name: full

on:
  schedule:
    - cron: '17 2 * * 0'
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  full:
    strategy:
      fail-fast: false
      matrix:
        steps:
          - format files lint tests determinism models
          - packages site acceptance
          - packages faults simulation
          - packages hosts
          - mutants
    uses: ./.github/workflows/check.yml
    with:
      command: .ci/run full build ${{ matrix.steps }}
