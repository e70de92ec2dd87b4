//! Assertions that spans lie within their source and on character boundaries, so that they are safe
//! to slice and to show in an editor.

use gantrycd_base::text::{Source, Span};
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::github::file::SettingsFile;
use gantrycd_language::syntax::{Body, Expression};

/// Asserts that the span lies within the source, and starts and ends on character boundaries.
#[track_caller]
pub fn assert_span(source: &Source, span: Span) {
    let is_valid = source.text().get(span.range()).is_some();
    assert!(is_valid, "{span:?} is not a valid range of the source");
}

pub fn assert_expression(source: &Source, expression: &Expression) {
    assert_span(source, expression.span);
    assert_span(source, expression.text_span());
    for entry in expression.entries() {
        assert_span(source, entry.key.span());
    }
    for child in expression.children() {
        assert_expression(source, child);
    }
}

pub fn assert_body(source: &Source, body: &Body) {
    for attribute in &body.attributes {
        assert_span(source, attribute.name.span);
        assert_expression(source, &attribute.value);
    }
    for block in &body.blocks {
        assert_span(source, block.header);
        for name in block.labels.iter().chain([&block.keyword]) {
            assert_span(source, name.span);
        }
        assert_body(source, &block.body);
    }
}

/// Checks the spans of a file's block headers, bodies, ignore comments and syntax errors.
pub fn assert_file(file: &ConfigFile) {
    let source = file.source();
    for block in file.blocks() {
        assert_span(source, block.span);
        assert_span(source, block.header);
        for label in &block.labels {
            assert_span(source, label.span);
        }
        assert_body(source, &file.body(block.id));
    }
    assert_body(source, &file.top_level());
    for comment in &file.comments {
        assert_span(source, comment.span);
    }
    for error in file.syntax_errors() {
        assert_span(source, error.span());
    }
    for (_, span) in file.main_syntax_errors() {
        assert_span(source, span);
    }
}

/// Checks the spans of the problems in a GitHub settings file, and of their fixes.
pub fn assert_github_settings(settings: &SettingsFile) {
    let source = settings.file.source();
    for problem in &settings.problems {
        assert_span(source, problem.span);
        if let Some(fix) = &problem.fix {
            assert_span(source, fix.span);
        }
    }
    // A syntax error must be reported as an error, so that a partly parsed file is never applied.
    assert!(settings.has_errors() || settings.file.syntax_errors().is_empty());
}
