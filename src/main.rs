//! Starts the app in the browser, and the command line everywhere else.

/// As fast as the default allocator for this workload, in a quarter of the code.
#[cfg(target_arch = "wasm32")]
#[global_allocator]
static ALLOCATOR: rlsf::SmallGlobalTlsf = rlsf::SmallGlobalTlsf::new();

/// Lets benchmarks and tests drive the player synchronously. See [`faultline::ui::figure`].
#[cfg(target_arch = "wasm32")]
#[wasm_bindgen::prelude::wasm_bindgen]
pub fn figure(command: &str, argument: &str) -> String {
    faultline::ui::figure(command, argument)
}

#[cfg(target_arch = "wasm32")]
fn main() {
    faultline::ui::run();
}

#[cfg(not(target_arch = "wasm32"))]
fn main() -> std::process::ExitCode {
    faultline::cli::main()
}
