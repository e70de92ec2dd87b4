//! `check --format junit`, which renders findings as a JUnit XML report for CI dashboards.
//!
//! Each file is a test suite and each finding is a test case. A case is named after the finding's
//! code and resource address but not its line, so that it keeps its history when the block moves.
//! Findings that don't fail the check become passing cases, with the message in their output.
//!
//! A clean run produces one passing case, because dashboards treat an empty report as missing.

use std::collections::HashMap;

use gantrycd_checks::{Anchor, Finding, Severity};
use quick_junit::{NonSuccessKind, TestCase, TestCaseStatus, TestSuite};

use super::report::CheckReport;
use super::repository_paths::RepositoryPaths;

/// Renders the report. A finding is a failure if its severity is `failing` or higher, unless
/// `may_fail_check` is false, as it is by default for `branch-behind`.
///
/// # Errors
/// Fails if the report can't be serialized as XML.
pub(super) fn render(checked: &CheckReport, failing: Severity) -> Result<String, String> {
    let paths = RepositoryPaths::new(checked.snapshot);
    let mut report = quick_junit::Report::new("gantrycd-ls");
    let anchors = checked.findings.iter().map(|it| checked.anchors.anchor(it));
    let mut anchors: Vec<_> = anchors.collect();
    anchors.sort_by(|a, b| a.location.path.cmp(&b.location.path));
    for anchors in anchors.chunk_by(|a, b| a.location.path == b.location.path) {
        let path = replace_controls(&paths.path(&anchors[0].location));
        let mut suite = TestSuite::new(&path);
        let mut names = HashMap::new();
        for shown in anchors {
            let name = unique_name(shown.finding, &mut names);
            let mut case = test_case(&paths, shown, name, failing);
            case.set_classname(&path);
            case.extra.insert("file".into(), path.as_str().into());
            suite.add_test_case(case);
        }
        report.add_test_suite(suite);
    }
    if checked.findings.is_empty() {
        let mut suite = TestSuite::new("gantrycd-ls");
        let mut case = TestCase::new("check", TestCaseStatus::success());
        case.set_classname("gantrycd-ls");
        suite.add_test_case(case);
        report.add_test_suite(suite);
    }
    let coverage = &checked.summary.coverage;
    let lines: Vec<_> = [format!("Compared {}", coverage.share())]
        .into_iter()
        .chain(coverage.summary_lines())
        .collect();
    report.test_suites[0].set_system_out(replace_controls(&lines.join("\n")));
    report.to_string().map_err(|it| it.to_string())
}

/// Returns the test case name for `finding`. Repeated names are numbered, because dashboards drop
/// duplicates.
fn unique_name(finding: &Finding, seen: &mut HashMap<String, usize>) -> String {
    let mut name = finding.code.to_owned();
    if let Some(address) = &finding.address {
        name += &format!(" {address}");
    }
    let count = seen.entry(name.clone()).or_default();
    *count += 1;
    match *count {
        1 => name,
        n => format!("{name} ({n})"),
    }
}

fn test_case(paths: &RepositoryPaths, shown: &Anchor, name: String, failing: Severity) -> TestCase {
    let (finding, text) = (shown.finding, shown.text());
    let at = paths.region(&shown.location);
    let details = format!(
        "{}:{}:{}: {}: {}",
        paths.path(&shown.location),
        at.start_line,
        at.start_column,
        finding.severity.as_str(),
        text.message() + &paths.related_lines(&text)
    );
    if finding.severity < failing || !finding.may_fail_check() {
        let mut case = TestCase::new(replace_controls(&name), TestCaseStatus::success());
        case.set_system_out(replace_controls(&details));
        return case;
    }
    let mut failure = TestCaseStatus::non_success(NonSuccessKind::Failure);
    failure.set_type(finding.code);
    failure.set_message(replace_controls(&text.message()));
    failure.set_description(replace_controls(&details));
    TestCase::new(replace_controls(&name), failure)
}

/// Replaces control characters that XML can't safely contain with visible symbols, such as `␛` for
/// escape.
fn replace_controls(text: &str) -> String {
    let picture = |c: char| match c {
        '\n' | '\t' => c,
        '\0'..='\x1f' => char::from_u32(0x2400 + u32::from(c)).unwrap_or(c),
        '\x7f' => '\u{2421}',
        '\u{80}'..='\u{9f}' | '\u{fffe}' | '\u{ffff}' => char::REPLACEMENT_CHARACTER,
        c => c,
    };
    text.chars().map(picture).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_characters_are_replaced() {
        assert_eq!(
            replace_controls("a\x1b[31mb\r\0\n\u{fffe}é"),
            "a␛[31mb␍␀\n\u{fffd}é"
        );
    }
}
