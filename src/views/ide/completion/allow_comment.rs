//! Completes the comment that suppresses findings, such as
//! `# gantrycd-ls: allow duplicate-identity`: first the keyword, and then the check codes after it.

use gantrycd_base::text::Span;
use gantrycd_checks as checks;
use gantrycd_inputs::config::{ALLOW, ConfigFile};

use super::{Completion, CompletionKind, find_typed_directive};

pub(super) fn complete(file: &ConfigFile, offset: u32) -> Vec<Completion> {
    complete_code(file, offset).unwrap_or_else(|| {
        complete_keyword(file, offset)
            .into_iter()
            .collect::<Vec<_>>()
    })
}

/// Offers the check codes that the comment doesn't list yet. Returns `None` unless the cursor is in
/// the code list of an `allow` comment.
fn complete_code(file: &ConfigFile, offset: u32) -> Option<Vec<Completion>> {
    let comment = file
        .allow_comments()
        .iter()
        .find(|comment| comment.code_list.touches(offset) && offset > comment.keyword.end)?;
    let codes = comment.codes.iter().copied();
    let span = codes
        .clone()
        .find(|code| code.touches(offset))
        .unwrap_or(Span::empty_at(offset as usize));
    let others: Vec<_> = codes
        .filter(|code| *code != span)
        .map(|code| file.source().slice(code))
        .collect();
    let checks = checks::ALL
        .iter()
        .filter(|check| !others.contains(&check.code));
    let completions =
        checks.map(|it| Completion::new(it.code, CompletionKind::Value, it.summary(), span));
    Some(completions.collect())
}

/// Offers the `gantrycd-ls: allow` keyword if the comment so far consists of a prefix of it.
fn complete_keyword(file: &ConfigFile, offset: u32) -> Option<Completion> {
    let span = find_typed_directive(file, offset, ALLOW)?;
    let documentation =
        "Suppresses findings with the given codes on this line, or in the block below.";
    Some(Completion::new(
        ALLOW,
        CompletionKind::Comment,
        documentation,
        span,
    ))
}
