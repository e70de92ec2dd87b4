//! Tests two invariants about links between stacks: every consumer in a finding has an edge in the
//! graph, and every stack whose state contains a destroyed ID or name appears in a finding.

use std::collections::BTreeSet;

use gantrycd_analysis::Snapshot;
use gantrycd_checks as checks;
use gantrycd_checks::Finding;
use gantrycd_claims::ConflictSubject;
use gantrycd_graph::{Graph, Selection};
use gantrycd_inputs::project::StackId;
use gantrycd_inputs::settings::Settings;
use gantrycd_plan::{Action, Stack};
use serde_json::Value;

use super::case::{list_instances, read_state};
use super::case_run::CaseRun;
use super::law::Violations;

/// The attributes that only describe a resource.
const DESCRIPTIONS: [&str; 4] = ["description", "labels", "tags", "tags_all"];

/// Whether a case shows on purpose that an equal text means no harm.
fn is_harmless_twin(name: &str) -> bool {
    name.ends_with("-quiet.txt")
}

fn find(snapshot: &Snapshot) -> Vec<Finding> {
    checks::run(snapshot, &Settings::default())
}

/// Each pair is a reader or a user, and an owner.
fn list_pairs(findings: &[Finding]) -> BTreeSet<(StackId, StackId)> {
    let conflicts = findings.iter().filter_map(|it| it.conflict.as_deref());
    let about_uses = conflicts.filter(|conflict| {
        matches!(
            conflict.subject,
            ConflictSubject::ReadObject(_)
                | ConflictSubject::UsedObject
                | ConflictSubject::SearchedObjects
                | ConflictSubject::SecondMatch
                | ConflictSubject::PassedValue
        )
    });
    let pairs = about_uses.flat_map(|conflict| conflict.stack_pairs());
    pairs.map(|(owner, user)| (user, owner)).collect()
}

pub fn each_reader_and_user_in_a_finding_is_a_line_of_the_graph(case: &CaseRun) -> Violations {
    let fixture = case.write();
    let snapshot = fixture.snapshot();
    let Ok(graph) = Graph::new(&snapshot, &Selection::default()) else {
        panic!("{} has no graph", case.name);
    };
    let ends = |at: usize| graph.stacks[at].stack;
    let lines = graph
        .dependencies
        .iter()
        .map(|it| (ends(it.reader), ends(it.owner)));
    let (lines, pairs) = (BTreeSet::from_iter(lines), list_pairs(&find(&snapshot)));
    let missing = pairs.difference(&lines).map(|pair| format!("{pair:?}"));
    (!pairs.is_empty()).then(|| missing.collect())
}

/// The attributes of each resource in the file of a state. It knows no type.
fn read_resources(stack: &Stack) -> Vec<Value> {
    let state = read_state(stack).unwrap_or_default();
    let instances = list_instances(&state).into_iter();
    instances
        .map(|(.., instance)| instance["attributes"].clone())
        .collect()
}

fn has_text(value: &Value, text: &str) -> bool {
    match value {
        Value::String(own) if own.starts_with(['{', '[']) => {
            own.parse().is_ok_and(|it| has_text(&it, text))
        }
        Value::String(own) => own == text,
        Value::Array(elements) => elements.iter().any(|it| has_text(it, text)),
        Value::Object(members) => {
            let mut members = members.iter();
            members.any(|(key, it)| !DESCRIPTIONS.contains(&&**key) && has_text(it, text))
        }
        _ => false,
    }
}

/// The ids and names that the next apply of a stack destroys, and that no other of its resources has.
fn list_destroyed_texts(stack: &Stack) -> Vec<String> {
    let (mut destroyed, mut kept) = (Vec::new(), Vec::new());
    let resources = read_resources(stack);
    for (row, attributes) in stack.rows.indices().zip(&resources) {
        let texts = ["arn", "id", "name"]
            .into_iter()
            .filter_map(|key| attributes[key].as_str());
        match stack.rows[row].change.action {
            Action::Destroy => destroyed.extend(texts),
            _ => kept.extend(texts),
        }
    }
    destroyed.retain(|text| !kept.contains(text));
    destroyed.into_iter().map(str::to_owned).collect()
}

pub fn a_finding_names_each_stack_whose_state_has_a_destroyed_id_or_name(
    case: &CaseRun,
) -> Violations {
    if is_harmless_twin(&case.name) {
        return None;
    }
    let (mut count, mut missing) = (0, Vec::new());
    let fixture = case.write_without_plans();
    let snapshot = fixture.snapshot();
    let findings = find(&snapshot);
    let conflicts = findings.iter().filter_map(|it| it.conflict.as_deref());
    let named =
        Vec::from_iter(conflicts.map(|it| BTreeSet::from_iter(it.parties().map(|it| it.stack))));
    let stacks = Vec::from_iter(snapshot.stacks.ids().map(|id| snapshot.stacks.plan(id)));
    for owner in &stacks {
        for text in list_destroyed_texts(owner) {
            for user in stacks.iter().filter(|user| user.id != owner.id) {
                if !read_resources(user).iter().any(|it| has_text(it, &text)) {
                    continue;
                }
                count += 1;
                if !named
                    .iter()
                    .any(|it| it.contains(&owner.id) && it.contains(&user.id))
                {
                    missing.push(format!("{} has {text} of {}", user.id, owner.id));
                }
            }
        }
    }
    (count > 0).then_some(missing)
}
