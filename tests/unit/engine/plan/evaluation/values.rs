//! Tests for tracking where values come from, for partially unknown values, and for evaluation
//! limits. Each test defines some [`Locals`] and evaluates them. Any `var.…` is unknown.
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
use indoc::indoc;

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

    /// Returns the source text that a value came from, the references it passed through, and
    /// whether it was computed instead of written literally.
    fn origin(&self, value: &Value) -> (&str, Vec<String>, bool) {
        let origin = value.origin.as_ref().expect("an origin");
        assert_eq!(origin.location.path, self.path);
        let through = origin.references().map(|it| it.reference.to_string());
        (
            &self.text[origin.location.span.range()],
            through.collect(),
            origin.is_computed,
        )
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

#[test]
fn values_are_traced_to_the_source_text_they_came_from() {
    let locals = Locals::read(indoc! {r#"
        realm  = "alice"
        empty  = ""
        number = 12
        truth  = true
        text   = "${local.realm}"
        joined = "${local.realm}-x"
        same   = (local.realm)
        tags   = { "team" = "core", realm = local.realm }
        merged = merge(local.tags, { owner = "me" })
        again  = local.merged
        list   = ["a", local.realm]
        null_  = null
        upper  = upper(local.realm)
        sum    = 1 + 2
        choice = true ? local.realm : "other"
        first  = coalesce(null, "", local.realm)
        or     = try(local.list[9], local.realm)
        found  = lookup(local.tags, "team", "none")
        none   = lookup(local.tags, "nope", "none")
        map    = tomap({ a = "x", b = 1 })
        item   = element(local.list, 1)
        flat   = flatten([["p"], [["q"]]])
        each   = { for k, v in local.tags : k => v }
        loud   = { for k, v in local.tags : k => upper(v) }
        splat  = [{ n = "deep" }][*].n
        split  = split(",", "u,v")
        set    = toset(["z", "y", "z"])
        concat = concat(["a"], local.list)
        keys   = keys(local.tags)
        heredoc = <<EOT
        two
        lines
        EOT
    "#});
    let local = |name: &str| locals.get(name);
    // Asserts that a value is the literal `text`, reached through these references.
    let expect_literal = |value: &Value, text: &str, through: &[&str]| {
        let through = through.iter().map(|it| (*it).to_owned()).collect();
        assert_eq!(locals.origin(value), (text, through, false));
    };
    // Asserts that a value was computed by the expression `text`.
    let expect_computed = |value: &Value, text: &str| {
        assert_eq!(locals.origin(value), (text, Vec::new(), true));
    };
    expect_literal(&local("realm"), "alice", &[]);
    expect_literal(&local("empty"), "\"\"", &[]);
    expect_literal(&local("number"), "12", &[]);
    expect_literal(&local("truth"), "true", &[]);
    expect_literal(&local("null_"), "null", &[]);
    expect_literal(&local("heredoc"), "two\nlines\n", &[]);
    // References, and functions that return one of their arguments, preserve the origin.
    expect_literal(&local("text"), "alice", &["local.realm"]);
    expect_literal(&local("same"), "alice", &["local.realm"]);
    expect_literal(&local("choice"), "alice", &["local.realm"]);
    expect_literal(&local("first"), "alice", &["local.realm"]);
    expect_literal(&local("or"), "alice", &["local.realm"]);
    expect_literal(&local("found"), "core", &["local.tags"]);
    expect_literal(&local("none"), "none", &[]);
    expect_literal(&local("item"), "alice", &["local.list", "local.realm"]);
    expect_literal(entry(&local("merged"), "team"), "core", &["local.tags"]);
    expect_literal(entry(&local("merged"), "owner"), "me", &[]);
    expect_literal(
        entry(&local("again"), "realm"),
        "alice",
        &["local.merged", "local.tags", "local.realm"],
    );
    expect_literal(entry(&local("map"), "b"), "1", &[]);
    expect_literal(entry(&local("each"), "team"), "core", &["local.tags"]);
    expect_literal(&local("flat").elements()[1], "q", &[]);
    expect_literal(&local("splat").elements()[0], "deep", &[]);
    expect_literal(
        &local("concat").elements()[2],
        "alice",
        &["local.list", "local.realm"],
    );
    // The set is sorted to `["y", "z"]`, and its `"z"` comes from the first of the two in the
    // source.
    let set = local("set");
    let origin_of_z = set.elements()[1].origin.as_ref().unwrap();
    let first_z = locals.text.find("z\"").unwrap();
    assert_eq!(origin_of_z.location.span.start as usize, first_z);
    // The origin of a computed value is the whole expression.
    expect_computed(&local("joined"), "\"${local.realm}-x\"");
    expect_computed(&local("upper"), "upper(local.realm)");
    expect_computed(&local("sum"), "1 + 2");
    expect_computed(entry(&local("loud"), "team"), "upper(v)");
    expect_computed(&local("split").elements()[1], r#"split(",", "u,v")"#);
    // Map keys keep their location too.
    let merged = local("merged");
    for (key, written) in [("team", "\"team\""), ("realm", "realm"), ("owner", "owner")] {
        let KeyLookup::Entry(entry) = merged.get(key) else {
            panic!("{key}");
        };
        let place = entry.key_location.as_ref().unwrap();
        assert_eq!(&locals.text[place.span.range()], written);
    }
    assert_eq!(locals.origin(&local("keys").elements()[1]).0, "\"team\"");
}

#[test]
fn unknown_map_entry_does_not_make_the_other_entries_unknown() {
    let locals = Locals::read(indoc! {r#"
        before   = merge({ a = "1", b = "2" }, var.unknown, { b = "3" })
        after    = merge(var.unknown, { a = "1" })
        entry    = { a = "1", b = var.unknown }
        key      = { a = "0", (var.unknown) = "1", b = "2" }
        nested   = merge(local.after, { c = { d = "x", e = var.unknown } })
        either   = var.unknown ? { a = "1", b = "2" } : { a = "1", b = "3", c = "4" }
        other    = true ? { a = "1", n = 1 } : var.unknown
        perhaps  = merge({ a = "1", b = "0" }, var.unknown ? { b = "2" } : {})
        again    = merge(local.perhaps, { b = "3" })
        for_     = { for k, v in local.after : upper(k) => "${v}!" }
        map      = tomap(local.after)
        missing  = local.after.b
        there    = local.after.a
        index    = local.after["a"]
        lookup   = lookup(local.after, "a", "d")
        default  = lookup(local.after, "b", "d")
        sure     = lookup(local.other, "b", "d")
        try_     = try(local.after.a, "x")
        doubtful = try(local.after.b, "x")
        fails    = true ? local.other.b : ""
        length   = length(local.after)
        equal    = var.unknown ? "same" : "same"
        list     = [var.unknown, "b"][1]
        logic    = false && var.unknown
    "#});
    // Looks up `key` in the local `name`. The result is the value, `?` if the key exists but its
    // value is unknown, `absent` if it doesn't exist, or `unknown` if it may or may not exist.
    let text = |name: &str, key: &str| match locals.get(name).get(key) {
        KeyLookup::Entry(entry) => entry.value.as_text().unwrap_or("?").to_owned(),
        KeyLookup::Absent => "absent".into(),
        KeyLookup::Unknown => "unknown".into(),
    };
    for (name, key, found) in [
        // An unknown map or key may override the entries before it, but not those after it.
        ("before", "a", "unknown"),
        ("before", "b", "3"),
        ("before", "z", "unknown"),
        ("after", "a", "1"),
        ("after", "b", "unknown"),
        ("entry", "a", "1"),
        ("entry", "b", "?"),
        ("entry", "c", "absent"),
        ("key", "a", "unknown"),
        ("key", "b", "2"),
        ("nested", "a", "1"),
        // With an unknown condition, only what both branches agree on is known.
        ("either", "a", "1"),
        ("either", "b", "?"),
        ("either", "c", "unknown"),
        ("either", "d", "absent"),
        ("perhaps", "a", "1"),
        ("perhaps", "b", "unknown"),
        ("perhaps", "c", "absent"),
        ("again", "b", "3"),
        ("again", "c", "absent"),
        // The unknown branch isn't taken, but its type could still convert the number to a string.
        ("other", "a", "1"),
        ("other", "n", "?"),
        ("other", "z", "absent"),
        // Known entries survive a `for` expression and a conversion.
        ("for_", "A", "1!"),
        ("for_", "B", "unknown"),
        ("map", "a", "1"),
    ] {
        assert_eq!(text(name, key), found, "{name}.{key}");
    }
    let nested = locals.get("nested");
    assert_eq!(entry(entry(&nested, "c"), "d").as_text(), Some("x"));
    for (name, value) in [
        // `local.after` has the key `a`, but may or may not have `b`, so no fallback for `b` is
        // certain. `local.other` certainly lacks `b`.
        ("missing", None),
        ("there", Some("1")),
        ("index", Some("1")),
        ("lookup", Some("1")),
        ("default", None),
        ("sure", Some("d")),
        ("try_", Some("1")),
        ("doubtful", None),
        // The unknown value can't affect these results.
        ("equal", Some("same")),
        ("list", Some("b")),
    ] {
        assert_eq!(locals.get(name).as_text(), value, "{name}");
    }
    // A key that is certainly missing is an error, whereas one that may exist is only unknown.
    assert!(locals.fails("fails"));
    assert!(!locals.fails("missing"));
    assert!(!locals.get("length").is_known());
    assert!(matches!(locals.get("logic").data, ValueData::Bool(false)));
}

#[test]
fn values_that_exceed_the_evaluation_limits_are_unknown() {
    let mut text = String::new();
    // `a` is a string and `b` a list that each double 40 times. `c` is a long chain of references.
    text.push_str(indoc! {r#"
        a0 = "xxxxxxxx"
        b0 = [1]
        c0 = "c"
    "#});
    for n in 1..=300 {
        let before = n - 1;
        if n <= 40 {
            text.push_str(&format!(
                "a{n} = \"${{local.a{before}}}${{local.a{before}}}\"\n"
            ));
            text.push_str(&format!("b{n} = [local.b{before}, local.b{before}]\n"));
        }
        text.push_str(&format!("c{n} = upper(lower(\"${{local.c{before}}}\"))\n"));
    }
    // A cycle, deeply nested lists, nested calls that are still within the limit, and a very long
    // sum.
    text.push_str("circle = { a = local.circle, b = \"x\" }\n");
    text.push_str(&format!(
        "deep = {}1{}\n",
        "[".repeat(10_000),
        "]".repeat(10_000)
    ));
    text.push_str(&format!(
        "calls = {}\"x\"{}\n",
        "upper(".repeat(120),
        ")".repeat(120)
    ));
    text.push_str(&format!("sum = 1{}\n", " + 1".repeat(20_000)));
    // Expressions whose results would be enormous or slow to compute.
    text.push_str(&format!("power = {}\n", ["1e200"; 41].join(" * ")));
    text.push_str(
        indoc! {r#"

            range    = range(1000000000)
            wide     = format("%1000000000d", 1)
            product  = setproduct(range(1000), range(1000), range(1000), range(1000))
            indented = indent(1000000000, "a\nb")
            huge     = 1e999999999
            pattern  = regexall("(a{0,900}){0,900}", "aaaa")
            loops    = [for a in range(1000) : [for b in range(1000) : [for c in range(1000) : a + b + c]]]
            replaced = replace(local.a12, "x", local.a12)
            joined   = join(local.a12, [for a in range(1000) : local.a12])
        "#},
    );
    let locals = Locals::read(&text);
    let start = thread_clock();
    for name in [
        "a40", "b40", "c300", "sum", "range", "wide", "product", "indented", "power", "huge",
        "pattern", "loops", "replaced", "joined", "deep",
    ] {
        assert!(!locals.get(name).is_wholly_known(), "{name}");
    }
    // Those values used up the evaluation budget, so start again with a new one. Moderate
    // nesting and chains, and the rest of a cyclic map, can be evaluated.
    let locals = Locals::read(&text);
    assert_eq!(locals.get("calls").as_text(), Some("X"));
    assert_eq!(locals.get("c30").as_text(), Some("C"));
    assert_eq!(entry(&locals.get("circle"), "b").as_text(), Some("x"));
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
fn local_is_evaluated_once_however_often_it_is_referenced() {
    let locals = Locals::read(indoc! {r#"
        common = { Team = "core", Env = "prod" }
        tags   = merge(local.common, { Name = "web-${local.common.Env}" })
    "#});
    for _ in 0..3 {
        assert_eq!(locals.get("tags").entries().len(), 3);
    }
    // `local.common` was referenced six times.
    assert_eq!(locals.evaluations.get(), 1);
}
