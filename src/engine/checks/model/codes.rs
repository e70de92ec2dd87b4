//! The codes of checks whose findings need special handling elsewhere in the analysis.
//!
//! These are the same codes that users write in `gantrycd.hcl` and in suppression comments such as
//! `# gantrycd-ls: allow data-loss`.

pub(crate) const ANALYSIS_LIMIT: &str = "analysis-limit";
pub(crate) const APPLY_ORDER: &str = "apply-order";
pub(crate) const BRANCH_BEHIND: &str = "branch-behind";
pub(crate) const BREAKS_READER: &str = "breaks-reader";
pub(crate) const DATA_LOSS: &str = "data-loss";
pub(crate) const DESTROYS_PARENT: &str = "destroys-parent";
pub(crate) const MALFORMED_REALM: &str = "malformed-realm";
pub(crate) const MISSING_OUTPUT: &str = "missing-output";
pub(crate) const MISSING_STACK: &str = "missing-stack";
pub const SYNTAX: &str = "syntax";
pub(crate) const UNKNOWN_SCOPE: &str = "unknown-scope";
pub(crate) const UNUSED_IGNORE: &str = "unused-ignore";

pub(crate) const ABANDONED_STATE: &str = "abandoned-state";
pub(crate) const DUPLICATE_IDENTITY: &str = "duplicate-identity";
pub(crate) const SAME_SLOT: &str = "same-slot";
pub(crate) const SHARED_STATE: &str = "shared-state";
