//! The reasons for predicted changes.
//!
//! They provide the wording for findings and explanations, such as "`count` is 0".

use gantrycd_identity as identity;
use gantrycd_inputs::config::MissingFiles;

/// Why a resource will have its planned identity.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum PlanReason {
    /// Its configured tags are known and decide.
    Configured,
    /// A relevant tag is unknown.
    UnknownTags,
    /// A relevant tag depends on the default of a variable. A recorded tag is stronger evidence.
    DefaultsOnly,
    /// The stack's configuration has no gantrycd tags.
    NoGantrycdTags,
    /// Its type has no tags in the state.
    TakesNoTags,
    /// Its block has `ignore_changes` for the tags.
    IgnoresChanges,
    /// Its provider has `ignore_tags` for the tags.
    IgnoresTags,
    /// The inventory contains only the result of the identity rules.
    Inventory,
    /// A plan reads the data source again.
    DataSource,
    /// An argument of a data source has the id of its object.
    IdArgument,
    /// The apply removes a deposed object from the state.
    Deposed,
    /// `count`, `for_each` or `enabled` of its block or of a module call excludes it.
    InstanceExcluded(Exclusion),
    /// A `removed` block covers it.
    Removed,
    /// The configuration does not declare it.
    Undeclared,
    /// Its block was not found, but some files could not be read.
    BlockNotFound(MissingFiles),
    /// The installed module differs from the called one.
    OutdatedModule,
    /// The stack has no configuration.
    NoConfiguration,
    /// It does not exist yet, and its own tag declares its id.
    Declared,
    /// It does not exist yet, and an `import` block names its id.
    Imported,
    /// It does not exist yet, and its arguments decide its id.
    Named,
    /// It does not exist yet. Its arguments decide a slot, a list or a parent, but no id.
    OnlyKeys,
    /// The apply replaces its tainted object.
    Tainted,
    /// The apply replaces its object, because this argument changes.
    Replaced(&'static str),
    /// The apply renames its object, because this argument changes.
    Renamed(&'static str),
    /// Its provider has another region or account than its object.
    OtherRegionOrAccount,
    /// A module call above it gained or lost `count`, and the tool is unknown.
    UnknownTool,
    /// Its block excludes it, but a file that could not be read may move it.
    UnreadFiles(MissingFiles),
    /// The configuration asks to destroy its object, but `prevent_destroy` makes the plan fail.
    PreventDestroy,
}

impl PlanReason {
    /// The name in JSON output.
    pub fn name(self) -> &'static str {
        match self {
            PlanReason::Configured => "configured",
            PlanReason::UnknownTags => "not-known",
            PlanReason::DefaultsOnly => "defaults-only",
            PlanReason::NoGantrycdTags => "unspoken",
            PlanReason::TakesNoTags => "takes-no-tags",
            PlanReason::IgnoresChanges => "ignores-changes",
            PlanReason::IgnoresTags => "ignores-tags",
            PlanReason::Inventory => "inventory",
            PlanReason::DataSource => "data-source",
            PlanReason::IdArgument => "reads",
            PlanReason::Deposed => "deposed",
            PlanReason::InstanceExcluded(_) => "counted-out",
            PlanReason::Removed => "removed",
            PlanReason::Undeclared => "undeclared",
            PlanReason::BlockNotFound(_) => "unfound",
            PlanReason::OutdatedModule => "outdated",
            PlanReason::NoConfiguration => "no-configuration",
            PlanReason::Declared => "declared",
            PlanReason::Imported => "imported",
            PlanReason::Named => "named",
            PlanReason::OnlyKeys => "only-keys",
            PlanReason::Tainted => "tainted",
            PlanReason::Replaced(_) => "replaced",
            PlanReason::Renamed(_) => "renamed",
            PlanReason::OtherRegionOrAccount => "other-region-or-account",
            PlanReason::UnknownTool => "unknown-tool",
            PlanReason::UnreadFiles(_) => "unread-files",
            PlanReason::PreventDestroy => "prevent-destroy",
        }
    }

    /// The cause of a destruction, a replacement or a new name, as a clause after "because".
    pub(crate) fn describe_cause(self) -> Option<String> {
        let cause = match self {
            PlanReason::Deposed => "it is deposed",
            PlanReason::InstanceExcluded(exclusion) => exclusion.describe(),
            PlanReason::Removed => "a `removed` block targets it",
            PlanReason::Undeclared => "it is no longer in the configuration",
            PlanReason::Tainted => "it is tainted",
            PlanReason::Replaced(argument) | PlanReason::Renamed(argument) => {
                return Some(format!("`{argument}` changes"));
            }
            _ => return None,
        };
        Some(cause.to_owned())
    }

    /// Describes the reason in a sentence without its full stop.
    pub fn describe(self, scheme: &identity::TagScheme) -> String {
        let noun = scheme.noun;
        let text: &str = match self {
            PlanReason::Configured => &format!("based on the {noun}s in its configuration"),
            PlanReason::UnknownTags => &format!(
                "its configured {noun}s are unknown until the apply, so the ones in the state are \
                 used"
            ),
            PlanReason::DefaultsOnly => &format!(
                "its configured {noun}s depend on a variable default that the environment can \
                 override, so the ones in the state are used"
            ),
            PlanReason::NoGantrycdTags => {
                &format!("this stack's configuration has no gantrycd {noun}s")
            }
            PlanReason::TakesNoTags => &format!(
                "its type has no `{}` attribute, so {noun}s never reach the state",
                scheme.all.unwrap_or(scheme.own)
            ),
            PlanReason::IgnoresChanges => {
                &format!("`ignore_changes` keeps the {noun}s that are in the state")
            }
            PlanReason::IgnoresTags => {
                &format!("its provider's `ignore_tags` may hide its {noun}s")
            }
            PlanReason::Inventory => {
                &format!("the cached state contains the identity, but not the {noun}s it came from")
            }
            PlanReason::DataSource => "every plan reads the data source again",
            PlanReason::IdArgument => "one of its arguments contains the object's ID",
            PlanReason::Deposed => "its object is deposed",
            PlanReason::InstanceExcluded(_) => {
                "`count`, `for_each` or `enabled` excludes this instance"
            }
            PlanReason::UnreadFiles(MissingFiles::Terragrunt) => {
                "the configuration excludes this instance, but Terragrunt may add a file that \
                 moves it"
            }
            PlanReason::UnreadFiles(MissingFiles::Unreadable) => {
                "the configuration excludes this instance, but an unreadable file may move it"
            }
            PlanReason::Removed => "a `removed` block targets it",
            PlanReason::Undeclared => "the configuration does not declare it",
            PlanReason::BlockNotFound(MissingFiles::Terragrunt) => {
                "its block was not found, but Terragrunt may add files"
            }
            PlanReason::BlockNotFound(MissingFiles::Unreadable) => {
                "its block was not found, but some files could not be read"
            }
            PlanReason::OutdatedModule => {
                "the installed module doesn't match the module call, or its source is unknown, so \
                 the identity in the state is used until the next `init`"
            }
            PlanReason::NoConfiguration => "its stack has no configuration in this workspace",
            PlanReason::Declared => &format!("its own {noun} declares an ID"),
            PlanReason::Imported => "an `import` block specifies its ID",
            PlanReason::Named => "its arguments determine its ID",
            PlanReason::OnlyKeys => {
                "its ID is unknown, so only its arguments are compared with other stacks"
            }
            PlanReason::Tainted => "its object is tainted, so the apply replaces it",
            PlanReason::Replaced(argument) => &format!("changing `{argument}` forces replacement"),
            PlanReason::PreventDestroy => {
                "the plan fails because `prevent_destroy` protects the object"
            }
            PlanReason::Renamed(argument) => &format!("changing `{argument}` renames the object"),
            PlanReason::OtherRegionOrAccount => {
                "its provider uses a different region or account from the existing object"
            }
            PlanReason::UnknownTool => {
                "`count` was added to or removed from a module call, so OpenTofu moves the \
                 resource but Terraform destroys it"
            }
        };
        text.to_owned()
    }
}

/// The argument that excludes a recorded instance.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Exclusion {
    ZeroCount,
    Count,
    ForEach,
    Disabled,
    /// The instance has a key, but the block is not repeated.
    NoRepetition,
    ModuleCall,
}

impl Exclusion {
    fn describe(self) -> &'static str {
        match self {
            Exclusion::ZeroCount => "`count` is 0",
            Exclusion::Count => "its index is out of range for `count`",
            Exclusion::ForEach => "its key is no longer in `for_each`",
            Exclusion::Disabled => "`enabled` is false",
            Exclusion::NoRepetition => "its block no longer uses `count` or `for_each`",
            Exclusion::ModuleCall => "its module instance no longer exists",
        }
    }
}
