//! A stack is beyond a limit of the analysis.
//!
//! gantrycd-ls [limits](../reference/limits.md) the time and the memory for one stack. Values
//! beyond a limit are unknown, so findings that depend on them are missing. The resources in the
//! state are still compared.
//!
//! Make the marked value smaller, split the stack, or
//! [check its real plan](../guide/next-apply.md#check-a-real-plan).
//!
//! # Example
//!
//! ```hcl
//! #- main.tf
//! resource "aws_s3_bucket" "shard" {
//! ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ analysis-limit: 50,000 instances in one stack
//!   count  = 1000000
//!   bucket = "shard-${count.index}"
//! }
//! #- terraform.tfstate
//! aws_s3_bucket.shard[0] arn=arn:aws:s3:::shard-0
//! ```
//!
//! # Fixed
//!
//! ```hcl
//! #- main.tf
//! resource "aws_s3_bucket" "shard" {
//!   count  = 100
//!   bucket = "shard-${count.index}"
//! }
//! ```

use gantrycd_analysis::Snapshot;
use gantrycd_base::limits::Limit;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;

use crate::allow::allow_fix;
use crate::{Check, CheckScope, Finding, Severity, StackFindings};

pub(crate) const CHECK: Check = Check {
    code: "analysis-limit",
    page: include_str!("../../../../../docs/checks/analysis-limit.md"),
    severity: Severity::Information,
    scope: CheckScope::StackOrFile(check, check_workflow),
    fixes: |snapshot, finding| Vec::from_iter(allow_fix(snapshot, finding)),
};

fn check(snapshot: &Snapshot, stack: StackId, findings: &mut StackFindings) {
    let stack = &snapshot.stacks[stack];
    for (limit, mut location) in stack.exceeded_limits() {
        if let Some(source) = snapshot.source(&location.path) {
            location.span = source.first_line(location.span);
        }
        findings.report(limit_finding(location, &stack.name, limit));
    }
}

/// Reports a limit that a workflow exceeds, but only if the workflow applies a stack.
fn check_workflow(snapshot: &Snapshot, file: &ConfigFile) -> Vec<Finding> {
    let repository = snapshot.github().of_file(&file.path);
    let workflow = repository.and_then(|it| it.workflows.get(&file.path));
    let workflow = workflow.filter(|it| !it.applies.is_empty());
    // Findings at one location are merged, so only the first limit is reported.
    let limit = workflow.and_then(|it| it.exceeded_limits.first());
    Vec::from_iter(limit.map(|it| limit_finding(super::first_line(file), "this workflow", *it)))
}

fn limit_finding(location: Location, subject: &str, limit: Limit) -> Finding {
    CHECK
        .finding(
            location,
            format!("A part of {subject} is too large to be analysed"),
        )
        .with_label(format!("this exceeds the limit of {limit}"))
        .with_note("everything beyond the limit is unknown, so findings may be missing")
        .with_help("make it smaller, or check the real plan with `check --plan`")
}
