//! Unpacks a zip archive, which is how the app downloads a program with several files.

use std::fs::{self, File};
use std::io::{self, Read};
use std::path::Path;

use tempfile::TempDir;
use zip::ZipArchive;

const MAX_UNPACKED_MB: u64 = 64;
const MAX_FILES: usize = 2_000;

/// Returns whether a file or folder was added by a tool, and is no part of a student's work.
pub fn is_clutter(name: &std::ffi::OsStr) -> bool {
    name.as_encoded_bytes().starts_with(b".") || ["__MACOSX", "node_modules"].iter().any(|other| name == *other)
}

/// Unpacks the regular files whose paths stay inside the archive.
pub fn unpack(path: &Path) -> io::Result<TempDir> {
    let (mut archive, folder) = (ZipArchive::new(File::open(path)?)?, TempDir::new()?);
    let (mut bytes_left, mut files_left) = (MAX_UNPACKED_MB << 20, MAX_FILES);
    for index in 0..archive.len() {
        let entry = archive.by_index(index)?;
        let Some(name) = entry.enclosed_name().filter(|name| entry.is_file() && !name.iter().any(is_clutter)) else {
            continue;
        };
        let target = folder.path().join(name);
        target.parent().map_or(Ok(()), fs::create_dir_all)?;
        bytes_left -= io::copy(&mut entry.take(bytes_left), &mut File::create(target)?)?;
        files_left -= 1;
        if bytes_left == 0 || files_left == 0 {
            return Err(io::Error::other(format!("it reaches the limit of {MAX_FILES} files or {MAX_UNPACKED_MB} MB")));
        }
    }
    Ok(folder)
}
