//! Digests the arguments of a block, so that two revisions of a stack can be compared.
//!
//! A digest stands for the value, and not for its spelling: a literal that moves into a local keeps it.

use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};

use rustc_hash::FxHasher;

use crate::engine::plan::evaluation::{BlockInstance, Evaluation};
use crate::identity::Mode;
use crate::language::eval::Value;

/// A policy document can include another one. Deeper data sources count only by their address.
const MAX_DEPTH: usize = 3;

/// By the name of the argument or of the nested blocks. A null argument has none.
pub(super) type ArgumentDigests = BTreeMap<Box<str>, u64>;

pub(super) fn digest_arguments(
    evaluation: &Evaluation,
    resource: &BlockInstance,
) -> ArgumentDigests {
    digest_block(evaluation, resource, 0)
}

fn digest_block(evaluation: &Evaluation, block: &BlockInstance, depth: usize) -> ArgumentDigests {
    let mut digests = ArgumentDigests::new();
    for name in block.block.provider_arguments() {
        if !block.block.may_ignore_path(&name)
            && let Some(digest) = digest_argument(evaluation, block, &name, depth)
        {
            digests.insert(name, digest);
        }
    }
    digests
}

/// `None` for null, which Terraform treats like a missing argument.
pub(super) fn digest_argument(
    evaluation: &Evaluation,
    block: &BlockInstance,
    name: &str,
    depth: usize,
) -> Option<u64> {
    let (value, mut hasher) = (
        evaluation.argument_or_blocks(block, name),
        FxHasher::default(),
    );
    if value.is_null() {
        return None;
    }
    hash_value(&value, &mut hasher);
    if value.is_wholly_known() {
        return Some(hasher.finish());
    }
    let sources = evaluation.find_sources(block, name);
    sources.transforming_code.hash(&mut hasher);
    sources
        .known
        .iter()
        .for_each(|part| hash_value(part, &mut hasher));
    for source in &sources.attributes {
        source.path.hash(&mut hasher);
        let is_followed = source.address.mode == Mode::Data && depth < MAX_DEPTH;
        match evaluation.resource_at(&source.address) {
            Some(data) if is_followed => {
                digest_block(evaluation, &data, depth + 1).hash(&mut hasher)
            }
            _ => source.address.hash(&mut hasher),
        }
    }
    Some(hasher.finish())
}

/// Leaves out locations and marks, and whether a collection was converted.
fn hash_value(value: &Value, hasher: &mut FxHasher) {
    if value.is_primitive() && value.is_known() {
        return value.data.hash(hasher);
    }
    value.is_known().hash(hasher);
    for entry in value
        .entries()
        .iter()
        .filter(|entry| !entry.value.is_null())
    {
        entry.key.hash(hasher);
        hash_value(&entry.value, hasher);
    }
    value.elements().len().hash(hasher);
    value
        .elements()
        .iter()
        .for_each(|element| hash_value(element, hasher));
}
