//! Recognizes Terragrunt's files by name and parses them, in either HCL or JSON syntax.
//!
//! A directory with a `terragrunt.hcl` is a unit, which Terragrunt can apply, while a stack file
//! (`terragrunt.stack.hcl`) generates several units. Since files are often half-typed in an editor,
//! [`TerragruntFile`] also records how far their syntax errors reach: a typo in `inputs` shouldn't
//! make the whole root module unknown.

use std::path::Path;
use std::sync::Arc;

use gantrycd_base::files::file_name;
use gantrycd_base::text::Span;
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::{Body, NestedBlock, parse_json_body};

use crate::config::ConfigFile;

/// The files that make a directory a unit. Terragrunt uses the first one that exists.
pub const UNIT_FILES: [&str; 2] = ["terragrunt.hcl.json", "terragrunt.hcl"];
pub const STACK_FILE: &str = "terragrunt.stack.hcl";
/// The file that Terragrunt automatically merges over each configuration in the same directory.
pub(super) const AUTOINCLUDE_FILE: &str = "terragrunt.autoinclude.hcl";
/// The equivalent of [`AUTOINCLUDE_FILE`] for a stack file.
pub(super) const STACK_AUTOINCLUDE_FILE: &str = "terragrunt.autoinclude.stack.hcl";
pub(super) const VALUES_FILE: &str = "terragrunt.values.hcl";

/// The directory in which Terragrunt assembles a unit's root module.
pub(crate) const CACHE_DIRECTORY: &str = ".terragrunt-cache";
/// The directory in which Terragrunt generates a stack file's units.
pub const STACK_DIRECTORY: &str = ".terragrunt-stack";

/// Whether a file with this name is an entry point for Terragrunt: a unit's file or a stack file.
pub fn is_entry_file(name: &str) -> bool {
    UNIT_FILES.contains(&name) || name == STACK_FILE
}

/// Whether a file with this name may be Terragrunt configuration that a unit includes or reads.
/// Hidden files, such as `.terraform.lock.hcl`, belong to other tools.
pub fn may_be_terragrunt_file(name: &str) -> bool {
    (name.ends_with(".hcl") || name.ends_with(".hcl.json")) && !name.starts_with('.')
}

/// The number of syntax errors that we tolerate as an unfinished edit. A half-typed line causes
/// only a few, and checking each one requires scanning the enclosing block or argument.
const MAX_TYPING_ERRORS: usize = 8;

/// A parsed Terragrunt file.
pub struct TerragruntFile {
    pub(super) path: Arc<Path>,
    pub(super) body: Body,
    pub(super) has_errors: bool,
    pub(super) has_broken_inputs: bool,
    /// Whether syntax errors may hide part of the root module, typically because they aren't
    /// confined to `inputs` and `locals`.
    pub(super) may_hide_blocks: bool,
    /// Whether the text contains `outputs` anywhere. If not, we can skip looking for references to
    /// dependency outputs.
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
        // Any syntax error in a unit's own or included files gives it a `UnitGap` later on. That
        // doesn't happen for these files, so tolerate no errors in them.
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

/// Whether `text` looks like a single top-level block or argument. A later line that starts with a
/// letter suggests that an unclosed quote or bracket has swallowed the next one.
fn is_one_item(text: &str) -> bool {
    !text
        .lines()
        .skip(1)
        .any(|line| line.starts_with(char::is_alphabetic))
}

/// Parses a Terragrunt file's arguments and blocks, in either HCL or JSON syntax.
pub fn parse_body(file: &ConfigFile) -> Body {
    if file.syntax().is_some() {
        return file.whole_body();
    }
    parse_json_body(file.source(), json_label_count).unwrap_or_else(|error| Body {
        errors: vec![error],
        ..Body::default()
    })
}

/// Returns the number of labels that a block type takes in JSON syntax, or `None` if `keyword`
/// isn't parsed as a block. In Terragrunt's JSON form, `include` has no label.
fn json_label_count(keyword: &str) -> Option<usize> {
    match keyword {
        "locals" | "terraform" | "remote_state" | "dependencies" | "include" | "exclude" => Some(0),
        "generate" | "dependency" | "feature" => Some(1),
        _ => None,
    }
}

/// Returns a block's first label, or an empty string if it has none.
pub(super) fn label(block: &NestedBlock) -> &str {
    block.labels.first().map_or("", |label| &label.text)
}
