//! Lists the edits to blocks from a newer version of the language, whose effect we can't know.
//!
//! ```hcl
//! symbols "names" {
//!   source = "../../names"
//! }
//! ```
//!
//! Editing this block, or a file in its `source`, may change any value in the stack.

use std::collections::BTreeSet;
use std::path::PathBuf;

use gantrycd_base::files::normalize;
use gantrycd_inputs::config::BlockRef;
use gantrycd_plan::LazyStack;

use super::outside_blocks::{declares, is_store};
use super::{EditEffect, EditObstacle, UncheckedEdit};

/// Lists a stack's unknown blocks that are added, edited or deleted, or that read one of the changed
/// `paths`. `old` is the stack's version in the base revision, if the change edits it.
pub(super) fn list_unknown_blocks(
    old: Option<&LazyStack>,
    new: &LazyStack,
    paths: &BTreeSet<PathBuf>,
) -> Vec<UncheckedEdit> {
    let [before, after] = [old.unwrap_or(new), new].map(list_blocks);
    let lacks = |others: &[&BlockRef], block| others.iter().all(|it| text(it) != text(block));
    let deleted = before.iter().filter(|it| lacks(&after, it));
    let edited = (after.iter()).filter(|it| lacks(&before, it) || reads_any(it, paths));
    let names: BTreeSet<_> = deleted.chain(edited).map(|it| name(it)).collect();
    let to_edit = |subject| UncheckedEdit {
        subject,
        stack: Some(new.id),
        effect: if declares(new, is_store) {
            EditEffect::MayReachData
        } else {
            EditEffect::Changes
        },
        arguments: Vec::new(),
        obstacle: EditObstacle::UnknownBlock,
    };
    names.into_iter().map(to_edit).collect()
}

fn list_blocks(stack: &LazyStack) -> Vec<&BlockRef> {
    let modules = stack.tree.iter().flat_map(|it| it.distinct_modules());
    modules.flat_map(|it| &it.unknown_blocks).collect()
}

fn text(block: &BlockRef) -> &str {
    block.file.source().slice(block.block().span)
}

fn name(block: &BlockRef) -> String {
    let header = block.block();
    match header.label() {
        Some(label) => format!("{}.{label}", header.keyword),
        None => header.keyword.to_owned(),
    }
}

/// Whether one of `paths` is in the local directory that a block has as its `source`.
fn reads_any(block: &BlockRef, paths: &BTreeSet<PathBuf>) -> bool {
    let body = block.body();
    let source = body.attribute("source").and_then(|it| it.literal());
    source
        .zip(block.file.path.parent())
        .is_some_and(|((source, _), own)| {
            let directory = normalize(&own.join(source));
            paths.iter().any(|it| it.starts_with(&directory))
        })
}
