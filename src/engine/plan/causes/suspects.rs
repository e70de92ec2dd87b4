//! Finds the values whose edit would undo a change, by evaluating the stack with other values.
//!
//! ```hcl
//! variable "env" { default = "test" }
//! locals { names = { prod = "shop-logs", test = "scratch" } }
//!
//! # The state has the bucket "shop-logs".
//! resource "aws_s3_bucket" "logs" { bucket = local.names[var.env] }
//! ```
//!
//! `env = "prod"` gives the recorded name, so `env` is a **suspect**. The evaluator does the work,
//! so this holds for any condition, lookup or function.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use gantrycd_inputs::config::{Argument, ConfigFile};
use gantrycd_inputs::project::is_module_file;
use gantrycd_language::eval::{Location, Type, Value, ValueData};
use gantrycd_language::syntax::{Expression, ExpressionKind, TemplatePart};

use crate::evaluation::{Evaluation, InstanceId, ModuleSymbol};

/// One search runs at most this many evaluations.
const MAX_TRIALS: usize = 256;

/// The search does not try the elements of a larger collection.
const MAX_ELEMENTS: usize = 32;

/// Shows where a value lands in a name. It has only lower-case letters, which most functions keep.
const MARKER: &str = "qzjxq";

/// Finds a configuration file of the workspace.
pub type FileLookup<'a> = &'a dyn Fn(&Path) -> Option<Arc<ConfigFile>>;

pub(super) struct Suspect {
    pub(super) text: SuspectText,
    fit: Fit,
}

pub(super) enum SuspectText {
    /// A literal, or the name of a collection.
    Written(Location),
    /// A default counts, because the call or the unit with this header sets no value.
    Omitted(Location),
    /// An expression computes or selects the value. It has the header of its call, if that is
    /// known.
    Computed(Option<Location>),
}

/// The way in which a suspect undoes the change. The strongest evidence is first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Fit {
    /// It selects a name or an instance that the configuration still has.
    Choice,
    /// The rest of the recorded name is still there.
    NamePart,
    /// Any argument that overrides the name fits this way.
    WholeName,
    /// The fact depends on it, but its old value is unknown. A collection may have lost an element.
    Dependence,
}

/// Drops the suspects with weaker evidence than others.
pub(super) fn keep_strongest(suspects: &mut Vec<Suspect>) {
    let best = suspects.iter().map(|suspect| suspect.fit).min();
    suspects.retain(|suspect| Some(suspect.fit) == best);
}

/// The fact from the state that a suspect must restore.
#[derive(Clone, Copy)]
pub(super) enum RecordedFact<'a> {
    Name(&'a str),
    /// Whether a block has an instance.
    Presence(bool),
    /// An argument has its recorded digests. These do not show the old value.
    Digests,
}

impl RecordedFact<'_> {
    fn is_restored_by(self, result: &Value) -> bool {
        match self {
            Self::Name(name) => result
                .to_visible_text()
                .is_some_and(|text| text.eq_ignore_ascii_case(name)),
            Self::Presence(is_present) => result.as_bool() == Some(is_present),
            Self::Digests => result.as_bool() == Some(true),
        }
    }
}

pub(super) struct SuspectSearch<'a> {
    /// It has evaluated nothing but the fact, so its cache lists the values that decide the fact.
    evaluation: Evaluation<'a>,
    files: FileLookup<'a>,
    recorded: RecordedFact<'a>,
    evaluate_fact: &'a dyn Fn(&Evaluation) -> Value,
    trials: Cell<usize>,
}

/// A variable or a local that the fact needs.
struct ReadSymbol {
    instance: InstanceId,
    symbol: ModuleSymbol,
    value: Value,
}

impl<'a> SuspectSearch<'a> {
    pub(super) fn new(
        evaluation: &Evaluation<'a>,
        files: FileLookup<'a>,
        recorded: RecordedFact<'a>,
        evaluate_fact: &'a dyn Fn(&Evaluation) -> Value,
    ) -> Self {
        let evaluation = evaluation.with_inputs(evaluation.inputs);
        evaluate_fact(&evaluation);
        Self {
            evaluation,
            files,
            recorded,
            evaluate_fact,
            trials: Cell::new(0),
        }
    }

    /// Tries other values for each variable and local that the recorded fact needs. `arguments` are
    /// the expressions that decide the fact.
    pub(super) fn find_suspects(&self, arguments: &[Argument]) -> Vec<Suspect> {
        let symbols = self.list_symbols();
        let texts = self.collect_choices(arguments, &symbols);
        let mut suspects = Vec::new();
        for symbol in &symbols {
            let count = suspects.len();
            let elements = list_elements(&symbol.value);
            if elements.len() <= MAX_ELEMENTS {
                let elements = elements.iter().enumerate();
                suspects.extend(elements.filter_map(|it| self.try_element(symbol, it, &texts)));
            }
            if suspects.len() == count {
                suspects.extend(self.try_collection(symbol));
            }
        }
        suspects
    }

    /// A literal that would undo the change if it were `old_text`.
    pub(super) fn judge_literal(&self, location: Location, old_text: &str) -> Suspect {
        Suspect {
            text: self.judge_text(location, Some(old_text)),
            fit: self.fit_of_name_part(old_text),
        }
    }

    /// Whether a call or a unit passes a text that the recorded name lacks.
    pub(super) fn has_new_input(&self, name: &str) -> bool {
        let name = name.to_lowercase();
        self.evaluation.list_read_inputs().iter().any(|input| {
            !input.is_default
                && input
                    .value
                    .as_text()
                    .is_some_and(|text| !name.contains(&text.to_lowercase()))
        })
    }

    /// Lists the variables and locals that the fact needs. They are sorted, so that the limit of
    /// trials always has the same effect.
    fn list_symbols(&self) -> Vec<ReadSymbol> {
        let cache = self.evaluation.symbol_values.borrow();
        let mut symbols: Vec<_> = cache
            .iter()
            .filter_map(|((instance, symbol), value)| {
                Some(ReadSymbol {
                    instance: *instance,
                    symbol: symbol.clone(),
                    value: value.clone()?,
                })
            })
            .collect();
        symbols.retain(|it| !matches!(it.symbol, ModuleSymbol::Output(_)));
        symbols.sort_by(|a, b| (a.instance, &a.symbol).cmp(&(b.instance, &b.symbol)));
        symbols
    }

    /// The texts that a condition may compare with, and the keys that a lookup may find.
    fn collect_choices(&self, arguments: &[Argument], symbols: &[ReadSymbol]) -> BTreeSet<String> {
        let mut texts = BTreeSet::new();
        let definitions: Vec<_> = symbols
            .iter()
            .filter_map(|it| self.definition(it))
            .collect();
        for argument in arguments.iter().chain(&definitions) {
            collect_texts(&argument.value, &mut texts);
        }
        for symbol in symbols {
            symbol.value.map_all(&mut |part| {
                texts.extend(part.entries().iter().map(|entry| entry.key.to_string()));
                texts.extend(part.as_text().map(str::to_owned));
                part
            });
        }
        texts
    }

    /// The expression of a local, or the argument of a call.
    fn definition(&self, read: &ReadSymbol) -> Option<Argument<'a>> {
        let tree = self.evaluation.tree;
        let node = &tree.nodes()[self.evaluation.module_node(read.instance)];
        match &read.symbol {
            ModuleSymbol::Local(name) => node.module.local(name),
            ModuleSymbol::Variable(name) => node.caller.as_ref()?.1.attribute(name),
            ModuleSymbol::Output(_) => None,
        }
    }

    /// The fact, if a symbol had another value. `None` after the last allowed trial.
    fn evaluate_with(&self, read: &ReadSymbol, value: Value) -> Option<Value> {
        self.trials.update(|count| count + 1);
        if self.trials.get() > MAX_TRIALS {
            return None;
        }
        let trial = self.evaluation.with_inputs(self.evaluation.inputs);
        let instance = trial.find_instance(&self.evaluation.instance_path(read.instance)?)?;
        trial
            .symbol_values
            .borrow_mut()
            .insert((instance, read.symbol.clone()), Some(value));
        Some((self.evaluate_fact)(&trial))
    }

    /// Tries other values for one element of a variable or a local, to see whether it is a suspect.
    fn try_element(
        &self,
        read: &ReadSymbol,
        (position, element): (usize, &Value),
        texts: &BTreeSet<String>,
    ) -> Option<Suspect> {
        let origin = element.origin.as_ref();
        let literal = origin.filter(|it| !it.is_computed);
        let is_variable = matches!(read.symbol, ModuleSymbol::Variable(_));
        let is_root_variable = is_variable && read.instance == InstanceId::ROOT;
        // Such a value has its own trial, at the symbol that it comes from.
        let is_passed_on = origin.is_some_and(|it| it.last_reference.is_some());
        // Any key of a list can be edited into the missing one.
        let is_key = matches!(self.recorded, RecordedFact::Presence(_))
            && read.value.is_collection()
            && element.as_text().is_some();
        if is_key || is_passed_on && !is_root_variable || literal.is_none() && !is_variable {
            return None;
        }
        let evaluate = |new: &Value| self.evaluate_with(read, replace(&read.value, position, new));
        if evaluate(&Value::unknown())?.is_known() {
            return None;
        }
        let restores =
            |new: &Value| evaluate(new).is_some_and(|it| self.recorded.is_restored_by(&it));
        let marked = evaluate(&Value::text(MARKER))?;
        let (old, fit) = match self.cut_name_part(&marked) {
            Some(part) if restores(&Value::text(part)) => {
                (Value::text(part), self.fit_of_name_part(part))
            }
            _ => match (list_choices(element, texts).find(restores), self.recorded) {
                (Some(choice), _) => (choice, Fit::Choice),
                (None, RecordedFact::Digests) => (Value::unknown(), Fit::Dependence),
                (None, _) => return None,
            },
        };
        let text = match (self.find_omission(read, element), literal) {
            (Some(header), _) => SuspectText::Omitted(header),
            (None, Some(origin)) => self.judge_text(origin.location.clone(), old.as_text()),
            (None, None) => SuspectText::Computed(self.header(read.instance)),
        };
        Some(Suspect { text, fit })
    }

    /// Tests a whole collection. A deleted element has no text. So a collection is a suspect if the
    /// instances depend on it.
    fn try_collection(&self, read: &ReadSymbol) -> Option<Suspect> {
        let may_have_elements = read.value.is_collection() || read.value.is_null();
        if !may_have_elements
            || !matches!(self.recorded, RecordedFact::Presence(_))
            || self.evaluate_with(read, Value::unknown())?.is_known()
        {
            return None;
        }
        let text = match self.find_omission(read, &read.value) {
            Some(header) => SuspectText::Omitted(header),
            None => match self.find_collection_name(read) {
                Some(name) => SuspectText::Written(name),
                None => SuspectText::Computed(Some(self.header(read.instance)?)),
            },
        };
        let fit = match self.recorded {
            // An empty collection certainly avoids a new instance.
            RecordedFact::Presence(false) => Fit::Choice,
            _ => Fit::Dependence,
        };
        Some(Suspect { text, fit })
    }

    /// Locates the name of the argument, input or local that lists the elements of a collection.
    /// Returns `None` if the collection is computed from others.
    fn find_collection_name(&self, read: &ReadSymbol) -> Option<Location> {
        let inside = match (self.definition(read), &read.symbol) {
            (Some(argument), _) if lists_elements(&argument.value) => {
                Location::new(&argument.file.path, argument.value.span)
            }
            (None, ModuleSymbol::Variable(name)) => {
                let mut inputs =
                    (self.evaluation.stack.unit.iter()).flat_map(|it| it.inputs.entries());
                if let Some(input) = inputs.find(|input| *input.key == **name) {
                    return input.key_location.clone();
                }
                // The conversion to the type of the variable drops the origin of an empty
                // collection.
                let given = self.evaluation.inputs.input(name);
                given
                    .as_ref()
                    .unwrap_or(&read.value)
                    .first_location()?
                    .clone()
            }
            _ => return None,
        };
        let attribute = (self.files)(&inside.path)?.attribute_at(inside.span.start)?;
        Some(Location::new(&inside.path, attribute.name.span))
    }

    /// The header of the call or the unit, if a part of a variable has its default.
    fn find_omission(&self, read: &ReadSymbol, part: &Value) -> Option<Location> {
        let ModuleSymbol::Variable(name) = &read.symbol else {
            return None;
        };
        let evaluation = &self.evaluation;
        let is_given = match read.instance {
            InstanceId::ROOT => evaluation.inputs.input(name).is_some(),
            _ => self.definition(read).is_some(),
        };
        // An optional attribute has its default in the type of the variable.
        let module = &evaluation.tree.nodes()[evaluation.module_node(read.instance)].module;
        let variable = module.variables.get(name)?.base();
        let is_from_type = part.origin.as_ref().is_some_and(|origin| {
            origin.location.path == variable.file.path
                && variable.block().span.contains(origin.location.span)
        });
        if is_given && !is_from_type {
            return None;
        }
        self.header(read.instance)
    }

    fn header(&self, instance: InstanceId) -> Option<Location> {
        match self.evaluation.calling_block(instance) {
            Some(call) => Some(call.block.base().header_location()),
            None => Some(self.evaluation.stack.unit.as_ref()?.location.clone()),
        }
    }

    /// Decides whether the user may have edited a literal. A literal is not the edit if its
    /// argument still has the old text, as in `local.is_live ? "shop" : "test"`. The edit has then
    /// selected another literal.
    fn judge_text(&self, location: Location, old_text: Option<&str>) -> SuspectText {
        let Some(file) = (self.files)(&location.path) else {
            return SuspectText::Computed(None);
        };
        // A variable file has no expressions.
        let may_select = is_module_file(&location.path) || self.evaluation.stack.unit.is_some();
        let mut texts = BTreeSet::new();
        if may_select && let Some(attribute) = file.attribute_at(location.span.start) {
            let mut entries = attribute.value.entries().iter().map(|entry| &entry.value);
            // Each of the `inputs` of a unit is an argument of its own.
            let input = entries.find(|value| value.span.contains(location.span));
            let input = if attribute.name.text == "inputs" {
                input
            } else {
                None
            };
            collect_texts(input.unwrap_or(&attribute.value), &mut texts);
        }
        if old_text.is_some_and(|text| texts.contains(text)) {
            return SuspectText::Computed(None);
        }
        SuspectText::Written(location)
    }

    /// The part of the recorded name that stands in the place of the marker.
    fn cut_name_part(&self, marked: &Value) -> Option<&'a str> {
        let RecordedFact::Name(name) = self.recorded else {
            return None;
        };
        let marked = marked.as_text()?;
        let start = marked.to_ascii_lowercase().find(MARKER)?;
        let rest = name.strip_prefix(&marked[..start])?;
        rest.strip_suffix(&marked[start + MARKER.len()..])
    }

    fn fit_of_name_part(&self, part: &str) -> Fit {
        match self.recorded {
            RecordedFact::Name(name) if name == part => Fit::WholeName,
            _ => Fit::NamePart,
        }
    }
}

fn is_element(value: &Value) -> bool {
    value.is_known() && !value.is_collection()
}

/// The texts, numbers, booleans and nulls of a value, at any depth.
fn list_elements(value: &Value) -> Vec<Value> {
    let mut elements = Vec::new();
    value.map_all(&mut |part| {
        if is_element(&part) {
            elements.push(part.clone());
        }
        part
    });
    elements
}

/// Replaces one of the [elements](list_elements) of a value.
fn replace(value: &Value, position: usize, new: &Value) -> Value {
    let mut positions = 0..;
    value.map_all(&mut |part| {
        if is_element(&part) && positions.next() == Some(position) {
            new.clone()
        } else {
            part
        }
    })
}

/// The values that an element may have had before the edit.
fn list_choices(element: &Value, texts: &BTreeSet<String>) -> impl Iterator<Item = Value> {
    let (own, takes_texts) = match element.data {
        ValueData::Bool(value) => (vec![Value::bool(!value)], false),
        // The last one is larger than a usual `count`.
        ValueData::Number(_) => (Vec::from([0, 1, 100].map(Value::integer)), false),
        _ => {
            let usual = ["", MARKER, "true", "false"].map(Value::text);
            ([&usual[..], &[Value::null(Type::Text)]].concat(), true)
        }
    };
    let count = if takes_texts { texts.len() } else { 0 };
    own.into_iter()
        .chain(texts.iter().take(count).map(|text| Value::text(text)))
}

/// Collects the literal texts and the keys of an expression.
fn collect_texts(expression: &Expression, texts: &mut BTreeSet<String>) {
    let mut pending = vec![expression];
    while let Some(part) = pending.pop() {
        if let ExpressionKind::Template(template) = &part.kind {
            for piece in &template.parts {
                if let TemplatePart::Literal(text, _) = piece {
                    texts.insert(text.to_string());
                }
            }
        }
        let keys = part.entries().iter().filter_map(|it| it.key.literal());
        texts.extend(keys.map(|(key, _)| key.to_owned()));
        pending.extend(part.children());
    }
}

/// Whether an expression is `[…]` or `{…}`, also inside of a conversion such as `toset`.
fn lists_elements(expression: &Expression) -> bool {
    match &expression.kind {
        ExpressionKind::Tuple(_) | ExpressionKind::Object(_) => true,
        ExpressionKind::Call(call) => matches!(&call.arguments[..], [only] if lists_elements(only)),
        _ => false,
    }
}
