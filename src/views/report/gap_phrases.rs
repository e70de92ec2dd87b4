//! The wording that explains why a resource wasn't compared with other stacks.
//!
//! Detecting duplicates requires each resource's identity, which may be unavailable because the
//! stack has no state or a value is unknown. We call this a gap, and tell the user about it so that
//! a lack of findings isn't mistaken for a clean result.

use gantrycd_plan::GapReason;

/// Explains why a resource isn't compared, in a clause that can follow "because".
pub(crate) fn describe_gap_reason(reason: GapReason) -> String {
    let text = match reason {
        GapReason::NoState => "its stack has no state",
        GapReason::OldState => "its stack's state is outdated or incomplete",
        GapReason::UnknownUses | GapReason::UnknownReplacements => {
            "its state was cached by an older version of gantrycd-ls"
        }
        GapReason::NoConfiguration => "its stack has no configuration",
        GapReason::ModuleNotInstalled | GapReason::ModuleInDownload => {
            "its module is not installed"
        }
        GapReason::ModuleNotFound => "its module is missing, excluded or unknown",
        GapReason::UnitFiles(gap) => return gap.to_string(),
        GapReason::UnreadableFile
        | GapReason::UnreadableValues
        | GapReason::EncryptedFile
        | GapReason::UnreadUnits
        | GapReason::UnreadFormat
        | GapReason::DeletedStack
        | GapReason::EmptySubmodule
        | GapReason::SparseCheckout => "a file can't be read",
        GapReason::UnnamedStack | GapReason::StackOrModule => "its directory isn't a known stack",
        GapReason::LegacyProvider => "the state doesn't include its `provider` source address",
        GapReason::UnknownScope | GapReason::UnknownScopeWithoutKey => {
            "its account, project or subscription is unknown"
        }
        GapReason::UnknownRegion => "its provider block has no `region`",
        GapReason::UnknownZone => "its provider block has no `zone`",
        GapReason::UnconfirmedDefault => {
            "it depends on a variable default that your pipeline may override"
        }
        GapReason::UnknownEndpoint => "its cluster, server or organization is unknown",
        GapReason::UnknownValue => "it depends on an unknown value",
        GapReason::MayReplace => "the next apply may replace it, and another stack needs it",
        GapReason::UnconfirmedImport => "importing it may not populate all of its arguments",
        GapReason::UnknownRead => "it may depend on an output that is changing",
        GapReason::UnknownId | GapReason::HiddenParent => {
            "it may use an object that an apply removes"
        }
        GapReason::InvalidTag => "it has an invalid gantrycd tag",
        GapReason::UnsupportedProvider => "its provider isn't supported",
        GapReason::Limit => "its stack exceeds an analysis limit",
        GapReason::NoRule => "gantrycd-ls has no rule for determining its ID",
    };
    text.to_owned()
}
