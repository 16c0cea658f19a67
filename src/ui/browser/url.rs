//! The page's URL, and how the page was reached.

use gloo::utils::{document_element, history, window};
use wasm_bindgen::JsCast;
use web_sys::{NavigationType, PerformanceNavigationTiming, Url, UrlSearchParams, Window};

pub fn href() -> String {
    window().location().href().unwrap_or_default()
}

/// Returns the URL without its query and fragment.
pub fn base() -> String {
    href().split(['?', '#']).next().unwrap_or_default().to_owned()
}

/// Returns whether the rest of the site is beside this page. In a downloaded figure, it is not.
pub fn has_site() -> bool {
    !document_element().has_attribute("data-standalone")
}

/// Returns the fragment with its `#`, or an empty string.
pub fn fragment() -> String {
    window().location().hash().unwrap_or_default()
}

/// Returns the query's `name=value` pairs as written, still percent-encoded.
pub fn query_pairs() -> Vec<String> {
    query().trim_start_matches('?').split('&').filter(|pair| !pair.is_empty()).map(str::to_owned).collect()
}

pub fn query_param(name: &str) -> Option<String> {
    UrlSearchParams::new_with_str(&query()).ok()?.get(name)
}

/// Sets a query parameter without navigating. Does nothing where the browser forbids it.
pub fn replace_query_param(name: &str, value: &str) {
    let Ok(url) = Url::new(&href()) else { return };
    url.search_params().set(name, value);
    let _ = history().replace_state_with_url(&history().state().unwrap_or_default(), "", Some(&url.href()));
}

fn query() -> String {
    window().location().search().unwrap_or_default()
}

pub fn navigation_type() -> Option<NavigationType> {
    let entry = window().performance()?.get_entries_by_type("navigation").get(0);
    Some(entry.dyn_into::<PerformanceNavigationTiming>().ok()?.type_())
}

/// Returns the window that holds this page in a frame.
pub fn parent_window() -> Option<Window> {
    window().parent().ok()?.filter(|parent| *parent != window())
}
