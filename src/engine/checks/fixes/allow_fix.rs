//! Builds the quick fix that suppresses a finding with a `gantrycd-ls: allow` comment, for when the
//! user has decided that the reported effect is acceptable.
//!
//! ```hcl
//! # gantrycd-ls: allow same-slot
//! resource "aws_s3_bucket_policy" "logs" {}
//! ```
//!
//! The comment has no effect on the apply: Terraform still overwrites the other stack's policy.

use std::collections::BTreeSet;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Span;
use gantrycd_claims::Harm;
use gantrycd_inputs::config::ALLOW;
use gantrycd_inputs::project::{StackId, may_set_variables};
use gantrycd_language::eval::Location;

use super::forget_fix::{append_block, can_write_blocks_to};
use super::{indent_before, remove_comment_fix};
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
fn insert_comment(snapshot: &Snapshot, location: &Location, comment: &str) -> Option<Edit> {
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

/// Chooses the code in a stack's own files above which to accept a loss: the first of `preferred`
/// that is there, or else its Terragrunt unit or any file. An empty span stands for the whole file.
pub(crate) fn locate_acceptance(
    snapshot: &Snapshot,
    stack: StackId,
    preferred: [&Location; 2],
) -> Option<Location> {
    let stack = snapshot.stacks.get_lazy(stack)?;
    let unit = stack.unit.iter().map(|it| it.location.clone());
    let files = stack.module().into_iter().flat_map(|it| &it.files[..]);
    let files = files.map(|it| Location::new(&it.path, Span::empty_at(0)));
    let mut places = preferred.into_iter().cloned().chain(unit).chain(files);
    places.find(|Location { path, .. }| {
        let is_own = path.parent() == Some(&stack.directory)
            || may_set_variables(stack, path)
            || snapshot.stacks_given_file(path).eq([stack.id]);
        is_own
            && snapshot
                .file(path)
                .is_some_and(|it| can_write_blocks_to(snapshot, it))
    })
}

/// Writes `comments` at their places and deletes the `replaced` ones, whose reason they take over.
pub(crate) fn insert_acceptances(
    snapshot: &Snapshot,
    comments: &[(&Location, &[String])],
    replaced: &BTreeSet<Location>,
) -> Option<Vec<Edit>> {
    let mut edits = Vec::new();
    let mut reason = "";
    for old in replaced {
        edits.extend(remove_comment_fix(snapshot, old)?.edits);
        let text = snapshot.source(&old.path)?.slice(old.span);
        reason = text.find(" -- ").map_or(reason, |start| &text[start..]);
    }
    for (place, lines) in comments {
        let lines: Vec<_> = lines.iter().map(|line| format!("{line}{reason}")).collect();
        let above = lines
            .iter()
            .map(|line| insert_comment(snapshot, place, line));
        match above
            .collect::<Option<Vec<_>>>()
            .filter(|_| !place.span.is_empty())
        {
            Some(above) => {
                let text = String::from_iter(above.iter().map(|it| &*it.new_text));
                edits.push(Edit::new(above[0].location.clone(), text));
            }
            None => edits.push(append_block(snapshot.file(&place.path)?, &lines.join("\n"))),
        }
    }
    Some(edits)
}
