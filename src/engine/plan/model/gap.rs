//! The reasons why a resource is not compared with other stacks.
//!
//! For example, its module is not downloaded, or its name needs an unset variable. `check` reports
//! such gaps, so that an unchecked resource does not look clean.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_identity::Address;
use gantrycd_identity::overlap::RuleId;
use gantrycd_inputs::project::{ResourceId, RowId};
use gantrycd_inputs::terragrunt::UnitGap;
use serde::{Deserialize, Serialize};

use crate::model::ScopeKey;

/// Why resources are not compared, or why their next apply is unknown.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum GapReason {
    NoState,
    /// The state is outdated, or a part of it is missing.
    OldState,
    /// An older release stored the state, without the ids that its resources mention.
    UnknownUses,
    /// An older release stored the state, without the digests of the arguments that replace
    /// objects.
    UnknownReplacements,
    /// The stack has a state, but its directory has no configuration.
    NoConfiguration,
    /// A remote module is not downloaded, or the download is another version.
    ModuleNotInstalled,
    /// The source of a module is unknown, or its directory is missing or excluded.
    ModuleNotFound,
    /// The source of a module is a path into the download of another call.
    ModuleInDownload,
    /// A file has a syntax error, or cannot be opened.
    UnreadableFile,
    /// A variable file or a backend file cannot be opened.
    UnreadableValues,
    EncryptedFile,
    /// Terragrunt may give Terraform other files than those that were read.
    UnitFiles(UnitGap),
    /// A Terragrunt stack file may have more units than were found.
    UnreadUnits,
    /// A directory with resources is probably applied, but nothing shows that it is a stack.
    UnnamedStack,
    /// A directory with resources may be a stack, or a module without a caller.
    StackOrModule,
    EmptySubmodule,
    SparseCheckout,
    /// Files of another tool define stacks or dependencies.
    UnreadFormat,
    /// The account, project or subscription of a new resource is unknown, and `scopes` can name it.
    UnknownScope,
    /// The scope of a new resource is unknown, and only the provider block can name it, for example
    /// in a called module.
    UnknownScopeWithoutKey,
    /// The provider block of a new resource has no `region`.
    UnknownRegion,
    UnknownZone,
    /// The cluster, server or organization of a resource is unknown.
    UnknownEndpoint,
    /// A name, `count` or `for_each` is unknown.
    UnknownValue,
    /// The id of a new resource needs the default of a variable, which the pipeline may override.
    UnconfirmedDefault,
    /// The next apply may replace an object that another stack needs.
    MayReplace,
    /// A block with a pending import sets an argument that the import may not read.
    UnconfirmedImport,
    /// An apply removes or reshapes an output, and it is unknown whether a reader then fails.
    UnknownRead,
    /// An apply removes an object, and an unknown argument of another stack may have its id.
    UnknownId,
    /// An apply removes a parent, and a state hides the name of a parent of that type as sensitive.
    HiddenParent,
    /// The change under review deletes a stack without a state, so some of its ids are unknown.
    DeletedStack,
    /// A gantrycd tag has an error, so that the resource has no identity.
    InvalidTag,
    UnsupportedProvider,
    /// The state names its provider without a source.
    LegacyProvider,
    /// No rule gives the type an identity or a key, or predicts the id of a new object.
    NoRule,
    /// A plan or a search has ended at a limit.
    Limit,
}

impl GapReason {
    /// Whether an argument of the provider block closes the gap, and no setting does.
    pub fn needs_provider_argument(self) -> bool {
        matches!(
            self,
            Self::UnknownScopeWithoutKey | Self::UnknownRegion | Self::UnknownZone
        )
    }

    /// Whether the gap is there with or without an edit, as a missing state is. The other gaps
    /// concern one pending change.
    pub fn is_of_setup(self) -> bool {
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

    /// Whether a current state closes it.
    pub fn needs_state(self) -> bool {
        matches!(
            self,
            Self::NoState | Self::OldState | Self::UnknownUses | Self::UnknownReplacements
        )
    }

    /// Whether the configuration does not give the id of a resource, which its state would have.
    pub fn is_of_unknown_id(self) -> bool {
        self.needs_provider_argument()
            || matches!(
                self,
                Self::UnknownScope | Self::UnknownValue | Self::UnconfirmedDefault | Self::NoRule
            )
    }

    /// Whether blocks were not read, which may be edited, or use an object of another stack.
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

    /// The name in JSON output. It must never change.
    pub fn name(self) -> &'static str {
        match self {
            Self::NoState => "no-state",
            Self::OldState => "old-state",
            Self::UnknownUses => "unknown-uses",
            Self::UnknownReplacements => "unknown-replacements",
            Self::NoConfiguration => "no-configuration",
            Self::ModuleNotInstalled => "module-not-installed",
            Self::ModuleNotFound | Self::ModuleInDownload => "module-not-found",
            Self::UnreadableFile | Self::UnreadableValues => "unreadable-file",
            Self::EncryptedFile => "encrypted-file",
            Self::UnitFiles(_) => "unknown-unit-files",
            Self::UnreadUnits => "unread-units",
            Self::UnnamedStack | Self::StackOrModule => "possible-stack",
            Self::EmptySubmodule => "empty-submodule",
            Self::SparseCheckout => "sparse-checkout",
            Self::UnreadFormat => "unread-format",
            Self::UnknownScope
            | Self::UnknownScopeWithoutKey
            | Self::UnknownRegion
            | Self::UnknownZone
            | Self::UnknownEndpoint => "unknown-scope",
            Self::UnknownValue | Self::UnconfirmedDefault => "unknown-value",
            Self::MayReplace => "may-replace",
            Self::UnconfirmedImport => "unconfirmed-import",
            Self::UnknownRead => "unknown-read",
            // Both say that a block may need a removed object. Only their remedies differ.
            Self::UnknownId | Self::HiddenParent => "unknown-id",
            Self::DeletedStack => "deleted-stack",
            Self::InvalidTag => "invalid-tag",
            Self::UnsupportedProvider | Self::LegacyProvider => "unsupported-provider",
            Self::NoRule => "no-rule",
            Self::Limit => "analysis-limit",
        }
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

/// The new instances of one block whose identity is unknown. Some of them may have a row for their
/// keys.
#[derive(Clone, Debug)]
pub(crate) struct UnidentifiedInstances {
    pub block: ResourceId,
    /// The number of instances, or 1 if they are unknown.
    pub count: usize,
    /// Whether a tag opts out every one of them.
    pub are_opted_out: bool,
    pub gap: IdentityGap,
}

/// The reason why the identity of a new resource is unknown.
#[derive(Clone, Debug)]
pub(crate) struct IdentityGap {
    pub reason: GapReason,
    /// The key of `scopes` or the variables that the user can set.
    pub causes: Box<[Box<str>]>,
}

impl From<GapReason> for IdentityGap {
    fn from(reason: GapReason) -> Self {
        let causes = Box::default();
        Self { reason, causes }
    }
}

/// The reasons why the resources of providers without identities have no key, or no certain one.
#[derive(Clone, Default, Debug)]
pub struct KeyGaps {
    /// `None` if the user turns the comparison off.
    pub(crate) by_row: BTreeMap<RowId, Option<GapReason>>,
    pub missing_scopes: BTreeSet<ScopeKey>,
    /// The contents of any provider whose state hides the name of their parent.
    pub(crate) hidden_parents: Vec<(RuleId, Address)>,
}
