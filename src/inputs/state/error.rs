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
    #[error("invalid JSON: {0}")]
    NotJson(Box<str>),
    /// The file ends too early.
    #[error("the file is truncated, so its JSON is incomplete")]
    Truncated,
    /// A state format before 4.
    #[error("state format {0} is too old: run `terraform apply -refresh-only` once to upgrade it")]
    OldFormat(u64),
    /// A state format after 4.
    #[error("state format {0} is too new for this version: update gantrycd-ls")]
    NewFormat(u64),
    /// An inventory with a version after 1.
    #[error("cached state format {0} is too new for this version: update gantrycd-ls")]
    NewInventory(u64),
    /// The output of `show -json` with a major version after 1.
    #[error("`show -json` format {0} is too new for this version: update gantrycd-ls")]
    NewShowFormat(u64),
    /// A state that OpenTofu encrypted.
    #[error("the state is encrypted: use `tofu show -json > …` to write a readable copy")]
    Encrypted,
    /// JSON in none of the formats.
    #[error(
        "not a state file: expected `\"version\": 4` and `resources`, or the output of `show -json`"
    )]
    NotAState,
    /// The format is known, but its list of resources has the wrong type.
    #[error("its list of resources is malformed: fetch or import the state again")]
    Malformed,
    /// An inventory that has changed since it was stored.
    #[error(
        "its `checksum` doesn't match, so it was corrupted or edited: fetch or import it again"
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
