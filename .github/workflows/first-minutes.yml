# Runs the README's commands on three systems, and the manual's for containers.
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
          node-version: 26
      - run: npm ci && npm run demo
      - name: Start the sample clinic, and stop it from another process
        shell: bash
        run: |
          npm run clinic -- --detach
          npm run devnet -- down | grep 'ended .*north'
      # On Windows, the tests need WSL.
      - run: npm test
        if: runner.os != 'Windows'
  # North follows "In containers" in DEPLOYMENT.md with Docker. East is an ordinary process.
  containers:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: npm ci
      - name: Mount stand-ins for the backup disk and the removable drive
        run: |
          sudo install -d /mnt/phr/backup /media/safe
          sudo mount -t tmpfs -o mode=755 backup /mnt/phr/backup
          sudo mount -t tmpfs -o mode=755 drive /media/safe
      - name: Start a pilot of two
        run: |
          address=$(hostname -I | cut -d ' ' -f 1)
          follow() {
            eval "$(sed -n "/^\`\`\`sh $1\$/,/^\`\`\`\$/{//!p}" "$GITHUB_WORKSPACE/docs/reference/DEPLOYMENT.md" |
              sed "s|NAME|north|g; s|ADDRESS|$address|; s|ORIGIN|https://phr.north.example|; s|DRIVE|/media/safe/node|")"
          }
          phr() { node "$GITHUB_WORKSPACE/lib/node/phr.cjs" "$@"; }
          follow build
          echo 'nine lanterns by the river' > one
          echo 'seven candles on the hill' > two
          phr keys --out admin-1.keystore --public admin-1.json --passphrase-file one
          phr keys --out admin-2.keystore --public admin-2.json --passphrase-file two
          follow setup
          phr setup --name east --dir east --announce "$address" --port 7410 --api-port 7411 --passphrase-file one --passphrase-file two
          phr genesis --pilot --network test --time 2026-01-01T00:00:00Z --out genesis.cbor north.json east/institution.json
          cp genesis.cbor east/
          phr backup key --confirm --config east/config.json
          phr start --config east/config.json > east.log 2>&1 &
          follow start
          for _ in $(seq 60); do
            follow check > status.txt || true
            if grep -q '^condition *working' status.txt && grep -q '^backup .*, complete' status.txt; then exit 0; fi
            sleep 5
          done
          cat status.txt east.log
          docker compose logs
          exit 1
