//! Shows the value of an expression in each stack, for hovers and `explain`.
//!
//! A shared module can see a different `var.region` in every stack that calls it. The expression is
//! therefore evaluated for each module node (one call of the module in one stack) and each
//! instance, and equal results are grouped into one line that also says where the value comes from.
//! Secrets are redacted, and the amount of work is capped so that hovers stay fast.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_analysis::{ModuleNodeRef, Snapshot};
use gantrycd_base::files::file_name;
use gantrycd_base::text::{
    MAX_NAMES, Source, Span, count_noun, escape_control_characters, join_first, shorten,
};
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::project::{NodeId, StackId};
use gantrycd_inputs::terragrunt::UnitQuestion;
use gantrycd_language::eval::{Location, Marks, Value, ValueData, has_holes};
use gantrycd_language::syntax::{Expression, parse_expression};
use gantrycd_plan::{InspectedExpression, InspectedValue, LazyStack, UnknownReference};
use rayon::prelude::*;
use serde_json::json;

use super::phrases::Markup;

/// The maximum number of module nodes or Terragrunt units to evaluate, which keeps hovers fast.
const MAX_NODES: usize = 500;
/// The maximum number of instances to report for each module node.
const MAX_INSTANCES: usize = 20;
/// The length in characters beyond which a hover truncates a value.
const MAX_VALUE_LENGTH: usize = 200;

/// The maximum number of variables to name in one list.
const MAX_INPUTS: usize = 3;

/// Formats a link, given its label and target.
pub(crate) type Linker<'a> = &'a dyn Fn(String, &Location) -> String;

pub struct ValueReport<'a> {
    snapshot: &'a Snapshot,
    /// The reference or argument name whose values are shown.
    subject: String,
    /// The distinct values, in the order in which they were first seen.
    lines: Vec<ValueLine>,
    /// The stacks in which the module or block has no instances.
    unused: Vec<StackId>,
    /// Whether some stacks or instances were skipped because of a limit.
    is_partial: bool,
}

/// One distinct value, and the stacks or instances that have it.
struct ValueLine {
    value: String,
    /// The names of the stacks with this value. If a stack has several values, its name is followed
    /// by the module path and instance key.
    users: Vec<String>,
    /// The value and its origin, taken from the first entry in `users`.
    first: InspectedValue,
    /// The variables behind the value that a pipeline may override in any of the `users`.
    overridable: BTreeSet<String>,
}

impl<'a> ValueReport<'a> {
    /// Evaluates an expression in each of `nodes`, which must be sorted by stack. `marks` is added
    /// to every value, so the caller can redact them all.
    pub(crate) fn in_modules(
        snapshot: &'a Snapshot,
        subject: &str,
        nodes: &[ModuleNodeRef],
        inspected: &InspectedExpression,
        marks: Marks,
    ) -> Self {
        let stacks: Vec<_> = nodes.iter().take(MAX_NODES).map(|at| at.stack).collect();
        let inputs: BTreeMap<_, _> = snapshot
            .inspect_units(&stacks, UnitQuestion::Inputs)
            .into_iter()
            .collect();
        let evaluated = nodes.par_iter().take(MAX_NODES);
        let values = evaluated.map(|at| {
            (
                at.stack,
                snapshot.stacks.lazy(at.stack).inspect(
                    at.node,
                    inspected,
                    inputs.get(&at.stack).map(|answer| &answer.value),
                    MAX_INSTANCES + 1,
                ),
            )
        });
        let mut values: Vec<_> = values.collect();
        let mut report = Self::new(snapshot, subject, nodes.len());
        for nodes in values.chunk_by_mut(|a, b| a.0 == b.0) {
            report.is_partial |= nodes.iter().any(|(_, it)| it.len() > MAX_INSTANCES);
            let stack = nodes[0].0;
            let values = nodes
                .iter_mut()
                .flat_map(|(_, it)| it.drain(..).take(MAX_INSTANCES));
            report.add_stack(stack, values.collect(), marks);
        }
        report
    }

    /// Evaluates a reference such as `var.region`, which doesn't have to appear in any file.
    pub(crate) fn for_reference(
        snapshot: &'a Snapshot,
        reference: &str,
        nodes: &[ModuleNodeRef],
    ) -> Self {
        let source = Source::new(reference);
        let inspected = InspectedExpression {
            expression: &parse_expression(&source, Span::new(0, source.text().len())),
            file: &ConfigFile::parse(snapshot.root.clone(), source),
            repeated_block: None,
            dynamic_blocks: Vec::new(),
        };
        Self::in_modules(snapshot, reference, nodes, &inspected, Marks::default())
    }

    /// Evaluates an expression from a Terragrunt file in each of `stacks`, the units that read the
    /// file.
    pub(crate) fn in_units(
        snapshot: &'a Snapshot,
        subject: &str,
        stacks: &[StackId],
        (file, expression): (&ConfigFile, &Expression),
    ) -> Self {
        let mut report = Self::new(snapshot, subject, stacks.len());
        let evaluated = &stacks[..stacks.len().min(MAX_NODES)];
        let question = UnitQuestion::Expression(&file.path, expression);
        for (stack, answer) in snapshot.inspect_units(evaluated, question) {
            let unit = snapshot.stacks.lazy(stack);
            let value = unit.complete_unit_value((file, expression), &answer.value);
            let value = hide_sensitive_inputs(unit, subject, &value);
            let is_known = value.is_wholly_known();
            let calls = answer.unknown_calls.into_iter().filter(|_| !is_known);
            let value = InspectedValue {
                unknown_references: calls
                    .map(|(name, at)| UnknownReference::from_call(&name, at))
                    .collect(),
                ..value.into()
            };
            report.add_stack(stack, vec![value], Marks::default());
        }
        report
    }

    /// Answers a query of the form `[STACK/][module.CALL.]…local.NAME`, or the same with `var`.
    /// Returns `None` if the query has another form or nothing declares the name.
    ///
    /// All stacks are searched unless the query or `stack` names one. For a named Terragrunt unit,
    /// `local.NAME` falls back on the unit's own `locals`.
    pub fn find(snapshot: &'a Snapshot, query: &str, stack: Option<&str>) -> Option<Self> {
        let (stack, address) = query
            .rsplit_once('/')
            .map_or((stack, query), |it| (Some(it.0), it.1));
        let names: Vec<_> = address.split('.').collect();
        let [ref calls @ .., root @ ("local" | "var"), name] = names[..] else {
            return None;
        };
        let stacks = snapshot
            .stacks
            .iter_lazy()
            .filter(|it| stack.is_none_or(|name| *it.name == *name || it.base_name() == name));
        let nodes: Vec<_> = stacks
            .clone()
            .filter_map(|stack| {
                let tree = stack.tree.as_ref()?;
                let node = calls
                    .chunks(2)
                    .try_fold(NodeId::ROOT, |node, step| match step {
                        ["module", call] => tree.child(node, call),
                        _ => None,
                    })?;
                let module = stack.node_module(node);
                let is_declared = if root == "var" {
                    module.variables.contains(name)
                } else {
                    module.local(name).is_some()
                };
                is_declared.then_some(ModuleNodeRef {
                    stack: stack.id,
                    node,
                })
            })
            .collect();
        if !nodes.is_empty() {
            return Some(Self::for_reference(
                snapshot,
                &format!("{root}.{name}"),
                &nodes,
            ));
        }
        let mut units = stacks.filter(|_| stack.is_some() && calls.is_empty() && root == "local");
        units.find_map(|unit| {
            let file = snapshot.file(&unit.unit.as_ref()?.location.path)?;
            let body = file.whole_body();
            let local = body
                .blocks("locals")
                .find_map(|it| it.body.attribute(name))?;
            Some(Self::in_units(snapshot, address, &[unit.id], (file, local)))
        })
    }

    fn new(snapshot: &'a Snapshot, subject: &str, node_count: usize) -> Self {
        Self {
            snapshot,
            subject: subject.to_owned(),
            lines: Vec::new(),
            unused: Vec::new(),
            is_partial: node_count > MAX_NODES,
        }
    }

    fn add_stack(&mut self, stack: StackId, mut values: Vec<InspectedValue>, marks: Marks) {
        for inspected in &mut values {
            inspected.value = self.hide_secrets(&inspected.value, marks);
        }
        self.unused.extend(values.is_empty().then_some(stack));
        let texts: Vec<_> = values
            .iter()
            .map(|it| self.snapshot.stacks.redaction().apply(it.value.preview()))
            .collect();
        let has_one_value = texts.iter().all(|text| *text == texts[0]);
        for (value, text) in values.into_iter().zip(texts) {
            let user = if has_one_value {
                stack.name().to_owned()
            } else {
                describe_instance(stack, &value)
            };
            let overridable = value.inputs.iter().filter(|input| input.is_overridable);
            let overridable: BTreeSet<_> = overridable.map(|it| it.name.to_string()).collect();
            let is_same = |line: &&mut ValueLine| {
                line.value == text && line.first.unknown_references == value.unknown_references
            };
            if let Some(line) = self.lines.iter_mut().find(is_same) {
                line.users
                    .extend((line.users.last() != Some(&user)).then_some(user));
                line.overridable.extend(overridable);
            } else {
                self.lines.push(ValueLine {
                    value: text,
                    users: vec![user],
                    first: value,
                    overridable,
                });
            }
        }
    }

    fn hide_secrets(&self, value: &Value, marks: Marks) -> Value {
        let real = value.map_all(&mut |part| match part.as_text() {
            Some(text) if has_holes(text) => Value::unknown().with_marks(part.marks),
            _ => part,
        });
        real.mark_secrets_by_content(&[])
            .mark_secrets_by_name(&self.subject)
            .with_marks(marks)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.lines.is_empty() && self.unused.is_empty()
    }

    /// Renders the subject, followed by a line for each value and notes on anything that was left
    /// out.
    pub(crate) fn describe(&self, markup: Markup, link: Linker) -> Vec<String> {
        let mut lines = vec![markup.code(&self.subject)];
        let shown = self.lines.iter().take(MAX_NAMES);
        lines.extend(shown.map(|line| self.describe_line(line, markup, link)));
        if let Some(omitted @ 1..) = self.lines.len().checked_sub(MAX_NAMES) {
            lines.push(format!("and {}", count_noun(omitted, "more value")));
        }
        if !self.unused.is_empty() {
            let stacks = self.unused.iter().map(|stack| markup.stack(stack.name()));
            lines.push(format!(
                "no instances in {}",
                join_first(1, self.unused.len(), stacks)
            ));
        }
        lines.extend(
            self.is_partial
                .then(|| "Some stacks or instances weren't evaluated.".to_owned()),
        );
        lines
    }

    fn describe_line(&self, line: &ValueLine, markup: Markup, link: Linker) -> String {
        let value = match markup {
            Markup::Plain => line.value.clone(),
            Markup::Markdown => shorten(&line.value, MAX_VALUE_LENGTH),
        };
        let users = join_first(
            1,
            line.users.len(),
            line.users.iter().map(|it| markup.stack(it)),
        );
        let mut text = format!("{} in {users}", markup.code(value));
        if let Some(cause) = line.first.unknown_references.first()
            && !line.first.value.is_sensitive()
        {
            let reason = markup.reason(cause.reason);
            text += &format!(
                ": {} {reason}",
                link(markup.code(&cause.reference), &cause.location)
            );
        } else if let Some(sources) = self.describe_sources(&line.first, markup, link) {
            text += &format!(", from {sources}");
        }
        if line.first.is_recorded {
            text += "; taken from the state";
        } else if line.first.is_configured {
            text += "; as configured, though the provider may normalize it";
        }
        if !line.overridable.is_empty() {
            let names = line.overridable.iter().map(|name| markup.code(name));
            text += &format!(
                "; a pipeline may override {}",
                join_first(MAX_INPUTS, names.len(), names)
            );
        }
        text
    }

    /// Links to the places that set the variables behind a value. If no variable is involved, links
    /// to the place where the value is written.
    fn describe_sources(
        &self,
        value: &InspectedValue,
        markup: Markup,
        link: Linker,
    ) -> Option<String> {
        let file = |location: &Location| {
            markup.code(file_name(
                &self.snapshot.written_location(location.clone()).path,
            ))
        };
        // Listing the variables that were read wouldn't explain why the result is unknown.
        if matches!(value.value.data, ValueData::Unknown(_)) && !value.value.is_sensitive() {
            return None;
        }
        if value.inputs.is_empty() {
            return value.value.first_location().map(|it| link(file(it), it));
        }
        let inputs = value.inputs.iter().map(|input| {
            let name = markup.code(&input.name);
            let label = if input.is_default {
                format!("the default of {name}")
            } else {
                format!("{name} in {}", file(&input.location))
            };
            link(label, &input.location)
        });
        Some(join_first(MAX_INPUTS, inputs.len(), inputs))
    }

    /// Renders the values for a terminal, where links are shown as a path and line number.
    pub fn to_text(&self) -> String {
        let link = |label, location: &Location| {
            format!("{label} ({})", self.snapshot.describe_line(location))
        };
        self.describe(Markup::Plain, &link)
            .into_iter()
            .map(|line| escape_control_characters(&line) + "\n")
            .collect()
    }

    pub fn to_json(&self) -> serde_json::Value {
        let lines = self.lines.iter().map(|line| {
            let inputs = line.first.inputs.iter().map(|input| {
                json!({
                    "name": input.name,
                    "at": self.snapshot.describe_line(&input.location),
                    "default": input.is_default,
                })
            });
            let causes = line.first.unknown_references.iter();
            let causes = causes.map(|it| format!("{} {}", it.reference, it.reason));
            json!({
                "value": line.value,
                "stacks": line.users,
                "inputs": Vec::from_iter(inputs),
                "overridable": line.overridable,
                "unknown": Vec::from_iter(causes),
            })
        });
        json!({ "values": Vec::from_iter(lines), "partial": self.is_partial })
    }
}

/// Names an instance by its stack, module path and key, as in `live/web module.a ["x"]`.
fn describe_instance(stack: StackId, value: &InspectedValue) -> String {
    let key = value.key.as_ref().map(ToString::to_string);
    let parts = [
        stack.name().to_owned(),
        value.module.to_string(),
        key.unwrap_or_default(),
    ];
    parts
        .into_iter()
        .filter(|it| !it.is_empty())
        .collect::<Vec<_>>()
        .join(" ")
}

/// Redacts the entries that are named after one of the unit's sensitive variables, even if they are
/// short or only partly known. If `subject` names such a variable, the whole value is redacted.
fn hide_sensitive_inputs(stack: &LazyStack, subject: &str, value: &Value) -> Value {
    let is_marked = |name: &str| stack.unit.iter().any(|it| it.has_sensitive_variable(name));
    if subject.split('.').any(is_marked) {
        return Value::unknown().with_marks(Marks::SENSITIVE);
    }
    value.map_all(&mut |part| part.with_sensitive_entries(is_marked))
}
