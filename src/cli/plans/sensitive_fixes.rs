//! Keeps fixes that would reveal a sensitive name out of JSON and SARIF reports.
//!
//! If an object's name is marked as sensitive in a plan or state, its ID is redacted from the
//! output. A fix such as an `import` block may contain just the bare name, which that redaction
//! wouldn't catch, so the whole fix is dropped.

use gantrycd_analysis::Snapshot;
use gantrycd_checks::{Finding, Fix};
use gantrycd_plan::LazyStack;

/// Removes each fix whose new text contains a sensitive name from one of its finding's stacks.
/// `fixes` has one list per finding.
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
        // For state we only have the ID, which usually ends with the name.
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

/// Returns the sensitive names in the stack's saved plan, and the IDs in its state whose objects
/// have a sensitive name, all in lowercase.
fn sensitive_texts(stack: &LazyStack) -> impl Iterator<Item = String> {
    let names = stack
        .saved_plan()
        .into_iter()
        .flat_map(|it| &it.sensitive_names);
    let ids = stack.sensitive_ids().iter().map(|id| id.to_lowercase());
    names.cloned().chain(ids)
}
