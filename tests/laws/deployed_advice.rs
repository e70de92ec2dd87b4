//! Tests the `deployed` invariant: advice stays safe even if more is deployed than the state shows.
//! For example, "revert the rename" would destroy a bucket if the rename was applied after the
//! state was last fetched, so that advice must start with a condition.
//!
//! The test reviews each edit as if it had already been applied, and again with a second stack
//! calling the edited code. It then inspects every finding's help and tries every quick fix.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_analysis::Snapshot;
use gantrycd_checks::steps::{Revision, Step, TakeFix, Target};
use gantrycd_checks::{Finding, Fix, run, try_edits};
use gantrycd_inputs::project::StackId;
use gantrycd_inputs::settings::Settings;

use crate::case_run::CaseRun;
use crate::edit::ReviewedEdit;
use crate::law::{Violations, join};
use crate::remedy_law::list_fixes;
use crate::views::View;

pub fn advice_is_safe_if_more_is_deployed(case: &CaseRun) -> Violations {
    let whole = case.whole()?;
    let mut trials = Vec::new();
    for view in View::WITH_MORE_DEPLOYED {
        let Some(part) = view.write(case, whole).map(ReviewedEdit::new) else {
            continue;
        };
        let reviewed = part
            .gate
            .findings
            .iter()
            .map(|it| (&part.gate.snapshot, &it.finding));
        let without_base = run(&part.snapshot, &Settings::default());
        for (snapshot, finding) in
            reviewed.chain(without_base.iter().map(|it| (&part.snapshot, it)))
        {
            let harm = find_danger_in_help(snapshot, finding);
            trials.push(Vec::from_iter(
                harm.map(|it| format!("{view:?}: {it}: {}", finding.message())),
            ));
        }
        for fix in list_fixes(case, &part) {
            let lost = list_lost_objects(&part.snapshot, &fix);
            let describe =
                |(stack, id)| format!(r#"{view:?}: "{}" loses {id} in {stack}"#, fix.title);
            trials.push(lost.into_iter().map(describe).collect());
        }
    }
    join(trials)
}

/// Returns the reason why a finding's help is unsafe, or `None` if it is safe.
///
/// Help for a conflict or for data loss must be a predefined [`Step`], because free-form text can't
/// be checked.
fn find_danger_in_help(snapshot: &Snapshot, finding: &Finding) -> Option<&'static str> {
    let Some(step) = finding.text.help.as_ref()?.step() else {
        let is_between_stacks = finding.conflict.is_some() || finding.is_data_loss();
        return is_between_stacks.then_some("free-form help");
    };
    match step {
        Step::Revise(_) if !step.describe().to_string().starts_with("if ") => {
            Some("reverts an applied edit without a condition")
        }
        // Editing an `import` block is safe, because it has no effect on instances that are already
        // in the state.
        Step::Revise(revise) if matches!(revise.revision, Revision::CheckImport(_)) => None,
        Step::Revise(revise) if count_instances(snapshot, &revise.target) > 1 => {
            let is_limited = snapshot.revision.is_some() && revise.target.is_shared;
            (!is_limited).then_some("edits the block of other instances")
        }
        Step::TakeFix(TakeFix::Release { target, .. }) => {
            (count_instances(snapshot, target) > 1).then_some("forgets other instances")
        }
        _ => None,
    }
}

/// Counts the instances of the target's block in all stacks.
fn count_instances(snapshot: &Snapshot, target: &Target) -> usize {
    let mut blocks = BTreeMap::new();
    for stack in snapshot.stacks.plan_all() {
        for row in stack.rows.unpack_all() {
            if let Some(id) = row.resource_id {
                let block = stack.resource(id).base().header_location();
                blocks.insert((stack.id, Some(row.planned_address())), block);
            }
        }
    }
    let own = blocks.get(&(target.stack, target.address.as_ref()));
    blocks.values().filter(|block| Some(*block) == own).count()
}

/// Lists the objects, as `(stack, ID)`, that `fix` would destroy or leave unmanaged if the current
/// code were already deployed.
fn list_lost_objects(snapshot: &Snapshot, fix: &Fix) -> Vec<(StackId, String)> {
    let writes = |text| fix.edits.iter().any(|edit| edit.new_text.contains(text));
    // Comments, tags and settings change how an object is identified, but not the object.
    if writes("gantrycd") || writes("scopes") {
        return Vec::new();
    }
    let Ok(after) = try_edits(snapshot, &fix.edits) else {
        return Vec::new();
    };
    let kept = list_declared(&after);
    let is_handed_over = |id| writes("destroy = false") && kept.iter().any(|(_, it)| it == id);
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
        let identities = stack
            .rows
            .unpack_all()
            .iter()
            .filter_map(|row| row.planned_claim());
        declared.extend(identities.map(|identity| (stack.id, identity.id.to_string())));
    }
    declared
}
