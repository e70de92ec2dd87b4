//! Decides which objects lose their contents by comparing two revisions of a stack's code. Unlike a
//! plan, this needs no state, and neither the objects' names nor their instances have to be known.
//!
//! ```hcl
//! resource "aws_dynamodb_table" "orders" {
//!   count = var.env == "prod" ? 1 : 0
//!   name  = "sales-${var.env}" # was "orders-${var.env}"
//! }
//! ```
//!
//! Wherever this table exists, the edit replaces it. What we don't know only becomes a
//! [`LossDoubt`]. It takes evidence to clear a loss, such as `count = 0` or a `moved` block.

mod edited_values;
mod missing_moves;
mod protection;
mod removals;
mod replacements;
mod unread_calls;

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use gantrycd_base::versions::Versions;
use gantrycd_identity::{Address, ResourceType};
use gantrycd_inputs::config::BlockRef;
use gantrycd_language::eval::{Location, PartialText};

use super::argument_digests::{Digester, InputEdits};
use super::choices::OTHER_VALUE;
use super::environment_label::EnvironmentLabel;
use super::stack_edits::select_inputs;
use super::stack_version::{Declared, list_resources};
use crate::evaluation::{BlockInstance, Evaluation, InstanceId, ModuleSymbol, Moves};
use crate::model::StackContext;
use crate::predict::{find_removed_block, removed_block_destroys};
pub use edited_values::EditedValue;
use edited_values::list_edited_values;
pub use missing_moves::MissingMove;
use removals::Fate;
pub use replacements::has_recorded_name;
use unread_calls::{CALL, call_at};

/// An object with contents that the edit destroys or replaces.
#[derive(Clone)]
pub struct Loss {
    /// The address in the old revision, without the instance keys that are unknown.
    pub address: Address,
    /// The address in the new revision, after any `moved` blocks.
    pub new_address: Address,
    pub cause: LossCause,
    pub doubts: Vec<LossDoubt>,
    /// The definitions outside the block that the cause depends on, such as locals.
    pub sources: Vec<Location>,
    /// The edits to root variables that are most likely the cause.
    pub edited_values: Vec<EditedValue>,
}

impl Loss {
    /// Whether the address is that of a module call, whose contents are unknown.
    pub fn is_call(&self) -> bool {
        is_call(&self.address)
    }

    /// Whether the resource instance at `address` is, or may be, among what is lost.
    pub fn includes(&self, address: &Address) -> bool {
        let depth = self.address.module.steps().len();
        let steps = address.module.steps();
        match steps.get(depth).filter(|_| self.is_call()) {
            Some((name, key)) => self.address.covers(&Address {
                module: steps[..depth].iter().cloned().collect(),
                name: name.as_str().into(),
                key: key.clone(),
                ..self.address.clone()
            }),
            None => self.address.covers(address),
        }
    }
}

fn is_call(address: &Address) -> bool {
    &*address.resource_type == CALL
}

#[derive(Clone)]
pub enum LossCause {
    /// The block or one of its module calls is gone. Holds the move that would keep the object, if
    /// a new block declares it.
    Undeclared(Option<MissingMove>),
    /// This `removed` block destroys the object.
    Removed(BlockRef),
    /// `count`, `for_each` or `enabled` no longer produces the instance.
    Excluded,
    /// A new value of this argument forces replacement.
    Replaced(&'static str),
}

/// Something that may prevent a [`Loss`].
#[derive(Clone, PartialEq, Eq)]
pub enum LossDoubt {
    /// The loss occurs in these environments, which the code names but nothing shows to exist.
    Environments(Vec<EnvironmentLabel>),
    /// The block may never have had an instance.
    UnknownInstances,
    /// The loss depends on the defaults of these variables, which a pipeline may override.
    Defaults(BTreeSet<Box<str>>),
    /// This argument keeps the object if it has a certain value, and its value is unknown.
    MayBeKept(&'static str),
    /// The plan fails until `prevent_destroy` is removed.
    PreventDestroy,
    /// Only its name or source suggests that the module holds data.
    UnreadModule { can_download: bool },
}

/// How a comparison treats the root variables that only have a default.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Defaults {
    /// Nothing suggests that the stack receives other values.
    Trusted,
    /// The variables are unknown.
    Ignored,
    /// The defaults are used, and each loss says which of them it depends on.
    Assumed,
}

/// Lists the objects whose contents are lost when `stacks.new` is applied after `stacks.old`.
pub fn list_losses(
    stacks: Versions<&StackContext>,
    input_edits: &InputEdits,
    defaults: Defaults,
) -> Vec<Loss> {
    let (Some(old_tree), Some(new_tree)) = (&stacks.old.tree, &stacks.new.tree) else {
        return Vec::new();
    };
    let [old, new] = select_inputs(stacks.old, stacks.new, defaults == Defaults::Ignored);
    let comparison = Comparison {
        before: Digester::new(Evaluation::new(old_tree, &old, stacks.old), None),
        after: Digester::new(
            Evaluation::new(new_tree, &new, stacks.new),
            Some(input_edits),
        ),
        moves: Moves::since(old_tree, new_tree, stacks.new),
        defaults,
        added: OnceCell::new(),
    };
    let stores = list_resources(&comparison.before.evaluation, may_have_content);
    let targets = comparison.find_targets(&stores);
    let losses = (stores.iter().zip(targets))
        .filter_map(|((address, declared), target)| comparison.judge(address, *declared, target?));
    losses.chain(comparison.list_call_losses()).collect()
}

/// Whether a `moved` or `removed` block may keep the object at `address`, which the stack no longer
/// declares.
pub fn may_be_kept(stack: &StackContext, address: &Address) -> bool {
    let removed = find_removed_block(stack, address);
    removed.is_some_and(|it| removed_block_destroys(stack, &it) != Some(true))
        || (stack.tree.as_ref()).is_some_and(|tree| Moves::new(tree, stack).may_move(address))
}

/// Whether destroying an object of this type can be a loss, at least for some of its settings.
pub fn may_have_content(resource_type: &str) -> bool {
    let known = ResourceType::find(resource_type);
    known.has_content() || !known.holds_data_if_ignored.is_empty()
}

struct Comparison<'a> {
    before: Digester<'a>,
    after: Digester<'a>,
    moves: Moves<'a>,
    defaults: Defaults,
    /// The resource instances with contents whose blocks are new.
    added: OnceCell<Vec<Address>>,
}

impl<'a> Comparison<'a> {
    /// Returns the address that each old resource has after the `moved` blocks, or `None` if that
    /// depends on unknown instance keys.
    fn find_targets(&self, resources: &BTreeMap<Address, Declared>) -> Vec<Option<Address>> {
        let moved = self.moves.moved_addresses(resources.keys(), &|_| false);
        let targets = resources.iter().zip(moved);
        let targets = targets.map(|((address, declared), moved)| match moved {
            Some(target) if !declared.is_placeholder => Some(target),
            None if !declared.is_placeholder => Some(address.clone()),
            // A placeholder has no key, so it only seems to be moved by gaining a `count`.
            Some(target) if target.key == address.key => Some(target),
            _ => (!self.moves.may_move(address)).then(|| address.clone()),
        });
        targets.collect()
    }

    fn judge(&self, address: &Address, declared: Declared, target: Address) -> Option<Loss> {
        let (before, after) = (&self.before.evaluation, &self.after.evaluation);
        let old = before.instance_at(address, before.stack.resource(declared.block))?;
        let (cause, new) = match self.find_fate(&old, address, &target)? {
            Fate::Gone(cause) => (cause, after.resource_at(&target)),
            Fate::Declared(new) => {
                let blocks = Versions {
                    old: &old,
                    new: &new,
                };
                let argument = self.find_replacing_argument(&target, blocks, 0)?;
                // `"orders-${var.env}"` may well be `"orders-dev"` for every value that isn't
                // named.
                if has_other_value(before, &old, argument) != has_other_value(after, &new, argument)
                {
                    return None;
                }
                (LossCause::Replaced(argument), Some(new))
            }
        };
        let mut doubts = protection::list_doubts(
            &address.resource_type,
            (before, &old),
            new.as_ref().map(|it| (after, it)),
        )?;
        if declared.is_placeholder {
            doubts.push(LossDoubt::UnknownInstances);
        }
        Some(self.trace_loss(address, target, cause, doubts))
    }

    /// Completes a loss with the variables and locals that its cause depends on.
    fn trace_loss(
        &self,
        address: &Address,
        target: Address,
        cause: LossCause,
        mut doubts: Vec<LossDoubt>,
    ) -> Loss {
        let (old, old_text) = trace(&self.before.evaluation, address, &cause);
        let (new, _) = trace(&self.after.evaluation, &target, &cause);
        if self.defaults == Defaults::Assumed {
            let names = [&old, &new].into_iter().flat_map(list_used_defaults);
            doubts.push(LossDoubt::Defaults(names.collect()));
        }
        let traces = Versions {
            old: &old,
            new: &new,
        };
        let edited_values = list_edited_values(traces, address, &old_text);
        let mut sources = locate_definitions(&new);
        sources.retain(|source| (edited_values.iter()).all(|it| it.location().path != source.path));
        Loss {
            address: address.clone(),
            new_address: target,
            cause,
            doubts,
            sources,
            edited_values,
        }
    }
}

/// Whether an argument contains the stand-in for the values that the code doesn't name.
fn has_other_value(evaluation: &Evaluation, block: &BlockInstance, path: &str) -> bool {
    let value = evaluation.argument_at(block, path);
    let partial = value.to_partial_text();
    let mut texts = value.list_texts().into_iter().chain(partial.texts());
    texts.any(|it| it.to_ascii_lowercase().contains(OTHER_VALUE))
}

/// Iterates over a block instance and the module calls that lead to it, innermost first.
pub(super) fn with_calls<'a>(
    evaluation: &Evaluation<'a>,
    block: &BlockInstance<'a>,
) -> impl Iterator<Item = BlockInstance<'a>> {
    std::iter::successors(Some(block.clone()), |it| {
        evaluation.calling_block(it.module_instance)
    })
}

/// Evaluates nothing but what `cause` depends on, so that the returned evaluation's cache shows
/// which variables and locals those are. Also returns the argument that forces replacement, if any.
fn trace<'a>(
    evaluation: &Evaluation<'a>,
    address: &Address,
    cause: &LossCause,
) -> (Evaluation<'a>, PartialText) {
    let fresh = evaluation.with_inputs(evaluation.inputs);
    // Finding the instance evaluates each `count` and `for_each` on the way.
    let block = if is_call(address) {
        call_at(&fresh, address)
    } else {
        fresh.resource_at(address)
    };
    let text = match (block, cause) {
        (Some(block), LossCause::Replaced(path)) => {
            fresh.argument_at(&block, path).to_partial_text()
        }
        _ => PartialText::from(""),
    };
    (fresh, text)
}

fn list_used_defaults(trace: &Evaluation) -> Vec<Box<str>> {
    let variables = trace.tree.root_module().variables.iter();
    let used = variables.filter(|(name, block)| {
        trace.has_read_variable(name)
            && trace.inputs.needs_confirmation(name)
            && block.attribute("default").is_some()
    });
    used.map(|(name, _)| name.into()).collect()
}

/// Locates the definitions of the variables and locals that `trace` has read.
fn locate_definitions(trace: &Evaluation) -> Vec<Location> {
    let symbols: Vec<_> = trace.symbol_values.borrow().keys().cloned().collect();
    let locations = symbols.iter().filter_map(|(instance, symbol)| {
        if let Some(definition) = trace.find_definition(*instance, symbol) {
            let argument = definition.argument;
            return Some(Location::new(&argument.file.path, argument.value.span));
        }
        let ModuleSymbol::Variable(name) = symbol else {
            return None;
        };
        let passed =
            (trace.inputs.values.get(name.as_str())).filter(|_| *instance == InstanceId::ROOT);
        let module = trace.stack.node_module(trace.module_node(*instance));
        (passed.and_then(|it| it.first_location().cloned()))
            .or_else(|| Some(module.variables.get(name)?.base().header_location()))
    });
    Vec::from_iter(BTreeSet::from_iter(locations))
}
