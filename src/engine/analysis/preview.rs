//! Applies an edit of a shared module to one of its stacks. Planning all of them takes too long.

use std::path::Path;
use std::sync::Arc;

use crate::base::text::{Source, TextChange};
use crate::engine::claims::StackFacts;
use crate::engine::plan::{LazyStack, plan_stack};
use crate::inputs::project::{StackId, StackInput};

use super::{ModuleNodeRef, Snapshot};

/// With fewer stacks, the whole analysis is fast enough.
const MIN_STACKS: usize = 16;

/// A snapshot with one edited file. Only one of the stacks that use the file is planned again.
pub(crate) struct Preview {
    pub(crate) snapshot: Snapshot,
    pub(crate) path: Arc<Path>,
    pub(crate) change: TextChange,
    pub(crate) stack: StackId,
}

/// Whether an edit of a file needs a preview, because many stacks use the file.
pub(crate) fn is_widely_shared(snapshot: &Snapshot, path: &Path) -> bool {
    snapshot.files.get(path).is_some_and(|file| {
        let mut stacks = snapshot
            .nodes_of_file(file)
            .chunk_by(|a, b| a.stack == b.stack);
        stacks.nth(MIN_STACKS - 1).is_some()
    })
}

/// `None` if the edit adds or removes a call of a module, which needs another tree.
pub(crate) fn build_preview(snapshot: &Snapshot, path: &Path, source: &Source) -> Option<Preview> {
    let old_file = snapshot.files.get(path)?;
    let file = Arc::new(old_file.edited(source.clone()));
    let node @ ModuleNodeRef { stack: id, .. } = *snapshot.nodes_of_file(old_file).first()?;
    let old_module = &snapshot.module_node(node).module;
    let module = Arc::new(old_module.with_file(&file));
    if !module.calls.names().eq(old_module.calls.names()) {
        return None;
    }
    let before = snapshot.stacks.lazy(id);
    let mut input = StackInput::clone(before);
    input.tree = Some(Arc::new(before.tree.as_ref()?.with_module(&module)));
    let stack = plan_stack(
        input,
        &snapshot.registry,
        before.if_planned().map(|it| &**it),
    );
    let facts = Arc::new(StackFacts::new(&stack));
    let stack = LazyStack::planned(stack, &snapshot.registry, None);

    let mut copy = snapshot.clone();
    copy.files.insert(file.path.clone(), file.clone());
    copy.stacks = snapshot.stacks.with_versions([stack.into()]);
    copy.elsewhere = None;
    copy.update_indexes(&snapshot.stacks, vec![facts]);
    Some(Preview {
        snapshot: copy,
        path: file.path.clone(),
        change: TextChange::new(old_file.source().text(), source.text()),
        stack: id,
    })
}
