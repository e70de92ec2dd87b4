//! The settings `backend_config` and `backend_environments`: the arguments that a pipeline passes
//! with `-backend-config=NAME=VALUE`, and the stacks that they define.

use std::collections::{BTreeMap, BTreeSet};

use super::placeholders::fill_placeholders;
use super::{StackBlocks, StackSettings, label_directory};

/// The values of `-backend-config=NAME=VALUE`, by name. `None` is an unknown value.
pub type PassedArguments = BTreeMap<String, Option<String>>;

impl StackBlocks {
    /// The arguments of a stack, merged from all blocks that match it.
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

    /// The environments that the settings give a directory: those in `backend_environments`, and
    /// the `NAME` of each block `DIRECTORY@NAME` with `backend_config`.
    pub(crate) fn backend_environments(&self, directory: &str) -> BTreeSet<&str> {
        let outer = self
            .outer
            .iter()
            .flat_map(|outer| outer.backend_environments(directory));
        let directory = &*self.local_name(directory);
        let lists = self.matching_blocks(&[directory], |it| it.backend_environments.is_some());
        let listed = lists.last().and_then(|it| it.backend_environments.as_ref());
        let with_arguments = self.iter().filter(|it| !it.backend_config.is_empty());
        let labelled = with_arguments.filter_map(|block| {
            let name = block.label[label_directory(&block.label).len()..].strip_prefix('@')?;
            let is_own = block.matches(&format!("{directory}@{name}"));
            (is_environment_name(name) && is_own).then_some(name)
        });
        match listed {
            Some(names) => names.iter().map(String::as_str).chain(labelled).collect(),
            None => outer.chain(labelled).collect(),
        }
    }

    /// The blocks with a setting that match a name: the globs in the order of the file, then the
    /// exact labels in the order of `names`.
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
    /// Whether the block has options for `init`.
    pub fn completes_backend(&self) -> bool {
        self.backend_files.is_some()
            || self.backend_environments.is_some()
            || !self.backend_config.is_empty()
    }
}

/// Whether a text can be the `NAME` of `DIRECTORY@NAME` in a label, a path and a file name.
pub fn is_environment_name(name: &str) -> bool {
    name.starts_with(char::is_alphanumeric)
        && name
            .chars()
            .all(|it| it.is_alphanumeric() || "-_.".contains(it))
}
