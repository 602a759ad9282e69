name: Long tests

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}

jobs:
  long:
    name: make ${{ matrix.target }}
    strategy:
      fail-fast: false
      # The parts of `make test-long`. Each gets a machine, because several measure time.
      matrix:
        target: [test-shuffled, test-load, test-power, test-mutants, test-soak]
    runs-on: ubuntu-latest
    timeout-minutes: 180
    container:
      image: node:26-trixie
      # Power cuts mount file systems on loop devices, and the image's tests create namespaces.
      # Only a privileged container may do either.
      options: --init ${{ (matrix.target == 'test-power' || matrix.target == 'test-load') && '--privileged --volume /dev:/dev' || '' }}
    steps:
      - uses: actions/checkout@v7
        with:
          # The rolling upgrades build the last release from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
          generate-run-shell: false
      - run: git config --global --add safe.directory '*'
      - run: make ${{ (matrix.target == 'test-power' || matrix.target == 'test-load') && 'packages-long' || 'packages' }}
      - run: make ${{ matrix.target }}

  # Not in CI, where a new advisory would fail a change that has nothing to do with it.
  audit:
    name: make audit
    runs-on: ubuntu-latest
    timeout-minutes: 10
    container: node:26-trixie
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: make audit
