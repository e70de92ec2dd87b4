//! Detects `provider` blocks that were deleted from the old stack too early when moving a resource
//! to another stack.
//!
//! ```hcl
//! # The user has cut both blocks from the old stack.
//! provider "aws" { alias = "us" }
//! resource "aws_s3_bucket" "logs" { provider = aws.us }
//! ```
//!
//! To forget an object, Terraform and OpenTofu need the provider configuration that the state
//! records for it, and a `removed` block can't specify a different one. The move can't be finished
//! until that block is restored.

use gantrycd_analysis::StackMove;
use gantrycd_inputs::config::normalize_provider_source;
use gantrycd_inputs::project::{ModuleTree, NodeId};
use gantrycd_plan::Stack;

use super::refusal::{MoveObstacle, Obstacles};

/// Adds an obstacle for each moved object whose `provider` block is missing from the old stack.
pub(super) fn add_missing_providers(old: &Stack, found: &StackMove, obstacles: &mut Obstacles) {
    let Some(tree) = &old.tree else {
        return;
    };
    for record in found.objects.iter().filter_map(|it| old.record(it.old_row)) {
        let row = &record.row;
        let block = row.provider_block.as_deref().and_then(ProviderBlock::parse);
        let Some(block) = block.filter(|it| it.is_missing_in(tree) == Some(true)) else {
            continue;
        };
        let obstacle = match block.module {
            "" => MoveObstacle::NoProvider(old.id, block.name()),
            call => MoveObstacle::ProviderInCall(old.id, call.to_owned()),
        };
        obstacles.add(&row.address, obstacle);
    }
}

/// A parsed provider address from the state, such as
/// `module.m.provider["registry.terraform.io/hashicorp/aws"].us["key"]`.
struct ProviderBlock<'a> {
    /// The module path, which is empty for the root module.
    module: &'a str,
    source: &'a str,
    alias: Option<&'a str>,
}

impl<'a> ProviderBlock<'a> {
    fn parse(text: &'a str) -> Option<Self> {
        let (module, rest) = text.split_once("provider[\"")?;
        let (source, alias) = rest.split_once("\"]")?;
        Some(Self {
            module: module.trim_end_matches('.'),
            source,
            alias: alias.strip_prefix('.').and_then(|it| it.split('[').next()),
        })
    }

    /// Returns the provider's name and alias, such as `aws.us`.
    fn name(&self) -> String {
        let provider = self.source.rsplit('/').take(1);
        provider.chain(self.alias).collect::<Vec<_>>().join(".")
    }

    /// Whether this block is missing from the configuration. Returns `None` if that can't be
    /// determined because a module wasn't fully read.
    fn is_missing_in(&self, tree: &ModuleTree) -> Option<bool> {
        let mut node = NodeId::ROOT;
        for call in self.module.split('.').skip(1).step_by(2) {
            let caller = &tree.nodes()[node].module;
            if !caller.calls.contains(call) {
                return caller.is_complete().then_some(true);
            }
            node = tree.child(node, call)?;
        }
        // The state always includes the registry host and namespace, but the configuration may omit
        // them.
        let without_host = self.source.split_once('/')?.1;
        let name = self.source.rsplit_once('/')?.1;
        for source in [self.source, without_host, name].map(normalize_provider_source) {
            let module = &tree.nodes()[node].module;
            if !module.providers_for_source(&source, self.alias)?.is_empty() {
                return Some(false);
            }
        }
        Some(true)
    }
}
