//! Refuses to fetch stacks that would all take their state address from one environment variable.
//!
//! GitLab recommends an empty `backend "http" {}` with the address in `TF_HTTP_ADDRESS`. A pipeline
//! sets that variable once per stack, but we only see a single value. Every stack would receive the
//! same state, which looks as if they all managed the same objects.

use gantrycd_analysis::Snapshot;
use gantrycd_inputs::project::{StackInput, WORKSPACE_FILE, recorded_backend};
use gantrycd_inputs::state::State;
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

impl AddressVariable {
    fn refuse(&self) -> FetchFailure {
        let (name, argument) = (self.name, self.arguments[0]);
        let message = format!(
            "`{name}` would give several stacks the same state: set each stack's `{argument}` with \
             `backend_config` in {WORKSPACE_FILE}"
        );
        FetchFailure::new(FailureKind::Failed, message)
    }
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
/// meant for another stack. That is a stack with this very address, or one that relies on the
/// variable too. If the user asked for the target by name, only the stacks in `run` count as relying
/// on it.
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
    let value = std::env::var(variable.name).ok()?;
    let mut backends = snapshot
        .stacks
        .iter_lazy()
        .filter_map(|it| it.backend.as_ref());
    let is_taken = backends.any(|it| it.text(variable.arguments[0]) == Some(&value));
    (is_shared || is_taken).then(|| variable.refuse())
}

/// Returns a failure if an environment variable has led to a `state` that is new to `stack`, but
/// already cached for a stack in another directory.
pub(super) fn refuse_state_of_other_stack(
    snapshot: &Snapshot,
    stack: &StackInput,
    state: &State,
) -> Option<FetchFailure> {
    let variable = find_variable(snapshot, stack)?;
    let has_lineage = |stack: &StackInput| {
        let cached = stack.stored_state();
        state.lineage.is_some() && cached.is_some_and(|it| it.file.lineage == state.lineage)
    };
    let mut others = (snapshot.stacks.iter_lazy())
        .filter(|it| it.backend.is_some() && it.directory != stack.directory);
    (!has_lineage(stack) && others.any(|it| has_lineage(it))).then(|| variable.refuse())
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
