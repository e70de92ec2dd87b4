//! Tests that our parser agrees with Terraform on which inputs are valid HCL, and on how templates
//! render. The inputs are random HCL from [`Grammar`], random templates, and the HCL files under
//! `tests/`.
//!
//! The random seeds are fixed, so `terraform::recorded` can replay Terraform's results from
//! `tests/data/recordings`. Terraform itself only runs with `GANTRYCD_SLOW_TESTS=1`, or if you
//! change the number of random inputs (`GANTRYCD_HCL_TRIALS`) or the directory of HCL files
//! (`GANTRYCD_HCL_CORPUS`).

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::io::Write as _;
use std::path::Path;
use std::process::Stdio;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use gantrycd_language::syntax::{Expression, ExpressionKind, HclFile, TemplatePart};
use gantrycd_support::paths;
use gantrycd_support::programs::Tool;
use gantrycd_support::random::Random;
use gantrycd_support::terraform;
use indoc::indoc;

use crate::language::syntax::corpus::corpus;
use crate::language::syntax::{file, form};

/// Runs Terraform with `input` on stdin, and returns its stdout followed by its stderr.
fn run_terraform(folder: &Path, arguments: &[&str], input: &str) -> String {
    let mut terraform = Tool::Terraform
        .command(folder)
        .args(arguments)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let mut stdin = terraform.stdin.take().unwrap();
    stdin.write_all(input.as_bytes()).unwrap();
    drop(stdin);
    let output = terraform.wait_with_output().unwrap();
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    text + &String::from_utf8_lossy(&output.stderr)
}

/// Returns the indices of the files that `terraform fmt` rejects.
fn find_invalid(texts: &[impl AsRef<[u8]>]) -> BTreeSet<usize> {
    let mut invalid = BTreeSet::new();
    // Each file is named after its index, which Terraform quotes in its errors.
    for (batch, texts) in texts.chunks(1_000).enumerate() {
        let folder = tempfile::tempdir().unwrap();
        for (index, text) in texts.iter().enumerate() {
            let name = format!("{}.tf", batch * 1_000 + index);
            std::fs::write(folder.path().join(name), text).unwrap();
        }
        let arguments = ["fmt", "-no-color", "-write=false", "-list=false", "."];
        let output = run_terraform(folder.path(), &arguments, "");
        invalid.extend(output.lines().filter_map(|line| {
            let (index, _) = line.strip_prefix("  on ")?.split_once(".tf line")?;
            index.parse::<usize>().ok()
        }));
    }
    invalid
}

/// Generates random HCL in `text`, with occasional deliberate mistakes. The recorded results depend
/// on the exact sequence of random choices.
struct Grammar {
    random: Random,
    text: String,
}

impl Grammar {
    /// Appends one of the given strings. Callers repeat a string to make it more likely.
    fn one_of(&mut self, choices: &[&str]) {
        let word = self.random.pick(choices);
        self.text += word;
    }

    /// Appends whitespace, a comment or nothing.
    fn space(&mut self) {
        self.one_of(&["", " ", " ", " ", "", "\n", " /* */ ", "# c\n"]);
    }

    /// Appends an expression that is nested at most `depth` levels deep.
    fn value(&mut self, depth: usize) {
        let choice = self.random.below(if depth == 0 { 4 } else { 20 });
        let inner = depth.saturating_sub(1);
        match choice {
            // A name, a number, a string or a reference.
            0 => self.one_of(&["a", "b.c", "null", "true", "for", "if", "é-1"]),
            1 => self.one_of(&["1", "0.5", "1e3", "00", "1.2.3", "7e", "1.e2"]),
            2 => self.one_of(&[
                "\"\"",
                "\"a\"",
                "\"$\"",
                "\"\\q\"",
                "\"\\n\"",
                "\"$${\"",
                "\"\\u12\"",
            ]),
            3 => self.one_of(&[
                "a.0", "a.0.1", "a.*.b", "a[*].b", "a.*[0]", "a.*.0", "a.*.*", "a[*]...",
            ]),
            // A binary operation.
            4 | 5 => {
                self.value(inner);
                self.space();
                self.one_of(&[
                    "+", "-", "*", "/", "%", "==", "!=", "<", ">=", "&&", "||", "=", "&", "=>",
                ]);
                self.space();
                self.value(inner);
            }
            // A conditional.
            6 => {
                for part in ["?", ":", ""] {
                    self.value(inner);
                    self.space();
                    self.text += part;
                    self.space();
                }
            }
            // A unary operation.
            7 => {
                self.one_of(&["-", "!", "- ", "!!", "+"]);
                self.value(inner);
            }
            // Parentheses, a tuple, a function call or an object.
            8 | 9 => self.enclosed("(", ")", 1, inner),
            10 | 11 => self.enclosed("[", "]", 3, inner),
            12 => {
                self.one_of(&["f", "p::f", "p::q::f", "p:: f "]);
                self.enclosed("(", ")", 2, inner);
            }
            13 | 14 => self.object(inner),
            // A `for` expression.
            15 => {
                let object = self.random.below(2) == 0;
                self.text += if object { "{" } else { "[" };
                self.space();
                self.one_of(&[
                    "for k in ",
                    "for k, v in ",
                    "for\nk in ",
                    "for k , in ",
                    "for in ",
                ]);
                self.value(inner);
                self.space();
                self.text += ":";
                self.space();
                self.value(inner);
                if object || self.random.below(9) == 0 {
                    self.space();
                    self.one_of(&["=>", "=>", "=>", "=>", "="]);
                    self.space();
                    self.value(inner);
                    self.one_of(&["", "", "..."]);
                }
                if self.random.below(2) == 0 {
                    self.space();
                    self.text += " if ";
                    self.value(inner);
                }
                self.space();
                self.text += if object { "}" } else { "]" };
            }
            // An attribute access, an index or a splat.
            16 => {
                self.value(inner);
                self.one_of(&[
                    ".x",
                    "[0]",
                    " . y",
                    "[\n\"a\"\n]",
                    "[*]",
                    ".*",
                    ".",
                    "[]",
                    "...",
                    "\n.x",
                ]);
            }
            // A quoted template.
            17 | 18 => {
                self.text += "\"";
                for _ in 0..self.random.below(3) {
                    self.one_of(&["x ", "$", "%", "${", "%{", "${~ ", "\\\\", "$${", "\n"]);
                    if self.text.ends_with(['{', ' ']) && self.text.contains("${") {
                        self.value(inner);
                        self.one_of(&["}", "}", "}", " ~}", "~ }", ""]);
                    }
                }
                self.text += "\"";
            }
            // A heredoc.
            _ => {
                self.one_of(&["<<E\n", "<<-E\n", "<<E \n"]);
                self.one_of(&["", "x\n", "  $\n", "%%{ if\n", "E x\n"]);
                self.text += "${";
                self.value(inner);
                self.one_of(&["}\n", "}\n", "}"]);
                self.one_of(&["E\n", "E\n", "  E  \n", "E", "EE\n"]);
            }
        }
    }

    /// Appends expressions between brackets: exactly one if `count` is 1, and otherwise fewer than
    /// `count`.
    fn enclosed(&mut self, open: &str, close: &str, count: usize, depth: usize) {
        self.text += open;
        self.space();
        let count = match count {
            1 => 1,
            _ => self.random.below(count),
        };
        for index in 0..count {
            self.value(depth);
            self.space();
            if index + 1 < count {
                self.one_of(&[",", ",", ",", ",", ",", ""]);
                self.space();
            }
        }
        self.one_of(&["", "", "", "", "", ",", "..."]);
        self.space();
        self.text += close;
    }

    fn object(&mut self, depth: usize) {
        self.text += "{";
        self.space();
        for _ in 0..self.random.below(4) {
            match self.random.below(4) {
                0 => self.value(depth),
                _ => self.one_of(&["a", "b", "\"c\"", "(d)", "true", "5", "x-y"]),
            }
            self.one_of(&[" = ", " : ", "=", ":", " =\n", " == "]);
            self.value(depth);
            self.one_of(&[",", "\n", ", ", "\n\n", ",\n", " # c\n", "", "\n,"]);
        }
        self.space();
        self.text += "}";
    }

    /// Appends one to three attributes or blocks.
    fn body(&mut self, depth: usize) {
        for _ in 0..self.random.below(3) + 1 {
            self.one_of(&["", "  ", "# c\n", "/* c */", "\n"]);
            match self.random.below(if depth == 0 { 3 } else { 5 }) {
                // An attribute.
                0..3 => {
                    self.one_of(&["a", "b", "c", "d"]);
                    self.one_of(&[" = ", " = ", " = ", "=", " =\n", " : "]);
                    self.value(2);
                }
                // A block.
                _ => {
                    self.one_of(&[
                        "x",
                        r#"x "y""#,
                        "x y",
                        r#"x "y" "z""#,
                        r#"x "${y}""#,
                        "\"x\"",
                        "x\n",
                    ]);
                    self.one_of(&[" {\n", " {\n", " {\n", " {\n", " { ", "{}", " = {\n"]);
                    if !self.text.ends_with('}') {
                        self.body(depth - 1);
                        self.one_of(&["}", "}", "}", "}", " }", ""]);
                    }
                }
            }
            self.one_of(&[
                "\n", "\n", "\n", "\n", "\n", " # c\n", " ", ",\n", ";\n", "\r\n", "\r",
            ]);
        }
    }
}

#[test]
fn parser_agrees_with_terraform_on_which_random_inputs_are_valid() {
    const TRIALS: usize = 400;
    let mut grammar = Grammar {
        random: Random(5),
        text: String::new(),
    };
    let trials = crate::language::syntax::corpus::trials(TRIALS);
    // Start with the valid expressions from the parent module's grammar test.
    let table = crate::language::syntax::TABLE
        .iter()
        .map(|(text, _)| format!("a = {text}\n"));
    let mut texts: Vec<String> = table.collect();
    for index in 0..trials {
        grammar.text.clear();
        if index % 3 == 0 {
            grammar.body(2);
        } else {
            grammar.text += "a = ";
            grammar.value(4);
            grammar.text += "\n";
        }
        let mut text = std::mem::take(&mut grammar.text);
        // Delete a character from about a quarter of the inputs.
        if grammar.random.below(4) == 0 {
            let at = grammar.random.below(text.len());
            if text.is_char_boundary(at) && text.is_char_boundary(at + 1) {
                text.remove(at);
            }
        }
        texts.push(text);
    }
    // The recording only applies to the default number of trials.
    let invalid = if trials == TRIALS {
        terraform::recorded("invalid_texts", || find_invalid(&texts))
    } else {
        find_invalid(&texts)
    };
    let mut disagreements = String::new();
    for (index, text) in texts.iter().enumerate() {
        let errors = file(text).syntax_errors();
        let is_valid = !invalid.contains(&index);
        if errors.is_empty() != is_valid {
            let _ = writeln!(
                disagreements,
                "{text:?}\n  Terraform: {is_valid}; {errors:?}"
            );
        }
    }
    // The comparison would prove little if nearly every input were invalid.
    let valid = texts.len() - invalid.len();
    assert!(valid * 10 > texts.len(), "{valid} valid texts are too few");
    assert!(disagreements.is_empty(), "{disagreements}");
}

/// Renders a template in which `local.x` is `X`, `local.t` is true, and `local.l` is a list of `1`
/// and `2`. `v` is the current value of the loop variable.
fn rendered(parts: &[TemplatePart], v: &str) -> String {
    let value = |it: &Expression| match form::value(it).as_str() {
        "local.x" => "X".to_owned(),
        "v" => v.to_owned(),
        other => panic!("{other}"),
    };
    let mut text = String::new();
    for part in parts {
        match part {
            TemplatePart::Literal(literal, _) => text += literal,
            TemplatePart::Interpolation(it) => text += &value(it),
            TemplatePart::If(condition, then, otherwise) => {
                let holds = form::value(condition) == "local.t";
                text += &rendered(if holds { then } else { otherwise }, v);
            }
            TemplatePart::For(it) => {
                for v in ["1", "2"] {
                    text += &rendered(&it.body, v);
                }
            }
        }
    }
    text
}

/// Appends a dot after a trailing `$` or `%`, which could otherwise escape the next interpolation
/// or directive.
fn prevent_escape(text: &mut String) {
    if text.ends_with(['$', '%']) {
        *text += ".";
    }
}

/// Appends the content of a random, valid template to `text`: literals, interpolations, and `if`
/// and `for` directives that are nested at most `depth` levels deep.
fn template(random: &mut Random, depth: usize, heredoc: bool, text: &mut String) {
    let literals = [
        "a", " ", "  ", "\t", "$", "%", "$$", "$${a}", "%%{b", "E", "\\n", "é", "\u{a0}", "}",
        " \t", "$ ", "% ",
    ];
    for _ in 0..random.below(6) {
        let opening = random.pick(&["{", "{", "{~", "{ "]);
        let closing = random.pick(&["}", "}", "~}", " ~}"]);
        match random.below(if depth == 0 { 8 } else { 10 }) {
            0..4 => *text += random.pick(&literals),
            4 | 5 if heredoc => *text += random.pick(&["\n", "\n  ", "\n\n", "\n \t", "\r\n "]),
            4..8 => {
                prevent_escape(text);
                *text += &format!("${opening}local.x{closing}");
            }
            8 => {
                prevent_escape(text);
                let condition = random.pick(&["local.t", "!local.t"]);
                *text += &format!("%{opening}if {condition}{closing}");
                template(random, depth - 1, heredoc, text);
                if random.below(2) == 0 {
                    prevent_escape(text);
                    *text += random.pick(&["%{else}", "%{~ else ~}", "%{ else ~}"]);
                    template(random, depth - 1, heredoc, text);
                }
                prevent_escape(text);
                *text += random.pick(&["%{endif}", "%{~ endif ~}", "%{ endif ~}"]);
            }
            _ => {
                prevent_escape(text);
                *text += &format!("%{opening}for v in local.l{closing}");
                template(random, depth - 1, heredoc, text);
                prevent_escape(text);
                *text += random.pick(&["${v}", "${~v~}"]);
                *text += random.pick(&["%{endfor}", "%{~ endfor ~}", "%{ endfor ~}"]);
            }
        }
    }
}

#[test]
fn random_templates_render_to_the_same_text_as_in_terraform() {
    let mut random = Random(11);
    let count = 600;
    let mut texts = Vec::new();
    for index in 0..count {
        let mut text = String::new();
        let heredoc = index % 4 != 0;
        if heredoc {
            text += random.pick(&["<<-EOT\n", "<<-EOT\n", "<<EOT\n"]);
            template(&mut random, 2, true, &mut text);
            text += random.pick(&["\n", "\n  "]);
            text += "EOT";
        } else {
            text += "\"";
            template(&mut random, 2, false, &mut text);
            text += "\"";
        }
        texts.push(text);
    }
    // Put each template in a local, and evaluate them all in one `terraform console` call. Base64
    // keeps the console from escaping the result.
    let mut module = String::from(indoc! {r#"
        locals {
          x = "X"
          t = true
          l = ["1", "2"]
    "#});
    for (index, text) in texts.iter().enumerate() {
        let _ = writeln!(module, "  t{index} = {text}");
    }
    module += "}\n";
    let all: Vec<_> = (0..count)
        .map(|index| format!("\"${{local.t{index}}}\""))
        .collect();
    let values: Vec<String> = terraform::recorded("templates", || {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join("main.tf"), &module).unwrap();
        let input = format!("base64encode(jsonencode([{}]))\n", all.join(", "));
        let output = run_terraform(folder.path(), &["console", "-no-color"], &input);
        let encoded = output.lines().find(|it| it.starts_with('"'));
        let encoded = encoded.unwrap_or_else(|| panic!("{output}"));
        let values = BASE64_STANDARD.decode(encoded.trim_matches('"')).unwrap();
        serde_json::from_slice(&values).unwrap()
    });
    assert_eq!(values.len(), count);
    let mut disagreements = String::new();
    for (text, value) in texts.iter().zip(&values) {
        let file = file(&format!("a = {text}\n"));
        let body = file.top_level();
        let ExpressionKind::Template(template) = &body.attribute("a").unwrap().kind else {
            panic!("{text}: {:?}", body.errors);
        };
        let ours = rendered(&template.parts, "");
        if ours != *value {
            let _ = writeln!(
                disagreements,
                "{text:?}\n  Terraform: {value:?}\n  here:      {ours:?}"
            );
        }
    }
    assert!(disagreements.is_empty(), "{disagreements}");
}

#[test]
fn parser_agrees_with_terraform_on_which_real_files_are_valid() {
    let files = corpus();
    let name = |path: &Path| {
        let path = path.strip_prefix(paths::repository()).unwrap_or(path);
        path.to_str().unwrap().replace('\\', "/")
    };
    let ask_terraform = || -> BTreeSet<String> {
        let texts: Vec<_> = files
            .iter()
            .map(|it| std::fs::read(&it.0).unwrap())
            .collect();
        let invalid = find_invalid(&texts);
        invalid
            .into_iter()
            .map(|index| name(&files[index].0))
            .collect()
    };
    // The recording only covers the files in this repository.
    let invalid = if std::env::var_os("GANTRYCD_HCL_CORPUS").is_none() {
        terraform::recorded("invalid_files", ask_terraform)
    } else {
        ask_terraform()
    };
    let mut disagreements = String::new();
    for (path, source) in &files {
        let errors = HclFile::from_source(source.clone()).syntax_errors();
        let is_valid = !invalid.contains(&name(path));
        if errors.is_empty() != is_valid {
            let _ = writeln!(disagreements, "{}: {is_valid}; {errors:?}", path.display());
        }
    }
    assert!(disagreements.is_empty(), "{disagreements}");
}
