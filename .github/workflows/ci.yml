# Tests every push. A tag such as v0.1.0 also creates a release with the command line's binaries, and deploys the site to
# GitHub Pages, with the last build of each earlier engine. docs/hosting.md lists the repository settings that this needs.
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

  binaries:
    if: github.ref_type == 'tag'
    strategy:
      matrix:
        include:
          - { target: x86_64-unknown-linux-gnu, os: ubuntu-latest }
          - { target: aarch64-unknown-linux-gnu, os: ubuntu-24.04-arm }
          - { target: aarch64-apple-darwin, os: macos-latest }
          - { target: x86_64-apple-darwin, os: macos-latest }
          - { target: x86_64-pc-windows-gnu, os: ubuntu-latest }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    env:
      TARGET: ${{ matrix.target }}
    steps:
      - uses: actions/checkout@v4
      - run: rustup toolchain install "$RUST" --profile minimal --target "$TARGET" && rustup default "$RUST"
      - if: contains(matrix.target, 'windows')
        run: sudo apt-get update && sudo apt-get install --yes gcc-mingw-w64-x86-64-win32
      - run: sh tools/release-cli.sh "$TARGET" archives
      - uses: actions/upload-artifact@v4
        with:
          name: faultline-${{ matrix.target }}
          path: archives
          overwrite: true

  try-binaries:
    needs: binaries
    strategy:
      matrix:
        include:
          - { target: x86_64-unknown-linux-gnu, os: ubuntu-latest }
          - { target: aarch64-unknown-linux-gnu, os: ubuntu-24.04-arm }
          - { target: aarch64-apple-darwin, os: macos-latest }
          - { target: x86_64-pc-windows-gnu, os: windows-latest }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 22
      - uses: actions/download-artifact@v4
        with:
          name: faultline-${{ matrix.target }}
      - shell: bash
        run: |
          if [ "$RUNNER_OS" = Windows ]; then unzip -o faultline-*.zip; else tar -xzf faultline-*.tar.gz; fi
          ./faultline test -w broadcast --time-limit 5 --rate 20 --nemesis partition,kill --bin node tests/code/programs/process.cjs durable
          ./faultline grade write-echo tests/code/course/write-echo/reference.js | grep -x '1 passed'

  publish:
    if: github.ref_type == 'tag'
    needs: [test, try-binaries]
    runs-on: ubuntu-latest
    timeout-minutes: 60
    permissions:
      contents: write # the release, and the gh-pages branch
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
      - uses: actions/download-artifact@v4
        with:
          pattern: faultline-*
          merge-multiple: true
          path: target/release-files
      - name: Release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          cd target/release-files
          sha256sum faultline-* >SHA256SUMS
          gh release create "$GITHUB_REF_NAME" faultline-* SHA256SUMS --title "$GITHUB_REF_NAME" --notes-file notes.md --verify-tag
      - name: The page, which knows its address
        env:
          SITE: ${{ vars.SITE }}
        run: |
          FAULTLINE_SITE="${SITE:-https://${GITHUB_REPOSITORY_OWNER}.github.io/${GITHUB_REPOSITORY#*/}/}" make build
      - name: Add the build to the gh-pages branch
        run: |
          git config user.name "$GITHUB_ACTOR"
          git config user.email "$GITHUB_ACTOR@users.noreply.github.com"
          sh tools/deploy.sh dist "$GITHUB_REF_NAME"

  # A push with GITHUB_TOKEN starts no Pages build, so the branch is only the archive, and this job deploys its contents.
  # It reads the branch's latest commit, so running it late or again never rolls the site back.
  deploy:
    needs: publish
    runs-on: ubuntu-latest
    timeout-minutes: 20
    permissions:
      contents: read
      pages: write
      id-token: write # lets Pages verify which ref the deployment comes from
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    concurrency:
      group: pages
      cancel-in-progress: false
    env:
      # A rerun keeps the earlier attempt's artifact, and deploy-pages rejects two with the same name.
      ARTIFACT: github-pages-${{ github.run_attempt }}
    steps:
      - uses: actions/checkout@v4
        with:
          ref: gh-pages
          path: site
          persist-credentials: false
      - uses: actions/upload-pages-artifact@v3
        with:
          name: ${{ env.ARTIFACT }}
          path: site
      - id: deployment
        uses: actions/deploy-pages@v4
        with:
          artifact_name: ${{ env.ARTIFACT }}
