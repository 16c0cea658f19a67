#!/bin/sh
# size.sh DIR LIMIT: prints what a first visit to the bundle in DIR downloads before the app starts, which is index.html
# and the scripts, styles and wasm that it names. Fails if the total exceeds LIMIT bytes gzipped.
set -eu
cd "$1"
total_raw=0 total_gz=0
for file in *.wasm *.js *.css index.html; do
    [ "$file" = index.html ] || grep -q "[\"/]$file[\"?]" index.html || continue
    raw=$(wc -c <"$file")
    gz=$(gzip -9 -c "$file" | wc -c)
    total_raw=$((total_raw + raw)) total_gz=$((total_gz + gz))
    printf 'size: %9d raw %9d gzipped  %s\n' "$raw" "$gz" "$file"
done
printf 'size: %9d raw %9d gzipped  total (limit %d)\n' $total_raw $total_gz "$2"
if [ $total_gz -gt "$2" ]; then
    echo "size: the download exceeds the limit by $((total_gz - $2)) bytes" >&2
    exit 1
fi
