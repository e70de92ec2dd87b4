//! Chooses the title, label, notes and advice for a duplicate (several resources that manage the
//! same object), from the point of view of one [row](gantrycd_identity::StateRow).
//!
//! The wording depends on the conflict's harm, meaning what the next apply does to the other
//! resources. If both buckets have been applied, the title is "This bucket is also managed by stack
//! `legacy`". Deleting one of the blocks changes it to "The next apply destroys a bucket managed by
//! stack `legacy`".
//!
//! If the resources may really be separate objects, the advice can suggest a *realm*: a tag value
//! that tells apart objects with equal IDs, such as those on different emulators.

use gantrycd_analysis::{ClaimedObjects, Snapshot};
use gantrycd_base::text::{
    capitalize, describe_counted_stacks, join_briefly, quote, quote_briefly, with_article,
};
use gantrycd_claims::{Conflict, Duplicate, Harm, RowRef, Timing};
use gantrycd_identity::partial_id::readable_id;
use gantrycd_identity::{IdOrigin, ResourceType, Server, TagScheme};
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;
use gantrycd_plan::{Action, ChangeEvidence, OnConflict, PlanReason, ResolvedRow, object_noun};

use super::realm_advice::RealmAdvice;
use super::{DuplicateTexts, have_one_identity, is_tentative};
use crate::model::steps::{Add, Alternative, Investigate, Recipe, Step};
use crate::model::{Check, Finding, NoteVisibility, Severity};
use crate::remedies::kept_object::advise_on_loss;
use crate::remedies::new_resource::advise_on_new_resource;
use crate::remedies::shared_object::advise_on_import;
use crate::rules::stacks::harm_wording::{
    FAILS_IF_DIFFERENT, describe_change, describe_double_creation, doubt_failure, name_object,
};

/// Everything needed to word the finding for one resource instance in a duplicate.
pub(super) struct DuplicateWording<'a> {
    pub(super) snapshot: &'a Snapshot,
    pub(super) group: &'a Duplicate,
    pub(super) conflict: &'a Conflict,
    pub(super) check: &'a Check,
    pub(super) texts: &'a DuplicateTexts,
    pub(super) row: RowRef,
    pub(super) location: &'a Location,
    /// A summary that lists the resources' addresses and their shared identity.
    pub(super) facts: String,
    pub(super) objects: ClaimedObjects,
    pub(super) claimants: &'a NamedRows<'a>,
    /// The resources that already manage or are importing the object. See [`find_owners`].
    pub(super) owners: &'a [RowRef],
    /// The one resource that the change adds to the duplicate.
    pub(super) newcomer: Option<RowRef>,
    /// Returns the advice to leave the object to one stack, which is the same for all of them.
    pub(super) release: &'a dyn Fn() -> Step,
    pub(super) realm_advice: Option<&'a RealmAdvice>,
}

/// A sorted list of resource instances, and the stacks to name for them in a message.
pub(super) struct NamedRows<'a> {
    rows: &'a [RowRef],
    /// The stacks of `rows`. If any are in other repositories, only those are kept.
    stacks: Vec<StackId>,
}

impl<'a> NamedRows<'a> {
    pub(super) fn new(rows: &'a [RowRef]) -> Self {
        let mut stacks: Vec<_> = rows.iter().map(|row| row.stack).collect();
        if stacks.iter().any(|stack| stack.is_elsewhere()) {
            stacks.retain(|stack| stack.is_elsewhere());
        }
        stacks.dedup();
        Self { rows, stacks }
    }
}

/// Returns the resource instances that have the object in their state or are importing it. Those in
/// other repositories are always included, and come first.
pub(super) fn find_owners(snapshot: &Snapshot, group: &Duplicate) -> Vec<RowRef> {
    let has_object = |row: &RowRef| {
        let row = snapshot.row(*row);
        row.change.action == Action::Import
            || row
                .recorded_claim()
                .is_some_and(|claim| claim.id == group.key.id)
    };
    let mut owners = group.claimants().rows.clone();
    owners.retain(|row| row.stack.is_elsewhere() || has_object(row));
    owners.sort_by_key(|row| !row.stack.is_elsewhere());
    owners
}

impl DuplicateWording<'_> {
    pub(super) fn finding(&self) -> Finding {
        let own = self.group.caused_by(self.row).map(|_| self.row);
        let cause = own.or(self.conflict.causing_row()).unwrap_or(self.row);
        match self.conflict.harm {
            Some(_) if self.objects == ClaimedObjects::OneEach => self.copied_tag(),
            Some(Harm::Overwrites) => self.overwriting(),
            Some(harm) if harm.is_loss() => self.loss(cause, harm),
            Some(harm) => self.collision(self.newcomer.unwrap_or(cause), harm),
            None if self.group.is_tentative => self.tentative(),
            None if !self.group.separate_servers.is_empty() => self.separate(),
            None => self.ending().with_severity(Severity::Information),
        }
    }

    /// Builds the informational finding for a duplicate that only matters if a stack without state
    /// is ever applied, or if unknown tags set no realm.
    fn tentative(&self) -> Finding {
        let mut rows = [&self.row].into_iter().chain(self.claimants.rows);
        let tentative = *rows
            .find(|row| is_tentative(self.snapshot, **row))
            .unwrap_or(&self.row);
        let (count, addresses) = self.names(self.claimants);
        let others = if self.group.claimants().across_stacks {
            let stacks = self
                .claimants
                .stacks
                .iter()
                .filter(|it| **it != self.row.stack);
            format!("in {}", describe_counted_stacks(count, stacks))
        } else {
            format!("as {addresses}")
        };
        let object = capitalize(&self.object());
        let finding = self.titled(format!("{object} is also declared {others}"));
        let mut finding = match self.snapshot.row(tentative).extras.untagged_claim {
            Some(_) => finding.with_unknown_tags_in(tentative.stack),
            None => finding.tentative_in(tentative.stack),
        };
        // An editor's hover lists every other block, which leaves no room for the caveat.
        if let Some(caveat) = finding.text.notes.last_mut().filter(|_| count > 1) {
            caveat.visibility = NoteVisibility::Reports;
        }
        finding.with_step(self.advise_on_new(tentative, Some(Alternative::IgnoreComment)))
    }

    /// Builds the finding for resources that share an identity tag even though each has its own
    /// object.
    fn copied_tag(&self) -> Finding {
        self.titled(self.also_managed())
            .with_note("these are different objects, but the tag makes gantrycd treat them as one")
            .with_step(self.advise_own_tags())
    }

    fn advise_own_tags(&self) -> Add {
        let key = TagScheme::for_type(&self.group.key.resource_type).identity_key;
        Add::IdentityTags {
            noun: self.noun().to_owned(),
            key: key.to_owned(),
        }
    }

    /// Builds the finding for an apply that destroys or renames the object.
    fn loss(&self, cause: RowRef, harm: Harm) -> Finding {
        let verb = harm.as_str();
        let noun = self.noun();
        let change = describe_change(self.snapshot, cause);
        let finding = if cause == self.row {
            let consumers: Vec<_> = self.conflict.consumer_rows().collect();
            let (_, keepers) = self.names(&NamedRows::new(&consumers));
            self.titled(format!(
                "The next apply {verb} {} managed by {keepers}",
                with_article(noun)
            ))
            .with_label(change)
        } else {
            self.titled(format!("{} {verb} {}", self.apply_of(cause), self.object()))
                .with_note(change)
        };
        finding.with_step(advise_on_loss(self.snapshot, cause))
    }

    /// Builds the finding for an apply that creates or imports an object which another resource
    /// already manages or also creates.
    fn collision(&self, cause: RowRef, harm: Harm) -> Finding {
        let noun = self.noun();
        let apply = self.apply_of(cause);
        let fails = harm == Harm::Fails;
        let older = if self.newcomer.is_some() {
            self.claimants.rows
        } else {
            &[]
        };
        let owner = self.owners.iter().chain(older).find(|row| **row != cause);
        let object = self.object();
        let change = &self.snapshot.row(cause).change;
        let is_renamed = matches!(change.action, Action::Replace | Action::Rename);
        let title = match owner.map(|owner| self.name(*owner, cause)) {
            Some(owner) if fails => {
                format!("{apply} fails: {owner} already manages {object}")
            }
            Some(owner) => format!("{apply} takes over {object} from {owner}"),
            None if !self.group.claimants().across_stacks => return self.overwriting(),
            None => {
                let (_, others) = self.names(self.claimants);
                if is_renamed {
                    format!(
                        "The new name of {object} collides with {} managed by {others}",
                        with_article(noun)
                    )
                } else {
                    describe_double_creation(self.snapshot, self.conflict, &others, &object)
                }
            }
        };
        let names_result = owner.is_some() || !is_renamed;
        let needs_equal_settings =
            names_result && change.on_conflict == Some(OnConflict::AdoptsIfEqual);
        let mut finding = self
            .titled(title)
            .with_details(
                doubt_failure(self.snapshot, self.conflict)
                    .filter(|_| owner.is_none() && !is_renamed),
            )
            .with_notes(needs_equal_settings.then_some(FAILS_IF_DIFFERENT));
        if is_renamed && cause == self.row {
            finding = finding.with_label(describe_change(self.snapshot, cause));
        }
        if let Some(advice) = self.realm_advice.filter(|advice| advice.needs_comment) {
            return advice.add_to(finding);
        }
        finding.with_step(match owner {
            Some(old) if change.action == Action::Import => {
                advise_on_import(self.snapshot, cause, *old)
            }
            None if change.action == Action::Import => Investigate::WhichStateOwns.into(),
            // The owner's next apply is unknown and may be giving up the object. Advising a
            // different name would then hide its destruction.
            Some(old)
                if old.stack != cause.stack
                    && !old.stack.is_elsewhere()
                    && self.snapshot.row(*old).change.action == Action::Unknown =>
            {
                Investigate::Plan(vec![old.stack]).into()
            }
            _ => self.advise_on_new(cause, owner.map(|_| Alternative::DataSource)),
        })
    }

    /// Builds the finding for resources that overwrite each other's changes. The duplicate may
    /// already exist, be introduced by new tags, or be resolved in a way that we can't predict.
    fn overwriting(&self) -> Finding {
        let changes_only_realm =
            || have_one_identity(self.snapshot, self.group, ResolvedRow::recorded_claim);
        let next_apply = match self.group.timing() {
            Timing::AfterApply if !changes_only_realm() => {
                Some("the next apply introduces this duplicate")
            }
            Timing::UntilApply => {
                Some("the next apply may destroy the object. To be sure, run `check --plan`")
            }
            Timing::AfterApply | Timing::Always => None,
        };
        let finding = self.titled(self.also_managed()).with_notes(next_apply);
        match self.realm_advice {
            Some(advice) => advice.add_to(finding),
            // Identical identity tags usually come from a copied block or from `count`.
            None if self.objects == ClaimedObjects::Unknown => finding
                .with_note("they have the same identity tag, so gantrycd treats them as one object")
                .with_detail(format!(
                    "if they really are one object, see {}",
                    Recipe::ChooseOwner
                ))
                .with_step(self.advise_own_tags()),
            None => finding
                .with_detail(self.texts.consequence)
                .with_step(self.advise()),
        }
    }

    /// Chooses the advice for resources that share an object, when no apply does more than
    /// overwrite its settings.
    fn advise(&self) -> Step {
        let rows = self.claimants.rows.iter().copied();
        let mut candidates = self.newcomer.into_iter().chain([self.row]).chain(rows);
        let is_new = |row: &RowRef| {
            !row.stack.is_elsewhere() && self.snapshot.row(*row).change.action == Action::Create
        };
        match candidates.find(is_new) {
            Some(new) => self.advise_on_new(new, None),
            None => (self.release)(),
        }
    }

    fn advise_on_new(&self, new: RowRef, alternative: Option<Alternative>) -> Step {
        if self.has_identity_tag() {
            return self.advise_own_tags().into();
        }
        let arguments = ResourceType::find(&self.group.key.resource_type).used_arguments();
        let mut others = self.owners.iter().chain(self.claimants.rows);
        let owner = others.find(|row| **row != new).unwrap_or(&new);
        advise_on_new_resource(self.snapshot, new, arguments, owner.stack, alternative)
    }

    fn has_identity_tag(&self) -> bool {
        let row = self.snapshot.row(self.row);
        let claim = row.planned_claim().or(row.possible_claim());
        claim.is_some_and(|claim| claim.origin == IdOrigin::Declared)
    }

    /// Builds the finding for a duplicate that the next apply resolves without any stack losing the
    /// object. If `prevent_destroy` makes that plan fail, the finding says so instead.
    fn ending(&self) -> Finding {
        let protected = ChangeEvidence::Prediction(PlanReason::PreventDestroy);
        let mut rows = self
            .group
            .claimants()
            .rows
            .iter()
            .filter(|row| !row.stack.is_elsewhere());
        match rows.find(|row| self.snapshot.row(**row).change.evidence == protected) {
            Some(row) => self
                .titled(self.also_managed())
                .with_note(format!(
                    "the next plan for {} fails because `prevent_destroy` protects the object",
                    row.stack
                ))
                .with_step(
                    self.realm_advice
                        .map_or_else(|| self.advise(), |advice| advice.step.clone().into()),
                ),
            None => self
                .titled(format!(
                    "{} until {}",
                    self.also_managed(),
                    self.resolving_apply()
                ))
                .with_summary("the next apply resolves the duplicate"),
        }
    }

    /// Describes the apply that resolves the duplicate, to follow "until", as in
    /// ``stack `legacy` is applied``.
    fn resolving_apply(&self) -> String {
        let key = &self.group.key;
        let leaves = |row: &&RowRef| {
            let claim = self.snapshot.row(**row).planned_claim();
            claim.is_none_or(|it| it.id != key.id || it.realm != key.realm)
        };
        let rows = self.claimants.rows.iter();
        let rows = rows.filter(|row| !row.stack.is_elsewhere()).filter(leaves);
        let mut stacks: Vec<_> = rows.map(|row| row.stack).collect();
        stacks.dedup();
        if stacks.is_empty() || !self.group.claimants().across_stacks {
            return "the next apply".to_owned();
        }
        match stacks[..] {
            [only] => format!("{only} is applied"),
            _ => format!("{} stacks are applied", stacks.len()),
        }
    }

    /// Builds the finding for objects that have the same ID but are on different servers.
    fn separate(&self) -> Finding {
        let (_, others) = self.names(self.claimants);
        let servers = &self.group.separate_servers;
        let names = servers.iter().map(|server| match server {
            Server::Other { address, .. } => address.to_string(),
            Server::Cloud | Server::Unknown => "the provider's own cloud".to_owned(),
        });
        self.titled(format!(
            "This ID is also used by {others}, but on a different server"
        ))
        .with_severity(Severity::Information)
        .with_note(format!(
            "the endpoints differ: {}",
            join_briefly(servers.len(), names)
        ))
        .with_step(Add::Realms)
    }

    fn also_managed(&self) -> String {
        let (_, others) = self.names(self.claimants);
        if !self.group.claimants().across_stacks {
            let own = quote(self.snapshot.address(self.row));
            let noun = self.noun();
            return if self.has_identity_tag() || self.objects == ClaimedObjects::OneEach {
                format!("{own} has the same identity tag as {others}")
            } else {
                format!("{own} manages the same {noun} as {others}")
            };
        }
        if self.objects == ClaimedObjects::OneEach {
            return format!(
                "Another {} in {others} has the same identity tag",
                self.noun()
            );
        }
        format!("{} is also managed by {others}", capitalize(&self.object()))
    }

    fn titled(&self, title: String) -> Finding {
        let key = &self.group.key;
        let id = quote(readable_id(&key.id));
        let realm = (key.realm.as_ref()).map(|it| format!(" in realm {}", quote(it)));
        self.check
            .finding(self.location.clone(), title)
            .with_summary(&self.facts)
            .with_notes_for(
                NoteVisibility::OnlyReports,
                [format!(
                    "the shared ID is {id}{}",
                    realm.unwrap_or_default()
                )],
            )
    }

    fn noun(&self) -> &str {
        object_noun(&self.group.key.resource_type)
    }

    fn object(&self) -> String {
        name_object(self.snapshot, self.row, self.noun())
    }

    fn apply_of(&self, cause: RowRef) -> String {
        if cause.stack == self.row.stack {
            "The next apply".to_owned()
        } else {
            format!("Applying {}", cause.stack)
        }
    }

    /// Returns the number of other stacks in `named` and a formatted list of them. If there are
    /// none, counts and lists the other resources' addresses instead.
    fn names(&self, named: &NamedRows) -> (usize, String) {
        let own = self.row.stack;
        let count = named.stacks.len() - usize::from(named.stacks.binary_search(&own).is_ok());
        if count > 0 {
            let others = named.stacks.iter().filter(|stack| **stack != own);
            return (count, describe_counted_stacks(count, others));
        }
        let others = named.rows.iter().filter(|row| **row != self.row);
        let count = others.clone().count();
        (
            count,
            quote_briefly(count, others.map(|row| self.snapshot.address(*row))),
        )
    }

    /// Names `row` from the point of view of `viewer`: by its address if they are in the same
    /// stack, and otherwise by its stack.
    fn name(&self, row: RowRef, viewer: RowRef) -> String {
        if row.stack == viewer.stack {
            quote(self.snapshot.address(row))
        } else {
            row.stack.to_string()
        }
    }
}
