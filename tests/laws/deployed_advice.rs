//! Tests the `deployed` invariant: advice stays safe even if more is deployed than the state shows.
//! For example, "revert the rename" would destroy a bucket if the rename was applied after the
//! state was last fetched, so that advice must start with a condition.
//!
//! The test reviews each edit in two variants (*views*): as if it had already been applied, and
//! with a second stack calling the edited code. It then inspects every finding's help and tries
//! every quick fix. A *row* is the analysis's record of one resource instance.
//!
//! The invariant runs on each *case* (a test workspace in `tests/data/cases`), and returns that
//! case's violations, or `None` if it doesn't apply.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_analysis::Snapshot;
use gantrycd_checks::steps::{Keeper, Revision, Step, TakeFix};
use gantrycd_checks::{Finding, Fix, run, try_edits};
use gantrycd_identity::Address;
use gantrycd_inputs::project::StackId;
use gantrycd_inputs::settings::Settings;

use crate::case_run::CaseRun;
use crate::edit::ReviewedEdit;
use crate::law::{Violations, combine_attempts};
use crate::remedy_law::list_fixes;
use crate::views::View;

pub fn advice_is_safe_if_more_is_deployed_than_state_shows(case: &CaseRun) -> Violations {
    // The views are derived from the edit as reviewed with all of its state.
    let complete = case.complete_review()?;
    let mut attempts = Vec::new();
    for view in View::WITH_MORE_DEPLOYED {
        let Some(reviewed_view) = view.write(case, complete).map(ReviewedEdit::new) else {
            continue;
        };
        // Check the help of both `check --since` and plain `check`.
        let with_base = reviewed_view.check_since.findings.iter();
        let with_base = with_base.map(|it| (&reviewed_view.check_since.snapshot, &it.finding));
        let plain_findings = run(&reviewed_view.snapshot, &Settings::default());
        let without_base = plain_findings
            .iter()
            .map(|it| (&reviewed_view.snapshot, it));
        for (snapshot, finding) in with_base.chain(without_base) {
            let danger = find_danger_in_help(snapshot, finding);
            attempts.push(Vec::from_iter(
                danger.map(|it| format!("{view:?}: {it}: {}", finding.message())),
            ));
        }
        for fix in list_fixes(case, &reviewed_view) {
            let lost = list_lost_objects(&reviewed_view.snapshot, &fix);
            let describe =
                |(stack, id)| format!(r#"{view:?}: "{}" loses {id} in {stack}"#, fix.title);
            attempts.push(lost.into_iter().map(describe).collect());
        }
    }
    combine_attempts(attempts)
}

/// Returns the reason why a finding's help is unsafe, or `None` if it is safe.
///
/// Help is either free-form text or a [`Step`], an enum of predefined advice. Help for a conflict
/// or for data loss must be a `Step`, because free-form text can't be checked.
fn find_danger_in_help(snapshot: &Snapshot, finding: &Finding) -> Option<&'static str> {
    let Some(step) = finding.text.help.as_ref()?.step() else {
        let needs_predefined_step = finding.conflict.is_some() || finding.is_data_loss();
        return needs_predefined_step.then_some("free-form help");
    };
    match step {
        // `Revise` advises undoing or changing the edit, which is only safe if it hasn't been
        // applied.
        Step::Revise(_) if !step.describe().to_string().starts_with("if ") => {
            Some("reverts an applied edit without a condition")
        }
        // Editing an `import` block is safe, because it has no effect on instances that are already
        // in the state.
        Step::Revise(revise) if matches!(revise.revision, Revision::CheckImport(_)) => None,
        Step::Revise(revise)
            if count_instances(
                snapshot,
                revise.target.stack,
                revise.target.address.as_ref(),
            ) > 1 =>
        {
            // Editing the block would affect its other instances too. That advice is only accepted
            // from `check --since`, and only if it says to "change only that instance".
            let accounts_for_sharing = snapshot.revision.is_some() && revise.target.is_shared;
            (!accounts_for_sharing).then_some("edits the block of other instances")
        }
        // `Release` advises a `removed` block, which affects every instance of the resource.
        Step::TakeFix(TakeFix::Release { keeper, .. }) => {
            let parties = finding.conflict.as_ref()?.parties();
            let mut givers = (parties.filter_map(|it| it.row()))
                .filter(|it| !it.stack.is_elsewhere() && *keeper != Keeper::Stack(it.stack));
            givers
                .any(|row| {
                    count_instances(snapshot, row.stack, Some(snapshot.planned_address(row))) > 1
                })
                .then_some("removes other instances from the state")
        }
        // No other kind of step is checked here.
        _ => None,
    }
}

/// Counts the instances, in all stacks, of the block that the advice says to edit.
fn count_instances(snapshot: &Snapshot, stack: StackId, address: Option<&Address>) -> usize {
    // Maps each instance, as `(stack, address)`, to the location of its block.
    let mut blocks = BTreeMap::new();
    for stack in snapshot.stacks.plan_all() {
        for row in stack.rows.unpack_all() {
            if let Some(id) = row.resource_id {
                let block = stack.resource(id).base().header_location();
                blocks.insert((stack.id, Some(row.planned_address())), block);
            }
        }
    }
    let target_block = blocks.get(&(stack, address));
    blocks
        .values()
        .filter(|block| Some(*block) == target_block)
        .count()
}

/// Lists the objects, as `(stack, ID)`, that `fix` would destroy or leave unmanaged if the current
/// code were already deployed.
fn list_lost_objects(snapshot: &Snapshot, fix: &Fix) -> Vec<(StackId, String)> {
    let inserts = |text| fix.edits.iter().any(|edit| edit.new_text.contains(text));
    // Comments, tags and settings change how an object is identified, but not the object.
    if inserts("gantrycd") || inserts("scopes") {
        return Vec::new();
    }
    // A fix that fails validation has no result to compare.
    let Ok(after) = try_edits(snapshot, &fix.edits) else {
        return Vec::new();
    };
    let kept = list_declared(&after);
    // It is safe to give up an object without destroying it if some stack still manages it.
    let is_handed_over = |id| inserts("destroy = false") && kept.iter().any(|(_, it)| it == id);
    let declared = list_declared(snapshot);
    declared
        .difference(&kept)
        .filter(|(_, id)| !is_handed_over(id))
        .cloned()
        .collect()
}

/// Lists the objects, as `(stack, ID)`, that the stacks will manage after the next apply.
fn list_declared(snapshot: &Snapshot) -> BTreeSet<(StackId, String)> {
    let mut declared = BTreeSet::new();
    for stack in snapshot.stacks.plan_all() {
        // A row's *claim* is the identity of the object that it manages.
        let identities = stack
            .rows
            .unpack_all()
            .iter()
            .filter_map(|row| row.planned_claim());
        declared.extend(identities.map(|identity| (stack.id, identity.id.to_string())));
    }
    declared
}
