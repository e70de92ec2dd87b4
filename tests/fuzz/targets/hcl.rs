//! Fuzzes the HCL parser. All spans must be valid, and the top-level chunks must cover the source
//! without gaps or overlaps.

use std::path::Path;

use gantrycd_inputs::config::Module;
use gantrycd_inputs::github::file::SettingsFile;
use gantrycd_language::syntax::HclFile;

use super::spans::{assert_file, assert_github_settings, assert_span};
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
    assert_file(&file);
    let syntax = file.syntax().unwrap();
    assert_chunks_cover_the_text(syntax);
    for comment in syntax.comments() {
        assert_span(file.source(), comment.span);
    }
    assert!(file.is_complete() || !file.syntax_errors().is_empty());
    assert_github_settings(&SettingsFile::read(&file));
    // Building a module from the file must not panic.
    Module::new(Path::new("/stack").into(), vec![file.clone()], None);

    let text = file.source().text();
    // Put the cursor on an arbitrary character boundary.
    let mut offsets = (0..=pick_below(text.len() + 1, input)).rev();
    let cursor = offsets.find(|at| text.is_char_boundary(*at)).unwrap();
    if let Some(context) = syntax.cursor_context(cursor as u32) {
        assert_span(file.source(), context.word.span);
    }
}

fn assert_chunks_cover_the_text(syntax: &HclFile) {
    let mut end = 0;
    for chunk in syntax.chunks() {
        assert_span(syntax.source(), chunk.span);
        assert_eq!(chunk.span.start, end, "a gap or an overlap");
        end = chunk.span.end;
    }
    assert_eq!(end as usize, syntax.source().text().len());
}
