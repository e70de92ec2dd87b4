//! Tests our parser on the *corpus*, which is every HCL file under `tests/`. Its trees must match
//! those of the `hcl-rs` crate, deleting a byte must leave other attributes intact, and random text
//! must not cause a panic.
//!
//! Trees are compared as strings with the operator first, so `a + 1` becomes `(+ a 1.0)`. The
//! `form` module renders our trees that way, and [`HclRsRenderer`] renders those of hcl-rs.
//!
//! Set `GANTRYCD_HCL_CORPUS` to use another directory as the corpus, and `GANTRYCD_HCL_TRIALS` to
//! change how many corrupted or random inputs are tried.

use std::collections::HashSet;
use std::fmt::Write as _;
use std::path::PathBuf;

use gantrycd_base::text::{Source, Span};
use gantrycd_language::syntax::{
    Body, Expression, ExpressionKind, HclFile, KeyExpression, Name, Template, TemplatePart,
};
use gantrycd_support::paths;
use gantrycd_support::random::Random;
use gantrycd_support::tools::full_or;
use hcl::edit::expr::{
    self as hcl_rs, BinaryOperator, ObjectKey, TraversalOperator, UnaryOperator,
};
use hcl::edit::structure::BlockLabel;
use hcl::edit::template::{self, Directive, Element};

use crate::language::syntax::form::{self, Form, list, number, strips_whitespace};

/// Returns the path and content of every HCL file in the corpus.
pub fn corpus() -> Vec<(PathBuf, Source)> {
    let own = paths::repository().join("tests");
    let root = std::env::var_os("GANTRYCD_HCL_CORPUS").map_or(own, PathBuf::from);
    let mut files = Vec::new();
    for entry in ignore::WalkBuilder::new(&root)
        .standard_filters(false)
        .sort_by_file_path(Ord::cmp)
        .build()
        .flatten()
    {
        let extension = entry.path().extension().and_then(|it| it.to_str());
        if let Some("tf" | "tofu" | "tfvars" | "hcl") = extension
            && let Ok(bytes) = std::fs::read(entry.path())
            && let Ok(source) = Source::from_bytes(&bytes)
        {
            files.push((entry.into_path(), source));
        }
    }
    assert!(!files.is_empty(), "no files under {}", root.display());
    files
}

/// Returns the number of inputs to try: `GANTRYCD_HCL_TRIALS`, or else `default`.
pub fn trials(default: usize) -> usize {
    std::env::var("GANTRYCD_HCL_TRIALS").map_or(default, |it| it.parse().unwrap())
}

/// Renders a syntax tree from hcl-rs in the notation that [`Form`] uses for ours.
struct HclRsRenderer<'a> {
    source: &'a Source,
    /// The start of the parsed text in the file.
    offset: u32,
}

impl HclRsRenderer<'_> {
    fn span(&self, node: &impl hcl::edit::Span) -> Span {
        let range = node.span().expect("a parsed node has a span");
        Span::new(range.start, range.end).shifted(self.offset)
    }

    fn body(&self, body: &hcl::edit::structure::Body) -> String {
        let mut form = String::new();
        for it in body.attributes() {
            let span = self.span(&it.key);
            let _ = writeln!(
                form,
                "{}@{span:?} = {}",
                it.key.as_str(),
                self.value(&it.value)
            );
        }
        for it in body.blocks() {
            let labels = it.labels.iter().map(|it| match it {
                BlockLabel::Ident(label) => format!("{:?} ", label.as_str()),
                BlockLabel::String(label) => format!("{:?} ", label.as_str()),
            });
            let labels = labels.collect::<String>();
            let span = self.span(&it.ident);
            let inner = self.body(&it.body);
            let _ = writeln!(form, "{}@{span:?} {labels}{{\n{inner}}}", it.ident.as_str());
        }
        form
    }

    fn value(&self, expression: &hcl_rs::Expression) -> String {
        use hcl_rs::Expression::*;
        let value = |it: &hcl_rs::Expression| self.value(it);
        match expression {
            Null(_) => "null".into(),
            Bool(it) => it.value().to_string(),
            Number(it) => number(&it.value().to_string()),
            String(it) => format!("{:?}", it.as_str()),
            Array(it) => format!("[{}]", list(it.iter().map(value))),
            Object(it) => {
                let entries = it.iter().map(|(key, it)| {
                    let key = match key {
                        ObjectKey::Ident(name) => name.as_str().to_owned(),
                        ObjectKey::Expression(key) => value(key),
                    };
                    format!("{key}={}", value(it.expr()))
                });
                format!("{{{}}}", list(entries))
            }
            StringTemplate(it) => self.template(expression, it),
            HeredocTemplate(it) => self.template(expression, &it.template),
            Parenthesis(it) => format!("({})", value(it.inner())),
            Variable(it) => it.as_str().to_owned(),
            Conditional(it) => format!(
                "(? {} {} {})",
                value(&it.cond_expr),
                value(&it.true_expr),
                value(&it.false_expr)
            ),
            FuncCall(it) => {
                let names = it.name.namespace.iter().chain([&it.name.name]);
                let names: Vec<_> = names.map(|it| it.as_str()).collect();
                let dots = if it.args.expand_final() { "..." } else { "" };
                let arguments = list(it.args.iter().map(value));
                format!("{}({arguments}{dots})", names.join("::"))
            }
            Traversal(it) => {
                let steps: Vec<_> = it.operators.iter().map(|it| it.value()).collect();
                self.steps(value(&it.expr), &steps)
            }
            UnaryOp(it) => {
                let sign = match it.operator.value() {
                    UnaryOperator::Neg => "-",
                    UnaryOperator::Not => "!",
                };
                format!("({sign} {})", value(&it.expr))
            }
            BinaryOp(it) => {
                let sign = match it.operator.value() {
                    BinaryOperator::Eq => "==",
                    BinaryOperator::NotEq => "!=",
                    BinaryOperator::LessEq => "<=",
                    BinaryOperator::GreaterEq => ">=",
                    BinaryOperator::Less => "<",
                    BinaryOperator::Greater => ">",
                    BinaryOperator::Plus => "+",
                    BinaryOperator::Minus => "-",
                    BinaryOperator::Mul => "*",
                    BinaryOperator::Div => "/",
                    BinaryOperator::Mod => "%",
                    BinaryOperator::And => "&&",
                    BinaryOperator::Or => "||",
                };
                format!("({sign} {} {})", value(&it.lhs_expr), value(&it.rhs_expr))
            }
            ForExpr(it) => {
                let key = it.intro.key_var.as_ref();
                let key = key.map_or("".into(), |it| format!("{},", it.as_str()));
                let result = it.key_expr.as_ref();
                let result = result.map_or("".into(), |it| format!("{}=>", value(it)));
                let condition = it.cond.as_ref();
                let condition =
                    condition.map_or("".into(), |it| format!(" if {}", value(&it.expr)));
                format!(
                    "(for {key}{} in {} : {result}{}{}{condition})",
                    it.intro.value_var.as_str(),
                    value(&it.intro.collection_expr),
                    value(&it.value_expr),
                    if it.grouping { "..." } else { "" },
                )
            }
        }
    }

    /// Appends attribute accesses, indexes and splats to the rendered expression `source`. hcl-rs
    /// lists them flat, whereas our tree nests the steps that a splat applies to each element.
    fn steps(&self, mut source: String, steps: &[&TraversalOperator]) -> String {
        let mut at = 0;
        while at < steps.len() {
            let following = &steps[at + 1..];
            source = match steps[at] {
                TraversalOperator::GetAttr(name) => format!("{source}.{}", name.as_str()),
                TraversalOperator::Index(key) => format!("{source}[{}]", self.value(key)),
                TraversalOperator::LegacyIndex(key) => {
                    format!("{source}[{}]", number(&key.value().to_string()))
                }
                // `.*` only applies the steps written with a dot, and `[*]` applies all that
                // follow.
                TraversalOperator::AttrSplat(_) => {
                    let names = following.iter().take_while(|it| {
                        matches!(
                            it,
                            TraversalOperator::GetAttr(_) | TraversalOperator::LegacyIndex(_)
                        )
                    });
                    let names = names.count();
                    at += names;
                    format!(
                        "(* {source} {})",
                        self.steps("_".into(), &following[..names])
                    )
                }
                TraversalOperator::FullSplat(_) => {
                    return format!("(* {source} {})", self.steps("_".into(), following));
                }
            };
            at += 1;
        }
        source
    }

    /// Renders a string or heredoc. hcl-rs doesn't strip whitespace correctly, so a template that
    /// does is compared without its literal text.
    fn template(&self, whole: &hcl_rs::Expression, template: &template::Template) -> String {
        let text = self.source.slice(self.span(whole));
        if strips_whitespace(text) {
            return format!("\"~{}\"", self.elements(template, false));
        }
        match template.iter().collect::<Vec<_>>()[..] {
            [] => "\"\"".into(),
            [Element::Literal(text)] => format!("{:?}", text.as_str()),
            _ => format!("\"{}\"", self.elements(template, true)),
        }
    }

    /// Renders a template's parts, including its literal text only if `literals` is set.
    fn elements(&self, template: &template::Template, literals: bool) -> String {
        list(template.iter().filter_map(|it| {
            Some(match it {
                Element::Literal(text) if literals => format!("{:?}", text.as_str()),
                Element::Literal(_) => return None,
                Element::Interpolation(it) => format!("${{{}}}", self.value(&it.expr)),
                Element::Directive(it) => match &**it {
                    Directive::If(it) => format!(
                        "%{{if {} {{{}}} {{{}}}}}",
                        self.value(&it.if_expr.cond_expr),
                        self.elements(&it.if_expr.template, literals),
                        it.else_expr
                            .as_ref()
                            .map_or("".into(), |it| self.elements(&it.template, literals))
                    ),
                    Directive::For(it) => {
                        let key = it.for_expr.key_var.as_ref();
                        let key = key.map_or("".into(), |it| format!("{},", it.as_str()));
                        format!(
                            "%{{for {key}{} in {} {{{}}}}}",
                            it.for_expr.value_var.as_str(),
                            self.value(&it.for_expr.collection_expr),
                            self.elements(&it.for_expr.template, literals)
                        )
                    }
                },
            })
        }))
    }
}

/// Compares each top-level block that hcl-rs can parse. The ones that it rejects are only counted.
#[test]
fn parser_produces_the_same_trees_as_hcl_rs_for_real_files() {
    let (mut files, mut blocks, mut refused, mut rejected_by_both, mut bytes) = (0, 0, 0, 0, 0);
    let mut differences = Vec::new();
    let mut accepted_only_by_us = Vec::new();
    for (path, source) in corpus() {
        files += 1;
        let file = HclFile::from_source(source);
        for (id, block) in file.blocks() {
            blocks += 1;
            bytes += file.block_span(id).len();
            let body = file.parse_body(id);
            check_spans(&file, &body);
            let mut errors = Vec::new();
            collect_errors(&body, &mut errors);
            let span = file.block_span(id);
            let parsed = match hcl::edit::parser::parse_body(file.source().slice(span)) {
                Ok(parsed) => parsed.into_blocks().next().expect("a block"),
                Err(error) => {
                    refused += 1;
                    if errors.is_empty() && block.error.is_none() {
                        accepted_only_by_us.push(format!("{}: {error}", path.display()))
                    } else {
                        rejected_by_both += 1
                    }
                    continue;
                }
            };
            let renderer = HclRsRenderer {
                source: file.source(),
                offset: span.start,
            };
            let theirs = renderer.body(&parsed.body);
            let ours = Form(Some(file.source())).body(&body);
            if !errors.is_empty() || theirs != ours {
                let line = theirs.lines().zip(ours.lines()).find(|(a, b)| a != b);
                differences.push(format!("{}: {errors:?}\n  {line:#?}", path.display()));
            }
        }
    }
    println!(
        "{files} files, {blocks} blocks, {:.1} MB: hcl-rs rejects {refused}, of which we accept \
         {} and reject {rejected_by_both}; {} differ",
        bytes as f64 / 1e6,
        accepted_only_by_us.len(),
        differences.len()
    );
    for it in accepted_only_by_us.iter().take(20) {
        println!("accepted only by us: {it}");
    }
    for it in differences.iter().take(20) {
        println!("{it}");
    }
    assert!(differences.is_empty());
}

/// Collects the syntax errors in a body and its nested blocks.
fn collect_errors(body: &Body, errors: &mut Vec<gantrycd_language::syntax::SyntaxError>) {
    errors.extend(&body.errors);
    for block in &body.blocks {
        collect_errors(&block.body, errors);
    }
}

/// An attribute's name, the spans of its name and value, and its rendered value.
type AttributeSummary = (String, Span, Span, String);

/// Collects the attributes in a body and its nested blocks.
fn collect_attributes(body: &Body, kept: &mut Vec<AttributeSummary>) {
    for it in &body.attributes {
        kept.push((
            it.name.text.to_string(),
            it.name.span,
            it.value.span,
            form::value(&it.value),
        ));
    }
    for block in &body.blocks {
        collect_attributes(&block.body, kept);
    }
}

/// Deletes a random byte from a valid block many times. At least 95% of the block's other
/// attributes must still parse as before.
#[test]
fn deleting_a_byte_from_a_block_rarely_breaks_the_parsing_of_its_other_attributes() {
    let mut random = Random(3);
    // Collect the source of every valid block with at least two attributes.
    let mut blocks = Vec::new();
    for (_, source) in corpus() {
        let file = HclFile::from_source(source);
        for (id, _) in file.blocks() {
            let mut before = Vec::new();
            let body = file.parse_body(id);
            collect_attributes(&body, &mut before);
            let mut errors = Vec::new();
            collect_errors(&body, &mut errors);
            if before.len() > 1 && errors.is_empty() {
                blocks.push(file.source().slice(file.block_span(id)).to_owned());
            }
        }
    }
    let count = trials(3_000);
    let (mut other_attributes, mut kept, mut worst) = (0, 0, Vec::new());
    for _ in 0..count {
        let text = &blocks[random.below(blocks.len())];
        // A second block follows, so that a lost brace or quote has something to run into.
        let whole = HclFile::from_source(Source::new(&format!("{text}\n\nx \"y\" {{}}\n")));
        let (id, block) = whole.blocks().next().unwrap();
        let inner = block.body.unwrap().range();
        if inner.is_empty() {
            continue;
        }
        let deleted_at = inner.start + random.below(inner.len());
        if !text.is_char_boundary(deleted_at) || !text.is_char_boundary(deleted_at + 1) {
            continue;
        }
        let mut before = Vec::new();
        collect_attributes(&whole.parse_body(id), &mut before);
        let mut damaged = whole.source().text().to_owned();
        damaged.remove(deleted_at);
        let file = HclFile::from_source(Source::new(&damaged));
        let mut after = Vec::new();
        if let Some((id, _)) = file.blocks().next() {
            let body = file.parse_body(id);
            check_spans(&file, &body);
            collect_attributes(&body, &mut after);
        }
        let after: HashSet<_> = after.into_iter().collect();
        // Everything after the deleted byte moves back by one.
        let moved = |it: Span| {
            if (it.start as usize) > deleted_at {
                Span::new(it.start as usize - 1, it.end as usize - 1)
            } else {
                it
            }
        };
        let mut changed = 0;
        for (name, name_span, value, form) in before {
            // Skip the attribute that lost the byte, which may be its trailing newline.
            if (name_span.start as usize..=value.end as usize).contains(&deleted_at) {
                continue;
            }
            other_attributes += 1;
            if after.contains(&(name, moved(name_span), moved(value), form)) {
                kept += 1
            } else {
                changed += 1
            }
        }
        worst.push((changed, deleted_at, damaged));
    }
    worst.sort_by_key(|it| std::cmp::Reverse(it.0));
    println!(
        "{count} bytes deleted: {kept} of {other_attributes} other attributes kept, {:.2} %",
        kept as f64 * 100.0 / other_attributes as f64
    );
    // If `GANTRYCD_HCL_TRIALS` is set, show up to five of the worst cases.
    for (changed, deleted_at, text) in worst.iter().take(trials(0).min(5)) {
        let around = text.get(deleted_at.saturating_sub(60)..(deleted_at + 60).min(text.len()));
        println!("{changed} changed: {around:?}");
    }
    assert!(
        kept * 100 >= other_attributes * 95,
        "{kept} of {other_attributes}"
    );
}

/// Checks that every span lies within its parent's span and doesn't split a character.
fn check_spans(file: &HclFile, body: &Body) {
    let whole = Span::new(0, file.source().text().len());
    SpanChecker(file.source().text()).body(body, whole);
}

/// Walks a syntax tree for [`check_spans`]. It holds the file's text.
struct SpanChecker<'a>(&'a str);

impl SpanChecker<'_> {
    fn span(&self, span: Span, within: Span) {
        assert!(
            within.contains(span),
            "{span:?} within {within:?}: {:?}",
            self.0
        );
        assert!(self.0.is_char_boundary(span.start as usize), "{span:?}");
        assert!(self.0.is_char_boundary(span.end as usize), "{span:?}");
    }

    fn body(&self, body: &Body, within: Span) {
        for it in &body.attributes {
            self.name(&it.name, within);
            self.value(&it.value, within);
            assert!(it.name.span.end <= it.value.span.start);
        }
        for it in &body.blocks {
            self.span(it.header, within);
            self.name(&it.keyword, it.header);
            it.labels
                .iter()
                .for_each(|label| self.name(label, it.header));
            self.body(&it.body, within);
        }
        body.errors
            .iter()
            .for_each(|it| self.span(it.span(), within));
    }

    fn name(&self, name: &Name, within: Span) {
        self.span(name.span, within);
    }

    fn value(&self, expression: &Expression, within: Span) {
        use ExpressionKind::*;
        let span = expression.span;
        self.span(span, within);
        let value = |it: &Expression| self.value(it, span);
        match &expression.kind {
            // These have no children.
            Null | Bool(_) | Number(_) | Variable(_) | Element | Unreadable => {}
            Template(it) => self.template(it, span),
            Tuple(elements) => elements.iter().for_each(value),
            Object(entries) => entries.iter().for_each(|it| {
                match &it.key {
                    KeyExpression::Name(name) => self.name(name, span),
                    KeyExpression::Expression(key) => value(key),
                }
                value(&it.value);
            }),
            Attribute(source, name) => {
                value(source);
                self.name(name, span);
            }
            Index(source, key) => {
                value(source);
                value(key);
            }
            Splat(it) => {
                value(&it.source);
                value(&it.each);
            }
            Call(it) => {
                self.name(&it.name, span);
                it.arguments.iter().for_each(value);
            }
            Unary(_, operand) => value(operand),
            Binary(_, left, right) => {
                value(left);
                value(right);
            }
            Conditional(parts) => parts.iter().for_each(value),
            For(it) => {
                self.name(&it.value, span);
                value(&it.collection);
                value(&it.result);
                it.key.iter().for_each(|it| self.name(it, span));
                it.result_key.iter().for_each(value);
                it.condition.iter().for_each(value);
            }
            Parenthesis(inner) => value(inner),
        }
    }

    fn template(&self, template: &Template, within: Span) {
        self.span(template.inner, within);
        self.parts(&template.parts, template.inner);
    }

    fn parts(&self, parts: &[TemplatePart], within: Span) {
        for part in parts {
            match part {
                TemplatePart::Literal(_, span) => self.span(*span, within),
                TemplatePart::Interpolation(it) => self.value(it, within),
                TemplatePart::If(condition, then, otherwise) => {
                    self.value(condition, within);
                    self.parts(then, within);
                    self.parts(otherwise, within);
                }
                TemplatePart::For(it) => {
                    self.name(&it.value, within);
                    self.value(&it.collection, within);
                    self.parts(&it.body, within);
                }
            }
        }
    }
}

/// Parses every part of `text`, and checks the resulting spans.
fn parse_and_check_spans(text: &str) {
    let file = HclFile::from_source(Source::new(text));
    for (id, _) in file.blocks() {
        check_spans(&file, &file.parse_body(id));
    }
    check_spans(&file, &file.top_level());
    file.syntax_errors();
}

#[test]
fn random_text_does_not_panic() {
    let mut random = Random(9);
    let tokens = [
        "\"",
        "\"",
        "${",
        "%{",
        "${~",
        "~}",
        "{",
        "}",
        "{",
        "}",
        "(",
        ")",
        "[",
        "]",
        "<<A\n",
        "<<-A\n",
        "A\n",
        "\n",
        "\n",
        "\r\n",
        "\r",
        " ",
        "  ",
        "=",
        "==",
        "=>",
        ":",
        "::",
        ",",
        ".",
        "...",
        ".*",
        "[*]",
        "?",
        "a",
        "b = ",
        "c \"d\" {\n",
        "resource \"a\" \"b\" {\n",
        "for",
        "in",
        "if ",
        "else",
        "endif",
        "endfor",
        "1",
        "1.",
        "1e",
        "#",
        "//",
        "/*",
        "*/",
        "\\",
        "\\u12",
        "$",
        "%",
        "$$",
        "é",
        "“",
        "\u{1a}",
        "😀",
        "-",
        "!",
        "&&",
        "||",
        "+",
        "*",
        "/",
        "<",
        ">",
        "~",
        "'",
        "`",
        ";",
        "null",
        "\t",
    ];
    // Parse random sequences of tokens. `full_or` picks the larger count when the slow tests are
    // enabled.
    for _ in 0..trials(full_or(20_000, 2_000)) {
        let mut text = String::new();
        for _ in 0..random.below(40) {
            text += random.pick(&tokens);
        }
        parse_and_check_spans(&text);
        parse_and_check_spans(&format!("x {{\n  {text}\n}}\n"));
    }
    // Then parse real files that are cut off at a random position.
    let files = corpus();
    for _ in 0..trials(full_or(20_000, 2_000)) / 20 {
        let text = files[random.below(files.len())].1.text();
        let mut end = random.below(text.len() + 1);
        while !text.is_char_boundary(end) {
            end -= 1;
        }
        parse_and_check_spans(&text[..end]);
    }
}
