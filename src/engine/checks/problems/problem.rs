//! Defines [`Problem`], the unit that people see in terminal output and editors: a group of related
//! findings with one location and one message.
//!
//! For example, changing a `cidr_block` can produce one finding for the VPC and one for each
//! subnet. The user sees a single problem, on the edited line.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{MAX_NAMES, capitalize, describe_stacks, describe_stacks_up_to, quote};
use gantrycd_claims::Harm;
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;

use super::joined::join_texts;
use super::summary::{MessageKind, describe_problem, sort_worst_first};
use crate::evidence::acceptance::Acceptance;
use crate::evidence::anchors::{Anchor, Role};
use crate::evidence::sides::FindingGroup;
use crate::model::steps::{Add, Backend, Recipe, Step, TakeFix};
use crate::model::{AcceptanceNote, Finding, Fix, RelatedLocation, Severity, Text, codes};
use crate::run::moved_objects::is_resolved_by_move;

const DELETED_HERE: &str = "the block was deleted here";

/// The findings that share a cause or, failing that, the sides of one conflict.
#[derive(Clone)]
pub struct Problem<'a> {
    pub severity: Severity,
    /// The location to underline, which is the edit if we know it.
    pub location: Location,
    pub text: Text,
    /// The findings paired with the locations at which they are shown. The first determines the
    /// problem's code. Never empty.
    pub anchors: Vec<Anchor<'a>>,
    /// The findings, most severe first. Never empty.
    pub parts: Vec<FindingGroup<'a>>,
    pub(super) message_kind: MessageKind,
    acceptance: Option<Acceptance>,
    /// The worst impact on another stack, for use in totals. `None` if there is none, or if the
    /// editor counts it at a more likely cause.
    pub counted_harm: Option<Harm>,
}

impl<'a> Problem<'a> {
    /// Creates a problem from a single part of a larger one, using the check's original message.
    pub fn for_part(part: FindingGroup<'a>) -> Self {
        let mut problem = Self::at(Anchor::own(part.main), vec![part]);
        // The larger problem already says how to accept all of its parts.
        problem.text.acceptance = None;
        problem
    }

    /// Creates a problem that shows a single finding at one of its locations.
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
            acceptance: None,
            counted_harm: None,
        }
    }

    /// Combines anchors that share a cause into one problem.
    pub(super) fn for_cause(mut anchors: Vec<Anchor<'a>>, parts: Vec<FindingGroup<'a>>) -> Self {
        let all = anchors.clone();
        anchors.retain(|anchor| {
            !matches!(anchor.role, Role::Edit) || !all.iter().any(|own| repeats(anchor, own))
        });
        sort_worst_first(&mut anchors);
        let mut problem = Self::at(anchors[0].clone(), parts);
        if anchors[0].impact().is_some() {
            (problem.text, problem.message_kind) = describe_problem(&anchors);
        } else if anchors.len() > 1 {
            problem.text = join_texts(&anchors);
        }
        problem.anchors = anchors;
        problem
    }

    /// Returns the finding that determines the problem's code.
    pub fn main(&self) -> &'a Finding {
        self.anchors[0].finding
    }

    pub fn findings(&self) -> impl Iterator<Item = &'a Finding> {
        self.parts.iter().flat_map(FindingGroup::findings)
    }

    /// Whether the message is a summary instead of a check's own wording. If so, its notes name the
    /// affected stacks.
    pub fn is_summary(&self) -> bool {
        self.message_kind == MessageKind::Summary
    }

    /// Whether the message omits some of the findings or their locations.
    pub fn has_details(&self) -> bool {
        self.is_summary() || self.parts.len() > 1
    }

    /// Names the affected stacks if neither the title nor the `notes` that a report shows do,
    /// because the help may refer to them as "these 4 stacks".
    pub fn describe_unnamed_stacks(&self, notes: &[String]) -> Option<String> {
        let conflicts = self.findings().filter_map(|it| it.conflict.as_ref());
        let stacks: BTreeSet<_> = conflicts.flat_map(|it| it.consumer_stacks()).collect();
        let shown = self.text.title.clone() + &notes.concat();
        let is_unnamed = |stack: &StackId| !shown.contains(&quote(stack.name()));
        (stacks.iter().any(is_unnamed))
            .then(|| format!("this affects {}", describe_stacks_up_to(MAX_NAMES, &stacks)))
    }

    /// Returns the title if the problem is more serious than a plain duplicate. Editors display it
    /// above the code.
    pub fn headline(&self) -> Option<&str> {
        self.main().is_harmful().then_some(&self.text.title)
    }

    /// Returns the recipe for an editor to offer. A duplicate that has to be resolved by hand always
    /// has one, or its first action would be the comment that merely hides it.
    pub fn recipe(&self) -> Option<Recipe> {
        let main = self.main();
        let is_by_hand = match self.text.step() {
            Some(Step::TakeFix(TakeFix::Release { has_fix, .. })) => !has_fix,
            Some(Step::Revise(_) | Step::Add(Add::Variables)) => {
                main.object().is_some() && main.harm().is_some()
            }
            _ => false,
        };
        (self.text.recipe()).or(is_by_hand.then_some(Recipe::ChooseOwner))
    }

    /// Whether the underlined code has no effect, so that editors can fade it out.
    pub fn is_unnecessary(&self) -> bool {
        self.main().code == codes::UNUSED_IGNORE
    }

    /// Builds a fix that suppresses the problem with `allow` comments, if the message offers that.
    pub fn acceptance_fix(&self, snapshot: &Snapshot) -> Option<Fix> {
        self.acceptance.as_ref()?.to_fix(snapshot)
    }

    /// Returns the comments that accept the problem. A note needs none to pass the check, so they
    /// are only shown for one with `--details`, or if the user has tried to suppress it.
    pub fn acceptance_note(&self, has_details: bool) -> Option<&AcceptanceNote> {
        let is_tried = (self.acceptance.as_ref()).is_some_and(|it| !it.unnamed.is_empty());
        let is_wanted = has_details || is_tried || self.severity >= Severity::Warning;
        self.text.acceptance.as_ref().filter(|_| is_wanted)
    }

    /// Says how to accept the problem's losses. Call this once its location is final.
    pub(super) fn offer_acceptance(&mut self, snapshot: &Snapshot) {
        // An object that another stack also manages isn't this stack's to give up, and neither is
        // one in someone else's state.
        let is_foreign = |it: &Finding| {
            it.is_loss_of_shared_object()
                || matches!(
                    it.text.step(),
                    Some(Step::Backend(Backend::RestoreAddress(_)))
                )
        };
        // Leave the notes next to a warning visible.
        let least = self.main().severity.min(Severity::Warning);
        let unanchored = self.findings().map(Anchor::own);
        let mut anchors: Vec<_> = self.anchors.iter().cloned().chain(unanchored).collect();
        anchors.retain(|it| it.finding.is_destructive() && it.finding.severity >= least);
        self.acceptance = Acceptance::find(snapshot, &anchors, &self.location)
            .filter(|_| !self.findings().any(is_foreign));
        self.text.acceptance = self.acceptance.as_ref().map(|it| it.to_note(snapshot));
    }

    /// Prefixes the title with the stack's name if several stacks use the file, to make clear whose
    /// apply it refers to.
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

    /// Returns the main finding's location if it only stands in for a deleted block, like the
    /// stack's `backend`, along with the directory that the block was deleted from.
    pub fn find_stand_in(&self, snapshot: &Snapshot) -> Option<(&'a Location, &'a Arc<Path>)> {
        let main = self.main();
        let block = main.causes.deleted.as_ref()?;
        let stack = snapshot.stacks.get_lazy(main.stack()?)?;
        (stack.backend_location()? == main.location).then_some((&main.location, &block.directory))
    }

    /// Says where the block behind a stand-in was deleted, if the base revision shows it.
    pub(super) fn label_deletion(&mut self, snapshot: &Snapshot) {
        if let Some((stand_in, _)) = self.find_stand_in(snapshot)
            && let Some(line) = Anchor::own(self.main()).locate_deletion(snapshot)
        {
            for related in self
                .text
                .related
                .iter_mut()
                .filter(|it| it.location == *stand_in)
            {
                *related = RelatedLocation::new(DELETED_HERE, line.clone());
            }
            if self.location == line {
                self.text
                    .label
                    .get_or_insert_with(|| DELETED_HERE.to_owned());
            }
        }
    }

    /// Adds those of `users` that are about consumers of the objects which this problem moves
    /// between stacks.
    pub(super) fn add_users_of_move(&mut self, users: &[&'a Finding]) {
        let mut stacks = BTreeSet::new();
        for &user in users {
            if self.findings().any(|own| is_resolved_by_move(user, own)) {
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

/// Removes and returns the findings about consumers of a moving object, if the move is also among
/// `findings`. They belong to the move's problem.
pub(super) fn take_users_of_moves<'a>(findings: &mut Vec<&'a Finding>) -> Vec<&'a Finding> {
    let moves: Vec<_> = findings
        .iter()
        .copied()
        .filter(|it| !it.causes.moved_rows.is_empty())
        .collect();
    findings
        .extract_if(.., |finding| {
            moves.iter().any(|it| is_resolved_by_move(finding, it))
        })
        .collect()
}

/// Whether `anchor`, which is placed at an edit, merely mirrors `own`. For example, two new
/// policies for one bucket each produce a finding about the other, and at the edited one both would
/// say the same thing.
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
