//! The errors for a file that isn't a usable JSON plan.
//!
//! Common mix-ups, such as passing a binary plan or the log from `plan -json`, have their own
//! messages. Plans contain secrets, so messages give a byte offset instead of quoting values.

use std::io;

use gantrycd_base::files::DocumentError;
use serde_json::value::RawValue;

/// Why a file can't be used as a plan.
#[derive(Debug, thiserror::Error)]
pub enum PlanFileError {
    #[error("the file cannot be read: {0}")]
    Unreadable(#[from] io::Error),
    #[error("the file is truncated, so its JSON is incomplete")]
    Truncated,
    #[error("the JSON has unexpected content at byte {0}")]
    Unexpected(usize),
    #[error("the file is empty. The command that wrote it may have failed")]
    Empty,
    #[error("this is a binary plan file, not a JSON plan")]
    Binary,
    #[error("this is an encrypted plan or state file, not a JSON plan")]
    Encrypted,
    #[error("this is the log output of `plan -json`, which doesn't include resource attributes")]
    Log,
    #[error(
        "this is state, not a plan. `show -json` prints the state unless you pass it a plan file"
    )]
    State,
    #[error("none of the file's lines starts a JSON object")]
    NotJson,
    #[error("this JSON is not a plan")]
    NotAPlan,
    #[error("the file contains extra text after the plan")]
    TrailingText,
    #[error("the plan failed (`errored` is true), so it may be incomplete. Fix its errors first")]
    Errored,
    #[error("`format_version` {0} is too new for this version. Update gantrycd-ls")]
    NewFormat(u64),
    #[error(
        "the plan has an unrecognized action for {0}, so its impact is unknown. Update gantrycd-ls"
    )]
    UnknownAction(String),
}

impl PlanFileError {
    /// Converts a JSON error, keeping just its position because the message could quote a secret.
    pub(super) fn from_json(json: &[u8], error: &serde_json::Error) -> Self {
        if error.is_eof() {
            return Self::Truncated;
        }
        let lines = json.split_inclusive(|byte| *byte == b'\n');
        let lines_before = lines.take(error.line().saturating_sub(1));
        let line_start: usize = lines_before.map(<[u8]>::len).sum();
        Self::Unexpected(line_start + error.column().saturating_sub(1))
    }

    /// Creates an error with the byte offset of a malformed `part`, which must be borrowed from
    /// `json`.
    pub(super) fn malformed(json: &[u8], part: &RawValue) -> Self {
        Self::Unexpected(part.get().as_ptr().addr() - json.as_ptr().addr())
    }
}

impl From<DocumentError> for PlanFileError {
    fn from(error: DocumentError) -> Self {
        match error {
            DocumentError::Unreadable(error) => Self::Unreadable(error),
            DocumentError::Empty => Self::Empty,
            DocumentError::NoObject => Self::NotJson,
            DocumentError::TrailingText => Self::TrailingText,
        }
    }
}
