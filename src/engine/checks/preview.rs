//! The findings of a shared file after an edit, before all its stacks are planned.
//!
//! One stack gives the findings at the edit. The rest of the file keeps its previous findings.

use gantrycd_analysis::Preview;
use gantrycd_inputs::settings::Settings;

use super::{Check, CheckScope, Finding, Findings, FindingsByFile};

/// `before` are the findings of the snapshot without the edit.
pub fn preview_findings(
    preview: &Preview,
    before: &FindingsByFile,
    editor: &Settings,
) -> Vec<Finding> {
    let old = before.with_relocated(&preview.path);
    let old = old.filter(|finding| !needs_no_stack(finding));
    let mut findings = Vec::from_iter(old.filter_map(|it| it.moved(&preview.path, preview.change)));

    let fresh = Findings::for_preview(preview, editor);
    for finding in fresh.by_file().in_file(&preview.path) {
        let is_same = |it: &Finding| it.code == finding.code && it.location == finding.location;
        if needs_no_stack(finding)
            || preview.change.touches(finding.location.span) && !findings.iter().any(is_same)
        {
            findings.push(finding.clone());
        }
    }
    findings.sort_by(|a, b| a.sort_key().cmp(&b.sort_key()));
    findings
}

fn needs_no_stack(finding: &Finding) -> bool {
    Check::by_code(finding.code).is_some_and(|it| matches!(it.scopes()[0], CheckScope::File(_)))
}
