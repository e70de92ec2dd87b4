//! Prepares a directory in which Terraform or OpenTofu can run `state pull` for a stack.
//!
//! That command needs an initialized backend, but we don't want to run `init` in the user's
//! checkout. If the repository fully specifies the state's location, we copy the backend
//! configuration to a temporary directory and initialize that, provided that `init` won't create
//! anything in the backend or the user passed `--init`. Otherwise we rely on the user having
//! initialized the stack's own directory.

use std::path::Path;
use std::sync::Arc;
use std::{fs, io};

use gantrycd_inputs::config::BackendConfig;
use gantrycd_inputs::project::{BACKEND_RECORD, StackInput, WorkspaceScheme, recorded_backend};
use gantrycd_inputs::settings::Tool;
use tempfile::TempDir;
use tokio::time::Instant;

use super::backend_copy::{CopiedFile, copy_backend, has_computed_backend};
use super::command::{StdoutReader, ToolCommand};
use super::last_init::{is_initialized_with, is_same_value, may_have_other_state};
use super::pull::{
    FailureKind, FetchContext, FetchFailure, FetchOutcome, run_stack_tool, select_tool,
};
use super::targets::{FetchTarget, relative_directory};
use super::terragrunt;
use super::unit_backend::copy_unit_backend;

/// Backends for which `init` has no side effects. Others create whatever is missing: `gcs` an empty
/// state, `cloud` a workspace, and `pg` its tables.
const READ_ONLY_BACKENDS: &[&str] = &["s3", "http"];

pub(super) const SET_VARIABLES: &str = "set the variables that its backend uses: credentials with \
    `TF_VAR_NAME`, and others with `variables` or `var_files` in gantrycd.hcl";

/// The file that records a directory's selected Terraform workspace.
const SELECTION_FILE: &str = ".terraform/environment";

/// Returns a target that is ready for `state pull` and `workspace list`, initializing a temporary
/// directory if possible. Never modifies the stack's own directory.
pub(super) async fn initialize(
    context: &FetchContext,
    target: &FetchTarget,
    deadline: Instant,
) -> Result<FetchTarget, FetchOutcome> {
    let stack = &target.stack;
    if target.runs_terragrunt() {
        // Terragrunt runs `init` itself.
        terragrunt::check_unit(context, target, deadline).await?;
        return Ok(target.clone());
    }
    if target.temporary.is_some() {
        return Ok(target.clone());
    }
    let Some(backend) = stack.backend.as_ref() else {
        return Ok(target.clone());
    };
    let is_unread = |path: &&Arc<Path>| {
        context
            .snapshot
            .file(path)
            .is_none_or(|it| !it.is_complete())
    };
    if let Some(path) = stack.backend_files.iter().find(is_unread) {
        let message = format!(
            "its backend file {} cannot be read",
            context.snapshot.relative(path)
        );
        return Err(FetchFailure::new(FailureKind::Unreadable, message).into());
    }
    // The state is known to exist, so `init` won't create it.
    let has_state = target.has_state && target.scheme == WorkspaceScheme::CreatesDefault;
    // Terraform or OpenTofu wouldn't receive the stack's variables in its own directory, and the
    // user's `init` has already created whatever ours would.
    let repeats_init =
        has_computed_backend(stack) && is_initialized_with(&stack.directory, backend);
    let may_init = context.always_init
        || has_state
        || repeats_init
        || READ_ONLY_BACKENDS.contains(&&*backend.kind);
    let Some(files) = copy_if_complete(context, target).filter(|_| may_init) else {
        if !may_run_in_directory(stack) {
            let message = not_initialized_message(context, target, select_tool(context, target)?.0);
            return Err(FetchFailure::new(FailureKind::NotInitialized, message).into());
        }
        return Ok(target.clone());
    };
    initialize_copy(context, target, files, deadline).await
}

/// Initializes a temporary copy of a Terragrunt unit's backend, so that Terraform or OpenTofu can
/// run without Terragrunt. Returns `None` if the backend can't be copied or `init` fails.
pub(super) async fn initialize_unit_copy(
    context: &FetchContext,
    target: &FetchTarget,
    deadline: Instant,
) -> Option<FetchTarget> {
    // `has_state` means that the state is encrypted, and the copy wouldn't include the key.
    if !target.runs_terragrunt()
        || target.has_state
        || lacks_location(target.stack.backend.as_ref()?)
    {
        return None;
    }
    let files = copy_unit_backend(&context.snapshot, &target.stack)?;
    initialize_copy(context, target, files, deadline).await.ok()
}

async fn initialize_copy(
    context: &FetchContext,
    target: &FetchTarget,
    files: Vec<CopiedFile>,
    deadline: Instant,
) -> Result<FetchTarget, FetchOutcome> {
    let directory = write_files(&files, target).map_err(|error| {
        let message = format!("a temporary directory could not be written: {error}");
        FetchFailure::new(FailureKind::NotWritten, message)
    })?;
    let record = directory.path().join(BACKEND_RECORD);
    let ready = FetchTarget {
        temporary: Some(Arc::new(directory)),
        ..target.clone()
    };
    let backend_files = files.into_iter().filter(|it| it.is_backend_file);
    let command = ToolCommand::Init(backend_files.map(|it| it.name).collect());
    match run_stack_tool(
        context,
        &ready,
        command,
        deadline,
        |_: &mut StdoutReader| (),
    )
    .await
    {
        Ok(_) => Ok(ready),
        // If the backend was recorded, `init` only failed to install the state's providers, which
        // `state pull` doesn't need.
        Err(FetchOutcome::Failed(_)) if record.exists() => Ok(ready),
        Err(outcome) => Err(outcome),
    }
}

/// Whether Terraform or OpenTofu can safely run in the stack's own directory. It can't if the
/// directory was initialized with another stack's backend file, or with arguments that differ from
/// the `backend_config` setting.
pub(super) fn may_run_in_directory(stack: &StackInput) -> bool {
    let is_own = |backend| is_initialized_with(&stack.directory, backend);
    if stack.origin.is_backend_file() {
        return stack.backend.as_deref().is_some_and(is_own);
    }
    stack.known_backend_arguments().all(|(name, value)| {
        let record = recorded_backend(&stack.directory);
        record.is_none_or(|record| is_same_value(&record["config"][name], &value.into()))
    })
}

/// Copies the backend configuration, if the repository's files fully specify where the remote state
/// is.
fn copy_if_complete(context: &FetchContext, target: &FetchTarget) -> Option<Vec<CopiedFile>> {
    let stack = &target.stack;
    let backend = stack
        .backend
        .as_ref()
        .filter(|backend| !backend.is_local() && !lacks_location(backend))?;
    let workspaces = backend.arguments.get("workspaces").and_then(Option::as_ref);
    let needs_selection = backend.is_cloud() && workspaces.is_none_or(|it| it["name"].is_null());
    // The last `init` used arguments that aren't in the files.
    let is_partial =
        !stack.has_backend_options() && may_have_other_state(&stack.directory, backend);
    (!needs_selection && !is_partial).then(|| copy_backend(&context.snapshot, stack))?
}

/// Whether the backend configuration omits the state's location, so that it must be passed to
/// `init`.
fn lacks_location(backend: &BackendConfig) -> bool {
    let lacks =
        |name: &str| !backend.arguments.contains_key(name) || backend.text(name) == Some("");
    match &*backend.kind {
        "local" => false,
        "s3" | "oci" => lacks("bucket") || lacks("key"),
        // Without a prefix or key, these backends use a default location that all stacks would
        // share.
        "gcs" => lacks("bucket") || lacks("prefix"),
        "cos" | "oss" => lacks("bucket") || lacks("prefix") && lacks("key"),
        // Falling back to `TF_HTTP_ADDRESS` would give all of these stacks the same state.
        "http" => lacks("address"),
        _ => backend.arguments.is_empty(),
    }
}

/// Creates a temporary directory that only the user can access, because a backend configuration or
/// module source may contain credentials.
pub(super) fn private_temporary_directory() -> io::Result<TempDir> {
    let mut builder = tempfile::Builder::new();
    #[cfg(unix)]
    builder.permissions(std::os::unix::fs::PermissionsExt::from_mode(0o700));
    builder.prefix("gantrycd-ls-").tempdir()
}

fn write_files(files: &[CopiedFile], target: &FetchTarget) -> io::Result<TempDir> {
    let directory = private_temporary_directory()?;
    for file in files {
        fs::write(directory.path().join(&file.name), &file.text)?;
    }
    // Select the workspace so that `init` doesn't create state for `default`. Using `TF_WORKSPACE`
    // instead could create a misspelled workspace.
    if target.scheme == WorkspaceScheme::CreatesDefault {
        fs::create_dir(directory.path().join(".terraform"))?;
        fs::write(directory.path().join(SELECTION_FILE), &*target.workspace)?;
    }
    Ok(directory)
}

/// Builds the error message for a stack that isn't initialized, including the ways to fix that.
pub(super) fn not_initialized_message(
    context: &FetchContext,
    target: &FetchTarget,
    tool: Tool,
) -> String {
    let snapshot = &context.snapshot;
    let stack = &target.stack;
    let directory = relative_directory(snapshot, target);
    let mut message = format!(
        "not initialized: run `{} init` in {directory}",
        tool.as_str()
    );
    if let Some(path) = stack.backend_files.last() {
        message += &format!(" with the backend file {}", snapshot.relative(path));
    }
    if !stack.backend_arguments.is_empty() {
        let word = if stack.backend_files.is_empty() {
            "with"
        } else {
            "and"
        };
        message += &format!(" {word} the arguments from `backend_config`");
    }
    if copy_if_complete(context, target).is_some() {
        message +=
            ", or use `gantrycd-ls refresh --init`, which creates the state if it is missing";
    } else if stack.backend.as_deref().is_some_and(lacks_location) {
        message += ", or set `backend_files` or `backend_config` in gantrycd.hcl";
    } else if has_computed_backend(stack) {
        message += &format!(", or {SET_VARIABLES}");
    }
    if target.directory.join(BACKEND_RECORD).exists() {
        // Another `init` would leave the variables just as unknown.
        if has_computed_backend(stack) {
            message = format!("its last `init` may have used other values: {SET_VARIABLES}");
        }
        // `init` would suggest migrating, which could overwrite the state at the new address.
        message += ". If the backend has changed, pass `-reconfigure` to `init`, and don't migrate \
            the state";
    }
    message
}
