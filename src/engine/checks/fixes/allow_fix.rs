//! Writes a `gantrycd-ls: allow` comment, with which the user accepts a finding.
//!
//! ```hcl
//! resource "aws_vpc" "main" {
//!   # gantrycd-ls: allow breaks-reader
//!   cidr_block = "10.1.0.0/16"
//! }
//! ```
//!
//! The comment changes no apply: Terraform still replaces the VPC that another stack reads.

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Span;
use gantrycd_claims::Harm;
use gantrycd_inputs::config::ALLOW;
use gantrycd_language::eval::Location;

use super::indent_before;
use crate::model::{Edit, Finding, Fix, FixKind};

/// Adds the comment that accepts all harm of an edit. It is no repair, so only an editor offers it.
pub(crate) fn acceptance_fix(snapshot: &Snapshot, location: &Location, codes: &str) -> Option<Fix> {
    let edit = insert_comment(snapshot, location, codes)?;
    let fix = Fix::new("Suppress this finding with a comment", vec![edit]);
    Some(fix.with_kind(FixKind::Comment).with_stack_count(snapshot))
}

/// Adds the comment that hides a finding. A check lists it after its real fixes. Returns `None` if
/// the harm is worse than overwritten settings: `check` would pass, but the apply would still do
/// the harm.
pub(crate) fn allow_fix(
    snapshot: &Snapshot,
    finding: &Finding,
    location: &Location,
) -> Option<Fix> {
    // At the backend, the comment would also hide the findings of every deleted block.
    let is_misplaced = finding.listed_consumers().is_some() && finding.lacks_block(snapshot);
    if is_misplaced || finding.harm() > Some(Harm::Overwrites) {
        return None;
    }
    let code = finding.code;
    let edit = insert_comment(snapshot, location, code)?;
    Some(
        Fix::new(format!("Suppress {code} here with a comment"), vec![edit])
            .with_kind(FixKind::Comment),
    )
}

/// Inserts the comment above the smallest argument or block that starts a line, so never in a
/// heredoc.
fn insert_comment(snapshot: &Snapshot, location: &Location, code: &str) -> Option<Edit> {
    let file = snapshot.file(&location.path)?;
    let source = file.syntax()?.source();
    file.items_at(location.span.start)
        .into_iter()
        .rev()
        .find_map(|item| {
            let indent = indent_before(source, item.start)?;
            let line_start = Span::empty_at(source.line_start(item.start) as usize);
            let comment = format!("{indent}# {ALLOW} {code}{}", source.line_ending());
            Some(Edit::new(Location::new(&file.path, line_start), comment))
        })
}
