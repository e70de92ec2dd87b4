//! Finds the data sources in other stacks' state that read an object which an edit removes or
//! renames, when that object isn't in its owner's state.
//!
//! ```hcl
//! # Stack `b` looks up a secret that stack `a` manages. The edit renames the secret in `a`.
//! data "aws_secretsmanager_secret" "key" {
//!   name = "shop/key"
//! }
//! ```
//!
//! The state of `b` contains the secret's generated ID. That ID can't be predicted from the
//! configuration of `a`, so the name is the only thing that connects the two.
//!
//! The *owner* is the stack that manages the object. Its consumers are called *users*, or *readers*
//! if they are data sources. A `WrittenName` is an object's name as it appears in the
//! configuration, and a *scope* is the account, project or subscription in which that name is
//! unique.

use std::ops::Deref;

use arcstr::ArcStr;
use gantrycd_claims::{AffectedConsumer, OwnerlessReader};
use gantrycd_plan::predict::WrittenName;
use gantrycd_plan::{LazyStack, PlaceMatch};

use crate::revision::stack_edit::{ConsumersByAddress, StackEdit};
use crate::scopes::may_share_scope;

impl StackEdit<'_> {
    /// Adds the data sources in other stacks' state that look up a name which the edit removes.
    ///
    /// `ownerless` lists the data sources whose object no stack is known to manage. It is lazy, and
    /// is only evaluated if the edit removes a name.
    pub(crate) fn add_recorded_readers<'r>(
        &self,
        ownerless: &impl Deref<Target = Vec<OwnerlessReader<'r>>>,
        found: &mut ConsumersByAddress,
    ) {
        // A name has *ended* if the base revision declared it, but it no longer appears in any
        // state or configuration.
        let ended = self.list_ended_names();
        if ended.is_empty() || ownerless.is_empty() {
            return;
        }
        for name in self.old.written_names() {
            let address = ArcStr::from(name.address.to_string());
            if !ended.contains_key(&address) {
                continue;
            }
            for read @ &(reader, _, wanted) in ownerless.iter() {
                // An ended name isn't proof enough. The edited stack must not declare a possibly
                // equal name in any block, and the edit must really remove or rename the object
                // (`is_lost`), as opposed to forgetting it with a `removed` block.
                if self.is_looked_up(name, read)
                    && !may_have_name(self.new, name)
                    && self.is_lost(&name.address)
                {
                    let consumers = found.entry((&name.address).into()).or_default();
                    // Add at most one consumer per stack (`party` is its stack and row). The same
                    // one has often been found already through a predicted ID.
                    if consumers.iter().all(|it| it.party.stack != reader.stack) {
                        let uncertainty = self
                            .current
                            .claims
                            .facts(reader.stack)
                            .reader_uncertainty(wanted.uncertainty.as_ref());
                        consumers.push(AffectedConsumer {
                            is_read: true,
                            uncertainty,
                            ..self.for_row(reader)
                        });
                    }
                }
            }
        }
    }

    /// Whether a data source in another stack's state looks up the object that `name` declared in
    /// the base revision. Returns `false` if a stack besides the edited one may declare the same
    /// name in that scope.
    fn is_looked_up(
        &self,
        name: &WrittenName,
        &(reader, resource_type, wanted): &OwnerlessReader,
    ) -> bool {
        if resource_type != name.address.resource_type.as_str() || reader.stack == self.new.id {
            return false;
        }
        self.current
            .stacks
            .get_lazy(reader.stack)
            .is_some_and(|it| it.state.is_some())
            // `Same` means that the name and scope match, and the regions aren't known to differ.
            && name.compare_with_lookup(wanted) == PlaceMatch::Same
            && !self.current.stacks.iter_lazy().any(|other| {
                other.id != self.new.id
                    && may_have_name(other, name)
                    && may_share_scope(self.old, other, resource_type)
            })
    }
}

/// Whether `stack` declares a resource with the same type and name, and nothing known tells the two
/// objects apart.
fn may_have_name(stack: &LazyStack, name: &WrittenName) -> bool {
    stack.declares_type(&name.address.resource_type)
        && stack.written_names().iter().any(|it| it.may_repeat(name))
}
