//! Tells the `allow` comments that a change adds from those that it merely keeps, moves or touches.
//!
//! ```hcl
//! name = "orders-v3" # gantrycd-ls: allow data-loss shop/aws_dynamodb_table.orders name
//! ```
//!
//! If this line said `"orders-v2"` before, a diff shows the comment as added too, although it was
//! written for an earlier change. The same happens when a block moves to another file. A comment on
//! an edited line is therefore only new if the changed files contain more like it than they did.
//!
//! Only an added comment can accept a new loss. If the base has the loss too, it was merged but
//! hasn't been applied yet, so any comment that names it counts.

use std::collections::HashMap;

use gantrycd_base::text::Span;
use gantrycd_base::versions::Versions;
use gantrycd_inputs::config::{AllowComment, ConfigFile};
use gantrycd_language::eval::Location;

use super::edited_texts::{EditedTexts, list_header_tokens};
use crate::snapshot::Snapshot;

/// The words of a comment. Unless it names a loss, the header of its block comes first.
type CommentKey = Vec<String>;

/// How often each comment occurs in the changed files.
struct CommentCounts(HashMap<CommentKey, Versions<usize>>);

/// Whether the user wrote an `allow` comment since the base revision or, in an editor that has
/// none, since the file was last saved.
pub fn is_comment_added(snapshot: &Snapshot, file: &ConfigFile, comment: &AllowComment) -> bool {
    let location = Location::new(&file.path, comment.keyword);
    let texts = snapshot.changed_texts().unwrap_or(&snapshot.edits.unsaved);
    let edited = texts.0.get(&file.path);
    edited.is_some_and(|it| it.locate_edit(&location).is_some()) && {
        let CommentCounts(counts) = snapshot.query_cache.get_or_init(|| count_comments(texts));
        let count = counts.get(&identify(file, comment));
        count.is_none_or(|it| it.new > it.old)
    }
}

fn count_comments(texts: &EditedTexts) -> CommentCounts {
    let mut counts = HashMap::new();
    let none = Versions { old: 0, new: 0 };
    for (_, Versions { old, new }) in texts.versions() {
        for key in list_keys(old) {
            counts.entry(key).or_insert(none).old += 1;
        }
        for key in list_keys(new) {
            counts.entry(key).or_insert(none).new += 1;
        }
    }
    CommentCounts(counts)
}

fn list_keys(file: Option<&ConfigFile>) -> impl Iterator<Item = CommentKey> {
    let files = file.into_iter();
    files.flat_map(|file| file.allow_comments().iter().map(|it| identify(file, it)))
}

fn identify(file: &ConfigFile, comment: &AllowComment) -> CommentKey {
    let source = file.source();
    let block = file.block_at(comment.scope.end.saturating_sub(1));
    let block = block.filter(|_| comment.names.is_empty());
    let header = block.iter().flat_map(|it| list_header_tokens(file, it));
    let rest_of_file = Span::new(comment.keyword.range().start, source.text().len());
    let words = source.slice(source.first_line(rest_of_file));
    header
        .chain(words.split_whitespace())
        .map(String::from)
        .collect()
}
