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

use gantrycd_identity::Mode;
use gantrycd_language::eval::{HoleKind, PartialText};
use gantrycd_language::syntax::{Expression, ExpressionKind};
use rustc_hash::FxHasher;
use smallvec::SmallVec;

use super::{BlockInstance, Evaluation, EvaluationScope, InstanceId, Repetition};

impl Evaluation<'_> {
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
) -> String {
    let (evaluation, source) = (scope.evaluation, scope.file.source());
    let text = source.slice(expression.span);
    let module = evaluation
        .stack
        .node_module(evaluation.module_node(scope.instance));
    let kind = match split_path(expression)[..] {
        _ if is_secret => HoleKind::Other,
        ["var", ..] if scope.instance == InstanceId::ROOT => return HoleKind::Input.hole(text),
        ["terraform" | "tofu", "workspace"] => return HoleKind::Input.hole(text),
        // Without arguments, no edit can make a data source find something else.
        ["data", data_type, name, ..]
            if (module.resource(Mode::Data, data_type, name))
                .is_some_and(|it| it.provider_arguments().is_empty()) =>
        {
            HoleKind::Attribute
        }
        [resource_type, name, ..]
            if module
                .resource(Mode::Managed, resource_type, name)
                .is_some() =>
        {
            HoleKind::Attribute
        }
        _ => HoleKind::Other,
    };
    let mut calls = FxHasher::default();
    let instances = evaluation.instances.borrow();
    for called in successors(Some(&instances[scope.instance]), |it| {
        Some(&instances[it.parent?])
    }) {
        if let Some((_, call)) = &evaluation.tree.nodes()[called.module_node].caller {
            call.base().block().label().hash(&mut calls);
        }
        if let Repetition::Keyed(key, _) = &called.repetition {
            key.hash(&mut calls);
        }
    }
    // Only an inspection shows these names, and they are slow to spell.
    let reference = evaluation
        .is_inspection
        .then(|| find_reference(expression))
        .flatten();
    let name = reference.map_or("", |it| source.slice(it.span));
    kind.distinct_hole(name, (calls.finish(), text))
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
fn split_path(mut expression: &Expression) -> SmallVec<&str, 4> {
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
