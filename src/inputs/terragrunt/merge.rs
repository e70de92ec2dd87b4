//! Merges a Terragrunt unit's configuration with the files it includes, following Terragrunt's
//! rules for each `merge_strategy`.
//!
//! The including file is the *child*, and takes precedence over the included *parent*. A shallow
//! merge replaces each of the parent's inputs as a whole, whereas a deep merge combines objects
//! recursively and concatenates lists. Finally, `terragrunt.autoinclude.hcl` takes precedence over
//! the file next to it.
//!
//! If a file can't be read or a merge can't be reproduced, we record a [`UnitGap`](super::UnitGap).

use gantrycd_language::eval::{KeyLookup, Value, ValueData, ValueEntry};

use super::dependent_inputs::drop_merged_inputs;
use super::file::AUTOINCLUDE_FILE;
use super::gap::UnitGap;
use super::output_references::find_output_references;
use super::scope::{FileScope, Include};
use super::sections::{LabeledBlock, Sections};

/// The `merge_strategy` of an `include` block.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum MergeStrategy {
    Shallow,
    Deep,
    NoMerge,
}

impl MergeStrategy {
    /// Parses the `merge_strategy` of an `include` block. Returns `None` if the value is unknown or
    /// invalid.
    pub(super) fn parse(value: Option<Value>) -> Option<Self> {
        match value.as_ref().map_or(Some("shallow"), Value::as_text)? {
            "shallow" | "" => Some(Self::Shallow),
            "deep" => Some(Self::Deep),
            "no_merge" => Some(Self::NoMerge),
            _ => None,
        }
    }
}

impl FileScope<'_> {
    /// Merges this file's sections over those of its includes, starting with the last `include` as
    /// Terragrunt does. `autoinclude` is a stack file's `autoinclude` block, which is used instead
    /// of `terragrunt.autoinclude.hcl`.
    pub(super) fn merged_sections(&self, autoinclude: Option<Sections>) -> Sections {
        self.inspect();
        let includes = self.includes().iter().rev();
        let merged = includes.filter(|it| it.strategy != MergeStrategy::NoMerge);
        let own = self.add_autoinclude(Sections::read(self, &self.file.body), autoinclude);
        merged.fold(own, |child, include| {
            child.merged_over(include.inherited_sections(), include.strategy)
        })
    }

    /// Adds this file's references to dependency outputs to `own`, and merges the autoinclude block
    /// or file over the result.
    fn add_autoinclude(&self, mut own: Sections, block: Option<Sections>) -> Sections {
        own.output_references = find_output_references(self, &self.file.body);
        match block.or_else(|| self.read_autoinclude()) {
            Some(autoinclude) => autoinclude.merged_over(own, MergeStrategy::Shallow),
            None => own,
        }
    }

    /// Evaluates the `terragrunt.autoinclude.hcl` next to this file, if there is one.
    fn read_autoinclude(&self) -> Option<Sections> {
        let context = self.context;
        if context.is_in_autoinclude.get() {
            return None;
        }
        let entry = context.find_file(&self.file_directory, AUTOINCLUDE_FILE)?;
        let Some(file) = context.shared_file(&entry) else {
            context.add_gap(UnitGap::UnreadableFile);
            return Some(Sections::unknown(&self.file.first_line()));
        };
        context.is_in_autoinclude.set(true);
        let scope = self.sibling(file);
        let sections = scope.merged_sections(None);
        scope.evaluate_locals();
        context.is_in_autoinclude.set(false);
        Some(sections)
    }
}

impl Include<'_> {
    fn inherited_sections(&self) -> Sections {
        let Some(scope) = &self.scope else {
            return Sections::unknown(&self.location);
        };
        let mut sections = scope.add_autoinclude(scope.sections().clone(), None);
        for located in sections.source.iter_mut().chain(&mut sections.remote_state) {
            located.location = self.location.clone();
        }
        sections
    }
}

impl Sections {
    pub(super) fn merged_over(mut self, mut parent: Self, strategy: MergeStrategy) -> Self {
        let is_deep = strategy == MergeStrategy::Deep;
        let mut gap = self.gap.or(parent.gap);
        let mut merge_values = |parent: &Value, child: &Value| {
            merge_objects(parent, child, is_deep).unwrap_or_else(|| {
                gap = Some(UnitGap::MergedTypes);
                Value::unknown()
            })
        };
        if let Some(inherited) = parent.inputs.as_ref()
            && is_deep
        {
            drop_merged_inputs(&mut self.dependent_inputs, inherited);
        }
        parent.dependent_inputs.extend(self.dependent_inputs);
        parent.open_inputs.extend(self.open_inputs);
        parent.dependent_pieces.extend(self.dependent_pieces);
        let inputs = match (parent.inputs, self.inputs) {
            (Some(parent), Some(child)) => Some(merge_values(&parent, &child)),
            (parent, child) => child.or(parent),
        };
        let dependencies = merge_blocks(parent.dependencies, self.dependencies, |parent, child| {
            Some(if is_deep {
                merge_values(parent, &child)
            } else {
                child
            })
        });
        let generate = merge_blocks(parent.generate, self.generate, |_, child| {
            gap = gap.or((!is_deep).then_some(UnitGap::RepeatedGenerateLabel));
            is_deep.then_some(child)
        });
        parent
            .hooks
            .retain(|inherited| !self.hooks.iter().any(|own| own.replaces(inherited)));
        parent.hooks.extend(self.hooks);
        parent.dependency_paths.extend(self.dependency_paths);
        parent.output_references.extend(self.output_references);
        Self {
            source: self.source.or(parent.source),
            extra_arguments: merge_blocks(parent.extra_arguments, self.extra_arguments, |_, it| {
                Some(it)
            }),
            inputs,
            inputs_without_defaults: None,
            has_unknown_syntax: self.has_unknown_syntax || parent.has_unknown_syntax,
            dependent_inputs: parent.dependent_inputs,
            open_inputs: parent.open_inputs,
            dependent_pieces: parent.dependent_pieces,
            download_directory: self.download_directory.or(parent.download_directory),
            generate,
            remote_state: self.remote_state.or(parent.remote_state),
            dependencies,
            dependency_paths: parent.dependency_paths,
            output_references: parent.output_references,
            exclusion: self.exclusion.merged_over(parent.exclusion, is_deep),
            hooks: parent.hooks,
            may_omit_files: self.may_omit_files || parent.may_omit_files,
            gap,
        }
    }
}

/// Appends the child's blocks to the parent's. If both use the same label, `combine` computes the
/// merged value, which keeps the parent's position. If it returns `None`, both blocks are dropped.
fn merge_blocks(
    mut blocks: Vec<LabeledBlock>,
    child: Vec<LabeledBlock>,
    mut combine: impl FnMut(&Value, Value) -> Option<Value>,
) -> Vec<LabeledBlock> {
    let mut inherited = blocks.len();
    for block in child {
        let same = blocks[..inherited]
            .iter()
            .position(|it| it.label == block.label);
        let Some(position) = same else {
            blocks.push(block);
            continue;
        };
        if let Some(value) = combine(&blocks[position].value, block.value) {
            blocks[position] = LabeledBlock { value, ..block };
        } else {
            blocks.remove(position);
            inherited -= 1;
        }
    }
    blocks
}

/// Merges two objects, either of which may be partly unknown. Returns `None` if Terragrunt would
/// reject the merge because a list overrides a value of another type.
fn merge_objects(parent: &Value, child: &Value, is_deep: bool) -> Option<Value> {
    let inherited = parent
        .entries()
        .iter()
        .filter_map(|entry| match child.get(&entry.key) {
            KeyLookup::Absent => Some(entry.clone()),
            KeyLookup::Unknown => Some(entry.with_value(Value::unknown())),
            KeyLookup::Entry(_) => None,
        });
    let mut entries: Vec<ValueEntry> = inherited.collect();
    for entry in child.entries() {
        entries.push(match parent.get(&entry.key) {
            KeyLookup::Entry(old) if is_deep => {
                entry.with_value(merge_deep(&old.value, &entry.value)?)
            }
            KeyLookup::Unknown if is_deep => {
                entry.with_value(merge_deep(&Value::unknown(), &entry.value)?)
            }
            _ => entry.clone(),
        });
    }
    let merged = if parent.is_known() && child.is_known() {
        Value::object(entries)
    } else {
        Value::partial(entries, true)
    };
    Some(merged.with_marks(parent.marks | child.marks))
}

fn merge_deep(parent: &Value, child: &Value) -> Option<Value> {
    use ValueData::{List, Map, Null, Object, Partial, Set, Tuple, Unknown};
    Some(match (&parent.data, &child.data) {
        (Object(_) | Map(..) | Partial(_) | Unknown(_), Object(_) | Map(..) | Partial(_)) => {
            merge_objects(parent, child, true)?
        }
        (Tuple(_) | List(..) | Set(..), Tuple(_) | List(..) | Set(..)) => {
            let joined = Value::tuple([parent.elements(), child.elements()].concat());
            joined.with_marks(parent.marks | child.marks)
        }
        (Unknown(_), Tuple(_) | List(..) | Set(..)) => Value::unknown(),
        (Null(_), _) => child.clone(),
        (_, Tuple(_) | List(..) | Set(..)) => return None,
        _ => child.clone(),
    })
}
