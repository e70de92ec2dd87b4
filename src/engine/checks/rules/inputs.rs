//! Checks for problems with the analysis's own inputs: files, modules and states that can't be
//! read, and mistakes in settings files such as `gantrycd.hcl`. Most of these findings tell the
//! user that something wasn't checked, and why.

pub(crate) mod analysis_limit;
pub(crate) mod github_settings;
pub(crate) mod hidden_settings;
mod scope_contradictions;
pub(crate) mod syntax;
pub(crate) mod unchecked_module;
pub(crate) mod unreadable_file;
pub(crate) mod unreadable_state;
mod unused_blocks;
pub(crate) mod unused_var_file;
pub(crate) mod workspace_file;

use gantrycd_base::text::Span;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_language::eval::Location;

/// Returns a file's first line, where findings about the whole file are shown.
fn first_line(file: &ConfigFile) -> Location {
    let source = file.source();
    let all = Span::new(0, source.text().len());
    Location::new(&file.path, source.first_line(all))
}
