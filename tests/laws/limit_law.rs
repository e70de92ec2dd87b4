//! A limit never turns a warning into a clean pass: with any limit set very low, each case has its
//! warnings and errors, or names that limit.
//!
//! Limits hold for a whole process. So the test writes the cases once, and starts itself again for
//! each limit.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use gantrycd_analysis::{Snapshot, analyze};
use gantrycd_base::limits::{LOWERING_VARIABLE, Limit};
use gantrycd_checks::{self as checks, Finding, Severity};
use gantrycd_identity::IdentityRegistry;
use gantrycd_inputs::project::Workspace;
use gantrycd_views::setup::{Advisor, CoverageReport};
use serde::{Deserialize, Serialize};

use super::case::CASES;
use super::law::assert_law;

/// Has the path of a file with the lowered limits and the cases.
const TASK_VARIABLE: &str = "GANTRYCD_LIMIT_TASK";

/// The limits that get a run of their own. Their maximums let most plans end, so that the searches
/// after them meet the limit. Few cases reach any other limit, so those share one run with 0.
const RUNS: &[(Limit, usize)] = &[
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

#[derive(Serialize, Deserialize)]
struct Case {
    name: String,
    root: PathBuf,
    /// With the usual limits.
    failures: BTreeSet<String>,
}

fn check(root: &Path) -> (Snapshot, Vec<Finding>) {
    let snapshot = analyze(&mut Workspace::open(
        root,
        IdentityRegistry::built_in().into(),
    ));
    let findings = checks::run(&snapshot, &Default::default());
    (snapshot, findings)
}

/// The code and the stack of each finding that fails `check`.
fn list_failures(findings: &[Finding]) -> BTreeSet<String> {
    let failing = findings
        .iter()
        .filter(|it| it.severity >= Severity::Warning);
    failing
        .map(|it| format!("{} {}", it.code, it.stack_name().unwrap_or_default()))
        .collect()
}

/// Prints a line for each case that loses a finding.
fn run_task(task: &Path) {
    let (limits, cases): (Vec<Limit>, Vec<Case>) =
        serde_json::from_slice(&fs::read(task).unwrap()).unwrap();
    for case in cases {
        let (snapshot, findings) = check(&case.root);
        let lost = &case.failures - &list_failures(&findings);
        if lost.is_empty() {
            continue;
        }
        let mut report = String::from_iter(findings.iter().map(Finding::message));
        report.extend(CoverageReport::new(&Advisor::new(&snapshot)).messages());
        let is_named = limits.iter().any(|it| report.contains(&it.to_string()));
        let verdict = if is_named { "NAMED" } else { "SILENT" };
        println!("\n{} {verdict} {limits:?}: loses {lost:?}", case.name);
    }
}

#[test]
fn a_case_has_its_findings_or_names_the_limit() {
    if let Some(task) = env::var_os(TASK_VARIABLE) {
        return run_task(task.as_ref());
    }
    let workspaces = Vec::from_iter(
        CASES
            .iter()
            .map(|case| (case.name.clone(), case.write_without_plans())),
    );
    let mut cases = Vec::new();
    for (name, fixture) in &workspaces {
        let (name, root) = (
            name.clone(),
            fixture.path("").components().collect::<PathBuf>(),
        );
        let failures = list_failures(&check(&root).1);
        if !failures.is_empty() {
            cases.push(Case {
                name,
                root,
                failures,
            });
        }
    }
    let mut rare = BTreeMap::from(Limit::ALL.map(|limit| (limit, 0)));
    rare.retain(|limit, _| RUNS.iter().all(|(other, _)| other != limit));
    let (task, mut lines) = (tempfile::NamedTempFile::new().unwrap(), String::new());
    for lowered in RUNS.iter().map(|run| BTreeMap::from([*run])).chain([rare]) {
        let limits = Vec::from_iter(lowered.keys());
        fs::write(&task, serde_json::to_vec(&(limits, &cases)).unwrap()).unwrap();
        let output = Command::new(env::current_exe().unwrap())
            .args(["--nocapture", "a_case_has_its_findings_or_names_the_limit"])
            .env(TASK_VARIABLE, task.path())
            .env(LOWERING_VARIABLE, serde_json::to_string(&lowered).unwrap())
            .output()
            .unwrap();
        assert!(output.status.success(), "{lowered:?}: {output:?}");
        lines += &String::from_utf8_lossy(&output.stdout);
    }
    assert_law("limit", 50, |case| {
        let prefix = format!("{} ", case.name);
        let mut losses = lines
            .lines()
            .filter_map(|line| line.strip_prefix(&prefix))
            .peekable();
        losses.peek()?;
        Some(
            losses
                .filter(|line| line.starts_with("SILENT"))
                .map(str::to_owned)
                .collect(),
        )
    });
}
