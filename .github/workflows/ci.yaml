name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container:
      # `make packages` installs from Debian, as root.
      image: node:26-trixie
      # Tests wait for orphaned processes to disappear, which needs an init process. Some also create
      # network namespaces and mount file systems, which Docker's defaults deny.
      options: --init --privileged
    steps:
      - uses: actions/checkout@v7
        with:
          # The upgrade tests build the last release from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
          generate-run-shell: false
      - run: git config --global --add safe.directory '*'
      - run: .ci/run
