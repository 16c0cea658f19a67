//! Renders a link as a QR code, to be scanned from the screen.

use std::fmt::Write;

use qrcodegen::{QrCode, QrCodeEcc, QrSegment, Version};

/// The maximum length of an encoded URL. With more, the modules are too small for a phone to read from a screen.
pub const MAX_QR_BYTES: usize = 850;
/// The QR version that holds [`MAX_QR_BYTES`] bytes. It has 97 modules per side.
const MAX_QR_VERSION: u8 = 20;
/// The width of the required quiet zone, in modules.
const QUIET_ZONE: i32 = 4;

/// A QR code as SVG geometry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QrImage {
    /// The number of modules per side, including the quiet zone.
    pub side: i32,
    /// The dark modules as SVG path data, with one unit per module.
    pub path: String,
}

/// Encodes a URL with the highest error correction level that fits the code's size. Returns `None` if the URL is longer
/// than [`MAX_QR_BYTES`].
pub fn qr_code(url: &str) -> Option<QrImage> {
    if url.len() > MAX_QR_BYTES {
        return None;
    }
    let segments = [QrSegment::make_bytes(url.as_bytes())];
    let code = QrCode::encode_segments_advanced(
        &segments,
        QrCodeEcc::Low,
        Version::MIN,
        Version::new(MAX_QR_VERSION),
        None,
        true,
    )
    .ok()?;
    let mut path = String::new();
    for y in 0..code.size() {
        let mut x = 0;
        while x < code.size() {
            let dark = (x..code.size()).take_while(|x| code.get_module(*x, y)).count() as i32;
            if dark > 0 {
                // Writing to a string cannot fail.
                let _ = write!(path, "M{} {}h{dark}v1h-{dark}z", x + QUIET_ZONE, y + QUIET_ZONE);
            }
            x += dark.max(1);
        }
    }
    Some(QrImage { side: code.size() + 2 * QUIET_ZONE, path })
}
