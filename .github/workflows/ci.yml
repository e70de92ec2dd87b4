name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    # .ci/run installs Debian packages as root
    container:
      # Pinned, because new Clippy lints would fail commits that haven't changed.
      image: rust:1.95.0-bookworm
      # Chromium needs more shared memory than the default
      options: --shm-size=1g
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 22
      # .ci/install-programs uses micromamba to install OpenTofu, Terraform and the AWS provider
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: rustup component add clippy rustfmt
      - run: .ci/run
