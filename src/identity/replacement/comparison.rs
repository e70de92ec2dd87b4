//! Decides whether an argument's configured value forces replacement, by comparing it with the
//! value in the state. Both sides are digests (short hashes) rather than actual values.
//!
//! The two often differ without any edit, because providers fill in defaults and expand names to
//! full IDs. Wrongly predicting a replacement would warn about unchanged code, so
//! [`ArgumentChange::Replaces`] requires a difference that the provider can't have introduced
//! itself.

use arcstr::ArcStr;
use smallvec::SmallVec;

use super::recorded::predict_recorded_values;
use super::{ArgumentTrait, ComparedArgument, ValueDigest};

const TYPE_NAMES: [&str; 9] = [
    "bool", "dynamic", "list", "map", "number", "object", "set", "string", "tuple",
];

/// The result of comparing one argument, ordered from the weakest evidence of a replacement to the
/// strongest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum ArgumentChange {
    /// The argument is unchanged, or the provider accepts the new value without a replacement.
    Same,
    /// One of the two values is unknown or can't be compared.
    Unknown,
    /// The values differ, but that doesn't prove a replacement.
    MayReplace,
    Replaces,
}

/// An argument's configured values, collected from all blocks that can contain it.
#[derive(Default)]
pub struct ConfiguredArgument {
    /// The number of blocks that can contain the argument. This is 1 for a top-level argument.
    pub blocks: usize,
    /// One digest for each known value or list element.
    pub digests: SmallVec<ValueDigest, 4>,
    /// Whether at least one of the blocks omits the argument.
    pub is_omitted: bool,
    /// Whether there are additional values that are unknown, and so missing from `digests`.
    pub has_more: bool,
    /// The last known value, if the argument has a value rule.
    pub text: Option<ArcStr>,
}

/// What the last apply recorded for an argument.
#[derive(Default)]
pub struct AppliedArgument {
    pub digests: SmallVec<ValueDigest, 4>,
    /// The value itself, if the argument has a value rule and is set.
    pub text: Option<ArcStr>,
}

impl ComparedArgument {
    /// Compares the digests from the state with the configured value to decide whether the object
    /// is replaced.
    pub fn compare(
        &self,
        applied: &AppliedArgument,
        configured: &ConfiguredArgument,
    ) -> ArgumentChange {
        if let Some(change) = self.apply_value_rule(applied, configured) {
            return change;
        }
        let comparison = Comparison {
            argument: self,
            recorded: &applied.digests,
            configured,
        };
        match comparison.find_change() {
            ArgumentChange::Replaces if self.has(ArgumentTrait::May) => ArgumentChange::MayReplace,
            change => change,
        }
    }

    /// Judges the argument by its value rule. Returns `None` if it has none, or unless it has one
    /// known value on each side.
    pub fn apply_value_rule(
        &self,
        applied: &AppliedArgument,
        configured: &ConfiguredArgument,
    ) -> Option<ArgumentChange> {
        let rule = self.rule?;
        let old = match (&applied.digests[..], &applied.text) {
            ([ValueDigest::Unknown] | [_, _, ..], _) => return None,
            (_, Some(text)) => text,
            ([] | [ValueDigest::False | ValueDigest::NoBlock], None) => "",
            ([value], None) => self.is_default(*value).then_some(&*self.default_text)?,
        };
        let new = match (&configured.digests[..], &configured.text) {
            _ if configured.has_more || configured.blocks != 1 => return None,
            ([_], Some(text)) => text,
            ([], _) if !self.has(ArgumentTrait::Computed) => &*self.default_text,
            _ => return None,
        };
        Some(rule.judge(old, new))
    }

    /// Returns what applying `configured` would leave in the state, for comparing two versions of a
    /// configuration.
    pub fn predict_applied(&self, mut configured: ConfiguredArgument) -> AppliedArgument {
        // A provider may record a block that was never configured, but doesn't invent a named one.
        let lacks_block = configured.blocks == 0
            && !configured.has_more
            && self.path.ends_with(".name")
            && !self.has(ArgumentTrait::Computed);
        let text = configured.text.take();
        let mut digests = match predict_recorded_values(self, configured) {
            _ if lacks_block => [ValueDigest::NoBlock].into(),
            Some(digests) => digests,
            None => [ValueDigest::Unknown].into(),
        };
        digests.retain(|it| *it != ValueDigest::Empty);
        digests.sort_unstable();
        digests.dedup();
        AppliedArgument { digests, text }
    }

    /// Whether the object was created with an argument that the provider has since retired, and the
    /// configuration no longer sets it. Its value has probably moved to another argument.
    pub fn is_retired_from(
        &self,
        recorded: &[ValueDigest],
        configured: &ConfiguredArgument,
    ) -> bool {
        self.has(ArgumentTrait::Retired)
            && !self.has(ArgumentTrait::Computed)
            && self.has_own_value(recorded)
            && configured.digests.is_empty()
            && !configured.has_more
    }

    /// Whether the state and the configuration each have a value for the argument.
    pub fn is_set_in_both(
        &self,
        recorded: &[ValueDigest],
        configured: &ConfiguredArgument,
    ) -> bool {
        self.has_own_value(recorded) && !configured.digests.is_empty()
    }

    fn has_own_value(&self, values: &[ValueDigest]) -> bool {
        values.iter().any(|it| it.is_set() && !self.is_default(*it))
    }

    fn is_default(&self, value: ValueDigest) -> bool {
        self.default.iter().any(|default| default.matches(value))
    }

    /// Whether a value that is only known after the apply is certain to force replacement.
    pub fn is_replaced_by_unknown(&self, recorded: &[ValueDigest]) -> bool {
        self.has(ArgumentTrait::Unknown)
            && !self.has(ArgumentTrait::May)
            && (self.has(ArgumentTrait::NewBlock) || recorded != [ValueDigest::NoBlock])
    }
}

struct Comparison<'a> {
    argument: &'a ComparedArgument,
    recorded: &'a [ValueDigest],
    configured: &'a ConfiguredArgument,
}

impl Comparison<'_> {
    fn find_change(&self) -> ArgumentChange {
        let written = &self.configured.digests;
        if self.recorded.contains(&ValueDigest::Unknown) {
            // State from an older provider lacks newer attributes. A module may still pass an empty
            // or default value for them, which changes nothing.
            let is_neutral = |it: &ValueDigest| !it.is_set() || self.argument.is_default(*it);
            return choose(written.iter().all(is_neutral), ArgumentChange::Unknown);
        }
        if self.configured.blocks == 0 {
            return self.judge_removed_block();
        }
        let is_dynamic = self.argument.has(ArgumentTrait::Dynamic);
        let new = written.iter().filter(|digest| {
            (digest.is_set() || is_dynamic && **digest == ValueDigest::False)
                && !self.recorded.iter().any(|it| it.matches(**digest))
        });
        match new.map(|digest| self.judge_new_value(*digest)).max() {
            Some(ArgumentChange::Same) | None if self.configured.has_more => ArgumentChange::Same,
            Some(ArgumentChange::Same) | None if is_dynamic => self.judge_lost_parts(),
            Some(ArgumentChange::Same) | None => self.judge_lost_values(),
            Some(change) => change,
        }
    }

    fn set_values(&self) -> impl Iterator<Item = ValueDigest> {
        self.recorded.iter().copied().filter(|it| it.is_set())
    }

    fn is_written(&self, recorded: ValueDigest) -> bool {
        self.configured
            .digests
            .iter()
            .any(|digest| digest.matches(recorded))
    }

    /// Judges a configured value that doesn't appear in the state.
    fn judge_new_value(&self, new: ValueDigest) -> ArgumentChange {
        let argument = self.argument;
        let has_several_blocks = self.configured.blocks > 1;
        let lacks_block = self.recorded == [ValueDigest::NoBlock];
        // State written by an older provider or by an import may be missing a default.
        let may_lack_default = self.recorded.is_empty() || lacks_block || has_several_blocks;
        // Providers drop a DNS name's trailing dot, so the name `.` is recorded as empty.
        let may_be_unrecorded =
            argument.has(ArgumentTrait::Ignorable) || new == ValueDigest::from_text(".");
        let is_ignored = may_be_unrecorded && self.set_values().next().is_none();
        if is_ignored || may_lack_default && argument.is_default(new) {
            return ArgumentChange::Same;
        }
        if lacks_block {
            // The cloud fills in a computed block, so the state may not reflect the configured one.
            let change = if argument.has(ArgumentTrait::Computed) {
                ArgumentChange::MayReplace
            } else {
                ArgumentChange::Replaces
            };
            return choose(!argument.has(ArgumentTrait::NewBlock), change);
        }
        if new == ValueDigest::Document {
            return ArgumentChange::Unknown;
        }
        // The same value may be recorded in another form, such as a key's ARN instead of its alias.
        let has_other_form = new.is_set()
            && self.set_values().next().is_some()
            && !self.set_values().any(|it| it.has_form_of(new));
        let is_additional_block =
            has_several_blocks && self.set_values().all(|it| self.is_written(it));
        if has_other_form || is_additional_block && !argument.has(ArgumentTrait::NewBlock) {
            return ArgumentChange::MayReplace;
        }
        ArgumentChange::Replaces
    }

    /// Judges an argument that has no new values, but may be missing some that are in the state.
    fn judge_lost_values(&self) -> ArgumentChange {
        let argument = self.argument;
        let configured = self.configured;
        let is_lost = |value: &ValueDigest| {
            let is_default = match *value {
                ValueDigest::False => argument.default.is_empty(),
                _ => argument.is_default(*value),
            };
            let is_value = value.is_set() || *value == ValueDigest::False;
            is_value && !self.is_written(*value) && !(configured.is_omitted && is_default)
        };
        let lost_count = self.recorded.iter().copied().filter(is_lost).count();
        if lost_count == 0 {
            return ArgumentChange::Same;
        }
        // With several blocks, the digests don't show which block the missing value belonged to.
        let is_list = argument.has(ArgumentTrait::List);
        let proven = if configured.blocks == 1 && (is_list || self.recorded.len() == 1) {
            ArgumentChange::Replaces
        } else {
            ArgumentChange::MayReplace
        };
        let is_computed = argument.has(ArgumentTrait::Computed);
        let is_switch = argument.has(ArgumentTrait::Switch);
        match configured.digests[..] {
            [ValueDigest::False] if is_switch => proven,
            [] | [ValueDigest::Empty] if is_computed || !argument.has(ArgumentTrait::Removed) => {
                ArgumentChange::Same
            }
            [] if is_switch || !argument.default.is_empty() => proven,
            // The cloud may fill in a default that the table doesn't list.
            [] | [ValueDigest::Empty] => ArgumentChange::MayReplace,
            _ if is_list && !argument.has(ArgumentTrait::LostElement) => ArgumentChange::Same,
            _ if is_list && !is_computed => proven,
            _ if lost_count > 1 && argument.has(ArgumentTrait::Extended) => proven,
            _ => choose(is_computed && !is_list, ArgumentChange::MayReplace),
        }
    }

    /// Judges a dynamically typed value that has no new parts, but may be missing some that are in
    /// the state. The state also records the value's type, so type names are ignored.
    fn judge_lost_parts(&self) -> ArgumentChange {
        let is_type = |part| TYPE_NAMES.map(ValueDigest::from_text).contains(&part);
        let mut parts = self.recorded.iter().copied();
        let is_whole =
            parts.all(|it| it == ValueDigest::Document || self.is_written(it) || is_type(it));
        choose(is_whole, ArgumentChange::Replaces)
    }

    /// Judges an argument whose enclosing block is absent from the configuration. Providers also
    /// record blocks that were never configured, so a missing block doesn't prove a replacement.
    fn judge_removed_block(&self) -> ArgumentChange {
        let argument = self.argument;
        let was_written = argument.has(ArgumentTrait::NewBlock)
            && !argument.has(ArgumentTrait::Computed)
            && self.set_values().any(|it| !argument.is_default(it));
        choose(!was_written, ArgumentChange::Unknown)
    }
}

fn choose(is_same: bool, otherwise: ArgumentChange) -> ArgumentChange {
    if is_same {
        ArgumentChange::Same
    } else {
        otherwise
    }
}
