//! A problem: its findings, their locations, and one text for all of them.
//!
//! A new `cidr_block` can give one finding for the VPC and one for each subnet. The user reads one
//! problem, at that line.

use std::collections::BTreeSet;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{capitalize, describe_stacks};
use gantrycd_claims::Harm;
use gantrycd_language::eval::Location;

use super::joined::join_texts;
use super::summary::{MessageKind, describe_problem, sort_worst_first};
use crate::evidence::anchors::{Anchor, Role};
use crate::evidence::sides::FindingGroup;
use crate::fixes::allow_fix::acceptance_fix;
use crate::model::{Finding, Fix, Severity, Text, codes};
use crate::run::moved_objects::ends_with_move;

/// All findings with one cause, or else the sides of one conflict.
#[derive(Clone)]
pub struct Problem<'a> {
    pub severity: Severity,
    /// The text to underline: the edit, if that is known.
    pub location: Location,
    pub text: Text,
    /// The first one gives the code. Never empty.
    pub anchors: Vec<Anchor<'a>>,
    /// The findings, the worst first. Never empty.
    pub parts: Vec<FindingGroup<'a>>,
    pub(super) message_kind: MessageKind,
    /// Its worst harm to another stack. `None` also if an editor counts that at a likelier cause.
    pub counted_harm: Option<Harm>,
}

impl<'a> Problem<'a> {
    /// Shows one part of a problem alone, in the words of its check.
    pub fn for_part(part: FindingGroup<'a>) -> Self {
        Self::at(Anchor::own(part.main), vec![part])
    }

    /// Shows one finding at one of its locations.
    pub fn for_anchor(anchor: Anchor<'a>) -> Self {
        let part = FindingGroup::alone(anchor.finding);
        Self::at(anchor, vec![part])
    }

    pub(super) fn at(anchor: Anchor<'a>, parts: Vec<FindingGroup<'a>>) -> Self {
        Self {
            severity: anchor.finding.severity,
            location: anchor.location.clone(),
            text: anchor.text(),
            anchors: vec![anchor],
            parts,
            message_kind: MessageKind::Finding,
            counted_harm: None,
        }
    }

    /// Joins the locations of one cause. `comment_target` says what an `allow` comment would stand
    /// above.
    pub(super) fn for_cause(
        mut anchors: Vec<Anchor<'a>>,
        parts: Vec<FindingGroup<'a>>,
        comment_target: &str,
    ) -> Self {
        let all = anchors.clone();
        anchors.retain(|anchor| {
            !matches!(anchor.role, Role::Edit) || !all.iter().any(|own| repeats(anchor, own))
        });
        sort_worst_first(&mut anchors);
        let mut problem = Self::at(anchors[0].clone(), parts);
        if anchors[0].impact().is_some() {
            (problem.text, problem.message_kind) = describe_problem(&anchors, comment_target);
        } else if anchors.len() > 1 {
            problem.text = join_texts(&anchors);
        }
        problem.anchors = anchors;
        problem
    }

    /// The finding that gives the problem its code.
    pub fn main(&self) -> &'a Finding {
        self.anchors[0].finding
    }

    pub fn findings(&self) -> impl Iterator<Item = &'a Finding> {
        self.parts.iter().flat_map(FindingGroup::findings)
    }

    /// Whether its text sums up several findings. Its notes then name the victims.
    pub fn is_summary(&self) -> bool {
        matches!(self.message_kind, MessageKind::Summary { .. })
    }

    /// Whether its text leaves out findings or their locations.
    pub fn has_details(&self) -> bool {
        self.is_summary() || self.parts.len() > 1
    }

    /// The title, if an edit does more harm than a plain duplicate. Editors show it above the code.
    pub fn headline(&self) -> Option<&str> {
        self.main().is_harmful().then_some(&self.text.title)
    }

    /// Whether the underlined text has no effect, so that editors may fade it.
    pub fn is_unnecessary(&self) -> bool {
        self.main().code == codes::UNUSED_IGNORE
    }

    /// Writes the comment that accepts the harm of a summary or a replacement.
    pub fn acceptance_fix(&self, snapshot: &Snapshot) -> Option<Fix> {
        let (MessageKind::Summary { acceptable_codes }
        | MessageKind::Replacement { acceptable_codes }) = &self.message_kind
        else {
            return None;
        };
        acceptance_fix(
            snapshot,
            &self.anchors[0].location,
            acceptable_codes.as_ref()?,
        )
    }

    /// Starts the title with the name of the stack if several stacks use the file, so that it says
    /// whose apply it means.
    pub(super) fn name_stack(&mut self, snapshot: &Snapshot) {
        let anchor = &self.anchors[0];
        if !self.is_summary()
            && (anchor.finding.conflict.is_some() || anchor.impact().is_some())
            && let Some(row) = anchor.party().and_then(|party| party.row())
            && let Some(file) = snapshot.file(&self.location.path)
            && let [first, .., last] = snapshot.nodes_of_file(file)
            && first.stack != last.stack
        {
            let prefix = capitalize(&format!("{}: ", row.stack));
            self.text.title.insert_str(0, &prefix);
        }
    }

    /// Adds the findings of the stacks that need the objects of this move.
    pub(super) fn add_users_of_move(&mut self, users: &[&'a Finding]) {
        let mut stacks = BTreeSet::new();
        for &user in users {
            if self.findings().any(|own| ends_with_move(user, own)) {
                stacks.extend(user.conflict.iter().flat_map(|it| it.consumer_stacks()));
                self.severity = self.severity.max(user.severity);
                self.text.related.extend_from_slice(&user.text.related);
                self.parts.push(FindingGroup::alone(user));
            }
        }
        if !stacks.is_empty() {
            self.text.add_essential(format!(
                "this also affects {}",
                describe_stacks(stacks.iter())
            ));
        }
    }
}

/// Takes out the findings that belong to the problem of a move among them.
pub(super) fn take_users_of_moves<'a>(findings: &mut Vec<&'a Finding>) -> Vec<&'a Finding> {
    let moves: Vec<_> = findings
        .iter()
        .copied()
        .filter(|it| !it.causes.moved_rows.is_empty())
        .collect();
    findings
        .extract_if(.., |finding| {
            moves.iter().any(|it| ends_with_move(finding, it))
        })
        .collect()
}

/// Whether the finding at an edit only repeats the finding of the edited resource. Two new
/// resources in one slot each get a finding. At the edit of one, both say the same.
fn repeats(anchor: &Anchor, own: &Anchor) -> bool {
    let harms = |cause: &Anchor, consumer: &Anchor| {
        cause
            .finding
            .conflict
            .iter()
            .flat_map(|it| it.consumer_rows())
            .any(|row| consumer.parties().contains(&row.into()))
    };
    !matches!(own.role, Role::Edit)
        && own.finding.code == anchor.finding.code
        && own.finding.severity == anchor.finding.severity
        && harms(own, anchor)
        && harms(anchor, own)
}
