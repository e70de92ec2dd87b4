//! Tests for tracking where values come from, for partially unknown values, and for evaluation
//! limits. Expressions are evaluated in a test scope, [`Locals`], where any `var.…` is unknown.
//!
//! The values themselves are compared with Terraform's in `tests/real/tools/terraform/expressions`.

use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::path::Path;
use std::sync::Arc;

use gantrycd_base::text::{Source, Span};
use gantrycd_language::eval::scope::{ResolvedReference, Scope};
use gantrycd_language::eval::value::{KeyLookup, Value, ValueData};
use gantrycd_language::eval::{Budget, evaluate};
use gantrycd_language::syntax::{Expression, HclFile, parse_expression};
use gantrycd_support::process::thread_clock;
use indoc::{formatdoc, indoc};

/// An evaluation scope in which each top-level attribute of a file is available as `local.NAME`.
struct Locals {
    text: String,
    path: Arc<Path>,
    expressions: HashMap<String, Arc<Expression>>,
    /// The values so far. `None` marks a local that is still being evaluated, to break cycles.
    memo: RefCell<HashMap<String, Option<Value>>>,
    /// Limits the total work across all evaluations.
    budget: Budget,
    /// How often resolving a reference had to evaluate a local.
    evaluations: Cell<u32>,
}

impl Locals {
    fn read(text: &str) -> Self {
        let file = HclFile::from_source(Source::new(text));
        let body = file.top_level();
        let attributes = body.attributes.into_iter();
        Self {
            text: text.into(),
            path: Path::new("locals.tf").into(),
            expressions: attributes
                .map(|it| (it.name.text.into(), it.value))
                .collect(),
            memo: RefCell::default(),
            budget: Budget::default(),
            evaluations: Cell::new(0),
        }
    }

    /// Reads the locals in `shared`, and adds `expression` as the local `result`.
    fn with_result(shared: &str, expression: &str) -> Self {
        Self::read(&format!("{shared}result = {expression}\n"))
    }

    fn get(&self, name: &str) -> Value {
        evaluate(&self.expressions[name], self, &self.path)
    }

    /// Whether evaluating a local is known to be an error, as opposed to unknown.
    fn fails(&self, name: &str) -> bool {
        let expression = &self.text[self.expressions[name].span.range()];
        let source = Source::new(&format!("can({expression})"));
        let can = parse_expression(&source, Span::new(0, source.text().len()));
        evaluate(&can, self, &self.path).as_bool() == Some(false)
    }

    fn origin(&self, value: &Value) -> Origin<'_> {
        let origin = value.origin.as_ref().expect("an origin");
        assert_eq!(origin.location.path, self.path);
        let references = origin.references().map(|it| it.reference.to_string());
        Origin {
            text: &self.text[origin.location.span.range()],
            references: references.collect(),
            is_computed: origin.is_computed,
        }
    }
}

impl Scope for Locals {
    fn budget(&self) -> Option<&Budget> {
        Some(&self.budget)
    }

    fn resolve(&self, root: &str, names: &[&str]) -> Option<ResolvedReference> {
        let name = names.first().filter(|_| root == "local")?;
        let known = self.memo.borrow().get(*name).cloned();
        if let Some(value) = known {
            return value.map(|value| ResolvedReference {
                value,
                names_used: 1,
            });
        }
        self.memo.borrow_mut().insert((*name).into(), None);
        self.evaluations.set(self.evaluations.get() + 1);
        let value = evaluate(self.expressions.get(*name)?, self, &self.path);
        self.memo
            .borrow_mut()
            .insert((*name).into(), Some(value.clone()));
        Some(ResolvedReference {
            value,
            names_used: 1,
        })
    }
}

/// Returns the value under `key` in a map, which must exist.
fn entry<'a>(value: &'a Value, key: &str) -> &'a Value {
    match value.get(key) {
        KeyLookup::Entry(entry) => &entry.value,
        other => panic!("{key}: {other:?}"),
    }
}

/// The source text that a value came from.
#[derive(Debug, PartialEq)]
struct Origin<'a> {
    text: &'a str,
    /// The references that lead from the evaluated expression to `text`.
    references: Vec<String>,
    is_computed: bool,
}

/// The origin of a value that is written literally as `text`, and reached through `references`.
fn literal<'a>(text: &'a str, references: &[&str]) -> Origin<'a> {
    Origin {
        text,
        references: references.iter().map(|&it| it.to_owned()).collect(),
        is_computed: false,
    }
}

/// The origin of a value that the expression `text` computes.
fn computed(text: &str) -> Origin<'_> {
    Origin {
        text,
        references: Vec::new(),
        is_computed: true,
    }
}

/// The part of an expression's value whose origin is checked.
enum Part {
    Whole,
    Entry(&'static str),
    Element(usize),
}

#[test]
fn values_are_traced_to_the_source_text_they_came_from() {
    use Part::{Element, Entry, Whole};

    let shared = indoc! {r#"
        user   = "alice"
        list   = ["a", local.user]
        tags   = { "team" = "core", user = local.user }
        merged = merge(local.tags, { owner = "me" })
    "#};
    let alice = || literal("alice", &["local.user"]);
    let alice_in_list = || literal("alice", &["local.list", "local.user"]);
    let core = || literal("core", &["local.tags"]);
    for (expression, part, expected) in [
        // A literal is its own origin. A string's quotes are left out, unless it's empty.
        (r#""alice""#, Whole, literal("alice", &[])),
        (r#""""#, Whole, literal(r#""""#, &[])),
        ("12", Whole, literal("12", &[])),
        ("true", Whole, literal("true", &[])),
        ("null", Whole, literal("null", &[])),
        (
            "<<EOT\ntwo\nlines\nEOT",
            Whole,
            literal("two\nlines\n", &[]),
        ),
        // References, and functions that return one of their arguments, preserve the origin.
        (r#""${local.user}""#, Whole, alice()),
        ("(local.user)", Whole, alice()),
        (r#"true ? local.user : "other""#, Whole, alice()),
        (r#"coalesce(null, "", local.user)"#, Whole, alice()),
        ("try(local.list[9], local.user)", Whole, alice()),
        (r#"lookup(local.tags, "team", "none")"#, Whole, core()),
        (
            r#"lookup(local.tags, "nope", "none")"#,
            Whole,
            literal("none", &[]),
        ),
        ("element(local.list, 1)", Whole, alice_in_list()),
        // Values keep their origin when they're copied into another collection.
        (
            r#"merge(local.tags, { owner = "me" })"#,
            Entry("team"),
            core(),
        ),
        (
            r#"merge(local.tags, { owner = "me" })"#,
            Entry("owner"),
            literal("me", &[]),
        ),
        (
            "local.merged",
            Entry("user"),
            literal("alice", &["local.merged", "local.tags", "local.user"]),
        ),
        (
            r#"tomap({ a = "x", b = 1 })"#,
            Entry("b"),
            literal("1", &[]),
        ),
        ("{ for k, v in local.tags : k => v }", Entry("team"), core()),
        (
            r#"flatten([["p"], [["q"]]])"#,
            Element(1),
            literal("q", &[]),
        ),
        (r#"[{ n = "deep" }][*].n"#, Element(0), literal("deep", &[])),
        (r#"concat(["a"], local.list)"#, Element(2), alice_in_list()),
        // The origin of a computed value is the expression that computes it.
        (
            r#""${local.user}-x""#,
            Whole,
            computed(r#""${local.user}-x""#),
        ),
        ("upper(local.user)", Whole, computed("upper(local.user)")),
        ("1 + 2", Whole, computed("1 + 2")),
        (
            "{ for k, v in local.tags : k => upper(v) }",
            Entry("team"),
            computed("upper(v)"),
        ),
        (
            r#"split(",", "u,v")"#,
            Element(1),
            computed(r#"split(",", "u,v")"#),
        ),
    ] {
        let locals = Locals::with_result(shared, expression);
        let result = locals.get("result");
        let origin = match part {
            Whole => locals.origin(&result),
            Entry(key) => locals.origin(entry(&result, key)),
            Element(index) => locals.origin(&result.elements()[index]),
        };
        assert_eq!(origin, expected, "{expression}");
    }

    // The set is sorted to `["y", "z"]`, and its `"z"` comes from the first of the two in the
    // source.
    let locals = Locals::read(r#"set = toset(["z", "y", "z"])"#);
    let set = locals.get("set");
    let origin_of_z = set.elements()[1].origin.as_ref().unwrap();
    let first_z = locals.text.find('z').unwrap();
    assert_eq!(origin_of_z.location.span.start as usize, first_z);

    // Map keys keep their location too, including any quotes, through both `merge` and `keys`.
    let locals = Locals::with_result(shared, "keys(local.tags)");
    let merged = locals.get("merged");
    for (key, written) in [("team", r#""team""#), ("user", "user"), ("owner", "owner")] {
        let KeyLookup::Entry(entry) = merged.get(key) else {
            panic!("{key}");
        };
        let location = entry.key_location.as_ref().unwrap();
        assert_eq!(&locals.text[location.span.range()], written);
    }
    let keys = locals.get("result");
    assert_eq!(locals.origin(&keys.elements()[0]).text, r#""team""#);
}

/// What the evaluator knows about a string, or about the one under a key of a map.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Knowledge<'a> {
    Known(&'a str),
    /// The value is unknown. In a map, its key certainly exists.
    UnknownValue,
    KeyMayExist,
    KeyAbsent,
}

impl<'a> Knowledge<'a> {
    fn of(value: &'a Value) -> Self {
        value.as_text().map_or(Self::UnknownValue, Self::Known)
    }

    fn of_key(map: &'a Value, key: &str) -> Self {
        match map.get(key) {
            KeyLookup::Entry(entry) => Self::of(&entry.value),
            KeyLookup::Unknown => Self::KeyMayExist,
            KeyLookup::Absent => Self::KeyAbsent,
        }
    }
}

#[test]
fn unknown_map_entry_does_not_make_the_other_entries_unknown() {
    use Knowledge::{KeyAbsent, KeyMayExist, Known, UnknownValue};

    let shared = indoc! {r#"
        a_and_unknown_keys = merge(var.unknown, { a = "1" })
        only_a_and_n       = true ? { a = "1", n = 1 } : var.unknown
        b_maybe_overridden = merge({ a = "1", b = "0" }, var.unknown ? { b = "2" } : {})
    "#};
    let value_of = |expression: &str| Locals::with_result(shared, expression).get("result");
    let assert_keys = |expression: &str, expected: &[(&str, Knowledge)]| {
        let map = value_of(expression);
        for &(key, expected) in expected {
            assert_eq!(
                Knowledge::of_key(&map, key),
                expected,
                "`{key}` in {expression}"
            );
        }
    };

    // An unknown value affects only its own entry.
    assert_keys(
        r#"{ a = "1", b = var.unknown }"#,
        &[("a", Known("1")), ("b", UnknownValue), ("c", KeyAbsent)],
    );
    // An unknown map or key may override the entries before it, but not those after it. An entry
    // that may be overridden is treated like one that may not exist.
    assert_keys(
        r#"merge({ a = "1", b = "2" }, var.unknown, { b = "3" })"#,
        &[("a", KeyMayExist), ("b", Known("3")), ("z", KeyMayExist)],
    );
    assert_keys(
        r#"merge(var.unknown, { a = "1" })"#,
        &[("a", Known("1")), ("b", KeyMayExist)],
    );
    assert_keys(
        r#"{ a = "0", (var.unknown) = "1", b = "2" }"#,
        &[("a", KeyMayExist), ("b", Known("2"))],
    );
    // With an unknown condition, only what both branches agree on is known.
    assert_keys(
        r#"var.unknown ? { a = "1", b = "2" } : { a = "1", b = "3", c = "4" }"#,
        &[
            ("a", Known("1")),
            ("b", UnknownValue),
            ("c", KeyMayExist),
            ("d", KeyAbsent),
        ],
    );
    assert_keys(
        r#"merge({ a = "1", b = "0" }, var.unknown ? { b = "2" } : {})"#,
        &[("a", Known("1")), ("b", KeyMayExist), ("c", KeyAbsent)],
    );
    assert_keys(
        r#"merge(local.b_maybe_overridden, { b = "3" })"#,
        &[("b", Known("3")), ("c", KeyAbsent)],
    );
    // The unknown branch isn't taken, but its type could still convert the number to a string.
    assert_keys(
        r#"true ? { a = "1", n = 1 } : var.unknown"#,
        &[("a", Known("1")), ("n", UnknownValue), ("z", KeyAbsent)],
    );
    // Known entries survive a `for` expression, a conversion and a merge with a nested map.
    assert_keys(
        r#"{ for k, v in local.a_and_unknown_keys : upper(k) => "${v}!" }"#,
        &[("A", Known("1!")), ("B", KeyMayExist)],
    );
    assert_keys("tomap(local.a_and_unknown_keys)", &[("a", Known("1"))]);
    let nested =
        value_of(r#"merge(local.a_and_unknown_keys, { c = { d = "x", e = var.unknown } })"#);
    assert_eq!(Knowledge::of_key(&nested, "a"), Known("1"));
    assert_eq!(Knowledge::of_key(entry(&nested, "c"), "d"), Known("x"));

    for (expression, expected) in [
        // The key `a` certainly exists.
        ("local.a_and_unknown_keys.a", Known("1")),
        (r#"local.a_and_unknown_keys["a"]"#, Known("1")),
        (r#"lookup(local.a_and_unknown_keys, "a", "d")"#, Known("1")),
        (r#"try(local.a_and_unknown_keys.a, "x")"#, Known("1")),
        // The key `b` may exist, so a fallback only applies to the map that certainly lacks it.
        ("local.a_and_unknown_keys.b", UnknownValue),
        (
            r#"lookup(local.a_and_unknown_keys, "b", "d")"#,
            UnknownValue,
        ),
        (r#"try(local.a_and_unknown_keys.b, "x")"#, UnknownValue),
        (r#"lookup(local.only_a_and_n, "b", "d")"#, Known("d")),
        // The unknown value can't affect these results.
        (r#"var.unknown ? "same" : "same""#, Known("same")),
        (r#"[var.unknown, "b"][1]"#, Known("b")),
    ] {
        assert_eq!(
            Knowledge::of(&value_of(expression)),
            expected,
            "{expression}"
        );
    }
    assert!(matches!(
        value_of("false && var.unknown").data,
        ValueData::Bool(false)
    ));
    assert!(!value_of("length(local.a_and_unknown_keys)").is_known());

    // A key that is certainly missing is an error, whereas one that may exist is only unknown.
    let fails = |expression: &str| Locals::with_result(shared, expression).fails("result");
    assert!(fails(r#"true ? local.only_a_and_n.b : """#));
    assert!(!fails("local.a_and_unknown_keys.b"));
}

#[test]
fn values_that_exceed_the_evaluation_limits_are_unknown() {
    let mut text = String::from(indoc! {r#"
        string0 = "xxxxxxxx"
        list0   = [1]
        chain0  = "c"
        cycle   = { a = local.cycle, b = "x" }
    "#});
    // `stringN` and `listN` double in size at each step, and `chainN` follows N references.
    for n in 1..=40 {
        let previous = n - 1;
        text += &formatdoc! {r#"
            string{n} = "${{local.string{previous}}}${{local.string{previous}}}"
            list{n}   = [local.list{previous}, local.list{previous}]
        "#};
    }
    for n in 1..=300 {
        text += &format!("chain{n} = upper(lower(\"${{local.chain{}}}\"))\n", n - 1);
    }
    let locals_with = |expression: &str| Locals::with_result(&text, expression);

    let start = thread_clock();
    for expression in [
        // These are too deep or too long.
        "local.chain300",
        &format!("{}1{}", "[".repeat(10_000), "]".repeat(10_000)),
        &format!("1{}", " + 1".repeat(20_000)),
        // These would be enormous.
        "local.string40",
        "local.list40",
        "range(1000000000)",
        r#"format("%1000000000d", 1)"#,
        "setproduct(range(1000), range(1000), range(1000), range(1000))",
        r#"indent(1000000000, "a\nb")"#,
        &["1e200"; 41].join(" * "),
        "1e999999999",
        r#"replace(local.string12, "x", local.string12)"#,
        "join(local.string12, [for a in range(1000) : local.string12])",
        // These would be slow to compute.
        r#"regexall("(a{0,900}){0,900}", "aaaa")"#,
        "[for a in range(1000) : [for b in range(1000) : [for c in range(1000) : a + b + c]]]",
    ] {
        // Each case has its own budget, so that it can't pass because an earlier one used it up.
        let result = locals_with(expression).get("result");
        assert!(!result.is_wholly_known(), "{expression:.100}");
    }

    // Moderate nesting and chains, and the rest of a cyclic map, can be evaluated.
    let nested_calls = format!(r#"{}"x"{}"#, "upper(".repeat(120), ")".repeat(120));
    let locals = locals_with(&nested_calls);
    assert_eq!(locals.get("result").as_text(), Some("X"));
    assert_eq!(locals.get("chain30").as_text(), Some("C"));
    assert_eq!(entry(&locals.get("cycle"), "b").as_text(), Some("x"));
    let took = thread_clock() - start;
    assert!(took.as_secs() < 30, "{took:?}");
}

#[test]
fn deeply_nested_expressions_do_not_overflow_the_stack() {
    // Nest each construct 150 levels deep, and double that through a reference.
    for (open, close) in [
        ("[", "]"),
        ("{ a = ", " }"),
        ("(", ")"),
        ("!", ""),
        ("upper(", ")"),
        ("try(", ")"),
        ("can(", ")"),
        ("merge({}, ", ")"),
        ("true ? ", " : null"),
        ("\"x${", "}\""),
        ("[for x in [1] : ", "]"),
        ("{ for x in [1] : x => ", " if true }"),
        ("\"%{ for x in [1] }${", "}%{ endfor }\""),
        ("\"%{ if true }${", "}%{ endif }\""),
        ("[1, ", "][0]"),
        ("[", "][*]"),
        ("-1 + ", ""),
    ] {
        let nested = |inner: &str| format!("{}{inner}{}", open.repeat(150), close.repeat(150));
        let text = format!("a = {}\nb = {}\n", nested("true"), nested("local.a"));
        let locals = Locals::read(&text);
        locals.get("b");
    }
}

#[test]
fn repeatedly_merging_a_cached_local_keeps_all_of_its_entries() {
    let locals = Locals::read(indoc! {r#"
        common = { Team = "core", Env = "prod" }
        tags   = merge(local.common, { Name = "web-${local.common.Env}" })
    "#});
    for _ in 0..3 {
        assert_eq!(locals.get("tags").entries().len(), 3);
    }
    // Caching is up to the scope, here `Locals`. This confirms that five of the six references to
    // `local.common` received the cached value.
    assert_eq!(locals.evaluations.get(), 1);
}
