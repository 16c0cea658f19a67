//! Web storage that may be unavailable.

use gloo::storage::{LocalStorage, SessionStorage, Storage};
use gloo::utils::window;
use serde::Serialize;
use serde::de::DeserializeOwned;

/// Adds non-panicking access to gloo's storage types, which panic in sandboxed and third-party frames.
///
/// Where storage is unavailable or full, reads return `None` and writes return `false`.
pub trait OptionalStorage: Storage {
    fn is_available() -> bool;

    /// Reads a JSON value.
    fn read<T: DeserializeOwned>(key: &str) -> Option<T> {
        Self::is_available().then(|| Self::get(key).ok()).flatten()
    }

    /// Writes a JSON value.
    fn write(key: &str, value: &impl Serialize) -> bool {
        Self::is_available() && Self::set(key, value).is_ok()
    }

    /// Reads a non-empty string that is stored without JSON quoting.
    fn read_text(key: &str) -> Option<String> {
        let text = Self::is_available().then(|| Self::raw().get_item(key))?.ok()??;
        (!text.is_empty()).then_some(text)
    }

    fn write_text(key: &str, text: &str) -> bool {
        Self::is_available() && Self::raw().set_item(key, text).is_ok()
    }

    fn remove(key: &str) {
        if Self::is_available() {
            Self::delete(key);
        }
    }
}

impl OptionalStorage for LocalStorage {
    fn is_available() -> bool {
        matches!(window().local_storage(), Ok(Some(_)))
    }
}

impl OptionalStorage for SessionStorage {
    fn is_available() -> bool {
        matches!(window().session_storage(), Ok(Some(_)))
    }
}
