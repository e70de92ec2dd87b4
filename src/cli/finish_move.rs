//! The `finish-move` command, which generates `removed` and `import` blocks for resources that were
//! cut from one stack and pasted into another.
//!
//! Without those blocks, the old stack would destroy the object and the new one would create it
//! again. The command applies the fixes to a copy of the snapshot and prints the resulting diff,
//! which `--write` also saves. If any move is refused, for example because its state is stale, no
//! files are changed.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;

use gantrycd_analysis::{Snapshot, StackMove, find_absorbed_stacks, find_data_losses, stack_moves};
use gantrycd_base::text::{
    Span, describe_resource, quote_briefly, shell_word, with_unix_line_ends,
};
use gantrycd_checks::{
    DirectoryMove, Edit, UnsoundState, advise_on_stale_state, describe_old_state, finish_together,
};
use gantrycd_inputs::git::Base;
use gantrycd_inputs::project::StackId;
use gantrycd_inputs::settings::Settings;
use gantrycd_language::eval::Location;
use gantrycd_views::setup::{Advisor, CoverageReport};
use similar::{ChangeTag, TextDiff};

use super::since::RevisionLookup;
use super::{LoadedWorkspace, apply, print_error, print_message};

const NEXT_STEPS: &str = "\
    Next, update the references, then run `gantrycd-ls check` to see which stack to apply first. \
    Make sure that no plan creates or destroys a moved resource.";

/// Arguments of `finish-move`.
#[derive(clap::Args)]
pub(super) struct FinishMoveArgs {
    /// Only finish moves into or out of the stacks under this path
    #[arg(default_value = ".")]
    path: PathBuf,
    /// Write the changes. By default, only the diff is printed
    #[arg(long)]
    write: bool,
    /// Also compare against the merge base with this commit or branch, to detect resources that
    /// were renamed during the move or came from a deleted stack
    #[arg(long, value_name = "REV")]
    since: Option<String>,
}

/// The in-memory result of finishing moves: the snapshot with the fixes applied, and the files they
/// edit.
struct FinishedMoves {
    after: Snapshot,
    files: BTreeSet<Arc<Path>>,
}

pub(super) fn run(arguments: &FinishMoveArgs) -> Result<ExitCode, String> {
    let path = super::resolve(&arguments.path)?;
    let since = (arguments.since.as_ref()).map(|name| RevisionLookup::start(&path, name));
    let mut loaded = super::load_workspace(&arguments.path)?;
    let before = &match since {
        Some(since) => since.finish(&loaded)?.assume_applied(&mut loaded),
        None => loaded.snapshot.clone(),
    };
    super::warn_unreadable_states(before);
    if refuse_stale_states(before, &mut loaded, &path) {
        print_message("No files were changed.");
        return Ok(ExitCode::FAILURE);
    }
    let finished = finish_all(before, &path);
    let has_merge = refuse_absorbed_stacks(before, &path);
    let Some(FinishedMoves { after, files }) = finished.filter(|_| !has_merge) else {
        print_message("No files were changed.");
        return Ok(ExitCode::FAILURE);
    };
    if let Some(merge) = &before.merge
        && let Some(path) = files.iter().find(|path| {
            before.is_merged(path)
                || merge.is_partial_for(before.stacks_affected_by(path).into_iter())
        })
    {
        let revision = before.base_at(path).unwrap_or_default();
        let name = before.relative(path);
        print_error(&format!(
            "{revision} has newer changes to the stack that uses {name}, so merge it first. No \
             files were changed"
        ));
        return Ok(ExitCode::FAILURE);
    }
    warn_of_remaining_losses(&after);
    if warn_of_unsound_states(before, &path) && files.is_empty() {
        print_error(
            "cannot tell whether there are unfinished moves, because of the state problems above",
        );
        return Ok(ExitCode::FAILURE);
    }
    if files.is_empty() {
        print_message("No unfinished moves found.");
        super::print_coverage(&CoverageReport::new(&Advisor::new(before)));
        return Ok(ExitCode::SUCCESS);
    }
    let mut diff = String::new();
    let mut edits = Vec::new();
    for path in &files {
        let [old, new] =
            [before, &after].map(|it| it.source(path).map_or("", |source| source.text()));
        let [old_name, new_name] =
            ["a", "b"].map(|side| format!("{side}/{}", before.relative(path)));
        diff += &TextDiff::from_lines(old, new)
            .unified_diff()
            .header(&old_name, &new_name)
            .to_string();
        edits.extend(list_edits(path, old, new));
    }
    if arguments.write {
        apply::write_edits(before, edits)?;
    }
    super::print(&with_unix_line_ends(&diff))?;
    if arguments.write {
        print_message(NEXT_STEPS);
    } else {
        print_message("No files were changed. To write these blocks, add --write.");
    }
    Ok(ExitCode::SUCCESS)
}

/// Lists the unfinished moves into or out of the stacks under `path`.
fn list_moves<'a>(snapshot: &'a Snapshot, path: &Path) -> Vec<&'a StackMove> {
    let directory = directory_at(path);
    let is_below = |id| snapshot.stacks.lazy(id).directory.starts_with(directory);
    let unfinished = stack_moves(snapshot).iter().filter(|it| !it.is_finished());
    unfinished
        .filter(|it| is_below(it.from) || is_below(it.to))
        .collect()
}

fn directory_at(path: &Path) -> &Path {
    path.parent().filter(|_| !path.is_dir()).unwrap_or(path)
}

/// Prints an error for each stack in a move whose cached state is stale, since blocks generated
/// from it could miss an object. Returns whether there were any.
fn refuse_stale_states(snapshot: &Snapshot, loaded: &mut LoadedWorkspace, path: &Path) -> bool {
    let mut cached = BTreeSet::new();
    for found in list_moves(snapshot, path) {
        let directories = DirectoryMove::new(snapshot, found);
        cached.extend(
            directories
                .stacks()
                .filter(|it| it.copied_at().is_some())
                .map(|it| it.id),
        );
    }
    let mut compared = None;
    if snapshot.revision.is_none() && !cached.is_empty() {
        match compare_with_nearest_base(loaded) {
            Ok(found) => compared = found,
            Err(reason) => print_message(format!(
                "warning: the cached state may be stale, and couldn't be compared with Git: \
                 {reason}"
            )),
        }
    }
    let mut is_refused = false;
    for stack in cached {
        if let Some(fetch) = advise_on_stale_state(compared.as_ref().unwrap_or(snapshot), stack) {
            print_error(&format!("cannot finish the move: {}", fetch.describe()));
            is_refused = true;
        }
    }
    is_refused
}

/// Compares the workspace with the editor's default base revision: the nearest shared branch, or
/// `HEAD` as a fallback. A base configured in the editor doesn't apply here. Returns `None` if
/// there is no commit to compare with.
fn compare_with_nearest_base(loaded: &mut LoadedWorkspace) -> Result<Option<Snapshot>, String> {
    let root = &loaded.workspace.root;
    let Some(base) = Base::find(root, None).map_err(|error| error.to_string())? else {
        return Ok(None);
    };
    let change = RevisionLookup::start(root, &base.name).finish(loaded)?;
    Ok(Some(change.assume_applied(loaded)))
}

/// Finishes the moves into or out of the stacks under `path`, in a copy of the snapshot. Returns
/// `None` if any move is refused.
fn finish_all(before: &Snapshot, path: &Path) -> Option<FinishedMoves> {
    let mut wanted = Vec::new();
    let mut seen = BTreeSet::new();
    for found in list_moves(before, path) {
        let stacks = [found.from, found.to];
        let directories = stacks.map(|id| &before.stacks.lazy(id).directory);
        warn_if_move_is_uncertain(found);
        if seen.insert(directories) {
            wanted.push(stacks);
        }
    }
    let mut finished = FinishedMoves {
        after: before.clone(),
        files: BTreeSet::new(),
    };
    finished.add(&wanted).then_some(finished)
}

impl FinishedMoves {
    /// Finishes the moves between the `[from, to]` pairs in `wanted`, and returns whether all of
    /// them succeeded.
    ///
    /// The moves are first tried together. If that fails, the list is halved recursively until each
    /// part succeeds or a single move is refused, which is reported as an error.
    fn add(&mut self, wanted: &[[StackId; 2]]) -> bool {
        let before = self.after.clone();
        let moves: Vec<_> = wanted
            .iter()
            .filter_map(|it| DirectoryMove::between(&before, *it))
            .collect();
        if moves.is_empty() {
            return true;
        }
        match (finish_together(&before, &moves), &moves[..]) {
            (Ok(Some((fixes, after))), _) => {
                for (fix, directory_move) in fixes.into_iter().zip(&moves) {
                    print_message(&fix.title);
                    warn_of_old_states(&before, directory_move);
                    self.files
                        .extend(fix.edits.into_iter().map(|edit| edit.location.path));
                }
                self.after = after;
                true
            }
            (Err(refusal), [only]) => {
                print_error(&format!("cannot finish the move of {}", only.describe()));
                for line in refusal.lines() {
                    print_message(format!("  {line}"));
                }
                false
            }
            _ => {
                let (first, second) = wanted.split_at(wanted.len() / 2);
                [self.add(first), self.add(second)] == [true; 2]
            }
        }
    }
}

/// Prints an error for each stack under `path` that took over the blocks of a deleted stack whose
/// state is unavailable. Returns whether there were any.
fn refuse_absorbed_stacks(snapshot: &Snapshot, path: &Path) -> bool {
    let directory = directory_at(path);
    let mut merges = find_absorbed_stacks(snapshot);
    merges.retain(|it| snapshot.stacks.lazy(it.to).directory.starts_with(directory));
    for merged in &merges {
        let from = merged.from;
        let to = merged.to;
        print_error(&format!("cannot finish the move from {from} to {to}"));
        print_message(format!(
            "  {}",
            gantrycd_checks::advise_on_absorbed_stack(snapshot, merged).describe()
        ));
    }
    !merges.is_empty()
}

/// Warns about each resource whose data the next apply would still destroy. It may be part of a
/// move that went undetected because the name or address changed too.
fn warn_of_remaining_losses(snapshot: &Snapshot) {
    let losses = find_data_losses(snapshot);
    for row in &losses {
        let resource = describe_resource(snapshot.address(*row), row.stack.name());
        print_message(format!("warning: the next apply still destroys {resource}"));
    }
    if !losses.is_empty() && snapshot.revision.is_none() {
        print_message(
            "note: to detect a resource that was renamed during the move, add `--since HEAD`",
        );
    }
}

/// Warns about each stack whose state is known to be outdated or unreadable. Returns whether any of
/// them is under `path`.
fn warn_of_unsound_states(snapshot: &Snapshot, path: &Path) -> bool {
    let directory = directory_at(path);
    let mut is_at_path = false;
    for stack in snapshot.stacks.iter_lazy() {
        if let Some(state) = UnsoundState::find(snapshot, stack.id) {
            print_message(format!("warning: a move may be missed, because {state}"));
            is_at_path |= stack.directory.starts_with(directory);
        }
    }
    is_at_path
}

fn warn_of_old_states(snapshot: &Snapshot, moves: &DirectoryMove) {
    let settings = snapshot.merged_settings(&Settings::default()).states;
    for stack in moves.stacks() {
        if let Some(cause) = describe_old_state(snapshot, stack, &settings) {
            print_message(format!(
                "warning: {cause}, so the generated blocks may miss a resource. Run `gantrycd-ls \
                 refresh {}`, then run `finish-move` again",
                shell_word(&stack.name)
            ));
        }
    }
}

fn warn_if_move_is_uncertain(found: &StackMove) {
    if found.is_in_base {
        print_message(format!(
            "warning: this code in {} is already in the base commit. If a colleague has applied \
             the opposite move, these blocks would undo it",
            found.from
        ));
    }
    let likely = found.objects.iter().filter(|object| !object.is_certain());
    let addresses: Vec<_> = likely.map(|object| &object.new_address).collect();
    if !addresses.is_empty() {
        let addresses = quote_briefly(addresses.len(), addresses);
        print_message(format!(
            "note: {addresses} probably moved to {}, but there is no matching ID to confirm it",
            found.to
        ));
    }
}

/// Converts the difference between `old` and `new` into one edit per deleted or inserted line. This
/// preserves the bytes of all other lines, even if they are invalid in the file's encoding.
fn list_edits(path: &Arc<Path>, old: &str, new: &str) -> Vec<Edit> {
    let mut edits = Vec::new();
    let mut offset = 0;
    for change in TextDiff::from_lines(old, new).iter_all_changes() {
        let start = offset;
        let line = change.value();
        if change.tag() != ChangeTag::Insert {
            offset += line.len();
        }
        let location = Location::new(path, Span::new(start, offset));
        match change.tag() {
            ChangeTag::Equal => {}
            ChangeTag::Delete => edits.push(Edit::new(location, "")),
            ChangeTag::Insert => edits.push(Edit::new(location, line)),
        }
    }
    edits
}
