//! An object that several resources manage. `managers::duplicates` finds these.

use gantrycd_identity::{ParentObject, Server};
use imbl::{OrdMap, OrdSet};

use crate::model::conflict::Conflict;
use crate::model::harm::Harm;
use crate::model::keys::{ObjectKey, RowRef};
use crate::model::timing::Timing;

/// An object that is claimed at more than one address, recorded or planned.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Duplicate {
    pub key: ObjectKey,
    /// The claims in the states.
    pub recorded: Claimants,
    /// The claims after the next apply of all stacks.
    pub planned: Claimants,
    /// The claims on the object that exists now: the recorded ones, and those of `import` blocks.
    pub(crate) existing: Claimants,
    /// The claims that are parties of the conflicts. Set only if the claims are on several servers.
    pub(crate) named: Option<Claimants>,
    /// The servers, if each claim has its own. Then the objects only have the same id.
    pub separate_servers: Vec<Server>,
    /// One for each harm and server, the worst first. Never empty.
    pub conflicts: Vec<Conflict>,
    /// Whether it includes claims from stacks that may never be deployed, and so proves nothing.
    pub is_tentative: bool,
    /// For a proven duplicate, the larger group that also includes tentative claims. It is stored
    /// separately so that a scratch folder can't change the findings of deployed stacks.
    pub(crate) extended: Option<Box<Self>>,
}

/// The claims on one object at one time.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Claimants {
    /// One row for each address, sorted by stack and address.
    pub rows: Vec<RowRef>,
    /// Whether the rows belong to several stacks.
    pub across_stacks: bool,
}

impl Duplicate {
    /// The group that includes tentative claims, if the object has any.
    pub fn with_tentative_claims(&self) -> Option<&Self> {
        if self.is_tentative {
            Some(self)
        } else {
            self.extended.as_deref()
        }
    }

    /// The worst harm of any next apply. `None` if the applies certainly end the duplicate, if
    /// each claim has its own server, or if the duplicate is tentative.
    pub fn harm(&self) -> Option<Harm> {
        self.conflicts[0].harm
    }

    /// Whether some of the claims are certainly about different objects.
    pub fn has_several_servers(&self) -> bool {
        self.named.is_some()
    }

    /// Whether an apply destroys or renames the object, although another row needs it.
    pub fn is_loss(&self) -> bool {
        self.harm().is_some_and(Harm::is_loss)
    }

    /// Whether the next applies end the duplicate, and no stack loses the object.
    pub fn is_resolved(&self) -> bool {
        self.conflicts[0].is_resolved()
    }

    /// The conflicts in which a row does more than to overwrite settings.
    pub fn one_sided_conflicts(&self) -> impl Iterator<Item = &Conflict> {
        self.conflicts.iter().filter(|it| !it.is_mutual())
    }

    /// The one-sided conflict that a row causes.
    pub fn caused_by(&self, row: RowRef) -> Option<&Conflict> {
        self.one_sided_conflicts()
            .find(|conflict| conflict.causes.contains(&row.into()))
    }

    /// The conflict that concerns a row most.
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

    /// The time at which the object has several claims. A destruction ends them too: see
    /// [`Self::is_resolved`].
    pub fn timing(&self) -> Timing {
        self.conflicts[0].timing
    }

    /// The timing for users, who would take "until the next apply" for the end of the problem.
    pub fn shown_timing(&self) -> Timing {
        self.timing().unless_harmful(!self.is_resolved())
    }

    /// The claims that a finding names.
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

/// The duplicates of one object and of its settings.
#[derive(Clone, Default, Debug)]
pub(crate) struct DuplicateFamily {
    /// One for each realm.
    pub(crate) parents: OrdSet<ObjectKey>,
    pub(crate) settings: OrdSet<ObjectKey>,
}
