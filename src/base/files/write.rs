//! Writes files atomically, so that a killed process or a full disk can't leave a partial file
//! behind.
//!
//! The contents go to a hidden temporary file next to the target, which is synced to disk and then
//! renamed into place. Our readers skip hidden files, and the temporary file is removed if an error
//! occurs.

use std::fs::{self, File};
use std::io::{self, BufWriter, Write};
use std::path::Path;

use tempfile::{Builder, NamedTempFile};

use super::canonical_path;

const UNFINISHED_PREFIX: &str = ".gantrycd-ls-";

/// Creates or replaces a file at a path chosen by the user. Symbolic links are followed instead of
/// replaced. Pipes, devices such as `/dev/stdout` and the targets of broken links are written
/// directly, without the atomic rename.
pub fn write(path: &Path, content: &[u8]) -> io::Result<()> {
    write_with(path, |file| file.write_all(content))
}

/// Like [`write`], for content that is too large to keep in memory.
pub fn write_with(
    path: &Path,
    write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
) -> io::Result<()> {
    match fs::metadata(path) {
        Ok(metadata) if metadata.is_file() => {
            let target = canonical_path(path)?;
            move_into_place(create_replacement(&target, write)?, &target)
        }
        Err(_) if !path.is_symlink() => create(path, write),
        Ok(_) | Err(_) => write(&mut File::create(path)?),
    }
}

/// Creates a new file with default permissions.
///
/// # Errors
/// Fails if the file already exists or can't be written.
pub fn create(path: &Path, write: impl FnOnce(&mut dyn Write) -> io::Result<()>) -> io::Result<()> {
    let mut new = Builder::new()
        .prefix(UNFINISHED_PREFIX)
        .make_in(directory_of(path), |path| File::create_new(path))?;
    fill(&mut new, write)?;
    new.persist_noclobber(path)?;
    Ok(())
}

/// Creates or replaces a file that only the current user can read. A symbolic link at `path` is
/// replaced instead of followed.
pub fn write_privately(
    path: &Path,
    write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
) -> io::Result<()> {
    let mut new = NamedTempFile::with_prefix_in(UNFINISHED_PREFIX, directory_of(path))?;
    fill(&mut new, write)?;
    move_into_place(new, path)
}

/// Renames a completed temporary file to `path`. This uses `fs::rename` because, unlike `persist`,
/// it can replace an open file on Windows.
pub fn move_into_place(new: NamedTempFile, path: &Path) -> io::Result<()> {
    let finished = new.into_temp_path().keep()?;
    fs::rename(&finished, path).inspect_err(|_| _ = fs::remove_file(&finished))
}

/// Writes a temporary file next to `file`, with the same permissions and, if possible, the same
/// owner. Pass the result to [`move_into_place`] to replace the original.
pub fn create_replacement(
    file: &Path,
    write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
) -> io::Result<NamedTempFile> {
    let metadata = fs::metadata(file)?;
    if metadata.permissions().readonly() {
        return Err(io::Error::other("the file is read-only"));
    }
    // Renaming over a file doesn't require write access to it, so check for that explicitly.
    fs::OpenOptions::new().write(true).open(file)?;
    let mut new =
        NamedTempFile::with_prefix_in(UNFINISHED_PREFIX, directory_of(file)).map_err(|error| {
            io::Error::other(format!(
                "can't create a temporary file next to it: {}",
                error.kind()
            ))
        })?;
    fill(&mut new, write)?;
    #[cfg(unix)]
    {
        use std::os::unix::fs::{MetadataExt, fchown};
        _ = fchown(new.as_file(), None, Some(metadata.gid()));
        _ = fchown(new.as_file(), Some(metadata.uid()), None);
    }
    new.as_file().set_permissions(metadata.permissions())?;
    Ok(new)
}

/// Writes the contents of a temporary file and syncs them to disk.
fn fill(
    new: &mut NamedTempFile,
    write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
) -> io::Result<()> {
    let mut writer = BufWriter::new(new.as_file_mut());
    write(&mut writer)?;
    writer.into_inner()?.sync_all()
}

fn directory_of(path: &Path) -> &Path {
    path.parent()
        .filter(|parent| !parent.is_empty())
        .unwrap_or(Path::new("."))
}
