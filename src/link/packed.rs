//! The packed form: the scenario's name in plain text, then everything else as deflated JSON in base64url.

use base64::Engine;
use base64::alphabet::URL_SAFE;
use base64::engine::general_purpose::{GeneralPurpose, NO_PAD};
use miniz_oxide::deflate::compress_to_vec;
use miniz_oxide::inflate::{TINFLStatus, decompress_to_vec_with_limit};

use crate::model::names::Spelling;
use crate::scenario::schema::Schema;
use crate::scenario::spelling::{respell, respell_keys};
use crate::scenario::{Tree, schema};

use super::{LinkError, LinkErrorKind, MAX_UNPACKED_BYTES, Parsed, Payload, VERSION};

/// Base64url without padding. The link format ignores the unused bits of the last character.
const BASE64: GeneralPurpose = GeneralPurpose::new(&URL_SAFE, NO_PAD.with_decode_allow_trailing_bits(true));

/// The highest standard deflate level: a link is small, and its length matters more than the time to compress it.
const COMPRESSION_LEVEL: u8 = 9;

/// Encodes a link, without its checksum.
pub(super) fn write(name: &str, payload: &Payload) -> String {
    let json = schema::json(payload);
    // A document that is being edited may have an invalid name. That problem is reported when the link is opened.
    let name: String = name.chars().filter(|c| c.is_ascii_alphanumeric() || *c == '-').take(40).collect();
    format!("{VERSION}z~{name}~{}", BASE64.encode(compress_to_vec(json.as_bytes(), COMPRESSION_LEVEL)))
}

/// Parses `NAME~DATA`.
pub(super) fn read(content: &str) -> Result<Parsed, LinkError> {
    let corrupt = |reason: &str| {
        LinkError::new(
            LinkErrorKind::Packing,
            format!("This link cannot be unpacked: {reason}. Copy the original link again."),
        )
    };
    let (name, data) = content.split_once('~').ok_or_else(|| corrupt("it contains no data"))?;
    let bytes = BASE64.decode(data).map_err(|_| corrupt("it is not base64url"))?;
    let json = decompress_to_vec_with_limit(&bytes, MAX_UNPACKED_BYTES).map_err(|error| match error.status {
        TINFLStatus::HasMoreOutput => {
            let message = format!(
                "The unpacked content of this link is larger than {MAX_UNPACKED_BYTES} bytes, which is the limit."
            );
            LinkError::new(LinkErrorKind::Limit, message)
        }
        _ => corrupt("it is not valid DEFLATE data"),
    })?;
    let json = std::str::from_utf8(&json).map_err(|_| corrupt("it is not UTF-8 text"))?;
    // Check this before parsing, so that a deeply nested list is reported as not being a link.
    if !json.trim_ascii_start().starts_with('{') {
        return Err(corrupt("its content is not a Faultline link"));
    }
    let payload = Tree::from_json(json).map_err(|problem| vec![problem]).and_then(|mut tree| {
        respell_keys(&mut tree, Payload::shape(), Spelling::Released);
        respell_documents(&mut tree);
        schema::read(&tree)
    });
    let payload = payload.map_err(|problems| {
        LinkError::new(LinkErrorKind::Document, format!("The content of this link is invalid: {}.", problems[0]))
    })?;
    Ok((name.to_owned(), payload))
}

/// Lets the documents of both runs have either spelling, as in a file.
fn respell_documents(payload: &mut Tree) {
    let Tree::Fields(fields) = payload else { return };
    for (key, value) in fields {
        match &**key {
            "document" => *value = respell(value, Spelling::Released),
            "pinned" => respell_documents(value),
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read_bytes(deflated: &[u8]) -> Result<Option<u64>, LinkErrorKind> {
        read(&format!("name~{}", BASE64.encode(deflated))).map(|(_, payload)| payload.seed).map_err(|error| error.kind)
    }

    #[test]
    fn unpacked_size_is_limited_exactly() {
        let padded = |length: usize| {
            let mut json = br#"{"seed":7}"#.to_vec();
            json.resize(length, b' ');
            compress_to_vec(&json, COMPRESSION_LEVEL)
        };
        assert_eq!(read_bytes(&padded(MAX_UNPACKED_BYTES)), Ok(Some(7)));
        assert_eq!(read_bytes(&padded(MAX_UNPACKED_BYTES + 1)), Err(LinkErrorKind::Limit));
    }

    #[test]
    fn truncated_data_is_rejected_and_trailing_data_is_ignored() {
        for level in [0, 1, COMPRESSION_LEVEL] {
            let deflated = compress_to_vec(br#"{"seed":7}"#, level);
            for length in 0..deflated.len() {
                assert_eq!(
                    read_bytes(&deflated[..length]),
                    Err(LinkErrorKind::Packing),
                    "{length} bytes at level {level}"
                );
            }
            assert_eq!(read_bytes(&[&deflated[..], b"extra"].concat()), Ok(Some(7)));
        }
    }

    #[test]
    fn unused_base64_bits_are_ignored() {
        assert_eq!(BASE64.decode("Zg"), Ok(b"f".to_vec()));
        assert_eq!(BASE64.decode("Zv"), Ok(b"f".to_vec()));
    }
}
