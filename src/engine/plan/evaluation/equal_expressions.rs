//! Finds arguments whose values are unknown but certainly equal within a module instance, because
//! they are written identically. This reveals duplicates even if a variable has no value.
//!
//! ```hcl
//! variable "bucket" {}
//! resource "aws_s3_bucket" "logs" { bucket = var.bucket }
//! resource "aws_s3_bucket" "copy" { bucket = var.bucket }
//! ```
//!
//! Both blocks create the same bucket, whatever the variable's value is. Identical code doesn't
//! prove that if it contains something like `each.key` or `uuid()`.

use gantrycd_language::syntax::{Expression, ExpressionKind};

use super::definitions::named_symbol;
use super::{BlockInstance, Evaluation, InstanceId, ModuleSymbol};

/// Functions that may return a different result on each call. The template functions are included
/// because a template can call the others.
const IMPURE_FUNCTIONS: [&str; 5] = [
    "bcrypt",
    "templatefile",
    "templatestring",
    "timestamp",
    "uuid",
];

/// The maximum number of variables and locals to follow. A longer chain may be a cycle, and is
/// treated as possibly null.
const MAX_STEPS: usize = 16;

impl Evaluation<'_> {
    /// Returns an argument's source text if that text evaluates to the same value in every block of
    /// the module instance.
    ///
    /// The value must not be null, because the provider would then generate a different name for
    /// each resource.
    pub(crate) fn invariant_argument_source<'b>(
        &self,
        resource: &BlockInstance<'b>,
        name: &str,
    ) -> Option<&'b str> {
        let argument = resource.block.attribute(name)?;
        let is_constant = resource.block.is_complete()
            && is_same_in_all_blocks(&argument.value)
            && (self.is_set(resource.module_instance, &argument.value, MAX_STEPS)
                || self.argument_text(resource, name)?.has_text());
        is_constant.then(|| argument.file.source().slice(argument.value.span))
    }

    /// Whether an expression is a plain reference that can be assumed not to be null, judging by
    /// the definitions and defaults that it leads to.
    fn is_set(&self, instance: InstanceId, expression: &Expression, steps: usize) -> bool {
        let Some(symbol) = named_symbol(expression) else {
            return match &expression.kind {
                ExpressionKind::Attribute(source, _) | ExpressionKind::Index(source, _) => {
                    named_symbol(source).is_none() && self.is_set(instance, source, steps)
                }
                ExpressionKind::Variable(root) => !matches!(&**root, "each" | "var" | "local"),
                _ => false,
            };
        };
        if let (InstanceId::ROOT, ModuleSymbol::Variable(name)) = (instance, &symbol) {
            return self
                .tree
                .root_module()
                .variables
                .get(name)
                .is_some_and(|variable| {
                    let default = variable.attribute("default");
                    default
                        .is_none_or(|it| it.value.literal().is_some_and(|(it, _)| !it.is_empty()))
                });
        }
        self.find_definition(instance, &symbol)
            .is_some_and(|it| steps > 0 && self.is_set(it.instance, &it.argument.value, steps - 1))
    }
}

fn is_same_in_all_blocks(expression: &Expression) -> bool {
    let mut pending = vec![expression];
    while let Some(part) = pending.pop() {
        let differs = match &part.kind {
            ExpressionKind::Variable(name) => matches!(&**name, "each" | "count" | "ephemeral"),
            ExpressionKind::Call(call) => {
                IMPURE_FUNCTIONS.contains(&&*call.name.text) || call.name.text.contains("::")
            }
            _ => false,
        };
        if differs {
            return false;
        }
        pending.extend(part.children());
    }
    true
}
