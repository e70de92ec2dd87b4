//! Compares our expression evaluator with recorded results of `terraform console`.
//!
//! Whenever we know a value, Terraform must produce the same one, and only a few values that
//! Terraform knows may be unknown to us. The expressions come from a random generator and from the
//! text files in `expressions/`, which have one per line, such as `"1" + 2` or `ceil(-1.2)`.
//!
//! They are evaluated in the module `main.tf.txt`, whose variable `unset` has no value and is
//! therefore unknown. In the code, `ours` is our [`Answer`] (a value, unknown or an error) and
//! `theirs` is Terraform's.

mod console;
mod grammar;

use std::cell::RefCell;
use std::collections::HashMap;
use std::path::Path;
use std::sync::Arc;

use console::Answer;
use gantrycd_base::text::{Source, Span};
use gantrycd_language::eval::evaluate;
use gantrycd_language::eval::scope::{ResolvedReference, Scope};
use gantrycd_language::eval::types::Type;
use gantrycd_language::eval::value::{Marks, Value};
use gantrycd_language::syntax::{Expression, HclFile, parse_expression};
use gantrycd_support::programs::Tool;
use gantrycd_support::terraform;
use indoc::{formatdoc, indoc};

/// An evaluation scope with the variables and locals of one file.
struct Module {
    file: Arc<Path>,
    locals: HashMap<String, Arc<Expression>>,
    variables: HashMap<String, Value>,
    /// The locals evaluated so far. `None` marks one that is being evaluated, which breaks cycles.
    memo: RefCell<HashMap<String, Option<Value>>>,
}

impl Module {
    fn read(text: &str) -> Self {
        let file = HclFile::from_source(Source::new(text));
        let mut module = Self {
            file: Path::new("main.tf").into(),
            locals: HashMap::new(),
            variables: HashMap::new(),
            memo: RefCell::default(),
        };
        let source = file.source();
        for (id, block) in file.blocks() {
            let body = file.parse_body(id);
            match source.slice(block.keyword) {
                "locals" => {
                    for it in body.attributes {
                        module.locals.insert(it.name.text.into(), it.value);
                    }
                }
                // The only other blocks in the file are variables.
                _ => {
                    let name = source.slice(block.labels[0].text).to_owned();
                    let value = match body.attribute("default") {
                        Some(default) => evaluate(default, &module, &module.file.clone()),
                        // The only typed variable without a default is a string.
                        None if body.attribute("type").is_some() => Value::unknown_of(Type::Text),
                        None => Value::unknown(),
                    };
                    let marks = match body.attribute("sensitive") {
                        Some(_) => Marks::SENSITIVE,
                        None => Marks::default(),
                    };
                    module.variables.insert(name, value.with_marks(marks));
                }
            }
        }
        module
    }
}

impl Scope for Module {
    fn resolve(&self, root: &str, names: &[&str]) -> Option<ResolvedReference> {
        let name = names.first()?;
        let value = match root {
            "var" => self.variables.get(*name)?.clone(),
            "local" => {
                let known = self.memo.borrow().get(*name).cloned();
                if let Some(value) = known {
                    value?
                } else {
                    self.memo.borrow_mut().insert((*name).into(), None);
                    let value = evaluate(self.locals.get(*name)?, self, &self.file);
                    self.memo
                        .borrow_mut()
                        .insert((*name).into(), Some(value.clone()));
                    value
                }
            }
            _ => return None,
        };
        // A reference such as `var.a.b` consumes only the name `a`.
        let names_used = 1;
        Some(ResolvedReference::new(value, names_used))
    }

    fn file(&self, path: &str) -> Option<Arc<[u8]>> {
        Some(std::fs::read(directory().join(path)).ok()?.into())
    }
}

fn parse(text: &str) -> Expression {
    let source = Source::new(text);
    parse_expression(&source, Span::new(0, text.len()))
}

/// Evaluates an expression as the analysis does.
fn our_answer(text: &str, module: &Module) -> Answer {
    let place: Arc<Path> = Path::new("expression").into();
    // The evaluator has no separate error result, so detect errors with `can`.
    let can = evaluate(&parse(&format!("can({text})")), module, &place);
    if can.as_bool() == Some(false) {
        return Answer::Error;
    }
    let value = evaluate(&parse(text), module, &place);
    let json = evaluate(&parse(&format!("jsonencode({text})")), module, &place);
    match json.as_text() {
        Some(json) if value.is_known() => Answer::Known {
            json: json.to_owned(),
            is_sensitive: value.is_sensitive(),
        },
        _ => Answer::Unknown,
    }
}

/// How our results differ from Terraform's.
#[derive(Default)]
struct Comparison {
    /// A description of each expression for which the results contradict each other.
    wrong: Vec<String>,
    /// The expressions that only Terraform can evaluate.
    unknown_to_us: Vec<String>,
    /// How many expressions Terraform can evaluate.
    known_to_terraform: usize,
}

/// Compares our value for each expression with Terraform's `answers`.
fn compare(expressions: &[String], module: &Module, answers: &[Answer]) -> Comparison {
    assert_eq!(expressions.len(), answers.len());
    let mut result = Comparison::default();
    for (text, theirs) in expressions.iter().zip(answers) {
        let ours = our_answer(text, module);
        result.known_to_terraform += usize::from(matches!(theirs, Answer::Known { .. }));
        match (&ours, theirs) {
            (Answer::Unknown, Answer::Known { .. }) => result.unknown_to_us.push(text.clone()),
            // An unknown result contradicts nothing. We may even know a value before Terraform
            // does.
            (Answer::Unknown, _) | (_, Answer::Unknown) => {}
            (ours, theirs) if ours == theirs => {}
            _ => result.wrong.push(format!(
                "{text}\n    ours:   {ours:?}\n    theirs: {theirs:?}"
            )),
        }
    }
    result
}

fn directory() -> &'static Path {
    Path::new(concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/tests/real/tools/terraform/expressions"
    ))
}

/// Returns the `main.tf` in which expressions are evaluated. The empty heredoc is added here
/// because hcl-rs can't parse it, and another test parses every file with hcl-rs.
fn read_main_tf() -> String {
    let text = std::fs::read_to_string(directory().join("main.tf.txt")).unwrap();
    text + indoc! {"

        locals {
          heredoc_empty = <<EOT
        EOT
        }
    "}
}

/// Returns the expressions listed in the text files, as opposed to the generated ones.
fn listed_expressions() -> Vec<String> {
    let mut all = Vec::new();
    for name in ["operators.txt", "values.txt", "functions.txt"] {
        let text = std::fs::read_to_string(directory().join(name)).unwrap();
        let lines = text
            .lines()
            .filter(|it| !it.is_empty() && !it.starts_with('#'));
        all.extend(lines.map(str::to_owned));
    }
    all
}

#[test]
fn evaluated_expressions_match_terraform_console() {
    let main = read_main_tf();
    let module = Module::read(&main);
    let mut expressions = listed_expressions();
    let (seed, count) = (0x5eed, 800);
    expressions.extend(grammar::expressions(seed, count));
    let answers = terraform::recorded("expressions", || console::evaluate(&main, &expressions));
    let Comparison {
        wrong,
        mut unknown_to_us,
        known_to_terraform,
    } = compare(&expressions, &module, &answers);
    assert!(expressions.len() > 600, "too few expressions were compared");
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    // The file `nosuch` doesn't exist, which we treat as unknown on purpose: it may be created
    // before Terraform runs.
    unknown_to_us.retain(|expression| !expression.contains(r#"("nosuch")"#));
    let share = unknown_to_us.len() as f64 / known_to_terraform as f64;
    assert!(share < 0.033, "{share} are unknown: {unknown_to_us:#?}");
}

#[test]
fn hash_cidr_time_and_encoding_functions_match_terraform_and_opentofu() {
    // The file has three parts: expressions that we must evaluate, those that must stay unknown to
    // us, and those that use functions which only OpenTofu has.
    let (known, rest) = include_str!("expressions/computations.txt")
        .split_once("# Only the tools know these.\n")
        .unwrap();
    let (unknown, only_tofu) = rest.split_once("# Only OpenTofu has these.\n").unwrap();
    let main = read_main_tf();
    for (tool, name, tool_specific) in [
        (Tool::Terraform, "computations_terraform", ""),
        (Tool::OpenTofu, "computations_tofu", only_tofu),
    ] {
        let expressions = Vec::from_iter(
            [known, unknown, tool_specific]
                .concat()
                .lines()
                .map(String::from),
        );
        let answers = terraform::recorded_by(tool, name, || {
            console::evaluate_with(tool, &main, &expressions)
        });
        let Comparison {
            wrong,
            unknown_to_us,
            ..
        } = compare(&expressions, &Module::read(&main), &answers);
        assert!(wrong.is_empty(), "{name}: {}", wrong.join("\n"));
        assert_eq!(unknown_to_us, Vec::from_iter(unknown.lines()), "{name}");
    }
}

#[test]
fn yaml_is_decoded_as_in_terraform() {
    // We must evaluate the first part of the file, and the second must stay unknown to us.
    let text = include_str!("expressions/yaml.txt");
    let (known, unknown) = text.split_once("# Only Terraform knows these.\n").unwrap();
    let expressions: Vec<_> = known
        .lines()
        .chain(unknown.lines())
        .map(String::from)
        .collect();
    let main = read_main_tf();
    let answers = terraform::recorded("yaml", || console::evaluate(&main, &expressions));
    let Comparison {
        wrong,
        unknown_to_us,
        ..
    } = compare(&expressions, &Module::read(&main), &answers);
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert_eq!(unknown_to_us, unknown.lines().collect::<Vec<_>>());
}

/// The analysis doesn't know `var.unset`, so any result it produces must hold for every value that
/// Terraform is given for it.
#[test]
fn result_known_despite_an_unknown_variable_matches_terraform_for_any_value_of_it() {
    let main = read_main_tf();
    let module = Module::read(&main);
    let mut expressions: Vec<String> = listed_expressions();
    // `var.unset_text` is a different variable, which this test gives no value.
    expressions.retain(|it| it.contains("var.unset") && !it.contains("unset_text"));
    let (seed, count) = (0xbeef, 600);
    expressions.extend(grammar::with_unknown(seed, count));
    const VALUES: [&str; 8] = [
        "\"text\"",
        "{}",
        r#"{ a = "x", zz = "y" }"#,
        r#"["a"]"#,
        "7",
        "null",
        "{ a = { b = 1 } }",
        "true",
    ];
    // Terraform evaluates the expressions once per value, with that value as the variable's
    // default.
    let answers = terraform::recorded("unknown_variable", || {
        VALUES.map(|value| {
            let variable = formatdoc! {r#"
                variable "unset" {{
                default = {value}
                }}"#};
            console::evaluate(
                &main.replace(r#"variable "unset" {}"#, &variable),
                &expressions,
            )
        })
    });
    for (value, answers) in VALUES.iter().zip(&answers) {
        assert_eq!(answers.len(), expressions.len());
        for (text, theirs) in expressions.iter().zip(answers) {
            let ours = our_answer(text, &module);
            let is_known = ours != Answer::Unknown;
            if is_known && !matches!(theirs, Answer::Error | Answer::Unknown) {
                assert_eq!(ours, *theirs, "{text}, where var.unset is {value}");
            }
        }
    }
}

/// Terraform converts both branches of a conditional to a common type, so even the branch that
/// isn't taken can affect the result. Terraform is given values of several types for `var.unset`,
/// and our result must be unknown exactly when its results differ.
#[test]
fn conditional_expression_is_unknown_only_if_the_type_of_its_untaken_branch_affects_the_result() {
    // We must evaluate the first part of the file, such as `false ? var.unset + 1 : 3`. The second
    // part, such as `[false ? var.unset : true]`, must stay unknown to us.
    let text = include_str!("expressions/untaken.txt");
    let (known, unknown) = text
        .split_once("# The type of `var.unset` decides these.\n")
        .unwrap();
    // The file's first line is a comment.
    let lines = known.lines().skip(1).chain(unknown.lines());
    let expressions = Vec::from_iter(lines.map(String::from));
    let main = read_main_tf();
    let values = [
        "\"1\"",
        "7",
        "true",
        r#"toset(["b"])"#,
        r#"tolist(["b"])"#,
        "[]",
        r#"{ a = "x" }"#,
    ];
    // Terraform evaluates the expressions once per value, with a local in place of `var.unset`.
    let answers = terraform::recorded("untaken_branches", || {
        values.map(|value| {
            let main = formatdoc! {"
                {main}locals {{
                unset = {value}
                }}"};
            let with_local = expressions
                .iter()
                .map(|it| it.replace("var.unset", "local.unset"));
            console::evaluate(&main, &Vec::from_iter(with_local))
        })
    });
    let module = Module::read(&main);
    for (position, text) in expressions.iter().enumerate() {
        // Collect Terraform's distinct results across all the values, ignoring errors.
        let theirs = answers.iter().map(|it| &it[position]);
        let mut theirs = Vec::from_iter(theirs.filter(|it| **it != Answer::Error));
        theirs.dedup();
        let ours = our_answer(text, &module);
        if unknown.lines().any(|line| line == text) {
            assert!(
                theirs.len() > 1 && ours == Answer::Unknown,
                "{text}: {theirs:?}"
            );
        } else {
            assert_eq!([&ours], *theirs, "{text}");
        }
    }
}
