//! Resolves a reference to the expression that defines it: a local, a module's input, or a called
//! module's output. This lets other code trace a value back through the configuration, even if the
//! value is unknown.
//!
//! In a called module, `var.name` resolves to the `name` argument of the `module` block. In the
//! caller, `module.network.vpc_id` resolves to the `value` of that output.

use compact_str::CompactString;
use gantrycd_inputs::config::{Argument, MergedBlock};
use gantrycd_language::eval::Value;
use gantrycd_language::syntax::{Expression, ExpressionKind};

use super::{Evaluation, EvaluationScope, InstanceId, Repetition, is_repeated};

/// A variable, local or output defined in a module.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) enum ModuleSymbol {
    Variable(CompactString),
    Local(CompactString),
    Output(CompactString),
}

/// The expression that defines a symbol, along with the context needed to evaluate it.
pub(crate) struct Definition<'a> {
    evaluation: &'a Evaluation<'a>,
    pub argument: Argument<'a>,
    /// The module instance that contains the expression. For an input variable, this is the caller.
    pub instance: InstanceId,
    /// For an input variable, the `module` block that sets it.
    pub call: Option<&'a MergedBlock>,
    repetition: Repetition,
}

impl Definition<'_> {
    pub(crate) fn scope(&self) -> EvaluationScope<'_> {
        EvaluationScope {
            evaluation: self.evaluation,
            instance: self.instance,
            repetition: &self.repetition,
            file: self.argument.file,
            loop_variables: &[],
        }
    }

    pub(super) fn evaluate(&self) -> Value {
        self.evaluation
            .evaluate_in(&self.scope(), &self.argument.value)
    }
}

impl Evaluation<'_> {
    /// Finds the expression that defines a symbol. Returns `None` for a root variable, an input
    /// that the module call omits, or an undeclared name.
    pub(crate) fn find_definition(
        &self,
        instance: InstanceId,
        symbol: &ModuleSymbol,
    ) -> Option<Definition<'_>> {
        let module = &self.tree.nodes()[self.module_node(instance)].module;
        let (argument, call) = match symbol {
            ModuleSymbol::Local(name) => (module.local(name)?, None),
            ModuleSymbol::Output(name) => (module.outputs.get(name)?.attribute("value")?, None),
            ModuleSymbol::Variable(name) => {
                let call = self.calling_block(instance)?;
                (call.block.attribute(name)?, Some(call))
            }
        };
        Some(Definition {
            evaluation: self,
            argument,
            instance: call.as_ref().map_or(instance, |call| call.module_instance),
            call: call.as_ref().map(|call| call.block),
            repetition: call.map_or(Repetition::Single, |call| call.repetition),
        })
    }

    /// Resolves `local.a`, `var.a` or `module.m.a` to a symbol and the module instance that
    /// declares it.
    pub(crate) fn find_symbol(
        &self,
        instance: InstanceId,
        reference: &Expression,
    ) -> Option<(InstanceId, ModuleSymbol)> {
        if let ExpressionKind::Attribute(call, output) = &reference.kind
            && let ExpressionKind::Attribute(root, name) = &call.kind
            && root.variable() == Some("module")
        {
            let called = self.called_node(instance, &name.text)?;
            let node = &self.tree.nodes()[called];
            // If the call is repeated, the name after it is an instance key, not an output.
            if node.is_outdated || is_repeated(&node.caller.as_ref()?.1) {
                return None;
            }
            let inner = self.intern_instance(instance, called, |_| Repetition::Single);
            return Some((inner, ModuleSymbol::Output(output.text.clone())));
        }
        Some((instance, named_symbol(reference)?))
    }
}

/// Returns the variable or local that an expression refers to, if it's exactly `var.a` or
/// `local.a`.
pub(crate) fn named_symbol(expression: &Expression) -> Option<ModuleSymbol> {
    let ExpressionKind::Attribute(source, name) = &expression.kind else {
        return None;
    };
    match source.variable()? {
        "var" => Some(ModuleSymbol::Variable(name.text.clone())),
        "local" => Some(ModuleSymbol::Local(name.text.clone())),
        _ => None,
    }
}
