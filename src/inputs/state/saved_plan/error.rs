//! The reasons why a file is no usable plan. They never quote the file.

use gantrycd_base::files::DocumentError;

use crate::state::json_stream::StreamError;

/// The reason why a file is no usable plan.
#[derive(Debug, thiserror::Error)]
pub enum PlanFileError {
    #[error(transparent)]
    Json(#[from] StreamError),
    #[error("the file is empty. The command that wrote it may have failed")]
    Empty,
    #[error("this is a binary plan, not its JSON")]
    Binary,
    #[error("this is an encrypted plan or state, not the JSON of a plan")]
    Encrypted,
    #[error("this is the log of `plan -json`, which has no attributes of resources")]
    Log,
    #[error("this is a state, not a plan. Without a plan file, `show -json` prints the state")]
    State,
    #[error("no line of the file starts a JSON object")]
    NotJson,
    #[error("this JSON is not a plan")]
    NotAPlan,
    #[error("the file has more text after the plan")]
    TrailingText,
    #[error("the plan failed (`errored` is true), so it may lack changes. Fix its errors first")]
    Errored,
    #[error("format_version {0} is newer than this gantrycd-ls. Update gantrycd-ls")]
    NewFormat(u64),
    #[error("the plan has an unknown action for {0}, so its harm is unknown. Update gantrycd-ls")]
    UnknownAction(String),
}

impl From<DocumentError> for PlanFileError {
    fn from(error: DocumentError) -> Self {
        match error {
            DocumentError::Unreadable(error) => StreamError::from(error).into(),
            DocumentError::Empty => Self::Empty,
            DocumentError::NoObject => Self::NotJson,
            DocumentError::TrailingText => Self::TrailingText,
        }
    }
}
