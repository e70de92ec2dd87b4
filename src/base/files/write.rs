//! Writes a file completely or not at all, even if the process is killed or the disk is full.
//!
//! The content is written to a hidden file beside the target, and flushed to the disk. Only then is
//! that file renamed to the target. Readers skip hidden files. After an error, the hidden file is
//! removed.

use std::fs::{self, File};
use std::io::{self, BufWriter, Write};
use std::path::Path;

use tempfile::{Builder, NamedTempFile};

use super::canonical_path;

const UNFINISHED_PREFIX: &str = ".gantrycd-ls-";

/// Creates or replaces a file that the user named. A link stays a link. A pipe or a device, such as
/// `/dev/stdout`, is written directly.
pub fn write(path: &Path, content: &[u8]) -> io::Result<()> {
    match fs::metadata(path) {
        Ok(metadata) if metadata.is_file() => {
            let target = canonical_path(path)?;
            move_into_place(create_replacement(&target, content)?, &target)
        }
        Err(_) if !path.is_symlink() => create(path, content),
        Ok(_) | Err(_) => fs::write(path, content),
    }
}

/// Creates a file with the usual permissions.
///
/// # Errors
/// Also if it exists.
pub fn create(path: &Path, content: &[u8]) -> io::Result<()> {
    let mut new = Builder::new()
        .prefix(UNFINISHED_PREFIX)
        .make_in(directory_of(path), |path| File::create_new(path))?;
    fill(&mut new, |file| file.write_all(content))?;
    new.persist_noclobber(path)?;
    Ok(())
}

/// Creates or replaces a file that only the user can read. It does not follow a link at `path`.
pub fn write_privately(
    path: &Path,
    write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
) -> io::Result<()> {
    let mut new = NamedTempFile::with_prefix_in(UNFINISHED_PREFIX, directory_of(path))?;
    fill(&mut new, write)?;
    move_into_place(new, path)
}

/// Renames a finished file. Unlike `persist`, `fs::rename` can replace an open file on Windows.
pub fn move_into_place(new: NamedTempFile, path: &Path) -> io::Result<()> {
    let finished = new.into_temp_path().keep()?;
    fs::rename(&finished, path).inspect_err(|_| _ = fs::remove_file(&finished))
}

/// Creates a replacement beside `file`, with the same permissions and, if possible, the same owner.
/// The caller passes it to [`move_into_place`].
pub fn create_replacement(file: &Path, content: &[u8]) -> io::Result<NamedTempFile> {
    let metadata = fs::metadata(file)?;
    if metadata.permissions().readonly() {
        return Err(io::Error::other("the file is read-only"));
    }
    // replacing a file needs no permission to write it, so ask for that first
    fs::OpenOptions::new().write(true).open(file)?;
    let mut new =
        NamedTempFile::with_prefix_in(UNFINISHED_PREFIX, directory_of(file)).map_err(|error| {
            io::Error::other(format!(
                "can't create a temporary file next to it: {}",
                error.kind()
            ))
        })?;
    fill(&mut new, |file| file.write_all(content))?;
    #[cfg(unix)]
    {
        use std::os::unix::fs::{MetadataExt, fchown};
        _ = fchown(new.as_file(), None, Some(metadata.gid()));
        _ = fchown(new.as_file(), Some(metadata.uid()), None);
    }
    new.as_file().set_permissions(metadata.permissions())?;
    Ok(new)
}

/// Writes the content, and waits until the disk has it.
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
        .filter(|parent| !parent.as_os_str().is_empty())
        .unwrap_or(Path::new("."))
}
