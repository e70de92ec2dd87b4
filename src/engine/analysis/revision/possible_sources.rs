//! Finds the data that an edit destroys in a module which no stack is known to use, but which a
//! Terragrunt unit may.
//!
//! ```hcl
//! terraform {
//!   source = get_env("STAGE") == "prod" ? local.release : "../../modules//db"
//! }
//! ```
//!
//! The unit's source is unknown, but it mentions `db`. We therefore compare that module's two
//! revisions on their own, with all variables unknown.

use std::sync::Arc;

use gantrycd_base::files::file_name;
use gantrycd_base::versions::Versions;
use gantrycd_inputs::config::Module;
use gantrycd_inputs::project::StackId;
use gantrycd_inputs::terragrunt::UnitGap;
use gantrycd_plan::causes::{Defaults, InputEdits, Loss, list_losses};
use gantrycd_plan::{LazyStack, StackContext};

use crate::snapshot::Snapshot;
use crate::snapshot::lone_module::lone_stack;

/// The losses in one module, provided that `unit` uses it.
pub struct SourceLosses {
    pub unit: StackId,
    /// A stand-in stack that consists of the module's new revision.
    pub module: LazyStack,
    pub losses: Vec<Loss>,
}

pub fn find_source_losses(snapshot: &Snapshot) -> Vec<SourceLosses> {
    let Some(revision) = &snapshot.revision else {
        return Vec::new();
    };
    let edited = revision.older_unused.iter().filter_map(|old| {
        let mut unused = snapshot.unused_directories.iter();
        let new = unused.find(|it| it.module.directory == old.module.directory)?;
        (old.module.digest() != new.module.digest()).then_some(Versions { old, new })
    });
    let found = edited.filter_map(|directories| {
        let unit = find_possible_unit(snapshot, &directories.new.module)?;
        let Versions { old, new } = directories
            .map(|it| lone_stack(snapshot, &it.module.directory, it.module.files.to_vec()));
        let contexts = Versions::<&StackContext> {
            old: &old.context(),
            new: &new.context(),
        };
        Some(SourceLosses {
            unit,
            losses: list_losses(contexts, &InputEdits::default(), Defaults::Ignored),
            module: new,
        })
    });
    found.collect()
}

/// Finds a unit whose unknown `source` has the module's directory as a path segment.
fn find_possible_unit(snapshot: &Snapshot, module: &Arc<Module>) -> Option<StackId> {
    let name = file_name(&module.directory);
    let stack = snapshot.stacks.iter_lazy().find(|stack| {
        let unit = stack.unit.as_ref();
        let source = unit
            .filter(|it| it.gap == Some(UnitGap::UnknownSource) && !it.is_excluded)
            .and_then(|it| Some(snapshot.source(&it.location.path)?.slice(it.location.span)));
        source.is_some_and(|it| it.split(['/', '"', '?']).any(|segment| segment == name))
    })?;
    Some(stack.id)
}
