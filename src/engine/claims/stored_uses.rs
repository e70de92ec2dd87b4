//! The serialised form of the objects that a stack uses. Its rows share types, names and modules,
//! also after they were read again.

use arcstr::ArcStr;
use rustc_hash::FxHashMap;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::identity::{Address, InstanceKey, Mode, ModulePath, Realm};
use crate::inputs::project::RowId;

use super::Timing;
use super::facts::{ObjectUse, UseRole};

#[derive(Serialize, Deserialize)]
struct StoredUses {
    texts: Vec<ArcStr>,
    uses: Vec<StoredUse>,
}

#[derive(Serialize, Deserialize)]
struct StoredUse {
    row: RowId,
    /// `None` if the previous use has the same.
    module: Option<ModulePath>,
    mode: Mode,
    /// This and the name are positions in [`StoredUses::texts`].
    resource_type: u32,
    name: u32,
    key: Option<InstanceKey>,
    id: ArcStr,
    realm: Option<Realm>,
    timing: Timing,
    role: UseRole,
}

pub(super) fn serialize<S: Serializer>(uses: &[ObjectUse], target: S) -> Result<S::Ok, S::Error> {
    let (mut texts, mut positions) = (Vec::new(), FxHashMap::default());
    let mut add_text = |text: &ArcStr| {
        *positions.entry(text.clone()).or_insert_with(|| {
            texts.push(text.clone());
            texts.len() as u32 - 1
        })
    };
    let mut previous = None;
    let uses = uses.iter().map(|used| {
        let Address { module, .. } = &used.address;
        StoredUse {
            row: used.row,
            module: (previous.replace(module) != Some(module)).then(|| module.clone()),
            mode: used.address.mode,
            resource_type: add_text(&used.address.resource_type),
            name: add_text(&used.address.name),
            key: used.address.key.clone(),
            id: used.id.clone(),
            realm: used.realm.clone(),
            timing: used.timing,
            role: used.role.clone(),
        }
    });
    let uses = uses.collect();
    StoredUses { texts, uses }.serialize(target)
}

pub(super) fn deserialize<'de, D: Deserializer<'de>>(
    source: D,
) -> Result<Box<[ObjectUse]>, D::Error> {
    let StoredUses { texts, uses } = StoredUses::deserialize(source)?;
    let text = |position: u32| {
        let text = texts.get(position as usize).cloned();
        text.ok_or_else(|| D::Error::custom("a text is missing"))
    };
    let mut module = ModulePath::default();
    let mut objects = Vec::with_capacity(uses.len());
    for stored in uses {
        module = stored.module.unwrap_or(module);
        objects.push(ObjectUse {
            row: stored.row,
            address: Address {
                module: module.clone(),
                mode: stored.mode,
                resource_type: text(stored.resource_type)?,
                name: text(stored.name)?,
                key: stored.key,
            },
            id: stored.id,
            realm: stored.realm,
            timing: stored.timing,
            role: stored.role,
        });
    }
    Ok(objects.into())
}
