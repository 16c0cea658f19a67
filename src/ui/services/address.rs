//! The address that shared links have: this page's, or that of a public copy if only this computer can open this page.

use std::cell::RefCell;
use std::net::IpAddr;

use gloo::storage::LocalStorage;
use web_sys::Url;

use crate::ui::browser::storage::OptionalStorage;
use crate::ui::browser::url;

const STORAGE_KEY: &str = "faultline.public-address";

thread_local! {
    /// It lasts for this visit even where the browser denies storage.
    static PUBLIC_COPY: RefCell<Option<String>> = RefCell::new(LocalStorage::read_text(STORAGE_KEY));
}

fn is_local_url(url: &Url) -> bool {
    let host = url.hostname();
    let ip = host.trim_matches(['[', ']']).parse::<IpAddr>();
    url.protocol() == "file:"
        || host.trim_end_matches('.').rsplit('.').next() == Some("localhost")
        || ip.is_ok_and(|ip| ip.is_loopback() || ip.is_unspecified())
}

/// Returns whether only this computer can open this page.
pub fn is_local() -> bool {
    Url::new(&url::href()).is_ok_and(|url| is_local_url(&url))
}

pub fn public_copy() -> Option<String> {
    if is_local() { PUBLIC_COPY.with_borrow(Clone::clone) } else { None }
}

/// Returns whether other people can open what is shared.
pub fn is_public() -> bool {
    !is_local() || public_copy().is_some()
}

/// Returns the app's URL for a link that leaves this page.
pub fn for_sharing() -> String {
    public_copy().unwrap_or_else(url::base)
}

/// Remembers a public copy, or forgets it if the text is empty. The error is a message for the user.
pub fn set_public_copy(text: &str) -> Result<(), &'static str> {
    let text = text.trim();
    let folder = if text.is_empty() { None } else { Some(folder_of(text)?) };
    LocalStorage::write_text(STORAGE_KEY, folder.as_deref().unwrap_or_default());
    PUBLIC_COPY.set(folder);
    Ok(())
}

/// Accepts any link into the copy, with or without its scheme.
fn folder_of(text: &str) -> Result<String, &'static str> {
    const INVALID: &str = "That is not a web address. Enter one like https://example.org/faultline/.";
    let scheme = if text.contains("://") { "" } else { "https://" };
    let url = Url::new(&format!("{scheme}{text}")).map_err(|_| INVALID)?;
    if is_local_url(&url) {
        return Err("Only this computer can open that address too.");
    }
    // Chromium percent-encodes the spaces of a host name.
    if !matches!(&*url.protocol(), "http:" | "https:") || url.hostname().contains('%') {
        return Err(INVALID);
    }
    let path = url.pathname();
    let folder = match path.rsplit_once('/') {
        Some((folder, page)) if page.is_empty() || page.ends_with(".html") => folder,
        _ => &path,
    };
    Ok(format!("{}{folder}/", url.origin()))
}
