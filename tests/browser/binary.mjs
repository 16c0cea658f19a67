// The command line that the tests compare the page with. No test builds it.

import { resolve } from "node:path";
import { fileURLToPath } from "node:url";

const TARGET = process.env.CARGO_TARGET_DIR ?? fileURLToPath(new URL("../../target", import.meta.url));

/** The path of `$FAULTLINE`, or else of the binary that `cargo test` builds. */
export const BINARY = process.env.FAULTLINE ?? resolve(TARGET, "debug/faultline");
