//! Tests five invariants which require that an edit is judged consistently, whatever is known about
//! the deployment. Each is described on its function: `victim`, `knowledge`, `behind`, `applied`
//! and `assumed`.
//!
//! Suppose that stack `a` (the *owner*) deletes a topic that stack `b` (a *consumer*) reads.
//! `check --since` must point out `b` whether or not state is available, after `a` has been
//! applied, and on a branch that is behind its base. The tests compare the *whole* case, which has
//! all of its state, with variants such as the [`View`]s that withhold some.

use std::collections::BTreeSet;
use std::fs;
use std::iter::zip;

use gantrycd_analysis::{Snapshot, configured_uses};
use gantrycd_checks::{Finding, Severity};
use gantrycd_claims::{Harm, all_links};
use gantrycd_identity::replacement::{ArgumentTrait, ValueDigest};
use gantrycd_inputs::project::StackId;
use gantrycd_inputs::state::OutputShape;
use gantrycd_plan::assumed::applied_configuration;
use gantrycd_plan::{Action, Stack};
use gantrycd_support::review::review_branch;
use serde_json::Value;

use super::case::{list_instances, read_state};
use super::case_run::CaseRun;
use super::edit::Edit;
use super::law::Violations;
use crate::edit::ReviewedEdit;
use crate::predicted_plan::write_plan;
use crate::views::View;

/// An `(owner, consumer)` pair, in which applying the owner harms the consumer.
type Pair = (StackId, StackId);

/// Returns the errors and warnings, which are the findings that fail `check`.
fn list_failures(findings: &[Finding]) -> impl Iterator<Item = &Finding> {
    findings
        .iter()
        .filter(|finding| finding.severity >= Severity::Warning)
}

/// Lists the pairs of stacks for which an error or warning reports a wanted kind of harm.
fn list_affected_stacks(findings: &[Finding], is_wanted: impl Fn(Harm) -> bool) -> BTreeSet<Pair> {
    let mut pairs = BTreeSet::new();
    for finding in list_failures(findings) {
        if finding.caused_harm().is_some_and(&is_wanted) {
            let affected_consumers = finding.conflict.as_ref().unwrap().consumers.iter();
            let harmed = affected_consumers.filter(|consumer| consumer.is_harmed());
            pairs.extend(harmed.map(|it| (finding.parties[0].stack, it.party.stack)));
        }
    }
    pairs
}

/// Lists the pairs in which one stack uses an object that the other owns. Unlike conflicts between
/// two stacks that manage the same object, these must be found even when the accounts are only
/// assumed.
fn list_consumers(findings: &[Finding]) -> BTreeSet<Pair> {
    let mut findings = findings.to_vec();
    findings.retain(|it| ["breaks-reader", "destroys-parent"].contains(&it.code));
    list_affected_stacks(&findings, |_| true)
}

/// Returns the `pairs` whose two stacks don't appear together in any finding, not even a note.
fn list_unnamed(findings: &[Finding], pairs: &BTreeSet<Pair>) -> BTreeSet<Pair> {
    let mut unnamed = pairs.clone();
    for finding in findings {
        let named = BTreeSet::from_iter(finding.involved_stacks());
        unnamed.retain(|(owner, consumer)| !named.contains(owner) || !named.contains(consumer));
    }
    unnamed
}

/// Formats a violation for each pair that went unreported in `view`.
fn describe(view: impl std::fmt::Debug, pairs: BTreeSet<Pair>) -> Vec<String> {
    let pairs = pairs.into_iter();
    Vec::from_iter(pairs.map(|(owner, consumer)| {
        format!("{view:?}: no finding says that {owner} harms {consumer}")
    }))
}

/// Returns the views that differ from the whole case only in which state and accounts are known.
fn list_state_views(case: &CaseRun) -> impl Iterator<Item = &(View, ReviewedEdit)> {
    let views = View::WITH_FEWER_STATES.as_flattened();
    case.parts().iter().filter(|(view, _)| views.contains(view))
}

/// `victim`: if an edit causes a warning when all state is available, a finding still names the
/// affected stack when either stack or both lack state.
pub fn an_edit_that_warns_with_states_names_its_victim_without_them(case: &CaseRun) -> Violations {
    let with_states = case.whole()?;
    let without_states = case.part(View::WithoutStates)?;
    let mut pairs = list_affected_stacks(&with_states.findings, |_| true);
    if case.base.is_none() && !pairs.is_empty() {
        // Many synthetic cases only record the dependency in their state. It can't be found without
        // state, so keep just the pairs that the configuration links too.
        let base = without_states.edit.analyze_base();
        let links = all_links(&base.claims, configured_uses(&base));
        pairs.retain(|pair| {
            links
                .iter()
                .any(|it| (it.owner.stack(), it.user.stack()) == *pair)
        });
    }
    if pairs.is_empty() {
        return None;
    }
    let consumers = &pairs & &list_consumers(&with_states.findings);
    let mut violations = Vec::new();
    // With known accounts, every pair must be found. With unknown accounts, only consumers must.
    for (views, pairs) in zip(View::WITH_FEWER_STATES, [pairs, consumers]) {
        for (view, part) in case.parts().iter().filter(|(view, _)| views.contains(view)) {
            violations.extend(describe(view, list_unnamed(&part.findings, &pairs)));
        }
    }
    Some(violations)
}

/// Like [`list_unnamed`], but only considers errors and warnings.
fn list_unwarned(findings: &[Finding], pairs: &BTreeSet<Pair>) -> BTreeSet<Pair> {
    let failures: Vec<_> = list_failures(findings).cloned().collect();
    list_unnamed(&failures, pairs)
}

/// `knowledge`: adding another state, plan or module never removes the warning about a breaking
/// edit.
pub fn a_further_state_plan_or_module_ends_no_warning(case: &CaseRun) -> Violations {
    let whole = case.whole()?;
    // Skip harmless edits, which the `stateless` law covers.
    list_failures(&whole.findings).next()?;
    let mut violations = Vec::new();
    // Going from no state to some state keeps every warning.
    for views in View::WITH_FEWER_STATES {
        let Some(stateless) = case.part(views[0]) else {
            continue;
        };
        let pairs = list_affected_stacks(&stateless.findings, |_| true);
        for (view, part) in case.parts().iter().filter(|(view, _)| views.contains(view)) {
            violations.extend(describe(view, list_unwarned(&part.findings, &pairs)));
        }
    }
    // So does going from partial information to the whole case.
    for part in list_state_views(case)
        .map(|(_, part)| part)
        .chain(case.part(View::MissingModule))
    {
        violations.extend(describe(
            "whole",
            list_unwarned(
                &whole.findings,
                &list_affected_stacks(&part.findings, |_| true),
            ),
        ));
    }
    // So does adding the owner's plan, which is generated if none was recorded.
    let pairs = list_affected_stacks(&whole.findings, |_| true);
    if let Some((owner, _)) = pairs.first()
        && let Some(plan) = case
            .plans
            .get(owner.name())
            .cloned()
            .or_else(|| write_plan(&whole.snapshot, whole.snapshot.stacks.plan(*owner)))
    {
        let mut edit = Edit::new(case)?;
        edit.fixture.add_plan(owner.name(), &plan);
        violations.extend(describe("plan", list_unwarned(&edit.review(), &pairs)));
    }
    Some(violations)
}

/// Summarizes findings for comparison, leaving out `branch-behind`, which is expected to differ.
fn summarize_findings(findings: &[Finding]) -> BTreeSet<String> {
    let findings = findings.iter().filter(|it| it.code != "branch-behind");
    BTreeSet::from_iter(findings.map(|it| {
        let stacks = BTreeSet::from_iter(it.involved_stacks());
        format!("{:?} {} {:?} {stacks:?}", it.severity, it.code, it.address)
    }))
}

/// `behind`: a branch that is behind its base gets the same findings as it would after merging,
/// with or without state.
pub fn a_branch_that_is_behind_has_the_verdict_of_its_merge(case: &CaseRun) -> Violations {
    let mut differences = Vec::new();
    for (reviewed, mut edit) in zip(case.edits()?, Edit::with_and_without_states(case)?) {
        let merged = summarize_findings(&reviewed.findings);
        let newer = Some(edit.fall_behind()).filter(|it| !it.is_empty())?;
        let behind = summarize_findings(&review_branch(&edit.fixture, &edit.older, &newer));
        differences.extend(
            merged
                .difference(&behind)
                .map(|it| format!("it lacks {it}")),
        );
        differences.extend(behind.difference(&merged).map(|it| format!("it adds {it}")));
    }
    Some(differences)
}

/// Simulates an apply by removing from a stack's state file the objects that it destroys and
/// doesn't recreate. Returns whether there were any.
pub fn apply_destructions(stack: &Stack) -> bool {
    let Some(mut state) = read_state(stack) else {
        return false;
    };
    let rows = stack.rows.unpack_all();
    // A replacement with a generated ID can't be simulated, because only the provider knows the new
    // ID.
    if rows
        .iter()
        .any(|row| row.change.action == Action::Replace && row.planned_claim().is_none())
    {
        return false;
    }
    let destroyed = rows.iter().filter(|row| {
        let mut successors = rows.iter().filter_map(|other| other.planned_claim());
        matches!(row.change.action, Action::Destroy | Action::Replace)
            && !successors.any(|claim| Some(claim) == row.recorded_claim())
    });
    let destroyed = BTreeSet::from_iter(destroyed.map(|row| &row.address));
    let mut kept = Vec::new();
    for (address, resource, instance) in list_instances(&state) {
        if !destroyed.contains(&address) {
            let mut resource = resource.clone();
            resource["instances"] = Value::from_iter([instance.clone()]);
            kept.push(resource);
        }
    }
    state["resources"] = kept.into();
    fs::write(&stack.local_state().unwrap().path, state.to_string()).unwrap();
    !destroyed.is_empty()
}

/// Simulates an apply by copying into a stack's state file the objects that it takes over from
/// other stacks. Returns whether there were any.
fn apply_takeovers(stack: &Stack, before: &ReviewedEdit) -> bool {
    let Some(mut state) = read_state(stack) else {
        return false;
    };
    let snapshot = &before.gate.snapshot;
    let mut taken = Vec::new();
    for finding in before
        .findings
        .iter()
        .filter(|it| it.stack() == Some(stack.id) && it.caused_harm() == Some(Harm::TakesOver))
    {
        let rows = finding.parties[0]
            .row()
            .zip(finding.conflict.as_ref().unwrap().consumer_rows().next());
        let Some((own, other)) = rows else { continue };
        let address = snapshot.address(own);
        let of_consumer = read_state(snapshot.stack(other)).unwrap_or_default();
        for (recorded, resource, instance) in list_instances(&of_consumer) {
            if recorded == *snapshot.address(other)
                && address.to_string() == format!("{}.{}", recorded.resource_type, address.name)
            {
                taken.push(serde_json::json!({
                    "mode": "managed", "type": resource["type"], "name": address.name.as_str(),
                    "provider": resource["provider"],
                    "instances": [{ "attributes": instance["attributes"] }],
                }));
            }
        }
    }
    state["resources"]
        .as_array_mut()
        .unwrap()
        .extend_from_slice(&taken);
    fs::write(&stack.local_state().unwrap().path, state.to_string()).unwrap();
    !taken.is_empty()
}

/// `applied`: the affected stack is still named in a finding after the owner has destroyed or taken
/// over the object.
pub fn the_apply_of_the_owner_ends_no_finding(case: &CaseRun) -> Violations {
    let [with_states, without_states] = case.edits()?;
    // Unfinished moves are exempt. Once the old stack has been applied, the new one simply creates
    // an empty object, so there is nothing left to break.
    let harms: Vec<_> = with_states
        .findings
        .iter()
        .filter(|it| it.code != "unfinished-move")
        .cloned()
        .collect();
    let mut pairs = list_affected_stacks(&harms, |harm| {
        matches!(harm, Harm::Breaks | Harm::Destroys | Harm::TakesOver)
    });
    if pairs.is_empty() {
        return None;
    }
    // After the apply, the object only appears in the base revision's configuration, so skip the
    // pairs that can't be found without state.
    pairs = &pairs - &list_unnamed(&without_states.findings, &pairs);
    let unnamed_after_apply = |edit: Edit| {
        let snapshot = edit.fixture.snapshot();
        let mut owners: BTreeSet<_> = pairs.iter().map(|(owner, _)| *owner).collect();
        owners.retain(|owner| {
            let stack = snapshot.stacks.plan(*owner);
            let has_destroyed = apply_destructions(stack);
            apply_takeovers(stack, with_states) || has_destroyed
        });
        let mut applied = pairs.clone();
        applied.retain(|(owner, _)| owners.contains(owner));
        (!applied.is_empty()).then(|| list_unnamed(&edit.review(), &applied))
    };
    let mut violations = describe("applied", unnamed_after_apply(Edit::new(case)?)?);
    // With profiles instead of account IDs and without its state, the affected stack's account is
    // unknown. That must not hide a consumer that is found when the account is known.
    let [known, unknown] = [View::WithoutConsumer, View::Profiles]
        .map(|view| unnamed_after_apply(view.write(case, with_states)?));
    if let Some((known, unknown)) = known.zip(unknown) {
        let missed = &(&unknown - &known) & &list_consumers(&harms);
        violations.extend(describe("applied with profiles", missed));
    }
    Some(violations)
}

/// Whether an output's real shape (its type, length and keys) agrees with every known part of the
/// assumed one.
fn is_compatible_shape(assumed: &OutputShape, real: &OutputShape) -> bool {
    use OutputShape::{Keyed, Reference, Sequence, Text, Unknown};
    match (assumed, real) {
        (Unknown, _) | (Text, Reference(_)) => true,
        (Sequence(_, own), Sequence(_, real)) => {
            own.len() == real.len()
                && own
                    .iter()
                    .zip(real)
                    .all(|(own, real)| is_compatible_shape(own, real))
        }
        (Keyed(own), Keyed(real)) => {
            let mut pairs = own.iter().zip(real);
            own.len() == real.len()
                && pairs.all(|(own, real)| own.0 == real.0 && is_compatible_shape(&own.1, &real.1))
        }
        _ => assumed == real,
    }
}

/// Describes each value in the state assumed from `base` that the stack's real state contradicts.
fn list_wrong_assumptions(base: &Snapshot, real: &Stack) -> Vec<String> {
    let (Some(old), Some(state)) = (base.stacks.get_lazy(real.id), &real.state) else {
        return Vec::new();
    };
    let applied = applied_configuration(old, &base.registry);
    let mut wrong = Vec::new();
    for (address, assumed) in &applied.rows {
        let Some(record) = real.records().find(|it| it.row.address == *address) else {
            // Recordings omit `terraform_data` resources, which only exist to consume a value.
            if address.resource_type != "terraform_data" {
                wrong.push(format!("{} has no {address}", real.id));
            }
            continue;
        };
        let [own, recorded] = [assumed, &record.row].map(|row| &row.attributes);
        if own.arn.is_some() && own.arn != recorded.arn {
            wrong.push(format!("{address} is not {:?}", own.arn));
        }
        if let Some((own, recorded)) = own.properties.as_ref().zip(recorded.properties.as_ref())
            && !own.iter().all(|property| recorded.contains(property))
        {
            wrong.push(format!("{address} has other tags"));
        }
        for ((argument, own), (_, recorded)) in assumed
            .compared_arguments()
            .zip(record.row.compared_arguments())
        {
            let covers = |all: &[ValueDigest], others: &[ValueDigest]| {
                let mut values = others.iter().filter(|it| it.has_hash());
                values.all(|value| all.iter().any(|it| it.matches(*value)))
            };
            let is_known =
                !own.contains(&ValueDigest::Unknown) && !recorded.contains(&ValueDigest::Unknown);
            // For a dynamically typed argument, the state also contains type names, so it may have
            // more values than the configuration.
            let is_complete = argument.has(ArgumentTrait::Dynamic) || covers(&own, &recorded);
            if is_known && !(covers(&recorded, &own) && is_complete) {
                wrong.push(format!(
                    "{address}.{} is {recorded:?}, not {own:?}",
                    argument.path
                ));
            }
        }
    }
    for (name, shape) in applied.output_shapes.iter() {
        if state
            .file
            .output_shapes
            .get(name)
            .is_some_and(|real| !is_compatible_shape(shape, real))
        {
            wrong.push(format!("the output {name} of {} is no {shape:?}", real.id));
        }
    }
    wrong
}

/// `assumed`: when a stack has no state, we assume that its base revision has been applied. That
/// assumed state never contradicts the real one about a resource, ID, tag, argument or output.
pub fn an_assumed_state_agrees_with_the_recorded_one(case: &CaseRun) -> Violations {
    case.base.as_ref()?;
    let edit = Edit::new(case)?;
    let real = edit.fixture.snapshot();
    let edit = edit.without_states();
    let base = edit.analyze_base();
    let stacks = real.stacks.ids().map(|id| real.stacks.plan(id));
    Some(
        stacks
            .flat_map(|stack| list_wrong_assumptions(&base, stack))
            .collect(),
    )
}
