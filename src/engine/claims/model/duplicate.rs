//! Describes a *duplicate*: a cloud object that several resources manage, such as one bucket
//! declared in two stacks. `managers::duplicates` finds them.
//!
//! Each [row](gantrycd_identity::StateRow) that manages the object is a *claim* on it. Claims are
//! tracked both as recorded in the states and as planned, because the next apply can create a
//! duplicate, resolve it, or destroy the object while another stack still needs it.

use gantrycd_identity::{ParentObject, Server};
use imbl::{OrdMap, OrdSet};

use crate::model::conflict::Conflict;
use crate::model::harm::Harm;
use crate::model::keys::{ObjectKey, RowRef};
use crate::model::timing::Timing;

/// An object that is managed at more than one resource address, either now or after the next apply.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Duplicate {
    pub key: ObjectKey,
    /// The claims that are in the states now.
    pub recorded: Claimants,
    /// The claims that exist after every stack's next apply.
    pub planned: Claimants,
    /// The claims on the object as it exists now: those in the states, plus those from `import`
    /// blocks.
    pub(crate) existing: Claimants,
    /// The claims that take part in `conflicts`. Only set if the claims are spread over several API
    /// servers.
    pub(crate) named: Option<Claimants>,
    /// The API servers, if no two claims conflict on the same one. The objects then merely share an
    /// ID.
    pub separate_servers: Vec<Server>,
    /// One conflict per kind of effect and server, worst first. Never empty.
    pub conflicts: Vec<Conflict>,
    /// Whether the duplicate is unproven, because it includes claims from stacks that may never be
    /// deployed, or from resources whose tags are unknown.
    pub is_tentative: bool,
    /// For a proven duplicate, the larger group that also includes tentative claims. It is stored
    /// separately so that a scratch folder can't change the findings of deployed stacks.
    pub(crate) extended: Option<Box<Self>>,
}

/// The resource instances that manage an object at one point in time.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Claimants {
    /// One row per resource address, grouped by stack.
    pub rows: Vec<RowRef>,
    /// Whether the rows belong to several stacks.
    pub across_stacks: bool,
}

impl Duplicate {
    /// Returns the version of this duplicate that includes tentative claims, if there are any.
    pub fn with_tentative_claims(&self) -> Option<&Self> {
        if self.is_tentative {
            Some(self)
        } else {
            self.extended.as_deref()
        }
    }

    /// Returns the worst effect of any stack's next apply. `None` if the applies are certain to
    /// resolve the duplicate, if each claim is on its own server, or if the duplicate is tentative.
    pub fn harm(&self) -> Option<Harm> {
        self.conflicts[0].harm
    }

    /// Whether the claims span several API servers, so that some of them refer to different
    /// objects.
    pub fn has_several_servers(&self) -> bool {
        self.named.is_some()
    }

    /// Whether an apply destroys or renames the object while another resource still needs it.
    pub fn is_loss(&self) -> bool {
        self.harm().is_some_and(Harm::is_loss)
    }

    /// Whether the next applies resolve the duplicate without any stack losing the object.
    pub fn is_resolved(&self) -> bool {
        self.conflicts[0].is_resolved()
    }

    /// Returns the conflicts that a particular resource is to blame for, because it does more than
    /// overwrite settings.
    pub fn one_sided_conflicts(&self) -> impl Iterator<Item = &Conflict> {
        self.conflicts.iter().filter(|it| !it.is_mutual())
    }

    /// Returns the one-sided conflict that `row` causes, if any.
    pub fn caused_by(&self, row: RowRef) -> Option<&Conflict> {
        self.one_sided_conflicts()
            .find(|conflict| conflict.causes.contains(&row.into()))
    }

    /// Returns the conflict that is most relevant to `row`, preferring one that it causes.
    pub fn conflict_of(&self, row: RowRef) -> &Conflict {
        if self.has_several_servers() {
            let own = self
                .conflicts
                .iter()
                .find(|it| it.parties().any(|party| party == row.into()));
            return self.caused_by(row).or(own).unwrap_or(&self.conflicts[0]);
        }
        let mutual = || self.conflicts.last().filter(|it| it.is_mutual());
        let conflict = self.caused_by(row).or_else(mutual);
        conflict.unwrap_or(&self.conflicts[0])
    }

    /// Returns when the object has several claims. `UntilApply` doesn't imply a safe outcome, since
    /// destroying the object also removes the duplicate. See [`Self::is_resolved`].
    pub fn timing(&self) -> Timing {
        self.conflicts[0].timing
    }

    /// Returns the timing to display. `UntilApply` is only shown for resolved duplicates, because
    /// users would take it to mean that the problem goes away.
    pub fn shown_timing(&self) -> Timing {
        self.timing().unless_harmful(!self.is_resolved())
    }

    /// Returns the claims to list in a finding.
    pub fn claimants(&self) -> &Claimants {
        if let Some(named) = &self.named {
            return named;
        }
        match self.timing() {
            _ if self.is_loss() => &self.existing,
            Timing::UntilApply => &self.recorded,
            Timing::Always | Timing::AfterApply => &self.planned,
        }
    }
}

pub(crate) type Families = OrdMap<ParentObject, DuplicateFamily>;

/// The duplicates of one object and of the resources that configure it, such as a bucket and its
/// policy.
#[derive(Clone, Default, Debug)]
pub(crate) struct DuplicateFamily {
    /// The duplicates of the object itself, one per realm.
    pub(crate) parents: OrdSet<ObjectKey>,
    pub(crate) settings: OrdSet<ObjectKey>,
}
