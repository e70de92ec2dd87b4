//! Remembers where unsaved edits deleted blocks, so that a finding can appear there.
//!
//! Saving a file ends this, because the editor must then show the same as a new server.

use std::collections::HashMap;
use std::path::Path;
use std::sync::Arc;

use gantrycd_base::cache::Digest;
use gantrycd_base::text::{Span, TextChange};
use gantrycd_claims::RowRef;
use gantrycd_inputs::config::{BlockHeader, ConfigFile};
use gantrycd_inputs::project::{NodeId, TrackedConfigFile, Workspace};
use gantrycd_language::eval::Location;
use imbl::OrdMap;

use crate::Snapshot;

/// The blocks whose deletion can hurt another stack.
const KEYWORDS: [&str; 3] = ["resource", "module", "output"];

/// The deleted blocks of each unsaved file. Cheap to clone.
#[derive(Clone, Default)]
pub(crate) struct DeletedBlocks(OrdMap<Arc<Path>, Vec<DeletedBlock>>);

#[derive(Clone)]
struct DeletedBlock {
    /// The keyword and the labels.
    header: Arc<[Box<str>]>,
    /// The text after the header.
    body: Digest,
    /// Its position in the current text.
    offset: u32,
}

impl DeletedBlock {
    fn has_header<'a>(&self, words: impl IntoIterator<Item = &'a str>) -> bool {
        words.into_iter().eq(self.header.iter().map(|word| &**word))
    }
}

fn header_words<'a>(block: &'a BlockHeader) -> impl Iterator<Item = &'a str> {
    [block.keyword]
        .into_iter()
        .chain(block.labels.iter().map(|label| label.text))
}

fn digest_body(file: &ConfigFile, block: &BlockHeader) -> Digest {
    Digest::new(file.source().slice(block.header.end..block.span.end))
}

impl DeletedBlocks {
    /// Marks the files that were saved since the deletion as changed. Their text is the same, but their
    /// findings move.
    pub(crate) fn mark_saved_files(&self, workspace: &mut Workspace) {
        for path in self.0.keys() {
            if !workspace.has_unsaved_edit(path) {
                workspace.pending_changes.files.insert(path.clone());
            }
        }
    }

    /// Records an edit of an open file.
    fn record_edit(&mut self, old: &ConfigFile, new: &ConfigFile) {
        let change = TextChange::new(old.source().text(), new.source().text());
        let (old_span, new_span) = (change.old, change.new);
        let (old_blocks, new_blocks) = (blocks_in(old, old_span), blocks_in(new, new_span));
        let new_starts: HashMap<Vec<&str>, u32> = new_blocks
            .iter()
            .map(|block| (header_words(block).collect(), block.span.start))
            .collect();
        let new_start = |block| {
            new_starts
                .get(&Vec::from_iter(header_words(block)))
                .copied()
        };

        let mut deleted = self.0.remove(&old.path).unwrap_or_default();
        deleted.retain(|block| {
            !new_blocks
                .iter()
                .any(|new| block.has_header(header_words(new)))
        });
        let gone = old_blocks
            .iter()
            .filter(|block| KEYWORDS.contains(&block.keyword) && new_start(*block).is_none());
        deleted.extend(gone.map(|block| DeletedBlock {
            header: header_words(block).map(Box::from).collect(),
            body: digest_body(old, block),
            offset: block.span.start,
        }));
        for block in &mut deleted {
            if block.offset > old_span.end {
                block.offset = block.offset - old_span.end + new_span.end;
            } else if block.offset > old_span.start {
                // Inside of the changed text, it stays in front of the next block that still exists.
                let mut following = old_blocks
                    .iter()
                    .filter(|next| next.span.start >= block.offset);
                block.offset = following
                    .find_map(new_start)
                    .unwrap_or_else(|| skip_block(new, new_span.end));
            }
        }
        if !deleted.is_empty() {
            self.0.insert(new.path.clone(), deleted);
        }
    }
}

/// Moves an offset out of a block, to the next text after it.
fn skip_block(file: &ConfigFile, offset: u32) -> u32 {
    let text = file.source().text();
    match file
        .block_at(offset)
        .filter(|block| block.span.start < offset)
    {
        Some(block) => (text.len() - text[block.span.range().end..].trim_start().len()) as u32,
        None => offset,
    }
}

/// The blocks that touch a span. Empty for JSON.
fn blocks_in(file: &ConfigFile, span: Span) -> Vec<BlockHeader<'_>> {
    let spans = file
        .syntax()
        .into_iter()
        .flat_map(|syntax| syntax.block_ids().map(|id| syntax.block_span(id)));
    spans
        .skip_while(|block| block.end < span.start)
        .take_while(|block| block.start <= span.end)
        .filter_map(|block| file.block_at(block.start))
        .collect()
}

impl Snapshot {
    /// Compares the text of a changed file with its text in this snapshot, or else on disk.
    pub(crate) fn track_deleted_blocks(&mut self, path: &Path, file: Option<&TrackedConfigFile>) {
        if let Some(file) = file
            && let Some(new) = file.unsaved()
            && let Some(old) = self.files.get(path).or(file.on_disk.as_ref())
        {
            self.deleted_blocks.record_edit(old, new);
        } else {
            self.deleted_blocks.0.remove(path);
        }
    }

    /// The line of an unsaved file in `directory` at which the user deleted a block. `header` has the
    /// keyword and the labels.
    pub fn deleted_block_location(&self, directory: &Path, header: &[&str]) -> Option<Location> {
        let mut files = self
            .deleted_blocks
            .0
            .iter()
            .filter(|(path, _)| path.parent() == Some(directory));
        files.find_map(|(path, blocks)| {
            let block = blocks
                .iter()
                .find(|block| block.has_header(header.iter().copied()))?;
            let source = self.source(path)?;
            // Neovim has no line after the last line end.
            let last = source.text().len().saturating_sub(1) as u32;
            let line_start = source.line_start(block.offset.min(last)) as usize;
            Some(Location::new(path, Span::empty_at(line_start)))
        })
    }

    /// The location for the harm of a row's change: its block, or the line at which the user deleted
    /// it, or the backend of its stack.
    pub fn change_location(&self, row: RowRef) -> Option<Location> {
        self.replacing_argument_location(row)
            .or_else(|| self.location(row))
            .or_else(|| self.deletion_location(row))
            .or_else(|| self.stack(row).backend_location())
    }

    /// The line at which the user deleted the block of a row, or the call of its module.
    pub fn deletion_location(&self, row: RowRef) -> Option<Location> {
        let (tree, address) = (self.stack(row).tree.as_ref()?, self.planned_address(row));
        let find = |node: NodeId, header: &[&str]| {
            self.deleted_block_location(&tree.nodes()[node].module.directory, header)
        };
        let mut node = NodeId::ROOT;
        for (call, _) in address.module.steps() {
            match tree.child(node, call) {
                Some(child) => node = child,
                None => return find(node, &["module", call]),
            }
        }
        find(node, &["resource", &address.resource_type, &address.name])
    }

    /// Whether a block has the body of a deleted one in its file, so that only its header is new.
    pub fn is_relabelled(
        &self,
        file: &ConfigFile,
        block: &BlockHeader,
        old_header: [&str; 2],
    ) -> bool {
        let mut deleted = self.deleted_blocks.0.get(&file.path).into_iter().flatten();
        deleted.any(|old| old.has_header(old_header) && old.body == digest_body(file, block))
    }

    /// Whether an unsaved file in a directory has lost a block.
    pub fn has_deleted_blocks_in(&self, directory: &Path) -> bool {
        let mut paths = self.deleted_blocks.0.keys();
        paths.any(|path| path.parent() == Some(directory))
    }

    /// Whether the location of a finding can depend on earlier edits.
    pub fn has_deleted_blocks(&self) -> bool {
        self.deleted_blocks
            .0
            .values()
            .any(|blocks| !blocks.is_empty())
    }
}
