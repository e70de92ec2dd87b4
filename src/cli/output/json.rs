//! `check --format json`, which lists every finding with its fixes, along with a summary and the
//! changed objects that other stacks use.
//!
//! Scripts rely on this format, so its keys and values must stay stable. Struct fields are declared
//! in alphabetical order, to match the sorted keys of our other JSON documents.

use gantrycd_analysis::Snapshot;
use gantrycd_checks::{Finding, Fix};
use gantrycd_claims::Harm;
use gantrycd_views::report::json::{FORMAT_VERSION, JsonLocation, format_json};
use rustc_hash::FxHashMap;
use serde::Serialize;
use serde_json::{Value, json};

use super::report::CheckReport;
use super::touched;

#[derive(Serialize)]
struct JsonReport<'a> {
    accepted: Vec<Value>,
    findings: Vec<JsonFinding<'a>>,
    summary: Value,
    touched: Vec<Value>,
    version: u32,
}

#[derive(Serialize)]
struct JsonFinding<'a> {
    address: Option<&'a str>,
    code: &'a str,
    elsewhere: Vec<Value>,
    fixes: Vec<JsonFix<'a>>,
    group: JsonGroup<'a>,
    harm: Option<Harm>,
    message: String,
    #[serde(flatten)]
    location: JsonLocation,
    related: Vec<JsonRelated<'a>>,
    severity: &'a str,
    stack: Option<&'a str>,
    title: &'a str,
}

/// The problem that a finding is grouped under in the text output.
#[derive(Serialize)]
struct JsonGroup<'a> {
    allow: &'a [String],
    id: usize,
    #[serde(flatten)]
    location: JsonLocation,
    title: &'a str,
}

#[derive(Serialize)]
struct JsonRelated<'a> {
    message: &'a str,
    #[serde(flatten)]
    location: JsonLocation,
}

#[derive(Serialize)]
struct JsonFix<'a> {
    edits: Vec<JsonEdit<'a>>,
    title: &'a str,
}

#[derive(Serialize)]
struct JsonEdit<'a> {
    new_text: &'a str,
    #[serde(flatten)]
    location: JsonLocation,
}

/// Renders the report as a JSON document.
pub(super) fn render(report: &CheckReport) -> String {
    let (fixes, omitted_fixes) = report.list_fixes();
    let mut summary = json!(report.summary);
    summary["omitted_fixes"] = omitted_fixes.into();
    let mut problems = FxHashMap::default();
    for (position, problem) in report.problems.iter().enumerate() {
        problems.extend(
            problem
                .findings()
                .map(|it| (std::ptr::from_ref(it), position)),
        );
    }
    let findings = report.findings.iter().zip(&fixes).map(|(finding, fixes)| {
        let problem = problems[&std::ptr::from_ref(finding)];
        JsonFinding::new(report, finding, fixes, problem)
    });
    let touched = report
        .touched
        .iter()
        .map(|it| touched::to_json(report.snapshot, it));
    let accepted = report.accepted.iter().map(|it| it.to_json(report.snapshot));
    format_json(&JsonReport {
        accepted: accepted.collect(),
        findings: findings.collect(),
        summary,
        touched: touched.collect(),
        version: FORMAT_VERSION,
    })
}

impl<'a> JsonFinding<'a> {
    /// Converts a finding to its JSON form. `id` is the index of its problem in `report.problems`.
    fn new(report: &'a CheckReport, finding: &'a Finding, fixes: &'a [Fix], id: usize) -> Self {
        let snapshot = report.snapshot;
        let shown = &report.problems[id];
        let related = finding.text.related.iter().map(|related| JsonRelated {
            message: &related.message,
            location: JsonLocation::new(snapshot, &related.location),
        });
        Self {
            address: finding.address.as_deref(),
            code: finding.code,
            elsewhere: finding.elsewhere.iter().map(|row| row.to_json()).collect(),
            fixes: fixes.iter().map(|it| JsonFix::new(snapshot, it)).collect(),
            group: JsonGroup {
                allow: shown.acceptance_note(true).map_or(&[], |it| &it.comments),
                id,
                location: JsonLocation::new(snapshot, &shown.location),
                title: &shown.text.title,
            },
            harm: finding.harm(),
            message: finding.message(),
            location: JsonLocation::new(snapshot, &finding.location),
            related: related.collect(),
            severity: finding.severity.as_str(),
            stack: finding.stack_name(),
            title: &finding.text.title,
        }
    }
}

impl<'a> JsonFix<'a> {
    fn new(snapshot: &Snapshot, fix: &'a Fix) -> Self {
        let edits = fix.edits.iter().map(|edit| JsonEdit {
            new_text: &edit.new_text,
            location: JsonLocation::new(snapshot, &edit.location),
        });
        Self {
            edits: edits.collect(),
            title: &fix.title,
        }
    }
}
