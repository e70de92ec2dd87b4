//! Builds configurations for a resource type from its schema, using made-up argument values.
//!
//! The probe learns which arguments force replacement by having the real provider plan these
//! configurations. Each *trial* changes one argument from one value to another.
//!
//! `hints.json` supplies what the schema doesn't say (*hints*), such as valid values and *seeds*. A
//! seed is a set of extra arguments without which the provider can't plan a type.
//!
//! Arguments and blocks are identified by dotted paths without indexes, such as `rule.type`.
//! Wherever a function takes `block: &str`, it is the path of a nested block, or empty for the
//! resource's top level.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use regex_lite::Regex;
use serde_json::{Value as Json, json};

use crate::hints::{Hints, Seed, TypeHints};
use crate::protocol::{Block, Diagnostic};
use crate::schema::{Kind, Scalar};
use crate::value;

/// The words that all made-up strings are built from, so that they can be recognized in a plan.
pub const TEXTS: [&str; 2] = ["alpha1", "bravo2"];

/// An argument to probe, with the values to try for it.
#[derive(Clone)]
pub struct Argument {
    pub path: String,
    /// A string, number or boolean, or a list of one of those.
    pub kind: Kind,
    pub is_required: bool,
    pub is_computed: bool,
    /// Whether the provider only accepts a fixed set of values.
    pub is_enumeration: bool,
    /// The values to try, of which there are at least two.
    pub values: Vec<Json>,
}

impl Argument {
    pub fn first_value(&self) -> &Json {
        &self.values[0]
    }

    pub fn last_value(&self) -> &Json {
        &self.values[self.values.len() - 1]
    }

    /// Returns at most six of the values, including the first and last. Trials use every pair, so
    /// more would be too slow.
    pub fn few_values(&self) -> Vec<&Json> {
        let others = &self.values[..self.values.len() - 1];
        others.iter().take(5).chain([self.last_value()]).collect()
    }

    /// Turns a string or number into a value for this argument, by wrapping it in a list if needed.
    pub fn wrap(&self, element: impl Into<Json>) -> Json {
        wrap(self.kind, element.into())
    }
}

fn wrap(kind: Kind, element: Json) -> Json {
    if kind.is_list {
        json!([element])
    } else {
        element
    }
}

/// Builds configurations for one resource type.
pub struct Configs<'a> {
    pub type_name: &'a str,
    pub schema: &'a Block,
    /// All of `hints.json`.
    pub hints: &'a Hints,
    /// The part of `hints.json` that is about this type.
    pub type_hints: TypeHints,
    /// What validation errors have revealed about each argument's allowed values, by path.
    constraints: BTreeMap<String, Constraint>,
}

/// What the provider's validation requires of an argument.
enum Constraint {
    /// One of these values.
    Enumeration(Vec<Json>),
    /// A string in a particular format, such as an ARN or JSON. Holds two examples.
    Format([Json; 2]),
}

impl<'a> Configs<'a> {
    pub fn new(type_name: &'a str, schema: &'a Block, hints: &'a Hints) -> Self {
        Self {
            type_name,
            schema,
            hints,
            type_hints: hints.for_type(type_name),
            constraints: BTreeMap::new(),
        }
    }

    /// Lists the arguments directly inside `block`, except sensitive and write-only ones.
    pub fn arguments(&self, block: &str) -> Vec<Argument> {
        let schema = self.schema.block(block);
        let attributes = schema.into_iter().flat_map(|it| &it.attributes);
        let attributes = attributes.filter(|it| !it.is_sensitive && !it.is_write_only);
        let arguments = attributes.filter_map(|attribute| {
            let (path, kind) = (value::join(block, &attribute.name), attribute.kind()?);
            Some(Argument {
                kind,
                is_required: attribute.is_required,
                is_computed: attribute.is_computed,
                is_enumeration: self.is_enumeration(&path),
                values: self.values(&path, kind),
                path,
            })
        });
        // The plugin SDK declares an optional `id` on every type, but it isn't a real argument.
        arguments.filter(|it| it.path != "id").collect()
    }

    pub fn is_enumeration(&self, path: &str) -> bool {
        matches!(self.constraints.get(path), Some(Constraint::Enumeration(_)))
    }

    /// Returns the values to try for any attribute, including secrets and string maps. The result
    /// is empty for other complex types, such as objects.
    pub fn samples(&self, path: &str) -> Vec<Json> {
        let Some(attribute) = self.schema.attribute(path) else {
            return Vec::new();
        };
        match attribute.kind() {
            Some(kind) => self.values(path, kind),
            None if attribute.value_type == r#"["map","string"]"# => {
                vec![json!({ "key": TEXTS[0] })]
            }
            None => Vec::new(),
        }
    }

    /// Chooses an argument's values from the first source that has any: the type's hints,
    /// validation errors, the samples that `hints.json` lists for all types, or made-up defaults.
    fn values(&self, path: &str, kind: Kind) -> Vec<Json> {
        let mut samples = self.hints.samples.iter();
        let elements = match (self.type_hints.values.get(path), self.constraints.get(path)) {
            (Some(values), _) | (None, Some(Constraint::Enumeration(values))) => values.clone(),
            (None, Some(Constraint::Format(values))) => values.to_vec(),
            (None, None) => match kind.scalar {
                Scalar::Switch => vec![json!(false), json!(true)],
                Scalar::Number => vec![json!(1), json!(2), json!(100)],
                Scalar::Text => match samples.find(|it| it.arguments.matches(self.type_name, path))
                {
                    Some(samples) => samples.values.clone(),
                    None => TEXTS.map(Json::from).to_vec(),
                },
            },
        };
        elements.into_iter().map(|it| wrap(kind, it)).collect()
    }

    /// Records the allowed values or format that a validation error demands for an argument, so
    /// that later configurations satisfy it. `block` is the block being probed. Returns whether the
    /// constraint is new.
    pub fn read_demand(&mut self, block: &str, error: &Diagnostic) -> bool {
        let text = error.text();
        let paths = paths_in_error(block, error);
        let argument = paths.into_iter().find_map(|path| {
            let kind = self.schema.attribute(&path)?.kind()?;
            Some((path, kind.scalar))
        });
        let Some((path, scalar)) = argument else {
            return false;
        };
        match parse_constraint(&text, scalar) {
            Some(constraint) if !self.constraints.contains_key(&path) => {
                self.constraints.insert(path, constraint);
                true
            }
            _ => false,
        }
    }

    /// Builds the smallest configuration that contains `block` and the given `(path, value)`
    /// settings, along with any seeds that they need.
    pub fn build(&self, block: &str, settings: &[(&str, &Json)]) -> Json {
        let mut config = self.required(self.schema, "");
        self.apply_seed(&mut config, "", &self.type_hints.seed);
        // `with` holds the seeds that are only needed for a particular block or argument.
        for (path, seed) in &self.type_hints.with {
            if value::is_within(block, path) {
                self.apply_seed(&mut config, "", seed);
            }
        }
        self.add_block(&mut config, block);
        for (path, content) in settings {
            if let Some(seed) = self.type_hints.with.get(*path)
                && !content.is_null()
            {
                // The seed may refer to the value being tried as `$value`.
                let mut seed = seed.clone();
                seed.values_mut()
                    .for_each(|it| value::substitute(it, "$value", content));
                self.apply_seed(&mut config, "", &seed);
            }
        }
        for (path, content) in settings {
            self.set(&mut config, path, content);
        }
        config
    }

    /// Sets a value in a configuration or state, adding the enclosing block if it is missing.
    pub fn set(&self, object: &mut Json, path: &str, content: &Json) {
        self.add_block(object, value::split(path).0);
        if let Some(target) = value::first_mut(object, path) {
            target.clone_from(content);
        }
    }

    /// Adds the nested block at `path` with its required arguments, unless it is already there.
    fn add_block(&self, object: &mut Json, path: &str) {
        if let Some(nested) = self.schema.nested(path)
            && value::is_empty(value::first(object, path))
        {
            self.set(object, path, &json!([self.required(&nested.block, path)]));
        }
    }

    /// Builds the block at the path `block` with only its required arguments and nested blocks.
    fn required(&self, schema: &Block, block: &str) -> Json {
        let mut object = schema.empty_value();
        for attribute in schema.attributes.iter().filter(|it| it.is_required) {
            let path = value::join(block, &attribute.name);
            object[&attribute.name] = self.samples(&path).into_iter().next().into();
        }
        for nested in schema.sequences().filter(|it| it.min_items > 0) {
            let path = value::join(block, &nested.name);
            object[&nested.name] = json!([self.required(&nested.block, &path)]);
        }
        object
    }

    /// Merges a seed from `hints.json` into a block, skipping names that this provider version
    /// lacks.
    fn apply_seed(&self, object: &mut Json, block: &str, seed: &Seed) {
        for (name, content) in seed {
            let path = value::join(block, name);
            if let (Some(nested), Some(seeds)) = (self.schema.nested(&path), content.as_array()) {
                let blocks = seeds.iter().filter_map(Json::as_object).map(|seed| {
                    let mut inner = self.required(&nested.block, &path);
                    self.apply_seed(&mut inner, &path, seed);
                    inner
                });
                object[name] = blocks.collect();
            } else if let Some(target) = object.get_mut(name) {
                target.clone_from(content);
            }
        }
    }
}

/// Returns the paths that an error might refer to. Terraform's protocol can't address an element of
/// a set, so the diagnostic's own path stops at a set of blocks, and the rest has to be parsed from
/// the message.
fn paths_in_error(block: &str, error: &Diagnostic) -> Vec<String> {
    static PATH: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r#"expected "?([\w.]+)"? to be|Path: (.*)"#).unwrap());
    let attribute = error.attribute.dotted();
    let is_in_block = value::is_within(block, &attribute);
    let mut paths = vec![attribute];
    if let Some(found) = PATH.captures(&error.text())
        && let Some(path) = found.get(1).or(found.get(2))
    {
        let path = without_indexes(path.as_str());
        // The path in the message may be relative to the block or to the resource.
        paths.extend(is_in_block.then(|| value::join(block, &path)));
        paths.push(path);
    }
    paths
}

/// Turns `rule.0.type` and `rule[Value({"ids":[]})].type` into `rule.type`.
fn without_indexes(path: &str) -> String {
    let mut depth = 0;
    let mut path = path.to_owned();
    path.retain(|letter| {
        depth += i32::from(letter == '[') - i32::from(letter == ']');
        depth == 0 && letter != ']'
    });
    Vec::from_iter(path.split('.').filter(|name| name.parse::<u32>().is_err())).join(".")
}

/// Extracts the allowed values or the required format from a validation error's message.
fn parse_constraint(error: &str, scalar: Scalar) -> Option<Constraint> {
    static LIST: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"(?is)(?:one of|valid values(?: are)?):? \[(.*?)\]").unwrap());
    static ITEM: LazyLock<Regex> = LazyLock::new(|| Regex::new(r#""[^"]*"|[^\s,]+"#).unwrap());
    if let Some(list) = LIST.captures(error) {
        let items = ITEM
            .find_iter(&list[1])
            .map(|it| it.as_str().trim_matches('"'));
        let mut items = Vec::from_iter(items.filter(|item| !item.is_empty()));
        // Some lists are printed from a Go map, so their order is random.
        items.sort_by_key(|item| (item.to_lowercase(), *item));
        items.dedup_by_key(|item| item.to_lowercase());
        let (mut values, fallback): (Vec<Json>, _) = match scalar {
            Scalar::Text => (items.into_iter().map(Json::from).collect(), json!(TEXTS[1])),
            Scalar::Number => (items.iter().flat_map(|it| it.parse()).collect(), json!(99)),
            Scalar::Switch => return None,
        };
        // A trial needs two values, so make up a second one. Most types will plan a value even if
        // it isn't allowed.
        if values.len() == 1 {
            values.push(fallback);
        }
        (!values.is_empty()).then_some(Constraint::Enumeration(values))
    } else if error.contains("cannot be parsed as an ARN") {
        let arn = |name| json!(format!("arn:aws:iam::111122223333:role/{name}"));
        Some(Constraint::Format(TEXTS.map(arn)))
    } else if error.contains("not valid JSON") {
        let document = |name| json!(json!({ "Id": name }).to_string());
        Some(Constraint::Format(TEXTS.map(document)))
    } else if error.contains("valid RFC3339") {
        let times = ["2030-01-01T00:00:00Z", "2031-01-01T00:00:00Z"];
        Some(Constraint::Format(times.map(Json::from)))
    } else {
        None
    }
}
