//! Finds the modules of a stack whose values an edit of its code can change.
//!
//! ```hcl
//! # modules/queue
//! resource "aws_sqs_queue" "this" { delay_seconds = 10 }  # It was 0.
//! output "arn" { value = aws_sqs_queue.this.arn }
//! ```
//!
//! A shared module has hundreds of callers. Only its outputs lead to their other resources. Here
//! the output stays the same, so those resources need no comparison.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_identity::ModulePath;
use gantrycd_inputs::project::{ModuleTree, NodeId};

use crate::evaluation::{BlockInstance, Repetition};

use super::argument_digests::Digester;

/// The edited nodes of the new tree, with those below them. `None` if the edit can reach all nodes.
/// Both versions must have the same variables and data files.
pub(super) fn find_reached_nodes(old: &Digester, new: &Digester) -> Option<BTreeSet<NodeId>> {
    let trees = [old, new].map(|it| it.evaluation.tree);
    let old_nodes = list_edited_nodes(trees[0], trees[1]);
    let nodes = list_edited_nodes(trees[1], trees[0]);
    if nodes.contains(&NodeId::ROOT) {
        return None;
    }
    let before = digest_outputs(old, &old_nodes)?;
    let after = digest_outputs(new, &nodes)?;
    // No unedited block names a new output.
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

/// Digests the outputs of some module nodes, by module instance and name. Returns `None` if the
/// instances of a node are unknown.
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
