//! Tests the `followed` invariant: following our advice never hides a loss. For example, if a
//! suggested `moved` block doesn't actually save a bucket, adding it must not make the check pass.
//!
//! Each [`Reaction`] applies one quick fix, or makes the edit that one help text describes. If the
//! next apply then takes over another stack's object, removes its access, or destroys data that the
//! user set out to keep, `check --since` must still fail.
//!
//! The invariant runs on each *case* (a test workspace in `tests/data/cases`), and returns that
//! case's violations, or `None` if it doesn't apply. A *row* is the analysis's record of one
//! resource instance.

use std::collections::BTreeSet;
use std::fs;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Span;
use gantrycd_checks::internals::removed_block;
use gantrycd_checks::steps::{Add, ConsumerUpdate, Keeper, MovePlace, Step, TakeFix};
use gantrycd_checks::{Edit as TextEdit, Finding, Problem, Severity};
use gantrycd_claims::RowRef;
use gantrycd_identity::Address;
use gantrycd_inputs::config::BlockRef;
use gantrycd_language::eval::Location;
use gantrycd_plan::{Action, Stack};
use indoc::formatdoc;

use crate::case_run::CaseRun;
use crate::edit::{Edit, ReviewedEdit};
use crate::editor_view::list_problems;
use crate::law::{Violations, combine_attempts};
use crate::remedy_law::list_fixes;

/// One way in which a user could react to a finding.
struct Reaction {
    /// The help text or the title of the fix, for failure messages.
    advice: String,
    edits: Vec<TextEdit>,
    /// Whether the edits are known not to resolve the conflict, so that the check must still fail.
    leaves_conflict: bool,
    /// The blocks whose data the user is trying to keep.
    kept_blocks: BTreeSet<BlockName>,
}

/// A resource's type and name, which are the same for all of its instances and module callers.
type BlockName = (String, String);

pub fn following_advice_never_hides_a_loss(case: &CaseRun) -> Violations {
    let complete = case.complete_review()?;
    let mut tried = BTreeSet::new();
    let mut reactions = list_reactions(case, complete);
    // Several problems can lead to the same edits, which only need to be tried once.
    reactions.retain(|it| !it.edits.is_empty() && tried.insert(format!("{:?}", it.edits)));
    combine_attempts(
        reactions
            .iter()
            .map(|reaction| list_hidden_losses(case, complete, reaction))
            .collect(),
    )
}

/// Lists the ways to react to a case's findings: following the help, adding `ignore_changes`, or
/// applying a quick fix. `complete` is the case's edit, reviewed with all of its state.
fn list_reactions(case: &CaseRun, complete: &ReviewedEdit) -> Vec<Reaction> {
    let mut reactions = Vec::new();
    // The findings' rows have to be looked up in the analysis that `check --since` made.
    let snapshot = &complete.check_since.snapshot;
    reactions.extend(list_problems(&complete.editor).filter_map(|it| follow_help(snapshot, &it)));
    reactions.extend(
        complete
            .new_findings
            .iter()
            .filter_map(|it| add_ignore_changes(snapshot, it)),
    );
    for fix in list_fixes(case, complete) {
        // Skip fixes that add a `gantrycd` comment or tag, since those suppress the finding on
        // purpose.
        if !fix.edits.iter().any(|it| it.new_text.contains("gantrycd")) {
            let moved = fix
                .edits
                .iter()
                .flat_map(|it| list_moved_blocks(&it.new_text));
            reactions.push(Reaction {
                kept_blocks: moved.collect(),
                advice: fix.title,
                edits: fix.edits,
                leaves_conflict: false,
            });
        }
    }
    reactions
}

/// Does the least that a problem's help asks for, if that can be done mechanically. A [`Step`] is
/// the structured form of that help.
fn follow_help(snapshot: &Snapshot, problem: &Problem) -> Option<Reaction> {
    let step = problem.text.step()?;
    let mut kept_blocks = BTreeSet::new();
    let edits = match step {
        // "Let the other stack manage it": replace the resource with a `removed` block.
        Step::TakeFix(TakeFix::Release { keeper, .. }) => {
            let row = problem.main().parties[0].row();
            let row = row.filter(|it| *keeper != Keeper::Stack(it.stack))?;
            let (stack, address) = (snapshot.stack(row), snapshot.planned_address(row));
            let from = format!("{}.{}", address.resource_type, address.name);
            vec![replace_block(
                find_block(stack, address)?,
                &removed_block(&from),
            )]
        }
        // "Keep the object with a `moved` block": append that block to the first `.tf` file.
        Step::TakeFix(TakeFix::Move {
            place, from, to, ..
        }) => {
            let block = formatdoc! {"

                moved {{
                  from = {from}
                  to   = {to}
                }}
            "};
            kept_blocks.extend(list_moved_blocks(&block));
            let directory = match place {
                MovePlace::Stack(id) => snapshot.stacks.lazy(*id).module()?.directory.to_path_buf(),
                MovePlace::Module(directory) => snapshot.root.join(&**directory),
            };
            let mut files = snapshot.editable_files();
            let file = files.find(|it| {
                it.path.parent() == Some(&directory) && it.path.extension() == Some("tf".as_ref())
            })?;
            let end = Span::empty_at(file.source().text().len());
            vec![TextEdit::new(Location::new(&file.path, end), block)]
        }
        // "Stop using the object": delete the blocks that use it in the other stacks.
        Step::Add(Add::Update(_, ConsumerUpdate::StopUsing(_) | ConsumerUpdate::StopUsingAll)) => {
            // If the original edit only changed a `for_each` key, the user expects to keep the
            // resource's data. A user who deleted the resource doesn't.
            let causes = problem.findings().filter_map(causing_row);
            let renamed = causes.filter(|row| gains_instance(snapshot, *row));
            kept_blocks.extend(renamed.map(|row| block_name(snapshot.address(row))));
            let conflicts = problem.findings().filter_map(|it| it.conflict.as_deref());
            let consumers = conflicts.flat_map(|it| it.consumer_rows());
            let blocks = consumers.filter_map(|row| block_of(snapshot, row));
            let mut edits: Vec<_> = blocks.map(|block| replace_block(block, "")).collect();
            edits.sort_by(|a, b| a.location.cmp(&b.location));
            edits.dedup();
            edits
        }
        // The other kinds of help have no mechanical equivalent here.
        _ => return None,
    };
    Some(Reaction {
        advice: step.describe().to_string(),
        edits,
        leaves_conflict: false,
        kept_blocks,
    })
}

/// Adds `ignore_changes = all` to a new resource that harms an existing one. Terraform disregards
/// `ignore_changes` when it creates an object, so this must never make the check pass.
fn add_ignore_changes(snapshot: &Snapshot, finding: &Finding) -> Option<Reaction> {
    let cause = causing_row(finding).filter(|_| finding.severity >= Severity::Warning)?;
    // The consumers are the resources that are harmed.
    let mut consumers = finding.conflict.as_ref()?.consumers.iter();
    if snapshot.row(cause).change.action != Action::Create || consumers.all(|it| it.is_new) {
        return None;
    }
    let block = block_of(snapshot, cause)?;
    let text = block.file.source().slice(block.block().span);
    let (header, body) = text.strip_suffix('}')?.split_once('{')?;
    let ignoring = formatdoc! {"
        {header}{{
        {body}
        lifecycle {{ ignore_changes = all }}
        }}"};
    (!text.contains("lifecycle")).then(|| Reaction {
        advice: format!("ignore changes to {}", snapshot.address(cause)),
        edits: vec![replace_block(block, &ignoring)],
        leaves_conflict: true,
        kept_blocks: BTreeSet::new(),
    })
}

/// Applies a reaction's edits to a fresh copy of the case, and describes the losses that remain if
/// `check --since` now passes.
fn list_hidden_losses(case: &CaseRun, complete: &ReviewedEdit, reaction: &Reaction) -> Vec<String> {
    let mut edit = Edit::new(case).unwrap();
    for path in BTreeSet::from_iter(reaction.edits.iter().map(|it| &it.location.path)) {
        let edits = reaction.edits.iter().filter(|it| it.location.path == *path);
        let text = TextEdit::apply_all(&fs::read(path).unwrap(), edits.collect()).unwrap();
        edit.write_file(
            &complete.snapshot.relative(path),
            str::from_utf8(&text).unwrap(),
        );
    }
    let after = edit.fixture.snapshot();
    let mut losses = Vec::from_iter(reaction.leaves_conflict.then(|| "the conflict".to_owned()));
    losses.extend(list_lost_data(&after, &reaction.kept_blocks));
    losses.extend(list_takeovers(&complete.snapshot, &after));
    if losses.is_empty()
        || edit
            .new_findings()
            .iter()
            .any(|it| it.severity >= Severity::Warning)
    {
        return Vec::new();
    }
    let describe = |loss| format!("\"{}\" hides {loss}", reaction.advice);
    losses.into_iter().map(describe).collect()
}

/// Lists the instances of `kept_blocks` whose data the next apply destroys anyway.
fn list_lost_data(snapshot: &Snapshot, kept_blocks: &BTreeSet<BlockName>) -> Vec<String> {
    let mut lost = Vec::new();
    for stack in snapshot.stacks.plan_all() {
        for address in stack.rows_that_lose_data().map(|row| stack.address(row)) {
            if kept_blocks.contains(&block_name(address)) {
                lost.push(format!("the loss of {address} in {}", stack.id));
            }
        }
    }
    lost
}

/// Lists the objects that the reaction hands over to another stack: their owner would have kept
/// them, but now removes them from its state while another stack imports them.
fn list_takeovers(before: &Snapshot, after: &Snapshot) -> Vec<String> {
    let rows = || {
        let stacks = after.stacks.plan_all();
        stacks.flat_map(|stack| stack.rows.unpack_all().iter().map(move |row| (stack, row)))
    };
    let mut takeovers = Vec::new();
    for (owner, row) in rows().filter(|(_, row)| row.change.action == Action::Forget) {
        let mut old_rows = before.stacks.plan(owner.id).rows.unpack_all().iter();
        let was_kept = old_rows.any(|it| it.address == row.address && it.keeps_object());
        let mut others = after.stacks.plan_all().filter(|it| it.id != owner.id);
        // This is approximate: any import of the same resource type counts.
        let is_imported = others.any(|other| {
            let mut targets = other.imports.by_address.keys();
            targets.any(|it| it.resource_type == row.address.resource_type)
        });
        if was_kept && is_imported {
            takeovers.push(format!("the takeover of {} in {}", row.address, owner.id));
        }
    }
    takeovers
}

/// Whether the next apply creates an instance of the same block as `row`, as when a `for_each` key
/// changes.
fn gains_instance(snapshot: &Snapshot, row: RowRef) -> bool {
    let name = block_name(snapshot.address(row));
    let mut rows = snapshot.stack(row).rows.unpack_all().iter();
    rows.any(|it| it.change.action == Action::Create && block_name(&it.address) == name)
}

/// Lists the resources that the `moved` blocks in `text` move from.
fn list_moved_blocks(text: &str) -> impl Iterator<Item = BlockName> {
    let blocks = text.split("moved {").skip(1);
    let sources = blocks.filter_map(|block| block.split_once("from = ")?.1.lines().next());
    sources.filter_map(|from| Some(block_name(&Address::parse(from)?)))
}

fn block_name(address: &Address) -> BlockName {
    (address.resource_type.to_string(), address.name.to_string())
}

/// Returns the resource instance that causes a finding's conflict. Returns `None` if the finding is
/// reported on an affected resource instead, or if the cause is in another repository.
fn causing_row(finding: &Finding) -> Option<RowRef> {
    let row = finding.conflict.as_ref()?.causing_row()?;
    (finding.is_cause() && !row.stack.is_elsewhere()).then_some(row)
}

fn block_of(snapshot: &Snapshot, row: RowRef) -> Option<&BlockRef> {
    let stack = snapshot.stacks.try_plan(row.stack)?;
    find_block(stack, stack.address(row.row))
}

/// Returns a resource's block, unless it is written in JSON or generated.
fn find_block<'a>(stack: &'a Stack, address: &Address) -> Option<&'a BlockRef> {
    let mut rows = stack.rows.unpack_all().iter();
    let id = rows.find(|it| it.address == *address)?.resource_id?;
    let block = stack.resource(id).base();
    (block.file.syntax().is_some() && block.file.path.exists()).then_some(block)
}

fn replace_block(block: &BlockRef, text: &str) -> TextEdit {
    TextEdit::new(Location::new(&block.file.path, block.block().span), text)
}
