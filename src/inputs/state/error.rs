//! The errors for a state file that can't be read, such as one that is encrypted, truncated or in
//! an unsupported format.
//!
//! Messages never quote the file, because any part of it may be a secret.

use std::io;

use gantrycd_base::files::DocumentError;
use serde_json::error::Category;

/// Why [`read`](super::read) didn't return a state.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ReadError {
    /// The input is empty. This is a separate case because it often just means that there is no
    /// state.
    Empty,
    /// The file has a problem that should be reported.
    FileFault(FileFault),
}

/// What is wrong with a state file.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum FileFault {
    /// An I/O error, with the operating system's message.
    #[error("{0}")]
    Unreadable(Box<str>),
    /// The file is encrypted by git-crypt.
    #[error("the file is encrypted by git-crypt: run `git-crypt unlock`")]
    GitCrypt,
    /// The file is a Git LFS pointer instead of the real content.
    #[error("the file is only a Git LFS pointer: run `git lfs pull`")]
    LfsPointer,
    /// The file isn't valid JSON. A message from the parser includes the line and column.
    #[error("invalid JSON: {0}")]
    NotJson(Box<str>),
    /// The file ends in the middle of its JSON.
    #[error("the file is truncated, so its JSON is incomplete")]
    Truncated,
    /// The state format is older than version 4.
    #[error("state format {0} is too old: run `terraform apply -refresh-only` once to upgrade it")]
    OldFormat(u64),
    /// The state format is newer than version 4.
    #[error("state format {0} is too new for this version: update gantrycd-ls")]
    NewFormat(u64),
    /// The file is an inventory (cached state) in a newer format than this release supports.
    #[error("cached state format {0} is too new for this version: update gantrycd-ls")]
    NewInventory(u64),
    /// The file is `show -json` output with a major version above 1.
    #[error("`show -json` format {0} is too new for this version: update gantrycd-ls")]
    NewShowFormat(u64),
    /// The state was encrypted by OpenTofu.
    #[error(
        "the state is encrypted: pipe `tofu show -json` into `gantrycd-ls import-state STACK -`"
    )]
    Encrypted,
    /// The file is JSON, but not in any supported format.
    #[error(
        "not a state file: expected `\"version\": 4` and `resources`, or the output of `show -json`"
    )]
    NotAState,
    /// The format was recognized, but the list of resources has the wrong type.
    #[error("its list of resources is malformed: fetch or import the state again")]
    Malformed,
    /// The file is an inventory (cached state) that has been modified since it was written.
    #[error(
        "its `checksum` doesn't match, so it was corrupted or edited: fetch or import it again"
    )]
    WrongChecksum,
}

impl ReadError {
    /// Converts an error from the JSON parser. `skipped_lines` is the number of lines before the
    /// JSON, which is added to the reported line number.
    pub(super) fn from_json(error: serde_json::Error, skipped_lines: usize) -> Self {
        match error.classify() {
            Category::Io => io::Error::from(error).into(),
            Category::Eof => FileFault::Truncated.into(),
            // Our types accept any value, so this shouldn't happen. If it did, serde's message
            // would quote the value.
            Category::Data => FileFault::NotAState.into(),
            Category::Syntax => {
                let [in_json, in_file] =
                    [0, skipped_lines].map(|skipped| format!("line {}", error.line() + skipped));
                FileFault::NotJson(error.to_string().replace(&in_json, &in_file).into()).into()
            }
        }
    }
}

impl From<DocumentError> for ReadError {
    fn from(error: DocumentError) -> Self {
        match error {
            DocumentError::Unreadable(error) => error.into(),
            DocumentError::Empty => ReadError::Empty,
            DocumentError::NoObject => {
                FileFault::NotJson("a state file must start with `{`".into()).into()
            }
            DocumentError::TrailingText => FileFault::NotJson(error.to_string().into()).into(),
        }
    }
}

impl From<io::Error> for ReadError {
    fn from(error: io::Error) -> Self {
        FileFault::Unreadable(error.to_string().into()).into()
    }
}

impl From<FileFault> for ReadError {
    fn from(problem: FileFault) -> Self {
        ReadError::FileFault(problem)
    }
}
