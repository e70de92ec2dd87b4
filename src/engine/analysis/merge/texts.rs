//! Performs a three-way merge of one file, so that a branch that is behind its base can be analyzed
//! as if the two had been merged.
//!
//! ```hcl
//! # The user appends this block to main.tf.
//! resource "aws_sqs_queue" "jobs" { name = "jobs" }
//!
//! # Meanwhile, this one was appended on the base branch, whose latest commit is the "tip".
//! resource "aws_sns_topic" "alerts" { name = "alerts" }
//! ```
//!
//! Git reports a conflict when neighboring lines are edited, as when both sides append a block.
//! Block order doesn't matter to Terraform, so in that case we merge the file block by block.

use std::collections::{HashMap, HashSet};
use std::path::Path;

use gantrycd_base::text::Source;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::project::is_module_file;

#[derive(Default)]
pub(super) struct MergedText {
    /// The text with both sides' edits. Where they conflict, the user's version is used.
    pub merged: String,
    /// The text to compare `merged` with. This is the tip's version, except that conflicts
    /// generally use the merge base's, so that the user doesn't appear to undo the tip's edit.
    pub older: String,
    pub has_conflict: bool,
    /// Whether the user edits a block that the tip has deleted, renamed or moved to another file.
    pub has_displaced_block: bool,
}

/// Identifies a block across versions, by its header and the number of earlier blocks with the same
/// header. `import`, `moved` and `removed` blocks use their entire text instead.
type BlockKey<'a> = (&'a str, usize);

/// Merges a file line by line, falling back to block by block if the lines of an HCL module file
/// conflict. `texts` holds the merge base's, the user's and the tip's versions, in that order.
pub(super) fn merge_texts(path: &Path, texts: [&str; 3]) -> MergedText {
    let mut by_lines = MergedText::default();
    by_lines.append(texts);
    if !by_lines.has_conflict || !is_module_file(path) || path.extension() == Some("json".as_ref())
    {
        return by_lines;
    }
    let files = texts.map(|text| {
        // Ensure a final newline, because another block may be appended after the last one.
        let text = format!("{}\n", text.trim_suffix('\n'));
        ConfigFile::parse(path.into(), Source::new(&text))
    });
    let blocks = files.each_ref().map(split_blocks);
    let by_key = blocks
        .each_ref()
        .map(|it| it.iter().copied().collect::<HashMap<_, _>>());
    let [base, own, tip] = &blocks;
    let mut result = MergedText::default();
    let mut seen = HashSet::new();
    let mut older_blocks = HashMap::new();
    for (key, _) in own.iter().chain(tip).filter(|(key, _)| seen.insert(*key)) {
        result.append(
            by_key
                .each_ref()
                .map(|it| it.get(key).copied().unwrap_or_default()),
        );
        older_blocks.insert(key, std::mem::take(&mut result.older));
    }
    // This order keeps a deleted block in its original position among the user's blocks.
    for (key, _) in base.iter().chain(own).chain(tip) {
        result.older.extend(older_blocks.remove(key));
    }
    result
}

impl MergedText {
    fn append(&mut self, texts @ [base, own, tip]: [&str; 3]) {
        // Ignore the blank lines around a block, which depend on its neighbors.
        let [bare_base, bare_own, bare_tip] = texts.map(str::trim);
        let merged = if bare_tip == bare_base || bare_tip == bare_own {
            Some(own.to_owned())
        } else if bare_own == bare_base {
            Some(tip.to_owned())
        } else {
            diffy::merge(base, own, tip).ok()
        };
        self.has_conflict |= merged.is_none();
        self.has_displaced_block |= merged.is_none() && bare_tip.is_empty();
        // After a squash merge, both sides appear to add the same block. The tip's version is the
        // one that is deployed.
        self.older += if merged.is_some() || bare_base.is_empty() {
            tip
        } else {
            base
        };
        self.merged += merged.as_deref().unwrap_or(own);
    }
}

/// Splits a file into blocks, each including the comments above it. Any remaining text comes last,
/// with an empty name.
fn split_blocks(file: &ConfigFile) -> Vec<(BlockKey<'_>, &str)> {
    let text = file.source().text();
    let mut start = 0;
    let mut blocks = Vec::new();
    let mut counts = HashMap::new();
    for block in file.blocks() {
        let name = match block.keyword {
            "import" | "moved" | "removed" => file.source().slice(block.span),
            _ => file.source().slice(block.header),
        };
        let end = block.span.range().end;
        let end = text[end..].find('\n').map_or(text.len(), |at| end + at + 1);
        let count = counts.entry(name).or_insert(0);
        blocks.push(((name, *count), &text[start..end]));
        (start, *count) = (end, *count + 1);
    }
    blocks.push((("", 0), &text[start..]));
    blocks
}
