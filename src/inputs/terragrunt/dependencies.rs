//! Collects a Terragrunt unit's dependencies from its `dependency` and `dependencies` blocks, along
//! with the outputs it reads from them.
//!
//! For each reference such as `dependency.vpc.outputs.id`, we also work out whether the apply would
//! fail without that output, taking `enabled`, mocks and fallbacks into account. This decides
//! whether removing the output upstream is a breaking change. A dependency on a stack file
//! (`terragrunt.stack.hcl`) is expanded into one on each of its units.

use std::path::Path;
use std::sync::Arc;

use gantrycd_base::files::{file_name, normalize};
use gantrycd_language::eval::{Location, Value};

use super::context::UnitContext;
use super::dependent_inputs::DependentInput;
use super::file::{STACK_FILE, UNIT_FILES};
use super::guards::Failure;
use super::mocks::Mocks;
use super::output_references::{OutputReference, ReadConfig, SelectedName};
use super::sections::{LabeledBlock, Located, Sections, field};
use super::stack_file::{StackMembers, find_stack_members};

/// Collects the dependency lists for a [`Unit`](super::Unit), where the corresponding fields are
/// documented.
#[derive(Default)]
pub(super) struct UnitDependencies {
    pub(super) certain: Vec<DeclaredDependency>,
    pub(super) unknown: Vec<Location>,
    pub(super) reads: Vec<DependencyRead>,
    pub(super) indirect_reads: Vec<IndirectRead>,
    pub(super) absent_units: Vec<(Arc<Path>, SelectedName)>,
}

/// A `dependency` block, or an entry in `dependencies.paths`.
#[derive(Clone, Debug)]
pub struct DeclaredDependency {
    /// The upstream unit's directory.
    pub directory: Arc<Path>,
    /// The block's label, or `LABEL.outputs.UNIT` for a unit in a stack file. `None` for an entry
    /// in `paths`.
    pub name: Option<Arc<str>>,
    /// The location of the block header, or of the entry in `paths`.
    pub location: Location,
    /// The location where the path's value is written.
    pub path_location: Location,
    /// Whether Terragrunt fetches the upstream unit's outputs before each plan.
    pub fetches_outputs: bool,
    pub(super) mocks: Mocks,
}

/// A use of the outputs of the unit in `directory` that has to be evaluated to find out which
/// outputs it requires, such as `jsonencode(dependency.vpc.outputs)`.
#[derive(Clone, Debug)]
pub struct IndirectRead {
    pub directory: Arc<Path>,
    pub location: Location,
    /// Whether the outputs are used as a whole object. Otherwise a single output is read with a
    /// fallback.
    pub is_whole: bool,
    /// The expression containing the reference, or `None` if it can't be re-evaluated.
    pub expression: Option<Arc<DependentInput>>,
}

/// A reference to an output of the unit in `directory`.
#[derive(Clone, Debug)]
pub struct DependencyRead {
    pub directory: Arc<Path>,
    pub output: SelectedName,
    pub need: OutputNeed,
    /// Whether a mock may be substituted for the output when the upstream unit has no outputs at
    /// all.
    pub is_mocked_without_outputs: bool,
}

/// When a missing output makes the apply of the consuming unit fail.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum OutputNeed {
    Always,
    /// The apply fails whenever the dependency is enabled. Holds the source text of `enabled`.
    IfEnabled(Arc<str>),
    /// Whether Terragrunt evaluates the reference depends on an unknown value.
    Unknown,
    /// Terragrunt skips the reference, or a fallback or mock may replace the output.
    Optional,
}

impl UnitDependencies {
    pub(super) fn new(context: &UnitContext, sections: &Sections) -> Self {
        let mut found = Self::default();
        let references = &sections.output_references;
        for block in &sections.dependencies {
            let own = select_references(references, None, block);
            found.add_block(context, context.directory, block, &own);
        }
        for file in context.read_configs() {
            let directory = file.path.parent().unwrap_or(&file.path);
            for block in &file.dependencies {
                // The unit may read the file just for its locals, or in a branch that isn't taken,
                // so ignore dependencies that no reference can require.
                let mut own = select_references(references, Some(&file), block);
                own.retain(|reference| reference.failure != Failure::Never);
                if !own.is_empty() {
                    found.add_block(context, directory, block, &own);
                }
            }
        }
        for list in &sections.dependency_paths {
            found.add_paths(context.directory, list);
        }
        found
    }

    /// Adds a `dependency` block and the references to its outputs. Its `config_path` is relative
    /// to `start`.
    fn add_block(
        &mut self,
        context: &UnitContext,
        start: &Path,
        block: &LabeledBlock,
        references: &[&OutputReference],
    ) {
        let is_enabled = field(&block.value, "enabled").map_or(Some(true), |it| it.as_bool());
        if is_enabled == Some(false) {
            return;
        }
        let path = field(&block.value, "config_path").unwrap_or_else(Value::unknown);
        let Some(target) = path.as_text().map(|it| normalize(&start.join(it))) else {
            return self.unknown.push(block.location.clone());
        };
        let dependency = DeclaredDependency {
            directory: unit_directory(&target),
            name: Some(block.label.clone()),
            location: block.location.clone(),
            path_location: locate(&path, &block.location),
            fetches_outputs: !block.may_set("skip_outputs"),
            mocks: Mocks::read(block),
        };
        let reads: Vec<_> = references
            .iter()
            .filter_map(|reference| {
                let read = DependencyRead::new(context, block, &dependency, reference)?;
                Some((read, reference.member.as_ref()))
            })
            .collect();
        let dependencies = match find_stack_members(context, &target) {
            Some(members) => {
                self.add_stack_reads(&members, reads);
                dependency.for_each_member(&members, context.directory)
            }
            None => {
                self.reads.extend(reads.into_iter().map(|(read, _)| read));
                vec![dependency]
            }
        };
        for reference in references
            .iter()
            .filter(|it| it.output.is_none() || it.expression.is_some())
        {
            for dependency in dependencies.iter().filter(|it| it.fetches_outputs) {
                self.indirect_reads.push(IndirectRead {
                    directory: dependency.directory.clone(),
                    location: reference.location.clone(),
                    is_whole: reference.output.is_none(),
                    expression: reference.expression.clone(),
                });
            }
        }
        match is_enabled {
            Some(_) => self.certain.extend(dependencies),
            None => self.unknown.push(block.location.clone()),
        }
    }

    /// Adds the references to a dependency that is a stack file. These have the form
    /// `outputs.UNIT.OUTPUT`, because a stack file exposes each of its units as an output.
    fn add_stack_reads(
        &mut self,
        members: &StackMembers,
        reads: Vec<(DependencyRead, Option<&SelectedName>)>,
    ) {
        for (read, output) in reads {
            match (members.get(&*read.output.text), output) {
                (Some(Some(directory)), Some(output)) => self.reads.push(DependencyRead {
                    directory: directory.clone(),
                    output: output.clone(),
                    ..read
                }),
                (Some(Some(directory)), None) => self.indirect_reads.push(IndirectRead {
                    directory: directory.clone(),
                    location: read.output.location,
                    is_whole: true,
                    expression: None,
                }),
                (None, _) if read.need == OutputNeed::Always && !read.is_mocked_without_outputs => {
                    self.absent_units.push((read.directory, read.output));
                }
                _ => {}
            }
        }
    }

    fn add_paths(&mut self, start: &Path, list: &Located) {
        let paths = list.value.elements();
        if !list.value.is_known() || paths.iter().any(|path| path.as_text().is_none()) {
            self.unknown.push(list.location.clone());
        }
        for (path, text) in paths.iter().filter_map(|it| Some((it, it.as_text()?))) {
            let directory = unit_directory(&normalize(&start.join(text)));
            if self.certain.iter().all(|it| it.directory != directory) {
                self.certain.push(DeclaredDependency {
                    directory,
                    name: None,
                    location: locate(path, &list.location),
                    path_location: locate(path, &list.location),
                    fetches_outputs: false,
                    mocks: Mocks::default(),
                });
            }
        }
    }
}

impl DeclaredDependency {
    /// Expands a dependency on a stack file into a dependency on each of its units, except for the
    /// consuming unit `reader` itself.
    fn for_each_member(&self, members: &StackMembers, reader: &Path) -> Vec<Self> {
        let units = members.iter().filter_map(|(name, directory)| {
            Some(Self {
                directory: directory.clone().filter(|it| **it != *reader)?,
                name: Some(format!("{}.outputs.{name}", self.name.as_ref()?).into()),
                ..self.clone()
            })
        });
        units.collect()
    }
}

impl DependencyRead {
    fn new(
        context: &UnitContext,
        block: &LabeledBlock,
        dependency: &DeclaredDependency,
        reference: &OutputReference,
    ) -> Option<Self> {
        let output = reference.output.clone()?;
        let is_mocked = dependency.mocks.may_have(&output.text);
        Some(Self {
            directory: dependency.directory.clone(),
            output,
            need: if !dependency.fetches_outputs || is_mocked && dependency.mocks.are_merged {
                OutputNeed::Optional
            } else {
                find_need(context, block, &reference.failure)
            },
            is_mocked_without_outputs: is_mocked,
        })
    }
}

/// Determines when a reference requires its output, assuming that no mock replaces it.
fn find_need(context: &UnitContext, block: &LabeledBlock, failure: &Failure) -> OutputNeed {
    let enabled = field(&block.value, "enabled").filter(|it| it.as_bool().is_none());
    let enabled = match (failure, enabled) {
        (Failure::Never, _) => return OutputNeed::Optional,
        (Failure::Certain, None) => return OutputNeed::Always,
        (_, enabled) => enabled.and_then(|it| it.origin),
    };
    let text = enabled.and_then(|enabled| {
        let text = context.text_at(&enabled.location)?;
        let is_implied = match failure {
            Failure::If(condition) => {
                condition.path == enabled.location.path && context.text_at(condition)? == text
            }
            other => *other == Failure::Certain,
        };
        is_implied.then_some(text)
    });
    text.map_or(OutputNeed::Unknown, |it| OutputNeed::IfEnabled(it.into()))
}

/// Returns the references to a `dependency` block. `file` is the file that declares the block if it
/// was reached through `read_terragrunt_config`, and `None` for the unit's own blocks.
fn select_references<'a>(
    references: &'a [OutputReference],
    file: Option<&ReadConfig>,
    block: &LabeledBlock,
) -> Vec<&'a OutputReference> {
    let own = references.iter().filter(|reference| {
        let declaring = reference.declaring_file.as_ref().map(|it| &it.path);
        reference
            .dependency
            .as_ref()
            .is_none_or(|label| *label == block.label)
            && declaring == file.map(|it| &it.path)
    });
    own.collect()
}

/// Returns a unit's directory, given the path to either the directory or its Terragrunt file.
fn unit_directory(path: &Path) -> Arc<Path> {
    let name = file_name(path);
    let is_file = UNIT_FILES.contains(&name) || name == STACK_FILE;
    match path.parent() {
        Some(directory) if is_file => directory.into(),
        _ => path.into(),
    }
}

fn locate(path: &Value, fallback: &Location) -> Location {
    let origin = path.origin.as_ref();
    origin.map_or(fallback, |origin| &origin.location).clone()
}
