//! The blocks of root modules that the user of an editor has added, or has given another name.

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Span;
use gantrycd_identity::Address;
use gantrycd_identity::naming::is_name_argument;
use gantrycd_inputs::project::{NodeId, StackId};
use gantrycd_language::eval::Location;

#[derive(Clone, PartialEq)]
pub(super) struct TypedBlock<'a> {
    pub(super) header: Location,
    /// The name of a module call, or the type and the name of a resource.
    labels: Vec<&'a str>,
}

impl<'a> TypedBlock<'a> {
    /// Each comes once for each of its stacks.
    pub(super) fn list(snapshot: &'a Snapshot) -> Vec<(StackId, Self)> {
        let mut typed = Vec::new();
        for file in snapshot.typed_files() {
            let roots = snapshot
                .nodes_of_file(file)
                .iter()
                .filter(|it| it.node == NodeId::ROOT);
            let is_typed = |span| snapshot.is_typed(&Location::new(&file.path, span));
            for block in file
                .blocks()
                .filter(|it| matches!(it.keyword, "resource" | "module") && is_typed(it.header))
            {
                let body = file.body(block.id);
                let mut names = body.attributes.iter().filter(|it| {
                    is_name_argument(block.label().unwrap_or_default(), &it.name.text)
                });
                // The whole header would stand for the whole block.
                let rest = Span {
                    start: block.header.start + 1,
                    ..block.header
                };
                if is_typed(rest) || names.any(|it| is_typed(it.value.span)) {
                    let block = Self {
                        header: Location::new(&file.path, block.header),
                        labels: block.labels.iter().map(|it| it.text).collect(),
                    };
                    typed.extend(roots.clone().map(|it| (it.stack, block.clone())));
                }
            }
        }
        typed
    }

    pub(super) fn declares(&self, address: &Address) -> bool {
        match address.module.steps().first() {
            Some((call, _)) => self.labels == [&**call],
            None => self.labels == [&*address.resource_type, &*address.name],
        }
    }
}
