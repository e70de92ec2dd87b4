//! Tests the `limit` invariant: hitting an analysis limit never turns a warning into a clean pass.
//! Limits cap the work spent on a workspace, such as how deeply module calls are followed. With any
//! limit set very low, a case must either keep its warnings and errors or report that limit. For
//! example, if a duplicate is missed because no module calls may be followed, the output must
//! mention the limit on module calls.
//!
//! Limits apply to the whole process, so the test binary starts itself again for each set of
//! lowered limits.
//!
//! The invariant runs on each *case* (a test workspace in `tests/data/cases`), and returns that
//! case's violations, or `None` if it doesn't apply.

use std::collections::{BTreeMap, BTreeSet};
use std::env;
use std::path::{Path, PathBuf};
use std::process::Command;

use gantrycd_analysis::{Snapshot, analyze};
use gantrycd_base::limits::{Limit, TEST_LIMITS_ENV_VAR};
use gantrycd_checks::{self as checks, Finding, Severity};
use gantrycd_identity::IdentityRegistry;
use gantrycd_inputs::project::Workspace;
use gantrycd_support::tools;
use gantrycd_views::setup::{Advisor, CoverageReport};
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::case_run::CaseRun;
use super::law::Violations;

/// If this environment variable is set, the binary calls [`print_child_report`] for the workspace
/// at that path instead of running tests.
pub const ROOT_VARIABLE: &str = "GANTRYCD_LIMIT_ROOT";

/// The limits that are lowered one at a time, with their lowered values. Some stay above 0 so that
/// most stacks can still be evaluated, and the limit is only hit by a later stage of the analysis.
const LOWERED_LIMITS: &[(Limit, usize)] = &[
    (Limit::Nesting, 1),
    (Limit::EvaluationDepth, 3),
    (Limit::ValueSize, 2),
    (Limit::TextLength, 12),
    (Limit::ExpressionSteps, 8),
    (Limit::StackSteps, 20),
    (Limit::ProducedText, 0),
    (Limit::KeptValues, 0),
    (Limit::Instances, 0),
    (Limit::ModuleDepth, 0),
    (Limit::ModuleCalls, 1),
    (Limit::SourceSteps, 0),
    (Limit::MoveOrigins, 0),
];

/// What the child process reports back, as JSON.
#[derive(Serialize, Deserialize)]
struct ChildReport {
    /// Each error and warning, as `CODE STACK`.
    failures: BTreeSet<String>,
    /// The limits mentioned in a finding, or in the list of what wasn't checked.
    named_limits: Vec<Limit>,
}

pub fn limit_that_hides_a_finding_is_reported(case: &CaseRun) -> Violations {
    let fixture = case.write_without_plans();
    // Collecting the components drops the trailing slash.
    let root: PathBuf = fixture.path("").components().collect();
    let (_, findings) = check(&root);
    let failures = list_failures(&findings);
    if failures.is_empty() {
        return None;
    }
    let mut has_lost_findings = false;
    let mut violations = Vec::new();
    for lowered in list_runs() {
        let child_report = check_with_limits(&root, &lowered);
        let lost = &failures - &child_report.failures;
        if lost.is_empty() {
            continue;
        }
        has_lost_findings = true;
        if !lowered
            .keys()
            .any(|it| child_report.named_limits.contains(it))
        {
            violations.push(format!("{lowered:?} silently loses {lost:?}"));
        }
    }
    // The law only applies if some limit actually cost the case a finding.
    has_lost_findings.then_some(violations)
}

/// Analyzes the workspace at `root` in this process, and returns the analysis and its findings.
fn check(root: &Path) -> (Snapshot, Vec<Finding>) {
    let snapshot = analyze(&mut Workspace::open(
        root,
        IdentityRegistry::built_in().into(),
    ));
    let findings = checks::run(&snapshot, &Default::default());
    (snapshot, findings)
}

/// Lists each error and warning as `CODE STACK`.
fn list_failures(findings: &[Finding]) -> BTreeSet<String> {
    let failing = findings
        .iter()
        .filter(|it| it.severity >= Severity::Warning);
    failing
        .map(|it| format!("{} {}", it.code, it.stack_name().unwrap_or_default()))
        .collect()
}

/// Checks the workspace at `root` and prints a [`ChildReport`]. This runs in the child process.
pub fn print_child_report(root: &Path) {
    let (snapshot, findings) = check(root);
    let failures = list_failures(&findings);
    let mut output: String = findings.iter().map(Finding::message).collect();
    output.extend(CoverageReport::new(&Advisor::new(&snapshot)).messages());
    let mut named_limits = Limit::ALL.to_vec();
    named_limits.retain(|limit| output.contains(&limit.to_string()));
    let child_report = ChildReport {
        failures,
        named_limits,
    };
    println!("{}", json!(child_report));
}

/// Checks the workspace at `root` in a child process with lowered limits.
fn check_with_limits(root: &Path, lowered: &BTreeMap<Limit, usize>) -> ChildReport {
    let mut command = Command::new(env::current_exe().unwrap());
    command.env(ROOT_VARIABLE, root);
    command.env(TEST_LIMITS_ENV_VAR, json!(lowered).to_string());
    serde_json::from_str(&tools::run(&mut command)).unwrap()
}

/// Lists the limits to lower in each child process. Few cases reach a limit that isn't in
/// [`LOWERED_LIMITS`], so those are all set to 0 in one shared run.
fn list_runs() -> impl Iterator<Item = BTreeMap<Limit, usize>> {
    let mut rare = BTreeMap::from(Limit::ALL.map(|limit| (limit, 0)));
    rare.retain(|limit, _| LOWERED_LIMITS.iter().all(|(other, _)| other != limit));
    LOWERED_LIMITS
        .iter()
        .map(|run| BTreeMap::from([*run]))
        .chain([rare])
}
