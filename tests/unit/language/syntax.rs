//! Tests that our HCL parser builds the right syntax trees, accepts the same files as Terraform,
//! and recovers from errors and deep nesting.
//!
//! Trees are written in the notation of the `form` module. Operators come first, as in `(+ a b)`,
//! elements are separated by spaces, numbers are floats, and `UNREADABLE` is an expression with a
//! syntax error.

mod corpus;
mod form;
mod split;
mod terraform;

use std::path::PathBuf;

use gantrycd_base::text::Source;
use gantrycd_language::syntax::{HclFile, SyntaxError};
use gantrycd_support::paths;
use gantrycd_support::process::thread_clock;
use indoc::{formatdoc, indoc};

fn file(text: &str) -> HclFile {
    HclFile::from_source(Source::new(text))
}

/// Returns the syntax tree of the attribute `a`, or the file's first syntax error.
fn tree_of_a(text: &str) -> Result<String, SyntaxError> {
    let file = file(text);
    if let Some(error) = file.syntax_errors().into_iter().next() {
        return Err(error);
    }
    let body = file.top_level();
    Ok(form::value(body.attribute("a").expect("an `a`")))
}

fn samples_directory() -> PathBuf {
    paths::repository().join("tests/data/cases/hcl")
}

/// `verdict.tsv` lists each sample file, and whether Terraform considers it valid.
#[test]
fn parser_agrees_with_terraform_on_which_sample_files_are_valid() {
    let verdicts = std::fs::read_to_string(samples_directory().join("verdict.tsv")).unwrap();
    let mut count = 0;
    for line in verdicts.lines().filter(|it| !it.starts_with('#')) {
        let (name, verdict) = line.split_once('\t').unwrap();
        let bytes = std::fs::read(samples_directory().join(name)).unwrap();
        let errors = HclFile::from_source(Source::from_bytes(&bytes).unwrap()).syntax_errors();
        assert_eq!(
            errors.is_empty(),
            verdict == "valid",
            "{name} is {verdict}: {errors:?}"
        );
        count += 1;
    }
    assert!(count >= 36, "some sample files are missing");
}

/// Pairs of an expression and its syntax tree.
const TABLE: &[(&str, &str)] = &[
    // Numbers, names and keywords.
    ("0", "0.0"),
    ("00", "0.0"),
    ("1.5e-3", "0.0015"),
    ("1E3", "1000.0"),
    ("true", "true"),
    ("null", "null"),
    ("a-b_9", "a-b_9"),
    ("été", "été"),
    ("truer", "truer"),
    // Operators.
    ("1 + 2 * 3 - 4", "(- (+ 1.0 (* 2.0 3.0)) 4.0)"),
    (
        "a || b && c == d < e + f * g",
        "(|| a (&& b (== c (< d (+ e (* f g))))))",
    ),
    (
        "a * b + c < d == e && f || g",
        "(|| (&& (== (< (+ (* a b) c) d) e) f) g)",
    ),
    ("1 - 2 - 3", "(- (- 1.0 2.0) 3.0)"),
    ("a % b / c", "(/ (% a b) c)"),
    ("a <= b != c >= d > e", "(!= (<= a b) (> (>= c d) e))"),
    ("-a.b + !c", "(+ (- a.b) (! c))"),
    ("- -1", "(- (- 1.0))"),
    ("!!a", "(! (! a))"),
    ("a -1", "(- a 1.0)"),
    // Without the space, the hyphen is part of the name.
    ("a-1", "a-1"),
    ("a ? b : c ? d : e", "(? a b (? c d e))"),
    ("a ? b ? c : d : e", "(? a (? b c d) e)"),
    ("a || b ? c : d || e", "(? (|| a b) c (|| d e))"),
    ("(a + b) * c", "(* ((+ a b)) c)"),
    ("(a\n+\nb\n? c\n: d)", "((? (+ a b) c d))"),
    ("a /* x */ + /* y\n */ b # z", "(+ a b)"),
    // References. `(* a _.b)` is a splat over `a`, in which `_` is each element. `[*]` applies all
    // following steps to each element, whereas the legacy `.*` stops at the first `[`.
    (r#"a.b.c[0].d["e"]"#, r#"a.b.c[0.0].d["e"]"#),
    ("a . b [ 0 ]", "a.b[0.0]"),
    ("a.0.b", "a[0.0].b"),
    ("a.1e3", "a[1000.0]"),
    ("a[b.c + 1]", "a[(+ b.c 1.0)]"),
    ("a[\n0\n]", "a[0.0]"),
    ("(a\n.b\n[0])", "(a.b[0.0])"),
    ("a.*", "(* a _)"),
    ("a.*.b.c", "(* a _.b.c)"),
    ("a.*.b[0].c", "(* a _.b)[0.0].c"),
    ("a.*.0.b", "(* a _[0.0].b)"),
    ("a[*]", "(* a _)"),
    ("a[*].b[0].c", "(* a _.b[0.0].c)"),
    ("a[*].b[*].c", "(* a (* _.b _.c))"),
    ("a[*].b.*.c", "(* a (* _.b _.c))"),
    ("a.*.b[*].c", "(* (* a _.b) _.c)"),
    ("[a[\n*\n]]", "[(* a _)]"),
    ("f(a).b", "f(a).b"),
    ("\"a\".b", "\"a\".b"),
    ("{}.b", "{}.b"),
    ("a[-1]", "a[(- 1.0)]"),
    ("-a[*].b", "(- (* a _.b))"),
    // Function calls.
    ("f()", "f()"),
    ("f(a, b,)", "f(a b)"),
    ("f(a, b...)", "f(a b...)"),
    ("f (\n a\n,\n b # x\n)", "f(a b)"),
    ("f(1...)", "f(1.0...)"),
    ("provider::aws::arn_parse(a)", "provider::aws::arn_parse(a)"),
    ("provider :: aws :: f (a)", "provider::aws::f(a)"),
    ("(f\n(a))", "(f(a))"),
    // Tuples and objects.
    ("[]", "[]"),
    ("[1, 2,]", "[1.0 2.0]"),
    ("[\n1\n,\n2\n]", "[1.0 2.0]"),
    ("{}", "{}"),
    ("{ a = 1, b : 2 }", "{a=1.0 b=2.0}"),
    (
        indoc! {r#"
            {
             a = 1 # x

             "b" = 2,
             (c) = 3
             4 = 5, "${d}" = 6
            }"#},
        r#"{a=1.0 "b"=2.0 (c)=3.0 4.0=5.0 "${d}"=6.0}"#,
    ),
    (
        "{ true = 1, null = 2, if = 3, in = 4 }",
        "{true=1.0 null=2.0 if=3.0 in=4.0}",
    ),
    ("{ a = 1, for = 2 }", "{a=1.0 for=2.0}"),
    ("{ forever = 1 }", "{forever=1.0}"),
    ("{ a.b = 1 }", "{a.b=1.0}"),
    ("{ (a).b = 1, (true) = 2 }", "{(a).b=1.0 (true)=2.0}"),
    ("{ a ? b : c = d }", "{(? a b c)=d}"),
    ("{ a = b ? c : d, e = f }", "{a=(? b c d) e=f}"),
    ("{ a = 1, a = 2 }", "{a=1.0 a=2.0}"),
    ("{ a = [\n1\n] }", "{a=[1.0]}"),
    ("{ a = (\n1\n) }", "{a=(1.0)}"),
    // `for` expressions.
    ("[for a in b : a.c]", "(for a in b : a.c)"),
    (
        "[\nfor\na\n,\nb\nin\nc\n:\nb\nif\na\n]",
        "(for a,b in c : b if a)",
    ),
    ("{for a, b in c : a => b}", "(for a,b in c : a=>b)"),
    (
        "{\n for a in b : a.c => a... if a.d != null\n}",
        "(for a in b : a.c=>a... if (!= a.d null))",
    ),
    ("[for for in in : for]", "(for for in in : for)"),
    (
        "{for k in v : k ? a : b => c}",
        "(for k in v : (? k a b)=>c)",
    ),
    ("[for a in b : a][0]", "(for a in b : a)[0.0]"),
    (
        "[for a in [for c in d : c] : a]",
        "(for a in (for c in d : c) : a)",
    ),
    // Quoted strings. A template lists its parts between an outer pair of quotes, so `"a${b}"`
    // becomes `""a" ${b}"`. An `if` directive becomes `%{if CONDITION {THEN} {ELSE}}`.
    ("\"\"", "\"\""),
    (r#""\n\r\t\"\\""#, r#""\n\r\t\"\\""#),
    (r#""\u00e9\U0001F600""#, "\"é😀\""),
    (
        "\"$${a} %%{b} $ % $$ $$$ 100%\"",
        "\"${a} %{b} $ % $$ $$$ 100%\"",
    ),
    ("\"$$${a}\"", "\"$${a}\""),
    ("\"a${b}c\"", r#"""a" ${b} "c"""#),
    ("\"${a}\"", "\"${a}\""),
    (r#""${ "${ "a" }" }""#, r#""${"${"a"}"}""#),
    ("\"${\n a\n +\n b\n}\"", "\"${(+ a b)}\""),
    ("\"${{ a = 1 }.a}\"", "\"${{a=1.0}.a}\""),
    // `~` strips the adjacent whitespace.
    ("\"a ${~ b ~} c\"", r#"""a" ${b} "c"""#),
    ("\"a ${~ b ~}\\n\\t c\"", r#"""a" ${b} "c"""#),
    ("\"a\\n${~ b}\"", r#"""a" ${b}""#),
    ("\"  ${~ b}\"", r#"""" ${b}""#),
    ("\"  ${~ b ~}${~ c ~}  d\"", r#""${b} ${c} "d"""#),
    ("\"%{ if a }b%{ endif }\"", r#""%{if a {"b"} {}}""#),
    (
        "\"%{ if a ~} b %{~ else ~} c %{~ endif }\"",
        r#""%{if a {"b"} {"c"}}""#,
    ),
    (
        "\"%{ for a, b in c }${a}%{ endfor }\"",
        "\"%{for a,b in c {${a}}}\"",
    ),
    (
        "\"%{if a}%{if b}1%{else}2%{endif}%{for c in d}3%{endfor}%{endif}\"",
        r#""%{if a {%{if b {"1"} {"2"}} %{for c in d {"3"}}} {}}""#,
    ),
    // Heredocs.
    ("<<E\na\n b\nE", "\"a\\n b\\n\""),
    ("<<E\nE", "\"\""),
    (
        "<<E\n\\n $${a} %%{b} \"c\"\nE",
        r#""\\n ${a} %{b} \"c\"\n""#,
    ),
    ("<<E\na\n  E  ", "\"a\\n\""),
    ("<<E\nE x\nEE\n$E\nE", "\"E x\\nEE\\n$E\\n\""),
    ("<<E\n100%\n$\n$$\nE", "\"100%\\n$\\n$$\\n\""),
    ("<<E\r\na\r\nE\r", "\"a\\r\\n\""),
    // `<<-` removes the indentation that all lines share.
    ("<<-E\n  a\n   b\n\n  c\n  E", "\"a\\n b\\n\\nc\\n\""),
    ("<<-E\n  a\n \n   b\nE", "\"a\\n \\n b\\n\""),
    ("<<-E\n\ta\n\t b\nE", "\"a\\n b\\n\""),
    ("<<-E\n  ${a}\n   b\nE", r#""${a} "\n b\n"""#),
    ("<<-E\n${a}\n   b\nE", r#""${a} "\n   b\n"""#),
    (
        "<<-E\nView\n* ${x}\n    y\nE",
        r#"""View\n* " ${x} "\n    y\n"""#,
    ),
    (
        "<<-E\n  %{ for a in b ~}\n  x ${a}\n  %{ endfor ~}\n  E",
        r#""%{for a in b {"  x " ${a} "\n"}}""#,
    ),
    (
        "<<E\n${f(<<F\n${b}\nF\n)}\nE",
        r#""${f("${b} "\n"")} "\n"""#,
    ),
    ("[<<E\na\nE\n, 1]", r#"["a\n" 1.0]"#),
    (
        indoc! {"
            { b = <<E
            a
            E
             c = 1 }"},
        r#"{b="a\n" c=1.0}"#,
    ),
    ("f(<<E\na\nE\n)", r#"f("a\n")"#),
];

#[test]
fn every_kind_of_expression_is_parsed_into_the_expected_tree() {
    for (text, expected) in TABLE {
        let tree = tree_of_a(&format!("a = {text}\n"));
        assert_eq!(tree.as_deref(), Ok(*expected), "{text}");
    }
}

/// Deep trees could overflow the stack when they are parsed, walked or dropped.
#[test]
fn deeply_nested_text_does_not_overflow_the_stack() {
    // Returns `1` inside `count` pairs of `opener` and `closer`.
    let deep = |opener: &str, closer: &str, count: usize| {
        format!("{}1{}", opener.repeat(count), closer.repeat(count))
    };
    let texts = [
        deep("[", "]", 10_000),
        deep("(", ")", 10_000),
        deep("f(", ")", 10_000),
        deep("{a=", "}", 10_000),
        deep("\"${", "}\"", 10_000),
        deep("\"%{if a}", "%{endif}\"", 10_000),
        format!("\"{}\"", deep("%{if a}", "%{endif}", 10_000)),
        deep("a[", "]", 10_000),
        deep("[for a in b:", "]", 10_000),
        deep("a?b:", "", 10_000),
        deep("a?", ":b", 10_000),
        deep("!", "", 100_000),
        deep("- ", "", 100_000),
        deep("<<A\n${", "\n}\nA\n", 5_000),
        deep("1||1&&1==1<1+1*(", ")", 10_000),
        deep("!(a?{(a)=[", "]}:1)", 10_000),
        format!("a{}", ".b".repeat(100_000)),
        format!("a{}", "[0]".repeat(100_000)),
        format!("a{}", "[*]".repeat(100_000)),
        format!("a{}", ".*".repeat(100_000)),
        format!("1{}", "+1".repeat(100_000)),
        format!("1{}", "||1&&1".repeat(100_000)),
        format!("a::{}f()", "a::".repeat(100_000)),
    ];
    for text in &texts {
        // The start of the expression identifies it in failure messages.
        let start = &text[..text.len().min(20)];
        // Parse it at the top level, in a block, and cut in half. Each time, parsing and cloning
        // must take little CPU time, and dropping must not crash.
        for whole in [
            format!("a = {text}\nb = 1\n"),
            formatdoc! {"
                x {{
                  a = {text}
                  b = 1
                }}
            "},
            formatdoc! {"
                x {{
                  a = {}
                  b = 1
                }}
            ", &text[..text.len() / 2]},
        ] {
            let before = thread_clock();
            let file = file(&whole);
            let top = file.top_level();
            let bodies: Vec<_> = file.blocks().map(|(id, _)| file.parse_body(id)).collect();
            let _ = top.clone();
            let took = thread_clock() - before;
            assert!(took.as_secs() < 5, "{start}: {took:?}");
            drop(bodies);
        }
        // The attribute after the deep one must still be parsed.
        let whole = formatdoc! {"
            x {{
              a = {text}
              b = 1
            }}
        "};
        let file = file(&whole);
        for (id, _) in file.blocks() {
            let body = file.parse_body(id);
            let b = body.attribute("b").map(|it| form::value(it));
            assert_eq!(b.as_deref(), Some("1.0"), "{start}");
        }
    }
    // Excessive nesting is a syntax error, but any realistic depth is accepted.
    let blocks = "a {\n".repeat(10_000) + &"}\n".repeat(10_000);
    assert!(!file(&blocks).syntax_errors().is_empty());
    assert!(
        file(&("a = ".to_owned() + &deep("[", "]", 140)))
            .syntax_errors()
            .is_empty()
    );
}

/// Returns the syntax tree of the first block's body, without spans, and the number of syntax
/// errors in the file.
fn body_of(text: &str) -> (String, usize) {
    let file = file(text);
    let (id, _) = file.blocks().next().expect("a block");
    let form = form::body(&file.parse_body(id));
    let mut without_spans = String::new();
    for line in form.lines() {
        // `form` writes each name as `NAME@SPAN`.
        match line.split_once('@') {
            Some((name, rest)) => {
                let rest = rest.split_once(' ').unwrap_or_default().1;
                without_spans += &format!("{name} {rest}\n");
            }
            None => without_spans += &format!("{line}\n"),
        }
    }
    (without_spans, file.syntax_errors().len())
}

/// Each case is a block body with a mistake, and the tree that the parser recovers from it.
#[test]
fn a_syntax_error_affects_only_its_own_expression() {
    for (text, expected) in [
        // The value is missing or broken, but `b` on the next line is unaffected.
        ("a =\n b = 1\n", "a = UNREADABLE\nb = 1.0\n"),
        ("a = x.\n b = 1\n", "a = UNREADABLE\nb = 1.0\n"),
        ("a = 1 2\n b = 1\n", "a = UNREADABLE\nb = 1.0\n"),
        ("a = \"x\n b = 1\n", "a = UNREADABLE\nb = 1.0\n"),
        ("a = \"${x\"\n b = 1\n", "a = UNREADABLE\nb = 1.0\n"),
        (
            "a = \"${x y} z\"\n b = 1\n",
            "a = \"${UNREADABLE} \" z\"\"\nb = 1.0\n",
        ),
        // In a collection or call, the other elements are kept.
        (
            "a = [1, 2 3, 4]\n b = 1\n",
            "a = [1.0 UNREADABLE 4.0]\nb = 1.0\n",
        ),
        ("a = [1, 2\n b = 1\n", "a = [1.0 UNREADABLE]\nb = 1.0\n"),
        (
            "a = [\n \"x,\n \"y\"\n ]\n b = 1\n",
            "a = [UNREADABLE \"y\"]\nb = 1.0\n",
        ),
        (
            "a = f(1, , 2)\n b = 1\n",
            "a = f(1.0 UNREADABLE 2.0)\nb = 1.0\n",
        ),
        (
            "a = {\n  x = 1\n  y =\n  z = 2 3\n  v\n  w = 4\n }\n b = 1\n",
            "a = {x=1.0 y=UNREADABLE z=UNREADABLE v=UNREADABLE w=4.0}\nb = 1.0\n",
        ),
        // If a bracket is never closed, the indentation shows where it should have been. In an
        // object, the error shows up as the extra entry `UNREADABLE=UNREADABLE`.
        (
            "a = {\n  x = 1\n b = 1\n",
            "a = {x=1.0 UNREADABLE=UNREADABLE}\nb = 1.0\n",
        ),
        (
            "a = {\n  x = {\n   y = 1\n  z = 2\n }\n b = 1\n",
            "a = {x={y=1.0 UNREADABLE=UNREADABLE} z=2.0}\nb = 1.0\n",
        ),
        ("a = (1\n b = 1\n", "a = (UNREADABLE)\nb = 1.0\n"),
        ("a {\n  x = 1\n b = 1\n", "b = 1.0\na {\nx = 1.0\n}\n"),
        // A line that is neither an attribute nor a block is dropped.
        ("a \"x\" =\n b = 1\n", "b = 1.0\n"),
        ("] = 2\n b = 1\n", "b = 1.0\n"),
        // The heredoc has no end marker.
        ("a = <<X\n foo\n b = 1\n", "a = UNREADABLE\nb = 1.0\n"),
        // Two attributes on one line, or with one name, are an error, but both are kept.
        ("a = 1 b = 1\n", "a = 1.0\nb = 1.0\n"),
        ("a = 1\n a = 2\n", "a = 1.0\na = 2.0\n"),
    ] {
        let (tree, errors) = body_of(&format!("x \"y\" {{\n {text}}}\n"));
        assert_eq!(tree, expected, "{text}");
        assert!(errors > 0, "{text}");
    }
}
