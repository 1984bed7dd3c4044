# SPDX-License-Identifier: GPL-3.0-or-later
#
# Builds the release files as an artifact, without publishing them. Requires the SIGNING_KEY secret and the
# DOWNLOAD_URL variable; see dev/release.
name: release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

env: # jobs run as root, and git distrusts a tree owned by the runner's user
  GIT_CONFIG_COUNT: 1
  GIT_CONFIG_KEY_0: safe.directory
  GIT_CONFIG_VALUE_0: '*'

jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: buildpack-deps:bookworm-scm # Debian with git
      options: --privileged # for namespaces and qemu
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # dev/debian cannot copy a shallow clone
      - run: dev/release - "${DOWNLOAD_URL:?}"
        env:
          SIGNING_KEY: ${{ secrets.SIGNING_KEY }}
          DOWNLOAD_URL: ${{ vars.DOWNLOAD_URL }}
      - uses: actions/upload-artifact@v7
        with:
          name: download
          path: build/download
