//! Evaluates module calls whose `source` or `version` is an expression, such as
//! `source = "../modules/${var.engine}"`.
//!
//! Stacks in the same directory can set different variables and therefore call different modules,
//! so each of them needs its own module tree. Every call is evaluated both with and without the
//! variables' defaults, to detect results that rely on a default which the stack may override.

use std::collections::HashMap;
use std::path::Path;
use std::sync::Arc;

use arcstr::ArcStr;

use crate::config::{Module, StaticScope};
use crate::settings::Tool;

use super::module_sources::SourcePattern;
use super::stack_trees::build_tree;
use crate::project::{InputVariables, ModuleNode, StackInput, Workspace};

/// The evaluated `source` and `version` of a module call.
#[derive(Default)]
pub(crate) struct ModuleRequest {
    /// The source, or `None` if it's missing or unknown.
    pub source: Option<ArcStr>,
    pub version: Option<ArcStr>,
    /// Whether `source` or `version` depends on an unknown value.
    pub is_unknown: bool,
    /// Whether `source` or `version` depends on a default that this stack may override.
    pub(super) is_guess: bool,
    /// The directories that the source could refer to with other variable values.
    pub(super) alternatives: Option<SourcePattern>,
}

impl ModuleRequest {
    pub(crate) fn literal(caller: &Module, name: &str) -> Self {
        Self {
            source: caller.call_source(name).cloned(),
            version: caller.call_version(name).cloned(),
            ..Self::default()
        }
    }
}

/// Evaluates computed module sources and versions with one stack's variables.
pub(crate) struct CallEvaluator<'a> {
    stack: &'a StackInput,
    without_defaults: InputVariables,
}

impl CallEvaluator<'_> {
    /// Evaluates the module call `name`. `path` lists the nodes from the root module down to the
    /// calling module.
    pub(super) fn evaluate(&self, path: &[&ModuleNode], name: &str) -> Option<ModuleRequest> {
        let caller = &path.last()?.module;
        let call = caller.calls.get(name)?;
        let with_defaults = |name: &str| self.stack.input_variables.input(name);
        let without_defaults = |name: &str| self.without_defaults.input(name);
        let scope = enter(StaticScope::new(&path[0].module, &with_defaults), path);
        let certain = enter(StaticScope::new(&path[0].module, &without_defaults), path);

        let [source, version] =
            ["source", "version"].map(|it| Some(ArcStr::from(&*scope.text(call, it)?)));
        let is_certain = certain.text(call, "source").is_some();
        let ends = certain.source_ends(call).filter(|_| !is_certain);
        let has_certain_version = version.is_none() || certain.text(call, "version").is_some();
        Some(ModuleRequest {
            is_unknown: source.is_none()
                || version.is_none() && call.attribute("version").is_some(),
            is_guess: !(is_certain && has_certain_version)
                && self.may_override_defaults(path, name),
            alternatives: ends.and_then(|ends| SourcePattern::new(caller, &ends)),
            source,
            version,
        })
    }

    /// Whether the defaults can't be trusted for this call, because the stack may receive unknown
    /// values or its state already has resources in the called module. A default doesn't prove
    /// which module created those resources.
    fn may_override_defaults(&self, path: &[&ModuleNode], name: &str) -> bool {
        let calls = || path[1..].iter().map(|node| &*node.name).chain([name]);
        let records = self.stack.temporary_records();
        let mut modules = records
            .unpack_all()
            .iter()
            .map(|it| it.row.address.module.steps());
        self.stack.completeness.inputs.is_partial()
            || modules.any(|steps| steps.iter().map(|it| &*it.0).take(path.len()).eq(calls()))
    }
}

/// Follows the module calls along `path`, starting from the root module's evaluation scope, and
/// returns the scope of the last node.
fn enter<'a>(root: StaticScope<'a>, path: &[&'a ModuleNode]) -> StaticScope<'a> {
    let calls = path
        .iter()
        .filter_map(|node| Some((&node.caller.as_ref()?.1, &node.module)));
    calls.fold(root, |scope, (call, module)| scope.enter(call, module))
}

impl StackInput {
    /// Rebuilds the stack's module tree using its own variables, if any module call has a computed
    /// source or version.
    pub fn with_computed_calls(
        mut self,
        workspace: &Workspace,
        modules: &HashMap<Arc<Path>, Arc<Module>>,
    ) -> Self {
        let tree = self.tree.as_ref().filter(|it| it.has_computed_calls);
        let Some(root) = tree.map(|it| it.root_module()) else {
            return self;
        };
        let evaluator = CallEvaluator {
            stack: &self,
            without_defaults: self.input_variables.without_defaults(root),
        };
        let tool = self.read_tool().map_or(Tool::Tofu, |it| it.tool);
        self.tree = build_tree(workspace, modules, &self, tool, Some(&evaluator));
        self
    }
}
