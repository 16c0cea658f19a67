#!/bin/sh
# Runs every check and test; `test.sh long` also runs the long sweeps. A failing step does not stop the later ones.
# The last line totals all steps. A step that fails without a failing test (a lint, a build) counts as one failure.
set -u
cd "$(dirname "$0")/.."
log=$(mktemp)
trap 'rm -f "$log" "$log".*' EXIT
trap 'kill 0' INT
passed=0 failed=0 broken=''
target=${CARGO_TARGET_DIR:-$PWD/target}

[ "${1:-}" = long ] && export FAULTLINE_LONG=1
# Incremental compilation makes a first build a third slower, and CI never builds twice.
[ -d "$target/debug" ] || export CARGO_INCREMENTAL=0

step() {
    name=$1; shift
    t=$(date +%s)
    printf '\n== %s\n' "$name"
    # Keep the exit status of the command, not of tee.
    { "$@" 2>&1 </dev/null; echo $? >"$log.status"; } | tee "$log"
    status=$(cat "$log.status")
    # cargo prints "test result: ok. 12 passed; 0 failed; ..."; Node prints "# pass 5" and "# fail 0", or ℹ for #.
    counts=$(awk '
        /^test result:/ { for (i = 2; i <= NF; i++) { if ($i ~ /^passed/) p += $(i-1); if ($i ~ /^failed/) f += $(i-1) } }
        /^(#|ℹ) pass [0-9]+$/ { p += $3 }  /^(#|ℹ) fail [0-9]+$/ { f += $3 }
        END { print p + 0, f + 0 }' "$log")
    p=${counts% *} f=${counts#* }
    [ "$f" = 0 ] && [ "$status" != 0 ] && f=1
    passed=$((passed + p)) failed=$((failed + f))
    [ "$status" = 0 ] || broken="$broken, $name"
    printf -- '-- %s: %s (%d s)\n' "$name" "$([ "$status" = 0 ] && echo ok || echo FAILED)" $(($(date +%s) - t))
}

# The posters come from the binary that the tests use. `cargo run` would compile the crate again, because dev-dependencies
# enable more features of shared crates.
release() {
    rm -rf "$target/test-site"
    "$target/debug/faultline" site "$target/test-site" &&
        FAULTLINE_SITE_FROM=$target/test-site make --no-print-directory build
}
release_result() { wait; cat "$log.release"; return "$(cat "$log.release-status")"; }

# These tests are short, so compiling without optimization saves more than it costs. The runner rejects cargo's --quiet.
wasm_tests() {
    CARGO_PROFILE_DEV_OPT_LEVEL=0 CARGO_TERM_QUIET=false cargo test --target wasm32-unknown-unknown --test digests --test memory
}

step 'set-up' sh tools/setup.sh wasm bindgen wasm-opt xz browser npm hugo parallel trunk js-tools
step 'native build' cargo test --quiet --no-run
# The release build mostly uses one core, so it runs beside the next steps.
{ release >"$log.release" 2>&1 </dev/null; echo $? >"$log.release-status"; } &
step 'lints' make --no-print-directory check
step 'wasm tests in Node' wasm_tests
step 'native tests' cargo test --quiet --no-fail-fast
[ "${1:-}" = long ] && step 'slow native tests' cargo test --quiet --no-fail-fast --lib --test native ::slow_ -- --ignored
step 'release build' release_result
step 'browser tests' node --test --test-concurrency=2 --test-reporter=spec tests/browser/*.test.mjs

echo
[ -z "$broken" ] || echo "failed: ${broken#, }"
echo "$passed passed, $failed failed"
[ -z "$broken" ]
