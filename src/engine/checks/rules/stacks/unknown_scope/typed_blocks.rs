//! The blocks that the user of an editor has added, or has given another name.
//!
//! If the user pastes an `aws_iam_role` or edits its `name`, the note about a possible collision
//! appears at that block instead of the backend. An edit of its `description` does not count.

use std::collections::BTreeMap;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Span;
use gantrycd_identity::Address;
use gantrycd_identity::naming::is_name_argument;
use gantrycd_inputs::config::{BlockHeader, ConfigFile};
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;

/// For each stack, the names of the calls that lead to each use of a module.
type CallPaths = BTreeMap<StackId, Vec<Vec<Box<str>>>>;

pub(super) struct TypedBlock<'a> {
    pub(super) header: Location,
    /// The name of a module call, or the type and the name of a resource.
    labels: Vec<&'a str>,
    paths: Arc<CallPaths>,
}

impl<'a> TypedBlock<'a> {
    pub(super) fn list(snapshot: &'a Snapshot) -> Vec<Self> {
        let mut typed = Vec::new();
        for file in snapshot.typed_files() {
            let paths = Arc::new(list_call_paths(snapshot, file));
            let blocks = file.blocks().filter(|it| has_new_name(snapshot, file, it));
            typed.extend(blocks.map(|block| Self {
                header: Location::new(&file.path, block.header),
                labels: block.labels.iter().map(|it| it.text).collect(),
                paths: paths.clone(),
            }));
        }
        typed
    }

    pub(super) fn stacks(&self) -> impl Iterator<Item = StackId> {
        self.paths.keys().copied()
    }

    pub(super) fn is_in(&self, stack: StackId) -> bool {
        self.paths.contains_key(&stack)
    }

    pub(super) fn declares(&self, stack: StackId, address: &Address) -> bool {
        self.paths.get(&stack).into_iter().flatten().any(|path| {
            let mut calls = address.module.steps().iter().map(|(call, _)| &**call);
            let is_below = path.iter().all(|name| calls.next() == Some(name));
            is_below
                && match calls.next() {
                    Some(call) => self.labels == [call],
                    None => self.labels == [&*address.resource_type, &*address.name],
                }
        })
    }
}

fn list_call_paths(snapshot: &Snapshot, file: &ConfigFile) -> CallPaths {
    let mut paths = CallPaths::new();
    for at in snapshot.nodes_of_file(file) {
        if let Some(tree) = &snapshot.stacks.lazy(at.stack).tree {
            paths
                .entry(at.stack)
                .or_default()
                .push(tree.call_path(at.node));
        }
    }
    paths
}

fn has_new_name(snapshot: &Snapshot, file: &ConfigFile, block: &BlockHeader) -> bool {
    let is_typed = |span| snapshot.is_typed(&Location::new(&file.path, span));
    // The whole header stands for any edit in the block.
    if !matches!(block.keyword, "resource" | "module") || !is_typed(block.header) {
        return false;
    }
    let header_text = Span {
        start: block.header.start + 1,
        ..block.header
    };
    let label = block.label().unwrap_or_default();
    is_typed(header_text)
        || file.body(block.id).attributes.iter().any(|argument| {
            is_name_argument(label, &argument.name.text) && is_typed(argument.value.span)
        })
}
