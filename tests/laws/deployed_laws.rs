//! Tests five invariants which require that an edit is judged consistently, whatever is known about
//! the deployment. Each is a public function, whose comment starts with its short name.
//!
//! Suppose that stack `a` (the *owner*) deletes a topic that stack `b` (a *consumer*) reads.
//! `check --since` must point out `b` whether or not state is available, after `a` has been
//! applied, and on a branch that is behind its base. The tests compare the *complete* case, which
//! has all of its state, with variants (*views*) that withhold some state or account IDs. A
//! *review* of either is the result of `check --since`, whose `new_findings` the edit introduced.
//!
//! An invariant runs on each *case* (a test workspace in `tests/data/cases`), and returns that
//! case's violations, or `None` if it doesn't apply. A *row* is the analysis's record of one
//! resource instance, and its *claim* is the identity of the object that it manages.

use std::collections::BTreeSet;
use std::fs;
use std::iter::zip;

use gantrycd_analysis::{Snapshot, configured_uses};
use gantrycd_checks::{Finding, Severity};
use gantrycd_claims::{Harm, links_from};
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
use crate::predicted_plan::predict_plan;
use crate::views::View;

/// An `(owner, consumer)` pair, in which applying the owner harms the consumer.
pub type Pair = (StackId, StackId);

/// Returns the errors and warnings, which are the findings that fail `check`.
fn errors_and_warnings(findings: &[Finding]) -> impl Iterator<Item = &Finding> {
    findings
        .iter()
        .filter(|finding| finding.severity >= Severity::Warning)
}

/// Lists the pairs for which an error or warning says that the owner harms the consumer.
fn list_harmed_pairs(findings: &[Finding]) -> BTreeSet<Pair> {
    list_pairs_harmed_by(findings, |_| true)
}

/// Like [`list_harmed_pairs`], but only for the kinds of harm that `is_wanted` accepts.
fn list_pairs_harmed_by(findings: &[Finding], is_wanted: impl Fn(Harm) -> bool) -> BTreeSet<Pair> {
    let mut pairs = BTreeSet::new();
    for finding in errors_and_warnings(findings) {
        if finding.caused_harm().is_some_and(&is_wanted) {
            let affected_consumers = finding.conflict.as_ref().unwrap().consumers.iter();
            let harmed = affected_consumers.filter(|consumer| consumer.is_harmed());
            // The first party is the resource or stack that causes the harm.
            pairs.extend(harmed.map(|it| (finding.parties[0].stack, it.party.stack)));
        }
    }
    pairs
}

/// Lists the pairs in which the consumer reads or uses the owner's object, as opposed to managing
/// it too. Only these must still be found when the stacks' accounts are unknown.
pub fn list_consumer_pairs(findings: &[Finding]) -> BTreeSet<Pair> {
    let mut findings = findings.to_vec();
    findings.retain(|it| ["breaks-reader", "destroys-parent"].contains(&it.code));
    list_harmed_pairs(&findings)
}

/// Returns the `pairs` whose two stacks don't appear together in any finding, not even a note.
fn pairs_without_finding(findings: &[Finding], pairs: &BTreeSet<Pair>) -> BTreeSet<Pair> {
    let mut unreported = pairs.clone();
    for finding in findings {
        let named = BTreeSet::from_iter(finding.involved_stacks());
        unreported.retain(|(owner, consumer)| !named.contains(owner) || !named.contains(consumer));
    }
    unreported
}

/// Formats a violation for each pair that went unreported in `view`.
pub fn describe_unreported(view: impl std::fmt::Debug, pairs: BTreeSet<Pair>) -> Vec<String> {
    let pairs = pairs.into_iter();
    Vec::from_iter(pairs.map(|(owner, consumer)| {
        format!("{view:?}: no finding says that {owner} harms {consumer}")
    }))
}

/// Returns the views that differ from the complete case only in which state and accounts are known.
fn list_state_views(case: &CaseRun) -> impl Iterator<Item = &(View, ReviewedEdit)> {
    let views = View::WITH_FEWER_STATES.as_flattened();
    case.view_reviews()
        .iter()
        .filter(|(view, _)| views.contains(view))
}

/// `victim`: if an edit causes a warning when all state is available, a finding still names the
/// affected stack when either stack or both lack state.
pub fn affected_stack_is_still_named_without_state(case: &CaseRun) -> Violations {
    let with_states = case.complete_review()?;
    let without_states = case.review_in(View::WithoutStates)?;
    let mut pairs = list_harmed_pairs(&with_states.new_findings);
    if case.base.is_none() && !pairs.is_empty() {
        // This case has no explicit base revision, and many such cases only record the dependency
        // in their state. Keep just the pairs whose dependency is also in the configuration.
        let base = without_states.edit.analyze_base();
        let links = links_from(
            &base.claims,
            &base.claims.stack_ids(),
            configured_uses(&base),
        );
        pairs.retain(|pair| {
            links
                .iter()
                .any(|it| (it.owner.stack(), it.user.stack()) == *pair)
        });
    }
    if pairs.is_empty() {
        return None;
    }
    let consumers = &pairs & &list_consumer_pairs(&with_states.new_findings);
    let [with_known_accounts, with_unknown_accounts] = View::WITH_FEWER_STATES;
    let mut violations = Vec::new();
    // With known accounts, every pair must be found. With unknown accounts, only consumers must.
    for (views, pairs) in [
        (with_known_accounts, pairs),
        (with_unknown_accounts, consumers),
    ] {
        for (view, partial) in case
            .view_reviews()
            .iter()
            .filter(|(view, _)| views.contains(view))
        {
            violations.extend(describe_unreported(
                view,
                pairs_without_finding(&partial.new_findings, &pairs),
            ));
        }
    }
    Some(violations)
}

/// Like [`pairs_without_finding`], but only considers errors and warnings.
pub fn pairs_without_warning(findings: &[Finding], pairs: &BTreeSet<Pair>) -> BTreeSet<Pair> {
    let failures: Vec<_> = errors_and_warnings(findings).cloned().collect();
    pairs_without_finding(&failures, pairs)
}

/// `knowledge`: adding another state, plan or module never removes the warning about a breaking
/// edit.
pub fn more_information_never_removes_a_warning(case: &CaseRun) -> Violations {
    let complete = case.complete_review()?;
    // Skip harmless edits, which `view_laws.rs` covers.
    errors_and_warnings(&complete.new_findings).next()?;
    let mut violations = Vec::new();
    // Going from no state to some state keeps every warning.
    for views in View::WITH_FEWER_STATES {
        let [without_any_state, ..] = views;
        let Some(stateless) = case.review_in(without_any_state) else {
            continue;
        };
        let pairs = list_harmed_pairs(&stateless.new_findings);
        for (view, partial) in case
            .view_reviews()
            .iter()
            .filter(|(view, _)| views.contains(view))
        {
            violations.extend(describe_unreported(
                view,
                pairs_without_warning(&partial.new_findings, &pairs),
            ));
        }
    }
    // So does going from partial information to the complete case.
    for partial in list_state_views(case)
        .map(|(_, partial)| partial)
        .chain(case.review_in(View::MissingModule))
    {
        violations.extend(describe_unreported(
            "complete case",
            pairs_without_warning(
                &complete.new_findings,
                &list_harmed_pairs(&partial.new_findings),
            ),
        ));
    }
    // So does adding the owner's plan, which is generated if none was recorded.
    let pairs = list_harmed_pairs(&complete.new_findings);
    if let Some((owner, _)) = pairs.first()
        && let Some(plan) = case
            .plans
            .get(owner.name())
            .cloned()
            .or_else(|| predict_plan(&complete.snapshot, complete.snapshot.stacks.plan(*owner)))
    {
        let mut edit = Edit::new(case)?;
        edit.fixture.add_plan(owner.name(), &plan);
        violations.extend(describe_unreported(
            "plan",
            pairs_without_warning(&edit.new_findings(), &pairs),
        ));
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
pub fn outdated_branch_has_the_same_findings_as_its_merge(case: &CaseRun) -> Violations {
    let mut differences = Vec::new();
    for (reviewed, mut edit) in zip(
        case.reviews_with_and_without_state()?,
        Edit::with_and_without_states(case)?,
    ) {
        let merged = summarize_findings(&reviewed.new_findings);
        // Pretend that a colleague has since changed other blocks on the base branch. `newer` holds
        // the files as they now are on that branch.
        let newer = Some(edit.fall_behind()).filter(|it| !it.is_empty())?;
        let behind = summarize_findings(&review_branch(&edit.fixture, &edit.base_files, &newer));
        differences.extend(
            merged
                .difference(&behind)
                .map(|it| format!("the branch lacks {it}")),
        );
        differences.extend(
            behind
                .difference(&merged)
                .map(|it| format!("the branch adds {it}")),
        );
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
    // An object is recreated if some row will have the same identity after the apply.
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
/// other stacks, according to the findings in `before`. Returns whether there were any.
fn apply_takeovers(stack: &Stack, before: &ReviewedEdit) -> bool {
    let Some(mut state) = read_state(stack) else {
        return false;
    };
    let snapshot = &before.check_since.snapshot;
    let mut taken = Vec::new();
    for finding in before
        .new_findings
        .iter()
        .filter(|it| it.stack() == Some(stack.id) && it.caused_harm() == Some(Harm::TakesOver))
    {
        // Pair the instance that takes the object over with the one that managed it so far.
        let rows = finding.parties[0]
            .row()
            .zip(finding.conflict.as_ref().unwrap().consumer_rows().next());
        let Some((taker, other)) = rows else { continue };
        let address = snapshot.address(taker);
        let other_state = read_state(snapshot.stack(other)).unwrap_or_default();
        for (recorded, resource, instance) in list_instances(&other_state) {
            // Only copy to a plain `TYPE.NAME` address, without a module or an instance key.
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
pub fn affected_stack_is_still_named_after_the_apply(case: &CaseRun) -> Violations {
    let [with_states, without_states] = case.reviews_with_and_without_state()?;
    // Unfinished moves are exempt. Once the old stack has been applied, the new one simply creates
    // an empty object, so there is nothing left to break.
    let findings: Vec<_> = with_states
        .new_findings
        .iter()
        .filter(|it| it.code != "unfinished-move")
        .cloned()
        .collect();
    let mut pairs = list_pairs_harmed_by(&findings, |harm| {
        matches!(harm, Harm::Breaks | Harm::Destroys | Harm::TakesOver)
    });
    if pairs.is_empty() {
        return None;
    }
    // After the apply, the object only appears in the base revision's configuration, so skip the
    // pairs that can't be found without state.
    pairs = &pairs - &pairs_without_finding(&without_states.new_findings, &pairs);
    // Applies the owners, and returns the pairs that then have no finding, or `None` if no apply
    // could be simulated.
    let unreported_after_apply = |edit: Edit| {
        let snapshot = edit.fixture.snapshot();
        let mut owners: BTreeSet<_> = pairs.iter().map(|(owner, _)| *owner).collect();
        owners.retain(|owner| {
            let stack = snapshot.stacks.plan(*owner);
            let has_destroyed = apply_destructions(stack);
            apply_takeovers(stack, with_states) || has_destroyed
        });
        let mut applied = pairs.clone();
        applied.retain(|(owner, _)| owners.contains(owner));
        (!applied.is_empty()).then(|| pairs_without_finding(&edit.new_findings(), &applied))
    };
    let mut violations = describe_unreported("applied", unreported_after_apply(Edit::new(case)?)?);
    // In both of these views, only the edited stacks have state. In the second, the providers also
    // name AWS profiles instead of account IDs, so the consumer's account is unknown. That must not
    // hide a consumer that is found when the account is known.
    let [known, unknown] = [View::WithoutConsumer, View::Profiles]
        .map(|view| unreported_after_apply(view.write(case, with_states)?));
    if let Some((known, unknown)) = known.zip(unknown) {
        // These consumers only go unreported when their account is unknown.
        let missed = &(&unknown - &known) & &list_consumer_pairs(&findings);
        violations.extend(describe_unreported("applied with profiles", missed));
    }
    Some(violations)
}

/// Whether an output's real shape (its type, length and keys) agrees with every known part of the
/// assumed one.
fn is_compatible_shape(assumed: &OutputShape, real: &OutputShape) -> bool {
    use OutputShape::{Keyed, Reference, Sequence, Text, Unknown};
    match (assumed, real) {
        // An unknown shape agrees with anything, and a string may turn out to refer to an object.
        (Unknown, _) | (Text, Reference(_)) => true,
        (Sequence(_, assumed), Sequence(_, real)) => {
            assumed.len() == real.len()
                && assumed
                    .iter()
                    .zip(real)
                    .all(|(assumed, real)| is_compatible_shape(assumed, real))
        }
        // The entries of a map or object are `(key, shape)` pairs.
        (Keyed(assumed), Keyed(real)) => {
            let mut pairs = assumed.iter().zip(real);
            assumed.len() == real.len()
                && pairs.all(|(assumed, real)| {
                    assumed.0 == real.0 && is_compatible_shape(&assumed.1, &real.1)
                })
        }
        _ => assumed == real,
    }
}

/// Works out the state that applying the revision `base` would have produced, and describes each
/// value in it that the stack's real state contradicts.
fn list_wrong_assumptions(base: &Snapshot, real: &Stack) -> Vec<String> {
    let (Some(old), Some(state)) = (base.stacks.get_lazy(real.id), &real.state) else {
        return Vec::new();
    };
    let applied = applied_configuration(old, &base.registry);
    let mut wrong = Vec::new();
    for (address, assumed) in &applied.rows {
        let Some(record) = real.records().find(|it| it.row.address == *address) else {
            // The states that were recorded from real runs omit `terraform_data` resources, which
            // those cases only use to consume a value.
            if address.resource_type != "terraform_data" {
                wrong.push(format!("{} has no {address}", real.id));
            }
            continue;
        };
        let [guessed, recorded] = [assumed, &record.row].map(|row| &row.attributes);
        if guessed.arn.is_some() && guessed.arn != recorded.arn {
            wrong.push(format!("{address} is not {:?}", guessed.arn));
        }
        if let Some((guessed, recorded)) = guessed
            .properties
            .as_ref()
            .zip(recorded.properties.as_ref())
            && !guessed.iter().all(|property| recorded.contains(property))
        {
            wrong.push(format!("{address} has other tags"));
        }
        // Compare the arguments that can force replacement.
        for ((argument, guessed), (_, recorded)) in assumed
            .compared_arguments()
            .zip(record.row.compared_arguments())
        {
            // Values are stored as digests. This tests whether `all` contains each of `others`.
            let covers = |all: &[ValueDigest], others: &[ValueDigest]| {
                let mut values = others.iter().filter(|it| it.has_hash());
                values.all(|value| all.iter().any(|it| it.matches(*value)))
            };
            let (guessed, recorded) = (guessed.digests, recorded.digests);
            let is_known = !guessed.contains(&ValueDigest::Unknown)
                && !recorded.contains(&ValueDigest::Unknown);
            // For a dynamically typed argument, the state also contains type names, so it may have
            // more values than the configuration.
            let has_no_extra_values =
                argument.has(ArgumentTrait::Dynamic) || covers(&guessed, &recorded);
            if is_known && !(covers(&recorded, &guessed) && has_no_extra_values) {
                wrong.push(format!(
                    "{address}.{} is {recorded:?}, not {guessed:?}",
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
            wrong.push(format!("the output {name} of {} isn't {shape:?}", real.id));
        }
    }
    wrong
}

/// `assumed`: when a stack has no state, we assume that its base revision has been applied. That
/// assumed state never contradicts the real one about a resource, ID, tag, argument or output.
pub fn assumed_state_agrees_with_the_real_state(case: &CaseRun) -> Violations {
    // Skip cases that don't spell out their base, since it would be inferred from the state.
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
