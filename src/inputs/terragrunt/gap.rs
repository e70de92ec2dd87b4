//! The reasons why the root module of a unit is not completely known.

use gantrycd_base::limits::Limit;
use serde::{Deserialize, Serialize};

/// Why a unit may have more blocks or values than were found. Its recorded resources are still
/// compared, but the result of its next apply is unknown.
///
/// The message continues a sentence about the unit after "because".
#[derive(
    Clone,
    Copy,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    Debug,
    Serialize,
    Deserialize,
    thiserror::Error,
)]
pub enum UnitGap {
    #[error("the remote module hasn't been downloaded")]
    NotDownloaded,
    #[error("`download_dir` or `TG_DOWNLOAD_DIR` is unknown or points outside the repository")]
    UnknownDownloadDirectory,
    #[error("the downloaded module may be a different version")]
    OutdatedDownload,
    #[error("`source` is unknown")]
    UnknownSource,
    #[error("`source` doesn't point to a module in this repository")]
    MissingSource,
    /// The `unit` block of a stack file has a source that is remote or unknown.
    #[error("the `unit` block has a remote or unknown `source`")]
    UnreadTemplate,
    /// A file has a syntax error, is encrypted, or cannot be opened.
    #[error("a Terragrunt file is unreadable or has a syntax error")]
    UnreadableFile,
    #[error("an included file is unknown or missing")]
    UnknownInclude,
    #[error("the result of a `generate` block is unknown")]
    UnknownGeneratedFile,
    /// A hook or `exclude_from_copy` may change the files.
    #[error("a hook or `exclude_from_copy` may change the module's files")]
    ChangedFiles,
    #[error("a hook may change the state before the apply")]
    ChangedState,
    #[error("Terragrunt doesn't allow an included file to include another")]
    NestedInclude,
    #[error("Terragrunt doesn't allow two `generate` blocks with the same name")]
    RepeatedGenerateLabel,
    #[error("Terragrunt refuses to generate a file that already exists")]
    ExistingFile,
    #[error("Terragrunt can't merge a list with a value of another type")]
    MergedTypes,
    #[error("evaluation exceeded a limit: {0}")]
    Limit(Limit),
}
