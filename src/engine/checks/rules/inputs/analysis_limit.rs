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

use crate::base::limits::Limit;
use crate::engine::analysis::Snapshot;
use crate::engine::checks::allow::allow_fix;
use crate::engine::checks::{Check, CheckScope, Finding, Severity, StackFindings};
use crate::inputs::config::ConfigFile;
use crate::inputs::project::StackId;
use crate::language::eval::Location;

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

#[cfg(test)]
mod tests {
    use crate::base::limits::Limit;
    use crate::base::text::Source;
    use crate::engine::analysis::Analyzer;
    use crate::fixture::{Fixture, check};

    #[test]
    fn a_limit_in_an_installed_module_is_reported_at_its_call() {
        check(
            r#"
#- main.tf
module "m" {
^^^^^^^^^^ analysis-limit: 50,000 instances
  source = "example/m/aws"
}
#- terraform.tfstate
module.m.aws_vpc.v[0] id=x
#- .terraform/modules/modules.json
{"Modules": [{"Key": "m", "Source": "registry.terraform.io/example/m/aws", "Dir": ".terraform/modules/m"}]}
#- .terraform/modules/m/main.tf
resource "aws_vpc" "v" {
  count = 200000
}
"#,
        );
    }

    #[test]
    fn a_workflow_that_applies_a_stack_names_its_limit() {
        let large = format!("#- s0.sh\n# {}\n", "x".repeat(1 << 20));
        let chain = (0..20).map(|at| format!("#- s{at}.sh\n./s{}.sh\n", at + 1));
        let insertions = format!("echo {}", "${{ env.A }}".repeat(300));
        for (command, scripts, limit) in [
            ("./s0.sh", large, Limit::ScriptSize),
            ("./s0.sh", chain.collect(), Limit::ScriptDepth),
            (&insertions, String::new(), Limit::WorkflowText),
        ] {
            let mark = format!("^^^^^^^^ analysis-limit: {limit}\n");
            for (last_step, mark) in [("terraform apply", &*mark), ("echo", "")] {
                check(&format!(
                    "#- main.tf\nlocals {{}}\n{scripts}#- .github/workflows/w.yml\non: push\n{mark}\
                     env:\n  A: {}\njobs:\n  j:\n    steps:\n      - run: {command}\n      - run: {last_step}\n",
                    "a".repeat(4096)
                ));
            }
        }
    }

    /// The edited module alone is within the limit, and the results of the other one are reusable.
    #[test]
    fn an_edit_counts_the_instances_of_unchanged_modules() {
        let module =
            |count: usize| format!("resource \"aws_vpc\" \"v\" {{\n  count = {count}\n}}\n");
        let fixture = Fixture::new(&format!(
            "#- s/main.tf\nmodule \"a\" {{\n  source = \"../a\"\n}}\nmodule \"b\" {{\n  source = \"../b\"\n}}\n\
             #- s/terraform.tfstate\nmodule.a.aws_vpc.v[0] untaggable\nmodule.b.aws_vpc.v[0] untaggable\n\
             #- a/main.tf\n{}#- b/main.tf\n{}",
            module(30_000),
            module(1)
        ));
        let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
        for (count, expected) in [(1, None), (30_000, Some(Limit::Instances)), (2, None)] {
            workspace.open_document(&fixture.path("b/main.tf"), Source::new(&module(count)));
            let snapshot = analyzer.update(&mut workspace).0;
            let exceeded = snapshot.stacks[0].exceeded_limits();
            assert_eq!(exceeded.into_keys().next(), expected, "{count}");
        }
    }
}
