# SPDX-License-Identifier: GPL-3.0-or-later
#
# Tests the package, the image, the documented setup commands and the upgrade from 2.4, and runs the simulator
# at full length.
name: nightly

on:
  schedule:
    - cron: '17 3 * * *'
  workflow_dispatch:

permissions:
  contents: read

env: # jobs run as root, and git distrusts a tree owned by the runner's user
  GIT_CONFIG_COUNT: 1
  GIT_CONFIG_KEY_0: safe.directory
  GIT_CONFIG_VALUE_0: '*'

jobs:
  package:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    container:
      image: buildpack-deps:bookworm-scm # Debian with git
      options: --privileged # for namespaces and /dev/net/tun
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # 2.4 is built from its commit
      - run: dev/platforms --package
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs
          path: build/platforms/*.log

  simulator:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: debian:bookworm
    steps:
      - uses: actions/checkout@v7
      - run: dev/install-packages --build
      # The default seeds change only with the code, so take new ones from the date.
      - run: dev/simulate --seeds 200 --first-seed "$(date -u +%Y%m%d)000"
