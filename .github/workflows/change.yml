# SPDX-License-Identifier: GPL-3.0-or-later
#
# Tests every push and pull request.
name: change

on:
  push:
    branches: ['**']
  pull_request:

permissions:
  contents: read

concurrency:
  group: change-${{ github.ref }}
  cancel-in-progress: true

jobs:
  quick:
    runs-on: ubuntu-24.04
    timeout-minutes: 40
    container:
      image: debian:trixie
      options: --privileged # for namespaces
    steps:
      - uses: actions/checkout@v7
      - run: dev/check --unit

  all:
    strategy:
      fail-fast: false
      matrix:
        debian: [bookworm, trixie]
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: debian:${{ matrix.debian }}
      options: --privileged # for namespaces and /dev/net/tun
    steps:
      - uses: actions/checkout@v7
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs-${{ matrix.debian }}
          path: build/check/*.log
