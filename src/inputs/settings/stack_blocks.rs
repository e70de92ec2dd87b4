//! The `stack` blocks of `gantrycd.hcl`, and which of them applies to a stack.

use std::collections::BTreeMap;

use serde::Deserialize;

use crate::base::text::Source;
use crate::language::syntax::Name;

use super::problem::Quotes;
use super::{Globs, SettingsProblem, Tool, compile_glob};

/// The names by which a label can select a stack.
#[derive(Clone, Copy)]
pub(crate) struct StackName<'a> {
    pub(crate) full: &'a str,
    /// The name without `@NAME`.
    pub(crate) directory: &'a str,
}

/// All `stack` blocks, in the order of the file.
#[derive(Clone, PartialEq, Default, Debug, Deserialize)]
#[serde(from = "hcl::Map<String, StackSettings>")]
pub struct StackBlocks(Vec<StackSettings>);

/// The settings of one `stack` block. Its `variables` are in `FileVariables`.
#[derive(Clone, PartialEq, Default, Debug, Deserialize)]
#[serde(default)]
pub struct StackSettings {
    /// The name of a stack, or a glob.
    #[serde(skip)]
    pub label: String,
    /// The label, compiled.
    #[serde(skip)]
    names: Globs,
    /// The same without `@NAME`.
    #[serde(skip)]
    directories: Globs,
    pub(super) tool: Option<Tool>,
    pub(super) environment: BTreeMap<String, String>,
    /// The files for `-backend-config`, relative to the stack's directory.
    pub(crate) backend_files: Option<Vec<String>>,
    /// The texts for `-backend-config=NAME=VALUE`. `None` removes that of an earlier block.
    pub(super) backend_config: BTreeMap<String, Option<String>>,
    pub(super) backend_environments: Option<Vec<String>>,
    /// The files for `-var-file`, relative to the stack's directory.
    pub(crate) var_files: Option<Vec<String>>,
}

impl From<hcl::Map<String, StackSettings>> for StackBlocks {
    fn from(blocks: hcl::Map<String, StackSettings>) -> Self {
        let compile = |label: &str| Globs::try_from(vec![label.to_owned()]).unwrap_or_default();
        let blocks = blocks.into_iter().map(|(label, block)| StackSettings {
            names: compile(&label),
            directories: compile(label_directory(&label)),
            label,
            ..block
        });
        Self(blocks.collect())
    }
}

impl StackSettings {
    /// Whether the label is a name, or a glob that matches it.
    pub(super) fn matches(&self, name: &str) -> bool {
        self.label == name || self.names.is_match(name)
    }
}

impl StackBlocks {
    /// All blocks.
    pub fn iter(&self) -> impl Iterator<Item = &StackSettings> {
        self.0.iter()
    }

    /// The block for a stack. Pass the stack's most specific name first. An exact label replaces
    /// all globs. Of several globs, the last one counts.
    pub fn find(&self, names: &[&str]) -> Option<&StackSettings> {
        let exact = |name: &&str| self.0.iter().find(|block| block.label == *name);
        let matches = |block: &&StackSettings| names.iter().any(|it| block.names.is_match(it));
        names
            .iter()
            .find_map(exact)
            .or_else(|| self.0.iter().rfind(matches))
    }

    /// The blocks for all stacks of a directory, which is relative to the workspace root.
    pub(crate) fn for_directory(&self, directory: &str) -> impl Iterator<Item = &StackSettings> {
        self.0.iter().filter(move |block| {
            block.label == directory
                || block.names.is_match(directory)
                || block.directories.is_match(directory)
        })
    }
}

/// A label without `@NAME`. The `@` can also belong to a folder, so callers try the whole label too.
pub(crate) fn label_directory(name: &str) -> &str {
    match name.rsplit_once('@') {
        Some((directory, rest)) if !rest.contains('/') => directory,
        _ => name,
    }
}

/// Reports a label that selects no stack. Any Terraform workspace of a known directory is valid,
/// because not all of them have a cached state.
pub(super) fn check_stack_label(
    source: &Source,
    label: &Name,
    stacks: &[StackName],
) -> Option<SettingsProblem> {
    let name = &*label.text;
    let exists = [name, label_directory(name)].into_iter().any(|pattern| {
        let mut directories = stacks.iter().map(|stack| stack.directory);
        directories.clone().any(|directory| directory == pattern)
            || compile_glob(pattern).is_ok_and(|glob| directories.any(|it| glob.is_match(it)))
    });
    if exists {
        return None;
    }
    let title = format!("No stack of this workspace is called \"{name}\"");
    let mut problem = SettingsProblem::new(source, label.span, &title);
    let names = stacks.iter().map(|stack| stack.full);
    problem.suggest(source, name, names, Quotes::Present);
    if let Some(fix) = &mut problem.fix {
        // Names of stacks can be similar.
        fix.is_safe = false;
    }
    Some(problem)
}
