//! The reasons why a resource couldn't be compared with other stacks.
//!
//! For example, the resource's module hasn't been downloaded, or its name depends on an unset
//! variable. `check` reports gaps as "not checked", so that an unchecked resource isn't mistaken
//! for one without problems.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_identity::Address;
use gantrycd_identity::overlap::RuleId;
use gantrycd_inputs::project::{ResourceId, RowId};
use gantrycd_inputs::terragrunt::UnitGap;
use serde::{Deserialize, Serialize};

use crate::model::ScopeKey;

/// Why some resources couldn't be compared, or why their next apply can't be predicted.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum GapReason {
    NoState,
    /// The state is outdated or incomplete.
    OldState,
    /// The state was cached by an older release, without the IDs that its resources refer to.
    UnknownUses,
    /// The state was cached by an older release, without the digests of the arguments that force
    /// replacement.
    UnknownReplacements,
    /// The stack has state, but its directory contains no configuration.
    NoConfiguration,
    /// A remote module hasn't been downloaded, or the download is of a different version.
    ModuleNotInstalled,
    /// A module's source is unknown, or its directory is missing or excluded.
    ModuleNotFound,
    /// A module's source is a path inside another module call's download.
    ModuleInDownload,
    /// A file has a syntax error or can't be opened.
    UnreadableFile,
    /// A variable file or backend configuration file can't be opened.
    UnreadableValues,
    EncryptedFile,
    /// Terragrunt may run Terraform on different files from the ones we read.
    UnitFiles(UnitGap),
    /// A Terragrunt stack file may define more units than we found.
    UnreadUnits,
    /// A directory with resources is probably applied, but nothing confirms that it is a stack.
    UnnamedStack,
    /// A directory with resources could be either a stack or a module that nothing calls.
    StackOrModule,
    EmptySubmodule,
    SparseCheckout,
    /// Stacks or dependencies are defined in another tool's files, which we don't read.
    UnreadFormat,
    /// A new resource's account, project or subscription is unknown, and can be supplied through
    /// the `scopes` setting.
    UnknownScope,
    /// A new resource's scope is unknown and can only be set in the provider block, for example
    /// because that block is in a child module.
    UnknownScopeWithoutKey,
    /// A new resource's provider block doesn't set `region`.
    UnknownRegion,
    UnknownZone,
    /// A resource's cluster, server or organization is unknown.
    UnknownEndpoint,
    /// A name, `count` or `for_each` is unknown.
    UnknownValue,
    /// A new resource's ID depends on a variable default that the pipeline may override.
    UnconfirmedDefault,
    /// The next apply may replace an object that another stack depends on.
    MayReplace,
    /// A resource that is about to be imported sets an argument that the import may not populate.
    UnconfirmedImport,
    /// An apply removes an output or changes its structure, and we can't tell whether a downstream
    /// stack will fail as a result.
    UnknownRead,
    /// An apply removes an object, and an unknown argument in another stack may contain its ID.
    UnknownId,
    /// An apply removes a parent object, such as a DNS zone, and a resource may be inside it, but
    /// its state marks the parent's name as sensitive.
    HiddenParent,
    /// The change under review deletes a stack whose state isn't available, so some of its IDs are
    /// unknown.
    DeletedStack,
    /// A gantrycd tag is invalid, which leaves the resource without an identity.
    InvalidTag,
    UnsupportedProvider,
    /// The state refers to the provider by name, without a source address.
    LegacyProvider,
    /// We have no rule that identifies or compares resources of this type, or that predicts a new
    /// object's ID.
    NoRule,
    /// Planning or searching the stack was cut short by a limit.
    Limit,
}

impl GapReason {
    /// Whether the gap comes from the project's setup and exists regardless of edits, like missing
    /// state. The other gaps concern a specific pending change.
    pub fn is_setup_gap(self) -> bool {
        !matches!(
            self,
            Self::MayReplace
                | Self::UnconfirmedImport
                | Self::UnknownRead
                | Self::UnknownId
                | Self::HiddenParent
                | Self::DeletedStack
                | Self::Limit
        )
    }

    /// Whether fetching the current state would close the gap.
    pub fn needs_state(self) -> bool {
        matches!(
            self,
            Self::NoState | Self::OldState | Self::UnknownUses | Self::UnknownReplacements
        )
    }

    /// Whether the gap means that a resource's ID can't be derived from the configuration, although
    /// its state would contain it.
    pub fn is_unknown_id_gap(self) -> bool {
        matches!(
            self,
            Self::UnknownScope
                | Self::UnknownScopeWithoutKey
                | Self::UnknownRegion
                | Self::UnknownZone
                | Self::UnknownValue
                | Self::UnconfirmedDefault
                | Self::NoRule
        )
    }

    /// Whether the gap means that some blocks weren't read. They may have been edited, or may use
    /// another stack's objects.
    pub fn hides_code(self) -> bool {
        matches!(
            self,
            Self::NoConfiguration
                | Self::ModuleNotInstalled
                | Self::ModuleNotFound
                | Self::ModuleInDownload
                | Self::UnreadableFile
                | Self::EncryptedFile
                | Self::UnitFiles(_)
        )
    }
}

impl From<UnitGap> for GapReason {
    fn from(gap: UnitGap) -> Self {
        match gap {
            UnitGap::NotDownloaded | UnitGap::OutdatedDownload => Self::ModuleNotInstalled,
            _ => Self::UnitFiles(gap),
        }
    }
}

/// A block's new instances whose identity is unknown. Some of them may still have a row in the
/// stack, so that they can be checked for overlaps with other resources.
#[derive(Clone, Debug)]
pub(crate) struct UnidentifiedInstances {
    pub block: ResourceId,
    /// The number of instances, or 1 if the number is unknown.
    pub count: usize,
    /// Whether a tag opts all of the instances out of having an identity.
    pub are_opted_out: bool,
    pub gap: IdentityGap,
}

/// Why a new resource's identity is unknown.
#[derive(Clone, Debug)]
pub(crate) struct IdentityGap {
    pub reason: GapReason,
    /// The `scopes` key or the variables that the user could set to close the gap.
    pub causes: Box<[Box<str>]>,
}

impl From<GapReason> for IdentityGap {
    fn from(reason: GapReason) -> Self {
        let causes = Box::default();
        Self { reason, causes }
    }
}

/// Why some resources lack a reliable overlap key, the hash used to match conflicting resources
/// across stacks. This mainly concerns providers without identity rules, for which keys are the
/// only means of comparison.
#[derive(Clone, Default, Debug)]
pub struct KeyGaps {
    /// The reason for each affected row, or `None` if the user has turned the comparison off.
    pub(crate) by_row: BTreeMap<RowId, Option<GapReason>>,
    pub missing_scopes: BTreeSet<ScopeKey>,
    /// Resources of any provider whose state marks their parent's name as sensitive.
    pub(crate) hidden_parents: Vec<(RuleId, Address)>,
}
