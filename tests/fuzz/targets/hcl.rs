//! Fuzzes the HCL parser and the code that reads its result. Every span (a byte range) must be a
//! valid slice of the source. The parser also splits a file into *chunks*, such as top-level blocks
//! and the space between them, which must cover the source without gaps or overlaps.

use std::path::Path;

use gantrycd_inputs::config::Module;
use gantrycd_inputs::github::file::SettingsFile;
use gantrycd_language::syntax::HclFile;

use super::spans::{assert_file_spans, assert_github_settings, assert_valid_span};
use super::{Target, parse_file, pick_below, read_files};

pub const TARGET: Target = Target {
    name: "hcl",
    check,
    fixtures: || {
        [
            read_files("data/hcl", ""),
            read_files("data/cases/hcl", ".tf"),
        ]
        .concat()
    },
};

fn check(input: &[u8]) {
    let Some(file) = parse_file("/stack/main.tf", input) else {
        return;
    };
    assert_file_spans(&file);
    let syntax = file.syntax().unwrap();
    assert_chunks_cover_the_text(syntax);
    for comment in syntax.comments() {
        assert_valid_span(file.source(), comment.span);
    }
    // If the top-level structure couldn't be parsed completely, a syntax error must say so.
    assert!(file.is_complete() || !file.syntax_errors().is_empty());
    // GitHub settings can be written in HCL too, so read the file as those.
    assert_github_settings(&SettingsFile::read(&file));
    // Building a module from the file must not panic.
    Module::new(Path::new("/stack").into(), vec![file.clone()], None);

    let text = file.source().text();
    // Put the cursor on an arbitrary character boundary, and check the word that completion sees.
    let mut offsets = (0..=pick_below(text.len() + 1, input)).rev();
    let cursor = offsets.find(|at| text.is_char_boundary(*at)).unwrap();
    if let Some(context) = syntax.cursor_context(cursor as u32) {
        assert_valid_span(file.source(), context.word.span);
    }
}

fn assert_chunks_cover_the_text(syntax: &HclFile) {
    let mut end = 0;
    for chunk in syntax.chunks() {
        assert_valid_span(syntax.source(), chunk.span);
        assert_eq!(chunk.span.start, end, "a gap or an overlap");
        end = chunk.span.end;
    }
    assert_eq!(end as usize, syntax.source().text().len());
}
