#!/bin/sh
# Runs every check and test; `test.sh long` also runs the long sweeps. A failing step does not stop the later ones.
# The last line totals all steps. A step that fails without a failing test (a lint, a build) counts as one failure.
#
# Compilers mostly use one core, so the wasm is built beside the native steps, and the lints run beside the browser tests.
set -u
cd "$(dirname "$0")/.."
target=${CARGO_TARGET_DIR:-$PWD/target}
logs=$target/test-logs
rm -rf "$logs" && mkdir -p "$logs"
trap 'kill 0' INT
started=$(date +%s)

[ "${1:-}" = long ] && export FAULTLINE_LONG=1
# Incremental compilation makes a first build slower, and CI never builds twice. Elsewhere it stays on, because changing it
# would make the next `cargo test` start over.
[ -n "${CI:-}" ] && export CARGO_INCREMENTAL=0
# The bundle and the tests share one binary, and the posters that it draws.
export FAULTLINE=$target/debug/faultline FAULTLINE_SITE_FROM=$target/test-site

# step NAME COMMAND...: runs the command, shows its output apart from the native tests that pass, and keeps all of it in
# $logs. The last line of NAME.result is the CPU time, as `times` prints it.
step() {
    name=$1; shift
    printf '\n== %s\n' "$name"
    (
        start=$(date +%s)
        "$@" 2>&1 </dev/null
        { echo "$? $(($(date +%s) - start))"; times; } >"$logs/$name.result"
    ) | tee "$logs/$name.log" | grep --line-buffered -v '^test .* \.\.\. \(ok\|ignored\)'
    read -r status seconds <"$logs/$name.result"
    printf -- '-- %s: %s (%d s)\n' "$name" "$([ "$status" = 0 ] && echo ok || echo FAILED)" "$seconds"
}

# The test harness prints each test's time only if it may use unstable options. Setting the variable for Cargo instead
# would rebuild the dependencies that read it.
timed() {
    cargo_options=$1; shift
    # shellcheck disable=SC2086
    CARGO_TERM_QUIET=false cargo test --no-fail-fast $cargo_options \
        --config 'target."cfg(unix)".runner = ["env", "RUSTC_BOOTSTRAP=1"]' -- -Zunstable-options --report-time "$@"
}

# Optimizing a second copy of the library would take far longer than the short unit tests do.
UNIT='--lib --config profile.dev.package.faultline.opt-level=0'
[ -n "${FAULTLINE_LONG:-}" ] && UNIT=--lib
INTEGRATION='--test=* --examples'
# These are Trunk's options, so the bundle and the wasm tests share one compiled library.
WASM='--target wasm32-unknown-unknown --profile wasm-release --features site'
set -f

site() { rm -rf "$FAULTLINE_SITE_FROM" && "$FAULTLINE" site "$FAULTLINE_SITE_FROM"; }
# The runner rejects Cargo's --quiet.
wasm_tests() { CARGO_TERM_QUIET=false cargo test --no-fail-fast "$@"; }

wasm_steps() {
    step 'wasm build' cargo build $WASM
    step 'wasm tests' wasm_tests $WASM --test digests --test numbers
    until [ -e "$logs/site.result" ]; do sleep 1; done
    step 'bundle' make --no-print-directory build
}

step 'set-up' sh tools/setup.sh wasm bindgen wasm-opt xz browser npm hugo parallel trunk js-tools
wasm_steps >"$logs/wasm.out" &
step 'native build' cargo test --no-run $INTEGRATION
step 'site' site
step 'integration tests' timed "$INTEGRATION"
step 'unit build' cargo test --no-run $UNIT
step 'unit tests' timed "$UNIT"
step 'doc tests' cargo test --doc
if [ -n "${FAULTLINE_LONG:-}" ]; then
    step 'slow native tests' timed '--lib --test native --test code' --ignored ::slow_
    # It needs every scenario compiled in, and so another copy of the library.
    step 'wasm memory test' wasm_tests --target wasm32-unknown-unknown --config profile.dev.opt-level=0 --test memory
fi
wait
cat "$logs/wasm.out"

# These run real processes against the wall clock, so nothing is compiled beside them.
needs='needs_node::'
[ -n "$(sh tools/setup.sh where parallel)" ] && needs="$needs needs_parallel::"
step 'tests that need other programs' timed '--test native --test code' --ignored $needs

step 'lints' nice make --no-print-directory check >"$logs/lints.out" &
set +f
step 'browser tests' node --test --test-concurrency=2 --test-reporter=spec tests/browser/*.test.mjs
wait
cat "$logs/lints.out"
if [ -n "${FAULTLINE_LONG:-}" ]; then
    step 'Firefox tests' make --no-print-directory firefox
    if [ "$(uname)" = Linux ]; then
        step 'WebKit tests' make --no-print-directory webkit
    else
        echo 'Skipping the WebKit tests, which need Linux.'
    fi
fi

node tools/test-summary.mjs "$logs" $(($(date +%s) - started))
