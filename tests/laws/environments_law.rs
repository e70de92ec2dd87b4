//! Tests the `environments` invariant: a stack loses the same data whether or not `gantrycd.hcl`
//! declares its environments.
//!
//! It applies to each *case* (a test workspace in `tests/data/cases`) whose description says what
//! the declared environments lose. `tests/data/cases/README.md` has the syntax.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use gantrycd_analysis::{ChangeReach, EditEffect, list_losing_environments};
use gantrycd_checks::{Finding, ReportProblems, Severity};
use gantrycd_identity::Address;

use crate::case::Case;
use crate::case_run::CaseRun;
use crate::edit::{Edit, ReviewedEdit};
use crate::editor_view::list_problems;
use crate::law::Violations;

/// The environments that lose each resource block or module call.
type Losses = BTreeMap<String, BTreeSet<String>>;

/// Defaults are only trusted if the backend is complete.
const COMPLETE_BACKEND: &str = r#"terraform {
  backend "s3" {
    bucket = "states"
    key    = "app.tfstate"
    region = "eu-west-1"
  }
}
"#;

const PARTIAL_BACKEND: &str = "terraform {\n  backend \"s3\" {}\n}\n";

pub fn undeclared_environments_lose_the_same_data(case: &CaseRun) -> Violations {
    let expected = read_losses(case, "LOSES ")?;
    let mut violations = Vec::new();
    let declared = list_losses(&review(case, COMPLETE_BACKEND, true));
    if declared != expected {
        violations.push(format!("the declared environments lose {declared:?}"));
    }
    let is_unproven = read_lines(case, "WITHOUT SETTINGS ").any(|it| it == "may lose data");
    let expected = match read_losses(case, "WITHOUT SETTINGS loses ") {
        Some(assumed) => assumed,
        None if is_unproven => Losses::new(),
        None => expected,
    };
    for (kind, backend) in [("complete", COMPLETE_BACKEND), ("partial", PARTIAL_BACKEND)] {
        let reviewed = review(case, backend, false);
        let mut add = |violation| violations.push(format!("with a {kind} backend, {violation}"));
        let found = list_losses(&reviewed);
        if found != expected {
            add(format!("the check reports {found:?}"));
        }
        if may_lose_data(&reviewed) != is_unproven {
            add(format!(
                "the \"may lose data\" line is shown: {}",
                !is_unproven
            ));
        }
        let lines = BTreeSet::from_iter(read_lines(case, "SHOWN AT ").map(str::to_owned));
        for (surface, shown) in locate_losses(&reviewed) {
            if !lines.is_empty() && shown != lines || shown.is_empty() != expected.is_empty() {
                add(format!("the {surface} shows the loss at {shown:?}"));
            }
        }
    }
    Some(violations)
}

fn read_lines<'a>(case: &'a Case, prefix: &'a str) -> impl Iterator<Item = &'a str> {
    let lines = case.description.lines();
    lines.filter_map(move |line| line.strip_prefix(prefix))
}

/// Parses the lines of the form `PREFIX ADDRESS in NAME NAME`, or returns `None` if there are none.
fn read_losses(case: &Case, prefix: &str) -> Option<Losses> {
    read_lines(case, prefix).next()?;
    let lines = read_lines(case, prefix).filter(|it| *it != "nothing");
    let losses = lines.map(|line| {
        let (address, names) = line.split_once(" in ").unwrap_or((line, ""));
        let names = names.split_whitespace().map(str::to_owned);
        (address.to_owned(), names.collect())
    });
    Some(losses.collect())
}

/// Reviews the case's edit, in which the first file is that of the stack.
fn review(case: &Case, backend: &str, has_settings: bool) -> ReviewedEdit {
    let edit = Edit::as_written(case);
    let first = case.files.lines().next().unwrap().trim_start_matches("#- ");
    fs::write(
        edit.fixture.path(first).with_file_name("backend.tf"),
        backend,
    )
    .unwrap();
    if !has_settings {
        fs::remove_file(edit.fixture.path("gantrycd.hcl")).unwrap();
    }
    ReviewedEdit::new(edit)
}

fn is_failing_loss(finding: &Finding) -> bool {
    finding.is_data_loss() && finding.severity >= Severity::Warning
}

/// An environment is either a stack such as `app@prod`, or one that the comparison has found.
fn list_losses(reviewed: &ReviewedEdit) -> Losses {
    let findings = reviewed
        .new_findings
        .iter()
        .filter(|it| is_failing_loss(it));
    let mut losses = Losses::new();
    for loss in findings.flat_map(|it| &it.losses) {
        let block = Address::parse(&loss.address).map(|it| it.without_keys().to_string());
        let call = || loss.address.split('[').next().unwrap().to_owned();
        let names = losses.entry(block.unwrap_or_else(call)).or_default();
        match loss.stack.name().split_once('@') {
            Some((_, name)) => _ = names.insert(name.to_owned()),
            None => {
                let found = list_losing_environments(&reviewed.check_since.snapshot, loss);
                names.extend(found.iter().map(|it| it.name().to_owned()));
            }
        }
    }
    losses
}

fn may_lose_data(reviewed: &ReviewedEdit) -> bool {
    let reach = ChangeReach::find(&reviewed.check_since.snapshot).unwrap();
    let effects = [
        EditEffect::MayDeleteData,
        EditEffect::MayLoseData,
        EditEffect::MayReachData,
    ];
    !reach.files_reaching_data.is_empty()
        || (reach.unchecked.iter()).any(|it| effects.contains(&it.effect))
}

/// Lists the lines, as `PATH:LINE`, at which the report and the editor show a loss.
fn locate_losses(reviewed: &ReviewedEdit) -> [(&str, BTreeSet<String>); 2] {
    let snapshot = &reviewed.check_since.snapshot;
    let in_report = ReportProblems::new(snapshot, &reviewed.new_findings).list();
    let in_editor = list_problems(&reviewed.editor).filter(|it| it.severity > Severity::Hint);
    [("report", in_report), ("editor", in_editor.collect())].map(|(surface, problems)| {
        let losses = problems
            .iter()
            .filter(|it| it.findings().any(is_failing_loss));
        let lines = losses.map(|it| snapshot.describe_line(&it.location));
        (surface, lines.collect())
    })
}
