//! Fuzzes the HCL expression evaluator. If it computes a result although a variable is unknown,
//! that result must hold for any value of the variable. A secret must stay marked as sensitive, and
//! a string written as HCL must read back unchanged.

use std::path::Path;
use std::sync::Arc;

use gantrycd_base::text::{Source, Span};
use gantrycd_language::eval::{
    Budget, Marks, ResolvedReference, Scope, Value, evaluate, json_to_value, parse_type_constraint,
    value_to_json,
};
use gantrycd_language::syntax::{Expression, parse_expression, string_literal};
use serde_json::json;

use super::spans::assert_valid_span;
use super::{Target, read_files};

pub const TARGET: Target = Target {
    name: "eval",
    check,
    fixtures,
};

/// The value of the sensitive variable `var.secret`.
const SECRET: &str = "7e3a91c5d04b";

/// Returns the sample expressions in `tests/real/tools/terraform/expressions`. Those files have one
/// expression per line, as well as blank lines and `#` comments.
fn fixtures() -> Vec<Vec<u8>> {
    let files = ["functions.txt", "operators.txt", "values.txt", "yaml.txt"];
    let texts = files.map(|name| read_files("real/tools/terraform/expressions", name).concat());
    let lines = texts.iter().flat_map(|it| it.split(|byte| *byte == b'\n'));
    let expressions = lines.filter(|line| !matches!(line, [] | [b'#', ..]));
    expressions.map(Vec::from).collect()
}

/// Resolves the variables and local values that the seed expressions refer to.
struct FixtureScope {
    /// The value of `var.unset` and `var.unset_text`, which is either unknown or a sample value.
    unset: Value,
}

impl Scope for FixtureScope {
    fn resolve(&self, root: &str, names: &[&str]) -> Option<ResolvedReference> {
        let value = match (root, *names.first()?) {
            ("var", "unset" | "unset_text") => self.unset.clone(),
            ("var", "realm") => Value::text("alice"),
            ("var", "secret") => Value::text(SECRET).with_marks(Marks::SENSITIVE),
            ("local", "tags") => json_to_value(&json!({"Name": "web", "count": 3, "none": null})),
            ("local", "list") => Value::texts(["a", "b", "c"]),
            ("local", "users") => json_to_value(&json!([{"name": "a"}, {"name": "b", "age": 2}])),
            _ => return None,
        };
        // Only the first name after `var` or `local` was resolved.
        let names_used = 1;
        Some(ResolvedReference::new(value, names_used))
    }
}

fn check(input: &[u8]) {
    let Ok(source) = Source::from_bytes(input) else {
        return;
    };
    let file: Arc<Path> = Path::new("/stack/main.tf").into();
    let expression = parse(&source);
    let evaluate_with = |unset| evaluate(&expression, &FixtureScope { unset }, &file);

    let value = evaluate_with(Value::unknown());
    assert_well_formed(&source, &value);
    // Using the same expression as a variable's `type` must not panic.
    parse_type_constraint(&expression, &file).apply(&value, &Budget::default());
    // An expression may reveal the secret on purpose, by unmarking it or by spelling it out.
    let mentions = |word| source.text().contains(word);
    if !mentions("nonsensitive") && !mentions(SECRET) {
        assert_hides_secret(&value);
    }
    // If the result is known although `var.unset` isn't, giving that variable a value must not
    // change the result.
    if let Some(known_result) = value_to_json(&value) {
        for unset in [json!("a"), json!(true), json!([1]), json!({"a": "b"})] {
            // What Terraform would reject evaluates to unknown here, which isn't a contradiction.
            if let Some(actual_result) = value_to_json(&evaluate_with(json_to_value(&unset))) {
                assert_eq!(
                    known_result, actual_result,
                    "the unknown value may be {unset}"
                );
            }
        }
    }

    // Quoting the whole input as an HCL string, and parsing that, must give the input back.
    let literal = parse(&Source::new(&string_literal(source.text())));
    assert_eq!(literal.literal().unwrap().0, source.text());
}

fn parse(source: &Source) -> Expression {
    parse_expression(source, Span::new(0, source.text().len()))
}

/// Asserts that the value and its children point at valid spans of the source, and that map keys
/// are sorted and unique.
fn assert_well_formed(source: &Source, value: &Value) {
    if let Some(origin) = &value.origin {
        assert_valid_span(source, origin.location.span);
    }
    let entries = value.entries();
    assert!(entries.is_sorted_by(|a, b| a.key < b.key), "{entries:?}");
    for child in value.children() {
        assert_well_formed(source, child);
    }
}

/// Asserts that the secret only appears inside values that are marked as sensitive.
fn assert_hides_secret(value: &Value) {
    if value.is_sensitive() {
        return;
    }
    let keys = value.entries().iter().map(|entry| &*entry.key);
    for text in keys.chain(value.as_text()) {
        assert!(!text.contains(SECRET), "{text} is not sensitive");
    }
    value.children().for_each(assert_hides_secret);
}
