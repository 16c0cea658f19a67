//! Texts that only a tooltip or a hint shows. The site's wasm has a short key in place of each, and its page downloads the texts
//! when it first needs one.

/// The first character of a key.
pub(crate) const TOOLTIP_KEY_PREFIX: u8 = b'#';

/// Returns the key of a text, in ASCII: the prefix, and 6 letters from its FNV-1a hash.
#[doc(hidden)]
pub const fn tooltip_key(text: &str) -> [u8; 7] {
    let mut hash: u32 = 0x811c_9dc5;
    let mut index = 0;
    while index < text.len() {
        hash = (hash ^ text.as_bytes()[index] as u32).wrapping_mul(0x0100_0193);
        index += 1;
    }
    let mut key = [TOOLTIP_KEY_PREFIX; 7];
    index = 1;
    while index < key.len() {
        key[index] = b'a' + (hash % 26) as u8;
        hash /= 26;
        index += 1;
    }
    key
}

/// Expands to a constant text, or in the site's wasm to its key.
#[cfg(all(feature = "site", target_arch = "wasm32", not(development)))]
#[doc(hidden)]
#[macro_export]
macro_rules! tooltip {
    ($text:expr) => {{
        const KEY: &[u8] = &$crate::sim::tooltip_key($text);
        match ::core::str::from_utf8(KEY) {
            Ok(key) => key,
            Err(_) => "",
        }
    }};
}

/// Expands to a constant text, or in the site's wasm to its key.
#[cfg(not(all(feature = "site", target_arch = "wasm32", not(development))))]
#[doc(hidden)]
#[macro_export]
macro_rules! tooltip {
    ($text:expr) => {
        $text
    };
}
