//! Decides whether a Terragrunt unit's state can be read without running Terragrunt.
//!
//! Bypassing Terragrunt avoids its hooks, providers and dependency outputs, but is only correct if
//! it wouldn't have changed the credentials or workspace, for example through `iam_role` or
//! `env_vars`. For the `s3` backend, this module can also write a standalone backend configuration
//! for Terraform or OpenTofu.

use std::sync::LazyLock;

use gantrycd_analysis::Snapshot;
use gantrycd_base::files::{self, file_name};
use gantrycd_inputs::project::StackInput;
use regex::Regex;
use serde_json::Map;

use super::backend_copy::{CopiedFile, takes_path, write_backend};

/// The `s3` arguments that Terragrunt uses to create the bucket and doesn't pass to the backend.
pub(super) const BOOTSTRAP_ARGUMENTS: &[&str] = &[
    "accesslogging_bucket_name",
    "accesslogging_bucket_tags",
    "accesslogging_target_object_partition_date_source",
    "accesslogging_target_prefix",
    "bucket_sse_algorithm",
    "bucket_sse_kms_key_id",
    "disable_aws_client_checksums",
    "disable_bucket_update",
    "dynamodb_table_tags",
    "enable_lock_table_ssencryption",
    "s3_bucket_tags",
    "skip_accesslogging_bucket_acl",
    "skip_accesslogging_bucket_enforced_tls",
    "skip_accesslogging_bucket_public_access_blocking",
    "skip_accesslogging_bucket_ssencryption",
    "skip_bucket_accesslogging",
    "skip_bucket_enforced_tls",
    "skip_bucket_public_access_blocking",
    "skip_bucket_root_access",
    "skip_bucket_ssencryption",
    "skip_bucket_versioning",
];

/// Environment variables that make Terragrunt authenticate before it runs Terraform or OpenTofu.
const LOGIN_OPTIONS: [&str; 4] = [
    "TERRAGRUNT_AUTH_PROVIDER_CMD",
    "TERRAGRUNT_IAM_ROLE",
    "TG_AUTH_PROVIDER_CMD",
    "TG_IAM_ASSUME_ROLE",
];

/// Returns the prefixes of the environment variables that can change a backend's credentials or
/// endpoint.
fn variable_prefixes(kind: &str) -> &'static [&'static str] {
    match kind {
        "s3" => &["AWS_"],
        "gcs" => &["GOOGLE_", "STORAGE_EMULATOR_HOST"],
        "azurerm" => &["ARM_", "AZURE_CONFIG_DIR"],
        _ => &["TF_TOKEN_", "TF_CLOUD_", "TF_CLI_CONFIG_FILE"],
    }
}

/// Variables that match [`variable_prefixes`] but aren't read by any backend.
const HARMLESS_VARIABLES: [&str; 4] = [
    "AWS_ACCOUNT_ID",
    "GOOGLE_PROJECT",
    "GOOGLE_REGION",
    "GOOGLE_ZONE",
];

/// Matches a name that is followed by `=` or `:`.
static ASSIGNED_NAME: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"(?-u)(\w+)"?\s*[=:]"#).expect("the pattern is valid"));

/// Returns the name of a setting or environment variable that may cause Terragrunt to use different
/// credentials or a different workspace than this process would.
pub(super) fn find_terragrunt_override(snapshot: &Snapshot, stack: &StackInput) -> Option<String> {
    let unit = stack.unit.as_ref()?;
    let backend = stack.backend.as_ref()?;
    let is_s3 = *backend.kind == *"s3";
    let is_relevant = |name: &str| {
        let has_prefix = variable_prefixes(&backend.kind)
            .iter()
            .any(|prefix| name.starts_with(prefix));
        let is_overridden = name.ends_with("_REGION") && backend.text("region").is_some();
        has_prefix && !is_overridden && !HARMLESS_VARIABLES.contains(&name)
    };
    let given = snapshot
        .settings_at(&stack.directory)
        .environment(stack.base_name());
    if is_s3 {
        let is_set = |name: &&str| given.contains_key(name) || std::env::var_os(name).is_some();
        let workspace = unit.may_select_workspace.then_some("TF_WORKSPACE");
        let unknown = (!unit.environment.is_known()).then_some("env_vars");
        if let Some(name) = LOGIN_OPTIONS
            .into_iter()
            .find(is_set)
            .or(workspace)
            .or(unknown)
        {
            return Some(name.to_owned());
        }
    }
    let differing = given
        .iter()
        .filter(|(name, value)| std::env::var(name).as_deref() != Ok(value));
    let of_blocks = unit.environment.entries().iter().map(|entry| &*entry.key);
    if let Some(name) = differing
        .map(|(name, _)| *name)
        .chain(of_blocks)
        .find(|name| is_relevant(name))
    {
        return Some(name.to_owned());
    }
    // Fall back to a text search, because the analysis doesn't evaluate `iam_role`, or `env_vars`
    // for commands other than `apply`.
    let mut paths = unit
        .read_files()
        .filter(|path| file_name(path).contains(".hcl"));
    paths.find_map(|path| {
        let text = files::read_text(path).ok()?;
        let has_variables = text.contains("env_vars");
        if !has_variables && !text.contains("iam_role") {
            return None;
        }
        let mut names = ASSIGNED_NAME
            .captures_iter(&text)
            .map(|found| found[1].to_owned());
        names.find(|name| is_s3 && name == "iam_role" || has_variables && is_relevant(name))
    })
}

/// Generates a standalone configuration file for a unit's `s3` backend, so that Terraform or
/// OpenTofu can read the state without providers or dependency outputs. Returns `None` if the
/// backend might only work through Terragrunt.
pub(super) fn copy_unit_backend(
    snapshot: &Snapshot,
    stack: &StackInput,
) -> Option<Vec<CopiedFile>> {
    let backend = stack
        .backend
        .as_ref()
        .filter(|it| *it.kind == *"s3" && it.is_complete)?;
    let mut arguments = Map::new();
    for (name, value) in &backend.arguments {
        if !BOOTSTRAP_ARGUMENTS.contains(&&**name) {
            // A relative path would be resolved from Terragrunt's cache directory.
            if takes_path(name) {
                return None;
            }
            arguments.insert(name.to_string(), value.clone()?);
        }
    }
    let files = write_backend("s3", arguments)?;
    find_terragrunt_override(snapshot, stack)
        .is_none()
        .then_some(files)
}
