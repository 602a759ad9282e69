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
        target: [test-versions, test-load, test-power, test-mutants, test-soak]
    runs-on: ubuntu-latest
    timeout-minutes: 120
    container:
      image: node:24-bookworm
      # Power cuts mount file systems on loop devices, which only a privileged container may do.
      options: --init ${{ matrix.target == 'test-power' && '--privileged --volume /dev:/dev' || '' }}
    steps:
      - uses: actions/checkout@v4
        with:
          # The rolling upgrades build earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
          generate-run-shell: false
      - run: git config --global --add safe.directory '*'
      - run: make packages
      - if: matrix.target == 'test-power'
        run: apt-get update && apt-get install --yes --no-install-recommends e2fsprogs xfsprogs
      - run: make ${{ matrix.target }}
