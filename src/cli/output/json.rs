//! Findings as JSON. Its keys and values are stable.

use serde_json::{Value, json};

use crate::analysis::Snapshot;
use crate::checks::{Finding, FixLister};
use crate::cli::plans::printable_fixes;
use crate::eval::Location;
use crate::report::json::{FORMAT_VERSION, location_json};
use crate::state::merge_objects;

use super::report::CheckReport;

/// The document of one check.
pub(super) fn report_json(checked: &CheckReport) -> Value {
    let mut lister = FixLister::new(checked.snapshot);
    let findings = checked.findings.iter();
    let findings = findings.map(|it| finding_json(checked.snapshot, &mut lister, it));
    json!({
        "version": FORMAT_VERSION,
        "findings": findings.collect::<Vec<_>>(),
        "summary": checked.summary,
    })
}

fn finding_json(snapshot: &Snapshot, lister: &mut FixLister, finding: &Finding) -> Value {
    let at =
        |location: &Location, fields| merge_objects([fields, location_json(snapshot, location)]);
    let related = finding.related.iter();
    let related = related.map(|it| at(&it.location, json!({ "message": it.message })));
    let fixes = printable_fixes(snapshot, lister, finding)
        .into_iter()
        .map(|fix| {
            let edits = fix.edits.iter();
            let edits = edits.map(|it| at(&it.location, json!({ "new_text": it.new_text })));
            json!({ "title": fix.title, "edits": edits.collect::<Vec<_>>() })
        });
    let fields = json!({
        "code": finding.code,
        "severity": finding.severity.as_str(),
        "harm": finding.harm,
        "title": finding.title,
        "message": finding.message(),
        "stack": finding.stack,
        "address": finding.address,
        "related": related.collect::<Vec<_>>(),
        "fixes": fixes.collect::<Vec<_>>(),
    });
    at(&finding.location, fields)
}
