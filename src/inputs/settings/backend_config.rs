//! Resolves the `backend_config` and `backend_environments` settings in `gantrycd.hcl`.
//!
//! Pipelines often complete a partial backend with `init -backend-config=NAME=VALUE`, so the `.tf`
//! files alone don't say where the state is stored. These settings repeat those arguments, as in
//! `backend_config = { key = "{directory}/{environment}.tfstate" }`, and list the environments.
//! Each environment becomes a separate stack called `DIRECTORY@NAME`.

use std::collections::{BTreeMap, BTreeSet};

use super::placeholders::fill_placeholders;
use super::{StackBlocks, StackSettings, label_directory};

/// The arguments passed with `-backend-config=NAME=VALUE`, by name. `None` means that the value is
/// unknown.
pub type PassedArguments = BTreeMap<String, Option<String>>;

impl StackBlocks {
    /// Returns a stack's backend arguments with their placeholders filled in. They are merged
    /// across all matching `stack` blocks, and a nested repository's blocks override those of the
    /// enclosing workspace.
    pub(crate) fn backend_arguments(
        &self,
        directory: &str,
        environment: Option<&str>,
    ) -> PassedArguments {
        let outer = self
            .outer
            .as_ref()
            .map(|outer| outer.backend_arguments(directory, environment));
        let mut arguments = outer.unwrap_or_default();
        let directory = &*self.local_name(directory);
        let full = environment.map(|name| format!("{directory}@{name}"));
        let names: Vec<_> = [directory].into_iter().chain(full.as_deref()).collect();
        let blocks = self.matching_blocks(&names, |block| !block.backend_config.is_empty());
        for (name, text) in blocks.into_iter().flat_map(|block| &block.backend_config) {
            match text {
                Some(text) => arguments.insert(
                    name.clone(),
                    fill_placeholders(text, directory, environment),
                ),
                None => arguments.remove(name),
            };
        }
        arguments
    }

    /// Returns the environments that the settings declare for a directory: those listed in
    /// `backend_environments`, plus the `NAME` of each `DIRECTORY@NAME` block that sets
    /// `backend_config`.
    pub(crate) fn backend_environments(&self, directory: &str) -> BTreeSet<&str> {
        let outer = self
            .outer
            .iter()
            .flat_map(|outer| outer.backend_environments(directory));
        let directory = &*self.local_name(directory);
        let lists = self.matching_blocks(&[directory], |it| it.backend_environments.is_some());
        let listed = lists.last().and_then(|it| it.backend_environments.as_ref());
        let with_arguments = self.iter().filter(|it| !it.backend_config.is_empty());
        let labeled = with_arguments.filter_map(|block| {
            let name = block.label[label_directory(&block.label).len()..].strip_prefix('@')?;
            let is_own = block.matches(&format!("{directory}@{name}"));
            (is_environment_name(name) && is_own).then_some(name)
        });
        match listed {
            Some(names) => names.iter().map(String::as_str).chain(labeled).collect(),
            None => outer.chain(labeled).collect(),
        }
    }

    /// Returns the blocks that satisfy `has_setting` and match one of `names`, from lowest to
    /// highest precedence: first the globs in file order, then the exact labels in the order of
    /// `names`.
    pub(super) fn matching_blocks(
        &self,
        names: &[&str],
        has_setting: fn(&StackSettings) -> bool,
    ) -> Vec<&StackSettings> {
        let blocks = self.iter().filter(|block| has_setting(block));
        let mut blocks: Vec<_> = blocks
            .filter(|it| names.iter().any(|name| it.matches(name)))
            .collect();
        blocks.sort_by_key(|block| names.iter().position(|name| block.label == *name));
        blocks
    }
}

impl StackSettings {
    /// Whether the block sets `backend_files`, `backend_config` or `backend_environments`, which
    /// describe how `init` completes a partial backend.
    pub fn completes_backend(&self) -> bool {
        self.backend_files.is_some()
            || self.backend_environments.is_some()
            || !self.backend_config.is_empty()
    }
}

/// Whether a string is valid as the `NAME` in `DIRECTORY@NAME`. It must be safe to use in a block
/// label, a path and a file name.
pub fn is_environment_name(name: &str) -> bool {
    name.starts_with(char::is_alphanumeric)
        && name
            .chars()
            .all(|it| it.is_alphanumeric() || "-_.".contains(it))
}
