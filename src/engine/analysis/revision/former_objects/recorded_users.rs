//! Finds the rows of other stacks that have an object whose own row is missing.
//!
//! ```hcl
//! data "aws_secretsmanager_secret" "key" {  # In b. The change renames the secret of a.
//!   name = "shop/key"
//! }
//! ```
//!
//! The state of `b` has the generated id. No configuration shows that id, so only the name links
//! them.

use std::cell::LazyCell;
use std::collections::BTreeSet;
use std::ops::Deref;

use arcstr::ArcStr;
use gantrycd_claims::{ObjectKey, OwnerlessReader, RowRef, Victim, WeakUse};
use gantrycd_identity::Address;
use gantrycd_plan::predict::WrittenName;
use gantrycd_plan::{Action, LazyStack, PlaceMatch};

use super::{StackEdit, VictimsByAddress, weaken};

impl StackEdit<'_> {
    /// Adds the recorded data sources that ask for a name which the change ends. `ownerless` has
    /// the data sources whose object no stack claims, and is only computed if a name ends.
    pub(super) fn add_recorded_readers<'r>(
        &self,
        ownerless: &impl Deref<Target = Vec<OwnerlessReader<'r>>>,
        found: &mut VictimsByAddress,
    ) {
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
                if self.is_asked_for(name, read)
                    && !may_have_name(self.new, name)
                    && self.is_lost(&name.address)
                {
                    let victims = found.entry(address.clone()).or_default();
                    // A predicted id often shows the same use.
                    if victims.iter().all(|it| it.party.stack != reader.stack) {
                        let doubt = self
                            .current
                            .claims
                            .facts(reader.stack)
                            .reader_doubt(wanted.doubt.as_ref());
                        victims.push(Victim {
                            is_read: true,
                            doubt,
                            ..self.for_row(reader)
                        });
                    }
                }
            }
        }
    }

    /// Whether a recorded data source of another stack asks for the object with an older name.
    fn is_asked_for(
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
            && name.compare_with_lookup(wanted) == PlaceMatch::Same
            && !self
                .current
                .stacks
                .iter_lazy()
                .any(|other| other.id != self.new.id && may_have_name(other, name))
    }

    /// The resources of which the state contains neither version, as after a failed apply. The
    /// edit hasn't been applied to them, so it can't have destroyed their old objects.
    fn list_uncreated(&self) -> BTreeSet<&Address> {
        let rows = self.new.force().rows.unpack_all().iter();
        rows.filter(|row| row.change.action == Action::Create)
            .map(|row| &row.address)
            .collect()
    }

    /// Adds the stacks that manage or import an object whose block the change deletes, and whose
    /// row is gone.
    pub(super) fn add_other_managers(&self, found: &mut VictimsByAddress) {
        let older = &self.older.snapshot;
        let unrecorded: BTreeSet<_> = self
            .old
            .argument_ids()
            .declared
            .iter()
            .filter_map(|it| it.row)
            .filter(|row| row.index() >= self.old.record_count())
            .collect();
        let uncreated = LazyCell::new(|| self.list_uncreated());
        for row in unrecorded {
            let own = RowRef {
                stack: self.old.id,
                row,
            };
            if let Some(claim) = older.row(own).planned_claim() {
                let address = older.address(own);
                if uncreated.contains(address) {
                    continue;
                }
                let key = ObjectKey::new(address, claim);
                // After a finished move, only today's code of the other stack has the object.
                let earlier: BTreeSet<_> = older
                    .claims
                    .rows_with_object(&key)
                    .into_iter()
                    .filter(|it| it.stack != self.old.id && older.row(*it).resource_id.is_some())
                    .map(|it| it.stack)
                    .collect();
                for other in self.current.claims.rows_with_object(&key) {
                    if other.stack == self.new.id {
                        continue;
                    }
                    let manager = self.current.row(other);
                    if (earlier.contains(&other.stack) || manager.change.action == Action::Import)
                        && manager.planned_claim().is_some()
                        && self.is_lost(address)
                    {
                        found
                            .entry(address.to_string().into())
                            .or_default()
                            .push(weaken(self.for_row(other), WeakUse::MayRemain));
                    }
                }
            }
        }
    }
}

fn may_have_name(stack: &LazyStack, name: &WrittenName) -> bool {
    stack.declares_type(&name.address.resource_type)
        && stack.written_names().iter().any(|it| it.may_repeat(name))
}
