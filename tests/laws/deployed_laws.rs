//! Tests the invariants that an edit is judged consistently, no matter which state is available,
//! whether the owning stack has been applied yet, or which commit the branch started from.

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

/// An owner, and a stack that its apply harms.
type Pair = (StackId, StackId);

fn list_failures(findings: &[Finding]) -> impl Iterator<Item = &Finding> {
    findings
        .iter()
        .filter(|finding| finding.severity >= Severity::Warning)
}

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

/// The pairs in which one stack uses what the other owns. Unlike two stacks that manage the same
/// thing, they must also be found when accounts are only assumed.
fn list_consumers(findings: &[Finding]) -> BTreeSet<Pair> {
    let mut findings = findings.to_vec();
    findings.retain(|it| ["breaks-reader", "destroys-parent"].contains(&it.code));
    list_affected_stacks(&findings, |_| true)
}

/// The pairs that no finding names, not even a note.
fn list_unnamed(findings: &[Finding], pairs: &BTreeSet<Pair>) -> BTreeSet<Pair> {
    let mut unnamed = pairs.clone();
    for finding in findings {
        let named = BTreeSet::from_iter(finding.involved_stacks());
        unnamed.retain(|(owner, consumer)| !named.contains(owner) || !named.contains(consumer));
    }
    unnamed
}

fn describe(view: impl std::fmt::Debug, pairs: BTreeSet<Pair>) -> Vec<String> {
    let pairs = pairs.into_iter();
    Vec::from_iter(pairs.map(|(owner, consumer)| {
        format!("{view:?}: no finding says that {owner} harms {consumer}")
    }))
}

/// The views that differ from the whole case only in their states and accounts.
fn list_state_views(case: &CaseRun) -> impl Iterator<Item = &(View, ReviewedEdit)> {
    let views = View::WITH_FEWER_STATES.as_flattened();
    case.parts().iter().filter(|(view, _)| views.contains(view))
}

pub fn an_edit_that_warns_with_states_names_its_victim_without_them(case: &CaseRun) -> Violations {
    let with_states = case.whole()?;
    let without_states = case.part(View::WithoutStates)?;
    let mut pairs = list_affected_stacks(&with_states.findings, |_| true);
    if case.base.is_none() && !pairs.is_empty() {
        // In many made-up cases, only the states have the link.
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
    for (views, pairs) in zip(View::WITH_FEWER_STATES, [pairs, consumers]) {
        for (view, part) in case.parts().iter().filter(|(view, _)| views.contains(view)) {
            violations.extend(describe(view, list_unnamed(&part.findings, &pairs)));
        }
    }
    Some(violations)
}

fn list_unwarned(findings: &[Finding], pairs: &BTreeSet<Pair>) -> BTreeSet<Pair> {
    let failures: Vec<_> = list_failures(findings).cloned().collect();
    list_unnamed(&failures, pairs)
}

pub fn a_further_state_plan_or_module_ends_no_warning(case: &CaseRun) -> Violations {
    let whole = case.whole()?;
    // Otherwise the edit is harmless, and the law `stateless` decides.
    list_failures(&whole.findings).next()?;
    let mut violations = Vec::new();
    for views in View::WITH_FEWER_STATES {
        let Some(stateless) = case.part(views[0]) else {
            continue;
        };
        let pairs = list_affected_stacks(&stateless.findings, |_| true);
        for (view, part) in case.parts().iter().filter(|(view, _)| views.contains(view)) {
            violations.extend(describe(view, list_unwarned(&part.findings, &pairs)));
        }
    }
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

fn to_verdict(findings: &[Finding]) -> BTreeSet<String> {
    let findings = findings.iter().filter(|it| it.code != "branch-behind");
    BTreeSet::from_iter(findings.map(|it| {
        let stacks = BTreeSet::from_iter(it.involved_stacks());
        format!("{:?} {} {:?} {stacks:?}", it.severity, it.code, it.address)
    }))
}

pub fn a_branch_that_is_behind_has_the_verdict_of_its_merge(case: &CaseRun) -> Violations {
    let mut differences = Vec::new();
    for (reviewed, mut edit) in zip(case.edits()?, Edit::with_and_without_states(case)?) {
        let merged = to_verdict(&reviewed.findings);
        let newer = Some(edit.fall_behind()).filter(|it| !it.is_empty())?;
        let behind = to_verdict(&review_branch(&edit.fixture, &edit.older, &newer));
        differences.extend(
            merged
                .difference(&behind)
                .map(|it| format!("it lacks {it}")),
        );
        differences.extend(behind.difference(&merged).map(|it| format!("it adds {it}")));
    }
    Some(differences)
}

/// Takes the objects out of a state that its apply destroys for good. Returns whether there are any.
pub fn apply_destructions(stack: &Stack) -> bool {
    let Some(mut state) = read_state(stack) else {
        return false;
    };
    let rows = stack.rows.unpack_all();
    // Only a provider can give a new object its generated id.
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

/// Copies the objects that a stack takes over into its state. Returns whether there are any.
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
"provider": resource["provider"], "instances": [{ "attributes": instance["attributes"] }],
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

pub fn the_apply_of_the_owner_ends_no_finding(case: &CaseRun) -> Violations {
    let [with_states, without_states] = case.edits()?;
    // After the apply of the old stack, a half move has no victim: the new stack creates an empty object.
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
    // After the apply, only the base shows the object.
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
    // Without its state, the account of the affected stack is unknown.
    let [known, unknown] = [View::WithoutConsumer, View::Profiles]
        .map(|view| unnamed_after_apply(view.write(case, with_states)?));
    if let Some((known, unknown)) = known.zip(unknown) {
        let missed = &(&unknown - &known) & &list_consumers(&harms);
        violations.extend(describe("applied with profiles", missed));
    }
    Some(violations)
}

/// Whether the real shape has each part that the assumed one knows.
fn fits(assumed: &OutputShape, real: &OutputShape) -> bool {
    use OutputShape::{Keyed, Reference, Sequence, Text, Unknown};
    match (assumed, real) {
        (Unknown, _) | (Text, Reference(_)) => true,
        (Sequence(_, own), Sequence(_, real)) => {
            own.len() == real.len() && own.iter().zip(real).all(|(own, real)| fits(own, real))
        }
        (Keyed(own), Keyed(real)) => {
            let mut pairs = own.iter().zip(real);
            own.len() == real.len()
                && pairs.all(|(own, real)| own.0 == real.0 && fits(&own.1, &real.1))
        }
        _ => assumed == real,
    }
}

/// The values of an assumed state that the real one contradicts.
fn list_wrong_assumptions(base: &Snapshot, real: &Stack) -> Vec<String> {
    let (Some(old), Some(state)) = (base.stacks.get_lazy(real.id), &real.state) else {
        return Vec::new();
    };
    let applied = applied_configuration(old, &base.registry);
    let mut wrong = Vec::new();
    for (address, assumed) in &applied.rows {
        let Some(record) = real.records().find(|it| it.row.address == *address) else {
            // Recordings leave out the resources that only take a value.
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
            // The state of a value of any type also has the names of its types.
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
            .is_some_and(|real| !fits(shape, real))
        {
            wrong.push(format!("the output {name} of {} is no {shape:?}", real.id));
        }
    }
    wrong
}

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
