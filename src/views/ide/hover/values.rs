//! Builds the hover that shows the value of a variable, local, argument or `each` reference.
//!
//! A module can be used by several stacks with different inputs, so the expression is evaluated in
//! each of them. This file decides which expression the cursor refers to, where to evaluate it and
//! whether it is a secret that must stay hidden. `ValueReport` does the evaluation and formatting.

use gantrycd_analysis::ModuleNodeRef;
use gantrycd_base::files::file_name;
use gantrycd_base::text::Span;
use gantrycd_base::text::secrets::{NAMED_VALUES, holds_secret, is_switch};
use gantrycd_inputs::config::{Argument, ConfigFile, MergedBlock, is_variables_file};
use gantrycd_inputs::project::{
    NodeId, is_loaded_automatically, is_module_file, may_set_variables,
};
use gantrycd_language::eval::{Location, Marks};
use gantrycd_language::syntax::{Expression, ExpressionKind, SyntaxPath};
use gantrycd_plan::InspectedExpression;

use crate::ide::file_syntax::ArgumentKind;
use crate::report::markdown::code;
use crate::report::{Markup, ValueReport};

use super::names::join_paragraphs;
use super::{Hover, HoverPrinter};

/// The expression whose value the hover shows.
struct HoveredValue<'a> {
    path: SyntaxPath<'a>,
    /// The hover's title: the reference as written, or the argument's name followed by any nested
    /// keys, as in `tags.team`.
    subject: String,
    /// The source range under the cursor that the hover applies to.
    span: Span,
}

impl HoverPrinter<'_> {
    /// Builds the hover that shows the value of an argument or reference. `path` leads to the
    /// innermost expression at byte `offset`.
    pub(super) fn value(&self, file: &ConfigFile, path: &SyntaxPath, offset: u32) -> Option<Hover> {
        let hovered = HoveredValue::at_name(path, offset)
            .or_else(|| HoveredValue::at_reference(file, path))?;
        let markdown = match path.keywords()[..] {
            _ if ArgumentKind::at(path) != ArgumentKind::Value => None,
            [] if is_variables_file(file_name(&file.path))
                || self.snapshot.stacks_given_file(&file.path).next().is_some() =>
            {
                self.input(file, &path.attribute.name.text)
            }
            _ if is_in_secret(&hovered.path) => {
                Some(format!("{}  \n`sensitive`", code(&hovered.subject)))
            }
            _ if self.snapshot.is_terragrunt_file(&file.path) => self.unit_value(file, &hovered),
            _ if !is_module_file(&file.path) => None,
            ["variable"] if path.attribute.name.text == "default" => {
                self.variable(file, &path.blocks[0].labels.first()?.text)
            }
            ["variable"] => None,
            _ => self.module_value(file, &hovered.subject, &hovered.path),
        }?;
        Some(Hover {
            markdown,
            span: hovered.span,
        })
    }

    pub(super) fn variable(&self, file: &ConfigFile, name: &str) -> Option<String> {
        self.print_values(&ValueReport::for_reference(
            self.snapshot,
            &format!("var.{name}"),
            &self.nodes_using(file),
        ))
    }

    /// Describes the effective value of variable `name` in each stack that may take values from the
    /// variable file `file`.
    fn input(&self, file: &ConfigFile, name: &str) -> Option<String> {
        let stacks = self.snapshot.stacks.iter_lazy().filter(|stack| {
            stack.module().is_some_and(|it| it.variables.contains(name))
                && (stack.is_passed(&file.path)
                    || may_set_variables(stack, &file.path)
                    || stack.unit.as_ref().is_some_and(|unit| unit.uses(file)))
        });
        let lacks_setting = !is_loaded_automatically(&file.path)
            && stacks
                .clone()
                .any(|it| it.var_files.is_none() && it.unit.is_none());
        let nodes: Vec<_> = stacks
            .map(|it| ModuleNodeRef {
                stack: it.id,
                node: NodeId::ROOT,
            })
            .collect();
        let values = self.print_values(&ValueReport::for_reference(
            self.snapshot,
            &format!("var.{name}"),
            &nodes,
        ))?;
        let advice = "gantrycd-ls only uses this file's values once it is listed in the \
                      `var_files` setting, which `gantrycd-ls init` can suggest for you.";
        join_paragraphs([Some(values), lacks_setting.then(|| advice.to_owned())])
    }

    fn unit_value(&self, file: &ConfigFile, hovered: &HoveredValue) -> Option<String> {
        list_outer_variables(&hovered.path)?;
        let stacks: Vec<_> = self
            .snapshot
            .units_reading(&file.path)
            .map(|(stack, _)| stack)
            .collect();
        self.print_values(&ValueReport::in_units(
            self.snapshot,
            &hovered.subject,
            &stacks,
            (file, hovered.path.expression),
        ))
    }

    pub(super) fn module_value(
        &self,
        file: &ConfigFile,
        subject: &str,
        path: &SyntaxPath,
    ) -> Option<String> {
        let nodes = self.nodes_using(file);
        // Evaluate the local by name instead of this expression, because an override file may
        // replace it.
        if path.keywords() == ["locals"] && subject == format!("local.{}", path.attribute.name.text)
        {
            return self.print_values(&ValueReport::for_reference(self.snapshot, subject, &nodes));
        }
        if let Some(replacement) = self.find_override(file, path) {
            let link = self.markdown_link(code(file_name(&replacement.path)), Some(replacement));
            return Some(format!(
                "This argument has no effect, because {link} overrides it."
            ));
        }
        let variables = list_outer_variables(path)?;
        let uses_iterator = variables
            .iter()
            .any(|name| path.loop_collection(name).is_some());
        let is_repeated =
            uses_iterator || variables.iter().any(|it| matches!(*it, "each" | "count"));
        let inspected = InspectedExpression {
            file,
            expression: path.expression,
            repeated_block: if is_repeated {
                path.blocks.first().copied()
            } else {
                None
            },
            dynamic_blocks: path.dynamic_blocks().filter(|_| uses_iterator).collect(),
        };
        let marks = nodes
            .iter()
            .filter_map(|at| self.receiver_sensitivity(*at, path))
            .collect();
        self.print_values(&ValueReport::in_modules(
            self.snapshot,
            subject,
            &nodes,
            &inspected,
            marks,
        ))
    }

    /// Locates the argument or nested block in another file that overrides the one at `path`.
    /// Returns `None` unless it is overridden in every stack.
    fn find_override(&self, file: &ConfigFile, path: &SyntaxPath) -> Option<Location> {
        let name = &path.attribute.name.text;
        let locate = |argument: Argument| Location::new(&argument.file.path, argument.value.span);
        let replacements = self.snapshot.nodes_of_file(file).iter().map(|at| {
            let module = &self.snapshot.module_node(*at).module;
            let effective = match path.blocks[..] {
                [block] if block.keyword.text == "locals" => locate(module.local(name)?),
                [block] => locate(module.merged_block(block)?.attribute(name)?),
                [block, nested] if nested.keyword.text == "lifecycle" => {
                    locate(module.merged_block(block)?.lifecycle(name)?)
                }
                [block, nested, ..] => {
                    let (file, nested) = module
                        .merged_block(block)?
                        .blocks(nested.effective_keyword())
                        .pop()?;
                    Location::new(&file.path, nested.header)
                }
                [] => return None,
            };
            (effective.path != file.path).then_some(effective)
        });
        replacements.collect::<Option<Vec<_>>>()?.pop()
    }

    /// Returns the sensitivity of whatever receives an argument's value: the enclosing output, or
    /// the called module's variable.
    fn receiver_sensitivity(&self, at: ModuleNodeRef, path: &SyntaxPath) -> Option<Marks> {
        let stack = self.snapshot.stacks.lazy(at.stack);
        let label = &path.blocks.first()?.labels.first()?.text;
        let receiver = match path.keywords()[..] {
            ["output"] => stack.node_module(at.node).outputs.get(label),
            ["module"] => {
                let called = stack.node_module(stack.tree.as_ref()?.child(at.node, label)?);
                called.variables.get(&path.attribute.name.text)
            }
            _ => None,
        };
        receiver.map(MergedBlock::secret_mark)
    }

    /// Lists every use of a module that contains `file`, directly or through a symbolic link. The
    /// result is sorted and deduplicated.
    fn nodes_using(&self, file: &ConfigFile) -> Vec<ModuleNodeRef> {
        let mut nodes: Vec<_> = self.snapshot.nodes_of_linked_file(file).copied().collect();
        nodes.sort_unstable();
        nodes.dedup();
        nodes
    }

    fn print_values(&self, report: &ValueReport) -> Option<String> {
        let link = |label, location: &Location| self.markdown_link(label, Some(location.clone()));
        (!report.is_empty()).then(|| report.describe(Markup::Markdown, &link).join("  \n"))
    }
}

impl<'a> HoveredValue<'a> {
    /// If `offset` is on an argument's name or an object key, selects the value assigned to it.
    fn at_name(path: &SyntaxPath<'a>, offset: u32) -> Option<Self> {
        let (mut path, mut span) = (path.clone(), path.attribute.name.span);
        if !span.touches(offset) {
            if path.expression.literal().is_some() {
                path.leave();
            }
            let entry = path
                .expression
                .entries()
                .iter()
                .find(|it| it.key.span().touches(offset))?;
            span = entry.key.literal()?.1;
            path.enter(&entry.value);
        }
        let keys = path.steps().filter_map(|(parent, child)| {
            let entry = parent
                .entries()
                .iter()
                .find(|it| std::ptr::eq(&it.value, child))?;
            Some(entry.key.literal()?.0)
        });
        let root = (path.keywords() == ["locals"]).then_some("local");
        let names = root
            .into_iter()
            .chain([&*path.attribute.name.text])
            .chain(keys);
        Some(Self {
            subject: names.into_iter().collect::<Vec<_>>().join("."),
            span,
            path,
        })
    }

    /// Selects the reference under the cursor, up to the hovered segment. For example, hovering
    /// over `b` in `local.a.b.c` selects `local.a.b`.
    fn at_reference(file: &ConfigFile, path: &SyntaxPath<'a>) -> Option<Self> {
        let mut path = path.clone();
        if path.expression.children().is_empty() {
            path.leave();
        }
        let span = path.expression.span;
        let is_reference = matches!(
            path.expression.kind,
            ExpressionKind::Attribute(..) | ExpressionKind::Index(..)
        );
        is_reference.then(|| Self {
            subject: file.source().slice(span).to_owned(),
            span,
            path,
        })
    }
}

/// Whether an expression's surroundings mark it as a secret: it is inside `sensitive(…)`, or is the
/// `value` next to something like `name = "DB_PASSWORD"`.
fn is_in_secret(path: &SyntaxPath) -> bool {
    let names_secret =
        |name: &Expression| name.literal().is_some_and(|(text, _)| holds_secret(text));
    let may_be_secret = |value: &Expression| {
        !matches!(value.kind, ExpressionKind::Bool(_))
            && !value.literal().is_some_and(|(text, _)| is_switch(text))
    };
    for (name_key, value_key) in NAMED_VALUES {
        if path.attribute.name.text == value_key
            && may_be_secret(&path.attribute.value)
            && let Some(name) = path
                .blocks
                .last()
                .and_then(|it| it.body.attribute(name_key))
            && names_secret(name)
        {
            return true;
        }
    }
    path.steps().any(|(parent, child)| {
        let find = |key: &str| {
            let entry = parent
                .entries()
                .iter()
                .find(|entry| entry.key.literal().is_some_and(|it| it.0 == key));
            entry.map(|entry| &entry.value)
        };
        parent.call_of("sensitive").is_some()
            || NAMED_VALUES.iter().any(|(name_key, value_key)| {
                find(value_key)
                    .is_some_and(|value| value.span == child.span && may_be_secret(value))
                    && find(name_key).is_some_and(names_secret)
            })
    })
}

/// Lists the root names of the references in an expression, such as `var` and `each`. Returns
/// `None` if the expression depends on an enclosing `for` expression or splat, and so has no single
/// value.
fn list_outer_variables<'a>(path: &SyntaxPath<'a>) -> Option<Vec<&'a str>> {
    let own = path.expression.span;
    let argument = path.attribute.value.span;
    let is_start = |it: &Expression| {
        matches!(
            it.kind,
            ExpressionKind::Variable(_) | ExpressionKind::Element
        )
    };
    let mut names = Vec::new();
    for start in path.clone().find(&is_start) {
        let name = start.expression.variable();
        let binder = match name {
            Some(name) => start.loop_collection(name),
            None => start
                .parents
                .iter()
                .copied()
                .rfind(|it| matches!(it.kind, ExpressionKind::Splat(_))),
        };
        if binder.is_some_and(|it| argument.contains(it.span) && !own.contains(it.span)) {
            return None;
        }
        names.extend(name);
    }
    Some(names)
}
