//! Works out where `allow` comments have to go to accept a problem, so that reports and the quick
//! fix give the same answer.
//!
//! A loss is often applied several commits after it was merged, when no diff shows the edit
//! anymore. Its comment therefore needs a place that the state alone leads to. A deleted block has
//! none left, so it gets a `removed` block:
//!
//! ```hcl
//! # gantrycd-ls: allow data-loss
//! removed {
//!   from = aws_s3_bucket.logs
//!   lifecycle {
//!     destroy = true
//!   }
//! }
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{Encoding, join_briefly, quote, quote_briefly};
use gantrycd_inputs::config::ALLOW;
use gantrycd_language::eval::Location;

use super::anchors::{Anchor, Role};
use crate::fixes::allow_fix::{insert_comment, insert_removed_blocks};
use crate::fixes::forget_fix::can_write_blocks_to;
use crate::model::{Finding, Fix, FixKind, Severity};

/// The `allow` comments that accept a problem.
#[derive(Clone)]
pub(crate) struct Acceptance {
    /// The check codes that each comment lists.
    codes: BTreeSet<&'static str>,
    /// The existing code that needs a comment above it.
    lines: BTreeSet<Location>,
    /// The addresses of the deleted blocks that need a `removed` block, by the file to write it to.
    deleted: BTreeMap<Arc<Path>, BTreeSet<String>>,
    /// Whether a finding already has a comment. It is still reported, so that comment must date
    /// from an earlier change.
    has_outdated_comment: bool,
}

impl Acceptance {
    /// Returns `None` if one of the findings has no place for a comment, as in a JSON file.
    pub(crate) fn find(snapshot: &Snapshot, anchors: &[Anchor]) -> Option<Self> {
        let mut acceptance = Self {
            codes: BTreeSet::new(),
            lines: BTreeSet::new(),
            deleted: BTreeMap::new(),
            has_outdated_comment: false,
        };
        let has_loss = anchors.iter().any(|it| it.finding.is_data_loss());
        // Leave the notes next to a warning visible. The apply order still matters, too.
        let worst = anchors.iter().map(|it| it.finding.severity).max()?;
        let needs_comment =
            |it: &Finding| it.severity >= worst.min(Severity::Warning) && !it.is_about_order();
        for anchor in anchors.iter().filter(|it| needs_comment(it.finding)) {
            let Finding { code, location, .. } = anchor.finding;
            acceptance.codes.insert(code);
            if let Some((path, address)) = place_removed_block(snapshot, anchor) {
                acceptance.deleted.entry(path).or_default().insert(address);
            } else {
                let is_lasting = !has_loss || !matches!(anchor.role, Role::Edit);
                let preferred = is_lasting.then_some(&anchor.location);
                let line = place_comment(snapshot, anchor, preferred)?;
                acceptance.has_outdated_comment |=
                    has_comment(snapshot, code, &line) || has_comment(snapshot, code, location);
                acceptance.lines.insert(line);
            }
        }
        (!acceptance.codes.is_empty()).then_some(acceptance)
    }

    /// Tells the user what to write. `shown` is the location that the message appears at, if that
    /// is known.
    pub(crate) fn describe(&self, snapshot: &Snapshot, shown: Option<&Location>) -> String {
        let comment = quote(self.comment());
        let mut steps = Vec::new();
        if !self.lines.is_empty() {
            let lines = self.lines.iter().map(|it| name_line(snapshot, it, shown));
            // Two findings may mark different parts of the same line.
            let mut lines: Vec<_> = lines.collect();
            lines.dedup();
            let lines = join_briefly(lines.len(), lines);
            steps.push(if self.has_outdated_comment {
                format!(
                    "write {} above {lines}, because the existing comment was for an earlier \
                     change",
                    quote(format!("{} -- REASON", self.comment()))
                )
            } else {
                format!("suppress it with {comment} above {lines}")
            });
        }
        for (path, addresses) in &self.deleted {
            let (each_of, block) = match addresses.len() {
                1 => ("", "it"),
                _ => ("each of ", "each block"),
            };
            steps.push(format!(
                "add a `removed` block with `lifecycle {{ destroy = true }}` for {each_of}{} \
                 to {}, with {comment} above {block}",
                quote_briefly(addresses.len(), addresses),
                quote(snapshot.relative(path))
            ));
        }
        format!("if this is intended, {}", steps.join(", and "))
    }

    /// Builds the fix that writes the comments. Since it resolves nothing, it is only offered in
    /// editors.
    pub(crate) fn to_fix(&self, snapshot: &Snapshot) -> Option<Fix> {
        let comment = self.comment();
        let above = (self.lines.iter()).map(|line| insert_comment(snapshot, line, &comment));
        let blocks = self.deleted.iter().map(|(path, addresses)| {
            Some(insert_removed_blocks(
                snapshot.file(path)?,
                addresses,
                &comment,
            ))
        });
        let title = if self.deleted.is_empty() {
            "Suppress this finding with a comment"
        } else {
            "Destroy the object: add a `removed` block that suppresses this finding"
        };
        let mut edits: Vec<_> = above.chain(blocks).collect::<Option<_>>()?;
        edits.dedup();
        let fix = Fix::new(title, edits).with_kind(FixKind::Comment);
        Some(fix.with_stack_count(snapshot))
    }

    fn comment(&self) -> String {
        let codes = Vec::from_iter(self.codes.iter().copied());
        format!("# {ALLOW} {}", codes.join(", "))
    }
}

fn has_comment(snapshot: &Snapshot, code: &str, line: &Location) -> bool {
    let file = snapshot.file(&line.path).filter(|_| !line.span.is_empty());
    file.is_some_and(|it| it.find_allow_comments(code, line.span.start).count() > 0)
}

/// If a deleted block causes the anchor's finding, returns the file and the `from` address for a
/// `removed` block. That block goes into the same module, where it covers every caller.
fn place_removed_block(snapshot: &Snapshot, anchor: &Anchor) -> Option<(Arc<Path>, String)> {
    let impact = anchor.impact().filter(|it| it.can_add_removed_block)?;
    let deleted = impact.first().deleted.as_ref()?;
    let address = match &deleted.header[..] {
        [keyword, name] if **keyword == *"module" => format!("module.{name}"),
        [_, resource_type, name] => format!("{resource_type}.{name}"),
        _ => return None,
    };
    let nodes = snapshot
        .stacks
        .get_lazy(impact.stack)?
        .tree
        .as_ref()?
        .nodes();
    let mut modules = nodes.iter().map(|node| &node.module);
    let files = &modules.find(|it| it.directory == deleted.directory)?.files;
    let former = Anchor::own(anchor.finding).locate_deletion(snapshot);
    let preferred = former.iter().chain([&anchor.finding.location]);
    let preferred = preferred.filter_map(|it| files.iter().find(|file| file.path == it.path));
    let mut files = preferred.chain(files);
    let file = files.find(|file| can_write_blocks_to(snapshot, file))?;
    Some((file.path.clone(), address))
}

/// Finds the code above which a comment suppresses the anchor's finding. For a deleted block, that
/// is the stack's backend.
fn place_comment(
    snapshot: &Snapshot,
    anchor: &Anchor,
    preferred: Option<&Location>,
) -> Option<Location> {
    let finding = anchor.finding;
    let backend = (finding.causes.deleted.as_ref())
        .and_then(|_| {
            snapshot
                .stacks
                .get_lazy(finding.stack()?)?
                .backend_location()
        })
        .map(|it| snapshot.written_location(it));
    let mut places = preferred
        .into_iter()
        .chain([&finding.location])
        .chain(&backend);
    places
        .find(|it| !it.span.is_empty() && insert_comment(snapshot, it, "").is_some())
        .cloned()
}

fn name_line(snapshot: &Snapshot, line: &Location, shown: Option<&Location>) -> String {
    let number = |it: &Location| {
        let position = snapshot
            .source(&it.path)?
            .position(it.span.start, Encoding::Utf8);
        Some(position.line + 1)
    };
    match shown.filter(|it| it.path == line.path) {
        Some(shown) if number(shown) == number(line) => "this line".to_owned(),
        Some(shown)
            if snapshot
                .block_at(shown)
                .is_some_and(|it| it.header_location() == *line) =>
        {
            "this block".to_owned()
        }
        _ => format!(
            "line {} of {}",
            number(line).unwrap_or(1),
            quote(snapshot.relative(&line.path))
        ),
    }
}
