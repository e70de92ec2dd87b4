//! Lists the Terragrunt blocks and arguments whose effect on an apply we know, if only that they
//! have none.
//!
//! ```hcl
//! variables {
//!   inputs = { name = "media" }
//! }
//! ```
//!
//! Anything else, such as this block, comes from a newer Terragrunt and may pass values to the
//! module. Ignoring it would make us predict the apply from the module's defaults.

use gantrycd_language::syntax::Body;

const TOP_LEVEL: &[&str] = &[
    "catalog",
    "dependencies",
    "dependency",
    "download_dir",
    "engine",
    "errors",
    "exclude",
    "feature",
    "generate",
    "iam_assume_role_duration",
    "iam_assume_role_session_name",
    "iam_role",
    "iam_web_identity_token",
    "include",
    "inputs",
    "locals",
    "prevent_destroy",
    "remote_state",
    "retry_max_attempts",
    "retry_sleep_interval_sec",
    "retryable_errors",
    "skip",
    "terraform",
    "terraform_binary",
    "terraform_version_constraint",
    "terragrunt_version_constraint",
];

const IN_TERRAFORM_BLOCK: &[&str] = &[
    "after_hook",
    "before_hook",
    "copy_terraform_lock_file",
    "error_hook",
    "exclude_from_copy",
    "extra_arguments",
    "include_in_copy",
    "mutable",
    "no_dot_terragrunt_cache",
    "source",
    "update_source_with_cas",
];

/// Whether a Terragrunt file has a block or argument that we don't know, at its top level or in its
/// `terraform` block.
pub(super) fn has_unknown_syntax(body: &Body) -> bool {
    has_other_name(body, TOP_LEVEL)
        || (body.blocks("terraform")).any(|it| has_other_name(&it.body, IN_TERRAFORM_BLOCK))
}

fn has_other_name(body: &Body, known: &[&str]) -> bool {
    let arguments = body.attributes.iter().map(|it| &it.name);
    let mut names = arguments.chain(body.blocks.iter().map(|it| &it.keyword));
    names.any(|it| !known.contains(&&*it.text))
}
