//! Digests the arguments of a block, so that two revisions of a stack can be compared.
//!
//! ```hcl
//! locals { retention = 30 }
//!
//! resource "aws_cloudwatch_log_group" "app" {
//!   retention_in_days = local.retention  # It was 30.
//! }
//! ```
//!
//! A digest stands for the value, and not for its spelling: a literal that moves into a local keeps
//! it.

use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};

use gantrycd_identity::{Address, Mode};
use gantrycd_language::eval::Value;
use rustc_hash::FxHasher;

use crate::evaluation::{BlockInstance, Evaluation};

/// A policy document can include another one. Deeper data sources count only by their address.
const MAX_DEPTH: usize = 3;

/// The digests of a block, by the name of the argument or of the nested blocks. A null argument has
/// none.
pub(super) type ArgumentDigests = BTreeMap<Box<str>, u64>;

pub(super) struct Digester<'a> {
    pub(super) evaluation: Evaluation<'a>,
    /// The recorded address of each moved resource, so that a `moved` block changes no digest.
    pub(super) old_addresses: BTreeMap<&'a Address, &'a Address>,
}

impl<'a> Digester<'a> {
    /// Digests each argument of a block, except those in `ignore_changes`. `depth` is the number of
    /// data sources on the way to the block.
    pub(super) fn digest_block(&self, block: &BlockInstance<'a>, depth: usize) -> ArgumentDigests {
        let mut digests = ArgumentDigests::new();
        for name in block.block.provider_arguments() {
            if !block.block.may_ignore_path(&name)
                && let Some(digest) = self.digest_argument(block, &name, depth)
            {
                digests.insert(name, digest);
            }
        }
        digests
    }

    /// Digests the value of an argument, and the sources of its unknown parts. Returns `None` for
    /// null, which Terraform treats like a missing argument.
    pub(super) fn digest_argument(
        &self,
        block: &BlockInstance<'a>,
        name: &str,
        depth: usize,
    ) -> Option<u64> {
        let evaluation = &self.evaluation;
        let value = evaluation.argument_or_blocks(block, name);
        let mut hasher = FxHasher::default();
        if value.is_null() {
            return None;
        }
        hash_value(&value, &mut hasher);
        if value.is_wholly_known() {
            return Some(hasher.finish());
        }
        let sources = evaluation.find_sources(block, name);
        sources.transforming_code.hash(&mut hasher);
        for part in &sources.known {
            part.answers
                .get_or_init(|| ValueDigest::new(&part.value))
                .hash(&mut hasher);
        }
        for source in &sources.attributes {
            source.path.hash(&mut hasher);
            let is_followed = source.address.mode == Mode::Data && depth < MAX_DEPTH;
            match evaluation.resource_at(&source.address) {
                Some(data) if is_followed => self.digest_block(&data, depth + 1).hash(&mut hasher),
                _ => {
                    let old = self.old_addresses.get(&source.address).copied();
                    old.unwrap_or(&source.address).hash(&mut hasher);
                }
            }
        }
        Some(hasher.finish())
    }
}

#[derive(Hash)]
struct ValueDigest(u64);

impl ValueDigest {
    fn new(value: &Value) -> Self {
        let mut hasher = FxHasher::default();
        hash_value(value, &mut hasher);
        Self(hasher.finish())
    }
}

/// Hashes the content of a value. It leaves out locations and marks, and whether a collection was
/// converted.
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
