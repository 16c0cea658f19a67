//! Unpacks a zip archive: a program with several files, or the download of a whole class.

use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use tempfile::TempDir;
use zip::ZipArchive;

/// Limits the size and the number of the files that are written.
#[derive(Clone, Copy)]
pub struct Budget {
    max_mb: u64,
    max_files: usize,
    bytes: u64,
    files: usize,
}

impl Budget {
    pub const SUBMISSION: Budget = Budget { max_mb: 64, max_files: 2_000, bytes: 0, files: 0 };
    pub const CLASS: Budget = Budget { max_mb: 4_096, max_files: 200_000, bytes: 0, files: 0 };

    pub fn write(&mut self, content: &mut dyn Read, target: &Path) -> io::Result<()> {
        let Budget { max_mb, max_files, .. } = *self;
        target.parent().map_or(Ok(()), fs::create_dir_all)?;
        self.bytes += io::copy(&mut content.take((max_mb << 20) - self.bytes), &mut File::create(target)?)?;
        self.files += 1;
        if self.bytes == max_mb << 20 || self.files == max_files {
            return Err(io::Error::other(format!("it reaches the limit of {max_files} files or {max_mb} MB")));
        }
        Ok(())
    }
}

/// Returns whether a file or folder was added by a tool, and is no part of a student's work.
pub fn is_clutter(name: &std::ffi::OsStr) -> bool {
    name.as_encoded_bytes().starts_with(b".") || ["__MACOSX", "node_modules"].iter().any(|other| name == *other)
}

/// Returns the names at the top of an archive, or in the one folder that wraps its content.
pub fn top_names(path: &Path) -> io::Result<Vec<PathBuf>> {
    let archive = ZipArchive::new(File::open(path)?)?;
    let files = archive.file_names().flatten().filter(|name| !name.ends_with('/')).map(|name| PathBuf::from(&*name));
    let files: Vec<PathBuf> = files.filter(|name| !name.iter().any(is_clutter)).collect();
    let names_at = |depth: usize| {
        let mut names: Vec<PathBuf> =
            files.iter().filter_map(|name| name.iter().nth(depth)).map(PathBuf::from).collect();
        names.sort_unstable();
        names.dedup();
        names
    };
    let top = names_at(0);
    Ok(if top.len() == 1 { [top, names_at(1)].concat() } else { top })
}

/// Unpacks the regular files whose paths stay inside the archive.
pub fn unpack(path: &Path, mut budget: Budget) -> io::Result<TempDir> {
    let (mut archive, folder) = (ZipArchive::new(File::open(path)?)?, TempDir::with_prefix("faultline-")?);
    for index in 0..archive.len() {
        let mut entry = archive.by_index(index)?;
        if let Some(name) = entry.enclosed_name().filter(|name| entry.is_file() && !name.iter().any(is_clutter)) {
            budget.write(&mut entry, &folder.path().join(name))?;
        }
    }
    Ok(folder)
}
