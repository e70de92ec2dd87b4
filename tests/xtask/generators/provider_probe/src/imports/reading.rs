//! Analyzes a provider's Go source to find out which arguments are set when a resource type is
//! imported.
//!
//! An import runs the type's importer and then its Read function. These write to the state with
//! `d.Set("name", value)`, and look up the prior state with `d.Get("name")`. [`ImportCode::find`]
//! collects such calls line by line, and [`ImportCode::reading`] classifies an argument from them.
//!
//! Azure's *typed resources* fill in a struct instead of calling `d.Set`, so assignments to its
//! fields are collected too.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use regex_lite::Regex;
use serde_json::Value as Json;

use super::go::{self, Function, GoPackage};
use crate::value;

/// How a type's importer and Read function populate an argument.
#[derive(Clone, PartialEq, Debug)]
pub enum Reading {
    /// It is set from the cloud's response or from the import ID.
    Read,
    /// It is set, but the code also looks at its value in the prior state.
    Mixed,
    /// It is always set to this value.
    Constant(Json),
    /// It is copied from the prior state, which is empty during an import.
    Copied,
    /// It is never set.
    Never,
    /// It isn't in the source, or it is set by code that this analysis doesn't follow.
    Unclear,
}

/// The assignments and state lookups in the code that runs during an import.
#[derive(Default)]
pub struct ImportCode {
    /// The expressions assigned to each top-level argument.
    top_level: BTreeMap<String, Vec<String>>,
    /// The expressions assigned to arguments in nested blocks, keyed by the last name in the path.
    nested: BTreeMap<String, Vec<String>>,
    /// Whether the code loops over a map and sets each key as a top-level argument.
    has_dynamic_set: bool,
    /// The paths that are looked up in the prior state.
    looked_up: BTreeSet<String>,
    /// The paths that a function returns straight from the prior state.
    copied: BTreeSet<String>,
    /// The named capture groups in the patterns that parse the import ID.
    pub id_parts: BTreeSet<String>,
    /// The string literals in the type's file and in the schema functions that it calls, which
    /// include the names of all its arguments.
    declared: BTreeSet<String>,
}

/// Maps each resource type in a package to the file that defines it.
pub fn find_types<'a>(package: &GoPackage<'a>) -> BTreeMap<String, &'a str> {
    // A line that names the type defined in its own file, such as `// @SDKResource("aws_vpc"` or
    // `return "azurerm_shop"`.
    static DEFINITION: LazyLock<Regex> = LazyLock::new(|| {
        let starts = r"// @(?:SDK|Framework)Resource\(|[\w. ]+Name = |Name: +|return ";
        Regex::new(&format!(r#"^(?:{starts})"((?:aws|google|azurerm)_\w+)""#)).unwrap()
    });
    // An entry in Azure's map of types, such as `"azurerm_shop": resourceShop()`. The type is
    // defined wherever that constructor is.
    static REGISTRATION: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r#""(azurerm_\w+)"(?::|\] =) +(\w+)\(\)"#).unwrap());
    let mut types = BTreeMap::new();
    let is_resource_file = |file: &str| {
        let others = [
            "_test.go",
            "data_source",
            "ephemeral",
            "_resource_list.go",
            "sweep",
        ];
        !others.iter().any(|it| file.contains(it)) && !file.starts_with("list_google")
    };
    for (file, text) in package.files.iter().filter(|it| is_resource_file(it.0)) {
        let prefixes = ["\"aws_", "\"google_", "\"azurerm_"];
        for line in text.lines() {
            if !prefixes.iter().any(|prefix| line.contains(prefix)) {
                continue;
            }
            if let Some(found) = DEFINITION.captures(line.trim_start()) {
                types.entry(found[1].to_owned()).or_insert(file.as_str());
            } else if let Some(found) = REGISTRATION.captures(line)
                && let Some(constructor) = package.find(&found[2], file)
                && is_resource_file(constructor.file)
            {
                types.insert(found[1].to_owned(), constructor.file);
            }
        }
    }
    types
}

impl ImportCode {
    /// Analyzes the resource type defined in `file`. Returns `None` if it doesn't support
    /// importing, or doesn't declare its importer in the usual way.
    pub fn find<'a>(package: &GoPackage<'a>, file: &'a str) -> Option<Self> {
        let text = package.files[file].as_str();
        let fields = ["Importer:", "Read:", "ReadContext:", "ReadWithoutTimeout:"];
        let mut code = Vec::from_iter(fields.iter().flat_map(|it| go::sections(text, it)));
        // Azure's typed resources implement an interface instead of filling in those fields.
        let is_typed = text.contains(") IDValidationFunc() ");
        if is_typed {
            let methods = ["Read", "CustomImporter"].map(|name| package.find(name, file));
            code.extend(methods.into_iter().flatten().map(|it| it.text));
        } else if !text.contains("\tImporter:") {
            return None;
        }
        let is_schema = |function: &Function| {
            let signature = function.text.lines().next().unwrap_or_default();
            signature.ends_with(".Resource {") || signature.ends_with(".Schema {")
        };
        // Add the helpers that this code calls, except for those that don't run during an import.
        let is_wanted = |it: &Function| {
            let is_operation = it.is_method && ["Create", "Update", "Delete"].contains(&it.name);
            !is_schema(it) && !is_operation && !it.file.ends_with("_test.go")
        };
        for root in code.clone() {
            code.extend(package.reach(root, file, is_wanted));
        }

        let mut found = Self::default();
        let models = struct_fields(package);
        for line in code.iter().flat_map(|text| text.lines()) {
            found.read_line(line.trim(), &models);
        }
        let declarations = package.reach(text, file, is_schema).into_iter();
        let lines = declarations.chain([text]).flat_map(str::lines);
        found.declared = lines.flat_map(go::literals).map(str::to_owned).collect();
        Some(found)
    }

    /// Records the lookups and assignments in one line of Go. `models` comes from
    /// [`struct_fields`].
    fn read_line(&mut self, line: &str, models: &BTreeMap<&str, Vec<&str>>) {
        if line.starts_with("//") {
            return;
        }
        for lookup in [".Get(\"", ".GetOk(\"", ".GetOkExists(\""] {
            for rest in line.split(lookup).skip(1) {
                let path = go::without_indexes(rest.split('"').next().unwrap_or_default());
                // Without an operator, the line returns the prior value unchanged.
                if line.starts_with("return d.Get(") && !line.contains(['=', '&', '|']) {
                    self.copied.insert(path.clone());
                }
                self.looked_up.insert(path);
            }
        }
        // A named group such as `(?P<name>[^/]+)` fills an argument from the import ID.
        let groups = line
            .split("(?P<")
            .skip(1)
            .flat_map(|it| go::words(it).next());
        self.id_parts.extend(groups.map(str::to_owned));

        self.has_dynamic_set |= line.contains("d.Set(k, ");

        let add = |map: &mut BTreeMap<String, Vec<String>>, name: &str, expression: &str| {
            let expressions = map.entry(name.to_owned()).or_default();
            expressions.push(expression.trim().to_owned());
        };
        // Returns the name between `start` and `end`, and the rest of the line. The three branches
        // below handle `d.Set("name", x)`, then `m["name"] = x` or `"name": x` in the map for a
        // nested block, and finally `model.Field = x` or `Field: x` in a struct.
        let split_assignment = |start: &str, end: &str| line.split_once(start)?.1.split_once(end);
        if let Some((name, expression)) = split_assignment(".Set(\"", "\",") {
            // A resource identity repeats some arguments, but setting it doesn't populate them.
            if !line.contains("identity.Set(") {
                add(&mut self.top_level, name, expression);
            }
        } else if let Some((name, expression)) =
            split_assignment("[\"", "\"] =").or(split_assignment("\"", "\":"))
        {
            add(&mut self.nested, name, expression);
        } else if let Some((target, expression)) = line.split_once(" = ").or(line.split_once(": "))
        {
            for field in go::words(target) {
                for name in models.get(field).into_iter().flatten() {
                    // By convention, `state` and `config` hold the decoded prior state.
                    let copies = ["state", "config"].map(|it| format!("{it}.{field}"));
                    let lookup = format!(".Get(\"{name}\")");
                    let is_copy = copies
                        .iter()
                        .any(|it| it == expression.trim_end_matches(','));
                    let expression = if is_copy { &lookup } else { expression };
                    add(&mut self.top_level, name, expression);
                    add(&mut self.nested, name, expression);
                }
            }
        }
    }

    /// Works out how an import populates the argument at `path`. `siblings` are the names of the
    /// attributes in the same block.
    pub fn reading(&self, path: &str, siblings: &[&str]) -> Reading {
        let (block, name) = value::split(path);
        let assignments = match block {
            "" => &self.top_level,
            _ => &self.nested,
        };
        if self.id_parts.contains(path) {
            return Reading::Read;
        }
        if self.copied.contains(path) {
            return Reading::Copied;
        }
        let in_loop = self.nested.get(name).filter(|_| self.has_dynamic_set);
        let Some(expressions) = assignments.get(name).or(in_loop) else {
            // The argument is never assigned. If none of its siblings is either, code in another
            // package may be populating the whole block.
            let is_followed = siblings.iter().any(|it| assignments.contains_key(*it));
            return match is_followed && self.declared.contains(name) {
                true => Reading::Never,
                false => Reading::Unclear,
            };
        };
        let is_copy = |it: &&String| it.contains(".Get(") && it.contains(&format!("{name}\")"));
        // A `flatten` function has other inputs too, and only takes some parts from the prior
        // state.
        let is_copy = |it: &&String| is_copy(it) && !it.to_lowercase().contains("flatten");
        // Ignoring copies, `constants` is `Some` if every assigned expression is a literal.
        let others = expressions.iter().filter(|it| !is_copy(it));
        let constants = Option::<Vec<_>>::from_iter(others.map(|it| constant(it)));
        match constants.as_deref() {
            // Every assignment is a copy.
            Some([]) => Reading::Copied,
            // Several constants, such as `true` in one branch and `false` in another, mean that the
            // argument is read.
            Some([only]) if block.is_empty() => Reading::Constant(only.clone()),
            _ if self.looked_up.contains(path) => Reading::Mixed,
            _ => Reading::Read,
        }
    }
}

/// Parses the literal at the start of an expression such as `true); err != nil {`, if there is one.
fn constant(expression: &str) -> Option<Json> {
    let literal = expression.split([')', ',']).next()?;
    literal.parse().ok()
}

/// Maps Go field names to the arguments in their `tfschema` tags. Azure's typed resources populate
/// structs instead of calling `d.Set`.
fn struct_fields<'a>(package: &GoPackage<'a>) -> BTreeMap<&'a str, Vec<&'a str>> {
    let mut fields = BTreeMap::<_, Vec<_>>::new();
    for text in package.files.values() {
        for (position, tag) in text.match_indices("`tfschema:\"") {
            let line = text[..position].rsplit('\n').next().unwrap_or_default();
            let names = go::words(line).zip(go::words(&text[position + tag.len()..]));
            for (field, argument) in names.take(1) {
                let arguments = fields.entry(field).or_default();
                if !arguments.contains(&argument) {
                    arguments.push(argument);
                }
            }
        }
    }
    fields
}
