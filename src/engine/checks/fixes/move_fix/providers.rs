//! Finds the `provider` blocks that have left the old stack too early.
//!
//! ```hcl
//! # The user has cut both blocks from the old stack.
//! provider "aws" { alias = "us" }
//! resource "aws_s3_bucket" "logs" { provider = aws.us }
//! ```
//!
//! To forget an object, Terraform and OpenTofu need the provider block that the state names for it.
//! A `removed` block cannot name another one.

use gantrycd_analysis::StackMove;
use gantrycd_inputs::config::normalize_provider_source;
use gantrycd_inputs::project::{ModuleTree, NodeId};
use gantrycd_plan::Stack;

use super::refusal::{MoveObstacle, Obstacles};

/// Adds an obstacle for each moved object whose `provider` block the old stack lacks.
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

/// The parts of `module.m.provider["registry.terraform.io/hashicorp/aws"].us["key"]`.
struct ProviderBlock<'a> {
    /// Empty for the root module.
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

    /// The name with its alias, such as `aws.us`.
    fn name(&self) -> String {
        let provider = self.source.rsplit('/').take(1);
        provider.chain(self.alias).collect::<Vec<_>>().join(".")
    }

    /// Whether the configuration lacks this block. Returns `None` if a module was not read
    /// completely.
    fn is_missing_in(&self, tree: &ModuleTree) -> Option<bool> {
        let mut node = NodeId::ROOT;
        for call in self.module.split('.').skip(1).step_by(2) {
            let caller = &tree.nodes()[node].module;
            if !caller.calls.contains(call) {
                return caller.is_complete().then_some(true);
            }
            node = tree.child(node, call)?;
        }
        // The state spells out a host and a namespace that the configuration can leave to the tool.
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
