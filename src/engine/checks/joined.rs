//! Joins the findings that one edit causes in one file, so that an editor shows them once.
//!
//! The store keeps them apart, because baselines and comments accept each stack on its own.

use std::borrow::Cow;
use std::collections::{BTreeSet, HashMap, HashSet};
use std::hash::Hash;
use std::iter::once;
use std::path::Path;

use crate::base::text::{Span, count_noun};
use crate::engine::analysis::Snapshot;
use crate::engine::claims::Harm;
use crate::inputs::project::StackId;

use super::conflict::MAX_NOTES;
use super::finding::Audience;
use super::{Finding, RelatedLocation, limit_related};

/// An `output` block. All stacks with one root module share it.
#[derive(PartialEq, Eq, Hash)]
pub(crate) enum OutputBlockKey<'a> {
    InModule(&'a Path, &'a str),
    /// The configuration of the owner is unknown.
    InStack(StackId, &'a str),
}

#[derive(PartialEq, Eq, Hash)]
enum EditKey<'a> {
    /// The change of the block with this address.
    Cause(Span, &'a str, Option<Harm>),
    /// The references to an output.
    Reads(OutputBlockKey<'a>),
}

impl Finding {
    /// The output that is missing or changes.
    pub(crate) fn output_block<'a>(&'a self, snapshot: &'a Snapshot) -> Option<OutputBlockKey<'a>> {
        let output = self.conflict.as_ref()?.missing_output()?;
        let owner = snapshot.stacks.get_lazy(output.owner);
        Some(match owner.and_then(|owner| owner.module()) {
            Some(root) => OutputBlockKey::InModule(&root.directory, &output.name),
            None => OutputBlockKey::InStack(output.owner, &output.name),
        })
    }

    fn edit_key<'a>(&'a self, snapshot: &'a Snapshot) -> Option<EditKey<'a>> {
        if self.is_cause() {
            Some(EditKey::Cause(
                self.location.span,
                self.address.as_deref()?,
                self.harm(),
            ))
        } else {
            self.output_block(snapshot).map(EditKey::Reads)
        }
    }

    /// A copy that also has the stacks, the locations and the doubts of `others`.
    fn joined_with(&self, others: &[&Self]) -> Self {
        let mut joined = self.clone();
        let mut stacks = BTreeSet::from_iter(
            others
                .iter()
                .flat_map(|other| &other.parties)
                .map(|party| party.stack),
        );
        for party in &self.parties {
            stacks.remove(&party.stack);
        }
        if !stacks.is_empty() {
            joined.title += &format!(" (likewise in {})", count_noun(stacks.len(), "more stack"));
        }

        let notes = others.iter().flat_map(|other| &other.notes);
        let notes =
            notes.filter(|note| note.audience == Audience::All && !self.notes.contains(note));
        joined.notes.extend(
            BTreeSet::from_iter(notes)
                .into_iter()
                .take(MAX_NOTES)
                .cloned(),
        );

        let reads = others
            .iter()
            .filter(|other| other.location != self.location);
        let reads =
            reads.map(|other| RelatedLocation::new("it is also read here", other.location.clone()));
        let all = once(&self).chain(others);
        let related = all
            .flat_map(|finding| finding.related.iter().cloned())
            .chain(reads);
        let mut seen = HashSet::new();
        let distinct = related
            .filter(|related| seen.insert((related.location.clone(), related.message.clone())));
        joined.related = limit_related(distinct, |related| related);
        joined
    }
}

/// The findings of one file as an editor shows them. Different severities stay apart.
pub(crate) fn join_findings<'a>(
    snapshot: &'a Snapshot,
    findings: impl IntoIterator<Item = &'a Finding>,
) -> impl Iterator<Item = Cow<'a, Finding>> {
    let key = |finding: &'a Finding| {
        Some((
            finding.edit_key(snapshot)?,
            finding.code,
            finding.severity.as_str(),
        ))
    };
    group_by_key(findings, key)
        .into_iter()
        .map(|(first, others)| match others[..] {
            [] => Cow::Borrowed(first),
            _ => Cow::Owned(first.joined_with(&others)),
        })
}

/// Groups findings by key as `(first, others)`, in their original order. A finding without a key
/// forms its own group.
pub(crate) fn group_by_key<'a, Key: Eq + Hash>(
    findings: impl IntoIterator<Item = &'a Finding>,
    key: impl Fn(&'a Finding) -> Option<Key>,
) -> Vec<(&'a Finding, Vec<&'a Finding>)> {
    let mut groups: Vec<(_, Vec<_>)> = Vec::new();
    let mut positions = HashMap::new();
    for finding in findings {
        let position = key(finding).map(|key| *positions.entry(key).or_insert(groups.len()));
        match position.and_then(|position| groups.get_mut(position)) {
            Some((_, others)) => others.push(finding),
            None => groups.push((finding, Vec::new())),
        }
    }
    groups
}
