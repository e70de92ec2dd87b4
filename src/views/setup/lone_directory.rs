//! Notices when only one folder of a scratch workspace is being checked.
//!
//! Inside a repository, `cd a && gantrycd-ls check` still compares `a` with its siblings. Outside
//! one, nothing marks the root, so a clean result could be mistaken for "no duplicates".

use gantrycd_analysis::Snapshot;
use gantrycd_base::files::Checkout;

/// Whether the only stack is the root directory itself, and that directory isn't in a repository.
pub fn is_lone_directory(snapshot: &Snapshot) -> bool {
    let mut stacks = snapshot.stacks.iter_lazy();
    match (stacks.next(), stacks.next()) {
        (Some(only), None) => {
            *only.directory == *snapshot.root && Checkout::find(&snapshot.root).is_none()
        }
        _ => false,
    }
}
