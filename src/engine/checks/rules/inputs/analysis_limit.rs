//! A stack is too large to analyze completely.
//!
//! gantrycd-ls limits the time and memory it spends on each stack. Anything beyond a limit is
//! treated as unknown, so findings may be missed. Resources in the state are still compared.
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
//! The finding names the limit that was exceeded:
//!
//! | limit | what is unknown beyond it |
//! |---|---|
//! | 150 levels of nesting | The argument, or the JSON or YAML file |
//! | 127 levels of nesting in `jsondecode` | The result |
//! | 500 levels of expressions and references | The value |
//! | 8 MiB in a file that a function reads | The result |
//! | 20,000 files and directories below a `fileset` | The result |
//! | 200,000 elements in one value | The value |
//! | 8 MiB of text in one value | The value |
//! | 1,000,000 steps in one expression | The rest of it |
//! | 2,000,000 steps in one stack | All remaining values |
//! | 64 MiB of text from the functions of one stack | All remaining values |
//! | 500,000 elements in all values of one stack | The remaining values |
//! | 50,000 instances in one stack | The remaining instances |
//! | 32 levels of module calls | Deeper modules |
//! | 10,000 module calls in one stack | The remaining modules |
//! | 10,000 loop elements in a block that reads outputs | The outputs that it reads |
//! | 256 runs in the matrix of a workflow job | The matrix values, without a note |
//! | 1 MiB that expressions insert into a workflow text | The remaining expressions, without a note |
//! | 1 MiB in a script of a workflow | Any variable, without a note |
//! | 200,000 files and directories below an `external` path | The remaining state files |
//! | 128 expressions behind an unknown argument | The objects that it refers to, without a note |
//! | 2 stacks that pass on the value of an output | The effect further downstream |
//! | 64 possible origins of a moved resource | The move |
//! | 256 pairs of stacks that lose and gain one type | A move with a new address and an unknown ID |
//! | 20,000 pairs of an old and a new resource | A move that no address or ID matches |
//! | 16 possible new keys of a moved resource | A move between `count` and `for_each` |
//! | 64 possible new addresses of a data source | Whether it reads the same object |
//!
//! Smaller limits produce no note, such as 64 KiB in a file that a function hashes or encodes,
//! 10,000 values in a state's outputs, and 48 levels in a state attribute.
//!
//! Split the stack or the change, [check a real plan](../guide/changes.md#check-a-real-plan), or
//! reduce the highlighted value:
//!
//! ```hcl
//! #- main.tf
//! resource "aws_s3_bucket" "shard" {
//!   count  = 100
//!   bucket = "shard-${count.index}"
//! }
//! ```

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_analysis::{Snapshot, truncated_searches};
use gantrycd_base::limits::Limit;
use gantrycd_base::text::{describe_stack, describe_stacks};
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;
use gantrycd_plan::GapReason;

use crate::fixes::allow_fix::allow_fix;
use crate::model::{Check, CheckScope, Finding, Severity, StackFindings, codes};

pub(crate) const CHECK: Check = Check {
    code: codes::ANALYSIS_LIMIT,
    page: include_str!("../../../../../docs/checks/analysis-limit.md"),
    severity: Severity::Information,
    scope: CheckScope::Several(&[
        CheckScope::Stack(check),
        CheckScope::Workspace(check_searches),
    ]),
    fixes: |snapshot, finding| {
        // Don't offer an `allow` comment at the backend block, where it would also hide any limit
        // that a later change exceeds.
        allow_fix(snapshot, finding, &finding.location)
            .filter(|_| !finding.lacks_block(snapshot))
            .into_iter()
            .collect::<Vec<_>>()
    },
};

fn check(snapshot: &Snapshot, stack: StackId, findings: &mut StackFindings) {
    let stack = snapshot.stacks.plan(stack);
    for (limit, location) in stack.exceeded_limits() {
        if limit.hides_values() {
            findings.report(limit_finding(
                cut_to_first_line(snapshot, location),
                &describe_stack(&stack.name),
                limit,
            ));
        }
    }
}

/// Reports the searches for breaking changes or moved objects that were truncated by a limit.
/// Stacks that hit the same limit at the same expression share a finding.
fn check_searches(snapshot: &Snapshot) -> Vec<Finding> {
    let mut groups = BTreeMap::<_, BTreeSet<StackId>>::new();
    for search in truncated_searches(snapshot)
        .0
        .iter()
        .filter(|search| search.limit.hides_values())
    {
        let of_plan = snapshot
            .stacks
            .lazy(search.stack)
            .outline
            .coverage
            .gaps
            .get(&GapReason::Limit);
        let is_reported =
            of_plan.is_some_and(|gap| gap.causes.contains(&*search.limit.to_string()));
        if search.is_for_move || !is_reported {
            let location = search
                .location
                .clone()
                .map(|it| snapshot.written_location(it));
            groups
                .entry((search.limit, location, search.is_for_move))
                .or_default()
                .insert(search.stack);
        }
    }
    let mut findings = Vec::new();
    for ((limit, location, is_for_move), stacks) in groups {
        let of_stack = || stacks.iter().find_map(|id| snapshot.target_location(*id));
        let Some(location) = location.or_else(of_stack) else {
            // There is nowhere to show a finding, but the coverage report still names the limit.
            continue;
        };
        let location = cut_to_first_line(snapshot, location);
        let mut finding = if is_for_move {
            move_finding(snapshot, location, &stacks, limit)
        } else {
            search_finding(location, &stacks, limit)
        };
        finding.parties = stacks.into_iter().map(Into::into).collect();
        findings.push(finding);
    }
    findings
}

fn search_finding(location: Location, stacks: &BTreeSet<StackId>, limit: Limit) -> Finding {
    let names = describe_stacks(stacks.iter());
    CHECK
        .finding(
            location,
            format!("The check for breaking changes in {names} is incomplete"),
        )
        .with_label(format!("it exceeds the limit of {limit}"))
        .with_note("an apply may break another stack without being reported")
        .with_help("check by hand which stacks use the objects and outputs that change")
}

fn move_finding(
    snapshot: &Snapshot,
    location: Location,
    stacks: &BTreeSet<StackId>,
    limit: Limit,
) -> Finding {
    let names = describe_stacks(stacks.iter());
    let finding = CHECK
        .finding(location, "The check for moved resources is incomplete")
        .with_label(format!("it exceeds the limit of {limit}"))
        .with_note(format!(
            "objects removed from {names} may be recreated by other stacks"
        ))
        .with_help("split the change into smaller ones");
    // `StackPairs` only means that stacks lose and gain resources of the same type, which is too
    // little evidence of a move to justify a warning.
    if limit != Limit::StackPairs
        && stacks
            .iter()
            .any(|id| snapshot.stacks.lazy(*id).outline.destroys_data)
    {
        return finding
            .with_severity(Severity::Warning)
            .with_note("the next apply destroys data that you may have meant to move");
    }
    finding
}

fn cut_to_first_line(snapshot: &Snapshot, mut location: Location) -> Location {
    if let Some(source) = snapshot.source(&location.path) {
        location.span = source.first_line(location.span);
    }
    location
}

fn limit_finding(location: Location, subject: &str, limit: Limit) -> Finding {
    CHECK
        .finding(
            location,
            format!("Part of {subject} is too large to analyze"),
        )
        .with_label(format!("this exceeds the limit of {limit}"))
        .with_note("everything beyond the limit is unknown, so findings may be missing")
        .with_help("make it smaller, or check the real plan with `check --plan`")
}
