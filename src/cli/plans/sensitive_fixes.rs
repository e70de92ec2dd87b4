//! Keeps the fixes with a sensitive name out of a report.

use gantrycd_analysis::Snapshot;
use gantrycd_checks::{Finding, Fix};
use gantrycd_plan::LazyStack;

/// Removes the fixes with a sensitive name. A fix can write the bare name of an object.
pub(crate) fn remove_sensitive_fixes(
    snapshot: &Snapshot,
    findings: &[Finding],
    fixes: &mut [Vec<Fix>],
) {
    let mut stacks = snapshot.stacks.iter_lazy();
    if stacks.any(|stack| sensitive_texts(stack).next().is_some()) {
        for (finding, fixes) in findings.iter().zip(fixes) {
            remove_from_finding(snapshot, finding, fixes);
        }
    }
}

fn remove_from_finding(snapshot: &Snapshot, finding: &Finding, fixes: &mut Vec<Fix>) {
    let stacks = finding.source_stacks().map(|id| snapshot.stacks.lazy(id));
    for text in stacks.flat_map(|stack| sensitive_texts(stack)) {
        // A state has only the id, which usually ends with the name.
        let name = text
            .rsplit([':', '/'])
            .find(|it| !it.is_empty())
            .unwrap_or(&text);
        fixes.retain(|fix| {
            !fix.edits
                .iter()
                .any(|edit| edit.new_text.to_lowercase().contains(name))
        });
    }
}

/// The sensitive names of the stack's plan, and the ids with those of its state, in lower case.
fn sensitive_texts(stack: &LazyStack) -> impl Iterator<Item = String> {
    let names = stack
        .saved_plan()
        .into_iter()
        .flat_map(|it| &it.sensitive_names);
    let ids = stack.sensitive_ids().iter().map(|id| id.to_lowercase());
    names.cloned().chain(ids)
}
