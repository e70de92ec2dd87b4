//! Maps findings and fixes in Terragrunt-generated code back to the source that the user wrote.
//!
//! ```hcl
//! generate "provider" {
//!   path     = "provider.tf"
//!   contents = <<EOF
//! provider "aws" { region = "eu-west-1" }
//! EOF
//! }
//! ```
//!
//! Checks see the generated `provider.tf`, but Terragrunt overwrites that file on every run. The
//! finding and its fix therefore belong in the heredoc.

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{describe_root_stack, quote};
use gantrycd_inputs::project::StackId;

use crate::model::{Finding, Fix, RelatedLocation};

pub(crate) fn move_to_written_text(snapshot: &Snapshot, finding: &mut Finding) {
    let related = finding
        .text
        .related
        .iter_mut()
        .map(|related| &mut related.location);
    for location in related.chain([&mut finding.location]) {
        if snapshot.is_generated_in_memory(&location.path) {
            *location = snapshot.written_location(location.clone());
        }
    }
}

/// Adds a stack's Terragrunt unit as a related location if the finding is in a Terragrunt file that
/// other units may share.
pub(crate) fn add_related_unit(snapshot: &Snapshot, finding: &mut Finding, stack: StackId) {
    let unit = snapshot.stacks.lazy(stack).unit.as_ref();
    if let Some(unit) = unit.filter(|unit| unit.location.path != finding.location.path)
        && snapshot.is_terragrunt_file(&finding.location.path)
    {
        let name = describe_root_stack(stack.name());
        let message =
            name.unwrap_or_else(|| format!("unit {}", quote(stack.name()))) + " uses this";
        finding
            .text
            .related
            .insert(0, RelatedLocation::new(message, unit.location.clone()));
    }
}

/// Rewrites a fix so that it edits the user's source instead of generated code. Returns `None` if
/// an edit can't be mapped back exactly, or if its text could mean something different inside a
/// template.
pub(crate) fn into_written(snapshot: &Snapshot, mut fix: Fix) -> Option<Fix> {
    for edit in &mut fix.edits {
        if !snapshot.is_generated_in_memory(&edit.location.path) {
            continue;
        }
        let old_text = snapshot
            .source(&edit.location.path)?
            .slice(edit.location.span);
        let written = snapshot.written_location(edit.location.clone());
        let source = snapshot.file(&written.path)?.source();
        // If the template is a quoted string, its opening quote is earlier on the same line.
        let before = source.slice(source.line_start(written.span.start)..written.span.start);
        let is_quoted = before.matches('"').count() % 2 == 1;
        let is_plain = |text: &str| !text.contains(['\n', '\\', '$', '%']);
        if old_text.is_empty()
            || source.slice(written.span) != old_text
            || !is_plain(old_text)
            || !is_plain(&edit.new_text)
            || edit.new_text.contains('"') && (is_quoted || before.contains('\\'))
        {
            return None;
        }
        edit.location = written;
    }
    Some(fix)
}
