//! Leads from a reference to the expression that defines it: a local, the input of a module, or the
//! output of a called module.
//!
//! In a called module, `var.name` leads to the argument `name` of the `module` block. In its
//! caller, `module.network.vpc_id` leads to the `value` of that output.

use compact_str::CompactString;
use gantrycd_inputs::config::{Argument, MergedBlock};
use gantrycd_language::eval::Value;
use gantrycd_language::syntax::{Expression, ExpressionKind};

use super::{Evaluation, EvaluationScope, InstanceId, Repetition, is_repeated};

/// A name that is defined in a module.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) enum ModuleSymbol {
    Variable(CompactString),
    Local(CompactString),
    Output(CompactString),
}

/// The expression behind a symbol.
pub(crate) struct Definition<'a> {
    evaluation: &'a Evaluation<'a>,
    pub argument: Argument<'a>,
    /// The module instance that has the expression. For an input, that is the caller.
    pub instance: InstanceId,
    /// The `module` block of an input.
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
    /// that the call leaves out, and an undeclared name.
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

    /// The symbol that `local.a`, `var.a` or `module.m.a` names, with the module instance that has
    /// it.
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
            // After a repeated call, the name is a key.
            if node.is_outdated || is_repeated(&node.caller.as_ref()?.1) {
                return None;
            }
            let inner = self.intern_instance(instance, called, |_| Repetition::Single);
            return Some((inner, ModuleSymbol::Output(output.text.clone())));
        }
        Some((instance, named_symbol(reference)?))
    }
}

/// The variable or the local that an expression names.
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
