//! The `stack` blocks of `gantrycd.hcl`, and which of them applies to a stack.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::iter::successors;
use std::path::Path;
use std::sync::LazyLock;

use gantrycd_base::text::Source;
use gantrycd_language::syntax::Name;
use regex::Regex;
use serde::Deserialize;

use super::problem::Quotes;
use super::{Globs, ScopeValues, SettingsProblem, Tool, compile_glob, is_environment_name};

/// The names by which a label can select a stack.
#[derive(Clone, Copy)]
pub struct StackName<'a> {
    pub full: &'a str,
    /// The name without `@NAME`.
    pub directory: &'a str,
}

/// All `stack` blocks, in the order of the file.
#[derive(Clone, PartialEq, Default, Debug, Deserialize)]
#[serde(from = "hcl::Map<String, StackSettings>")]
pub struct StackBlocks {
    blocks: Vec<StackSettings>,
    /// The blocks with `scopes`. One without other keys is only here, so that it hides no block.
    with_scopes: Vec<StackSettings>,
    /// The directory of a nested repository. The names of its stacks start with it, but no label does.
    pub(super) base: Option<Box<str>>,
    /// The blocks of the workspace around a nested repository.
    pub(super) outer: Option<Box<Self>>,
}

/// The settings of one `stack` block. The values of its `variables` are in `FileVariables`.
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
    scopes: Option<ScopeValues>,
    variables: Option<hcl::Value>,
    pub tool: Option<Tool>,
    pub environment: BTreeMap<String, String>,
    /// The files for `-backend-config`, relative to the stack's directory.
    pub backend_files: Option<Vec<String>>,
    /// The texts for `-backend-config=NAME=VALUE`. `None` removes that of an earlier block.
    pub(super) backend_config: BTreeMap<String, Option<String>>,
    pub(super) backend_environments: Option<Vec<String>>,
    /// The Terraform workspaces of the directory.
    pub workspaces: Option<Vec<String>>,
    /// The files for `-var-file`, relative to the stack's directory.
    pub var_files: Option<Vec<String>>,
}

impl From<hcl::Map<String, StackSettings>> for StackBlocks {
    fn from(blocks: hcl::Map<String, StackSettings>) -> Self {
        let compile = |label: &str| Globs::try_from(vec![label.to_owned()]).unwrap_or_default();
        let mut blocks: Vec<_> = blocks
            .into_iter()
            .map(|(label, block)| StackSettings {
                names: compile(&label),
                directories: compile(label_directory(&label)),
                label,
                ..block
            })
            .collect();
        let with_scopes = blocks.iter().filter(|block| block.scopes.is_some());
        let with_scopes = with_scopes.cloned().collect();
        blocks.retain(|block| !block.has_only_scopes());
        Self {
            blocks,
            with_scopes,
            base: None,
            outer: None,
        }
    }
}

impl StackSettings {
    fn has_only_scopes(&self) -> bool {
        let only_scopes = || Self {
            label: self.label.clone(),
            names: self.names.clone(),
            directories: self.directories.clone(),
            scopes: self.scopes.clone(),
            ..Self::default()
        };
        self.scopes.is_some() && *self == only_scopes()
    }
}

impl StackSettings {
    /// Whether the label is a name, or a glob that matches it.
    pub fn matches(&self, name: &str) -> bool {
        self.label == name || self.names.is_match(name)
    }
}

impl StackBlocks {
    /// The blocks of each of the [layers](super::Settings::layers) of the settings.
    pub(crate) fn layers(&self) -> impl Iterator<Item = &Self> {
        successors(Some(self), |layer| layer.outer.as_deref())
    }

    /// The name that a stack or a directory of the workspace has in the labels.
    pub fn local_name<'a>(&self, name: &'a str) -> Cow<'a, str> {
        match self
            .base
            .as_deref()
            .and_then(|base| name.strip_prefix(base))
        {
            Some(rest) => rest
                .strip_prefix('/')
                .map_or_else(|| format!(".{rest}").into(), Cow::from),
            None => name.into(),
        }
    }

    fn local_names<'a>(&self, names: &[&'a str]) -> Vec<Cow<'a, str>> {
        names.iter().map(|name| self.local_name(name)).collect()
    }

    /// Whether a label starts with a directory, and so can only mean the stacks in it.
    pub(crate) fn has_label_in(&self, directory: &str) -> bool {
        self.layers().any(|layer| {
            let directory = layer.local_name(directory);
            layer
                .blocks
                .iter()
                .chain(&layer.with_scopes)
                .any(|it| Path::new(label_directory(&it.label)).starts_with(&*directory))
        })
    }

    /// All blocks, except for those with only `scopes`.
    pub fn iter(&self) -> impl Iterator<Item = &StackSettings> {
        self.blocks.iter()
    }

    /// The setting `workspaces` of a directory. A block without this key does not hide it.
    pub fn listed_workspaces(&self, directory: &str) -> Option<&[String]> {
        self.layers().find_map(|layer| {
            let directory = layer.local_name(directory);
            let lists = layer.matching_blocks(&[&directory], |it| it.workspaces.is_some());
            lists.last()?.workspaces.as_deref()
        })
    }

    /// All blocks, also those with only `scopes`.
    pub fn iter_with_scopes(&self) -> impl Iterator<Item = &StackSettings> {
        let with_only_scopes = self.with_scopes.iter().filter(|it| it.has_only_scopes());
        self.blocks.iter().chain(with_only_scopes)
    }

    /// The `NAME` of each label `DIRECTORY@NAME` that names exactly one environment of a directory.
    pub(crate) fn named_environments(&self, directory: &str) -> impl Iterator<Item = &str> {
        self.layers().flat_map(move |layer| {
            let directory = layer.local_name(directory);
            layer
                .blocks
                .iter()
                .chain(&layer.with_scopes)
                .filter_map(move |block| {
                    let name = block.label.strip_prefix(&*directory)?.strip_prefix('@');
                    name.filter(|name| is_environment_name(name))
                })
        })
    }

    /// The block of this file for a stack. Pass the stack's most specific name first. An exact label
    /// replaces all globs. Of several globs, the last one counts.
    pub fn find(&self, names: &[&str]) -> Option<&StackSettings> {
        let names = self.local_names(names);
        let exact = |name: &Cow<str>| self.blocks.iter().find(|block| block.label == *name);
        let matches = |block: &&StackSettings| names.iter().any(|it| block.names.is_match(it));
        names
            .iter()
            .find_map(exact)
            .or_else(|| self.blocks.iter().rfind(matches))
    }

    /// The label and the `scopes` of all blocks for a stack, from the weakest: the globs in the order
    /// of the file, then the exact labels in the order of `names`.
    pub(super) fn matching_scopes(&self, names: &[&str]) -> Vec<(&str, &ScopeValues)> {
        let names = self.local_names(names);
        let rank = |block: &StackSettings| names.iter().position(|name| block.label == *name);
        let mut blocks: Vec<_> = self
            .with_scopes
            .iter()
            .filter(|block| {
                rank(block).is_some() || names.iter().any(|name| block.names.is_match(name))
            })
            .collect();
        blocks.sort_by_key(|block| rank(block));
        blocks
            .into_iter()
            .filter_map(|block| Some((&*block.label, block.scopes.as_ref()?)))
            .collect()
    }

    pub(super) fn all_scopes(&self) -> impl Iterator<Item = &ScopeValues> {
        self.with_scopes.iter().flat_map(|block| &block.scopes)
    }

    /// Whether a block with `scopes` has exactly this label.
    pub fn has_scopes_for(&self, label: &str) -> bool {
        self.layers().any(|layer| {
            let label = layer.local_name(label);
            layer.with_scopes.iter().any(|block| block.label == label)
        })
    }

    /// The blocks for all stacks of a directory, which is relative to the workspace root.
    pub fn for_directory(&self, directory: &str) -> impl Iterator<Item = &StackSettings> {
        self.layers().flat_map(move |layer| {
            let directory = layer.local_name(directory);
            layer.blocks.iter().filter(move |block| {
                block.label == directory
                    || block.names.is_match(&directory)
                    || block.directories.is_match(&directory)
            })
        })
    }
}

/// A label without `@NAME`. The `@` can also belong to a folder, so callers try the whole label too.
pub fn label_directory(name: &str) -> &str {
    match name.rsplit_once('@') {
        Some((directory, rest)) if !rest.contains('/') => directory,
        _ => name,
    }
}

/// Reports a label that selects no stack. Any Terraform workspace of a known directory is valid,
/// because not all of them have a stored state.
pub(super) fn check_stack_label(
    source: &Source,
    label: &Name,
    stacks: &[StackName],
) -> Option<SettingsProblem> {
    let name = &*label.text;
    // Each alternative can have its own name, as in `{a@dev,b@dev}`.
    static NAME: LazyLock<Regex> =
        LazyLock::new(|| Regex::new("@[^/,{}]*([,}])").expect("the pattern is valid"));
    let alternatives = NAME.replace_all(name, "$1");
    let exists = [name, label_directory(name), &alternatives]
        .into_iter()
        .any(|pattern| {
            let mut directories = stacks.iter().map(|stack| stack.directory);
            directories.clone().any(|directory| directory == pattern)
                || compile_glob(pattern).is_ok_and(|glob| directories.any(|it| glob.is_match(it)))
        });
    if exists {
        return None;
    }
    let title = format!("There is no stack named \"{name}\" in this workspace");
    let mut problem = SettingsProblem::new(source, label.span, &title);
    let names = stacks.iter().map(|stack| stack.full);
    problem.suggest(source, name, names, Quotes::Present);
    if let Some(fix) = &mut problem.fix {
        // Names of stacks can be similar.
        fix.is_safe = false;
    }
    Some(problem)
}
