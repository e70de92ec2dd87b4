//! Tests that the identity we predict for each resource after the next apply matches the real plans
//! in `tests/data/cases/planned`. An *identity* is an ID, such as an ARN, plus an optional realm
//! tag.
//!
//! Each case is a configuration and a state, followed by a `#- PLANNED` section with the real
//! plan's result for each resource, such as `aws_sqs_queue.jobs realm=blue id=unknown` or
//! `aws_sqs_queue.old destroyed`. A case's file name starts with its two-digit number.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_claims::RowRef;
use gantrycd_identity::{Address, IdentityResult};
use gantrycd_plan::{Action, IdentityAfter, PlanReason};
use gantrycd_support::terraform;

use crate::tools::terraform::analyze;

/// The `(case number, address)` of each resource that the real plan knows more about than we do.
const UNKNOWN_TO_US: [(&str, &str); 2] = [
    // We never read attributes from the state that aren't needed for identity.
    ("14", "aws_sqs_queue.jobs"),
    // The module's source isn't a literal, and `terraform init` hasn't recorded it.
    ("17", "module.jobs.aws_sqs_queue.this"),
];

/// The `(case number, address, queue name)` of each queue whose ARN the real plan doesn't know. We
/// derive it from the name, and from the region and account in the state.
const ARN_KNOWN_ONLY_TO_US: [(&str, &str, &str); 3] = [
    ("05", "module.mail.aws_sqs_queue.this", "mail"),
    ("07", "aws_sqs_queue.jobs", "shop-jobs"),
    ("10", "aws_sqs_queue.jobs", "jobs"),
];

/// Formats an identity the way the case files write it.
pub fn describe(identity: &IdentityResult) -> String {
    match identity {
        Ok(identity) => describe_id(identity.realm.as_ref().map(|it| it.as_str()), &identity.id),
        Err(reason) => format!("no identity: {}", reason.name()),
    }
}

fn describe_id(realm: Option<&str>, id: &str) -> String {
    match realm {
        Some(realm) => format!("realm={realm} id={id}"),
        None => format!("id={id}"),
    }
}

/// Returns the predicted identity and action for each resource instance in the first stack, keyed
/// by its address after the apply. The identity is formatted as in a `#- PLANNED` section.
pub fn predictions(snapshot: &Snapshot) -> BTreeMap<String, (String, Action)> {
    let stack = snapshot.stacks.plan_at(0);
    let rows = stack.rows.unpack_all().iter_enumerated();
    // Each row is a resource instance. Skip those marked `OnlyKeys`, which are new resources whose
    // ID we can't predict.
    let rows = rows.filter(|(_, row)| row.change.reason() != Some(PlanReason::OnlyKeys));
    rows.map(|(at, row)| {
        let reason = snapshot
            .planned_outcome(RowRef {
                stack: stack.id,
                row: at,
            })
            .change
            .reason()
            .unwrap();
        let has_unknown_tags = matches!(reason, PlanReason::UnknownTags | PlanReason::IgnoresTags);
        // An unchanged identity only holds if we know both the action and the tags.
        let identity = match (&row.change.identity_after, row.change.action) {
            (IdentityAfter::Gone, Action::Destroy) => "destroyed".to_owned(),
            (IdentityAfter::Gone, Action::Forget) => "forgotten".to_owned(),
            (IdentityAfter::Changed(identity), _) => describe(identity),
            (IdentityAfter::Unchanged, action)
                if action != Action::Unknown && !has_unknown_tags =>
            {
                // `claim` is the identity according to the state.
                describe(row.claim.as_ref().unwrap())
            }
            _ => "unknown".to_owned(),
        };
        let address = row.extras.moved_to.as_deref().unwrap_or(stack.address(at));
        (address.to_string(), (identity, row.change.action))
    })
    .collect()
}

#[test]
fn predicted_id_and_realm_of_each_resource_match_the_recorded_terraform_plans() {
    let cases = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/cases/planned");
    let (mut compared, mut wrong) = (0, Vec::new());
    for case in fs::read_dir(cases).unwrap().flatten() {
        let name = case.file_name().into_string().unwrap();
        let text = fs::read_to_string(case.path()).unwrap();
        let Some((files, plan)) = text.split_once("#- PLANNED\n") else {
            continue;
        };
        let number = &name[..2];
        let directory = tempfile::tempdir().unwrap();
        terraform::write_files(directory.path(), files);
        let snapshot = analyze(directory.path(), ".");
        let mut unmatched = predictions(&snapshot);
        // `theirs` is the real plan's result, and `ours` is our prediction.
        for (address, mut theirs) in plan.lines().filter_map(|line| line.split_once(' ')) {
            let mut ours = unmatched
                .remove(address)
                .map_or("unknown".to_owned(), |(identity, _)| identity);
            if UNKNOWN_TO_US.contains(&(number, address)) {
                theirs = "unknown";
            } else if ours == "unknown" {
                // A new resource has no predicted ID, but its configuration shows its realm.
                let config = snapshot.declared_config(
                    snapshot.stacks.plan_at(0).id,
                    &Address::parse(address).unwrap(),
                );
                ours = describe_id(config.unwrap().realm_tag().text(), "unknown");
            }
            // If we derive an ARN that the plan doesn't know, replace the expected ARN with
            // `unknown` to match the plan. Any other ARN remains, and fails the comparison.
            let derived = ARN_KNOWN_ONLY_TO_US
                .iter()
                .find(|(case, resource, _)| (*case, *resource) == (number, address));
            if let Some((.., queue)) = derived {
                ours = ours.replace(
                    &format!("arn:aws:sqs:us-east-1:111122223333:{queue}"),
                    "unknown",
                );
            }
            if ours != theirs {
                wrong.push(format!("{name}: {address} is {theirs}, not {ours}"));
            }
            compared += 1;
        }
        // Any AWS resource that is left over was predicted, but isn't in the real plan.
        let invented = unmatched.into_keys().filter(|it| it.contains("aws_"));
        wrong.extend(invented.map(|address| format!("{name}: {address} does not exist")));
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
    assert_eq!(compared, 40, "the cases list 40 resources in total");
}
