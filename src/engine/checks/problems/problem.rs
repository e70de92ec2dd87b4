//! Places and groups findings, so that people read about each edit once.

use std::borrow::Cow;
use std::cmp::Reverse;

use gantrycd_analysis::Snapshot;
use gantrycd_claims::Harm;
use gantrycd_language::eval::Location;

use super::story::{sort_worst_first, tell};
use super::{FindingGroup, group_by_key};
use crate::{Finding, Severity};

/// Where people read the problems.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Medium {
    /// It takes the findings of one file, with their copies, and marks each side of a conflict.
    Editor,
    /// It takes all findings, after [`choose_causes`](super::choose_causes).
    Report,
}

/// All findings with one cause, or else one [`FindingGroup`].
pub struct Problem<'a> {
    /// Has the words for all its findings.
    pub shown: Cow<'a, Finding>,
    /// The edit, if that is known.
    pub location: Location,
    /// The worst comes first. Never empty.
    pub parts: Vec<FindingGroup<'a>>,
}

impl<'a> Problem<'a> {
    /// The problems have the order of their first findings.
    pub fn list(
        snapshot: &'a Snapshot,
        findings: impl IntoIterator<Item = &'a Finding>,
        medium: Medium,
    ) -> Vec<Self> {
        let groups = match medium {
            Medium::Report => FindingGroup::by_subject(snapshot, findings),
            Medium::Editor => {
                let shown = findings
                    .into_iter()
                    .filter(|it| !it.is_replaced_by_copies(snapshot));
                FindingGroup::by_block(snapshot, shown)
            }
        };
        let by_cause = group_by_key(&groups, |group| {
            Some(group.main.find_place(snapshot, medium)?.0)
        });
        let problems = by_cause.into_iter().map(|(first, others)| {
            let parts = [first].into_iter().chain(others).cloned();
            Self::new(snapshot, parts.collect(), medium)
        });
        problems.collect()
    }

    fn new(snapshot: &Snapshot, mut parts: Vec<FindingGroup<'a>>, medium: Medium) -> Self {
        // A hint only says that its text may be a cause too.
        let is_marked = |part: &FindingGroup| part.main.severity_in_editor() > Severity::Hint;
        if medium == Medium::Editor && parts.iter().any(is_marked) {
            parts.retain(is_marked);
        }
        parts.sort_by_key(|part| Reverse((part.main.severity, part.main.harm())));
        let main = parts[0].main;
        let findings = Vec::from_iter(parts.iter().flat_map(FindingGroup::findings));
        let (mut shown, location) = match (medium, main.find_place(snapshot, medium)) {
            (Medium::Editor, _) => {
                let shown = join(findings, "this line");
                let location = shown.locate_in_editor(snapshot);
                (shown, location)
            }
            (Medium::Report, Some((key, location))) => {
                let caused = findings.into_iter().filter(|it| {
                    it.find_place(snapshot, medium)
                        .is_some_and(|(own, _)| own == key)
                });
                let copies = Vec::from_iter(caused.map(Finding::at_cause));
                let is_at_line =
                    |copy: &Finding| copy.location == location || copy.is_replaced_at(&location);
                let place = if copies.iter().all(is_at_line) {
                    "this line"
                } else {
                    "this block"
                };
                (
                    Cow::Owned(join(Vec::from_iter(&copies), place).into_owned()),
                    location,
                )
            }
            (Medium::Report, None) => {
                let shown = main
                    .copy_at_edit()
                    .unwrap_or_else(|| main.at_calls(snapshot).swap_remove(0));
                return Self {
                    location: shown.location.clone(),
                    shown: Cow::Owned(shown),
                    parts,
                };
            }
        };
        name_stack(snapshot, &mut shown, &location);
        match medium {
            Medium::Editor => name_deleted_block(&mut shown),
            Medium::Report => shown.to_mut().location = location.clone(),
        }
        Self {
            shown,
            location,
            parts,
        }
    }

    pub fn findings(&self) -> impl Iterator<Item = &'a Finding> {
        self.parts.iter().flat_map(FindingGroup::findings)
    }

    /// Whether [`Self::shown`] leaves out findings or their locations.
    pub fn has_details(&self) -> bool {
        self.shown.is_story || self.parts.len() > 1
    }

    /// Its worst harm to another stack. `None` also if an editor counts that at a likelier cause.
    pub fn counted_harm(&self) -> Option<Harm> {
        let counted = self
            .findings()
            .filter(|it| it.is_cause() && !it.is_copy() && !it.is_repeated_at_cause());
        counted.filter_map(Finding::harm).max()
    }
}

/// The worst finding gives the code and the severity. `findings` is never empty.
fn join<'a>(mut findings: Vec<&'a Finding>, comment_place: &str) -> Cow<'a, Finding> {
    let own = Vec::from_iter(findings.iter().copied().filter(|it| it.edit.is_none()));
    findings.retain(|it| it.edit.is_none() || !own.iter().any(|own| is_other_side(own, it)));
    sort_worst_first(&mut findings);
    let main = findings[0];
    if main.impact.is_some() {
        tell(&findings, comment_place).map_or(Cow::Borrowed(main), Cow::Owned)
    } else if findings.len() == 1 {
        Cow::Borrowed(main)
    } else {
        Cow::Owned(main.joined_with(&findings[1..]))
    }
}

/// Two new resources in one slot each get a finding, and both say the same.
fn is_other_side(own: &Finding, other: &Finding) -> bool {
    let harms = |cause: &Finding, victim: &Finding| {
        let mut rows = cause.conflict.iter().flat_map(|it| it.victim_rows());
        rows.any(|row| victim.parties.contains(&row.into()))
    };
    (own.code, own.severity) == (other.code, other.severity)
        && harms(own, other)
        && harms(other, own)
}

/// In a file that several stacks use, the title must say whose apply it means.
fn name_stack(snapshot: &Snapshot, shown: &mut Cow<Finding>, location: &Location) {
    if !shown.is_story
        && (shown.conflict.is_some() || shown.impact.is_some())
        && let Some(row) = shown.parties[0].row()
        && let Some(file) = snapshot.file(&location.path)
        && let [first, .., last] = snapshot.nodes_of_file(file)
        && first.stack != last.stack
    {
        shown
            .to_mut()
            .title
            .insert_str(0, &format!("{}: ", row.stack));
    }
}

/// The title stands above the next block, which is not to blame. That of an output names it already.
fn name_deleted_block(shown: &mut Cow<Finding>) {
    if shown.location.span.is_empty()
        && let Some(impact) = &shown.impact
        && let Some(block) = &impact.first().deleted
        && !impact.first().is_output
    {
        let address = block.header[block.header.len() - 2..].join(".");
        shown.to_mut().title += &format!(" ({address} is deleted)");
    }
}
