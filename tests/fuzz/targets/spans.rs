//! Assertions that the fuzz targets share. They check that spans (byte ranges) lie within their
//! source and on character boundaries, so that they are safe to slice and to show in an editor.

use gantrycd_base::text::{Source, Span};
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::github::file::SettingsFile;
use gantrycd_language::syntax::{Body, Expression};

/// Asserts that the span lies within the source, and starts and ends on character boundaries.
#[track_caller]
pub fn assert_valid_span(source: &Source, span: Span) {
    let is_valid = source.text().get(span.range()).is_some();
    assert!(is_valid, "{span:?} is not a valid range of the source");
}

/// Checks the spans of an expression, its object keys and its subexpressions.
pub fn assert_expression_spans(source: &Source, expression: &Expression) {
    assert_valid_span(source, expression.span);
    assert_valid_span(source, expression.text_span());
    for entry in expression.entries() {
        assert_valid_span(source, entry.key.span());
    }
    for child in expression.children() {
        assert_expression_spans(source, child);
    }
}

/// Checks the spans of a body's attributes and nested blocks.
pub fn assert_body_spans(source: &Source, body: &Body) {
    for attribute in &body.attributes {
        assert_valid_span(source, attribute.name.span);
        assert_expression_spans(source, &attribute.value);
    }
    for block in &body.blocks {
        assert_valid_span(source, block.header);
        for name in block.labels.iter().chain([&block.keyword]) {
            assert_valid_span(source, name.span);
        }
        assert_body_spans(source, &block.body);
    }
}

/// Checks the spans of a file's block headers, bodies, ignore comments and syntax errors.
pub fn assert_file_spans(file: &ConfigFile) {
    let source = file.source();
    for block in file.blocks() {
        assert_valid_span(source, block.span);
        assert_valid_span(source, block.header);
        for label in &block.labels {
            assert_valid_span(source, label.span);
        }
        assert_body_spans(source, &file.body(block.id));
    }
    assert_body_spans(source, &file.top_level());
    for comment in &file.comments {
        assert_valid_span(source, comment.span);
    }
    for error in file.syntax_errors() {
        assert_valid_span(source, error.span());
    }
    // The errors that are shown to the user have their own single-line spans.
    for (_, span) in file.main_syntax_errors() {
        assert_valid_span(source, span);
    }
}

/// Checks the spans of the problems in a GitHub settings file and of their fixes, and that a file
/// with a syntax error is rejected.
pub fn assert_github_settings(settings: &SettingsFile) {
    let source = settings.file.source();
    for problem in &settings.problems {
        assert_valid_span(source, problem.span);
        if let Some(fix) = &problem.fix {
            assert_valid_span(source, fix.span);
        }
    }
    // Otherwise, the settings in a partly parsed file could be applied to GitHub.
    assert!(settings.has_errors() || settings.file.syntax_errors().is_empty());
}
