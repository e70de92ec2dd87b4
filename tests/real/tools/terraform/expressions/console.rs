//! Evaluates expressions with `terraform console` or `tofu console`, to get the results that our
//! own evaluator is compared with.

use std::io::Write;
use std::process::Stdio;

use base64::Engine;
use gantrycd_support::programs::Tool;
use serde::{Deserialize, Serialize};

/// The most bytes to send in one line, safely below the console's limit of 64 KiB.
const MAX_LINE_LENGTH: usize = 50_000;

/// An upper bound on the bytes that [`wrap`] adds around the two copies of an expression.
const WRAPPER_LENGTH: usize = 120;

/// The result of evaluating an expression.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub enum Answer {
    Known {
        json: String,
        is_sensitive: bool,
    },
    /// The value is unknown, or contains an unknown value.
    Unknown,
    Error,
}

/// Parses the compact form used in recordings: `=JSON` is a known value, `*JSON` is a sensitive
/// one, `?` is unknown and `!` is an error.
impl From<String> for Answer {
    fn from(text: String) -> Self {
        match text.split_at(1) {
            ("?", _) => Self::Unknown,
            ("!", _) => Self::Error,
            (mark, json) => Self::Known {
                json: json.to_owned(),
                is_sensitive: mark == "*",
            },
        }
    }
}

impl From<Answer> for String {
    fn from(answer: Answer) -> Self {
        match answer {
            Answer::Known { json, is_sensitive } => {
                let mark = if is_sensitive { "*" } else { "=" };
                format!("{mark}{json}")
            }
            Answer::Unknown => "?".to_owned(),
            Answer::Error => "!".to_owned(),
        }
    }
}

/// Evaluates expressions with Terraform, in a module whose `main.tf` contains `main`.
pub fn evaluate(main: &str, expressions: &[String]) -> Vec<Answer> {
    evaluate_with(Tool::Terraform, main, expressions)
}

/// Like [`evaluate`], but with either Terraform or OpenTofu.
pub fn evaluate_with(tool: Tool, main: &str, expressions: &[String]) -> Vec<Answer> {
    let directory = tempfile::tempdir().unwrap();
    std::fs::write(directory.path().join("main.tf"), main).unwrap();
    // Some expressions pass this file to `templatefile`.
    let template = include_str!("greeting.tftpl");
    std::fs::write(directory.path().join("greeting.tftpl"), template).unwrap();
    let mut answers = Vec::new();
    // The console only prints the result of the last line, so each run evaluates as many
    // expressions as fit into a list on one line.
    let mut rest = expressions;
    while !rest.is_empty() {
        let mut length = 0;
        let fits = rest.iter().take_while(|it| {
            length += 2 * it.len() + WRAPPER_LENGTH;
            length < MAX_LINE_LENGTH
        });
        let (chunk, after) = rest.split_at(fits.count());
        evaluate_chunk(tool, directory.path(), chunk, &mut answers);
        rest = after;
    }
    answers
}

/// Wraps an expression so that the console prints its result on one line: `"BASE64 IS_SENSITIVE"`,
/// where `BASE64` encodes the value as JSON, or `"!"` for an error.
fn wrap(expression: &str) -> String {
    format!(
        "try(join(\" \", [base64encode(nonsensitive(jsonencode({expression}))), \
         issensitive({expression})]), \"!\")"
    )
}

/// Evaluates `chunk` as a single list in one console run, and appends the results to `answers`.
fn evaluate_chunk(
    tool: Tool,
    directory: &std::path::Path,
    chunk: &[String],
    answers: &mut Vec<Answer>,
) {
    let wrapped: Vec<String> = chunk.iter().map(|it| wrap(it)).collect();
    let mut console = tool
        .command(directory)
        .args(["console", "-no-color"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let mut input = console.stdin.take().unwrap();
    writeln!(input, "[{}]", wrapped.join(", ")).unwrap();
    drop(input);
    let output = console.wait_with_output().unwrap();
    if !output.status.success() {
        // One of the expressions is invalid or has an error that `try` doesn't catch, so bisect to
        // find it.
        if let [_] = chunk {
            answers.push(Answer::Error);
            return;
        }
        let (first, second) = chunk.split_at(chunk.len() / 2);
        evaluate_chunk(tool, directory, first, answers);
        evaluate_chunk(tool, directory, second, answers);
        return;
    }
    let text = String::from_utf8(output.stdout).unwrap();
    let before = answers.len();
    // The console prints the list with one element per line.
    for line in text.lines().map(|it| it.trim().trim_end_matches(',')) {
        answers.push(match line {
            "[" | "]" => continue,
            "\"!\"" => Answer::Error,
            "(known after apply)" => Answer::Unknown,
            line => {
                let (json, sensitivity) = line
                    .trim_matches('"')
                    .split_once(' ')
                    .unwrap_or_else(|| panic!("{line}: {text}"));
                let json = base64::engine::general_purpose::STANDARD
                    .decode(json)
                    .unwrap();
                Answer::Known {
                    json: String::from_utf8(json).unwrap(),
                    is_sensitive: sensitivity == "true",
                }
            }
        });
    }
    assert_eq!(answers.len() - before, chunk.len(), "{text}");
}
