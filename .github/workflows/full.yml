# Runs the full test suite, with one job per area. The release workflow also calls this one.
name: Full tests

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_call:
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        area: [editors, tools, laws, packaging]
    runs-on: ubuntu-24.04
    # .ci/full installs Debian packages as root
    container:
      image: rust:1.95.0-bookworm
      # Chromium needs more shared memory than the default
      options: --shm-size=1g
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 22
      # .ci/install-programs uses micromamba to install OpenTofu, Terraform and the AWS provider
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: rustup component add clippy
      - run: .ci/full ${{ matrix.area }}
        env:
          # The dev profile turns these off to keep everyday builds fast
          CARGO_PROFILE_DEV_DEBUG_ASSERTIONS: "true"
