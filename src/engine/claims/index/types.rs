//! Finds the stacks that have resources or data sources of a type, without evaluating any of them.
//!
//! A block is also listed under the type that its lookup finds, or that it is found as: `data
//! "aws_subnets"` uses `aws_subnet`, and `aws_default_vpc` provides `aws_vpc`.

use std::collections::BTreeSet;

use gantrycd_identity::Mode;
use gantrycd_identity::search::SearchType;
use gantrycd_inputs::project::StackId;
use gantrycd_plan::Stack;
use rustc_hash::FxHashSet;

use crate::index::ClaimIndex;
use crate::index::keys::{KeyKind, hash_key};

/// The type that a stack with a saved plan provides, because the plan can contain resources whose
/// blocks we haven't read.
const ANY_TYPE: &str = "";

/// The sorted keys of a stack's types, each with whether data sources have it.
pub(crate) type TypeKeys = Box<[(u64, bool)]>;

/// Lists the types of a stack's blocks, and of the resources in its state.
pub(crate) fn list_types(stack: &Stack) -> TypeKeys {
    let modules = stack.tree.iter().flat_map(|tree| tree.distinct_modules());
    let blocks = modules.flat_map(|module| module.resources());
    let written = blocks.filter_map(|it| it.base().resource());
    let recorded = stack.records().map(|it| &it.row.address);
    let recorded = recorded.filter(|it| it.mode == Mode::Managed);
    let planned = stack.plan.as_ref().map(|_| (Mode::Managed, ANY_TYPE));
    to_type_keys(
        (written.map(|(mode, name, _)| (mode, name)))
            .chain(recorded.map(|it| (it.mode, &*it.resource_type)))
            .chain(planned),
    )
}

pub(crate) fn to_type_keys<'a>(types: impl Iterator<Item = (Mode, &'a str)>) -> TypeKeys {
    let mut keys = BTreeSet::new();
    for (mode, name) in FxHashSet::from_iter(types) {
        let names = SearchType::find(name)
            .map(|it| it.finds)
            .into_iter()
            .chain([name]);
        keys.extend(names.map(|it| (hash_key(it), mode == Mode::Data)));
    }
    keys.into_iter().collect()
}

/// Lists the stacks that may manage objects of a type, in order.
pub fn stacks_providing(claims: &ClaimIndex, resource_type: &str) -> BTreeSet<StackId> {
    let table = &claims.keys[KeyKind::Type];
    let entries = [resource_type, ANY_TYPE].map(|it| table.providers(hash_key(it)));
    entries.into_iter().flatten().map(|it| it.stack).collect()
}

/// Lists the stacks with a data source for objects of a type, in order.
pub fn stacks_using(claims: &ClaimIndex, resource_type: &str) -> BTreeSet<StackId> {
    let entries = claims.keys[KeyKind::Type].users(hash_key(resource_type));
    entries.iter().map(|it| it.stack).collect()
}
