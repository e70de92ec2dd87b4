//! The objects that one stack uses. The index joins their hashes, and unpacks only the rows that
//! meet another one.
//!
//! For example, the ARN and the address of a bucket can stay bytes while no other resource or data
//! source has that bucket. A row is one resource instance.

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

/// The object uses of one stack as bytes, sorted by row. A row has two uses if the next apply
/// changes its identity.
#[derive(Serialize, Deserialize)]
pub(crate) struct PackedUses {
    keys: Box<[UseKey]>,
    /// Each realm once.
    realms: Box<[Option<Realm>]>,
    /// The same without the realms that only readers have.
    managed_realms: Box<[Option<Realm>]>,
    /// The id, the address and the role of each use.
    #[serde(with = "as_bytes")]
    bytes: Box<[u8]>,
    /// All uses of a row, at the position of the first one.
    #[serde(skip)]
    unpacked: LazyList<Box<[ObjectUse]>>,
}

/// The part of a use that is never packed.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct UseKey {
    /// See [`object_hash`].
    #[serde(with = "postcard::fixint::le")]
    pub(crate) hash: u64,
    pub(crate) row: RowId,
    pub(crate) timing: Timing,
    pub(crate) is_reader: bool,
    pub(crate) removes_object: bool,
    /// Whether a search or an import can name the object without its full id.
    pub(crate) is_found_by_id: bool,
    /// A position in [`PackedUses::realms`].
    realm: u32,
    /// Its bytes.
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
            bytes = postcard::to_extend(&(&used.id, &used.address, &used.role), bytes)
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
            // Shrinking the vector may leave it in its larger allocation.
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

    /// Does not keep the result.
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

    /// Does not keep the results.
    pub(crate) fn unpack_all(&self) -> impl Iterator<Item = ObjectUse> {
        self.keys.iter().map(|key| self.unpack(key))
    }

    /// They stay unpacked.
    pub(crate) fn of_row(&self, row: RowId) -> &[ObjectUse] {
        let positions = self.positions_of(row);
        if positions.is_empty() {
            return &[];
        }
        let keys = self.keys[positions.clone()].iter();
        let unpack = || keys.map(|key| self.unpack(key)).collect();
        self.unpacked.get(positions.start, unpack).as_ref()
    }

    /// The uses with some keys. They stay unpacked.
    pub(crate) fn select(
        &self,
        is_wanted: impl Fn(&UseKey) -> bool,
    ) -> impl Iterator<Item = &ObjectUse> {
        let wanted = (self.keys.iter().enumerate()).filter(move |(_, key)| is_wanted(key));
        wanted.map(|(position, key)| {
            &self.of_row(key.row)[position - self.positions_of(key.row).start]
        })
    }

    /// Whether a row has equal uses in another version of the stack.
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

/// Serializes a slice of bytes at once. Serde would otherwise visit each byte.
mod as_bytes {
    use serde::{Deserialize as _, Deserializer, Serializer};

    pub(crate) fn serialize<S: Serializer>(bytes: &[u8], target: S) -> Result<S::Ok, S::Error> {
        target.serialize_bytes(bytes)
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(source: D) -> Result<Box<[u8]>, D::Error> {
        <&[u8]>::deserialize(source).map(Box::from)
    }
}
