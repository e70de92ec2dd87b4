//! A stack reads an output that the other stack does not declare.
//!
//! `validate` accepts such a reference, but the reader's plan fails. The check needs no state. It
//! follows `terraform_remote_state` and `tfe_outputs` through locals, indexes, loops and modules.
//! It also checks the outputs of Terragrunt's `dependency` blocks.
//!
//! If the owner's state still has the output, the owner also gets the error `breaks-reader`.
//! Otherwise an editor shows this warning at the line where you have just removed the output, too.
//!
//! Only a certain failure is reported. There is no finding:
//!
//! - inside `try` or `can`, for `lookup` with a default, or if `defaults` may have the name
//! - in a branch, loop or block that Terraform skips, or may skip because a value is unknown
//! - in a provisioner, an `import` block or an unused `provider` block
//! - if a file of the owner cannot be read, or if it is a Terragrunt unit with unknown files
//!
//! A declared output counts as present, even if its value is null or `nonsensitive_values` hides it.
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
//! ```hcl
//! #- web/groups.tf
//! resource "aws_security_group" "web" {
//!   vpc_id = data.terraform_remote_state.network.outputs.vpc_id
//! }
//! ```

use std::collections::BTreeMap;

use crate::engine::analysis::Snapshot;
use crate::engine::checks::elsewhere::ProblemOrigin;
use crate::engine::checks::fixes::output_fix::{
    edit_location, output_address, reader_fixes, suggest_name,
};
use crate::engine::checks::{Check, CheckScope, Finding, Severity};
use crate::engine::claims::{ClaimIndex, IndexSubject, MissingOutput, SharedKey};
use crate::inputs::project::{StackId, StateAddress};
use crate::language::eval::Location;

use super::breaks_reader::outputs::{name_stacks, owner_finding};

pub(crate) const CHECK: Check = Check {
    code: "missing-output",
    page: include_str!("../../../../../docs/checks/missing-output.md"),
    severity: Severity::Warning,
    scope: CheckScope::Shared(check),
    fixes: reader_fixes,
};

fn check(snapshot: &Snapshot, key: &SharedKey) -> Vec<Finding> {
    let SharedKey::State(state) = key else {
        return Vec::new();
    };
    let indexes = snapshot.claim_indexes();
    let findings = indexes.flat_map(|claims| check_state(snapshot, claims, state));
    findings.collect()
}

fn check_state(snapshot: &Snapshot, claims: &ClaimIndex, state: &StateAddress) -> Vec<Finding> {
    let owners = claims.states.owners(state);
    let mut findings = Vec::new();
    for output in &claims.missing_outputs(state) {
        // If several directories write the state, one declaration may be enough.
        if !owners
            .iter()
            .all(|owner| claims.facts(*owner).outputs.will_lack(output.name))
        {
            continue;
        }
        if output.owner == owners[0] {
            findings.extend(reader_findings(snapshot, claims, output));
        }
        if output.harm.is_none()
            && let Some(line) = edit_location(snapshot, output)
        {
            findings.push(owner_finding(&CHECK, snapshot, output, line));
        }
    }
    findings
}

fn reader_findings(
    snapshot: &Snapshot,
    claims: &ClaimIndex,
    output: &MissingOutput,
) -> Vec<Finding> {
    let (owner, name) = (output.owner, output.name);
    let title = match output.harm {
        Some(_) => format!("The next apply of {owner} removes the output {name}"),
        None => format!("{owner} declares no output {name}"),
    };
    let outputs = &claims.facts(output.owner).outputs;
    let timing = if outputs.are_recorded && output.harm.is_none() {
        String::new()
    } else {
        format!(" once {owner} is applied")
    };
    let help = match suggest_name(snapshot, output) {
        Some(similar) => format!("did you mean {similar}?"),
        None => format!("declare the output in {owner}, or read another one"),
    };
    let state = IndexSubject::state(output.state);
    let backend = state.and_then(|state| snapshot.use_elsewhere(owner, &state));
    let locations = readers_by_location(snapshot, output).into_iter();
    let findings = locations.map(|(location, readers)| Finding {
        stack: Some(snapshot.stacks[readers[0]].name.clone()),
        address: Some(output_address(output)),
        ..CHECK
            .finding(location.clone(), &title)
            .with_label(format!(
                "each {} of {} fails here{timing}",
                output.failing_command(),
                name_stacks(&readers)
            ))
            .with_help(&help)
            .with_rows_elsewhere(snapshot, backend, ProblemOrigin::Planned)
    });
    findings.collect()
}

/// Stacks that share a module read the output at the same location.
fn readers_by_location<'a>(
    snapshot: &'a Snapshot,
    output: &'a MissingOutput,
) -> BTreeMap<&'a Location, Vec<StackId>> {
    let mut readers: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for &reader in output.readers.iter().filter(|id| !id.is_elsewhere()) {
        let reads = snapshot.stacks[reader].reads_of_output(output.state, output.name);
        for read in reads.filter(|read| read.is_required) {
            let stacks = readers.entry(&read.location).or_default();
            if stacks.last() != Some(&reader) {
                stacks.push(reader);
            }
        }
    }
    readers
}

#[cfg(test)]
mod tests;
