//! Updates a stack's *inventory*, the subset of its state that we cache in `.gantrycd/state`, based
//! on the result of a fetch.
//!
//! Losing cached state would hide conflicts with other stacks. So unless the user passes `--force`,
//! we refuse to replace it with older or unrelated state, and if the backend no longer has the
//! state, we keep the inventory and mark it as outdated.

use std::time::SystemTime;

use gantrycd_analysis::Snapshot;
use gantrycd_base::pool::run_in_pool;
use gantrycd_base::text::describe_stack;
use gantrycd_identity::Mode;
use gantrycd_inputs::state::{self, RowVerdict, SourceVersion, State};

use super::pull::{FailureKind, FetchContext, FetchFailure, FetchOutcome, StackResult};
use super::shared_address::refuse_state_of_other_stack;
use super::store::{self, ReplacementRefusal};
use super::targets::{FetchTarget, relative_directory};

/// Writes a stack's state to its inventory file. Without `force`, fails if the cached state is
/// newer or has a different lineage, or if the state evidently belongs to another stack.
pub(super) fn write_inventory(
    snapshot: &Snapshot,
    target: &FetchTarget,
    mut state: State,
    source_version: Option<SourceVersion>,
    force: bool,
) -> Result<FetchOutcome, FetchFailure> {
    let path = &store::inventory_path(&snapshot.root, &target.name);
    let directory = &relative_directory(snapshot, target);
    let address = target.stored_address();
    let cached = store::read_inventory(path);
    let now = SystemTime::now();
    if !force && let Some(failure) = refuse_state_of_other_stack(snapshot, &target.stack, &state) {
        return Err(failure);
    }
    if !force
        && let Some(cached) = &cached
        && let Some(refusal) = store::refuse_replacement(cached, &state, address.as_ref())
    {
        return Err(explain_refusal(refusal, directory).invalidating_cached_state());
    }
    state.first_cached_at = find_first_cached_at(cached.as_ref(), &state, now);
    let outcome = FetchOutcome::Fetched {
        path: path.clone(),
        serial: state.serial,
        lineage: state.lineage.as_deref().map(str::to_owned),
        rows: state.rows.len(),
        is_unchanged: false,
    };
    let json = run_in_pool(move || {
        let writer = state::InventoryWriter {
            name: &target.name,
            directory,
            workspace: &target.workspace,
            address,
            cached_at: now,
            source_version,
            state: &state,
            verdicts: &row_verdicts(snapshot, target, &state),
        };
        writer.write()
    });
    json.and_then(|json| store::write_private(&snapshot.root, path, |file| file.write_all(&json)))
        .map_err(|error| not_written(snapshot, target, &error).invalidating_cached_state())?;
    Ok(outcome)
}

/// Returns when this serial of the state was first cached. Returns `None` if the state lacks a
/// lineage or serial, since both are needed to recognize the same state again.
fn find_first_cached_at(
    cached: Option<&State>,
    state: &State,
    now: SystemTime,
) -> Option<SystemTime> {
    let lineage = state.lineage.as_deref().filter(|it| !it.is_empty())?;
    let version = (Some(lineage), Some(state.serial?));
    let same = cached.filter(|it| (it.lineage.as_deref(), it.serial) == version);
    let earlier = same.and_then(|it| it.first_cached_at.or(it.cached_at));
    Some(earlier.unwrap_or(now))
}

fn explain_refusal(refusal: ReplacementRefusal, directory: &str) -> FetchFailure {
    match refusal {
        ReplacementRefusal::CacheIsNewer {
            cached_serial,
            new_serial,
        } => {
            let message = format!(
                "this state (serial {new_serial}) is older than the cached state (serial \
                 {cached_serial}): use `--force` to overwrite the cached state"
            );
            FetchFailure::new(FailureKind::OlderState, message)
        }
        ReplacementRefusal::OtherLineage => {
            let message = format!(
                "this state has a different lineage from the cached state, so it may belong to \
                 another environment: import it as {directory}@NAME to keep both, or use `--force` \
                 to overwrite the cached state"
            );
            FetchFailure::new(FailureKind::OtherLineage, message)
        }
    }
}

pub(super) fn not_written(
    snapshot: &Snapshot,
    target: &FetchTarget,
    error: &std::io::Error,
) -> FetchFailure {
    let path = snapshot.relative(&store::inventory_path(&snapshot.root, &target.name));
    let message = format!("{path} could not be written: {error}");
    FetchFailure::new(FailureKind::NotWritten, message)
}

/// Computes the identity to record in the inventory for each resource instance in `state`.
fn row_verdicts(snapshot: &Snapshot, target: &FetchTarget, state: &State) -> Vec<RowVerdict> {
    let registry = &snapshot.registry;
    let mut modules = target
        .stack
        .tree
        .iter()
        .flat_map(|tree| tree.distinct_modules());
    let has_comments = modules.any(|module| module.files.iter().any(|it| !it.comments.is_empty()));
    let rows = state.rows.unpack_all().iter().map(|entry| &entry.row);
    rows.map(|row| {
        let is_ignored = has_comments && target.stack.has_ignore_comment(&row.address);
        let is_data_source = row.address.mode == Mode::Data;
        RowVerdict {
            identity: registry.claim(row, is_ignored),
            looks_up: is_data_source
                .then(|| registry.look_up(row, is_ignored).ok())
                .flatten(),
            is_by_comment: is_ignored,
        }
    })
    .collect()
}

/// Records that the backend has no state for a stack. If state is already cached and the fetch
/// isn't forced, keeps it and marks it as outdated instead.
pub(super) fn record_absent_state(
    context: &FetchContext,
    target: &FetchTarget,
    result: &mut StackResult,
) {
    let root = &context.snapshot.root;
    if !context.force
        && store::may_have_state(root, &target.name)
        && !is_cached_for_another_stack(context, &target.name)
    {
        mark_outdated(context, &target.name, result);
        return result.add_note(Some(describe_kept_state(context, &target.name)));
    }
    match write_inventory(&context.snapshot, target, State::absent(), None, true) {
        Ok(_) => (result.changed_files).push(store::inventory_path(root, &target.name)),
        Err(failure) => result.outcome = failure.into(),
    }
}

/// Deletes the inventory of a Terraform workspace that doesn't exist. Without `force`, an inventory
/// that may hold real state is kept, and a note is added to `result`.
pub(super) fn discard_inventory(
    context: &FetchContext,
    name: &str,
    force: bool,
    result: &mut StackResult,
) {
    let root = &context.snapshot.root;
    let path = store::inventory_path(root, name);
    if !force && store::may_have_state(root, name) {
        result.add_note(Some(describe_kept_state(context, name)));
    } else if path.exists() {
        let error = std::fs::remove_file(&path).err();
        let stack = describe_stack(name);
        let note = error.map(|it| format!("the cached state of {stack} couldn't be deleted: {it}"));
        result.add_note(note);
        result.changed_files.push(path);
    }
}

/// Marks a stack's inventory as outdated if its fetch failed in a way that shows the backend's
/// state has changed.
pub(super) fn mark_if_contradicted(context: &FetchContext, result: &mut StackResult) {
    if result.outcome.invalidates_cached_state() {
        mark_outdated(context, &result.name.clone(), result);
    }
}

/// Marks a stack's inventory, if it has one, as outdated without deleting it.
pub(super) fn mark_outdated(context: &FetchContext, name: &str, result: &mut StackResult) {
    // The cached state came from a different address, which this fetch tells us nothing about.
    if find_former_address(context, name).is_some() {
        return;
    }
    let root = &context.snapshot.root;
    let path = store::inventory_path(root, name);
    match store::mark_outdated(root, &path) {
        Ok(true) => result.changed_files.push(path),
        Ok(false) => {}
        Err(error) => result.add_note(Some(format!(
            "the cached state of {} is outdated, but `check` will treat it as current because \
             marking it failed: {error}",
            describe_stack(name)
        ))),
    }
}

fn find_former_address<'a>(context: &'a FetchContext, name: &str) -> Option<&'a str> {
    let stack = context.snapshot.stack_id(name)?;
    context.snapshot.stacks.lazy(stack).former_address()
}

/// Whether a stack's cached state came from an address that another stack still uses and has cached,
/// as it does after a pasted backend key has been corrected.
fn is_cached_for_another_stack(context: &FetchContext, name: &str) -> bool {
    let snapshot = &context.snapshot;
    let copy =
        (snapshot.stack_id(name)).and_then(|id| snapshot.stacks.lazy(id).foreign_state.as_ref());
    let Some(former) = copy.and_then(|it| it.file.address.as_ref()) else {
        return false;
    };
    let mut states = snapshot
        .stacks
        .iter_lazy()
        .filter_map(|it| it.local_state());
    states.any(|state| {
        let address = state.file.address.as_ref();
        !state.file.is_absent && address.is_some_and(|it| it.digest == former.digest)
    })
}

fn describe_kept_state(context: &FetchContext, name: &str) -> String {
    let stack = describe_stack(name);
    match find_former_address(context, name) {
        Some(address) => format!(
            "the cached state of {stack} came from {address}: run `gantrycd-ls check` to see how \
             to keep that state, or use `--force` to start without it"
        ),
        None => format!("the cached state of {stack} is still in use: pass `--force` to delete it"),
    }
}
