//! Names the holes that unknown values leave in a string.
//!
//! ```hcl
//! locals { prefix = "${var.env}-shop" }
//! resource "aws_iam_role" "ci" { name = "${local.prefix}-${random_id.suffix.hex}" }
//! ```
//!
//! The role's name evaluates to `<var.env>-shop-<random_id.suffix.hex>`. The first hole is an input,
//! so it can be compared with `var.env` in another stack. The second only means something in this
//! stack.

use std::hash::{Hash as _, Hasher as _};
use std::iter::successors;

use gantrycd_language::eval::{HoleKind, PartialText};
use gantrycd_language::syntax::{Expression, ExpressionKind};
use rustc_hash::FxHasher;
use smallvec::SmallVec;

use super::{BlockInstance, Evaluation, EvaluationScope, InstanceId, Repetition};

impl Evaluation<'_> {
    /// Makes this evaluation name the holes that aren't inputs, so that they can be compared with those
    /// of another revision. Nothing may have been evaluated yet.
    pub(crate) fn with_comparable_holes(self) -> Self {
        Self {
            compares_holes: true,
            ..self
        }
    }

    /// Returns an argument as a string with holes, or `None` if the block doesn't set it. A value that
    /// may be null is a single hole.
    pub(crate) fn argument_text(
        &self,
        instance: &BlockInstance,
        name: &str,
    ) -> Option<PartialText> {
        let is_set = instance.block.attribute(name).is_some();
        is_set.then(|| self.argument(instance, name).to_partial_text())
    }
}

/// Spells the hole for an expression whose value is unknown, or `is_secret`.
pub(super) fn name_hole(
    scope: &EvaluationScope,
    expression: &Expression,
    is_secret: bool,
) -> Option<String> {
    let (evaluation, source) = (scope.evaluation, scope.file.source());
    let is_input = match split_reference(expression)[..] {
        ["var", ..] => scope.instance == InstanceId::ROOT,
        ["terraform" | "tofu", "workspace"] => true,
        _ => false,
    };
    if is_input && !is_secret {
        return Some(HoleKind::Input.hole(source.slice(expression.span)));
    }
    // Naming every other hole would slow down each check, so that is left to those who read the names.
    if evaluation.is_inspection {
        let reference = find_reference(expression);
        let name = reference.map_or("", |it| source.slice(it.span));
        return Some(match reference {
            Some(it) if it.span == expression.span => HoleKind::Other.hole(name),
            _ => HoleKind::Other.distinct_hole(name, expression.span),
        });
    }
    evaluation.compares_holes.then(|| {
        let place = (
            hash_calls(evaluation, scope.instance),
            source.slice(expression.span),
        );
        HoleKind::Other.distinct_hole("", place)
    })
}

/// Hashes the path of a module instance, which unlike its ID is the same in every revision.
fn hash_calls(evaluation: &Evaluation, instance: InstanceId) -> u64 {
    let mut calls = FxHasher::default();
    let instances = evaluation.instances.borrow();
    for called in successors(Some(&instances[instance]), |it| {
        Some(&instances[it.parent?])
    }) {
        if let Some((_, call)) = &evaluation.tree.nodes()[called.module_node].caller {
            call.base().block().label().hash(&mut calls);
        }
        if let Repetition::Keyed(key, _) = &called.repetition {
            key.hash(&mut calls);
        }
    }
    calls.finish()
}

/// Returns the first chain such as `var.names[0]` or `aws_vpc.main.id` in an expression.
fn find_reference(expression: &Expression) -> Option<&Expression> {
    let chain = successors(Some(expression), |it| match &it.kind {
        ExpressionKind::Attribute(source, _) | ExpressionKind::Index(source, _) => Some(source),
        _ => None,
    });
    if chain.last()?.variable().is_some() {
        return Some(expression);
    }
    expression.children().into_iter().find_map(find_reference)
}

/// Splits `a.b.c` into its names. Any other kind of expression has none.
pub(crate) fn split_reference(mut expression: &Expression) -> SmallVec<&str, 4> {
    let mut names = SmallVec::new();
    while let ExpressionKind::Attribute(source, name) = &expression.kind {
        names.push(&*name.text);
        expression = source;
    }
    match expression.variable() {
        Some(root) => names.push(root),
        None => names.clear(),
    }
    names.reverse();
    names
}
