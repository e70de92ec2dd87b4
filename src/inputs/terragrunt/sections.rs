//! Evaluates the parts of a Terragrunt file that determine what a unit applies: `terraform`,
//! `inputs`, `generate`, `remote_state`, dependencies and exclusions.
//!
//! We call these the file's *sections*. Each file is evaluated into its own [`Sections`], which
//! `merge` then combines with those of the files it includes. This module also has helpers for
//! inspecting blocks whose values may be partly unknown.

use std::sync::Arc;

use gantrycd_language::eval::{Location, Value, ValueData, ValueEntry, ValueOrigin};
use gantrycd_language::syntax::{Body, NestedBlock};

use super::dependent_inputs::{DependentInput, find_dependent_inputs, find_dependent_pieces};
use super::exclusion::UnitExclusion;
use super::file::label;
use super::gap::UnitGap;
use super::hooks::Hook;
use super::known_syntax::has_unknown_syntax;
use super::output_references::OutputReference;
use super::scope::FileScope;

/// A value with the location to show for it. For an inherited `source` or `remote_state`, this is
/// the `include` in the unit's own file.
#[derive(Clone)]
pub struct Located {
    pub value: Value,
    pub(super) location: Location,
}

/// A labeled block, with its arguments evaluated into an object.
#[derive(Clone, Debug)]
pub(super) struct LabeledBlock {
    pub(super) label: Arc<str>,
    pub(super) value: Value,
    /// The location of the block header.
    pub(super) location: Location,
}

impl LabeledBlock {
    pub(super) fn may_set(&self, flag: &str) -> bool {
        field(&self.value, flag).is_some_and(|it| may_be_true(&it))
    }
}

/// The parts of a Terragrunt configuration that determine what a unit applies. `None` means that a
/// section isn't set.
#[derive(Clone, Default)]
pub struct Sections {
    pub(super) source: Option<Located>,
    pub(super) extra_arguments: Vec<LabeledBlock>,
    pub(super) inputs: Option<Value>,
    /// The inputs with `feature` defaults treated as unknown. Only set if the unit reads such a
    /// default.
    pub(super) inputs_without_defaults: Option<Value>,
    pub(super) dependent_inputs: Vec<DependentInput>,
    pub(super) open_inputs: Vec<Option<DependentInput>>,
    pub(super) dependent_pieces: Vec<DependentInput>,
    pub(super) download_directory: Option<Value>,
    pub(super) generate: Vec<LabeledBlock>,
    pub(super) remote_state: Option<Located>,
    pub(super) dependencies: Vec<LabeledBlock>,
    /// The `paths` list from each `dependencies` block.
    pub dependency_paths: Vec<Located>,
    pub(super) output_references: Vec<OutputReference>,
    pub(super) exclusion: UnitExclusion,
    pub(super) hooks: Vec<Hook>,
    /// Whether `exclude_from_copy` may omit files from the root module.
    pub(super) may_omit_files: bool,
    /// Whether there is a block or argument that we don't know, which may override any input.
    pub(super) has_unknown_syntax: bool,
    /// A reason why the root module isn't fully known. It only takes effect if these sections are
    /// merged into a unit.
    pub(super) gap: Option<UnitGap>,
}

impl Sections {
    /// Evaluates the blocks and arguments of a Terragrunt file. `body` is either the scope's entire
    /// file or an `autoinclude` block within it.
    pub(super) fn read(scope: &FileScope, body: &Body) -> Self {
        let located = |body: &Body, name: &str| {
            let value = scope.attribute(body, name)?;
            let location = scope.file.location(body.attribute(name)?.text_span());
            Some(Located { value, location })
        };
        let mut sections = Self {
            inputs: scope.attribute(body, "inputs"),
            dependent_inputs: find_dependent_inputs(scope, body),
            dependent_pieces: find_dependent_pieces(scope, body),
            download_directory: scope.attribute(body, "download_dir"),
            remote_state: located(body, "remote_state"),
            exclusion: UnitExclusion::read(scope, body),
            has_unknown_syntax: has_unknown_syntax(body),
            ..Self::default()
        };
        if scope.file.has_broken_inputs
            && let Some(inputs) = &mut sections.inputs
        {
            // The text that failed to parse may define more inputs.
            *inputs = Value::partial(inputs.entries().to_vec(), true).with_marks(inputs.marks);
        }
        if let Some(inputs) = body.attribute("inputs")
            && sections.inputs.as_ref().is_some_and(|it| !it.is_known())
        {
            sections.open_inputs = vec![DependentInput::new(scope, ("", inputs.span), inputs)];
        }
        if let Some(generate) = located(body, "generate") {
            sections.add_generate_attribute(&generate);
        }
        for block in &body.blocks {
            let labeled = |block: &NestedBlock| LabeledBlock {
                label: label(block).into(),
                value: scope.block_value(block),
                location: scope.file.location(block.header),
            };
            match &*block.keyword.text {
                "terraform" => {
                    sections.source = located(&block.body, "source");
                    let arguments = block.body.blocks("extra_arguments");
                    sections.extra_arguments = arguments.map(|it| labeled(it)).collect();
                    sections.hooks = block
                        .body
                        .blocks
                        .iter()
                        .filter_map(|it| Hook::read(scope, it))
                        .collect();
                    let omitted = scope.attribute(&block.body, "exclude_from_copy");
                    sections.may_omit_files =
                        omitted.is_some_and(|it| may_contain_text(&it, ".tf"));
                }
                "generate" => sections.generate.push(labeled(block)),
                "dependency" => {
                    let mut dependency = labeled(block);
                    locate_condition(scope, block, &mut dependency.value);
                    sections.dependencies.push(dependency);
                }
                "dependencies" => sections
                    .dependency_paths
                    .extend(located(&block.body, "paths")),
                "remote_state" => {
                    let value = scope.block_value(block);
                    let location = block.header;
                    let location = scope.file.location(location);
                    sections.remote_state = Some(Located { value, location });
                }
                _ => {}
            }
        }
        sections
    }

    /// Creates placeholder sections for a file whose contents are unknown, such as a missing
    /// include.
    pub(super) fn unknown(location: &Location) -> Self {
        let unknown = Located {
            value: Value::unknown(),
            location: location.clone(),
        };
        Self {
            source: Some(unknown.clone()),
            inputs: Some(Value::unknown()),
            open_inputs: vec![None],
            remote_state: Some(unknown),
            ..Self::default()
        }
    }

    /// Makes all inputs unknown.
    pub(super) fn forget_inputs(&mut self) {
        self.inputs = Some(Value::unknown());
        self.inputs_without_defaults = None;
        self.dependent_inputs.clear();
        self.dependent_pieces.clear();
        self.open_inputs = vec![None];
    }

    fn add_generate_attribute(&mut self, generate: &Located) {
        if !generate.value.is_known() {
            self.gap = Some(UnitGap::UnknownGeneratedFile);
        }
        let blocks = generate.value.entries().iter().map(|entry| LabeledBlock {
            label: entry.key.clone(),
            value: entry.value.clone(),
            location: generate.location.clone(),
        });
        self.generate.extend(blocks);
    }

    /// Builds the object returned by `read_terragrunt_config` or by an `include` with
    /// `expose = true`. An unset `inputs`, `source` or `remote_state` is unknown, because
    /// Terragrunt versions handle that case differently.
    pub fn to_value(&self, scope: &FileScope) -> Value {
        let by_label = |blocks: &[LabeledBlock], convert: fn(&Value) -> Value| {
            let entries = blocks
                .iter()
                .map(|it| ValueEntry::new(&it.label, convert(&it.value)));
            Value::object(entries.collect())
        };
        let value = |located: &Option<Located>| located.as_ref().map(|it| it.value.clone());
        let terraform = [
            ValueEntry::new("source", value(&self.source).unwrap_or_else(Value::unknown)),
            ValueEntry::new(
                "extra_arguments",
                by_label(&self.extra_arguments, Value::clone),
            ),
        ];
        let with_outputs = |block: &Value| Value::partial(block.entries().to_vec(), true);
        let sections = [
            ("locals", Some(scope.locals())),
            ("inputs", self.inputs.clone()),
            ("terraform", Some(Value::partial(terraform.into(), true))),
            ("generate", Some(by_label(&self.generate, Value::clone))),
            ("remote_state", value(&self.remote_state)),
            (
                "dependency",
                Some(by_label(&self.dependencies, with_outputs)),
            ),
        ];
        let body = &scope.file.body;
        let attributes = body.attributes.iter().map(|it| &it.name);
        let others = attributes.chain(body.blocks.iter().map(|it| &it.keyword));
        let entries = others.map(|name| (&*name.text, None)).chain(sections);
        let entries =
            entries.map(|(name, it)| ValueEntry::new(name, it.unwrap_or_else(Value::unknown)));
        Value::object(entries.collect())
    }
}

/// If a dependency's `enabled` is unknown, sets its origin to the expression itself so that
/// findings can quote the condition.
fn locate_condition(scope: &FileScope, block: &NestedBlock, value: &mut Value) {
    let is_unknown = |entry: &ValueEntry| *entry.key == *"enabled" && !entry.value.is_known();
    let condition = block.body.attribute("enabled");
    if let Some(condition) = condition
        && value.entries().iter().any(is_unknown)
    {
        let origin = ValueOrigin::computed(scope.file.location(condition.span));
        let mut entries = value.entries().to_vec();
        for entry in entries.iter_mut().filter(|entry| is_unknown(entry)) {
            entry.value.origin = Some(origin.clone());
        }
        *value = Value::object(entries);
    }
}

/// Looks up an argument in an evaluated block. Returns `None` if it is null or definitely unset,
/// and an unknown value if the block may set it.
pub(super) fn field(block: &Value, name: &str) -> Option<Value> {
    match block.entry_value(name) {
        Some(value) => Some(value.clone()).filter(|it| !it.is_null()),
        None => (!block.is_known()).then(Value::unknown),
    }
}

pub(super) fn may_be_true(value: &Value) -> bool {
    value.as_bool() != Some(false)
}

/// Whether a string, or any string in a collection, may contain the substring `part`. Unknown
/// values are assumed to contain it.
pub(super) fn may_contain_text(list: &Value, part: &str) -> bool {
    match &list.data {
        ValueData::Text(text) => text.contains(part),
        _ => !list.is_known() || list.children().any(|it| may_contain_text(it, part)),
    }
}
