//! Refuses to fetch a stack if environment variables point its backend at a different state than
//! its files do.
//!
//! Suppose the backend has `key = "${var.env}/b"`, where `env` defaults to `dev`. With
//! `TF_VAR_env=prod`, `init` would use `prod/b`. The analysis doesn't see the environment, so it
//! would mistake the state at `dev/b`, or its absence, for the stack's real state.

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::join_names;
use gantrycd_inputs::config::BackendConfig;
use gantrycd_inputs::project::{
    DEFAULT_WORKSPACE, StackInput, StateAddress, WORKSPACE_FILE, recorded_backend,
};

use super::last_init::is_same_value;
use super::pull::{FailureKind, FetchFailure};

/// Returns a failure if the environment changes the stack's state address, unless the directory was
/// already initialized with those values.
pub(super) fn refuse_overridden_address(
    snapshot: &Snapshot,
    stack: &StackInput,
) -> Option<FetchFailure> {
    let written = stack.backend.as_deref()?;
    let (overridden, variables) =
        stack.backend_in_environment(|path| snapshot.file(path).map(|file| &**file))?;
    // Try a named workspace too, because some arguments only affect non-default workspaces.
    let (own, other) = [DEFAULT_WORKSPACE, "NAME"].into_iter().find_map(|name| {
        // If the files don't fully specify the address, there is nothing to contradict. It will
        // come from Terraform or OpenTofu, or from the last `init`.
        let own = StateAddress::new(written, name, &stack.directory)?;
        let other = StateAddress::new(&overridden, name, &stack.directory);
        (other.as_ref() != Some(&own)).then_some((own, other))
    })?;
    if is_initialized_for(stack, written, &overridden) {
        return None;
    }
    let other = other.map_or("unknown".to_owned(), |it| it.describe(&snapshot.root));
    let message = format!(
        "its configuration stores state at {}, but with {} from your environment the location is \
         {other}: remove that value from your environment, or, unless it is secret, also set it in \
         {WORKSPACE_FILE} with `variables` or `backend_config`",
        own.describe(&snapshot.root),
        join_names(variables.iter(), " and "),
    );
    Some(FetchFailure::new(FailureKind::Failed, message))
}

/// Whether the last `init` used the overridden values, in which case `refresh` follows the backend
/// that it recorded.
fn is_initialized_for(
    stack: &StackInput,
    written: &BackendConfig,
    overridden: &BackendConfig,
) -> bool {
    if stack.has_backend_options() {
        return false;
    }
    let Some(record) = recorded_backend(&stack.directory) else {
        return false;
    };
    let arguments = overridden.arguments.iter();
    let mut changed =
        arguments.filter(|(name, value)| written.arguments.get(*name) != Some(*value));
    changed.all(|(name, value)| {
        let recorded = &record["config"][&**name];
        value.as_ref().is_some_and(|it| is_same_value(recorded, it))
    })
}
