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
        description: Run every part except the benchmarks
        type: boolean
        default: false
      bench:
        description: Run the benchmarks
        type: boolean
        default: false

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  select:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    outputs:
      parts: ${{ steps.parts.outputs.parts || '[""]' }}
    env:
      FULL: ${{ (github.event_name == 'schedule' || inputs.full) && '--full' || '' }}
      BENCH: ${{ inputs.bench && 'bench' || '' }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 24
      # Otherwise one job, whose part is empty, runs the default parts.
      - id: parts
        if: env.FULL || env.BENCH
        run: |
          parts=$(.ci/run --matrix ${FULL:+"$FULL"} ${BENCH:+"$BENCH"})
          echo "parts=$parts" >>"$GITHUB_OUTPUT"

  ci:
    needs: select
    name: ${{ matrix.part || 'ci' }}
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.select.outputs.parts) }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ matrix.part && 360 || 90 }}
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
      # The other Python tools keep the system's python3, so only this one name joins the PATH.
      - uses: actions/setup-python@v6
        id: python
        with:
          python-version: '3.13'
          update-environment: false
      - name: Provide python3.13 for LocalStack
        env:
          PYTHON: ${{ steps.python.outputs.python-path }}
        run: sudo ln -sf "$PYTHON" /usr/local/bin/python3.13
      - name: Install micromamba, from which the rig gets Docker Compose
        if: matrix.part == 'rig-tests' || startsWith(matrix.part, 'life-')
        uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Install Debian's archive keys, which verify the rig's root file system
        run: sudo apt-get update -qq && sudo apt-get install -y -qq debian-archive-keyring
      # Root is needed to install packages and to boot the rig's machines.
      - name: Run .ci/run
        env:
          PART: ${{ matrix.part }}
        run: sudo env "PATH=$PATH" .ci/run ${PART:+"$PART"}
      - name: Keep the logs
        if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: logs-${{ matrix.part || 'ci' }}
          path: .cache/ci/**/*.log
          include-hidden-files: true

  # The commands for a real stack run on an operator's laptop.
  macos:
    runs-on: macos-15
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 24
      - run: npm ci
      - run: npm run test:package -- laptop
