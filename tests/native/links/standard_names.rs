//! A document that works as a file works in a packed link.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use faultline::link;
use faultline::scenario::{Document, builtins};

use crate::shared::length::sample;
use crate::shared::sim::scenario;

#[test]
fn both_runs_of_a_packed_link_may_have_standard_names() {
    for name in sample(builtins(), 1, 6).chain(["grow"]) {
        let file = scenario(name).to_standard_tree().json();
        assert!(file.contains(r#""duration""#));
        let payload = format!(r#"{{"document":{file},"pinned":{{"document":{file}}}}}"#);
        let packed = URL_SAFE_NO_PAD.encode(miniz_oxide::deflate::compress_to_vec(payload.as_bytes(), 1));
        let link =
            link::read(&format!("1z~{name}~{packed}.end")).unwrap_or_else(|error| panic!("{name}: {}", error.told));
        let expected = Document::from_json(&file).unwrap();
        assert!(*link.moment.document == expected && *link.shown.pinned.unwrap().document == expected, "{name}");
    }
}
