//! The value of one expression in each stack. The hover and `explain` print it.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_analysis::{ModuleNodeRef, Snapshot};
use gantrycd_base::files::file_name;
use gantrycd_base::text::{
    MAX_NAMES, Source, Span, count_noun, escape_control_characters, join_first, shorten,
};
use gantrycd_identity::placeholder::has_placeholder;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::project::{NodeId, StackId};
use gantrycd_inputs::terragrunt::UnitQuestion;
use gantrycd_language::eval::{Location, Marks, Value, ValueData};
use gantrycd_language::syntax::{Expression, parse_expression};
use gantrycd_plan::{InspectedExpression, InspectedValue, LazyStack, UnknownReference};
use rayon::prelude::*;
use serde_json::json;

use super::phrases::Markup;

/// A hover must be quick, so further module nodes are only counted.
const MAX_NODES: usize = 500;
/// The most instances of one module node that are evaluated.
const MAX_INSTANCES: usize = 20;
/// In characters. A hover cuts a longer value.
const MAX_VALUE_LENGTH: usize = 200;
/// The characters that a cut value keeps before its first difference.
const CONTEXT_LENGTH: usize = 40;
/// The most variables that a line names.
const MAX_INPUTS: usize = 3;

/// Makes a link from its label and its target.
pub(crate) type Linker<'a> = &'a dyn Fn(String, &Location) -> String;

pub struct ValueReport<'a> {
    snapshot: &'a Snapshot,
    /// The reference, or the name of the argument.
    subject: String,
    /// In the order of their first stacks.
    lines: Vec<ValueLine>,
    /// The stacks in which the module or the block has no instance.
    unused: Vec<StackId>,
    /// Whether some stacks or instances were not evaluated.
    is_partial: bool,
}

/// The instances with one value.
struct ValueLine {
    value: String,
    /// A stack with several values also has the address of the instance.
    users: Vec<String>,
    /// The value and its origin in the first stack or instance of `users`.
    first: InspectedValue,
    /// The variables that may get another value in any of the users.
    overridable: BTreeSet<String>,
}

impl<'a> ValueReport<'a> {
    /// The values of an expression in some module nodes, which are sorted. `marks` can hide all of them.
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

    /// The values of a reference such as `var.region`, which need not be written anywhere.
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

    /// The values of an expression of a Terragrunt file, in the units that read the file.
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

    /// Answers `[STACK/][module.CALL.]…local.NAME`, and the same with `var`. Without a stack, all count.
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
            Some(text) if has_placeholder(text) => Value::unknown().with_marks(part.marks),
            _ => part,
        });
        real.hidden_by_content(&[])
            .hidden_by_name(&self.subject)
            .with_marks(marks)
    }

    /// The values of the shown lines. If a hover must cut them, it keeps the parts that differ.
    fn shown_values(&self, markup: Markup) -> Vec<String> {
        let lines = &self.lines[..self.lines.len().min(MAX_NAMES)];
        let is_long = |text: &str| text.chars().nth(MAX_VALUE_LENGTH).is_some();
        if matches!(markup, Markup::Plain) || !lines.iter().any(|line| is_long(&line.value)) {
            return lines.iter().map(|line| line.value.clone()).collect();
        }
        let values = lines.iter().map(|line| &line.first.value);
        let maps: Vec<_> = values
            .clone()
            .filter(|it| !it.entries().is_empty() && !it.is_sensitive())
            .collect();
        let texts = values.map(|value| value.preview_differences(&maps));
        let texts: Vec<_> = texts
            .map(|it| self.snapshot.stacks.redaction().apply(it))
            .collect();
        texts
            .iter()
            .map(|text| cut_at_difference(text, &texts))
            .collect()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.lines.is_empty() && self.unused.is_empty()
    }

    /// The subject, then a line for each value.
    pub(crate) fn describe(&self, markup: Markup, link: Linker) -> Vec<String> {
        let mut lines = vec![markup.code(&self.subject)];
        lines.extend(
            self.lines
                .iter()
                .zip(self.shown_values(markup))
                .map(|(line, value)| self.describe_line(line, &value, markup, link)),
        );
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

    fn describe_line(&self, line: &ValueLine, value: &str, markup: Markup, link: Linker) -> String {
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

    /// The texts that set the variables behind a value. Without a variable, the text of the value.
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
        // The variables that an evaluation has read do not explain why its result is unknown.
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

    /// Renders the values for a terminal, in which a link is a path and a line.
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

/// Shortens a text. It also loses its start if it would then look like another one.
fn cut_at_difference(text: &str, all: &[String]) -> String {
    let others = all.iter().filter(|other| *other != text);
    let common = others.map(|other| {
        text.chars()
            .zip(other.chars())
            .take_while(|(a, b)| a == b)
            .count()
    });
    match common.max() {
        Some(length @ MAX_VALUE_LENGTH..) => {
            let rest: String = text.chars().skip(length - CONTEXT_LENGTH).collect();
            format!("…{}", shorten(&rest, MAX_VALUE_LENGTH))
        }
        _ => shorten(text, MAX_VALUE_LENGTH),
    }
}

/// `live/web module.a ["x"]`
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

/// Hides the entries that have the name of a sensitive variable, also short and partly known ones.
fn hide_sensitive_inputs(stack: &LazyStack, subject: &str, value: &Value) -> Value {
    let is_marked = |name: &str| stack.unit.iter().any(|it| it.has_sensitive_variable(name));
    if subject.split('.').any(is_marked) {
        return Value::unknown().with_marks(Marks::SENSITIVE);
    }
    value.map_all(&mut |part| part.with_hidden_entries(is_marked))
}
