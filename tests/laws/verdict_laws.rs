//! Tests the invariants that a case's results don't depend on where its state comes from, and that
//! the editor shows them completely and concisely.

use std::fs;

use gantrycd_analysis::Snapshot;
use gantrycd_checks::{Check, CheckRunner, EditorProblems, Finding};
use gantrycd_fetch::import_state;
use gantrycd_inputs::settings::Settings;
use gantrycd_support::fixture::show_file;

use super::case_run::CaseRun;
use super::editor_view::list_problems;
use super::law::Violations;
use super::verdict::list_gaps;

/// Whether the editor shows a finding, alone or in the problem summary on its line.
fn is_shown(snapshot: &Snapshot, findings: &CheckRunner, finding: &Finding) -> bool {
    let check = Check::by_code(finding.code).unwrap();
    let severity = finding.severity.min(check.severity_in_editor());
    let editor = EditorProblems::new(snapshot, findings.by_file().clone());
    list_problems(&editor).any(|problem| {
        snapshot.source(&problem.location.path).is_some()
            && problem.severity >= severity
            && problem.findings().any(|it| it == finding)
    })
}

pub fn the_editor_shows_each_finding_of_check_in_a_source_file(case: &CaseRun) -> Violations {
    let (mut count, mut missing) = (0, Vec::new());
    let fixture = case.write_without_plans();
    let snapshot = fixture.snapshot();
    let in_editor = CheckRunner::new(&snapshot, &Settings::default());
    for finding in in_editor.by_file().all() {
        // A stack without code and an unreadable file have no text to underline.
        let mut stacks = finding.responsible_stacks();
        let has_text = snapshot.source(&finding.location.path).is_some()
            || stacks.any(|id| snapshot.stacks.lazy(id).backend_location().is_some());
        count += usize::from(has_text);
        if has_text && !is_shown(&snapshot, &in_editor, finding) {
            missing.push(finding.message());
        }
    }
    (count > 0).then_some(missing)
}

pub fn a_diagnostic_has_three_lines_and_keeps_its_caveat(case: &CaseRun) -> Violations {
    /// The hover of VS Code on a laptop shows 13 rows of 85 characters.
    const MAX_CHARACTERS: usize = 600;
    const CAVEAT: &str = "this assumes that revision `main` is deployed";
    let fixture = case.write_without_plans();
    let snapshot = fixture.snapshot();
    let findings = CheckRunner::new(&snapshot, &Settings::default());
    let (mut count, mut wrong) = (0, Vec::new());
    for (path, _) in findings.by_file().files() {
        for mut finding in show_file(&findings, path).problems {
            let before = finding.text.diagnostic_lines(&Default::default());
            finding.text.add_caveat(CAVEAT);
            let lines = finding.text.diagnostic_lines(&Default::default());
            let message = lines.join("\n");
            let is_right = message.lines().count() == 2 + usize::from(finding.text.help.is_some())
                && message.len() <= MAX_CHARACTERS
                && (lines[1].ends_with(CAVEAT) || lines == before);
            count += 1;
            wrong.extend((!is_right).then_some(message));
        }
    }
    (count > 0).then_some(wrong)
}

/// The findings in each file with one of their places, and the gaps.
fn describe_verdict(snapshot: &Snapshot) -> Vec<String> {
    let mut lines = Vec::from_iter(list_gaps(snapshot).into_iter().map(|(gap, _)| gap));
    for (path, findings) in CheckRunner::new(snapshot, &Settings::default())
        .by_file()
        .files()
    {
        let file = snapshot
            .source(path)
            .map_or("a state".into(), |_| snapshot.relative(path));
        lines.extend(findings.iter().map(|finding| {
            let (start, severity) = (finding.location.span.start, finding.severity.as_str());
            format!("{file}@{start} {severity} {}", finding.text.title)
        }));
    }
    // A state file beside a remote backend is a leftover, but a stored state is current.
    lines.retain(|line| !line.starts_with("old-state"));
    lines.sort();
    lines
}

/// Replaces the state files of stacks with code by stored copies. Returns their number.
fn store_states(snapshot: &Snapshot) -> usize {
    let mut stored = Vec::new();
    for stack in snapshot
        .stacks
        .iter_lazy()
        .filter(|it| it.module().is_some())
    {
        let path = stack.local_state().map(|state| &*state.path);
        if let Some(path) = path.filter(|path| path.ends_with("terraform.tfstate")) {
            let result = import_state(snapshot, &[stack.id.name().into()], Some(path), true);
            assert!(result.is_ok(), "{} is not stored", stack.id);
            stored.push(path);
        }
    }
    // Two stacks can share a file.
    stored.sort();
    stored.dedup();
    for path in &stored {
        fs::remove_file(path).unwrap();
    }
    stored.len()
}

pub fn local_stored_and_cached_states_give_one_verdict(case: &CaseRun) -> Violations {
    let fixture = case.cacheable_fixture();
    let snapshot = fixture.snapshot();
    let local = describe_verdict(&snapshot);
    let cached = fixture.run_twice(describe_verdict);
    let count = store_states(&snapshot);
    let stored = describe_verdict(&fixture.snapshot());
    let mut differences = Vec::new();
    for (kind, verdict) in [("cached", cached), ("stored", stored)] {
        if verdict != local {
            differences.push(format!("local {local:?}, {kind} {verdict:?}"));
        }
    }
    (count > 0 || !differences.is_empty()).then_some(differences)
}
