//! Reads and writes files. Other modules should use these functions instead of `std::fs`.
//!
//! Reading gives the same result if a file comes from Windows, from a wrapper or through a link.
//! Writing replaces a file completely or not at all.

mod boundary;
mod checkout;
mod git_directory;
mod git_ignore;
mod json_document;
mod links;
mod overlay;
mod paths;
mod read_files;
mod read_log;
mod remote_url;
mod stamp;
mod write;

use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, Cursor, Read};
use std::path::Path;

use serde::de::DeserializeOwned;

use crate::text::{FileEncoding, to_utf8};

pub use boundary::FileBoundary;
pub use checkout::Checkout;
pub use git_directory::{GitDirectory, list_submodules};
pub use git_ignore::{find_ignored_directories, is_ignored_by_git, read_ignore_patterns};
pub use json_document::{DocumentError, check_lines_after, parse_json, skip_lines_before};
pub use links::{canonical_path, links_to, resolve_directories, resolve_links};
pub use overlay::{FileVersion, Overlay, read_directory};
pub use paths::{clean_path, file_name, normalize, path_text, relative};
pub use read_files::ReadFiles;
pub use read_log::ReadLog;
pub use remote_url::RemoteUrl;
pub use stamp::FileStamp;
pub use write::{create, create_replacement, move_into_place, write, write_privately};

/// Opens a file that the program found by itself.
///
/// # Errors
/// Also if it is not a regular file: a named pipe would block, and a device may never end.
pub fn open(path: &Path) -> io::Result<File> {
    regular_length(path)?;
    File::open(path)
}

/// Reads the bytes of a regular file.
pub fn read(path: &Path) -> io::Result<Vec<u8>> {
    read_regular(path, regular_length(path)?)
}

/// Like [`read`]. With the new stamp of a regular file, it needs one system call less.
pub fn read_stamped(path: &Path, stamp: Option<FileStamp>) -> io::Result<Vec<u8>> {
    stamp.map_or_else(|| read(path), |stamp| read_regular(path, stamp.length))
}

fn read_regular(path: &Path, length: u64) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    // The files in `/proc` have content, but no length. A link must not make a finding quote the
    // environment of this process.
    if length > 0 {
        bytes.try_reserve_exact(usize::try_from(length).unwrap_or(usize::MAX))?;
        // A plain file would ask the system for its length again.
        File::open(path)?.take(u64::MAX).read_to_end(&mut bytes)?;
    }
    Ok(bytes)
}

fn regular_length(path: &Path) -> io::Result<u64> {
    let metadata = fs::metadata(path)?;
    if !metadata.is_file() {
        return Err(io::Error::other("it is not a regular file"));
    }
    Ok(metadata.len())
}

/// Reads a regular file in any encoding.
pub fn read_text(path: &Path) -> io::Result<String> {
    String::from_utf8(to_utf8(&read(path)?).into_owned()).map_err(io::Error::other)
}

/// Reads a regular file with [`parse_json`]. `None` after any error.
pub fn read_json<T: DeserializeOwned>(path: &Path) -> Option<T> {
    parse_json(&read(path).ok()?).ok()
}

/// Decodes a stream in any encoding to UTF-8 without a byte order mark. Only UTF-16 is read into
/// memory as a whole.
///
/// The first `fill_buf` returns enough bytes to recognise a format, even if a pipe delivers fewer.
pub fn decode_stream(mut stream: impl Read) -> io::Result<impl BufRead> {
    const HEAD_LENGTH: u64 = 1024;
    let mut head = Vec::new();
    stream.by_ref().take(HEAD_LENGTH).read_to_end(&mut head)?;
    if FileEncoding::detect(&head).is_utf16() {
        stream.read_to_end(&mut head)?;
    }
    let head = Cursor::new(to_utf8(&head).into_owned());
    Ok(BufReader::new(head.chain(stream)))
}

/// Whether a path may name a file that cannot be reached. This is true for a broken link, and for
/// an entry of a directory that the user has no permission to enter.
pub fn is_unreachable(path: &Path) -> bool {
    fs::metadata(path)
        .is_err_and(|error| error.kind() == io::ErrorKind::PermissionDenied || path.is_symlink())
}

/// Whether macOS created this file to hold the attributes of another. Archives have such a `._NAME`
/// beside each `NAME`.
pub fn is_companion(path: &Path) -> bool {
    path.file_name()
        .is_some_and(|name| name.as_encoded_bytes().starts_with(b"._"))
}

/// Whether the bytes are those of a file that git-crypt has locked.
pub fn is_encrypted(bytes: &[u8]) -> bool {
    bytes.starts_with(b"\0GITCRYPT\0")
}
