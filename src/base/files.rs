//! Safe file I/O, which other modules should use instead of `std::fs`.
//!
//! A repository can contain anything, so the functions here refuse to open pipes and devices, which
//! could block forever. Reading also copes with UTF-16 and byte order marks from Windows, with
//! extra output that a wrapper prints around JSON, and with symlinks. Writes are atomic: a file is
//! replaced completely or not at all.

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
pub use write::{create, create_replacement, move_into_place, write, write_privately, write_with};

/// Opens a regular file. Use this for paths that the program discovered itself.
///
/// # Errors
///
/// In addition to I/O errors, fails if the path isn't a regular file, because a named pipe would
/// block and a device may never end.
pub fn open(path: &Path) -> io::Result<File> {
    regular_length(path)?;
    File::open(path)
}

/// Reads the bytes of a regular file.
pub fn read(path: &Path) -> io::Result<Vec<u8>> {
    read_regular(path, regular_length(path)?)
}

/// Like [`read`], but saves a system call if given a fresh stamp (the metadata) of a regular file.
pub fn read_stamped(path: &Path, stamp: Option<FileStamp>) -> io::Result<Vec<u8>> {
    stamp.map_or_else(|| read(path), |stamp| read_regular(path, stamp.length))
}

fn read_regular(path: &Path, length: u64) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    // Files in `/proc` have contents but report a length of zero. Treat them as empty, so that a
    // symlink can't make a finding quote this process's environment.
    if length > 0 {
        bytes.try_reserve_exact(usize::try_from(length).unwrap_or(usize::MAX))?;
        // Without `take`, `read_to_end` would query the file's length again.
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

/// Reads a regular file as text, accepting UTF-8 and UTF-16.
pub fn read_text(path: &Path) -> io::Result<String> {
    String::from_utf8(to_utf8(&read(path)?).into_owned()).map_err(io::Error::other)
}

/// Reads a regular file and parses it with [`parse_json`]. Returns `None` on any error.
pub fn read_json<T: DeserializeOwned>(path: &Path) -> Option<T> {
    parse_json(&read(path).ok()?).ok()
}

/// Decodes a UTF-8 or UTF-16 stream to UTF-8 without a byte order mark. Only UTF-16 input is read
/// into memory all at once.
///
/// The first `fill_buf` returns enough bytes to recognize the file format, even if a pipe delivers
/// them in smaller pieces.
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

/// Whether a path may refer to a file that can't be accessed, because it is a broken symlink or is
/// inside a directory that the user has no permission to enter.
pub fn is_unreachable(path: &Path) -> bool {
    fs::metadata(path)
        .is_err_and(|error| error.kind() == io::ErrorKind::PermissionDenied || path.is_symlink())
}

/// Whether this is an AppleDouble file, in which macOS stores another file's attributes. Archives
/// can contain a `._NAME` file next to each `NAME`.
pub fn is_apple_double_file(path: &Path) -> bool {
    path.file_name()
        .is_some_and(|name| name.as_encoded_bytes().starts_with(b"._"))
}

/// Whether `bytes` are the contents of a file encrypted by git-crypt.
pub fn is_encrypted(bytes: &[u8]) -> bool {
    bytes.starts_with(b"\0GITCRYPT\0")
}
