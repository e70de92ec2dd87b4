//! Tests three invariants about the results of `check`:
//!
//! - `editor`: the editor shows every finding.
//! - `three-lines`: each diagnostic in the editor is short.
//! - `stored`: the results don't depend on where the state is stored.
//!
//! For example, `stored` requires that a duplicate found in two `terraform.tfstate` files is
//! reported in the same way after `gantrycd-ls import-state` has replaced them with cached state.
//!
//! An invariant runs on each *case* (a test workspace in `tests/data/cases`), and returns that
//! case's violations, or `None` if it doesn't apply.

use std::fs;

use gantrycd_analysis::Snapshot;
use gantrycd_checks::{Check, CheckRunner, EditorProblems, Finding, Medium};
use gantrycd_fetch::import_state;
use gantrycd_inputs::settings::Settings;
use gantrycd_support::fixture::show_file;

use super::case_run::CaseRun;
use super::editor_view::list_problems;
use super::law::Violations;
use super::verdict::list_gaps;

/// Whether the editor shows a finding in a source file, either on its own or grouped with others
/// into one *problem*.
fn is_shown(snapshot: &Snapshot, findings: &CheckRunner, finding: &Finding) -> bool {
    let check = Check::by_code(finding.code).unwrap();
    // Some checks have a lower default severity in the editor.
    let severity = finding.severity.min(check.severity_in_editor());
    let editor = EditorProblems::new(snapshot, findings.by_file().clone());
    list_problems(&editor).any(|problem| {
        snapshot.source(&problem.location.path).is_some()
            && problem.severity >= severity
            && problem.findings().any(|it| it == finding)
    })
}

/// `editor`: every finding of `check` appears in a source file in the editor, even if `check`
/// reports it in a state file.
pub fn editor_shows_every_finding_in_a_source_file(case: &CaseRun) -> Violations {
    let (mut count, mut missing) = (0, Vec::new());
    let fixture = case.write_without_plans();
    let snapshot = fixture.snapshot();
    let in_editor = CheckRunner::new(&snapshot, &Settings::default());
    for finding in in_editor.by_file().all() {
        // There must be some text to underline: the finding's own file, or else the backend block
        // of a responsible stack. A finding without either, as in a stack without code, is exempt.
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

/// `three-lines`: a diagnostic has a title and a cause, plus a third line if there is help. That
/// still holds after adding a *caveat*, a note on why the finding may be wrong.
///
/// The caveat goes at the end of the second line. Only one is shown, so a message that already has
/// a caveat stays unchanged.
pub fn diagnostic_fits_in_three_lines_even_with_a_caveat(case: &CaseRun) -> Violations {
    /// Fits in VS Code's hover, which shows 13 rows of 85 characters on a laptop.
    const MAX_CHARACTERS: usize = 600;
    const CAVEAT: &str = "this assumes that revision `main` is deployed";
    let fixture = case.write_without_plans();
    let snapshot = fixture.snapshot();
    let findings = CheckRunner::new(&snapshot, &Settings::default());
    let (mut count, mut malformed) = (0, Vec::new());
    for (path, _) in findings.by_file().files() {
        for mut finding in show_file(&findings, path).problems {
            let before = finding
                .text
                .diagnostic_lines(&Default::default(), Medium::Editor);
            finding.text.add_caveat(CAVEAT);
            let lines = finding
                .text
                .diagnostic_lines(&Default::default(), Medium::Editor);
            let message = lines.join("\n");
            let expected_lines = if finding.text.help.is_some() { 3 } else { 2 };
            let is_well_formed = message.lines().count() == expected_lines
                && message.len() <= MAX_CHARACTERS
                && (lines[1].ends_with(CAVEAT) || lines == before);
            count += 1;
            malformed.extend((!is_well_formed).then_some(message));
        }
    }
    (count > 0).then_some(malformed)
}

/// Describes each coverage gap (something that couldn't be checked), and each finding with its
/// position. State files are all called `a state`, because their paths depend on how the state is
/// stored.
fn describe_results(snapshot: &Snapshot) -> Vec<String> {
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
    // Ignore `old-state` gaps, which are expected to differ: a local state file next to a remote
    // backend is a leftover, whereas freshly imported state is current.
    lines.retain(|line| !line.starts_with("old-state"));
    lines.sort();
    lines
}

/// Imports the `terraform.tfstate` of each stack that has a root module, as `import-state` does,
/// and deletes the original. Returns the number of files replaced.
fn import_states(snapshot: &Snapshot) -> usize {
    let mut imported_files = Vec::new();
    for stack in snapshot
        .stacks
        .iter_lazy()
        .filter(|it| it.module().is_some())
    {
        let path = stack.local_state().map(|state| &*state.path);
        if let Some(path) = path.filter(|path| path.ends_with("terraform.tfstate")) {
            let force = true;
            let result = import_state(snapshot, &[stack.id.name().into()], Some(path), force);
            assert!(result.is_ok(), "importing the state of {} failed", stack.id);
            imported_files.push(path);
        }
    }
    // Two stacks can share a file.
    imported_files.sort();
    imported_files.dedup();
    for path in &imported_files {
        fs::remove_file(path).unwrap();
    }
    imported_files.len()
}

/// `stored`: the results are the same whether state is read from a local `terraform.tfstate`, from
/// the analysis cache that an earlier run filled, or from a copy imported into `.gantrycd/state`.
pub fn results_do_not_depend_on_where_state_is_stored(case: &CaseRun) -> Violations {
    let fixture = case.cacheable_fixture();
    let snapshot = fixture.snapshot();
    let local = describe_results(&snapshot);
    // The second run reads the analysis cache that the first one filled.
    let second_run = fixture.run_twice(describe_results);
    let imported_count = import_states(&snapshot);
    let imported = describe_results(&fixture.snapshot());
    let mut differences = Vec::new();
    for (kind, results) in [("second run", second_run), ("imported", imported)] {
        if results != local {
            differences.push(format!("local {local:?}, {kind} {results:?}"));
        }
    }
    (imported_count > 0 || !differences.is_empty()).then_some(differences)
}
