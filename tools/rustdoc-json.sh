#!/bin/sh
# rustdoc with its unstable options. Setting the variable for Cargo instead would rebuild the dependencies that read it.
RUSTC_BOOTSTRAP=1 exec rustdoc "$@"
