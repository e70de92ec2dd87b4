//! Makes completion work inside a heredoc in a Terragrunt file.
//!
//! A `generate` block often contains Terraform code in a heredoc, such as a provider with default
//! tags. To the parser that is just a string, so this module parses the heredoc's contents as a
//! file of their own.

use gantrycd_base::text::{Source, Span};
use gantrycd_inputs::config::ConfigFile;
use gantrycd_language::syntax::{Expression, ExpressionKind};

/// Parses the heredoc at byte `offset` as a standalone file. Every byte outside it is replaced with
/// a newline, so offsets still match the original file.
pub(super) fn isolate_heredoc(file: &ConfigFile, offset: u32) -> Option<ConfigFile> {
    let body = match file.block_at(offset) {
        Some(block) => file.parse_body_uncached(block.id),
        None => file.top_level(),
    };
    let inner = body
        .attributes
        .iter()
        .find_map(|it| find_heredoc(&it.value, offset))?;
    let text = file.source().text();
    let [before, after] =
        [inner.range().start, text.len() - inner.range().end].map(|it| "\n".repeat(it));
    let isolated = [&before, file.source().slice(inner), &after].concat();
    Some(ConfigFile::parse(file.path.clone(), Source::new(&isolated)))
}

fn find_heredoc(expression: &Expression, offset: u32) -> Option<Span> {
    match &expression.kind {
        _ if !expression.span.touches(offset) => None,
        ExpressionKind::Template(template) if template.is_heredoc => {
            Some(template.inner).filter(|inner| inner.touches(offset))
        }
        _ => expression
            .children()
            .into_iter()
            .find_map(|child| find_heredoc(child, offset)),
    }
}
