//! Records why a finding occurs: the planned changes behind it, and the source locations
//! responsible for them.
//!
//! For example, a new `cidr` in `prod.tfvars` (the *cause site*) forces the replacement of a VPC
//! (the *root cause*), and with it a subnet that another stack uses. The resources or stacks
//! involved are the finding's *parties*.
//!
//! These facts are stored in the finding instead of being looked up later, because an editor may
//! still be showing the finding after the snapshot has changed.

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
    /// The changes made by the first of `changing_parties`.
    pub(crate) impact: Option<Arc<Impact>>,
    /// The locations outside the finding's block that may be responsible for the change.
    pub(crate) sites: Vec<CauseSite>,
    /// The module calls that lead to the parties. Used when the finding isn't caused by a change.
    pub(crate) calls: Vec<CallSite>,
    /// The block whose deletion causes the finding.
    pub(crate) deleted: Option<DeletedBlock>,
    /// For an unfinished move between stacks, the resource instances that the old stack would
    /// destroy.
    pub(crate) moved_rows: Vec<RowRef>,
}

impl Causes {
    pub(crate) fn locations(&self) -> impl Iterator<Item = &Location> {
        let sites = self.sites.iter().map(|site| &site.location);
        sites.chain(self.calls.iter().map(|call| &call.location))
    }
}

/// A resource or stack whose next apply causes a finding. Only these parties have cause sites.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct ChangingParty {
    pub(crate) party: RowOrStack,
    /// The finding's title from this party's point of view, if different.
    pub(crate) title: Option<String>,
}

/// A source location that may be responsible for a party's breaking change, such as a module call
/// or a line in a variable file.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct CauseSite {
    pub(crate) location: Location,
    pub(crate) party: RowOrStack,
    pub(crate) address: Option<String>,
    /// The finding's title from the point of view of `party`.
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

/// The location that represents a resource in its own stack's configuration: a module call, a
/// Terragrunt unit's `source`, or the backend if no code leads to the resource.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct CallSite {
    pub(crate) location: Location,
    pub(crate) row: RowRef,
    /// The finding's title from this resource instance's point of view, if different.
    pub(crate) title: Option<String>,
    pub(crate) address: String,
    pub(crate) related: Vec<RelatedLocation>,
}

/// The planned changes in one stack that lead to a finding.
#[derive(PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct Impact {
    pub(crate) stack: StackId,
    /// The change that directly causes the finding.
    pub(crate) own: NamedChange,
    /// The change that forces `own`, if that is a cascaded change.
    pub(crate) root_cause: Option<NamedChange>,
    /// A noun such as "subnet" for each of the conflict's consumers. Empty unless the consumers'
    /// own objects are affected.
    pub(crate) consumer_nouns: Vec<Box<str>>,
    /// Whether the removed object is replaced by an empty one with the same ID.
    pub(crate) is_emptied: bool,
}

impl Impact {
    /// Returns the change that starts the chain: the root cause if there is one, and otherwise
    /// `own`.
    pub(crate) fn first(&self) -> &NamedChange {
        self.root_cause.as_ref().unwrap_or(&self.own)
    }
}

/// A planned change to a resource or output, with the words and locations needed to report it.
#[derive(PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct NamedChange {
    pub(crate) verb: ChangeVerb,
    pub(crate) noun: Box<str>,
    /// The quoted resource address, or a phrase such as ``the output `vpc_id` ``.
    pub(crate) name: Box<str>,
    /// Where the change happens if not everywhere, as in "in environment `prod`".
    pub(crate) environments: Option<String>,
    /// Why the change happens, as a clause that can follow "because".
    pub(crate) reason: Option<String>,
    /// Where findings about the resource or output are reported.
    pub(crate) location: Option<Location>,
    /// The argument that forces replacement.
    pub(crate) argument: Option<Location>,
    pub(crate) deleted: Option<DeletedBlock>,
    /// Whether adding a `moved` block would preserve the object.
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

/// Identifies a block that was deleted from a module. The value is the same for all stacks that use
/// the module.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(crate) struct DeletedBlock {
    pub(crate) directory: Arc<Path>,
    /// The block's keyword, followed by its labels.
    pub(crate) header: Vec<Box<str>>,
}
