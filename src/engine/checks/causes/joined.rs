//! Joins the findings that one edit causes in one file, so that an editor shows them once.
//!
//! The store keeps them apart, because baselines and comments accept each stack on its own.

use std::borrow::Cow;
use std::collections::{BTreeSet, HashMap, HashSet};
use std::hash::Hash;
use std::iter::once;
use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{Span, count_noun, join_names};
use gantrycd_claims::Harm;
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;

use crate::conflict::MAX_NOTES;
use crate::finding::Audience;
use crate::{Finding, FindingsByFile, RelatedLocation, Severity, limit_related};

use super::impact::DeletedBlock;
use super::story::{sort_worst_first, tell};

/// An `output` block. All stacks with one root module share it.
#[derive(PartialEq, Eq, Hash)]
pub enum OutputBlockKey<'a> {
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

#[derive(PartialEq, Eq, Hash)]
enum JoinKey<'a> {
    /// All harm that one line causes. The location of a deleted block only stands in for it.
    Cause(Location, Option<&'a DeletedBlock>),
    /// With the code and the severity.
    Edit(EditKey<'a>, &'static str, &'static str),
}

impl Finding {
    /// The output that is missing or changes.
    pub fn output_block<'a>(&'a self, snapshot: &'a Snapshot) -> Option<OutputBlockKey<'a>> {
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
        let in_stack = others.iter().filter(|other| other.stack() == self.stack());
        let mut resources = BTreeSet::from_iter(in_stack.map(|other| &other.address));
        resources.remove(&self.address);
        if !resources.is_empty() {
            joined.title += &format!(" (and {})", count_noun(resources.len(), "more resource"));
        }
        if !stacks.is_empty() {
            joined.title += &format!(" (likewise in {})", count_noun(stacks.len(), "more stack"));
            let names = join_names(stacks.iter(), ", ");
            joined = joined.with_detail(format!("the other stacks are {names}"));
        }

        // The notes about other resources would seem to describe this one.
        let alike = others.iter().filter(|other| other.address == self.address);
        let notes = alike.flat_map(|other| &other.notes);
        let notes = notes.filter(|note| {
            note.is_shown_in(Audience::Editors)
                && note.is_shown_in(Audience::Reports)
                && !self.notes.contains(note)
        });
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

    /// The stack of the resource, if other stacks use the file too.
    fn stack_in_shared_file(&self, snapshot: &Snapshot) -> Option<StackId> {
        if self.is_story || self.conflict.is_none() && self.impact.is_none() {
            return None;
        }
        let stack = self.parties[0].row()?.stack;
        let nodes = snapshot.nodes_of_file(snapshot.file(&self.location.path)?);
        let is_shared = nodes.first()?.stack != nodes.last()?.stack;
        is_shared.then_some(stack)
    }
}

/// The findings of one file as an editor shows them.
pub fn join_findings<'a>(
    snapshot: &'a Snapshot,
    findings: impl IntoIterator<Item = &'a Finding>,
) -> impl Iterator<Item = Cow<'a, Finding>> {
    let key = |finding: &'a Finding| {
        if finding.impact.is_some() || finding.is_at_cause_site() {
            let span = finding.location.span;
            let deleted = finding
                .impact
                .as_ref()
                .and_then(|it| it.first().deleted.as_ref());
            let is_stand_in = !finding.is_at_cause_site() && !span.is_empty();
            return Some(JoinKey::Cause(
                locate_line(snapshot, &finding.location),
                deleted.filter(|_| is_stand_in),
            ));
        }
        let severity = finding.severity_in_editor().as_str();
        Some(JoinKey::Edit(
            finding.edit_key(snapshot)?,
            finding.code,
            severity,
        ))
    };
    let shown = findings
        .into_iter()
        .filter(|it| !it.is_replaced_by_calls() && !it.is_replaced_by_edits())
        .filter(|it| !it.is_hidden_by_leader() && !it.is_caused_nearby(snapshot));
    group_by_key(shown, key)
        .into_iter()
        .map(|(first, mut group)| {
            group.insert(0, first);
            // A hint only says that its text may be a cause too.
            if group
                .iter()
                .any(|it| it.severity_in_editor() > Severity::Hint)
            {
                group.retain(|it| it.severity_in_editor() > Severity::Hint);
            }
            join_group(snapshot, group, "this line")
        })
}

/// The start of the line of a location.
pub(super) fn locate_line(snapshot: &Snapshot, location: &Location) -> Location {
    let (path, offset) = (&location.path, location.span.start);
    // A finding between stacks can be older than the text.
    let source = snapshot
        .source(path)
        .filter(|it| offset as usize <= it.text().len());
    let start = source.map_or(offset, |it| it.line_start(offset));
    Location::new(path, Span::empty_at(start as usize))
}

/// The harm that a file causes, once for each cause.
pub fn joined_harms<'a>(
    snapshot: &'a Snapshot,
    findings: &'a FindingsByFile,
    path: &Path,
) -> Vec<Cow<'a, Finding>> {
    let harmful = findings
        .with_relocated(path)
        .filter(|it| it.caused_harm().is_some() && !it.is_copy() && !it.is_repeated_at_cause());
    join_findings(snapshot, harmful).collect()
}

/// The worst finding gives the code and the severity. `group` is never empty.
pub(super) fn join_group<'a>(
    snapshot: &Snapshot,
    mut group: Vec<&'a Finding>,
    comment_place: &str,
) -> Cow<'a, Finding> {
    sort_worst_first(&mut group);
    let (main, others) = (group[0], &group[1..]);
    let mut joined = if main.impact.is_some() {
        tell(&group, comment_place).map_or(Cow::Borrowed(main), Cow::Owned)
    } else if others.is_empty() {
        Cow::Borrowed(main)
    } else {
        Cow::Owned(main.joined_with(others))
    };
    if let Some(stack) = joined.stack_in_shared_file(snapshot) {
        const APPLY: &str = "The next apply";
        let title = &mut joined.to_mut().title;
        if title.starts_with(APPLY) && !title[APPLY.len()..].starts_with(" of ") {
            title.insert_str(APPLY.len(), &format!(" of {stack}"));
        } else {
            title.insert_str(0, &format!("{stack}: "));
        }
    }
    joined
}

/// Groups items by key as `(first, others)`, in their original order. An item without a key
/// forms its own group.
pub fn group_by_key<'a, Item, Key: Eq + Hash>(
    items: impl IntoIterator<Item = &'a Item>,
    key: impl Fn(&'a Item) -> Option<Key>,
) -> Vec<(&'a Item, Vec<&'a Item>)> {
    let mut groups: Vec<(_, Vec<_>)> = Vec::new();
    let mut positions = HashMap::new();
    for item in items {
        let position = key(item).map(|key| *positions.entry(key).or_insert(groups.len()));
        match position.and_then(|position| groups.get_mut(position)) {
            Some((_, others)) => others.push(item),
            None => groups.push((item, Vec::new())),
        }
    }
    groups
}
