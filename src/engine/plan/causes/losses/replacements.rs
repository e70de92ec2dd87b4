//! Finds the argument whose new value certainly forces replacement, by comparing a block's two
//! revisions.
//!
//! ```hcl
//! resource "aws_db_instance" "orders" {
//!   storage_encrypted = true                 # was false: a known value changes
//!   db_name           = "sales_${var.env}"   # was "orders_${var.env}": its known text changes
//!   kms_key_id        = aws_kms_key.new.arn  # was `aws_kms_key.old.arn`: it is another object
//! }
//! ```
//!
//! Swapping one unknown value for another proves nothing, because the two may be equal.

use gantrycd_base::versions::Versions;
use gantrycd_identity::mention::ID_ATTRIBUTES;
use gantrycd_identity::naming::is_name_argument;
use gantrycd_identity::replacement::{
    ArgumentChange, ArgumentTrait, ComparedArgument, ReplacementTable,
};
use gantrycd_identity::{
    Address, InstanceKey, Mode, PlacementPart, ProviderRules, ResourceType, StateRow,
};
use gantrycd_language::eval::{PartialText, has_holes};

use super::{Comparison, Loss, LossCause};
use crate::causes::argument_digests::{Digester, WrittenText};
use crate::evaluation::{BlockInstance, Evaluation, PlannedObject};
use crate::model::{StackContext, TRIGGER};

/// How many replaced objects to follow from one argument, which also ends a cycle among them.
const MAX_CASCADE: usize = 4;

type Blocks<'b, 'a> = Versions<&'b BlockInstance<'a>>;

impl<'a> Comparison<'a> {
    /// Returns the first argument that forces replacement of the resource that is now at `address`.
    /// `depth` is the number of references that have led to it.
    pub(super) fn find_replacing_argument(
        &self,
        address: &Address,
        blocks: Blocks<'_, 'a>,
        depth: usize,
    ) -> Option<&'static str> {
        let after = &self.after.evaluation;
        let resource_type = &*address.resource_type;
        // A fork may not behave as our table says.
        if ReplacementTable::for_type(resource_type).is_some()
            && after.find_provider_rules(blocks.new) == Some(false)
        {
            return None;
        }
        let arguments: Vec<_> = after.stack.list_compared_arguments(address).collect();
        let by_table = arguments.iter().find(|argument| {
            !argument.has(ArgumentTrait::Updates)
                && (self.changes(resource_type, argument, &arguments, blocks)
                    || argument.is_replaced_by_unknown(&[])
                        && is_compared(blocks, argument.path)
                        && self.refers_to_other_object(blocks, argument.path, depth))
        });
        // Not every provider has a table, but a name in the ID forces replacement in all of them.
        let by_id = || {
            let mut names = ResourceType::find(resource_type).replacing_names();
            names.find(|path| {
                is_name(resource_type, path)
                    && arguments.iter().all(|it| it.path != *path)
                    && self.is_edited(blocks, path)
                    && self.has_other_text(resource_type, blocks, path)
            })
        };
        (by_table.map(|it| it.path).or_else(by_id))
            .or_else(|| self.find_other_placement(resource_type, blocks))
            .or_else(|| self.is_triggered(blocks.new, depth).then_some(TRIGGER))
    }

    /// Whether `argument` certainly has a new value. `all` holds the type's other arguments.
    fn changes(
        &self,
        resource_type: &str,
        argument: &ComparedArgument,
        all: &[&ComparedArgument],
        blocks: Blocks,
    ) -> bool {
        self.is_edited(blocks, argument.path)
            && (self.has_other_value(argument, all, blocks)
                || !argument.has(ArgumentTrait::May)
                    && self.has_other_text(resource_type, blocks, argument.path))
    }

    fn is_edited(&self, blocks: Blocks, path: &str) -> bool {
        is_compared(blocks, path)
            && self.before.digest_argument(blocks.old, path)
                != self.after.digest_argument(blocks.new, path)
    }

    /// Whether the known values of `argument` change in a way that forces replacement.
    fn has_other_value(
        &self,
        argument: &ComparedArgument,
        all: &[&ComparedArgument],
        blocks: Blocks,
    ) -> bool {
        let read = |argument: &ComparedArgument| {
            let old = self.before.evaluation.read_argument(blocks.old, argument);
            let new = self.after.evaluation.read_argument(blocks.new, argument);
            (argument.predict_applied(old.configured), new.configured)
        };
        let (old, new) = read(argument);
        // An argument that comes or goes along with a retired one may be the same under a new name.
        let drops_retired = || {
            all.iter().any(|other| {
                let (old, new) = read(other);
                other.is_retired_from(&old.digests, &new)
            })
        };
        argument.compare(&old, &new) == ArgumentChange::Replaces
            && (argument.is_set_in_both(&old.digests, &new) || !drops_retired())
    }

    /// Whether a partly unknown string changes, whichever values its unknown parts have.
    fn has_other_text(&self, resource_type: &str, blocks: Blocks, path: &str) -> bool {
        let (Some(old), Some(new)) = (
            spell(&self.before, blocks.old, path),
            spell(&self.after, blocks.new, path),
        ) else {
            return false;
        };
        let Versions { old, new } = WrittenText::align(Versions { old, new }, &self.after);
        if is_name(resource_type, path) {
            let [old, new] = [old, new].map(|it| PartialText::from(it.trim_start_matches('/')));
            return old.certainly_differs(&new);
        }
        // A reference to another object may be its name, or a longer ID that ends with it. Known
        // values have more such spellings, so they are left to the table.
        let [old_end, new_end] =
            [&old, &new].map(|it| PartialText::from(it.rsplit(['/', ':']).next().unwrap_or(it)));
        (has_holes(&old) || has_holes(&new)) && old_end.certainly_differs(&new_end)
    }

    /// Finds an argument such as `region` that moves the object away from where its provider put it.
    fn find_other_placement(&self, resource_type: &str, blocks: Blocks) -> Option<&'static str> {
        let behavior = ProviderRules::for_type(resource_type).behavior;
        PlacementPart::ALL.into_iter().find_map(|part| {
            let name = behavior.placement_argument(part)?;
            let before = &self.before.evaluation;
            if !self.is_edited(blocks, name) || !before.argument(blocks.old, name).is_null() {
                return None;
            }
            let old = before.object(blocks.old.clone()).placement(part)?;
            let new = self
                .after
                .evaluation
                .argument(blocks.new, name)
                .to_visible_text()?;
            let is_comparable = ![&old, &new]
                .iter()
                .any(|it| has_holes(it) || it.contains('/'));
            (is_comparable && !new.is_empty() && old != new).then_some(name)
        })
    }

    /// Whether an argument is the ID of another resource than before, or of one that is replaced.
    fn refers_to_other_object(&self, blocks: Blocks, path: &str, depth: usize) -> bool {
        let (before, after) = (&self.before.evaluation, &self.after.evaluation);
        let Some(new) = find_id_source(after, blocks.new, path) else {
            return false;
        };
        let Some(old) = find_id_source(before, blocks.old, path) else {
            return false;
        };
        if old == new {
            return self.is_changed(&new, Change::Replacement, depth);
        }
        // The same object may just have a new address.
        (&old.name, &old.module) != (&new.name, &new.module)
            && old.resource_type == new.resource_type
            && !self.moves.may_move(&old)
            && after.stack.imports_of(&new).is_empty()
    }

    /// Whether `replace_triggered_by` refers to something that certainly changes.
    fn is_triggered(&self, block: &BlockInstance<'a>, depth: usize) -> bool {
        let triggers = self.after.evaluation.find_triggers(block);
        triggers.into_iter().flatten().any(|trigger| {
            let needed = match &trigger.path[..] {
                [] => Change::Any,
                [InstanceKey::Name(name)] if *name == "output" => Change::Any,
                [InstanceKey::Name(name)] if ID_ATTRIBUTES.contains(&&**name) => {
                    Change::Replacement
                }
                _ => return false,
            };
            self.is_changed(&trigger.address, needed, depth)
        })
    }

    /// Whether the resource at `address`, which another one refers to, undergoes the `needed` change.
    fn is_changed(&self, address: &Address, needed: Change, depth: usize) -> bool {
        let (before, after) = (&self.before.evaluation, &self.after.evaluation);
        let Some((old, new)) = before.resource_at(address).zip(after.resource_at(address)) else {
            return false;
        };
        let blocks = Versions {
            old: &old,
            new: &new,
        };
        let is_updated = || {
            let all: Vec<_> = after.stack.list_compared_arguments(address).collect();
            (all.iter()).any(|it| self.changes(&address.resource_type, it, &all, blocks))
        };
        needed == Change::Any && is_updated()
            || depth < MAX_CASCADE
                && self
                    .find_replacing_argument(address, blocks, depth + 1)
                    .is_some()
    }
}

/// Whether `loss` is caused by a new name, and `stack` configures the name that `record` has.
pub fn has_recorded_name(stack: &StackContext, loss: &Loss, record: &StateRow) -> bool {
    let (LossCause::Replaced(path), Some(tree)) = (&loss.cause, &stack.tree) else {
        return false;
    };
    let evaluation = Evaluation::new(tree, &stack.input_variables, stack);
    let resource = evaluation.resource_at(&record.address);
    is_name(&record.address.resource_type, path)
        && resource.is_some_and(|resource| {
            let mut arguments = evaluation.compare_arguments(&resource, record);
            arguments.any(|it| it.path == *path && it.is_confirmed)
        })
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Change {
    Any,
    Replacement,
}

fn is_compared(blocks: Blocks, path: &str) -> bool {
    !blocks.old.block.may_ignore_part_of(path) && !blocks.new.block.may_ignore_part_of(path)
}

fn is_name(resource_type: &str, path: &str) -> bool {
    is_name_argument(resource_type, path.rsplit('.').next().unwrap_or(path))
}

/// Spells out a string. A name that the provider generates from an argument such as `name_prefix`
/// ends with a hole.
fn spell(digester: &Digester, block: &BlockInstance, path: &str) -> Option<WrittenText> {
    let generated =
        || Some(WrittenText::new(digester, block, &format!("{path}_prefix"))?.with_suffix());
    WrittenText::new(digester, block, path).or_else(generated)
}

/// Returns the managed resource whose ID is the whole value of an argument.
fn find_id_source(evaluation: &Evaluation, block: &BlockInstance, path: &str) -> Option<Address> {
    let sources = evaluation.find_sources(block, path);
    let [source] = &sources.attributes[..] else {
        return None;
    };
    let is_id =
        matches!(&source.path[..], [InstanceKey::Name(it)] if ID_ATTRIBUTES.contains(&&**it));
    let is_whole = !sources.is_transformed && !sources.has_other_source && !sources.is_truncated;
    (is_id && is_whole && source.address.mode == Mode::Managed).then(|| source.address.clone())
}
