# Tests every push. A tag such as v0.1.0 is a release: its archive, and the page at GITHUB_OWNER.github.io/REPOSITORY/ (or at
# the address in the variable SITE), with the last build of each earlier engine beside it. docs/hosting.md tells how to set
# that up.
name: CI
on:
  push:
    branches: ["**"]
    tags: ["v*"]
  pull_request:

permissions:
  contents: read

env:
  # Pinned, so that a release is built by the compiler that tested it. Keep it equal to rust-version in Cargo.toml.
  RUST: 1.95.0

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  # A release comes to its end.
  cancel-in-progress: ${{ github.ref_type != 'tag' }}

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 22
      - uses: actions/cache@v4
        with:
          path: |
            ~/.cache/faultline
            ~/.cargo/registry
            target
          key: ${{ runner.os }}-${{ hashFiles('Cargo.lock', 'tools/setup.sh', 'tools/package-lock.json', 'tests/browser/package-lock.json') }}
      - run: rustup toolchain install "$RUST" --profile minimal --component clippy,rustfmt && rustup default "$RUST"
      - run: make test

  publish:
    if: github.ref_type == 'tag'
    needs: test
    runs-on: ubuntu-latest
    timeout-minutes: 60
    permissions:
      contents: write # the release, and the branch that the page is served from
    concurrency:
      group: publish
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 22
      - run: rustup toolchain install "$RUST" --profile minimal && rustup default "$RUST"
      - name: The tag is the version
        run: grep -qx "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - name: Archive
        run: make release
      - name: Release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          cd target/release-files
          gh release create "$GITHUB_REF_NAME" ./*.tar.gz SHA256SUMS --title "$GITHUB_REF_NAME" --notes-file notes.md --verify-tag
      - name: The page, which knows its address
        env:
          SITE: ${{ vars.SITE }}
        run: |
          FAULTLINE_SITE="${SITE:-https://${GITHUB_REPOSITORY_OWNER}.github.io/${GITHUB_REPOSITORY#*/}/}" make build
      - name: Publish
        run: |
          git config user.name "$GITHUB_ACTOR"
          git config user.email "$GITHUB_ACTOR@users.noreply.github.com"
          sh tools/deploy.sh dist "$GITHUB_REF_NAME"
