//! Builds the source edits that resolve findings, which become quick fixes in the editor.
//!
//! Each submodule whose name ends in `_fix` writes one kind of edit, such as a `moved` block or a
//! realm tag. `validator` tries a fix on a copy of the analysis to make sure that it causes no new
//! problem. The other submodules, and the functions here, are shared helpers.

mod aligned_edits;
pub(crate) mod allow_fix;
pub(crate) mod download_calls;
pub(crate) mod forget_fix;
pub(super) mod forget_obstacle;
pub(crate) mod generated_code;
pub(super) mod ignore_changes_fix;
mod ignore_comment_fix;
pub(crate) mod keep_fix;
pub(super) mod key_uses;
pub(super) mod move_fix;
mod move_place;
pub(super) mod object_editor;
pub(super) mod opt_out;
mod outdated_blocks;
pub(super) mod output_fix;
pub(super) mod read_fix;
pub(super) mod realm_fix;
pub mod scope_fix;
mod state_uncertainties;
pub(crate) mod tag_fix;
pub(crate) mod tag_reach;
pub(crate) mod validator;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Source;
use gantrycd_inputs::config::{BlockRef, is_override};
use gantrycd_inputs::project::is_editable;
use gantrycd_language::eval::Location;

use crate::model::{Edit, Finding, Fix, FixKind};
use allow_fix::allow_fix;

pub use aligned_edits::align_edits;
pub use ignore_comment_fix::ignore_comment_fix;
pub(crate) use ignore_comment_fix::{
    describe_call, ignore_fixes, is_ignore_fix, remove_comment_fix,
};
pub use state_uncertainties::{UnsoundState, describe_old_state};

/// Returns the indentation before `offset`, or `None` if anything other than whitespace precedes it
/// on its line.
pub(super) fn indent_before(source: &Source, offset: u32) -> Option<&str> {
    let indent = source.slice(source.line_start(offset)..offset);
    indent.trim().is_empty().then_some(indent)
}

/// Whether adding an ignore comment or a gantrycd tag to a block would have any effect. The block
/// must be editable, outside an override file, and not already opted out.
fn can_add_identity_declaration(block: &BlockRef) -> bool {
    let path = &block.file.path;
    let name = path.file_name().and_then(|it| it.to_str());
    !block.is_opted_out() && is_editable(path) && name.is_some_and(|it| !is_override(it))
}

/// Returns the fixes that apply to any conflict, in addition to the one that its check attaches to
/// the finding.
pub(super) fn conflict_fixes(snapshot: &Snapshot, finding: &Finding) -> Vec<Fix> {
    allow_fix(snapshot, finding, &finding.location)
        .into_iter()
        .collect()
}

/// Builds a fix that suppresses a conflict for one caller of a module, by adding a comment at
/// `call`.
pub(crate) fn call_fix(snapshot: &Snapshot, finding: &Finding, call: &Location) -> Option<Fix> {
    if finding.object().is_none() {
        return allow_fix(snapshot, finding, call);
    }
    ignore_comment_fix(snapshot, &snapshot.block_at(call)?)
}
