//! The part of `missing-stack` that reports a Terragrunt unit which reads the outputs of a unit
//! that the stack file (`terragrunt.stack.hcl`) doesn't declare.
//!
//! ```hcl
//! # base/terragrunt.stack.hcl
//! unit "vpc" { path = "network" }
//!
//! # app/terragrunt.hcl
//! dependency "base" { config_path = "../base" }
//! inputs = { subnet = dependency.base.outputs.subnets.id }
//! ```
//!
//! When a dependency points to a stack file's directory, the name after `outputs` selects one of
//! its units. `base` has no unit called `subnets`, so applying `app` fails.

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{capitalize, describe_stack, quote};

use super::CHECK;
use crate::model::Finding;
use crate::model::steps::{Add, ConsumerUpdate};

pub(super) fn findings(snapshot: &Snapshot) -> Vec<Finding> {
    let mut findings = Vec::new();
    for stack in snapshot.stacks.iter_lazy() {
        let units = stack.unit.iter().filter(|unit| !unit.is_excluded);
        for (directory, name) in units.flat_map(|unit| &unit.absent_units) {
            let reader = stack.id;
            let owner = describe_stack(&snapshot.relative(directory));
            let title = format!(
                "{reader} reads the unit {}, which {owner} doesn't declare",
                quote(&name.text)
            );
            let mut finding = CHECK
                .finding(name.location.clone(), capitalize(&title))
                .with_label(
                    "the stack file has no `unit` block with this name, so every apply fails",
                )
                .with_step(Add::Update(vec![reader], ConsumerUpdate::UnitName));
            finding.parties.push(reader.into());
            findings.push(finding);
        }
    }
    findings
}
