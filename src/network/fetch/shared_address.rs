//! Refuses to fetch stacks that would all take their state address from one environment variable.
//!
//! GitLab recommends an empty `backend "http" {}` with the address in `TF_HTTP_ADDRESS`. A pipeline
//! sets that variable once per stack, but we only see a single value. Every stack would receive the
//! same state, which looks as if they all managed the same objects.

use gantrycd_analysis::Snapshot;
use gantrycd_inputs::project::{StackInput, WORKSPACE_FILE, recorded_backend};
use serde_json::Value as Json;

use super::pull::{FailureKind, FetchFailure};
use super::targets::FetchTarget;

/// An environment variable that selects the state if a backend sets none of some arguments.
struct AddressVariable {
    backend: &'static str,
    name: &'static str,
    /// The arguments that tell stacks apart, starting with the one that the variable supplies.
    arguments: &'static [&'static str],
}

const ADDRESS_VARIABLES: [AddressVariable; 2] = [
    AddressVariable {
        backend: "http",
        name: "TF_HTTP_ADDRESS",
        arguments: &["address"],
    },
    AddressVariable {
        backend: "pg",
        name: "PG_SCHEMA_NAME",
        arguments: &["schema_name", "conn_str"],
    },
];

/// Returns a failure if `target` takes its state address from an environment variable that may be
/// meant for another stack. That is any other stack in `run`, or in the whole workspace unless the
/// user asked for the target by name.
pub(super) fn refuse_shared_address(
    snapshot: &Snapshot,
    target: &FetchTarget,
    run: &[FetchTarget],
) -> Option<FetchFailure> {
    let variable = find_variable(snapshot, &target.stack)?;
    let is_rival = |other: &StackInput| {
        other.id != target.stack.id
            && other.workspace == target.stack.workspace
            && find_variable(snapshot, other).is_some_and(|it| it.name == variable.name)
    };
    let is_shared = if target.is_named {
        run.iter().any(|it| is_rival(&it.stack))
    } else {
        snapshot.stacks.iter_lazy().any(|it| is_rival(it))
    };
    let (name, argument) = (variable.name, variable.arguments[0]);
    let message = format!(
        "`{name}` would give several stacks the same state: set each stack's `{argument}` with \
         `backend_config` in {WORKSPACE_FILE}"
    );
    is_shared.then(|| FetchFailure::new(FailureKind::Failed, message))
}

/// Finds the variable in our environment that selects a stack's state, because its files, its last
/// `init` and Terragrunt all leave that open.
fn find_variable(snapshot: &Snapshot, stack: &StackInput) -> Option<&'static AddressVariable> {
    let backend = stack.backend.as_ref()?;
    let variable = ADDRESS_VARIABLES
        .iter()
        .find(|it| *it.backend == *backend.kind)?;
    std::env::var_os(variable.name).filter(|it| !it.is_empty())?;
    let record = recorded_backend(&stack.directory).unwrap_or_default();
    let is_set = |name: &&str| {
        backend
            .arguments
            .get(*name)
            .is_some_and(|it| *it != Some(Json::Null))
            || !record["config"][name].is_null()
    };
    let is_set_by_terragrunt = stack.unit.as_ref().is_some_and(|unit| {
        let settings = snapshot.settings_at(&stack.directory);
        unit.environment.entry_value(variable.name).is_some()
            || (settings.environment(stack.base_name())).contains_key(variable.name)
    });
    (!variable.arguments.iter().any(is_set) && !is_set_by_terragrunt).then_some(variable)
}
