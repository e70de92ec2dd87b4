//! A stack reads an output that the upstream stack doesn't declare.
//!
//! The reference passes `validate` but fails at plan time. This check follows
//! `terraform_remote_state`, `tfe_outputs` and Terragrunt's `dependency`, and works without state.
//!
//! A reference with a fallback, such as `try`, isn't reported.
//!
//! # Example
//!
//! ```hcl
//! #- network/main.tf
//! terraform {
//!   backend "local" {}
//! }
//!
//! output "vpc_id" {
//!   value = "vpc-0a1b2c3d"
//! }
//! #- web/main.tf
//! terraform {
//!   backend "local" {}
//! }
//!
//! data "terraform_remote_state" "network" {
//!   backend = "local"
//!   config  = { path = "../network/terraform.tfstate" }
//! }
//! #- web/groups.tf
//! resource "aws_security_group" "web" {
//!   vpc_id = data.terraform_remote_state.network.outputs.vpcid
//!                                                        ^^^^^ missing-output
//! }
//! ```
//!
//! # Fixed
//!
//! Declare the output, or correct its name:
//!
//! ```hcl
//! #- web/groups.tf
//! resource "aws_security_group" "web" {
//!   vpc_id = data.terraform_remote_state.network.outputs.vpc_id
//! }
//! ```

use std::collections::BTreeMap;

use gantrycd_analysis::{FormerAddress, Snapshot, former_objects};
use gantrycd_base::text::{capitalize, join_first, quote};
use gantrycd_claims::{
    Certainty, ClaimIndex, Conflict, ConflictSubject, HarmUncertainty, MissingOutput, RowOrStack,
};
use gantrycd_inputs::project::{StackId, WORKSPACE_FILE};
use gantrycd_inputs::terragrunt::UnreadOutputs;
use gantrycd_language::eval::Location;

use super::breaks_reader::outputs::owner_finding;
use crate::fixes::output_fix::{edit_location, reader_fixes, suggest_name};
use crate::model::steps::{Add, Investigate, Step};
use crate::model::{Check, CheckScope, Finding, FindingNote, Severity, codes};

pub(crate) const CHECK: Check = Check {
    code: codes::MISSING_OUTPUT,
    page: include_str!("../../../../../docs/checks/missing-output.md"),
    severity: Severity::Warning,
    scope: CheckScope::Conflicts(check),
    fixes: reader_fixes,
};

fn check(snapshot: &Snapshot, conflicts: &[Conflict]) -> Vec<Finding> {
    let mut findings = Vec::new();
    for conflict in conflicts {
        if conflict.subject == ConflictSubject::UnfitOutputs {
            findings.extend(mismatched_output_findings(snapshot, conflict));
        }
        let Some(output) = conflict.missing_output() else {
            continue;
        };
        let claims = snapshot.claims_of(conflict);
        let owners = claims.states.owners(&output.state);
        // If several stacks write to this state, it may be enough for one of them to declare the
        // output.
        let mut all = owners.iter().map(|owner| &claims.facts(*owner).outputs);
        if !all.all(|outputs| outputs.seems_to_lack(&output.name)) {
            continue;
        }
        // If the consumers aren't harmed, for example because their states are empty, the finding
        // in the upstream stack is enough.
        let is_teardown = output.is_recorded && conflict.harm.is_none();
        if output.owner == owners[0] && !is_teardown && !is_reported_as_removed(snapshot, output) {
            findings.extend(reader_findings(snapshot, claims, conflict, output));
        }
        if let Some(line) = edit_location(snapshot, output)
            && !output.is_recorded
        {
            findings.push(owner_finding(&CHECK, snapshot, conflict, output, line));
        }
    }
    findings
}

/// Whether `breaks-reader` already reports that the change removes the output. If a hook could be
/// generating it, only the base revision shows that it was removed.
fn is_reported_as_removed(snapshot: &Snapshot, output: &MissingOutput) -> bool {
    former_objects(snapshot).iter().any(|former| {
        let mut consumers = former.consumers.iter();
        former.owner == output.owner
            && former.address == FormerAddress::Output(output.name.clone())
            && consumers.any(|it| it.uncertainty == Some(HarmUncertainty::GeneratedOutput))
    })
}

fn reader_findings(
    snapshot: &Snapshot,
    claims: &ClaimIndex,
    conflict: &Conflict,
    output: &MissingOutput,
) -> Vec<Finding> {
    let owner = output.owner;
    let name = &output.name;
    let quoted = quote(name);
    let title = if output.is_recorded {
        format!("The next apply of {owner} removes the output {quoted}")
    } else {
        capitalize(&format!("{owner} has no output named {quoted}"))
    };
    let timing = if claims.facts(owner).outputs.are_recorded && !output.is_recorded {
        String::new()
    } else {
        format!(" once {owner} is applied")
    };
    let step: Step = match suggest_name(snapshot, output) {
        Some(similar) => Investigate::SimilarOutput(similar.to_owned()).into(),
        None => Add::NewOutput {
            name: name.to_string(),
            owner,
        }
        .into(),
    };
    let locations = readers_by_location(snapshot, conflict, output).into_iter();
    let unread = claims.facts(owner).outputs.only_possible_source(name);
    let findings = locations.map(|(location, (is_required, readers))| {
        let names = join_first(1, readers.len(), readers.iter().map(|it| it.stack));
        let command = output.failing_command();
        let is_excluded = |reader: &RowOrStack| {
            let unit = snapshot.stacks.lazy(reader.stack).unit.as_ref();
            unit.is_some_and(|unit| unit.is_excluded)
        };
        let is_proven = match unread {
            None => true,
            Some(UnreadOutputs::Hook(_)) => false,
            // The reference may only be active in cases where the upstream stack uses the `source`
            // that wasn't read.
            Some(UnreadOutputs::Source(_)) => is_required && !readers.iter().all(is_excluded),
        };
        let mut finding = CHECK.finding(location.clone(), &title);
        if !is_proven {
            finding.limit_to(Certainty::Possible);
        }
        finding
            .with_label(format!(
                "this reference makes every {command} in {names} fail{timing}"
            ))
            .with_caveats(unread.map(|unread| describe_unread(owner, unread)))
            .with_step(step.clone())
            .with_conflict(snapshot, conflict, readers)
    });
    findings.collect()
}

/// Reports expressions that use an index, key or type which the upstream stack's outputs don't
/// provide.
fn mismatched_output_findings(
    snapshot: &Snapshot,
    conflict: &Conflict,
) -> impl Iterator<Item = Finding> {
    let owner = conflict.causes[0].stack;
    let mut locations = BTreeMap::<_, Vec<_>>::new();
    for consumer in conflict.consumers.iter() {
        if let Some(location) = &consumer.location {
            locations.entry(location).or_default().push(consumer.party);
        }
    }
    locations.into_iter().map(move |(location, readers)| {
        let names = join_first(1, readers.len(), readers.iter().map(|reader| reader.stack));
        CHECK
            .finding(
                location.clone(),
                format!("This expression doesn't match the outputs of {owner}"),
            )
            .with_label(format!(
                "the output doesn't have the index, key or type used here, so this fails in \
                 {names} even after {owner} is applied"
            ))
            .with_step(Add::OutputPart(owner))
            .with_conflict(snapshot, conflict, readers)
    })
}

fn describe_unread(owner: StackId, unread: &UnreadOutputs) -> FindingNote {
    match unread {
        UnreadOutputs::Hook(label) => format!(
            "the hook {} in {owner} may generate a file that declares this output; if it writes \
             no files, add it to `harmless_hooks` in {WORKSPACE_FILE}",
            quote(label)
        )
        .into(),
        UnreadOutputs::Source(condition) => {
            FindingNote::from(format!("this is only certain {condition}")).followed_by(format!(
                "Otherwise, {owner} uses a `source` that wasn't read"
            ))
        }
    }
}

/// Groups an output's consumers by the location of their reference, which stacks share if they use
/// the same module. The flag is `true` if any of them requires the output there unconditionally.
fn readers_by_location<'a>(
    snapshot: &'a Snapshot,
    conflict: &Conflict,
    output: &'a MissingOutput,
) -> BTreeMap<&'a Location, (bool, Vec<RowOrStack>)> {
    let mut readers = BTreeMap::new();
    let parties = conflict.consumers.iter().map(|consumer| consumer.party);
    for reader in parties.filter(|party| !party.stack.is_elsewhere()) {
        let reads = snapshot
            .stacks
            .plan(reader.stack)
            .reads_of_output(&output.state, &output.name);
        for read in reads.filter(|read| read.is_required || read.fails_if_enabled()) {
            let entry = readers.entry(&read.location);
            let (is_required, stacks) = entry.or_insert((false, Vec::new()));
            *is_required |= read.is_required;
            if stacks.last() != Some(&reader) {
                stacks.push(reader);
            }
        }
    }
    readers
}
