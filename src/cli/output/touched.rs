//! Reports the objects and outputs that a change edits and that other stacks use.
//!
//! Such an edit isn't necessarily a problem, but a reviewer should know who may be affected: for
//! example, that stack `shop` uses the table that stack `data` updates. The text, Markdown and JSON
//! formats of `check` share this module.

use std::collections::{BTreeSet, HashMap};

use gantrycd_analysis::{Snapshot, TouchedObject};
use gantrycd_base::text::{describe_stacks_up_to, quote, quote_briefly};
use gantrycd_claims::RowOrStack;
use gantrycd_identity::parse_output_address;
use gantrycd_inputs::project::StackId;
use gantrycd_plan::Action;
use gantrycd_views::report::json::JsonLocation;
use serde_json::{Value, json};

use super::report::CheckReport;

/// How many objects to list before folding or summarizing the rest.
pub(super) const MAX_UNFOLDED: usize = 10;

/// The maximum number of consuming stacks to name on one line.
const MAX_USERS: usize = 6;

/// Lists the touched objects, except for those that a problem already reports along with all of
/// their consumers.
pub(super) fn list_unreported<'a>(report: &'a CheckReport) -> Vec<&'a TouchedObject> {
    if report.touched.is_empty() {
        // Return early, because there may be thousands of consumers to collect.
        return Vec::new();
    }
    let mut consumers: HashMap<(StackId, String), BTreeSet<StackId>> = HashMap::new();
    let identify =
        |party: RowOrStack| Some((party.stack, report.snapshot.address_text(party.row()?)?));
    for problem in &report.problems {
        let conflicts = problem.findings().filter_map(|it| it.conflict.as_ref());
        let stacks: BTreeSet<_> = conflicts.flat_map(|it| it.consumer_stacks()).collect();
        for finding in problem.findings().filter(|it| it.is_cause()) {
            let causes = finding.conflict.iter().flat_map(|it| it.causes.iter());
            let rows = causes.copied().filter_map(identify);
            for key in rows.chain(finding.stack().zip(finding.address.clone())) {
                consumers.entry(key).or_default().extend(&stacks);
            }
        }
        // Either the owner or the consumer may be the one that waits, so include the resources on
        // both sides.
        let waits = problem
            .findings()
            .filter(|finding| finding.is_about_order());
        for conflict in waits.filter_map(|finding| finding.conflict.as_ref()) {
            let stacks: BTreeSet<_> = conflict.parties().map(|party| party.stack).collect();
            for key in conflict.parties().filter_map(identify) {
                consumers.entry(key).or_default().extend(&stacks);
            }
        }
    }
    let is_reported = |object: &TouchedObject| {
        let has_all_users = |address: &String| {
            let consumers = consumers.get(&(object.stack, address.clone()));
            consumers
                .is_some_and(|consumers| object.users.iter().all(|user| consumers.contains(user)))
        };
        // The edits may be separate resources that are part of the object, each with its own
        // finding.
        has_all_users(&object.address)
            || !object.edits.is_empty() && object.edits.iter().all(has_all_users)
    };
    report
        .touched
        .iter()
        .filter(|object| !is_reported(object))
        .collect()
}

/// Describes a touched object, as in
/// ``stack `data` updates `aws_dynamodb_table.orders`, which stack `shop` uses (edited: `ttl`)``.
pub(super) fn describe(object: &TouchedObject) -> String {
    let output = parse_output_address(&object.address);
    let verb = match object.action {
        Action::Destroy if output.is_some() => "removes",
        _ if output.is_some() => "changes",
        Action::Unknown if object.edits.is_empty() => "may destroy",
        Action::Unknown => "may replace",
        Action::Forget => "stops managing",
        action => action.third_person(),
    };
    let name = output.map_or_else(
        || quote(&object.address),
        |name| format!("output {}", quote(name)),
    );
    let edits = match &object.edits[..] {
        [] => String::new(),
        edits => format!(" (edited: {})", quote_briefly(edits.len(), edits)),
    };
    let users = describe_stacks_up_to(MAX_USERS, &object.users);
    let use_verb = if output.is_some() { "read" } else { "use" };
    let ending = if object.users.len() == 1 { "s" } else { "" };
    format!(
        "{} {verb} {name}, which {users} {use_verb}{ending}{edits}",
        object.stack
    )
}

pub(super) fn to_json(snapshot: &Snapshot, object: &TouchedObject) -> Value {
    json!({
        "stack": object.stack.name(),
        "address": object.address,
        "action": object.action.as_str(),
        "edits": object.edits,
        "users": Vec::from_iter(object.users.iter().map(|stack| stack.name())),
        "location": object.location.as_ref().map(|it| JsonLocation::new(snapshot, it)),
    })
}
