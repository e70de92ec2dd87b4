# Checks the dependencies against .cargo/deny.toml. This is separate from CI so that a new advisory
# doesn't fail unrelated pull requests.
name: Audit

on:
  schedule:
    - cron: "43 5 * * 1"
  pull_request:
    paths: [Cargo.lock, .cargo/deny.toml]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  deny:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: EmbarkStudios/cargo-deny-action@bb119f768ea239e765aeaef5769558d4f21213aa # v2.1.5
