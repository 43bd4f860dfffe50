# The random searches of the full tier, with fresh seeds and half an hour for each instead of two minutes.
name: search

on:
  schedule:
    - cron: '17 2 * * 6'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  search:
    strategy:
      fail-fast: false
      matrix:
        steps:
          - tests acceptance-differential simulation
          - faults-kills faults-partitions faults-noisy
          - faults-power faults-sync faults-damage faults-other
    uses: ./.github/workflows/check.yml
    with:
      command: LUTRA_SEARCH_SECONDS=1800 LUTRA_NOISY_SECONDS=1800 LUTRA_STEP_SECONDS=9000 .ci/run full build packages ${{ matrix.steps }}
