//! Finds the stacks whose base revision uses a remote module that hasn't been downloaded.
//!
//! ```hcl
//! module "vpc" {
//!   source  = "terraform-aws-modules/vpc/aws"
//!   version = "6.0.0"  # was "5.0.0", which hasn't been downloaded
//! }
//! ```
//!
//! Without the old version of the module, we can't tell which resources the upgrade removes. The
//! usual list of what wasn't checked only covers the current configuration, so these stacks are
//! reported separately.

use gantrycd_inputs::project::StackId;

use super::OlderSnapshot;
use crate::snapshot::missing_modules::list_missing_modules;

impl OlderSnapshot {
    /// Lists the base revision's stacks that are missing a module, unless the current version of
    /// the stack is missing the same one.
    pub fn stacks_with_missing_modules(&self) -> impl Iterator<Item = StackId> {
        self.diff.stacks.iter().copied().filter(|id| {
            let successor = self.revision.successor(*id);
            let new = successor.and_then(|it| self.current.stacks.get_lazy(it));
            let counted = new.map_or_default(|it| list_missing_modules(it));
            let old = self.snapshot.stacks.get_lazy(*id);
            old.is_some_and(|it| !list_missing_modules(it).is_subset(&counted))
        })
    }
}
