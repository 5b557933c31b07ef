name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
    inputs:
      full:
        description: Run every part (takes hours)
        type: boolean
        default: false

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ (github.event_name == 'schedule' || inputs.full) && 360 || 90 }}
    steps:
      - uses: actions/checkout@v5
        with:
          # The compatibility tests check out the released commits.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 24
      - uses: actions/setup-go@v6
        with:
          go-version: stable
          cache: false
      - name: Install micromamba, from which the rig gets Docker Compose
        if: github.event_name == 'schedule' || inputs.full
        uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Install Debian's archive keys, which verify the rig's root file system
        run: sudo apt-get update -qq && sudo apt-get install -y -qq debian-archive-keyring
      # Root is needed to install packages and to boot the rig's machines.
      - name: Run .ci/run
        env:
          FULL: ${{ (github.event_name == 'schedule' || inputs.full) && '--full' || '' }}
        run: sudo env "PATH=$PATH" .ci/run ${FULL:+"$FULL"}
      - name: Keep the logs
        if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: logs
          path: .cache/ci/**/*.log
          include-hidden-files: true
