//! The reasons behind our prediction of what the next apply does to a resource and to its identity.
//!
//! Each [`PlanReason`] has a name for JSON output and the wording used in findings and
//! explanations, such as "`count` is 0". The *gantrycd tags* mentioned here are the two tags that
//! override a resource's ID and realm.

use gantrycd_identity as identity;
use gantrycd_inputs::config::MissingFiles;

/// Why we predict a particular action and identity for a resource.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum PlanReason {
    /// The resource's configured tags are known and determine its identity.
    Configured,
    /// A relevant tag is unknown.
    UnknownTags,
    /// A relevant tag depends on a variable's default, so the tag in the state is stronger
    /// evidence.
    DefaultsOnly,
    /// The stack's configuration has no gantrycd tags.
    NoGantrycdTags,
    /// The resource type doesn't record tags in the state.
    TakesNoTags,
    /// The resource's `ignore_changes` covers the tags.
    IgnoresChanges,
    /// The provider's `ignore_tags` may cover the tags.
    IgnoresTags,
    /// The cached state contains the resulting identity, but not the tags it was derived from.
    Inventory,
    /// The resource is a data source, which every plan reads again.
    DataSource,
    /// One of the data source's arguments contains its object's ID.
    IdArgument,
    /// The apply removes a deposed object from the state.
    Deposed,
    /// The instance is excluded by `count`, `for_each` or `enabled`, on either its block or a
    /// module call.
    InstanceExcluded(Exclusion),
    /// A `removed` block targets the resource.
    Removed,
    /// The configuration doesn't declare the resource.
    Undeclared,
    /// The resource's block wasn't found, but may be in a file that we couldn't read.
    BlockNotFound(MissingFiles),
    /// The installed module doesn't match the module call.
    OutdatedModule,
    /// The stack has no configuration.
    NoConfiguration,
    /// The resource is new, and its own tag declares its ID.
    Declared,
    /// The resource is new, and an `import` block specifies its ID.
    Imported,
    /// The resource is new, and its arguments determine its ID.
    Named,
    /// The resource is new and its ID is unknown, but its arguments can still be checked for
    /// overlaps with other stacks' resources.
    OnlyKeys,
    /// The object is tainted, so the apply replaces it.
    Tainted,
    /// Changing this argument forces replacement.
    Replaced(&'static str),
    /// Changing this argument renames the object.
    Renamed(&'static str),
    /// The provider uses a different region or account from the existing object.
    OtherRegionOrAccount,
    /// An enclosing module call gained or lost `count`. Terraform and OpenTofu handle that
    /// differently, and we don't know which is used.
    UnknownTool,
    /// The configuration excludes the instance, but a file that we couldn't read may move it.
    UnreadFiles(MissingFiles),
    /// The configuration would destroy the object, but `prevent_destroy` makes the plan fail.
    PreventDestroy,
}

impl PlanReason {
    /// The reason's name in JSON output.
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

    /// Explains a destruction, replacement or rename in a clause that can follow "because". Returns
    /// `None` if this reason has no such wording.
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

    /// Describes the reason as a lowercase phrase with no final period. `scheme` determines whether
    /// it says "tag" or "label".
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

/// Why an instance in the state is no longer among its block's instances.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Exclusion {
    ZeroCount,
    Count,
    ForEach,
    Disabled,
    /// The instance has a key, but its block no longer uses `count` or `for_each`.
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
