//! Detects a `workspace_key_prefix` that was copied from another directory by mistake.
//!
//! ```hcl
//! # billing: this block was copied from the `shop` directory.
//! terraform {
//!   backend "s3" {
//!     bucket               = "acme-states"
//!     key                  = "terraform.tfstate"
//!     workspace_key_prefix = "shop"
//!   }
//! }
//! ```
//!
//! Directories with the same `key` can keep their states apart either by using different prefixes
//! or by using different Terraform workspace names. A repeated prefix only indicates a shared state
//! in the first case, so this module infers which convention is in use.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use gantrycd_base::files::file_name;
use gantrycd_plan::LazyStack;

/// The prefixes that several directories use, even though each is meant for a single directory.
pub(crate) struct CopiedPrefixes<'a>(BTreeSet<&'a str>);

impl<'a> CopiedPrefixes<'a> {
    /// Finds the copied prefixes among `stacks`, which all have the same state address in the
    /// `default` workspace.
    ///
    /// A shared prefix is considered copied if it is named after exactly one of its directories, or
    /// if there are at least as many unique prefixes as copies of it.
    pub(crate) fn find(stacks: impl Iterator<Item = &'a LazyStack>) -> Self {
        let mut users: BTreeMap<&str, BTreeSet<&Path>> = BTreeMap::new();
        for stack in stacks {
            if let Some(prefix) = stack.workspace_key_prefix() {
                users.entry(prefix).or_default().insert(&stack.directory);
            }
        }
        let unique = users.values().filter(|it| it.len() == 1).count();
        let copied = users.into_iter().filter(|(prefix, directories)| {
            let copies = directories.len() - 1;
            let name = prefix.rsplit('/').next();
            let named = directories.iter().filter(|it| Some(file_name(it)) == name);
            copies > 0 && (copies <= unique || named.count() == 1)
        });
        Self(copied.map(|(prefix, _)| prefix).collect())
    }

    pub(crate) fn is_shared_by(&self, first: &LazyStack, second: &LazyStack) -> bool {
        let prefix = first.workspace_key_prefix();
        prefix.is_some_and(|it| self.0.contains(it)) && prefix == second.workspace_key_prefix()
    }
}
