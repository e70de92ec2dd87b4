//! The trial of a fix: applies its edits to a copy of the snapshot, and compares the changes of all
//! stacks.
//!
//! ```hcl
//! # The state has the bucket "acme-logs" and the queue "corp-jobs".
//! locals { prefix = "corp" }
//! resource "aws_s3_bucket" "logs" { bucket = "${local.prefix}-logs" }
//! resource "aws_sqs_queue" "jobs" { name = "${local.prefix}-jobs" }
//! ```
//!
//! A fix that writes `prefix = "acme"` keeps the bucket, but replaces the queue. So it fails the
//! trial. So does a fix that adds a syntax error, a block that Terraform refuses, or harm to
//! another stack.
//!
//! The trial runs when fixes are requested, so never for a key press or for text output. Its
//! verdicts are not cached, because a pull request has few fixes. A fix has its own guard only for
//! facts that no prediction shows, such as the attributes of a data source.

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

/// Decides which fixes of one snapshot are offered. It judges equal edits only once.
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

pub(crate) fn needs_no_plan(snapshot: &Snapshot, fix: &Fix) -> bool {
    match fix.kind {
        FixKind::Code => are_contained(snapshot, &fix.edits),
        FixKind::Comment => true,
        FixKind::Move(_) => false,
    }
}

/// Plans the stacks that the fix edits, and returns whether the fix passes.
pub(crate) fn try_fix(snapshot: &Snapshot, fix: &Fix) -> bool {
    try_edits(snapshot, &fix.edits).is_ok_and(|after| match fix.kind {
        FixKind::Code | FixKind::Comment => true,
        FixKind::Move(stacks) => {
            DirectoryMove::between(snapshot, stacks).is_some_and(|it| it.is_finished_in(&after))
        }
    })
}

/// The reason why some edits are not safe.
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

/// Returns the snapshot after some edits. It has a prediction for each edited stack, in place of a
/// real plan.
///
/// # Errors
/// The edits cause a problem. One that exists without them does not count.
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
        // The differences between a real plan and a prediction do not come from the edits.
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

/// Reads a configuration file or a data file. A fix can create the workspace file, so a missing one
/// is empty.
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

/// The new version of each edited file, under each of its names.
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
        // The target of a link can be outside of the workspace.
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

/// Fails if the edits add code that Terraform refuses to plan.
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

/// Fails if the edits make the next apply destroy, replace or rename a further object.
fn check_removals(before: &Stack, after: &Stack) -> Result<(), ValidationFailure> {
    // A deposed object has the address of the current one. Only recorded rows keep their position.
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

/// The rows whose object, slot or list the next apply removes. A row can occur twice.
pub(super) fn removed_rows(stack: &Stack) -> impl Iterator<Item = RowId> {
    let removes_object = |row: RowId| stack.rows.change(row).action.removes_object();
    let objects = stack.rows.indices().filter(move |row| removes_object(*row));
    let uses = stack
        .overlap_uses
        .iter()
        .filter(move |used| used.action == Action::Destroy && !removes_object(used.row));
    objects.chain(uses.map(|used| used.row))
}
