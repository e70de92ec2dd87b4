//! Completes a cross-stack finding from its `Conflict`, adjusting the severity and adding notes
//! according to how strong the evidence is. Every check that reports a conflict goes through here.
//!
//! In a conflict, some stacks or resources (the *causes*) affect others (the *consumers*). Both
//! sides are called its *parties*.
//!
//! ```hcl
//! # app: another stack destroys this queue, and `var.has_worker` is unknown.
//! data "aws_sqs_queue" "jobs" {
//!   count = var.has_worker ? 1 : 0
//!   name  = "jobs"
//! }
//! ```
//!
//! Here `app` may no longer need the queue. That uncertainty lowers the error to a warning, and a
//! note explains why.

use std::collections::BTreeSet;
use std::sync::Arc;

use gantrycd_analysis::{Snapshot, unstable_output_owners};
use gantrycd_base::text::{describe_stacks, quote};
use gantrycd_claims::{
    AffectedConsumer, Ambiguity, Certainty, Conflict, Harm, HarmUncertainty, RowOrStack, RowRef,
    Timing, WeakUse,
};
use gantrycd_identity::output_address;
use gantrycd_identity::overlap::{OverlapRelation, OverlapRole};
use gantrycd_inputs::project::StackId;
use gantrycd_inputs::published::IndexRow;
use gantrycd_plan::Uncertainty;

use super::calls::add_call_sites;
use super::certainty::{describe_assumed_link, is_assumed};
use super::defaults::limit_to_default_names;
use super::sites::add_changing_parties;
use super::state_age::{format_age, published_age};
use crate::model::{
    Finding, FindingNote, MAX_NOTES, NoteVisibility, Phrase, RelatedLocation, Severity,
    advise_on_uncertainty, limit_related,
};

impl Finding {
    /// Attaches a conflict to the finding, and adjusts the severity, notes and call sites to match.
    ///
    /// `parties` are those whose code is at the finding's location, and the messages are about the
    /// first one. Call this last, because its notes belong at the end.
    pub(crate) fn with_conflict(
        mut self,
        snapshot: &Snapshot,
        conflict: &Conflict,
        parties: Vec<RowOrStack>,
    ) -> Self {
        self.address = match conflict.missing_output() {
            Some(output) => Some(output_address(&output.name)),
            None => parties[0].row().and_then(|row| snapshot.address_text(row)),
        };
        self.parties = parties;
        self.conflict = Some(Arc::new(conflict.clone()));
        self = self
            .with_caveats(describe_ignore_comment(snapshot, conflict))
            .with_uncertainties(snapshot, conflict)
            .cap_severity_for_predicted_replacement(snapshot, conflict)
            .with_unstable_outputs(snapshot, conflict)
            .with_parties_elsewhere(snapshot, conflict);
        limit_to_default_names(snapshot, &mut self, conflict);
        add_changing_parties(snapshot, &mut self, conflict);
        add_call_sites(snapshot, &mut self, conflict);
        self
    }

    /// Sets a separate title for each party after the first. Parties that affect each other need
    /// this, because each title has to name the others.
    pub(crate) fn with_site_titles(mut self, title: impl Fn(RowRef) -> Option<String>) -> Self {
        for changing in &mut self.causes.changing_parties {
            if changing.party != self.parties[0] {
                changing.title = changing.party.row().and_then(&title);
            }
        }
        for site in &mut self.causes.calls {
            if Some(site.row) != self.parties[0].row() {
                site.title = title(site.row);
            }
        }
        self
    }

    /// Caps the severity according to how certain the effect on the consumers is, and adds notes
    /// with the reasons. The finding only stays an error if the effect on at least one consumer is
    /// certain.
    fn with_uncertainties(mut self, snapshot: &Snapshot, conflict: &Conflict) -> Self {
        if conflict
            .consumers
            .iter()
            .all(|consumer| consumer.certainty() == Certainty::Certain)
        {
            return self;
        }
        let own = self.parties[0];
        let is_at_cause = conflict.causes.contains(&own);
        let consumers = conflict
            .consumers
            .iter()
            .filter(|consumer| is_at_cause || consumer.party == own);
        let certainty = consumers.clone().map(AffectedConsumer::certainty).max();
        let severity = self.severity;
        self.limit_to(certainty.unwrap_or(Certainty::Certain));
        let is_lowered = self.severity < severity;
        let cause = conflict.causes[0].stack;
        // Don't mention a weak use in a stack that is seriously affected in some other way.
        let harmed = consumers.clone().filter(|consumer| consumer.is_harmed());
        if harmed.clone().any(is_assumed) && harmed.clone().all(is_assumed) {
            self.withdraw_state_changes(snapshot);
        }
        let harmed: BTreeSet<_> = harmed.map(|consumer| consumer.party.stack).collect();
        let consumers = consumers.filter(|it| it.is_harmed() || !harmed.contains(&it.party.stack));
        let mut caveats = BTreeSet::new();
        let mut needless = BTreeSet::new();
        for consumer in consumers {
            let is_needless = match &snapshot.revision {
                // The finding is justified by another stack that is seriously affected.
                _ if !consumer.is_harmed() && !harmed.is_empty() => true,
                _ if !has_recorded_use(snapshot, consumer) => false,
                Some(revision) => !revision.edits(consumer.party.stack),
                // Without a base revision, the stack may have been edited. That is only worth
                // mentioning if it lowered the severity.
                None => !is_lowered,
            };
            let notes = if is_needless {
                &mut needless
            } else {
                &mut caveats
            };
            notes.extend(describe_assumed_link(consumer));
            notes.extend(describe_uncertainty(snapshot, consumer, cause));
        }
        self.with_caveats(caveats.into_iter().take(MAX_NOTES))
            .with_notes_for(
                NoteVisibility::Messages,
                needless.into_iter().take(MAX_NOTES),
            )
    }

    /// Lowers an error to a warning if it depends on a replacement that was only predicted from our
    /// table of arguments that force replacement.
    fn cap_severity_for_predicted_replacement(
        mut self,
        snapshot: &Snapshot,
        conflict: &Conflict,
    ) -> Self {
        // Two stacks that share an object or a slot (such as a bucket's only policy) conflict even
        // if nothing is replaced.
        let needs_removal = conflict.harm == Some(Harm::Breaks)
            || conflict.relation() == Some(OverlapRelation::Parent);
        // If the changed argument is part of the slot's key, the slot's rule already proves that
        // the old slot is vacated.
        let slot = conflict
            .overlap_use()
            .filter(|it| it.role() == OverlapRole::Slot);
        let rests_on_table = |cause: &RowOrStack| {
            let stack = snapshot.stacks.try_plan(cause.stack);
            let row = stack
                .zip(cause.row())
                .map(|(stack, at)| &stack.rows[at.row]);
            row.and_then(|row| row.change.replacement())
                .is_some_and(|replacement| {
                    !slot.is_some_and(|used| used.rule().is_named_by(replacement.argument))
                })
        };
        if needs_removal && conflict.causes.iter().any(rests_on_table) {
            self.limit_to(Certainty::Likely);
        }
        self
    }

    /// Lowers an error to a warning if it depends on an output value in an upstream state that the
    /// upstream stack's next apply may change.
    fn with_unstable_outputs(mut self, snapshot: &Snapshot, conflict: &Conflict) -> Self {
        if self.severity != Severity::Error {
            return self;
        }
        let describe = |party: RowOrStack| {
            let owners = unstable_output_owners(snapshot, party.row()?);
            (!owners.is_empty()).then(|| {
                let reader = party.stack;
                let owners = describe_stacks(&owners);
                format!("{reader} uses an output that the next apply of {owners} may change")
            })
        };
        let describe_all = |parties: &mut dyn Iterator<Item = RowOrStack>| {
            let notes: Option<Vec<_>> = parties.map(describe).collect();
            notes?.into_iter().next()
        };
        let consumers = conflict.consumers.iter().map(|consumer| consumer.party);
        let note = describe(self.parties[0])
            .or_else(|| describe_all(&mut conflict.causes.iter().copied()))
            .or_else(|| describe_all(&mut consumers.filter(|party| *party != self.parties[0])));
        if note.is_some() {
            self.limit_to(Certainty::Likely);
        }
        self.with_caveats(note)
    }

    /// Sets the finding's related locations to the affected consumers.
    pub(crate) fn with_consumers(
        mut self,
        conflict: &Conflict,
        describe: impl Fn(&AffectedConsumer) -> String,
    ) -> Self {
        let located = conflict
            .consumers
            .iter()
            .filter_map(|consumer| Some((consumer, consumer.location.as_ref()?)));
        self.text.related = limit_related(located, |(consumer, location)| {
            RelatedLocation::new(describe(consumer), location.clone())
        });
        self
    }

    /// Records the parties that are in other repositories, and caps the severity.
    ///
    /// A finding based on data that other repositories published is at most a warning. If the
    /// problem already exists in the states, it is only informational, so that another repository's
    /// pipeline can't make this one fail.
    fn with_parties_elsewhere(mut self, snapshot: &Snapshot, conflict: &Conflict) -> Self {
        if snapshot.claims_elsewhere().is_none() {
            return self;
        }
        let rows = conflict.parties().filter_map(RowOrStack::row);
        let mut rows: Vec<_> = rows.filter(|row| row.stack.is_elsewhere()).collect();
        if rows.is_empty() {
            return self;
        }
        rows.sort_unstable();
        rows.dedup();
        let published = rows.into_iter().filter_map(|it| snapshot.row_elsewhere(it));
        self.elsewhere = published.cloned().collect();
        let is_own_and_new =
            |consumer: &AffectedConsumer| consumer.is_new && consumer.party == self.parties[0];
        let is_planned = self.is_cause()
            || conflict.timing == Timing::AfterApply
            || conflict.consumers.iter().any(is_own_and_new);
        self.limit_to(if is_planned {
            Certainty::Likely
        } else {
            Certainty::Possible
        });
        let notes = self.elsewhere.iter().take(MAX_NOTES);
        let sources: Vec<_> = notes.map(|row| describe_source(row)).collect();
        let outdated = snapshot.index_outdated_by().map(|age| {
            format!("the organization index isn't responding, and its last response is {age} old")
        });
        // An editor only shows the first caveat.
        self.with_caveats(outdated).with_caveats(sources)
    }
}

/// Whether a consumer's state proves that it uses the object, so that the only uncertainty is
/// whether its configuration still does.
fn has_recorded_use(snapshot: &Snapshot, consumer: &AffectedConsumer) -> bool {
    let stack = snapshot.stacks.get_lazy(consumer.party.stack);
    matches!(consumer.uncertainty, Some(HarmUncertainty::Use(_)))
        && consumer.party.row().is_some()
        && !consumer.is_new
        && stack.is_some_and(|stack| stack.state.is_some() && stack.assumed.is_none())
}

/// Returns a note explaining that the ignore comment on the causing resource has no effect, if it
/// has one.
fn describe_ignore_comment(snapshot: &Snapshot, conflict: &Conflict) -> Option<String> {
    let cause = conflict.causing_row()?;
    let stack = snapshot.stacks.try_plan(cause.stack)?;
    let is_ignored = stack.is_ignored(stack.rows[cause.row].resource_id);
    is_ignored
        .then(|| "an ignore comment doesn't suppress findings about removing an object".to_owned())
}

fn describe_ignored_consumer(snapshot: &Snapshot, consumer: &AffectedConsumer) -> Option<String> {
    let row = consumer.party.row()?;
    let block = snapshot
        .row(row)
        .resource_id
        .map(|id| snapshot.stack(row).resource(id).base());
    // For a stack without configuration, the cached state records that there is a comment but not
    // where.
    let whereabouts = match block.and_then(|block| block.ignore_comments().next()) {
        Some(comment) => format!("at {}", snapshot.describe_line(&comment)),
        None => format!("in {}", row.stack),
    };
    Some(format!(
        "the ignore comment {whereabouts} doesn't protect {} from this apply",
        quote(snapshot.address(row))
    ))
}

/// Builds a note explaining why a consumer may be unaffected and, where possible, how to find out.
fn describe_uncertainty(
    snapshot: &Snapshot,
    consumer: &AffectedConsumer,
    cause: StackId,
) -> Option<FindingNote> {
    let stack = consumer.party.stack;
    let explain = |text: String, uncertainty: &Uncertainty, stack| {
        let note = FindingNote::from(text).because(uncertainty);
        match advise_on_uncertainty(uncertainty, stack) {
            Some(remedy) => note.followed_by(Phrase::from("To be sure, ").then(remedy)),
            None => note,
        }
    };
    Some(match consumer.uncertainty.as_ref()? {
        // Other resources in the stack may be affected for certain, so name the uncertain one.
        HarmUncertainty::Use(uncertainty @ Uncertainty::UnknownName(address)) => explain(
            format!(
                "this assumes that {} in {stack} still refers to it",
                quote(address)
            ),
            uncertainty,
            stack,
        ),
        HarmUncertainty::Use(uncertainty) => explain(
            format!("this assumes that {stack} still needs it"),
            uncertainty,
            stack,
        ),
        HarmUncertainty::Successor(uncertainty) => explain(
            format!("{cause} may create an object in its place"),
            uncertainty,
            cause,
        ),
        HarmUncertainty::Ignored => describe_ignored_consumer(snapshot, consumer)?.into(),
        HarmUncertainty::AssumedAccess => {
            format!("this assumes that {stack} uses the access that it grants").into()
        }
        HarmUncertainty::GeneratedOutput => format!(
            "this assumes that no hook or other unread part of {cause} generates the output"
        )
        .into(),
        HarmUncertainty::EmptyState => {
            format!("the state of {stack} is empty, so this matters only if it is applied again")
                .into()
        }
        HarmUncertainty::Weak(weak) => {
            let uncertainty = describe_weak_use(*weak, stack)?;
            match weak {
                WeakUse::Possible(Ambiguity::UnknownScope) => {
                    FindingNote::for_unknown_scope(&uncertainty)
                }
                WeakUse::Edited => FindingNote::from(uncertainty).because("check its plan"),
                _ => uncertainty.into(),
            }
        }
    })
}

/// Explains why a weak use may be harmless. Returns `None` for a stack without a directory, which
/// is covered by a separate note.
fn describe_weak_use(weak: WeakUse, stack: StackId) -> Option<String> {
    Some(match weak {
        WeakUse::Permission => {
            format!("{stack} only grants access to it, and that policy stays valid")
        }
        WeakUse::Survives => format!("{stack} only needs it when creating or starting a resource"),
        WeakUse::IgnoredChanges => {
            format!(
                "`ignore_changes` covers the argument in {stack}, so the value in its state may \
                 be outdated"
            )
        }
        WeakUse::Edited => {
            format!(
                "{stack} may no longer use it, because this change sets the argument from a \
                 different source"
            )
        }
        WeakUse::Recreated => {
            format!("{stack} finds the new object, but only if the old one is destroyed first")
        }
        WeakUse::MayRemain => format!(
            "the object in {stack} still exists if the deleted resource was never applied, or was \
             only removed from the state"
        ),
        WeakUse::PossibleDuplicate => {
            format!("if {stack} uses the same account, the apply destroys its object too")
        }
        WeakUse::NeedsApply => format!("{stack} picks up the new ID on its next apply"),
        WeakUse::OnlyInState => format!(
            "this data source is only in the state of {stack}, so it may be declared on another \
             branch"
        ),
        WeakUse::OtherName => {
            format!("{stack} now looks up a different name, which no stack declares")
        }
        WeakUse::Fallback => {
            format!("the plan for {stack} won't fail, but may use a different value")
        }
        WeakUse::Possible(Ambiguity::UnknownObject) => {
            "the objects that this block manages are unknown, so the match is based on the name \
             alone"
                .to_owned()
        }
        WeakUse::InList => format!("{stack} only reads it as part of a list, and may not need it"),
        WeakUse::Possible(Ambiguity::UnknownScope) => format!(
            "{stack} may refer to a different object with that name, because one stack's account \
             or server is unknown"
        ),
        WeakUse::Possible(Ambiguity::OtherParent) => {
            format!(
                "{stack} doesn't specify the object's parent, so the name may refer to a \
                 different object"
            )
        }
        WeakUse::Possible(Ambiguity::SeveralObjects) => {
            format!("several objects match, so {stack} may refer to a different one")
        }
        WeakUse::Possible(Ambiguity::UnknownValues) => {
            format!("{stack} builds the name the same way, but from unknown values")
        }
        WeakUse::Possible(Ambiguity::OnlyText) => {
            format!("{stack} contains the same string, which may refer to something else")
        }
        WeakUse::Possible(Ambiguity::UnknownState) => {
            format!("{stack} may read a different state, because part of the address is unknown")
        }
        WeakUse::NoDirectory => return None,
    })
}

/// Describes where a resource instance from another repository comes from, for example `live/a in
/// github.com/acme/a was published 3 days ago (ask #team): <https://…>`.
fn describe_source(row: &IndexRow) -> FindingNote {
    let age = format_age(published_age(row));
    let mut note = format!("{} was published {age} ago", row.stack.describe());
    if let Some(person) = row.stack.person_to_ask() {
        note += &format!(" (ask {person})");
    }
    let note = FindingNote::from(note);
    // The angle brackets keep the message's final period out of the link.
    match (row.url(), row.position()) {
        (Some(url), _) => note.because(format!("<{url}>")),
        (None, Some(position)) => note.because(position),
        (None, None) => note,
    }
}
