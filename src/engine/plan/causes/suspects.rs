//! Finds the *suspects* for a planned change: the variables and locals that could be edited to undo
//! it. They are found by reevaluating the stack with other values until it matches the state again.
//!
//! ```hcl
//! variable "env" { default = "test" }
//! locals { names = { prod = "shop-logs", test = "scratch" } }
//!
//! # In the state, this bucket is named "shop-logs".
//! resource "aws_s3_bucket" "logs" { bucket = local.names[var.env] }
//! ```
//!
//! Setting `env = "prod"` restores the name in the state, so `env` is a suspect. Because the
//! evaluator does the work, this handles any condition, lookup or function.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use gantrycd_inputs::config::{Argument, ConfigFile};
use gantrycd_inputs::project::is_module_file;
use gantrycd_language::eval::{Location, Type, Value, ValueData};
use gantrycd_language::syntax::{Expression, ExpressionKind, TemplatePart};

use crate::evaluation::{Evaluation, InstanceId, ModuleSymbol};

/// The maximum number of reevaluations in one search.
const MAX_TRIALS: usize = 256;

/// The elements of a collection that is larger than this aren't tried individually.
const MAX_ELEMENTS: usize = 32;

/// A probe value that reveals where a variable or local ends up in a name. It consists of lowercase
/// letters, which most functions preserve.
const MARKER: &str = "qzjxq";

/// Looks up a configuration file in the workspace by its path.
pub type FileLookup<'a> = &'a dyn Fn(&Path) -> Option<Arc<ConfigFile>>;

/// A value that could be edited to undo a planned change.
pub(super) struct Suspect {
    pub(super) text: SuspectText,
    fit: Fit,
}

/// Where a suspect's value comes from in the source.
pub(super) enum SuspectText {
    /// The location of a literal, or of the name that a collection is assigned to.
    Written(Location),
    /// A default applies, because the module call or Terragrunt unit with this header doesn't set
    /// the value.
    Omitted(Location),
    /// An expression computes or selects the value. Contains the header of the enclosing module
    /// call or unit, if it's known.
    Computed(Option<Location>),
}

/// How a suspect undoes the change, ordered from the strongest evidence to the weakest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Fit {
    /// Another value selects a name or an instance that still exists in the configuration.
    Choice,
    /// The value is one part of the name, and the other parts still match the state.
    NamePart,
    /// The value would have to be the entire old name. Any argument that overrides the name fits
    /// this way.
    WholeName,
    /// The result depends on the value, but the old value is unknown. For example, a collection may
    /// have lost an element.
    Dependence,
}

/// Keeps only the suspects with the strongest evidence.
pub(super) fn keep_strongest(suspects: &mut Vec<Suspect>) {
    let best = suspects.iter().map(|suspect| suspect.fit).min();
    suspects.retain(|suspect| Some(suspect.fit) == best);
}

/// A fact from the state that editing a suspect must restore.
#[derive(Clone, Copy)]
pub(super) enum RecordedFact<'a> {
    Name(&'a str),
    /// Whether a particular instance of a block exists.
    Presence(bool),
    /// An argument matches its digests in the cached state. They don't reveal the old value.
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

/// A search for the values that could be edited to restore one [`RecordedFact`]. `evaluate_fact`
/// computes the corresponding result from the configuration.
pub(super) struct SuspectSearch<'a> {
    /// An evaluation that has computed nothing but the fact, so its cache contains just the values
    /// that the fact depends on.
    evaluation: Evaluation<'a>,
    files: FileLookup<'a>,
    recorded: RecordedFact<'a>,
    evaluate_fact: &'a dyn Fn(&Evaluation) -> Value,
    trials: Cell<usize>,
}

/// A variable or local that was read while evaluating the fact.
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

    /// Tries other values for each variable and local that the fact depends on. `arguments` are the
    /// expressions that determine the fact.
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

    /// Creates a suspect for a literal that would undo the change if it were `old_text`.
    pub(super) fn judge_literal(&self, location: Location, old_text: &str) -> Suspect {
        Suspect {
            text: self.judge_text(location, Some(old_text)),
            fit: self.fit_of_name_part(old_text),
        }
    }

    /// Whether a module call or Terragrunt unit passes in a string that doesn't occur in `name`,
    /// the name in the state.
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

    /// Lists the variables and locals that the fact depends on. They are sorted so that
    /// [`MAX_TRIALS`] truncates the search deterministically.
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

    /// Collects the strings to try as alternative values: those that a condition may compare
    /// against, and the keys that a lookup may find.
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

    /// Returns the expression that defines a local, or the module call's argument that sets a
    /// variable.
    fn definition(&self, read: &ReadSymbol) -> Option<Argument<'a>> {
        let tree = self.evaluation.tree;
        let node = &tree.nodes()[self.evaluation.module_node(read.instance)];
        match &read.symbol {
            ModuleSymbol::Local(name) => node.module.local(name),
            ModuleSymbol::Variable(name) => node.caller.as_ref()?.1.attribute(name),
            ModuleSymbol::Output(_) => None,
        }
    }

    /// Evaluates the fact with the symbol `read` set to `value`. Returns `None` once [`MAX_TRIALS`]
    /// is exceeded.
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

    /// Tries other values for one element of a variable or local, to see whether that element is a
    /// suspect.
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
        // A value that is merely passed on is tried separately, at the symbol that it comes from.
        let is_passed_on = origin.is_some_and(|it| it.last_reference.is_some());
        // Any string in a collection could be edited into the missing instance key, so trying one
        // proves nothing.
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
        let (old, fit) = match self.extract_name_part_at_marker(&marked) {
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

    /// Tests a collection as a whole. A deleted element has no location in the source, so the
    /// collection itself is a suspect if the instances depend on it.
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
            // Emptying the collection is a sure way to avoid the new instance.
            RecordedFact::Presence(false) => Fit::Choice,
            _ => Fit::Dependence,
        };
        Some(Suspect { text, fit })
    }

    /// Locates the name of the argument, input or local that lists a collection's elements. Returns
    /// `None` if the collection is computed from other values.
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
                // Prefer the raw input, because converting an empty collection to the variable's
                // type discards its origin.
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

    /// If `part` of a variable comes from a default, returns the header of the module call or
    /// Terragrunt unit that doesn't set it.
    fn find_omission(&self, read: &ReadSymbol, part: &Value) -> Option<Location> {
        let ModuleSymbol::Variable(name) = &read.symbol else {
            return None;
        };
        let evaluation = &self.evaluation;
        let is_given = match read.instance {
            InstanceId::ROOT => evaluation.inputs.input(name).is_some(),
            _ => self.definition(read).is_some(),
        };
        // The default of an optional attribute is declared in the variable's type.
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

    /// Decides whether the user may have edited the literal at `location`.
    ///
    /// If the enclosing argument still contains the old string, as in
    /// `local.is_live ? "shop" : "test"`, then the edit selected a different literal instead of
    /// changing this one.
    fn judge_text(&self, location: Location, old_text: Option<&str>) -> SuspectText {
        let Some(file) = (self.files)(&location.path) else {
            return SuspectText::Computed(None);
        };
        // A variable file can't contain expressions that select between literals.
        let may_select = is_module_file(&location.path) || self.evaluation.stack.unit.is_some();
        let mut texts = BTreeSet::new();
        if may_select && let Some(attribute) = file.attribute_at(location.span.start) {
            let mut entries = attribute.value.entries().iter().map(|entry| &entry.value);
            // Treat each entry in a Terragrunt unit's `inputs` as a separate argument.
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

    /// Given a name that was evaluated with [`MARKER`], returns the part of the old name that
    /// corresponds to the marker.
    fn extract_name_part_at_marker(&self, marked: &Value) -> Option<&'a str> {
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

/// Lists the known strings, numbers, booleans and nulls in a value, at any depth.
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

/// Replaces the [element](list_elements) at `position` in a value.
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

/// Lists plausible values that an element may have had before the edit.
fn list_choices(element: &Value, texts: &BTreeSet<String>) -> impl Iterator<Item = Value> {
    let (own, takes_texts) = match element.data {
        ValueData::Bool(value) => (vec![Value::bool(!value)], false),
        // 100 is larger than a typical `count`.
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

/// Collects the string literals and object keys in an expression.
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

/// Whether an expression is `[…]` or `{…}`, possibly wrapped in a conversion such as `toset`.
fn lists_elements(expression: &Expression) -> bool {
    match &expression.kind {
        ExpressionKind::Tuple(_) | ExpressionKind::Object(_) => true,
        ExpressionKind::Call(call) => matches!(&call.arguments[..], [only] if lists_elements(only)),
        _ => false,
    }
}
