//! Tests that a block remembers which arguments it sets after its parsed body has been dropped to
//! save memory, so that looking up an unset argument doesn't parse the body again.

use std::path::Path;
use std::sync::Arc;

use gantrycd_base::text::Source;
use gantrycd_inputs::config::{BlockRef, ConfigFile, MergedBlock};
use indoc::indoc;

#[test]
fn looking_up_an_unset_argument_does_not_reparse_the_body() {
    let text = indoc! {r#"
        resource "t" "n" {
          name = 1
          dynamic "tag" {}
        }
    "#};
    let file = Arc::new(ConfigFile::parse(
        Path::new("a.tf").into(),
        Source::new(text),
    ));
    let id = file.block_ids().next().unwrap();
    let block = MergedBlock::new(BlockRef::new(&file, id));
    // If the file has cached the body, it holds a second reference to it.
    let is_cached = || Arc::strong_count(&file.parse_body_uncached(id)) > 1;
    // `is_complete` checks for syntax errors, so it parses the body and records the names in it.
    assert!(block.is_complete());
    file.drop_bodies();
    // These queries are answered from the recorded names, so the body stays dropped.
    assert!(block.attribute("count").is_none() && block.lifecycle("enabled").is_none());
    assert!(block.is_complete() && !is_cached());
    // Reading an argument that is set does parse it again.
    assert!(block.attribute("name").is_some() && block.has_blocks(&["tag"]) && is_cached());
}
