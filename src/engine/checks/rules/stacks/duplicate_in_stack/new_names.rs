//! The part of `duplicate-in-stack` that finds new resources with the same name as another resource
//! in their stack, even when their IDs can't be predicted.
//!
//! ```hcl
//! # The account is unknown, and so are the ARNs.
//! resource "aws_sqs_queue" "jobs" { name = "jobs" }
//! resource "aws_sqs_queue" "retries" { name = "jobs" }
//! ```
//!
//! Both resources use the same provider configuration, so they collide whatever the account is.
//! Either the apply fails, or both end up managing the same queue.

use gantrycd_analysis::Snapshot;
use gantrycd_base::cache::Digest;
use gantrycd_base::text::{describe_resource, quote, quote_briefly};
use gantrycd_inputs::project::StackId;
use gantrycd_plan::{NewName, Stack, object_noun};
use rustc_hash::{FxHashMap, FxHashSet};

use super::CHECK;
use crate::model::steps::{Revision, Target};
use crate::model::{RelatedLocation, StackFindings, limit_related};

pub(super) fn check(snapshot: &Snapshot, id: StackId, findings: &mut StackFindings) {
    let stack = snapshot.stacks.plan(id);
    let names = stack.new_names.iter().chain(&stack.tentative_names);
    let names = names.filter(|new| new.is_exclusive);
    let mut groups: FxHashMap<_, Vec<&NewName>> = FxHashMap::default();
    for new in names.clone() {
        let group = groups.entry((new.key, new.configuration));
        group.or_default().push(new);
    }
    let mut reported = FxHashSet::default();
    for new in names {
        let group = &groups[&(new.key, new.configuration)];
        if (group.len() > 1 || new.owner.is_some()) && reported.insert(new.block) {
            report(snapshot, stack, (new, group), findings);
        }
    }
}

fn report(
    snapshot: &Snapshot,
    stack: &Stack,
    (new, group): (&NewName, &[&NewName]),
    findings: &mut StackFindings,
) {
    let Some(location) = snapshot.resource_location(stack, new.block) else {
        return;
    };
    let others = match &new.owner {
        Some((address, block)) => vec![(address, *block)],
        None => {
            let others = group.iter().filter(|other| other.address != new.address);
            others.map(|other| (&other.address, other.block)).collect()
        }
    };
    let noun = object_noun(&new.address.resource_type);
    let names = quote_briefly(others.len(), others.iter().map(|(address, _)| address));
    let verb = match new.owner {
        Some(_) => "already managed",
        None => "also created",
    };
    let block = stack.resource(new.block);
    let arguments = new.rule.iter().flat_map(|it| it.rule().naming_arguments());
    let written = arguments.filter(|it| block.attribute(it).is_some());
    let arguments: Vec<_> = written.map(ToString::to_string).collect();
    let equal = match arguments[..] {
        [] => "name".to_owned(),
        _ => format!("`{}`", arguments.join("` and `")),
    };
    let mut finding = CHECK
        .finding(location, format!("This {noun} is {verb} by {names}"))
        .with_note(format!(
            "{} has the same {equal}, so either the apply fails or both resources manage the same \
             {noun}",
            describe_resource(&new.address, stack.id.name())
        ))
        .with_step(
            Target::for_address(stack.id, &new.address).revise(Revision::Rename(arguments, None)),
        );
    if stack.completeness.is_tentative() {
        finding = finding.tentative_in(stack.id);
    }
    finding.address = Some(new.address.to_string());
    // Group the new resources into one problem, unless the name belongs to an applied resource. In
    // that case each finding names only that resource, not the other new ones.
    finding.problem_id = (new.owner.is_none()).then(|| Digest::new((stack.id, &group[0].address)));
    let blocks = others.into_iter().filter(|(_, block)| *block != new.block);
    let blocks = blocks
        .filter_map(|(address, block)| Some((address, snapshot.resource_location(stack, block)?)));
    finding.text.related = limit_related(blocks, |(address, location)| {
        RelatedLocation::new(format!("{} has the same {equal}", quote(address)), location)
    });
    findings.report_about(finding, stack.backend_location());
}
