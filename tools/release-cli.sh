#!/bin/sh
# release-cli.sh TARGET OUT: builds the command line for a Rust target, and packs it with its licenses into the folder OUT.
set -eu
target=$1
mkdir -p "$2"
archive=$(cd "$2" && pwd)/faultline-$target
cd "$(dirname "$0")/.."

# A static binary runs on any distribution, such as an autograder's older image.
case $target in *-linux-*) export RUSTFLAGS='-C target-feature=+crt-static' ;; esac
cargo build --locked --release --bin faultline --target "$target"

built=${CARGO_TARGET_DIR:-target}/$target/release
case $target in
*-windows-*) zip --quiet --junk-paths --filesync "$archive.zip" LICENSE-* "$built/faultline.exe" ;;
*) COPYFILE_DISABLE=1 tar -czf "$archive.tar.gz" LICENSE-* -C "$built" faultline ;;
esac
