//! Checks that a quick fix is safe before we offer it, by applying its edits to a copy of the
//! snapshot and comparing what the next applies would do before and after.
//!
//! ```hcl
//! # The state contains the bucket "acme-logs" and the queue "corp-jobs".
//! locals { prefix = "corp" }
//! resource "aws_s3_bucket" "logs" { bucket = "${local.prefix}-logs" }
//! resource "aws_sqs_queue" "jobs" { name = "${local.prefix}-jobs" }
//! ```
//!
//! Setting `prefix = "acme"` would save the bucket but force the queue's replacement, so that fix
//! is rejected. So is any fix that introduces a syntax error, a block that Terraform would refuse
//! to plan, or a breaking change for another stack.
//!
//! Validation only runs when fixes are requested, not on a keystroke or for text output. A pull
//! request has few fixes, so the results aren't cached between runs. An individual fix only needs
//! safety checks of its own for facts that our predictions don't cover, such as a data source's
//! attributes.

pub(crate) mod contained_edits;
mod new_harm;

use std::collections::{BTreeMap, HashMap, HashSet};
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::{EditedFiles, Snapshot, SnapshotDiff};
use gantrycd_base::text::{Source, quote};
use gantrycd_base::work::Work;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::project::{Refusal, RowId, StackId, WORKSPACE_FILE};
use gantrycd_plan::{Action, Stack};

use super::move_fix::DirectoryMove;
use super::{Edit, Fix, FixKind};
use contained_edits::are_contained;

/// Decides which fixes are safe to offer for one snapshot. Fixes with identical edits are only
/// validated once.
pub struct FixValidator<'a> {
    snapshot: &'a Snapshot,
    verdicts: HashMap<Vec<Edit>, bool>,
}

impl<'a> FixValidator<'a> {
    pub fn new(snapshot: &'a Snapshot) -> Self {
        Self {
            snapshot,
            verdicts: HashMap::new(),
        }
    }

    pub fn passes(&mut self, fix: &Fix) -> bool {
        if let Some(verdict) = self.verdicts.get(&fix.edits) {
            return *verdict;
        }
        let verdict = needs_no_plan(self.snapshot, fix) || try_fix(self.snapshot, fix);
        self.verdicts.insert(fix.edits.clone(), verdict);
        verdict
    }
}

/// Whether `fix` is known to be safe without replanning any stack.
pub(crate) fn needs_no_plan(snapshot: &Snapshot, fix: &Fix) -> bool {
    match fix.kind {
        FixKind::Code => are_contained(snapshot, &fix.edits),
        FixKind::Comment => true,
        FixKind::Move(_) => false,
    }
}

/// Replans the stacks that `fix` edits, and returns whether it is safe. A move fix must also
/// complete its move.
pub(crate) fn try_fix(snapshot: &Snapshot, fix: &Fix) -> bool {
    try_edits(snapshot, &fix.edits).is_ok_and(|after| match fix.kind {
        FixKind::Code | FixKind::Comment => true,
        FixKind::Move(stacks) => {
            DirectoryMove::between(snapshot, stacks).is_some_and(|it| it.is_finished_in(&after))
        }
    })
}

/// Why a set of edits was rejected as unsafe.
#[derive(Debug, thiserror::Error)]
pub enum ValidationFailure {
    #[error("the edits can't be applied to `{0}`")]
    Misfit(Box<str>),
    #[error("{0} would have a syntax error")]
    SyntaxError(Box<str>),
    #[error("{0} would end up with a different state or module")]
    Unpredictable(StackId),
    #[error("the plan for {0} would fail, because {1}")]
    Refused(StackId, Refusal),
    #[error("the next apply in {stack} would {verb} {}", quote(.address))]
    Removal {
        stack: StackId,
        verb: &'static str,
        address: String,
    },
    #[error("{cause} would {verb} {consumer}")]
    Harm {
        cause: String,
        verb: &'static str,
        consumer: String,
    },
}

/// Applies `edits` to a copy of the snapshot and returns the result. In the copy, edited stacks use
/// our own prediction even if they have a saved plan.
///
/// # Errors
///
/// Fails if the edits can't be applied or introduce a problem. Existing problems are ignored.
pub fn try_edits(snapshot: &Snapshot, edits: &[Edit]) -> Result<Snapshot, ValidationFailure> {
    Work::Trials.add(1);
    let files = edit_files(snapshot, edits)?;
    let (after, diff) = snapshot
        .with_files(&files)
        .map_err(ValidationFailure::Unpredictable)?;
    let result = compare(snapshot, &files, &after, &diff);
    for &id in &diff.stacks {
        snapshot.stacks.lazy(id).drop_inactive_bodies();
    }
    result.map(|()| after)
}

fn compare(
    snapshot: &Snapshot,
    files: &EditedFiles,
    after: &Snapshot,
    diff: &SnapshotDiff,
) -> Result<(), ValidationFailure> {
    let mut before = snapshot.clone();
    if diff
        .stacks
        .iter()
        .any(|id| snapshot.stacks.lazy(*id).plan.is_some())
    {
        // Use predictions on both sides, so that differences between a saved plan and our
        // prediction aren't blamed on the edits.
        let old = files
            .keys()
            .filter_map(|path| Some((path.clone(), read_file(snapshot, path)?)));
        (before, _) = snapshot
            .with_files(&old.collect())
            .map_err(ValidationFailure::Unpredictable)?;
    }
    for &id in &diff.stacks {
        check_refusals(before.stacks.plan(id), after.stacks.plan(id))?;
        check_removals(before.stacks.plan(id), after.stacks.plan(id))?;
    }
    new_harm::check(&before, after, diff)
}

/// Returns a configuration or data file from the snapshot. A missing `gantrycd.hcl` is treated as
/// empty, because a fix may create it.
fn read_file(snapshot: &Snapshot, path: &Arc<Path>) -> Option<Arc<ConfigFile>> {
    if let Some(file) = snapshot.file(path) {
        return Some(file.clone());
    }
    let source = match snapshot.source(path) {
        Some(source) => source.clone(),
        None if path.ends_with(WORKSPACE_FILE) => Source::new(""),
        None => return None,
    };
    Some(ConfigFile::parse(path.clone(), source).into())
}

/// Applies `edits` and returns the new version of each file, listed under its real path and every
/// symlink to it. Fails if the edits don't apply or add a syntax error.
fn edit_files(snapshot: &Snapshot, edits: &[Edit]) -> Result<EditedFiles, ValidationFailure> {
    let mut by_file: BTreeMap<&Path, Vec<&Edit>> = BTreeMap::new();
    for edit in edits {
        by_file
            .entry(snapshot.resolve_symlink(&edit.location.path))
            .or_default()
            .push(edit);
    }
    let mut files = EditedFiles::new();
    for (target, edits) in by_file {
        let names: Vec<_> = snapshot
            .links_to(target)
            .cloned()
            .chain([target.into()])
            .collect();
        let misfit = || ValidationFailure::Misfit(snapshot.relative(target));
        // A symlink's target may be outside the workspace, so try each of the file's names.
        let old = [&edits[0].location.path]
            .into_iter()
            .chain(&names)
            .find_map(|it| read_file(snapshot, it))
            .ok_or_else(misfit)?;
        if snapshot.is_generated_in_memory(target) {
            return Err(misfit());
        }
        let bytes = Edit::apply_all(old.source().text().as_bytes(), edits).ok_or_else(misfit)?;
        let source = Source::new(str::from_utf8(&bytes).map_err(|_| misfit())?);
        for name in names.iter().filter(|it| read_file(snapshot, it).is_some()) {
            files.insert(
                name.clone(),
                ConfigFile::parse(name.clone(), source.clone()).into(),
            );
        }
        let errors = files[&old.path].syntax_errors();
        if !errors.is_empty() && errors.len() > old.syntax_errors().len() {
            return Err(ValidationFailure::SyntaxError(
                quote(snapshot.relative(target)).into(),
            ));
        }
    }
    Ok(files)
}

/// Fails if the edits introduce code that Terraform would refuse to plan.
fn check_refusals(before: &Stack, after: &Stack) -> Result<(), ValidationFailure> {
    let count_generated_errors = |stack: &Stack| -> usize {
        let generated = stack.unit.iter().flat_map(|unit| &unit.generated);
        generated.map(|it| it.file.syntax_errors().len()).sum()
    };
    if count_generated_errors(after) > count_generated_errors(before) {
        return Err(ValidationFailure::SyntaxError(
            format!("the code generated for {}", after.id).into(),
        ));
    }
    let Some((old, new)) = before.tree.as_ref().zip(after.tree.as_ref()) else {
        return Ok(());
    };
    match new.find_refusals().difference(&old.find_refusals()).next() {
        Some(refusal) => Err(ValidationFailure::Refused(after.id, refusal.clone())),
        None => Ok(()),
    }
}

/// Fails if the edits make the next apply destroy, replace or rename an additional object.
fn check_removals(before: &Stack, after: &Stack) -> Result<(), ValidationFailure> {
    // The address isn't enough, because a deposed object shares it with the current one. So we add
    // the `RowId` for instances in the state, the only ones whose position survives an edit.
    let key =
        |stack: &Stack, row: RowId| (stack.record(row).map(|_| row), stack.address(row).clone());
    let known: HashSet<_> = removed_rows(before).map(|row| key(before, row)).collect();
    let Some(row) = removed_rows(after).find(|row| !known.contains(&key(after, *row))) else {
        return Ok(());
    };
    Err(ValidationFailure::Removal {
        stack: after.id,
        verb: match after.rows[row].change.action {
            Action::Destroy => "destroy",
            Action::Rename => "rename",
            _ => "replace",
        },
        address: after.address(row).to_string(),
    })
}

/// Lists the resource instances for which the next apply removes the object, or something it
/// occupies in another object: a slot (such as a bucket's only policy) or a list. May contain
/// duplicates.
pub(super) fn removed_rows(stack: &Stack) -> impl Iterator<Item = RowId> {
    let removes_object = |row: RowId| stack.rows.change(row).action.removes_object();
    let objects = stack.rows.indices().filter(move |row| removes_object(*row));
    let uses = stack
        .overlap_uses
        .iter()
        .filter(move |used| used.action == Action::Destroy && !removes_object(used.row));
    objects.chain(uses.map(|used| used.row))
}
