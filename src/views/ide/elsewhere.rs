//! Formats the code lens titles and hover text that describe related stacks in other repositories.
//!
//! These stacks are known only from the organization index, the database that repositories publish
//! to. The hover therefore says how old each record is and whom to contact.

use std::collections::BTreeSet;

use gantrycd_base::text::{capitalize, join_names, stack_label};
use gantrycd_checks::{format_age, published_age};

use crate::report::RelationElsewhere;
use crate::report::markdown::{code, link, stack_with_noun};

/// Formats a lens title such as `read by 3 stacks in other repositories`.
///
/// `related` must not be empty, and all its entries must have the same relation.
pub(super) fn lens_title(related: &[RelationElsewhere]) -> String {
    let stacks: BTreeSet<_> = related.iter().map(|it| it.row.stack.state_key).collect();
    let who = match stacks.len() {
        1 => stack_label(&related[0].row.stack.full_name()),
        count => format!("{count} stacks in other repositories"),
    };
    format!("{} {who}", related[0].relation.phrase())
}

/// Formats the related resources as Markdown, one per line, or returns `None` if there are none.
/// `outdated_by` is the age of the data if the index isn't responding.
pub(super) fn hover_text(
    related: &[RelationElsewhere],
    outdated_by: Option<&str>,
) -> Option<String> {
    let groups = related.chunk_by(|a, b| a.relation == b.relation);
    let groups = groups.map(|group| join_names(group.iter().map(hover_line), "  \n"));
    let mut lines: Vec<_> = groups.collect();
    let outdated = if related.is_empty() {
        None
    } else {
        outdated_by
    };
    lines.extend(outdated.map(|age| {
        format!("The organization index isn't responding, so this information is {age} old")
    }));
    (!lines.is_empty()).then(|| lines.join("  \n"))
}

fn hover_line(related: &RelationElsewhere) -> String {
    let row = &related.row;
    let phrase = capitalize(related.relation.phrase());
    let stack = if row.stack.is_hidden() {
        row.stack.full_name()
    } else {
        stack_with_noun("stack", &row.stack.full_name())
    };
    let target = match (row.position(), row.url()) {
        (Some(position), Some(url)) => link(&format!("{stack} · {}", code(position)), &url),
        (Some(position), None) => format!("{stack} · {}", code(position)),
        (None, _) => stack,
    };
    let ask = row
        .stack
        .person_to_ask()
        .map(|it| format!("; contact {}", code(it)));
    let age = format_age(published_age(row));
    format!(
        "{phrase} {target} (published {age} ago{})",
        ask.unwrap_or_default()
    )
}
