//! The reasons why the root module of a unit is not completely known.

use std::fmt;

use crate::base::limits::Limit;

/// Why a unit may have more blocks or values than were found. Its recorded resources are still
/// compared, but the result of its next apply is unknown.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum UnitGap {
    NotDownloaded,
    OutdatedDownload,
    UnknownSource,
    MissingSource,
    /// The `unit` block of a stack file has a source that is remote or unknown.
    UnreadTemplate,
    /// A file has a syntax error, is encrypted, or cannot be opened.
    UnreadableFile,
    UnknownInclude,
    UnknownGeneratedFile,
    /// A hook or `exclude_from_copy` may change the files.
    ChangedFiles,
    NestedInclude,
    RepeatedGenerateLabel,
    ExistingFile,
    MergedTypes,
    Limit(Limit),
}

impl fmt::Display for UnitGap {
    /// Continues a sentence about the unit after "because".
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::NotDownloaded => "the remote module is not downloaded; `terragrunt init` does it",
            Self::OutdatedDownload => {
                "the downloaded module is another version; `terragrunt init` updates it"
            }
            Self::UnknownSource => "`source` is unknown",
            Self::MissingSource => "`source` names no module of this repository",
            Self::UnreadTemplate => "the `unit` block has a remote or unknown `source`",
            Self::UnreadableFile => "a Terragrunt file is unreadable or has a syntax error",
            Self::UnknownInclude => "an included file is unknown or missing",
            Self::UnknownGeneratedFile => "a `generate` block has an unknown result",
            Self::ChangedFiles => "a hook or `exclude_from_copy` may change the module's files",
            Self::NestedInclude => "Terragrunt refuses an included file that includes another",
            Self::RepeatedGenerateLabel => {
                "Terragrunt refuses two `generate` blocks with one label"
            }
            Self::ExistingFile => "Terragrunt refuses to generate a file that already exists",
            Self::MergedTypes => "Terragrunt refuses to merge a list with another type",
            Self::Limit(limit) => return write!(f, "the evaluation exceeds a limit: {limit}"),
        })
    }
}
