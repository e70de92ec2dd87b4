# Runs the full test suite, with one job per area. The release workflow also calls this one, so it
# restores no cache that another run could have tampered with.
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
      image: rust:1.100.1-bookworm
      # Chromium needs more shared memory than the default
      options: --shm-size=1g
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
        with:
          node-version: 26
          package-manager-cache: false
      # .ci/install-programs uses micromamba to install OpenTofu, Terraform and the AWS provider
      - uses: mamba-org/setup-micromamba@f457c30a868e4760d3a6fcea5f25dc655b8edf39 # v3.2.1
        with:
          init-shell: none
      - run: rustup component add clippy
      - run: .ci/full ${{ matrix.area }}
        env:
          # The dev profile turns these off to keep everyday builds fast
          CARGO_PROFILE_DEV_DEBUG_ASSERTIONS: "true"
