//! Finds the `resource` and `module` blocks that the user has added or renamed in the editor, which
//! we call typed blocks. `unknown-scope` checks them more eagerly than untouched code, and shows
//! its note on the block itself.
//!
//! For example, pasting an `aws_iam_role` or editing its `name` makes it a typed block, but editing
//! its `description` doesn't.

use std::collections::BTreeMap;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Span;
use gantrycd_identity::Address;
use gantrycd_identity::naming::is_name_argument;
use gantrycd_inputs::config::{BlockHeader, ConfigFile};
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;

/// Where each stack uses a module. Every use is a path of module call names, starting at the root
/// module.
type CallPaths = BTreeMap<StackId, Vec<Vec<Box<str>>>>;

/// A `resource` or `module` block that the user has added or renamed in the editor.
pub(super) struct TypedBlock<'a> {
    pub(super) header: Location,
    /// The block's labels: a module call's name, or a resource's type and name.
    labels: Vec<&'a str>,
    paths: Arc<CallPaths>,
}

impl<'a> TypedBlock<'a> {
    pub(super) fn list(snapshot: &'a Snapshot) -> Vec<Self> {
        let mut typed = Vec::new();
        for file in snapshot.files_edited_in_editor() {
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

    /// Whether this block declares the resource at `address` in `stack`, either directly or as a
    /// module call that contains it.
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
    // Given the exact span of a header, `is_typed` looks for edits anywhere in the block.
    // `header_text` below skips the first byte in order to test just the header.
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
