# SPDX-License-Identifier: GPL-3.0-or-later
#
# Makes the files of a release, as an artifact. It publishes nothing. The repository needs the secret
# SIGNING_KEY and the variable DOWNLOAD_URL; see dev/release.
name: release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

env: # git refuses a tree that belongs to the runner's user, and the jobs run as root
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
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # dev/debian cannot copy a shallow clone
      - run: dev/release - "${DOWNLOAD_URL:?}"
        env:
          SIGNING_KEY: ${{ secrets.SIGNING_KEY }}
          DOWNLOAD_URL: ${{ vars.DOWNLOAD_URL }}
      - uses: actions/upload-artifact@v4
        with:
          name: download
          path: build/download
