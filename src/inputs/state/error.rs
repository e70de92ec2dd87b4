//! Why a file cannot be read. Messages never quote the file, because any word in it may be a secret.

use std::io;

use gantrycd_base::files::DocumentError;
use serde_json::error::Category;

/// Why [`read`](super::read) returns no state.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ReadError {
    /// The file is empty, which is not reported.
    Empty,
    /// The file has a problem to report.
    FileFault(FileFault),
}

/// What is wrong with a file.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum FileFault {
    /// The error of the operating system.
    #[error("{0}")]
    Unreadable(Box<str>),
    /// A file that git-crypt has locked.
    #[error("the file is encrypted by git-crypt: run `git-crypt unlock`")]
    GitCrypt,
    /// A Git LFS pointer.
    #[error("the file is only a Git LFS pointer: run `git lfs pull`")]
    LfsPointer,
    /// The syntax error of the JSON parser, with line and column.
    #[error("not JSON: {0}")]
    NotJson(Box<str>),
    /// The file ends too early.
    #[error("truncated: the file ends before its JSON does")]
    Truncated,
    /// A state format before 4.
    #[error("state format {0} is not read: run `terraform apply -refresh-only` once")]
    OldFormat(u64),
    /// A state format after 4.
    #[error("state format {0} is newer than this gantrycd-ls: update it")]
    NewFormat(u64),
    /// An inventory with a version after 1.
    #[error("format {0} of this stored state is newer than this gantrycd-ls: update it")]
    NewInventory(u64),
    /// The output of `show -json` with a major version after 1.
    #[error("format {0} of `show -json` is newer than this gantrycd-ls: update it")]
    NewShowFormat(u64),
    /// A state that OpenTofu encrypted.
    #[error("the state is encrypted: `tofu show -json > …` writes a readable copy")]
    Encrypted,
    /// JSON in none of the formats.
    #[error(
        "not a state: expected `\"version\": 4` and `resources`, or the output of `show -json`"
    )]
    NotAState,
    /// The format is known, but its list of resources has the wrong type.
    #[error("its resources are malformed: get the state again")]
    Malformed,
    /// An inventory that has changed since it was stored.
    #[error(
        "it does not match its `checksum`, so it is damaged or edited: fetch or import it again"
    )]
    WrongChecksum,
}

impl ReadError {
    /// Converts an error of the JSON parser. `skipped_lines` is the number of lines before the
    /// JSON.
    pub(super) fn from_json(error: serde_json::Error, skipped_lines: usize) -> Self {
        match error.classify() {
            Category::Io => io::Error::from(error).into(),
            Category::Eof => FileFault::Truncated.into(),
            // our types accept any value; if one did not, the message would quote the value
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
            DocumentError::NoObject => FileFault::NotJson("a state starts with `{`".into()).into(),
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
