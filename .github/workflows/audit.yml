# Fails if a NuGet package, direct or transitive, has a known vulnerability. Other builds do not ask, so that they stay repeatable.
name: audit

on:
  schedule:
    - cron: '43 3 * * 1'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  audit:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - run: dotnet restore -p:NuGetAudit=true -p:NuGetAuditMode=all
