//! Finds the data sources without a row that ask for an object of an older revision.
//!
//! ```hcl
//! # platform: the change deletes this block. The account is unknown.
//! resource "aws_iam_role" "deploy" { name = "deploy" }
//!
//! # app: no state has a row that shows which role it has found.
//! data "aws_iam_role" "deploy" { name = "deploy" }
//! ```
//!
//! If a scope, such as the account, is unknown, the ids cannot be equal. A data source then counts
//! if only one stack has an object with its name, and both stacks log in alike.

use std::collections::HashMap;

use arcstr::ArcStr;
use gantrycd_claims::{ManagedId, ObjectKey, RowRef, User};
use gantrycd_identity::Address;
use gantrycd_identity::stand_in::{find_unknown_part, is_stand_in, last_name};
use gantrycd_inputs::project::{RowId, StackId};
use gantrycd_plan::predict::unscoped_id;
use gantrycd_plan::{LazyStack, NewRead, ScopeKey, Stack, UniqueName};

use crate::Snapshot;
use crate::harm::uses::configured_uses;

/// The type of an object and the last part of its id.
type ShortName<'a> = (&'a str, &'a str);

/// An object that a stack of the older revision manages.
pub(super) struct OlderObject<'a> {
    /// The older id of the stack.
    pub owner: StackId,
    /// `None` if it lacks a scope.
    pub row: Option<RowId>,
    pub address: &'a Address,
    /// Its id has an unknown part if it lacks a scope.
    pub key: ObjectKey,
    /// The setting that would give its scope.
    pub missing_scope: Option<&'a ScopeKey>,
}

/// A data source that asks for an object.
pub(super) struct ObjectRead<'a> {
    pub stack: StackId,
    pub read: &'a NewRead,
    /// Whether only the name shows that it is this object.
    pub is_scope_assumed: bool,
}

pub(super) struct ReaderSearch<'a> {
    older: &'a Snapshot,
    current: &'a Snapshot,
    reads: HashMap<ShortName<'a>, Vec<(StackId, &'a NewRead)>>,
    /// The objects with these names, in the older and in the current snapshot.
    objects: [HashMap<ShortName<'a>, Vec<ManagedId<'a>>>; 2],
}

impl<'a> OlderObject<'a> {
    /// The objects that a stack has after its apply.
    pub(super) fn list(stack: &'a Stack) -> impl Iterator<Item = Self> {
        let identified = stack
            .rows
            .unpack_all()
            .iter_enumerated()
            .filter_map(|(id, row)| {
                let key = ObjectKey::new(&row.address, row.planned_claim()?);
                Some((Some(id), row.planned_address(), key, None))
            });
        let names = stack.new_names.iter().filter(|new| new.lacks_only_scope);
        let unscoped = names.filter_map(|new| {
            let UniqueName::Id {
                id,
                realm,
                resource_type,
            } = new.name.clone()
            else {
                return None;
            };
            let key = ObjectKey {
                id,
                realm,
                resource_type,
            };
            Some((None, &new.address, key, Some(new.missing_scope.as_ref()?)))
        });
        (identified.chain(unscoped)).map(|(row, address, key, missing_scope)| Self {
            owner: stack.id,
            row,
            address,
            key,
            missing_scope,
        })
    }

    /// Lists the users of the object in today's workspace. [`ReaderSearch`] also finds readers
    /// whose scope is unknown.
    pub(super) fn find_users<'s>(
        &self,
        older: &'s Snapshot,
        current: &'s Snapshot,
    ) -> Vec<User<'s>> {
        // An id with an unknown part equals no other.
        let Some(row) = self.row else {
            return Vec::new();
        };
        let object = older.claims.object_of(RowRef {
            stack: self.owner,
            row,
        });
        let object = object.with_key(Some(self.key.clone()));
        let object = object.with_declared_names(configured_uses(older));
        current.claims.users_of(&object, configured_uses(current))
    }
}

impl<'a> ReaderSearch<'a> {
    pub(super) fn new(older: &'a Snapshot, current: &'a Snapshot) -> Self {
        let mut reads: HashMap<_, Vec<_>> = HashMap::new();
        for (stack, read) in current.claims.new_reads() {
            let name = last_name(read.id.as_ref().unwrap_or(&read.name));
            let name = (read.address.resource_type.as_str(), name);
            reads.entry(name).or_default().push((stack, read));
        }
        let objects = [older, current].map(|snapshot| {
            let mut objects: HashMap<_, Vec<_>> = HashMap::new();
            for object in (snapshot.claims.managed_ids()).take_while(|_| !reads.is_empty()) {
                let name = (object.address.resource_type.as_str(), last_name(object.id));
                if reads.contains_key(&name) {
                    objects.entry(name).or_default().push(object);
                }
            }
            objects
        });
        Self {
            older,
            current,
            reads,
            objects,
        }
    }

    /// Lists the data sources of other stacks that ask for an object. `successor` is today's id of
    /// the owner.
    pub(super) fn find(
        &self,
        object: &OlderObject,
        successor: Option<StackId>,
    ) -> Vec<ObjectRead<'a>> {
        let reads = look_up(&self.reads, &object.key)
            .iter()
            .filter(|(stack, _)| {
                Some(*stack) != successor
                    && is_in_realm(self.current.stacks.lazy(*stack), &object.key)
            });
        let reads = reads.filter_map(|&(stack, read)| {
            let is_scope_assumed = !read.asks_for(&object.key.resource_type, &object.key.id);
            let has_other_scope = read.id.as_ref().is_some_and(|id| {
                object.missing_scope.is_none() && !differ_only_in_labels(id, &object.key.id)
            });
            let is_only_match = || self.is_only_match((stack, read), object, successor);
            (!is_scope_assumed || !has_other_scope && is_only_match() == Some(true)).then_some(
                ObjectRead {
                    stack,
                    read,
                    is_scope_assumed,
                },
            )
        });
        reads.collect()
    }

    /// Whether the data source can find this object, and no other one in either revision.
    fn is_only_match(
        &self,
        (reader, read): (StackId, &NewRead),
        object: &OlderObject,
        successor: Option<StackId>,
    ) -> Option<bool> {
        let reader = self.current.stacks.lazy(reader);
        let (id, missing_scope): (ArcStr, _) = match &read.id {
            Some(id) => (id.clone(), None),
            None => {
                let (id, key) = unscoped_id(reader.force(), &self.current.registry, &read.address)?;
                (id, Some(key))
            }
        };
        let may_find = |owner: &LazyStack, other: &str, other_key: Option<&ScopeKey>| {
            let is_equal = id == other;
            match (&missing_scope, other_key) {
                (Some(key), _) => {
                    (is_equal || find_unknown_part(&id, other).is_some())
                        && reader.has_same_login(key, owner, other_key)
                }
                (None, Some(key)) => {
                    find_unknown_part(other, &id).is_some()
                        && owner.has_same_login(key, reader, None)
                }
                // A label says nothing about the accounts of another repository.
                (None, None) => {
                    is_equal || reader.root != owner.root && differ_only_in_labels(&id, other)
                }
            }
        };
        let versions = [(self.older, Some(object.owner)), (self.current, successor)];
        let has_other_match =
            versions
                .into_iter()
                .zip(&self.objects)
                .any(|((snapshot, owner), objects)| {
                    look_up(objects, &object.key).iter().any(|other| {
                        Some(other.stack) != owner
                            && may_find(
                                snapshot.stacks.lazy(other.stack),
                                other.id,
                                other.missing_scope,
                            )
                    })
                });
        let owner = self.older.stacks.lazy(object.owner);
        Some(may_find(owner, &object.key.id, object.missing_scope) && !has_other_match)
    }
}

fn differ_only_in_labels(a: &str, b: &str) -> bool {
    a.split([':', '/'])
        .zip(b.split([':', '/']))
        .all(|(a, b)| a == b || is_stand_in(a) || is_stand_in(b))
}

fn look_up<'m, T>(map: &'m HashMap<ShortName<'m>, Vec<T>>, key: &'m ObjectKey) -> &'m [T] {
    let found = map.get(&(key.resource_type.as_str(), last_name(&key.id)));
    found.map_or(&[], Vec::as_slice)
}

/// Whether a stack can read from the realm of an object. A data source reads from a realm only if
/// its stack has that realm.
fn is_in_realm(reader: &LazyStack, object: &ObjectKey) -> bool {
    let outline = &reader.outline;
    object.realm.as_ref().is_none_or(|realm| {
        outline.realms.contains(realm) || outline.realms_without_row.contains(realm.as_str())
    })
}
