//! Tests two invariants about dependencies between stacks. `destroyed-text` compares the findings
//! with a text search of the state files, and `graph` compares them with the dependency graph.
//!
//! Suppose that stack `a` (the *owner*) destroys a queue whose ARN appears in the state of stack
//! `b` (a *consumer*). A plain text search of the state files finds that ARN, so a finding must
//! name both stacks. And because a finding does, the dependency graph must have an edge from `b` to
//! `a`.
//!
//! An invariant runs on each *case* (a test workspace in `tests/data/cases`), and returns that
//! case's violations, or `None` if it doesn't apply.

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

/// Attributes that merely describe a resource, so that an ID in them isn't a dependency.
const DESCRIPTIVE_ATTRIBUTES: [&str; 4] = ["description", "labels", "tags", "tags_all"];

/// Whether a case is deliberately built so that a string matches without being a dependency. The
/// names of those cases end in `-quiet.txt`.
fn is_harmless_lookalike(name: &str) -> bool {
    name.ends_with("-quiet.txt")
}

fn run_checks(snapshot: &Snapshot) -> Vec<Finding> {
    checks::run(snapshot, &Settings::default())
}

/// Lists the `(consumer, owner)` pairs in the findings about one stack using another's objects or
/// values.
fn list_dependencies(findings: &[Finding]) -> BTreeSet<(StackId, StackId)> {
    let conflicts = findings.iter().filter_map(|it| it.conflict.as_deref());
    let about_dependencies = conflicts.filter(|conflict| {
        matches!(
            conflict.subject,
            ConflictSubject::ReadObject(_)
                | ConflictSubject::UsedObject
                | ConflictSubject::SearchedObjects
                | ConflictSubject::SecondMatch
                | ConflictSubject::PassedValue
        )
    });
    let pairs = about_dependencies.flat_map(|conflict| conflict.stack_pairs());
    pairs.map(|(owner, consumer)| (consumer, owner)).collect()
}

/// `graph`: every consumer named in a finding has an edge to the owner in the dependency graph.
pub fn every_dependency_in_a_finding_is_an_edge_in_the_graph(case: &CaseRun) -> Violations {
    let fixture = case.write();
    let snapshot = fixture.snapshot();
    let Ok(graph) = Graph::new(&snapshot, &Selection::default()) else {
        panic!("{} has no graph", case.name);
    };
    let stack_at = |at: usize| graph.stacks[at].stack;
    let edges = graph
        .dependencies
        .iter()
        .map(|it| (stack_at(it.reader), stack_at(it.owner)));
    let edges = BTreeSet::from_iter(edges);
    let pairs = list_dependencies(&run_checks(&snapshot));
    let missing = pairs
        .difference(&edges)
        .map(|pair| format!("the graph has no edge {pair:?}"));
    (!pairs.is_empty()).then(|| missing.collect())
}

/// Returns the raw attributes of each resource instance in a stack's state file. This deliberately
/// uses no knowledge of resource types.
fn read_resources(stack: &Stack) -> Vec<Value> {
    let state = read_state(stack).unwrap_or_default();
    let instances = list_instances(&state).into_iter();
    instances
        .map(|(.., instance)| instance["attributes"].clone())
        .collect()
}

/// Whether `value` contains a string equal to `text`, even within embedded JSON. Attributes in
/// [`DESCRIPTIVE_ATTRIBUTES`] are skipped.
fn contains_string(value: &Value, text: &str) -> bool {
    match value {
        Value::String(string) if string.starts_with(['{', '[']) => {
            string.parse().is_ok_and(|it| contains_string(&it, text))
        }
        Value::String(string) => string == text,
        Value::Array(elements) => elements.iter().any(|it| contains_string(it, text)),
        Value::Object(members) => {
            let mut members = members.iter();
            members.any(|(key, it)| {
                !DESCRIPTIVE_ATTRIBUTES.contains(&&**key) && contains_string(it, text)
            })
        }
        _ => false,
    }
}

/// Lists the ARNs, IDs and names of the resources that a stack's next apply destroys. A string is
/// left out if it also belongs to a resource that the stack keeps.
fn list_destroyed_texts(stack: &Stack) -> Vec<String> {
    let (mut destroyed, mut kept) = (Vec::new(), Vec::new());
    let resources = read_resources(stack);
    // A row is the analysis's record of a resource instance. Rows start with the instances in the
    // state file, in the same order.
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

/// `destroyed-text`: every stack whose state contains a destroyed ID or name appears in a finding
/// together with the owner.
pub fn stack_whose_state_contains_a_destroyed_id_is_reported(case: &CaseRun) -> Violations {
    if is_harmless_lookalike(&case.name) {
        return None;
    }
    let (mut dependency_count, mut missing) = (0, Vec::new());
    let fixture = case.write_without_plans();
    let snapshot = fixture.snapshot();
    let findings = run_checks(&snapshot);
    let conflicts = findings.iter().filter_map(|it| it.conflict.as_deref());
    let stacks_per_finding =
        Vec::from_iter(conflicts.map(|it| BTreeSet::from_iter(it.parties().map(|it| it.stack))));
    let stacks = Vec::from_iter(snapshot.stacks.ids().map(|id| snapshot.stacks.plan(id)));
    for owner in &stacks {
        for text in list_destroyed_texts(owner) {
            for consumer in stacks.iter().filter(|consumer| consumer.id != owner.id) {
                if !read_resources(consumer)
                    .iter()
                    .any(|it| contains_string(it, &text))
                {
                    continue;
                }
                dependency_count += 1;
                if !stacks_per_finding
                    .iter()
                    .any(|it| it.contains(&owner.id) && it.contains(&consumer.id))
                {
                    missing.push(format!(
                        "no finding says that {} uses {text}, which {} destroys",
                        consumer.id, owner.id
                    ));
                }
            }
        }
    }
    (dependency_count > 0).then_some(missing)
}
