//! Decides which `stack` blocks in `gantrycd.hcl` apply to a stack.
//!
//! A block's label is either a stack name, as in `stack "live/web@prod"`, or a glob, as in
//! `stack "live/*"`. For most keys a single block applies: the one with the exact name, or else the
//! last matching glob. `scopes` and `backend_config` are instead merged across all matching blocks.
//! A repository nested in the workspace has its own blocks, which are layered on top of the
//! workspace's.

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

/// The two names by which a `stack` label can select a stack.
#[derive(Clone, Copy)]
pub struct StackName<'a> {
    pub full: &'a str,
    /// The stack's name without its `@NAME` suffix.
    pub directory: &'a str,
}

/// The `stack` blocks of one settings file, in file order.
#[derive(Clone, PartialEq, Default, Debug, Deserialize)]
#[serde(from = "hcl::Map<String, StackSettings>")]
pub struct StackBlocks {
    blocks: Vec<StackSettings>,
    /// The blocks that set `scopes`. A block that sets nothing else is left out of `blocks`, so
    /// that it doesn't shadow another block.
    with_scopes: Vec<StackSettings>,
    /// For a nested repository, its directory in the workspace. Stack names start with this prefix,
    /// but labels omit it.
    pub(super) base: Option<Box<str>>,
    /// For a nested repository, the blocks of the enclosing workspace.
    pub(super) outer: Option<Box<Self>>,
}

/// The settings in one `stack` block. The values of its `variables` are kept separately, in
/// `FileVariables`.
#[derive(Clone, PartialEq, Default, Debug, Deserialize)]
#[serde(default)]
pub struct StackSettings {
    /// The block's label, which is a stack name or a glob.
    #[serde(skip)]
    pub label: String,
    /// The label compiled as a glob.
    #[serde(skip)]
    names: Globs,
    /// The label compiled as a glob, without its `@NAME` suffix.
    #[serde(skip)]
    directories: Globs,
    scopes: Option<ScopeValues>,
    variables: Option<hcl::Value>,
    pub tool: Option<Tool>,
    pub environment: BTreeMap<String, String>,
    /// The files passed with `-backend-config`, relative to the stack's directory.
    pub backend_files: Option<Vec<String>>,
    /// The arguments passed with `-backend-config=NAME=VALUE`. `None` removes an argument set by a
    /// block with lower precedence.
    pub(super) backend_config: BTreeMap<String, Option<String>>,
    pub(super) backend_environments: Option<Vec<String>>,
    /// The directory's Terraform workspaces.
    pub workspaces: Option<Vec<String>>,
    /// The files passed with `-var-file`, relative to the stack's directory.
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
    /// Whether the label equals `name` or matches it as a glob.
    pub fn matches(&self, name: &str) -> bool {
        self.label == name || self.names.is_match(name)
    }
}

impl StackBlocks {
    /// Iterates over the blocks of each [settings layer](super::Settings::layers), innermost first.
    pub(crate) fn layers(&self) -> impl Iterator<Item = &Self> {
        successors(Some(self), |layer| layer.outer.as_deref())
    }

    /// Converts a workspace-relative stack name or directory to the form used in this file's
    /// labels, by stripping a nested repository's directory.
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

    /// Whether any label starts with `directory`, and therefore specifically targets the stacks
    /// under it.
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

    /// Iterates over the blocks, skipping those that only set `scopes`.
    pub fn iter(&self) -> impl Iterator<Item = &StackSettings> {
        self.blocks.iter()
    }

    /// Returns the `workspaces` setting for a directory. A matching block that doesn't set it
    /// doesn't shadow one that does.
    pub fn listed_workspaces(&self, directory: &str) -> Option<&[String]> {
        self.layers().find_map(|layer| {
            let directory = layer.local_name(directory);
            let lists = layer.matching_blocks(&[&directory], |it| it.workspaces.is_some());
            lists.last()?.workspaces.as_deref()
        })
    }

    /// Iterates over all blocks, including those that only set `scopes`.
    pub fn iter_with_scopes(&self) -> impl Iterator<Item = &StackSettings> {
        let with_only_scopes = self.with_scopes.iter().filter(|it| it.has_only_scopes());
        self.blocks.iter().chain(with_only_scopes)
    }

    /// Returns the `NAME` of each label that is literally `DIRECTORY@NAME` for this directory.
    /// Globs are ignored.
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

    /// Finds the block in this file that applies to a stack. `names` lists the stack's names, with
    /// the most specific one first.
    ///
    /// An exact label takes precedence over any glob. If several globs match, the last one wins.
    pub fn find(&self, names: &[&str]) -> Option<&StackSettings> {
        let names = self.local_names(names);
        let exact = |name: &Cow<str>| self.blocks.iter().find(|block| block.label == *name);
        let matches = |block: &&StackSettings| names.iter().any(|it| block.names.is_match(it));
        names
            .iter()
            .find_map(exact)
            .or_else(|| self.blocks.iter().rfind(matches))
    }

    /// Returns the label and `scopes` of every block that matches a stack, from lowest to highest
    /// precedence: first the globs in file order, then the exact labels in the order of `names`.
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

    /// Whether a block with exactly this label sets `scopes`.
    pub fn has_scopes_for(&self, label: &str) -> bool {
        self.layers().any(|layer| {
            let label = layer.local_name(label);
            layer.with_scopes.iter().any(|block| block.label == label)
        })
    }

    /// Iterates over the blocks that may apply to any stack in `directory`, which is relative to
    /// the workspace root.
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

/// Strips the `@NAME` suffix from a label. Since `@` can also be part of a directory's name,
/// callers should try the whole label too.
pub fn label_directory(name: &str) -> &str {
    match name.rsplit_once('@') {
        Some((directory, rest)) if !rest.contains('/') => directory,
        _ => name,
    }
}

/// Reports a label that doesn't match any stack.
///
/// Any `@NAME` suffix is accepted for a known directory, because a Terraform workspace may exist
/// even if we have no cached state for it.
pub(super) fn check_stack_label(
    source: &Source,
    label: &Name,
    stacks: &[StackName],
) -> Option<SettingsProblem> {
    let name = &*label.text;
    // Each alternative in a glob can have its own suffix, as in `{a@dev,b@dev}`.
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
        // Stacks often have similar names, so the closest one may not be what the user meant.
        fix.is_safe = false;
    }
    Some(problem)
}
