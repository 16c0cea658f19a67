#!/bin/sh
# release.sh DIST OUT: the build in DIST as an archive in the folder OUT, with its checksum and what CHANGELOG.md says of
# this version. The same build comes to the same archive.
set -eu
dist=$1 out=$2
version=$(sed -n 's/^version = "\(.*\)"$/\1/p' Cargo.toml | head -n 1)
name=faultline-$version
notes=$(awk -v version="$version" '/^## / { on = $2 == version; next } on' CHANGELOG.md)
if [ -z "$notes" ]; then
    echo "release: CHANGELOG.md says nothing of version $version, which Cargo.toml names" >&2
    exit 1
fi
rm -rf "$out"
mkdir -p "$out/$name"
cp -R "$dist/." "$out/$name/"
find "$out/$name" -exec touch -t 200001010000 {} +
# GNU tar and the bsdtar of macOS name these options differently.
case $(tar --version) in
*GNU*) set -- --owner=0 --group=0 ;;
*) set -- --uid=0 --gid=0 ;;
esac
(
    cd "$out"
    find "$name" -type f | LC_ALL=C sort | COPYFILE_DISABLE=1 tar "$@" --numeric-owner --format=ustar -cf "$name.tar" -T -
    gzip -9 -n "$name.tar"
    rm -r "$name"
    if command -v sha256sum >/dev/null; then sha256sum "$name.tar.gz"; else shasum -a 256 "$name.tar.gz"; fi >SHA256SUMS
    printf '%s\n' "$notes" >notes.md
    cat SHA256SUMS
)
