//! Finds the remote modules that only another revision lacks.
//!
//! ```hcl
//! module "vpc" {
//!   source  = "terraform-aws-modules/vpc/aws"
//!   version = "6.0.0"  # It was "5.0.0", which is not downloaded.
//! }
//! ```
//!
//! Without the old version, it is unknown which resources the upgrade removes. Today's coverage
//! does not count such a module.

use gantrycd_inputs::project::StackId;

use super::OlderSnapshot;
use crate::snapshot::missing_modules::list_missing_modules;

impl OlderSnapshot {
    /// The older stacks with a module that is not downloaded, and that today's stack does not lack.
    pub fn stacks_with_missing_modules(&self) -> impl Iterator<Item = StackId> {
        self.diff.stacks.iter().copied().filter(|id| {
            let successor = self.revision.successor(*id);
            let new = successor.and_then(|it| self.current.stacks.get_lazy(it));
            let counted = new.map(|it| list_missing_modules(it)).unwrap_or_default();
            let old = self.snapshot.stacks.get_lazy(*id);
            old.is_some_and(|it| !list_missing_modules(it).is_subset(&counted))
        })
    }
}
