//! Evaluates the arguments that can force replacement and compares them with the state, to predict
//! whether an edit replaces an object.
//!
//! ```hcl
//! # The CIDR block was "10.0.0.0/16" at the last apply.
//! resource "aws_vpc" "main" { cidr_block = "10.1.0.0/16" }
//! ```
//!
//! The cached state doesn't contain the old CIDR block, only its *digest*: the kind of value plus a
//! short hash. The configured value is therefore digested too, and a mismatch reveals the edit.

use arcstr::ArcStr;
use gantrycd_identity::replacement::{
    ArgumentChange, ArgumentTrait, ComparedArgument, ConfiguredArgument, ValueDigest,
};
use gantrycd_identity::template::split_path;
use gantrycd_identity::{Address, StateRow};
use gantrycd_language::eval::{KeyLookup, Marks, Type, Value, ValueData};
use smallvec::SmallVec;

use super::recorded_references::IdReference;
use super::{BlockInstance, Evaluation};

/// What is known about the configured value of one resource argument.
#[derive(Default)]
pub(crate) struct ArgumentReading {
    pub configured: ConfiguredArgument,
    /// The values that refer to other resources' IDs. These are only found by an evaluation from
    /// [`Evaluation::with_references`].
    pub references: SmallVec<IdReference, 1>,
    /// The combined marks of the argument's unknown parts, or `None` if it has none.
    pub unknown: Option<Marks>,
}

impl Evaluation<'_> {
    pub(crate) fn read_argument(
        &self,
        resource: &BlockInstance,
        argument: &ComparedArgument,
    ) -> ArgumentReading {
        let outer = self.argument_or_blocks(resource, split_path(argument.path).0);
        self.read_argument_in(&outer, argument)
    }

    /// Reads an argument from `outer`, the value of the top-level argument or nested blocks where
    /// its path starts.
    pub(crate) fn read_argument_in(
        &self,
        outer: &Value,
        argument: &ComparedArgument,
    ) -> ArgumentReading {
        let mut reader = ArgumentReader {
            evaluation: self,
            argument,
            reading: ArgumentReading::default(),
        };
        reader.add_blocks(outer, split_path(argument.path).1);
        reader.reading
    }

    /// Whether the state has digests of a data source's arguments and they all match the
    /// configuration, which means that it performs the same lookup as in the last apply.
    pub(crate) fn has_recorded_arguments(&self, address: &Address, record: &StateRow) -> bool {
        record.attributes.arguments.is_some()
            && self.resource_at(address).is_some_and(|data| {
                self.compare_arguments(&data, record)
                    .all(|argument| argument.change == ArgumentChange::Same)
            })
    }

    /// Compares each argument for which `row` has digests with its configured value. References to
    /// other resources' IDs aren't followed.
    pub(crate) fn compare_arguments<'s>(
        &'s self,
        resource: &'s BlockInstance,
        row: &'s StateRow,
    ) -> impl Iterator<Item = ComparedValue> + 's {
        self.stack
            .list_recorded_arguments(row)
            .map(|(argument, recorded)| {
                let reading = self.read_argument(resource, argument);
                let is_ignored = resource.block.may_ignore_part_of(argument.path);
                let change = match argument.compare(&recorded, &reading.configured) {
                    _ if is_ignored => ArgumentChange::Same,
                    ArgumentChange::Same if reading.unknown.is_some() => ArgumentChange::Unknown,
                    change => change,
                };
                let mut written = reading.configured.digests.iter();
                ComparedValue {
                    path: argument.path,
                    change,
                    is_confirmed: change == ArgumentChange::Same
                        && written.any(|new| recorded.digests.iter().any(|it| it.matches(*new))),
                }
            })
    }
}

/// The result of comparing one argument in [`Evaluation::compare_arguments`].
#[derive(Clone, Copy)]
pub(crate) struct ComparedValue {
    pub path: &'static str,
    pub change: ArgumentChange,
    /// Whether the argument is unchanged and the block explicitly sets a value that matches the
    /// state.
    pub is_confirmed: bool,
}

struct ArgumentReader<'a> {
    evaluation: &'a Evaluation<'a>,
    argument: &'a ComparedArgument,
    reading: ArgumentReading,
}

impl ArgumentReader<'_> {
    /// Adds the values at `path` within a block, or within each block in a list.
    fn add_blocks(&mut self, blocks: &Value, path: &str) {
        if path.is_empty() {
            self.reading.configured.blocks += 1;
            return self.add_value(blocks);
        }
        let (name, rest) = split_path(path);
        match (&blocks.data, blocks.get(name)) {
            (ValueData::Null(_), _) => {}
            (ValueData::Tuple(all) | ValueData::List(_, all) | ValueData::Set(_, all), _) => {
                all.iter().for_each(|block| self.add_blocks(block, path));
            }
            (_, KeyLookup::Entry(entry)) => self.add_blocks(&entry.value, rest),
            (_, KeyLookup::Absent) => self.add_blocks(&Value::null(Type::Unknown), rest),
            (_, KeyLookup::Unknown) => {
                self.add_blocks(&Value::unknown().with_marks(blocks.marks), "");
            }
        }
    }

    fn add_value(&mut self, value: &Value) {
        let digest = match &value.data {
            ValueData::Text(_) if value.is_opaque() => return self.add_reference(value),
            ValueData::Text(_) if self.argument.has(ArgumentTrait::Switch) => {
                value.as_bool().map(ValueDigest::from_bool)
            }
            ValueData::Text(text) => Some(ValueDigest::from_text(text)),
            ValueData::Bool(value) => Some(ValueDigest::from_bool(*value)),
            ValueData::Number(number) => Some(ValueDigest::from_text(&number.to_string())),
            ValueData::Unknown(_) | ValueData::Partial(_) => None,
            // Providers treat an empty list like null.
            _ => {
                self.reading.configured.is_omitted |= value.children().next().is_none();
                return value.children().for_each(|child| self.add_value(child));
            }
        };
        if self.argument.has_value_rule() {
            self.reading.configured.text = value.to_visible_text().map(|it| ArcStr::from(&*it));
        }
        match digest {
            Some(digest) => self.reading.configured.digests.push(digest),
            None => self.add_unknown(value),
        }
    }

    fn add_reference(&mut self, value: &Value) {
        let Some(reference) = self.evaluation.find_id_reference(value) else {
            return self.add_unknown(value);
        };
        let configured = &mut self.reading.configured;
        match &reference.recorded_text {
            Some(text) => configured.digests.push(ValueDigest::from_text(text)),
            None if reference.is_whole => configured.has_more = true,
            // The rest of the string around the ID may have been edited.
            None => return self.add_unknown(value),
        }
        self.reading.references.push(reference);
    }

    fn add_unknown(&mut self, value: &Value) {
        self.reading.configured.has_more = true;
        *self.reading.unknown.get_or_insert_default() |= value.marks;
    }
}
