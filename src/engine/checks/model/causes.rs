//! The changes and the texts that lead to a finding.
//!
//! For example, a new `cidr` in `prod.tfvars` (the cause site) replaces a VPC (the leader), and
//! with it a subnet that another stack uses. A finding stores these facts, because an editor can
//! show a finding that is older than its snapshot, so no later step can look them up.

use std::path::Path;
use std::sync::Arc;

use gantrycd_claims::{RowOrStack, RowRef};
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;
use gantrycd_plan::causes::Likelihood;
use serde::{Deserialize, Serialize};

use super::RelatedLocation;

#[derive(Clone, Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct Causes {
    pub(crate) changing_parties: Vec<ChangingParty>,
    /// The changes of the first of these parties.
    pub(crate) impact: Option<Arc<Impact>>,
    /// The texts outside of the finding's block that may cause the harm.
    pub(crate) sites: Vec<CauseSite>,
    /// The calls that lead to the parties, if no change causes the finding.
    pub(crate) calls: Vec<CallSite>,
    /// The block whose deletion does the harm.
    pub(crate) deleted: Option<DeletedBlock>,
    /// For an unfinished move: the rows that the old stack destroys.
    pub(crate) moved_rows: Vec<RowRef>,
}

impl Causes {
    pub(crate) fn locations(&self) -> impl Iterator<Item = &Location> {
        let sites = self.sites.iter().map(|site| &site.location);
        sites.chain(self.calls.iter().map(|call| &call.location))
    }
}

/// A party whose next apply is to blame for a finding. Only such a party has cause sites.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct ChangingParty {
    pub(crate) party: RowOrStack,
    /// The title of the finding from the view of this party, if that differs.
    pub(crate) title: Option<String>,
}

/// A text that may decide the harmful change of one party of a finding.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct CauseSite {
    pub(crate) location: Location,
    pub(crate) party: RowOrStack,
    pub(crate) address: Option<String>,
    /// The title of the finding, from the view of this party.
    pub(crate) title: String,
    pub(crate) likelihood: Likelihood,

    pub(crate) impact: Option<Arc<Impact>>,
    /// The module calls through which other stacks manage the same object.
    pub(crate) other_calls: Vec<RelatedLocation>,
}

impl CauseSite {
    pub(crate) fn is_likely(&self) -> bool {
        self.likelihood != Likelihood::Unlikely
    }
}

/// The text that stands for a resource in its own stack: a module call, the source of a unit, or
/// the backend if no code leads to the resource.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct CallSite {
    pub(crate) location: Location,
    pub(crate) row: RowRef,
    /// The title of the finding from the view of this row, if that differs.
    pub(crate) title: Option<String>,
    pub(crate) address: String,
    pub(crate) related: Vec<RelatedLocation>,
}

/// The changes of one stack that lead to a finding.
#[derive(PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct Impact {
    pub(crate) stack: StackId,
    /// The change that does the harm.
    pub(crate) own: NamedChange,
    /// The change that it follows, if there is one.
    pub(crate) root_cause: Option<NamedChange>,
    /// The noun for each victim, if the harm is done to its own object.
    pub(crate) consumer_nouns: Vec<Box<str>>,
    /// Whether an empty object gets the id of the removed one.
    pub(crate) is_emptied: bool,
}

impl Impact {
    /// The change with which the harm starts.
    pub(crate) fn first(&self) -> &NamedChange {
        self.root_cause.as_ref().unwrap_or(&self.own)
    }
}

/// The change of a resource or an output.
#[derive(PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct NamedChange {
    pub(crate) verb: ChangeVerb,
    pub(crate) noun: Box<str>,
    /// The quoted address, or ``the output `vpc_id` ``.
    pub(crate) name: Box<str>,
    /// A clause after "because".
    pub(crate) reason: Option<String>,
    /// The location of its findings.
    pub(crate) location: Option<Location>,
    /// The argument that replaces its object.
    pub(crate) argument: Option<Location>,
    pub(crate) deleted: Option<DeletedBlock>,
    /// Whether a `moved` block keeps its object.
    pub(crate) is_kept_by_move: bool,
    pub(crate) is_output: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub(crate) enum ChangeVerb {
    Destroy,
    Replace,
    Rename,
    Remove,
    Change,
    Create,
}

impl ChangeVerb {
    pub(crate) fn infinitive(self) -> &'static str {
        match self {
            Self::Destroy => "destroy",
            Self::Replace => "replace",
            Self::Rename => "rename",
            Self::Remove => "remove",
            Self::Change => "change",
            Self::Create => "create",
        }
    }
}

/// A block that a module no longer has. All stacks with that module share it.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(crate) struct DeletedBlock {
    pub(crate) directory: Arc<Path>,
    /// The keyword and the labels.
    pub(crate) header: Vec<Box<str>>,
}
