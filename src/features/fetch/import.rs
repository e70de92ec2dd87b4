//! Implements `import-state`, which caches a state file supplied by the user as if it had been
//! fetched from the stack's backend.
//!
//! It's easy to pass the wrong file, so unless `--force` is given, we reject state that appears to
//! come from another environment.

use std::io;
use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::count_noun;
use gantrycd_inputs::state::{self, ObjectSet, ReadError, State, StateFormat};

use super::inventories::write_inventory;
use super::pull::{FailureKind, FetchFailure, FetchOutcome};
use super::targets::{FetchTarget, find_target};

/// Caches the state in `file`, or from standard input if there is no file. It is stored for the
/// first of `names` that identifies a stack, and that name is returned with the outcome.
///
/// # Errors
/// Fails if the stack doesn't exist, the state can't be read or the cache can't be written. Without
/// `force`, also fails if the state is older than the cached state or looks unrelated to it.
pub fn import_state(
    snapshot: &Snapshot,
    names: &[Box<str>],
    file: Option<&Path>,
    force: bool,
) -> Result<(Box<str>, FetchOutcome), FetchFailure> {
    let stack = names
        .iter()
        .find(|name| find_target(snapshot, name).is_ok());
    let target = find_target(snapshot, stack.or(names.first()).map_or("", |name| name))
        .map_err(|error| FetchFailure::new(FailureKind::NoWorkspace, error.to_string()))?;
    let name = file.map_or("standard input".to_owned(), |path| {
        path.display().to_string()
    });
    let unreadable = |problem: &dyn std::fmt::Display| {
        FetchFailure::new(FailureKind::Unreadable, format!("{name}: {problem}"))
    };
    let read = match file {
        None => state::read_stream(io::stdin().lock()),
        Some(path) => std::fs::read(path)
            .map_err(ReadError::from)
            .and_then(|bytes| state::read(&bytes)),
    };
    let state = read.map_err(|error| match error {
        ReadError::Empty => unreadable(&"the file is empty"),
        ReadError::FileFault(problem) => unreadable(&problem),
    })?;
    if state.format == StateFormat::Inventory {
        let problem = "this file is already gantrycd-ls cached state: copy it to .gantrycd/state";
        return Err(unreadable(&problem));
    }
    if !force && let Some(loss) = describe_loss(&target, &state) {
        let message = format!(
            "{name} {loss}, so it may come from a different environment or from a directory \
             without state: use `--force` to overwrite the cached state"
        );
        return Err(FetchFailure::new(FailureKind::OtherLineage, message));
    }
    let outcome = write_inventory(snapshot, &target, state, None, force)?;
    Ok((target.name, outcome))
}

/// Describes what would be lost if importing `state` would drop more than half of the cached
/// resources, or leave the cached state empty. Returns `None` if both have a lineage, because
/// comparing lineages is enough in that case.
fn describe_loss(target: &FetchTarget, state: &State) -> Option<String> {
    let cached = target.stack.local_state()?;
    let has_lineage = state.lineage.as_ref().is_some_and(|it| !it.is_empty());
    if target.name != target.stack.name
        || cached.file.format != StateFormat::Inventory
        || has_lineage && cached.lineage().is_some()
    {
        return None;
    }
    let objects = ObjectSet::new(state);
    let known = cached.file.managed_rows();
    let (total, lost) = match known.clone().count() {
        // The stack manages nothing, so compare the objects that its data sources read.
        0 => {
            let read = cached.file.read_ids();
            (read.len(), read.difference(&state.read_ids()).count())
        }
        total => (total, known.filter(|row| !objects.contains(row)).count()),
    };
    if 2 * lost > total {
        let known = count_noun(total, "known resource");
        return Some(format!("is missing {lost} of {known}"));
    }
    let is_emptied = cached.file.has_content() && !state.has_content()
        || !cached.file.rows.is_empty() && state.rows.is_empty();
    is_emptied.then(|| "contains empty state".to_owned())
}
