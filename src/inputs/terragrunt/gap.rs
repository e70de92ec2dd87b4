//! Lists the reasons why we may not fully know a Terragrunt unit's root module.
//!
//! Terragrunt assembles the module at run time from a download, local files and generated code. If
//! any of these is unavailable, a resource that seems to be missing may still exist. We then report
//! the reason instead of predicting the apply.

use gantrycd_base::limits::Limit;
use serde::{Deserialize, Serialize};

/// Why a unit may contain more blocks or values than we found. The resources in its state are still
/// compared with other stacks, but the result of its next apply is unknown.
///
/// Each message is worded to follow "because" in a sentence about the unit.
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
    /// The `unit` block in a stack file has a remote or unknown `source`.
    #[error("the `unit` block has a remote or unknown `source`")]
    UnreadTemplate,
    /// A file has a syntax error, is encrypted or can't be opened.
    #[error("a Terragrunt file is unreadable or has a syntax error")]
    UnreadableFile,
    #[error("a file has an unsupported block or argument")]
    UnknownSyntax,
    #[error("an included file is unknown or missing")]
    UnknownInclude,
    #[error("the result of a `generate` block is unknown")]
    UnknownGeneratedFile,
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
