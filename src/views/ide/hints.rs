//! Inlay hints that show which cloud object a `resource` or `data` block refers to.
//!
//! The hint follows the block's header and contains a shortened identity (the object's ID and
//! realm), such as `s3:…:acme-logs`. If the block's instances would need different labels, it shows
//! a count instead.

use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{Span, capitalize, elide_middle, join_names};
use gantrycd_claims::RowRef;
use gantrycd_identity::Identity;

use crate::report::{IdentityStatus, Markup, ResourceReport};

/// An inlay hint after a block's header.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Hint {
    /// The byte offset of the end of the header.
    pub offset: u32,
    /// The shortened identity, or the number of identities.
    pub label: String,
    /// The unabbreviated identities.
    pub tooltip: String,
}

/// IDs longer than this have their middle replaced with `…`.
const MAX_CHARACTERS: usize = 49;

/// Returns the hints for blocks whose header ends within `span`, in source order. If the state has
/// no identity for a resource, its hint shows the one predicted for the next apply.
pub fn hints(snapshot: &Snapshot, path: &Path, span: Span) -> Vec<Hint> {
    let Some(file) = snapshot.file(path) else {
        return Vec::new();
    };
    let blocks = file.blocks();
    let in_range =
        blocks.filter(|block| block.resource().is_some() && span.touches(block.header.end));
    let hints = in_range.filter_map(|block| {
        let rows = snapshot.rows_of(file, block.id);
        let (labels, mut tooltips): (Vec<String>, Vec<String>) = rows
            .iter()
            .filter_map(|it| label_and_tooltip(snapshot, *it))
            .unzip();
        let first = labels.first()?;
        let has_one_label = labels.iter().all(|label| label == first);
        tooltips.sort_unstable();
        tooltips.dedup();
        Some(Hint {
            offset: block.header.end,
            label: if has_one_label {
                first.clone()
            } else {
                format!("{} identities", tooltips.len())
            },
            tooltip: join_names(tooltips.into_iter(), "\n"),
        })
    });
    hints.collect()
}

/// Builds the hint label and tooltip for a resource instance. Returns `None` if it has no identity,
/// either in the state or after the next apply.
fn label_and_tooltip(snapshot: &Snapshot, row: RowRef) -> Option<(String, String)> {
    let report = ResourceReport::new(snapshot, row);
    let short = shorten_identity(snapshot, report.identity()?);
    let label = match (report.recorded, report.planned) {
        (IdentityStatus::Claims(_), _) => short,
        (IdentityStatus::Reads(_), _) => format!("reads {short}"),
        (_, Some(IdentityStatus::Reads(_))) => format!("reads {short} after the next apply"),
        _ => format!("{short} after the next apply"),
    };
    let mut lines = Vec::new();
    if report.recorded.identity().is_some() {
        lines.push(report.recorded.describe(Markup::Plain));
    }
    let planned = report.describe_planned(Markup::Plain);
    lines.extend(planned.map(|it| capitalize(&it)));
    Some((label, lines.join("\n")))
}

/// Abbreviates an identity for a hint. An ARN is reduced to its service and resource, and the
/// realm, if any, is appended.
fn shorten_identity(snapshot: &Snapshot, identity: &Identity) -> String {
    let id = snapshot.stacks.redaction().apply(identity.id.to_string());
    let fields: Vec<&str> = id.splitn(6, ':').collect();
    let id = match fields[..] {
        ["arn", _, service, _, _, resource] => {
            format!("{service}:…:{}", elide_middle(resource, MAX_CHARACTERS))
        }
        _ => elide_middle(&id, MAX_CHARACTERS),
    };
    match &identity.realm {
        Some(realm) => format!("{id} in realm {realm}"),
        None => id,
    }
}
