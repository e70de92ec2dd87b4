//! Digests (hashes) the arguments of a block, so that comparing two revisions of a stack reveals
//! which arguments were edited, even indirectly.
//!
//! ```hcl
//! locals { retention = 30 }
//!
//! resource "aws_cloudwatch_log_group" "app" {
//!   count             = contains(["dev"], var.env) ? 1 : 0  # "prod" was removed from the list
//!   retention_in_days = local.retention                     # was the literal 30
//! }
//! ```
//!
//! A known value is digested by its content, so moving a literal into a local isn't an edit. An
//! unknown value is digested by all the code that computes it, so the edit to `count` is detected
//! even though `var.env` has no value.

mod expressions;
mod references;
mod texts;

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher, Hash};
use std::rc::Rc;

use gantrycd_identity::template::split_path;
use gantrycd_identity::{Address, InstanceKey};
use gantrycd_inputs::config::{Argument, MergedBlock};
use gantrycd_language::eval::Value;
use gantrycd_language::syntax::{Body, NestedBlock};
use rustc_hash::{FxBuildHasher, FxHashMap};

use crate::evaluation::{BlockInstance, Evaluation, EvaluationScope, SourceValue};
use references::Referent;

pub(super) use texts::{WrittenText, has_same_value};

/// The digests of a block's arguments, keyed by argument name or nested block type. Null arguments
/// are omitted.
pub(super) type ArgumentDigests = BTreeMap<Box<str>, u64>;

/// A key that an enclosing expression selects, such as `id` in `local.network.id`. `None`
/// represents an unknown key, which may select any element.
type Selector = Option<InstanceKey>;

/// Edits outside a stack's modules that may have changed an unknown value. Comparing the values
/// wouldn't reveal them.
#[derive(Clone, Default)]
pub struct InputEdits {
    /// The variables whose definition was edited in a variable file or a Terragrunt file.
    pub variables: BTreeSet<Box<str>>,
    /// Whether an edited file may be read by a function such as `templatefile`.
    pub has_data_files: bool,
}

/// Computes the digests for one revision of a stack, and caches those of the definitions it
/// follows.
pub(crate) struct Digester<'a> {
    pub(super) evaluation: Evaluation<'a>,
    /// The previous address of each moved resource, so that a `moved` block doesn't change any
    /// digest.
    pub(super) old_addresses: BTreeMap<Address, Address>,
    /// The edits to the stack's inputs, or `None` when digesting the old revision.
    input_edits: Option<&'a InputEdits>,
    followed: RefCell<FxHashMap<(Referent, Vec<Selector>), u64>>,
    /// Cached digests of whole expressions, keyed by a pointer to the evaluated value. Each entry
    /// keeps its value alive so that the pointer can't be reused.
    shared: RefCell<FxHashMap<*const SourceValue, (Rc<SourceValue>, u64)>>,
    depth: Cell<usize>,
}

/// The context in which an expression is evaluated.
#[derive(Clone, Copy)]
struct Context<'a> {
    scope: EvaluationScope<'a>,
    /// The block whose `for_each` defines `each`.
    block: Option<&'a MergedBlock>,
}

impl<'a> Digester<'a> {
    pub(super) fn new(evaluation: Evaluation<'a>, input_edits: Option<&'a InputEdits>) -> Self {
        Self {
            evaluation: evaluation.with_comparable_holes(),
            old_addresses: BTreeMap::new(),
            input_edits,
            followed: RefCell::default(),
            shared: RefCell::default(),
            depth: Cell::default(),
        }
    }

    /// Digests each argument of a block, except for meta-arguments and those in `ignore_changes`.
    pub(super) fn digest_block(&self, block: &BlockInstance) -> ArgumentDigests {
        let names = block.block.provider_arguments().into_iter();
        names
            .filter_map(|name| self.digest_argument(block, &name).map(|it| (name, it)))
            .collect()
    }

    /// Digests an argument, or the nested blocks of that type. `path` may lead into nested blocks,
    /// as in `metadata.name`. Returns `None` for null, which Terraform treats like an omitted
    /// argument, and for a path that `ignore_changes` covers.
    pub(super) fn digest_argument(&self, block: &BlockInstance, path: &str) -> Option<u64> {
        if block.block.may_ignore_path(path) {
            return None;
        }
        let (name, rest) = split_path(path);
        let value = self.evaluation.argument_without_ignored(block, name);
        if value.is_wholly_known() {
            return digest_nested(&value, rest);
        }
        if let Some(argument) = block.block.attribute(name) {
            return Some(self.digest_written(block, &argument, &[]));
        }
        let nested = [block.block.blocks(name), block.block.dynamic_blocks(name)].concat();
        combine(nested.iter().filter_map(|(file, nested)| {
            let context = Context {
                scope: self.evaluation.scope(block, file),
                block: Some(block.block),
            };
            self.digest_nested_block(context, nested, rest)
        }))
    }

    /// Digests `count`, `for_each` and `enabled`, which determine a block's instances.
    pub(super) fn digest_repetition(&self, block: &BlockInstance) -> Option<u64> {
        let arguments = [
            block.block.attribute("count"),
            block.block.attribute("for_each"),
            block.block.lifecycle("enabled"),
        ];
        combine(
            arguments
                .iter()
                .flatten()
                .map(|it| self.digest_written(block, it, &[])),
        )
    }

    fn digest_written(&self, block: &BlockInstance, argument: &Argument, path: &[Selector]) -> u64 {
        let context = Context {
            scope: self.evaluation.scope(block, argument.file),
            block: Some(block.block),
        };
        self.digest_expression(context, &argument.value, path)
    }

    fn digest_nested_block(
        &self,
        context: Context,
        block: &NestedBlock,
        path: &str,
    ) -> Option<u64> {
        if !block.is_dynamic() {
            return self.digest_body(context, &block.body, path);
        }
        let content =
            self.digest_body(context, &block.body.blocks("content").next()?.body, path)?;
        Some(hash((
            content,
            self.digest_body(context, &block.body, "for_each"),
        )))
    }

    /// Digests the part of a body at a dotted path, or all of it if the path is empty.
    fn digest_body(&self, context: Context, body: &Body, path: &str) -> Option<u64> {
        let (wanted, rest) = split_path(path);
        let is_wanted = |name: &str| path.is_empty() || name == wanted;
        let mut parts = Vec::new();
        for attribute in body.attributes.iter().filter(|it| is_wanted(&it.name.text)) {
            parts.push((
                &*attribute.name.text,
                self.digest_expression(context, &attribute.value, &[]),
            ));
        }
        for block in body
            .blocks
            .iter()
            .filter(|it| is_wanted(it.effective_keyword()))
        {
            let digest = self.digest_nested_block(context, block, rest);
            let labels = block.labels.iter().filter(|_| !block.is_dynamic());
            let labels = labels.map(|it| hash(&*it.text));
            let digest = digest.and_then(|it| combine(labels.chain([it])));
            parts.extend(digest.map(|it| (block.effective_keyword(), it)));
        }
        if !path.is_empty() {
            return combine(parts.into_iter().map(|(_, digest)| digest));
        }
        parts.sort_by_key(|(name, _)| *name);
        Some(hash(parts))
    }
}

pub(super) fn list_differences(old: &ArgumentDigests, new: &ArgumentDigests) -> Vec<Box<str>> {
    let names: BTreeSet<_> = old.keys().chain(new.keys()).collect();
    names
        .into_iter()
        .filter(|name| old.get(*name) != new.get(*name))
        .cloned()
        .collect()
}

pub(super) fn hash(content: impl Hash) -> u64 {
    FxBuildHasher.hash_one(content)
}

/// Combines several digests into one. A single digest is returned unchanged, so it doesn't depend
/// on how deeply its block is nested.
pub(super) fn combine(digests: impl Iterator<Item = u64>) -> Option<u64> {
    digests.reduce(|first, second| hash((1, first, second)))
}

/// Digests the values at a dotted path within nested blocks that are wholly known.
fn digest_nested(value: &Value, path: &str) -> Option<u64> {
    if path.is_empty() {
        return (!value.is_null()).then(|| digest_value(value, &[]));
    }
    let (name, rest) = split_path(path);
    let blocks = value.elements().iter().chain([value]);
    combine(blocks.filter_map(|block| digest_nested(block.entry_value(name)?, rest)))
}

/// Digests the selected part of a value, ignoring locations, marks and collection types.
pub(super) fn digest_value(value: &Value, path: &[Selector]) -> u64 {
    if let [Some(key), rest @ ..] = path {
        return select(value, key).map_or(0, |part| digest_value(part, rest));
    }
    if value.is_primitive() && value.is_known() {
        return hash(&value.data);
    }
    let rest = path.get(1..).unwrap_or_default();
    let entries = value.entries().iter().filter(|it| !it.value.is_null());
    let mut entries: Vec<_> = entries
        .map(|it| (&it.key, digest_value(&it.value, rest)))
        .collect();
    entries.sort_unstable();
    let elements = combine(value.elements().iter().map(|it| digest_value(it, rest)));
    hash((value.is_known(), entries, elements))
}

fn select<'v>(value: &'v Value, key: &InstanceKey) -> Option<&'v Value> {
    match key {
        InstanceKey::Name(name) => value.entry_value(name),
        InstanceKey::Index(index) => value.elements().get(usize::try_from(*index).ok()?),
    }
}
