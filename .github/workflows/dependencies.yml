# Scans the package's bill of materials, which also lists the libraries that are bundled and that `npm audit` misses.
# The scan is weekly too, because advisories appear without a commit. ../dependabot.yml proposes the updates.
name: dependencies
on:
  push:
  pull_request:
  workflow_dispatch:
  schedule:
    - cron: '17 5 * * 1'
permissions:
  contents: read
concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true
jobs:
  scan:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - name: Build the package and its bill of materials
        run: npm ci
      - uses: anchore/scan-action@v7
        with:
          sbom: lib/sbom.cdx.json
          severity-cutoff: medium
          output-format: table
