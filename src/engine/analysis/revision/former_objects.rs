//! Finds the users of an object that only the older revision has, if no plan shows its loss.
//!
//! ```hcl
//! # events: the name was "orders". The user has applied this edit before its merge.
//! resource "aws_sns_topic" "orders" { name = "orders-v2" }
//!
//! # billing
//! data "aws_sns_topic" "orders" { name = "orders" }
//! ```
//!
//! The plan of `events` is empty, but the next plan of `billing` fails. A plan also misses a loss
//! if the ids, the module or the instances of the owner are unknown.

mod new_labels;
mod new_values;
mod old_ids;
mod possible_duplicates;
mod recorded_users;
mod searches;

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use arcstr::ArcStr;
use gantrycd_base::versions::Versions;
use gantrycd_claims::{
    Grade, HarmDoubt, NameOwner, ObjectKey, RowRef, User, Victim, WeakUse, find_unfollowed_owner,
    has_heir, list_ownerless_readers, may_share_objects, rows_with_key, users_of_name,
};
use gantrycd_identity::Address;
use gantrycd_identity::mention::NameForm;
use gantrycd_identity::overlap::OverlapRole;
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;
use gantrycd_plan::assumed::applied_configuration;
use gantrycd_plan::causes::{find_change_sources, find_leader, locate_replacing_argument};
use gantrycd_plan::uses::{DeclaredName, IdArgument};
use gantrycd_plan::{Action, LazyStack, overlap_uses_of_row};

use super::OlderSnapshot;
use super::former_outputs::find_former_outputs;
use super::orphans::{OlderObject, find_uses};
use super::unwritten_readers::add_unwritten_readers;
use crate::Snapshot;
use crate::harm::uses::configured_uses;

pub struct FormerObject {
    pub owner: StackId,
    /// The address of a resource, a module call, or an output as `output.NAME`.
    pub address: ArcStr,
    pub fate: Fate,
    /// The harmed users, at least one. Each is a whole stack, because assumptions give its rows
    /// other numbers.
    pub victims: Vec<Victim>,
    /// The texts whose edit may have removed an object that is gone.
    pub causes: Vec<Location>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Fate {
    /// The next apply takes it away.
    Leaving,
    /// The state of the owner no longer has it.
    Gone,
    /// It is the second result of a search.
    SecondMatch,
    /// With its new value, the victims lose their objects.
    NewValue,
    /// The next apply destroys this row, and creates its object under another address.
    Relabelled(RowRef),
}

/// The victims by the address of their object.
pub(super) type VictimsByAddress = BTreeMap<ArcStr, Vec<Victim>>;

/// Runs all searches for former objects on each edited stack. `reviewed` is today's snapshot with
/// all assumptions.
pub(super) fn find_former_objects(older: &OlderSnapshot, reviewed: &Snapshot) -> Vec<FormerObject> {
    let mut found = Vec::new();
    let ownerless = LazyCell::new(|| list_ownerless_readers(&reviewed.claims));
    for (&owner, old) in &older.revision.edited {
        let new = older.current.stacks.lazy(owner);
        let edit = StackEdit {
            older,
            current: &older.current,
            old,
            new,
        };
        let mut gone = VictimsByAddress::new();
        let mut leaving = find_former_outputs(older, reviewed, owner);
        let mut second = VictimsByAddress::new();
        let mut values = VictimsByAddress::new();
        if new.state.is_none() && older.lacks_state(Versions { old, new }) {
            edit.add_unplanned_users(&mut leaving);
            edit.add_recorded_readers(&ownerless, &mut leaving);
        } else if reviewed.stacks.lazy(owner).local_state().is_some() && old.has_same_state(new) {
            edit.add_users_of_names(&mut gone);
            edit.add_users_of_keys(&mut gone);
            edit.add_recorded_readers(&ownerless, &mut gone);
            edit.add_other_managers(&mut gone);
            edit.add_applied_outputs(reviewed, &mut values);
            if edit.has_applied_tags() {
                edit.add_searches(&mut gone);
                edit.add_second_matches(&mut second);
            }
            edit.add_readers_of_old_ids(&mut gone);
        }
        edit.add_possible_duplicates(reviewed, &mut leaving);
        add_unwritten_readers(older, reviewed, owner, &mut leaving);
        for (objects, fate) in [
            (gone, Fate::Gone),
            (leaving, Fate::Leaving),
            (second, Fate::SecondMatch),
            (values, Fate::NewValue),
        ] {
            for (address, victims) in objects.into_iter().filter(|(_, it)| !it.is_empty()) {
                found.push(FormerObject {
                    owner,
                    causes: if fate == Fate::Gone {
                        edit.locate_causes(&address)
                    } else {
                        Vec::new()
                    },
                    address,
                    fate,
                    victims,
                });
            }
        }
        found.extend(find_misnamed_objects(older, reviewed, owner));
        found.extend(new_labels::find_relabelled_objects(older, reviewed, owner));
    }
    found
}

/// Finds the removed objects whose data source gets a new name that no stack declares.
fn find_misnamed_objects(
    older: &OlderSnapshot,
    reviewed: &Snapshot,
    reader: StackId,
) -> Vec<FormerObject> {
    let mut found = Vec::new();
    for read in &reviewed.claims.facts(reader).new_reads {
        if let Some(owner) = find_unfollowed_owner(&reviewed.claims, reader, read)
            && older.revision.edits(owner.stack)
        {
            let victim = to_victim(
                reader,
                read.to_string(),
                reviewed.read_location(reader, read),
            );
            found.push(FormerObject {
                owner: owner.stack,
                address: reviewed.planned_address(owner).to_string().into(),
                fate: Fate::Leaving,
                causes: Vec::new(),
                victims: vec![weaken(victim, WeakUse::OtherName)],
            });
        }
    }
    found
}

pub(super) fn to_victim(
    stack: StackId,
    block: impl Into<ArcStr>,
    location: Option<Location>,
) -> Victim {
    Victim {
        part: Some(block.into()),
        location,
        ..Victim::new(stack, false)
    }
}

pub(super) fn weaken(victim: Victim, reason: WeakUse) -> Victim {
    Victim {
        doubt: Some(HarmDoubt::Weak(reason)),
        ..victim
    }
}

/// Both versions of one owner.
struct StackEdit<'a> {
    older: &'a OlderSnapshot,
    current: &'a Snapshot,
    old: &'a LazyStack,
    new: &'a LazyStack,
}

impl<'a> StackEdit<'a> {
    /// The names and ids of the older revision that no state and no block has now, by their block.
    fn list_ended_names(&self) -> BTreeMap<&'a ArcStr, Vec<&'a DeclaredName>> {
        let mut ended = BTreeMap::<_, Vec<_>>::new();
        let kept: BTreeSet<_> = self
            .new
            .argument_ids()
            .declared
            .iter()
            .map(|it| it.name.id)
            .collect();
        for name in self.old.argument_ids().declared.iter() {
            if !kept.contains(&name.name.id)
                && !has_heir(
                    &self.current.claims,
                    self.new.id,
                    &name.name,
                    configured_uses(self.current),
                )
            {
                ended.entry(&name.block.address).or_default().push(name);
            }
        }
        ended
    }

    fn list_users(&self, names: &[&DeclaredName]) -> Vec<User<'a>> {
        let facts = self.older.snapshot.claims.facts(self.old.id);
        let owners = names.iter().map(|name| NameOwner::declared(facts, name));
        let configured = configured_uses(self.current);
        owners
            .flat_map(|it| users_of_name(&self.current.claims, it, configured))
            .collect()
    }

    /// Whether the change ends the object, the name or the key of a resource. A `removed` block can
    /// take an object out of a state and keep it.
    fn is_lost(&self, address: &Address) -> bool {
        let effect = self.older.find_effect(Versions {
            old: self.old,
            new: self.new,
        });
        effect.lost.contains(address)
    }

    /// Locates the texts whose edit may have removed an object, in the plan that the owner had
    /// before its apply.
    fn locate_causes(&self, address: &str) -> Vec<Location> {
        let effect = self.older.find_effect(Versions {
            old: self.old,
            new: self.new,
        });
        let (Some(plan), Some(address)) = (effect.plan, Address::parse(address)) else {
            return Vec::new();
        };
        let Some(row) = plan
            .losing_rows()
            .find(|row| *plan.address(*row) == address)
        else {
            return Vec::new();
        };
        let leader = find_leader(&plan, row);
        let sources = find_change_sources(&plan, leader, &|path| self.current.file(path).cloned());
        let block = plan
            .rows
            .resource_id(leader)
            .map(|id| plan.resource(id).base().header_location());
        sources
            .iter()
            .map(|source| source.location.clone())
            .chain(locate_replacing_argument(&plan, leader))
            .chain(block)
            .collect()
    }

    /// Adds the users of an ended name whose block is not planned, as in a module that is not
    /// installed. An assumed state has no row for such a block, so each link to it is only
    /// possible.
    fn add_unplanned_users(&self, found: &mut VictimsByAddress) {
        let rows = &applied_configuration(self.old, &self.current.registry).rows;
        for (address, names) in self.list_ended_names() {
            if Address::parse(address).is_some_and(|it| rows.contains_key(&it)) {
                continue;
            }
            for user in self.list_users(&names) {
                let (victim, grade) = match user {
                    User::Argument(party, it, grade) if it.gap.is_none() => {
                        (self.for_argument(party.stack, it), grade)
                    }
                    User::Mention(row, _, grade) => (self.for_row(row), grade),
                    _ => continue,
                };
                let reason = match grade {
                    Grade::Possible(reason) => WeakUse::Possible(reason),
                    Grade::Proven | Grade::Named => WeakUse::UnknownObject,
                };
                let victim = weaken(Victim { grade, ..victim }, reason);
                found.entry(address.clone()).or_default().push(victim);
            }
        }
    }

    /// Adds the blocks that still use a name or an id which the owner's apply has ended.
    fn add_users_of_names(&self, found: &mut VictimsByAddress) {
        for (text, names) in self.list_ended_names() {
            let Some(address) = Address::parse(text) else {
                continue;
            };
            let object = self.to_object(&address, &names);
            // The other users of the row are those of its new object.
            let mut users = object.find_users(&self.older.snapshot, self.current);
            users.retain(|user| matches!(user, User::Manager(_) | User::Reader(_)));
            let mut victims = Vec::new();
            for user in self.list_users(&names) {
                match user {
                    User::Mention(row, used, _)
                        if self.reads_output(row, &used.mention.attribute) =>
                    {
                        victims.push(weaken(self.for_row(row), WeakUse::NeedsApply));
                    }
                    User::Mention(row, used, Grade::Possible(reason))
                        if used.is_read && !self.older.revision.edits(row.stack) =>
                    {
                        victims.push(weaken(self.for_row(row), WeakUse::Possible(reason)));
                    }
                    _ => users.push(user),
                }
            }
            for used in find_uses(self.current, &object, users) {
                victims.push(Victim {
                    is_read: used.is_read,
                    doubt: self
                        .current
                        .claims
                        .facts(used.user)
                        .reader_doubt(used.doubt.as_ref()),
                    ..to_victim(used.user, used.address, Some(used.location))
                });
            }
            victims.retain(|victim| victim.party.stack != self.new.id);
            if !victims.is_empty() && self.is_lost(&address) {
                found.insert(text.clone(), victims);
            }
        }
    }

    /// Describes the older object at an address. Its id is empty, unless that is among the ended
    /// `names`.
    fn to_object<'o>(&self, address: &'o Address, names: &[&DeclaredName]) -> OlderObject<'o> {
        let row = names
            .iter()
            .find(|it| it.name.form == NameForm::Id)
            .and_then(|it| it.row);
        let claim = row.and_then(|row| self.old.force().rows[row].planned_claim());
        OlderObject {
            owner: self.old.id,
            row,
            address,
            key: ObjectKey {
                id: claim.map(|it| it.id.clone()).unwrap_or_default(),
                realm: claim.and_then(|it| it.realm.clone()),
                resource_type: address.resource_type.clone(),
            },
        }
    }

    fn reads_output(&self, user: RowRef, argument: &str) -> bool {
        self.current
            .stacks
            .lazy(user.stack)
            .argument_ids()
            .references
            .iter()
            .any(|it| it.row == Some(user.row) && it.argument == argument)
    }

    /// Adds the rows that need a parent or a slot which only the older revision has. A slot is a
    /// name or a setting that only one resource can have, such as the policy of a bucket.
    fn add_users_of_keys(&self, found: &mut VictimsByAddress) {
        let claims = &self.current.claims;
        let uses = self
            .older
            .snapshot
            .claims
            .facts(self.old.id)
            .overlap_uses
            .iter();
        for owned in uses.filter(|it| it.action == Action::Create) {
            let needing_role = match owned.role() {
                OverlapRole::Parent => OverlapRole::Content,
                OverlapRole::Slot => OverlapRole::Reader,
                _ => continue,
            };
            let find_use = |row: RowRef, role| {
                overlap_uses_of_row(&claims.facts(row.stack).overlap_uses, row.row)
                    .iter()
                    .find(|it| it.key == owned.key && it.role() == role)
            };
            if rows_with_key(claims, owned.key).any(|row| find_use(row, owned.role()).is_some()) {
                continue;
            }
            for row in rows_with_key(claims, owned.key).filter(|row| row.stack != self.new.id) {
                if let Some(need) = find_use(row, needing_role).filter(|it| it.stays())
                    && may_share_objects(claims, self.new.id, row.stack)
                    && let address = self.old.force().address(owned.row)
                    && self.is_lost(address)
                {
                    let victims = found.entry(address.to_string().into()).or_default();
                    // Its name often shows the same use.
                    if victims.iter().all(|it| it.party.stack != row.stack) {
                        let doubt = claims.facts(row.stack).reader_doubt(need.doubt.as_deref());
                        victims.push(Victim {
                            doubt,
                            ..self.for_row(row)
                        });
                    }
                }
            }
        }
    }

    fn for_row(&self, row: RowRef) -> Victim {
        let address = self.current.planned_address(row).to_string();
        to_victim(row.stack, address, self.current.target_location(row))
    }

    fn for_argument(&self, stack: StackId, argument: &IdArgument) -> Victim {
        let location = argument
            .location
            .clone()
            .map(|it| self.current.written_location(it));
        Victim {
            is_read: argument.is_read,
            ..to_victim(stack, argument.block.address.clone(), location)
        }
    }
}
