//! Hashes the contents of a downloaded module package, so that we can detect damaged or edited
//! files.
//!
//! The hash covers every file name and file's contents, and becomes part of the package's directory
//! name. That makes the algorithm part of the stored format, so it must not change.

use std::path::Path;
use std::{fs, io};

use gantrycd_base::files::{self, file_name};
use gantrycd_inputs::packages::Package;
use sha2::{Digest as _, Sha256};

/// Whether a stored package's files still match the hash in its directory name.
pub(super) fn is_intact(package: &Package, directory: &Path) -> bool {
    hash_directory(directory)
        .is_ok_and(|hash| package.directory_name(&hash) == file_name(directory))
}

/// Hashes a directory recursively.
///
/// # Errors
/// Fails if an entry can't be read, or is neither a directory nor a regular file.
pub(super) fn hash_directory(directory: &Path) -> io::Result<Vec<u8>> {
    let mut hash = Sha256::new();
    add_directory(&mut hash, directory)?;
    Ok(hash.finalize().to_vec())
}

fn add_directory(hash: &mut Sha256, directory: &Path) -> io::Result<()> {
    if !fs::symlink_metadata(directory)?.is_dir() {
        return Err(io::ErrorKind::NotADirectory.into());
    }
    let mut entries = fs::read_dir(directory)?.collect::<io::Result<Vec<_>>>()?;
    entries.sort_by_cached_key(fs::DirEntry::file_name);
    hash.update((entries.len() as u64).to_le_bytes());
    for entry in entries {
        let is_file = entry.file_type()?.is_file();
        add_bytes(hash, entry.file_name().as_encoded_bytes());
        hash.update([u8::from(is_file)]);
        if is_file {
            add_bytes(hash, &files::read(&entry.path())?);
        } else {
            add_directory(hash, &entry.path())?;
        }
    }
    Ok(())
}

fn add_bytes(hash: &mut Sha256, bytes: &[u8]) {
    hash.update((bytes.len() as u64).to_le_bytes());
    hash.update(bytes);
}
