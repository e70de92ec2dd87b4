//! Finds the `moved` block that would keep an object whose resource has a new address.
//!
//! ```hcl
//! resource "aws_s3_bucket" "audit" { # was `aws_s3_bucket.logs`
//!   bucket = "logs-${var.env}"
//! }
//! ```
//!
//! No state can confirm this name, but the two revisions show that it is the same.

use gantrycd_base::versions::Versions;
use gantrycd_identity::{Address, InstanceKey, ModulePath, ResourceType};

use super::{Comparison, may_have_content, with_calls};
use crate::causes::argument_digests::has_same_value;
use crate::causes::stack_version::list_resources;
use crate::evaluation::{BlockInstance, Repetition};
use crate::moves::Move;

/// The most new resources to compare a deleted one with, which keeps a mass rename from taking
/// quadratic time.
const MAX_CANDIDATES: usize = 50;

/// A `moved` block, whose addresses are relative to the module at `module`.
#[derive(Clone)]
pub struct MissingMove {
    pub module: ModulePath,
    pub block: Move,
}

impl<'a> Comparison<'a> {
    /// Looks for a new resource that declares the same object as `old`, whose block at `address` is
    /// gone.
    pub(super) fn find_missing_move(
        &self,
        old: &BlockInstance<'a>,
        address: &Address,
    ) -> Option<MissingMove> {
        let added = self.added.get_or_init(|| {
            let all = list_resources(&self.after.evaluation, may_have_content).into_keys();
            all.filter(|it| self.before.evaluation.tree.find_resource(it).is_none())
                .collect()
        });
        let of_type = added
            .iter()
            .filter(|it| it.resource_type == address.resource_type);
        of_type.take(MAX_CANDIDATES).find_map(|target| {
            let new = self.after.evaluation.resource_at(target)?;
            let blocks = Versions { old, new: &new };
            (self.is_same_object(target, blocks)).then(|| {
                self.write_move(
                    Versions {
                        old: address,
                        new: target,
                    },
                    blocks,
                )
            })?
        })
    }

    fn is_same_object(&self, target: &Address, blocks: Versions<&BlockInstance<'a>>) -> bool {
        let versions = Versions {
            old: (&self.before, blocks.old),
            new: (&self.after, blocks.new),
        };
        let names = || ResourceType::find(&target.resource_type).used_arguments();
        names().all(|it| has_same_value(versions, it))
            && (names().any(|it| blocks.old.block.attribute(it).is_some())
                || self.before.digest_block(blocks.old) == self.after.digest_block(blocks.new))
            && self.find_replacing_argument(target, blocks, 0).is_none()
    }

    /// Returns `None` if the block would need an instance key that is unknown.
    fn write_move(
        &self,
        addresses: Versions<&Address>,
        blocks: Versions<&BlockInstance<'a>>,
    ) -> Option<MissingMove> {
        let Versions { old, new } = addresses;
        if (&old.module, &old.key) == (&new.module, &new.key)
            && self.before.digest_repetition(blocks.old) == self.after.digest_repetition(blocks.new)
        {
            let labels = addresses.map(|it| format!("{}.{}", it.resource_type, it.name));
            return Some(MissingMove {
                module: old.module.clone(),
                block: Move::new(&labels.old, &labels.new),
            });
        }
        let is_unknown = |it: &BlockInstance| matches!(it.repetition, Repetition::Unknown);
        let mut calls = with_calls(&self.after.evaluation, blocks.new).skip(1);
        if with_calls(&self.before.evaluation, blocks.old).any(|it| is_unknown(&it))
            || calls.any(|it| is_unknown(&it))
        {
            return None;
        }
        let mut to = new.clone();
        if is_unknown(blocks.new) {
            // The name is the same for every index, so `count` can only be a switch.
            blocks.new.block.attribute("count")?;
            to.key = Some(InstanceKey::Index(0));
        }
        Some(MissingMove {
            module: ModulePath::default(),
            block: Move::new(old, &to),
        })
    }
}
