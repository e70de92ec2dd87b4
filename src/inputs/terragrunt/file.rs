//! The names of Terragrunt's files, and their syntax.

use std::path::Path;
use std::sync::Arc;

use gantrycd_base::files::file_name;
use gantrycd_base::text::Span;
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::{Body, NestedBlock, parse_json_body};

use crate::config::ConfigFile;

/// The files that make a directory a unit. Terragrunt takes the first that exists.
pub const UNIT_FILES: [&str; 2] = ["terragrunt.hcl.json", "terragrunt.hcl"];
pub const STACK_FILE: &str = "terragrunt.stack.hcl";
/// Terragrunt merges this file over each configuration beside it.
pub(super) const AUTOINCLUDE_FILE: &str = "terragrunt.autoinclude.hcl";
/// The same for a stack file.
pub(super) const STACK_AUTOINCLUDE_FILE: &str = "terragrunt.autoinclude.stack.hcl";
pub(super) const VALUES_FILE: &str = "terragrunt.values.hcl";

/// The directory in which Terragrunt builds the root module of a unit.
pub(crate) const CACHE_DIRECTORY: &str = ".terragrunt-cache";
/// The directory into which Terragrunt generates the units of a stack file.
pub const STACK_DIRECTORY: &str = ".terragrunt-stack";

/// Whether Terragrunt starts at a file with this name: that of a unit, or a stack file.
pub fn is_entry_file(name: &str) -> bool {
    UNIT_FILES.contains(&name) || name == STACK_FILE
}

/// Whether a unit may include or read a file with this name. Hidden files belong to other tools.
pub fn may_be_terragrunt_file(name: &str) -> bool {
    (name.ends_with(".hcl") || name.ends_with(".hcl.json")) && !name.starts_with('.')
}

/// A half-typed line causes few errors, and each costs a search through its item.
const MAX_TYPING_ERRORS: usize = 8;

/// A parsed file of Terragrunt.
pub struct TerragruntFile {
    pub(super) path: Arc<Path>,
    pub(super) body: Body,
    pub(super) has_errors: bool,
    pub(super) has_broken_inputs: bool,
    /// Whether an error is outside of `inputs` and `locals`, where it can hide a part of the module.
    pub(super) may_hide_blocks: bool,
    /// If not, it has no reference to an output.
    pub(super) mentions_outputs: bool,
    text: Arc<ConfigFile>,
}

impl TerragruntFile {
    pub(super) fn parse(file: &Arc<ConfigFile>) -> Self {
        let body = parse_body(file);
        let mut errors = Vec::new();
        body.collect_errors(&mut errors);
        let inputs = body.attribute("inputs").map(|it| it.span);
        let starts = || errors.iter().map(|error| error.span().start);
        let is_in_values = |offset| {
            let locals = file.block_at(offset).filter(|it| it.keyword == "locals");
            let mut spans = inputs.into_iter().chain(locals.map(|it| it.span));
            spans.any(|span| span.touches(offset) && is_one_item(file.source().slice(span)))
        };
        // A unit has a gap for its own and its included files, but not for these.
        let is_merged =
            [STACK_FILE, AUTOINCLUDE_FILE, STACK_AUTOINCLUDE_FILE].contains(&file_name(&file.path));
        let max_errors = if is_merged { 0 } else { MAX_TYPING_ERRORS };
        Self {
            path: file.path.clone(),
            body,
            has_errors: !errors.is_empty(),
            has_broken_inputs: inputs.is_some_and(|span| starts().any(|it| span.touches(it))),
            may_hide_blocks: errors.len() > max_errors || !starts().all(is_in_values),
            mentions_outputs: file.source().text().contains("outputs"),
            text: file.clone(),
        }
    }

    pub(super) fn location(&self, span: Span) -> Location {
        Location::new(&self.path, span)
    }

    pub(super) fn first_line(&self) -> Location {
        let source = self.text.source();
        self.location(source.first_line(Span::new(0, source.text().len())))
    }
}

/// Whether no open quote or bracket in an item has swallowed the next item, which starts its line.
fn is_one_item(text: &str) -> bool {
    !text
        .lines()
        .skip(1)
        .any(|line| line.starts_with(char::is_alphabetic))
}

/// The arguments and blocks of a file, in either syntax.
pub fn parse_body(file: &ConfigFile) -> Body {
    if file.syntax().is_some() {
        return file.whole_body();
    }
    parse_json_body(file.source(), json_label_count).unwrap_or_else(|error| Body {
        errors: vec![error],
        ..Body::default()
    })
}

/// Returns the number of labels that a block has in JSON. Terragrunt's JSON form has no label for
/// `include`.
fn json_label_count(keyword: &str) -> Option<usize> {
    match keyword {
        "locals" | "terraform" | "remote_state" | "dependencies" | "include" | "exclude" => Some(0),
        "generate" | "dependency" | "feature" => Some(1),
        _ => None,
    }
}

/// The first label of a block, or the empty text.
pub(super) fn label(block: &NestedBlock) -> &str {
    block.labels.first().map_or("", |label| &label.text)
}
