//! Tells the user which `allow` comments accept a problem's losses, so that reports and the quick
//! fix give the same answer.
//!
//! ```hcl
//! # gantrycd-ls: allow data-loss shop/aws_s3_bucket.logs delete
//! ```
//!
//! A comment works in any file. We suggest one of the edited stack's own, and never a shared module.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use gantrycd_analysis::{
    Snapshot, find_acceptance, has_stale_state, name_conflict_losses, write_acceptances,
};
use gantrycd_base::text::quote;
use gantrycd_language::eval::Location;

use super::anchors::Anchor;
use crate::fixes::allow_fix::{insert_acceptances, locate_acceptance};
use crate::model::steps::{Investigate, Step};
use crate::model::{AcceptanceNote, Finding, Fix, FixKind, codes};

/// Names what a finding about a conflict destroys. If that is data, its message says how to accept
/// the loss, since some formats show findings rather than problems.
pub(crate) fn name_losses(snapshot: &Snapshot, finding: &mut Finding) {
    let is_removal = [codes::BREAKS_READER, codes::MISSING_OUTPUT].contains(&finding.code)
        || finding.is_move() && finding.conflict.iter().any(|it| it.causing_row().is_some());
    if let Some(conflict) = &finding.conflict
        && (is_removal || finding.is_destructive() && !finding.is_loss_of_shared_object())
    {
        finding.losses = name_conflict_losses(snapshot, conflict, finding.address.as_deref());
    }
    if finding.losses.iter().any(|it| it.has_content) {
        let losses = finding.losses.iter().map(|it| (finding.code, it));
        finding.text.acceptance = Some(AcceptanceNote {
            instruction: "if this is intended, accept it with a comment:".to_owned(),
            comments: write_acceptances(snapshot, &finding.location.path, losses),
        });
    }
}

/// The `allow` comments that a problem still needs.
#[derive(Clone)]
pub(crate) struct Acceptance {
    /// The comments, by the place to write them. That is `None` if no file can contain comments.
    comments: BTreeMap<Option<Location>, Vec<String>>,
    /// The comments at the problem that would suppress it, but don't name anything.
    pub(crate) unnamed: BTreeSet<Location>,
    /// Whether a comment from an earlier change names the same loss.
    has_outdated_comment: bool,
    /// Whether the loss may well be an accident that a quick fix shouldn't cover up.
    is_doubtful: bool,
}

impl Acceptance {
    /// Returns `None` if none of the findings has a loss that remains to be accepted.
    pub(crate) fn find(snapshot: &Snapshot, anchors: &[Anchor], shown: &Location) -> Option<Self> {
        let mut by_place = BTreeMap::<_, Vec<_>>::new();
        let mut places = BTreeMap::new();
        let mut has_outdated_comment = false;
        for Anchor { finding, .. } in anchors {
            let stack = finding.stack()?;
            let place = (places.entry(stack))
                .or_insert_with(|| locate_acceptance(snapshot, stack, [shown, &finding.location]));
            for loss in &finding.losses {
                if let Err(rest) = find_acceptance(snapshot, loss, finding.has_new_losses) {
                    has_outdated_comment |= find_acceptance(snapshot, &rest, false).is_ok();
                    by_place
                        .entry(place.clone())
                        .or_default()
                        .push((finding.code, rest));
                }
            }
        }
        let comments = by_place.into_iter().map(|(place, losses)| {
            let path: &Path = &place.as_ref().unwrap_or(shown).path;
            let lines = write_acceptances(snapshot, path, losses.iter().map(|it| (it.0, &it.1)));
            (place, lines)
        });
        Some(Self {
            comments: Some(comments.collect()).filter(|it: &BTreeMap<_, _>| !it.is_empty())?,
            unnamed: anchors
                .iter()
                .flat_map(|it| list_unnamed(snapshot, it))
                .collect(),
            has_outdated_comment,
            is_doubtful: anchors.iter().any(|it| is_doubtful(snapshot, it)),
        })
    }

    pub(crate) fn to_note(&self, snapshot: &Snapshot) -> AcceptanceNote {
        let comments: Vec<_> = self.comments.values().flatten().cloned().collect();
        let these = if comments.len() == 1 {
            "this comment"
        } else {
            "these comments"
        };
        let file = match Vec::from_iter(self.comments.keys())[..] {
            [Some(only)] => quote(snapshot.relative(&only.path)),
            _ => "the files of the stacks that they name".to_owned(),
        };
        let why = match self.unnamed.first().map(|it| snapshot.describe_line(it)) {
            Some(old) => &format!("the comment at `{old}` doesn't name this loss, so "),
            None if self.has_outdated_comment => "the existing comment is for an earlier loss, so ",
            None => "",
        };
        let instruction = format!("{why}if this is intended, add {these} to {file}:");
        AcceptanceNote {
            instruction,
            comments,
        }
    }

    /// Builds the fix that writes the comments. Since it resolves nothing, it is only offered in
    /// editors.
    pub(crate) fn to_fix(&self, snapshot: &Snapshot) -> Option<Fix> {
        let title = match (self.unnamed.is_empty(), self.is_doubtful) {
            (true, true) => return None,
            (true, false) => "Suppress this finding with a comment",
            (false, _) => "Replace the `allow` comment with one that names this loss",
        };
        let comments = self
            .comments
            .iter()
            .map(|(at, lines)| Some((at.as_ref()?, &lines[..])));
        let comments: Vec<_> = comments.collect::<Option<_>>()?;
        let edits = insert_acceptances(snapshot, &comments, &self.unnamed)?;
        Some(Fix::new(title, edits).with_kind(FixKind::Comment))
    }
}

fn list_unnamed(snapshot: &Snapshot, anchor: &Anchor) -> Vec<Location> {
    let mut lines = anchor.list_lines(snapshot);
    let consumers = anchor
        .finding
        .listed_consumers()
        .into_iter()
        .flat_map(|it| it.iter());
    lines.extend(consumers.filter_map(|it| it.location.clone()));
    lines.push(anchor.finding.location.clone());
    let mut found = Vec::new();
    for Location { path, span } in lines {
        let files = snapshot.file(&path).into_iter();
        let comments = files.flat_map(|it| it.find_allow_comments(anchor.finding.code, span.start));
        found.extend(comments.map(|it| Location::new(&path, it.span)));
    }
    found
}

/// Whether the block was only renamed or moved, the state is behind, or someone else deleted it.
fn is_doubtful(snapshot: &Snapshot, anchor: &Anchor) -> bool {
    let finding = anchor.finding;
    let is_in_base = matches!(
        finding.text.step(),
        Some(Step::Investigate(Investigate::AlreadyInBase(_)))
    );
    anchor.impact().is_some_and(|it| it.first().is_kept_by_move)
        || finding.is_move()
        || is_in_base && finding.causes.deleted.is_some()
        || finding
            .losses
            .iter()
            .any(|it| has_stale_state(snapshot, it.stack))
}
