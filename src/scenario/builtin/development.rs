//! A development build uses the documents as they are when it starts, so that editing one needs no compiler. Natively
//! it reads them from the checkout. In the page, it gets them from a script that `make serve` keeps up to date.

use std::sync::OnceLock;

use super::sources::{Level, Source, Sources};
use super::{COMPILED, Catalog, Difficulty, Entry, Paper};

#[cfg(target_arch = "wasm32")]
static FROM_PAGE: OnceLock<Catalog> = OnceLock::new();

#[cfg(target_arch = "wasm32")]
pub(super) fn catalog() -> &'static Catalog {
    FROM_PAGE.get().unwrap_or(&COMPILED)
}

/// Replaces the compiled documents with the JSON of [`Sources`].
#[cfg(target_arch = "wasm32")]
pub(crate) fn set_sources(json: &str) {
    FROM_PAGE.get_or_init(|| leak(serde_json::from_str(json).expect("the build script wrote the JSON")));
}

#[cfg(not(target_arch = "wasm32"))]
pub(super) fn catalog() -> &'static Catalog {
    from_checkout().unwrap_or_else(|error| panic!("{error}"))
}

/// Returns why the documents in the checkout cannot be read, if they cannot.
#[cfg(not(target_arch = "wasm32"))]
pub(crate) fn source_error() -> Option<String> {
    from_checkout().err().map(ToString::to_string)
}

#[cfg(not(target_arch = "wasm32"))]
#[expect(clippy::disallowed_methods, reason = "the documents are constants, which a development build reads late")]
fn from_checkout() -> Result<&'static Catalog, &'static super::folder::SourceError> {
    use super::folder::{SourceError, checksum, read_sources};

    static EDITED: OnceLock<Result<Option<Catalog>, SourceError>> = OnceLock::new();
    let edited = EDITED.get_or_init(|| {
        let root = std::env::var_os("FAULTLINE_STATIC").unwrap_or_else(|| env!("FAULTLINE_STATIC").into());
        let root = std::path::Path::new(&root);
        // A binary that has outlived its checkout still has the compiled documents.
        if !root.exists() || checksum(root)? == super::COMPILED_CHECKSUM {
            return Ok(None);
        }
        Ok(Some(leak(read_sources(root)?)))
    });
    Ok(edited.as_ref()?.as_ref().unwrap_or(&COMPILED))
}

fn leak(sources: Sources) -> Catalog {
    let categories = sources.categories.into_iter().map(|(category, names)| (&*category.leak(), leak_all(names)));
    Catalog {
        entries: Vec::from_iter(sources.entries.into_iter().map(leak_entry)).leak(),
        exercises: leak_all(sources.exercises),
        categories: Vec::from_iter(categories).leak(),
    }
}

fn leak_entry(source: Source) -> Entry {
    Entry {
        name: source.name.leak(),
        title: source.title.leak(),
        difficulty: match source.difficulty {
            Level::Beginner => Difficulty::Beginner,
            Level::Intermediate => Difficulty::Intermediate,
            Level::Advanced => Difficulty::Advanced,
        },
        keywords: leak_all(source.keywords),
        paper: Paper { title: source.paper_title.leak(), url: source.paper_url.leak() },
        earlier: source.earlier.leak(),
        json: Some(source.json.leak()),
    }
}

fn leak_all(texts: Vec<String>) -> &'static [&'static str] {
    Vec::from_iter(texts.into_iter().map(|text| &*text.leak())).leak()
}
