//! Encodes frames as an animated GIF.
//!
//! All frames share one palette, computed from a few sample frames, so that colors do not flicker. Each frame stores
//! only the bounding box of its changes, in which unchanged pixels are transparent.
//!
//! An input frame is RGBA in row-major order from the top left. Alpha is ignored.

use std::borrow::Cow;
use std::cmp::Reverse;

use gif::{DisposalMethod, Encoder, EncodingError, Frame, Repeat};

/// The number of palette colors. The remaining index is for transparency.
const COLOURS: usize = 255;
/// The base-2 logarithm of the size of the palette's lookup cache.
const CACHE_BITS: u32 = 12;

/// Sample frames of an animation, which determine its palette and an estimate of its file size.
pub struct Trial {
    size: (u16, u16),
    rate: u32,
    /// The first frame, followed by pairs of consecutive frames.
    pictures: Vec<Vec<u8>>,
}

impl Trial {
    /// Creates an empty sample for an animation of `size` pixels at `rate` frames per second.
    pub fn new(size: (u16, u16), rate: u32) -> Trial {
        Trial { size, rate, pictures: Vec::new() }
    }

    /// Adds a sample frame. Add the animation's first frame first, and then pairs of consecutive frames.
    pub fn add(&mut self, picture: Vec<u8>) {
        self.pictures.push(picture);
    }

    /// Returns an encoder and the estimated size in bytes of an animation with this many frames.
    ///
    /// # Errors
    /// Propagates encoder errors, which do not occur when writing to memory.
    pub fn begin(self, frames: u32) -> Result<(Gif, usize), EncodingError> {
        let palette = Palette::of(&self.pictures);
        let mut trial = Gif::new(self.size, self.rate, palette.clone())?;
        // The header and the palette.
        let head = trial.len();
        let mut grown = Vec::new();
        for picture in &self.pictures {
            let before = trial.len();
            trial.add(picture)?;
            grown.push(trial.len() - before);
        }
        let first = grown.first().copied().unwrap_or_default();
        // The second frame of each pair shows the cost of an incremental frame.
        let later: Vec<usize> = grown.iter().skip(2).step_by(2).copied().collect();
        let each = later.iter().sum::<usize>() / later.len().max(1);
        let about = head + first + each * frames.saturating_sub(1) as usize;
        Ok((Gif::new(self.size, self.rate, palette)?, about))
    }
}

/// An animated GIF that is being encoded.
pub struct Gif {
    encoder: Encoder<Vec<u8>>,
    palette: Palette,
    size: (u16, u16),
    rate: u32,
    frames: u32,
    /// The previous frame as palette indices. Empty before the first frame.
    before: Vec<u8>,
}

impl Gif {
    fn new((width, height): (u16, u16), rate: u32, palette: Palette) -> Result<Gif, EncodingError> {
        // The rest of the table is black.
        let mut table = palette.colours.concat();
        table.resize((COLOURS + 1) * 3, 0);
        let mut encoder = Encoder::new(Vec::new(), width, height, &table)?;
        encoder.set_repeat(Repeat::Infinite)?;
        Ok(Gif { encoder, palette, size: (width, height), rate: rate.max(1), frames: 0, before: Vec::new() })
    }

    /// Returns the number of bytes written so far.
    pub fn len(&self) -> usize {
        self.encoder.get_ref().len()
    }

    /// Returns `false`, because the header is written on creation.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Appends a frame.
    ///
    /// # Errors
    /// Propagates encoder errors, which do not occur when writing to memory.
    pub fn add(&mut self, picture: &[u8]) -> Result<(), EncodingError> {
        let now = self.palette.places(picture);
        let width = usize::from(self.size.0);
        let (left, top, right, foot) = changed(&self.before, &now, width);
        let buffer: Vec<u8> = (top..foot)
            .flat_map(|row| row * width + left..row * width + right)
            .map(|at| if self.before.get(at) == Some(&now[at]) { COLOURS as u8 } else { now[at] })
            .collect();
        // Delays are in hundredths of a second. Rounding the cumulative time avoids drift.
        let until = |frame: u32| (frame * 100 + self.rate / 2) / self.rate;
        // The casts are lossless, because the animation's dimensions fit in 16 bits.
        self.encoder.write_frame(&Frame {
            delay: (until(self.frames + 1) - until(self.frames)) as u16,
            dispose: DisposalMethod::Keep,
            transparent: Some(COLOURS as u8),
            left: left as u16,
            top: top as u16,
            width: (right - left) as u16,
            height: (foot - top) as u16,
            buffer: Cow::Owned(buffer),
            ..Frame::default()
        })?;
        (self.frames, self.before) = (self.frames + 1, now);
        Ok(())
    }

    /// Returns the complete file.
    ///
    /// # Errors
    /// Propagates encoder errors, which do not occur when writing to memory.
    pub fn finish(self) -> Result<Vec<u8>, EncodingError> {
        self.encoder.into_inner()
    }
}

/// Returns the bounding box (left, top, right, bottom) of the changed pixels, or one pixel if none changed.
fn changed(before: &[u8], now: &[u8], width: usize) -> (usize, usize, usize, usize) {
    if before.is_empty() {
        return (0, 0, width, now.len() / width.max(1));
    }
    let (mut left, mut top, mut right, mut foot) = (width, usize::MAX, 0, 0);
    for (row, (old, new)) in before.chunks_exact(width).zip(now.chunks_exact(width)).enumerate() {
        let other = |(old, new): (&u8, &u8)| old != new;
        let Some(first) = old.iter().zip(new).position(other) else { continue };
        let last = old.iter().zip(new).rposition(other).unwrap_or(first);
        (left, right) = (left.min(first), right.max(last + 1));
        (top, foot) = (top.min(row), row + 1);
    }
    if foot == 0 { (0, 0, 1, 1) } else { (left, top, right, foot) }
}

/// The colors that all frames share.
#[derive(Clone)]
struct Palette {
    colours: Vec<[u8; 3]>,
    /// A direct-mapped cache from color to palette index.
    found: Vec<(u32, u8)>,
}

impl Palette {
    /// Picks colors by descending frequency, raising the minimum distance between them until they fit the palette. Flat
    /// areas keep their exact color, and antialiased edges stay visually close.
    fn of(pictures: &[Vec<u8>]) -> Palette {
        let mut counted: Vec<(u32, u32)> = Vec::new();
        for picture in pictures {
            for colour in picture.chunks_exact(4).map(colour) {
                match counted.last_mut() {
                    Some((last, count)) if *last == colour => *count += 1,
                    _ => counted.push((colour, 1)),
                }
            }
            counted.sort_unstable();
            counted.dedup_by(|next, kept| {
                let same = next.0 == kept.0;
                kept.1 += if same { next.1 } else { 0 };
                same
            });
        }
        counted.sort_unstable_by_key(|(colour, count)| (Reverse(*count), *colour));
        let mut apart = 0;
        let colours = loop {
            match chosen(&counted, apart * apart * 3) {
                Some(colours) => break colours,
                None => apart += 1 + apart / 4,
            }
        };
        Palette { colours, found: vec![(u32::MAX, 0); 1 << CACHE_BITS] }
    }

    fn places(&mut self, picture: &[u8]) -> Vec<u8> {
        let mut last = (u32::MAX, 0);
        let place = |pixel: &[u8]| {
            let colour = colour(pixel);
            if colour != last.0 {
                last = (colour, self.place(colour));
            }
            last.1
        };
        picture.chunks_exact(4).map(place).collect()
    }

    /// Returns the index of the nearest palette color.
    fn place(&mut self, colour: u32) -> u8 {
        let slot = (colour.wrapping_mul(0x9e37_79b1) >> (32 - CACHE_BITS)) as usize;
        if self.found[slot].0 != colour {
            let near = self.colours.iter().enumerate().min_by_key(|(_, other)| distance(**other, parts(colour)));
            self.found[slot] = (colour, near.map_or(0, |(place, _)| place as u8));
        }
        self.found[slot].1
    }
}

/// Greedily picks colors whose squared distance from all earlier picks exceeds `apart`. Returns `None` if too many.
fn chosen(counted: &[(u32, u32)], apart: u32) -> Option<Vec<[u8; 3]>> {
    let mut chosen: Vec<[u8; 3]> = Vec::new();
    for (colour, _) in counted {
        let colour = parts(*colour);
        if chosen.iter().all(|other| distance(*other, colour) > apart) {
            if chosen.len() == COLOURS {
                return None;
            }
            chosen.push(colour);
        }
    }
    Some(chosen)
}

fn colour(pixel: &[u8]) -> u32 {
    u32::from_be_bytes([0, pixel[0], pixel[1], pixel[2]])
}

fn parts(colour: u32) -> [u8; 3] {
    let [_, red, green, blue] = colour.to_be_bytes();
    [red, green, blue]
}

fn distance(a: [u8; 3], b: [u8; 3]) -> u32 {
    (0..3).map(|part| u32::from(a[part].abs_diff(b[part])).pow(2)).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns frames of a square that moves right over a multicolored background.
    fn pictures(count: usize) -> Vec<Vec<u8>> {
        let pixel = |x: usize, y: usize, at: usize| match (x / 4, y / 4) {
            (across, 2) if across == at => [200, 30, 30, 255],
            _ => [(x * 8) as u8, (y * 8) as u8, 90, 255],
        };
        (0..count).map(|at| (0..24 * 32).flat_map(|place| pixel(place % 32, place / 32, at)).collect()).collect()
    }

    #[test]
    fn animation_round_trips_frame_by_frame() {
        let pictures = pictures(7);
        let mut trial = Trial::new((32, 24), 30);
        [0, 2, 3, 5, 6].iter().for_each(|at| trial.add(pictures[*at].clone()));
        let (mut gif, about) = trial.begin(7).expect("writing to memory cannot fail");
        pictures.iter().for_each(|picture| gif.add(picture).expect("writing to memory cannot fail"));
        let bytes = gif.finish().expect("writing to memory cannot fail");
        assert!(about.abs_diff(bytes.len()) < bytes.len() / 10, "estimated {about}, actual {}", bytes.len());

        let mut options = gif::DecodeOptions::new();
        options.set_color_output(gif::ColorOutput::RGBA);
        let mut decoder = options.read_info(&bytes[..]).expect("the header is valid");
        assert_eq!((decoder.width(), decoder.height()), (32, 24));
        let mut shown = vec![0; 32 * 24 * 4];
        let (mut seen, mut lasted) = (0, 0);
        while let Some(frame) = decoder.read_next_frame().expect("the frame is complete") {
            for (place, pixel) in frame.buffer.chunks_exact(4).enumerate().filter(|(_, pixel)| pixel[3] > 0) {
                let (x, y) = (place % usize::from(frame.width), place / usize::from(frame.width));
                let at = ((y + usize::from(frame.top)) * 32 + x + usize::from(frame.left)) * 4;
                shown[at..at + 4].copy_from_slice(pixel);
            }
            let off = shown.iter().zip(&pictures[seen]).map(|(shown, drawn)| shown.abs_diff(*drawn)).max();
            assert!(off <= Some(12), "frame {seen} is off by {off:?}");
            (seen, lasted) = (seen + 1, lasted + u32::from(frame.delay));
        }
        assert_eq!((seen, lasted), (7, 23), "seven thirtieths of a second, in hundredths");
    }

    #[test]
    fn unchanged_frame_is_encoded_as_one_pixel() {
        let one = pictures(1);
        assert_eq!(changed(&[], &[0; 12], 4), (0, 0, 4, 3));
        assert_eq!(changed(&[1, 1, 1, 1], &[1, 1, 1, 1], 2), (0, 0, 1, 1));
        assert_eq!(changed(&[1, 1, 1, 1], &[1, 1, 1, 2], 2), (1, 1, 2, 2));
        let mut trial = Trial::new((32, 24), 10);
        trial.add(one[0].clone());
        let (mut gif, _) = trial.begin(2).expect("writing to memory cannot fail");
        gif.add(&one[0]).expect("writing to memory cannot fail");
        let before = gif.len();
        gif.add(&one[0]).expect("writing to memory cannot fail");
        assert!(gif.len() - before < 40);
    }
}
