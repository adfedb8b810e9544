# Runs the README's commands on three systems, with the npm that comes with each Node.
name: first minutes
on: [push, pull_request, workflow_dispatch]
permissions:
  contents: read
concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true
jobs:
  readme:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest, windows-latest]
        node: [20, 24]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    defaults:
      run:
        working-directory: My Projects/é
    steps:
      - uses: actions/checkout@v5
        with:
          path: My Projects/é
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: ${{ matrix.node }}
      - run: npm ci && npm run demo
      - name: Start the sample clinic, and stop it from another process
        shell: bash
        run: |
          npm run clinic -- --detach
          npm run devnet -- down | grep 'ended .*north'
      # On Windows, the tests need WSL.
      - run: npm test
        if: runner.os != 'Windows'
