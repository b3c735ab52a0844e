name: Desktop

on:
  push:
    branches: ["**"]
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

defaults:
  run:
    # PowerShell drops the `--` before options.
    shell: bash

jobs:
  app:
    name: ${{ matrix.os }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - os: ubuntu-latest
            app: /opt/Minime/minime
            display: xvfb-run --auto-servernum --server-args='-screen 0 1920x1080x24'
          - os: windows-latest
            app: dist/win-unpacked/Minime.exe
          - os: macos-latest
            app: dist/mac-arm64/Minime.app/Contents/MacOS/Minime
          - os: macos-15-intel
            app: dist/mac/Minime.app/Contents/MacOS/Minime
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    env:
      # With this, a test fails instead of using the double.
      MINIME_REQUIRE_ELECTRON: "1"
      MINIME_PACKAGED_APP: ${{ matrix.app }}
      # There is no certificate: the packages are not signed.
      CSC_IDENTITY_AUTO_DISCOVERY: "false"
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      - name: Install Electron's runtime
        id: runtime
        run: npm run runtime
      - name: Give Electron its sandbox, as Minime tells users of Ubuntu to
        if: runner.os == 'Linux'
        run: |
          sudo chown root:root node_modules/electron/dist/chrome-sandbox
          sudo chmod 4755 node_modules/electron/dist/chrome-sandbox
      - name: Run the Electron suites
        run: ${{ matrix.display }} npm run test:electron
      - name: Build the package
        id: package
        # Whether the package works is worth knowing even if a suite has failed.
        if: ${{ !cancelled() && steps.runtime.outcome == 'success' }}
        run: npm run package -- --publish never
      - name: Install the Debian package, with its AppArmor profile
        if: ${{ !cancelled() && steps.package.outcome == 'success' && runner.os == 'Linux' }}
        run: sudo apt-get update && sudo apt-get install --yes ./dist/minime-electron_*.deb
      - name: Start the packaged app, and run the first minute in it
        if: ${{ !cancelled() && steps.package.outcome == 'success' }}
        run: ${{ matrix.display }} npm run test:package

  audit:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      - run: npm run audit
