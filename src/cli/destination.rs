//! Output files. They are written under a temporary name and renamed, so a failed command leaves the old file intact.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use same_file::Handle;
use tempfile::{Builder, NamedTempFile, TempDir};

use super::output::CliError;

/// A file that is being written. Dropping it without [`Destination::commit`] discards what was written.
pub struct Destination {
    path: PathBuf,
    target: Target,
}

enum Target {
    Temporary(NamedTempFile),
    /// A device or a pipe, which cannot be replaced.
    Stream(File),
}

fn cannot_write(path: &Path, error: impl std::fmt::Display) -> CliError {
    CliError::new(format!("{}: cannot be written: {error}", path.display()))
}

/// Refuses an output path that is one of the command's inputs, under any name. `-` is standard input.
pub fn refuse_input(output: &str, inputs: &[String]) -> Result<(), CliError> {
    let is_same_file = |input: &&String| match input.as_str() {
        "-" => Handle::stdin().is_ok_and(|stdin| Handle::from_path(output).is_ok_and(|output| output == stdin)),
        input => Path::new(input).is_file() && same_file::is_same_file(input, output).unwrap_or(false),
    };
    match inputs.iter().filter(|_| Path::new(output).is_file()).find(is_same_file) {
        Some(_) => Err(CliError::new(format!("{output} is the input; give the output another name"))),
        None => Ok(()),
    }
}

/// Refuses outputs that would replace an input or each other.
pub fn refuse_overlap(outputs: &[&str], inputs: &[String]) -> Result<(), CliError> {
    for (index, output) in outputs.iter().enumerate() {
        refuse_input(output, inputs)?;
        if outputs[..index].iter().any(|other| std::path::absolute(other).ok() == std::path::absolute(output).ok()) {
            return Err(CliError::new(format!("{output} is named for two outputs; give each its own file")));
        }
    }
    Ok(())
}

pub fn create_folder(path: &Path) -> Result<(), CliError> {
    fs::create_dir_all(path).map_err(|error| cannot_write(path, error))
}

/// Returns a path's extension in lower case, or an empty string.
pub fn extension(path: &str) -> String {
    Path::new(path).extension().unwrap_or_default().to_string_lossy().to_ascii_lowercase()
}

impl Destination {
    /// Opens the file, so that an unusable path is reported before any work is done.
    pub fn create(path: impl AsRef<Path>) -> Result<Destination, CliError> {
        let requested = path.as_ref();
        let existing = fs::metadata(requested).ok();
        match &existing {
            Some(existing) if existing.is_dir() => return Err(cannot_write(requested, "it is a folder")),
            Some(existing) if existing.permissions().readonly() => {
                return Err(cannot_write(requested, "it is read-only"));
            }
            // `/dev/stdout` can lead to a regular file that the shell has opened.
            Some(existing) if !existing.is_file() || requested.starts_with("/dev") && requested.is_symlink() => {
                let stream =
                    File::options().append(true).open(requested).map_err(|error| cannot_write(requested, error))?;
                return Ok(Destination { path: requested.to_owned(), target: Target::Stream(stream) });
            }
            _ => {}
        }
        // A symbolic link stays, and the file that it points to is replaced.
        let path = if requested.is_symlink() {
            fs::canonicalize(requested).unwrap_or(requested.to_owned())
        } else {
            requested.to_owned()
        };
        let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
        if !folder.is_dir() {
            return Err(cannot_write(requested, format!("there is no folder {}", folder.display())));
        }
        // The extension is kept because ffmpeg chooses its format by it.
        let suffix = format!(".{}", extension(&path.to_string_lossy()));
        let file = Builder::new().prefix(".faultline-").suffix(&suffix).make_in(folder, |name| File::create_new(name));
        let file = file.map_err(|error| cannot_write(requested, error))?;
        if let Some(existing) = existing {
            file.as_file().set_permissions(existing.permissions()).map_err(|error| cannot_write(requested, error))?;
        }
        Ok(Destination { path, target: Target::Temporary(file) })
    }

    /// Returns the path at which another program can write the content.
    pub fn working_path(&self) -> &Path {
        match &self.target {
            Target::Temporary(file) => file.path(),
            Target::Stream(_) => &self.path,
        }
    }

    /// Writes the content and puts the file in place.
    pub fn replace(mut self, content: &[u8]) -> Result<(), CliError> {
        self.write_all(content).map_err(|error| cannot_write(&self.path, error))?;
        self.commit()
    }

    /// Puts the file in place.
    pub fn commit(self) -> Result<(), CliError> {
        let Target::Temporary(file) = self.target else { return Ok(()) };
        file.persist(&self.path).map(drop).map_err(|error| cannot_write(&self.path, error.error))
    }
}

impl Write for Destination {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let written = match &mut self.target {
            Target::Temporary(file) => file.as_file_mut().write(bytes),
            Target::Stream(stream) => stream.write(bytes),
        };
        written.map_err(|error| io::Error::new(error.kind(), format!("{}: {error}", self.path.display())))
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// A folder of numbered frames. A new set replaces all frames of an earlier one, and other files stay.
pub struct FrameFolder {
    folder: PathBuf,
    staging: TempDir,
}

impl FrameFolder {
    pub fn create(folder: impl AsRef<Path>) -> Result<FrameFolder, CliError> {
        let folder = folder.as_ref().to_owned();
        let staging =
            fs::create_dir_all(&folder).and_then(|()| Builder::new().prefix(".faultline-").tempdir_in(&folder));
        Ok(FrameFolder { staging: staging.map_err(|error| cannot_write(&folder, error))?, folder })
    }

    pub fn write(&self, frame: u32, png: &[u8]) -> Result<(), CliError> {
        fs::write(self.staging.path().join(format!("{frame:05}.png")), png)
            .map_err(|error| cannot_write(&self.folder, error))
    }

    pub fn commit(self) -> Result<(), CliError> {
        let is_frame = |name: &str| {
            name.strip_suffix(".png")
                .is_some_and(|stem| stem.len() == 5 && stem.bytes().all(|byte| byte.is_ascii_digit()))
        };
        let swap = || -> io::Result<()> {
            for entry in fs::read_dir(&self.folder)? {
                let entry = entry?;
                if is_frame(&entry.file_name().to_string_lossy()) {
                    fs::remove_file(entry.path())?;
                }
            }
            for entry in fs::read_dir(self.staging.path())? {
                let entry = entry?;
                fs::rename(entry.path(), self.folder.join(entry.file_name()))?;
            }
            Ok(())
        };
        swap().map_err(|error| cannot_write(&self.folder, error))
    }
}
