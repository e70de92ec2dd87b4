//! Builds the quick fix that suppresses a finding with a `gantrycd-ls: allow` comment, for when the
//! user has decided that the reported effect is acceptable.
//!
//! ```hcl
//! resource "aws_vpc" "main" {
//!   # gantrycd-ls: allow breaks-reader
//!   cidr_block = "10.1.0.0/16"
//! }
//! ```
//!
//! The comment has no effect on the apply: Terraform still replaces the VPC that another stack
//! reads.

use std::collections::BTreeSet;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Span;
use gantrycd_claims::Harm;
use gantrycd_inputs::config::{ALLOW, ConfigFile};
use gantrycd_language::eval::Location;

use super::forget_fix::append_block;
use super::indent_before;
use crate::model::{Edit, Finding, Fix, FixKind};

/// Builds a fix that suppresses a finding with a comment. Checks list it after their real fixes.
///
/// Returns `None` if the effect is worse than overwritten settings, because `check` would then pass
/// while the apply still did the damage.
pub(crate) fn allow_fix(
    snapshot: &Snapshot,
    finding: &Finding,
    location: &Location,
) -> Option<Fix> {
    // Without a block, the comment would go on the backend, where it would suppress the findings
    // for every deleted block.
    let is_misplaced = finding.listed_consumers().is_some() && finding.lacks_block(snapshot);
    if is_misplaced || finding.harm() > Some(Harm::Overwrites) {
        return None;
    }
    let code = finding.code;
    let edit = insert_comment(snapshot, location, &format!("# {ALLOW} {code}"))?;
    Some(
        Fix::new(format!("Suppress {code} here with a comment"), vec![edit])
            .with_kind(FixKind::Comment),
    )
}

/// Inserts the comment above the innermost argument or block that starts its own line, which keeps
/// it out of heredocs.
pub(crate) fn insert_comment(
    snapshot: &Snapshot,
    location: &Location,
    comment: &str,
) -> Option<Edit> {
    let file = snapshot.file(&location.path)?;
    let source = file.syntax()?.source();
    file.items_at(location.span.start)
        .into_iter()
        .rev()
        .find_map(|item| {
            let indent = indent_before(source, item.start)?;
            let line_start = Span::empty_at(source.line_start(item.start) as usize);
            let line = format!("{indent}{comment}{}", source.line_ending());
            Some(Edit::new(Location::new(&file.path, line_start), line))
        })
}

/// Appends a `removed` block for each deleted block in `addresses`, with `comment` above it. The
/// blocks destroy their objects, just as the deletion does.
pub(crate) fn insert_removed_blocks(
    file: &ConfigFile,
    addresses: &BTreeSet<String>,
    comment: &str,
) -> Edit {
    let blocks = addresses.iter().map(|from| {
        format!(
            "{comment}\nremoved {{\n  from = {from}\n  lifecycle {{\n    destroy = true\n  }}\n}}"
        )
    });
    append_block(file, &Vec::from_iter(blocks).join("\n\n"))
}
