//! Stores the objects that a stack manages or reads in a compact, serialized form.
//!
//! Most objects are used by a single [row](gantrycd_identity::StateRow), so nothing ever needs
//! their ID or address. The cross-stack index matches rows by hash, and a row is only deserialized
//! ("unpacked") on demand, typically because another row has the same hash.
//!
//! The hash covers the object's type, ID and *realm*, an optional tag value that tells apart
//! objects with equal IDs, such as those on different emulators.

use std::collections::BTreeSet;
use std::fmt;
use std::ops::Range;

use gantrycd_base::lazy_list::LazyList;
use gantrycd_identity::{Realm, ResourceType};
use gantrycd_inputs::project::RowId;
use rustc_hash::FxHashMap;
use serde::{Deserialize, Serialize};

use crate::index::facts::{ObjectUse, UseRole};
use crate::index::table::object_hash;
use crate::model::Timing;

/// A stack's object uses in serialized form, sorted by row. A row has two uses if the next apply
/// changes its identity.
#[derive(Serialize, Deserialize)]
pub(crate) struct PackedUses {
    keys: Box<[UseKey]>,
    /// The distinct realms of all uses.
    realms: Box<[Option<Realm>]>,
    /// The distinct realms of managed objects, excluding those that only data sources use.
    managed_realms: Box<[Option<Realm>]>,
    /// The serialized ID, address and role of each use.
    #[serde(with = "as_bytes")]
    bytes: Box<[u8]>,
    /// Caches the unpacked uses of each row, indexed by the position of the row's first key.
    #[serde(skip)]
    unpacked: LazyList<Box<[ObjectUse]>>,
}

/// The fields of an object use that are available without unpacking it.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct UseKey {
    /// The hash of the ID, realm and type. See [`object_hash`].
    #[serde(with = "postcard::fixint::le")]
    pub(crate) hash: u64,
    pub(crate) row: RowId,
    pub(crate) timing: Timing,
    pub(crate) is_reader: bool,
    pub(crate) removes_object: bool,
    /// Whether a data source lookup or an import can refer to the object without its full ID.
    pub(crate) is_found_by_id: bool,
    /// An index into [`PackedUses::realms`].
    realm: u32,
    /// The use's serialized form is `bytes[start..end]`.
    start: u32,
    end: u32,
}

impl PackedUses {
    pub(crate) fn new(uses: &[ObjectUse]) -> Self {
        let mut realms = Vec::new();
        let mut positions = FxHashMap::default();
        let mut keys = Vec::with_capacity(uses.len());
        let mut bytes = Vec::new();
        for used in uses {
            let start = bytes.len() as u32;
            postcard::to_extend(&(&used.id, &used.address, &used.role), &mut bytes)
                .expect("a vector takes any bytes");
            let realm = *positions.entry(&used.realm).or_insert_with(|| {
                realms.push(used.realm.clone());
                realms.len() as u32 - 1
            });
            keys.push(UseKey {
                hash: object_hash(&used.id, used.realm.as_ref(), &used.address.resource_type),
                row: used.row,
                timing: used.timing,
                is_reader: matches!(used.role, UseRole::Reader(_)),
                removes_object: used.removes_object(),
                is_found_by_id: ResourceType::find(&used.address.resource_type).is_found_by_id(),
                realm,
                start,
                end: bytes.len() as u32,
            });
        }
        let managed = keys.iter().filter(|key| !key.is_reader);
        let managed: BTreeSet<_> = managed.map(|key| key.realm as usize).collect();
        Self {
            managed_realms: managed.into_iter().map(|at| realms[at].clone()).collect(),
            keys: keys.into(),
            realms: realms.into(),
            // Copy the bytes, because shrinking the vector in place may not release its spare
            // capacity.
            bytes: bytes[..].into(),
            unpacked: LazyList::default(),
        }
    }

    pub(crate) fn keys(&self) -> &[UseKey] {
        &self.keys
    }

    pub(crate) fn keys_of(&self, row: RowId) -> &[UseKey] {
        &self.keys[self.positions_of(row)]
    }

    pub(crate) fn id(&self, key: &UseKey) -> &str {
        decode(self.bytes_of(key))
    }

    pub(crate) fn realm(&self, key: &UseKey) -> Option<&Realm> {
        self.realms[key.realm as usize].as_ref()
    }

    pub(crate) fn managed_realms(&self) -> &[Option<Realm>] {
        &self.managed_realms
    }

    /// Deserializes one use without caching it.
    pub(crate) fn unpack(&self, key: &UseKey) -> ObjectUse {
        let (id, address, role) = decode(self.bytes_of(key));
        ObjectUse {
            row: key.row,
            address,
            id,
            realm: self.realm(key).cloned(),
            timing: key.timing,
            role,
        }
    }

    /// Deserializes all uses without caching them.
    pub(crate) fn unpack_all(&self) -> impl Iterator<Item = ObjectUse> {
        self.keys.iter().map(|key| self.unpack(key))
    }

    /// Returns the uses of one row, unpacking and caching them on first access.
    pub(crate) fn of_row(&self, row: RowId) -> &[ObjectUse] {
        let positions = self.positions_of(row);
        if positions.is_empty() {
            return &[];
        }
        let keys = self.keys[positions.clone()].iter();
        let unpack = || keys.map(|key| self.unpack(key)).collect();
        self.unpacked.get(positions.start, unpack).as_ref()
    }

    /// Returns the uses whose key satisfies `is_wanted`, unpacking and caching their rows.
    pub(crate) fn select(
        &self,
        is_wanted: impl Fn(&UseKey) -> bool,
    ) -> impl Iterator<Item = &ObjectUse> {
        let wanted = (self.keys.iter().enumerate()).filter(move |(_, key)| is_wanted(key));
        wanted.map(|(position, key)| {
            &self.of_row(key.row)[position - self.positions_of(key.row).start]
        })
    }

    /// Whether a row's uses are the same in `other`, another version of the same stack.
    pub(crate) fn has_same_uses(&self, other: &Self, row: RowId) -> bool {
        self.contents(row).eq(other.contents(row))
    }

    fn contents(&self, row: RowId) -> impl Iterator<Item = (Timing, Option<&Realm>, &[u8])> {
        self.keys_of(row)
            .iter()
            .map(|key| (key.timing, self.realm(key), self.bytes_of(key)))
    }

    fn positions_of(&self, row: RowId) -> Range<usize> {
        let start = self.keys.partition_point(|key| key.row < row);
        let own = self.keys[start..].iter().take_while(|key| key.row == row);
        start..start + own.count()
    }

    fn bytes_of(&self, key: &UseKey) -> &[u8] {
        &self.bytes[key.start as usize..key.end as usize]
    }
}

fn decode<'a, T: Deserialize<'a>>(bytes: &'a [u8]) -> T {
    postcard::from_bytes(bytes).expect("this build wrote the bytes")
}

impl PartialEq for PackedUses {
    fn eq(&self, other: &Self) -> bool {
        (&self.keys, &self.realms, &self.bytes) == (&other.keys, &other.realms, &other.bytes)
    }
}

impl Eq for PackedUses {}

impl fmt::Debug for PackedUses {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.unpack_all()).finish()
    }
}

/// Serializes a byte slice in one call. By default, Serde visits each byte separately.
mod as_bytes {
    use serde::{Deserialize as _, Deserializer, Serializer};

    pub(crate) fn serialize<S: Serializer>(bytes: &[u8], target: S) -> Result<S::Ok, S::Error> {
        target.serialize_bytes(bytes)
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(source: D) -> Result<Box<[u8]>, D::Error> {
        <&[u8]>::deserialize(source).map(Box::from)
    }
}
