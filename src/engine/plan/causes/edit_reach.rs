//! Finds the modules in a stack whose values can be affected by a code edit, so that comparing two
//! revisions can skip the rest.
//!
//! ```hcl
//! # modules/queue
//! resource "aws_sqs_queue" "this" { delay_seconds = 10 }  # It was 0.
//! output "arn" { value = aws_sqs_queue.this.arn }
//! ```
//!
//! A shared module may have hundreds of callers, but it can only affect their other resources
//! through its outputs. Here the output is unchanged, so those resources don't need to be compared.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_identity::ModulePath;
use gantrycd_inputs::project::{ModuleTree, NodeId};

use crate::evaluation::{BlockInstance, Repetition};

use super::argument_digests::Digester;

/// Returns the edited nodes of the new module tree, along with their descendants, or `None` if the
/// edit may reach any node.
///
/// Both revisions must have the same input variables and data files.
pub(super) fn find_reached_nodes(old: &Digester, new: &Digester) -> Option<BTreeSet<NodeId>> {
    let trees = [old, new].map(|it| it.evaluation.tree);
    let old_nodes = list_edited_nodes(trees[0], trees[1]);
    let nodes = list_edited_nodes(trees[1], trees[0]);
    if nodes.contains(&NodeId::ROOT) {
        return None;
    }
    let before = digest_outputs(old, &old_nodes)?;
    let after = digest_outputs(new, &nodes)?;
    // New outputs don't matter, because an unedited block can't refer to them.
    before
        .iter()
        .all(|(output, digest)| after.get(output) == Some(digest))
        .then_some(nodes)
}

fn list_edited_nodes(tree: &ModuleTree, other: &ModuleTree) -> BTreeSet<NodeId> {
    let known: BTreeSet<_> = other
        .nodes()
        .iter()
        .map(|node| node.module.digest())
        .collect();
    let nodes = tree.nodes().indices();
    nodes
        .filter(|node| {
            tree.with_callers(*node)
                .any(|it| !known.contains(&it.module.digest()))
        })
        .collect()
}

/// Digests the outputs of `nodes`, keyed by module instance and output name. Returns `None` if the
/// instances of a node with outputs are unknown.
fn digest_outputs<'a>(
    digester: &Digester<'a>,
    nodes: &BTreeSet<NodeId>,
) -> Option<BTreeMap<(ModulePath, &'a str), Option<u64>>> {
    let evaluation = &digester.evaluation;
    let mut digests = BTreeMap::new();
    for &node in nodes {
        for (name, block) in evaluation.tree.nodes()[node].module.outputs.iter() {
            for (module_instance, path) in evaluation.module_instances(node)? {
                let output = BlockInstance {
                    block,
                    module_instance,
                    repetition: Repetition::Single,
                };
                digests.insert((path, name), digester.digest_argument(&output, "value"));
            }
        }
    }
    Some(digests)
}
