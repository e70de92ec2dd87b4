//! Fuzzes the parser that splits a GitHub workflow's shell scripts into commands and words. Quoted
//! text must read back as a single word, and comments and heredocs must neither be taken for
//! commands nor hide the next command.

use gantrycd_inputs::github::workflows::split_commands;
use gantrycd_language::syntax::yaml_string;

use super::yaml::assert_workflow_spans;
use super::{Target, parse_file};

pub const TARGET: Target = Target {
    name: "shell",
    check,
    // All the seed inputs are in `fuzz/seeds/shell`.
    fixtures: Vec::new,
};

const HEREDOC_END: &str = "END_OF_THE_INPUT";

fn check(input: &[u8]) {
    let text = &*String::from_utf8_lossy(input);
    // As a whole script, the input only has to yield valid source positions.
    let workflow = format!("jobs: {{a: {{steps: [run: {}]}}}}", yaml_string(text));
    assert_workflow_spans(&parse_file("/.github/workflows/a.yml", workflow.as_bytes()).unwrap());

    // The remaining cases attach the input to a command called `a`. In double quotes, with the
    // special characters escaped, it is one argument.
    let escape = |text: String, special| text.replace(special, &format!("\\{special}"));
    let double_quoted = ['\\', '"', '$', '`'].into_iter().fold(text.into(), escape);
    assert_words(&format!("a \"{double_quoted}\""), &["a", text]);
    // The same holds in single quotes, where a quote is written as `'\''`.
    let single_quoted = text.replace('\'', r"'\''");
    assert_words(&format!("a '{single_quoted}'"), &["a", text]);
    // In a comment or a heredoc, it adds no words.
    assert_words(&format!("a # {}", text.replace('\n', "\n# ")), &["a"]);
    if !text.contains(HEREDOC_END) {
        assert_words(
            &format!("a <<'{HEREDOC_END}'\n{text}\n{HEREDOC_END}"),
            &["a"],
        );
    }
}

/// Asserts that `command` splits into `words`, and that a command on the next line is still found.
#[track_caller]
fn assert_words(command: &str, words: &[&str]) {
    let commands = split_commands(&format!("{command}\nnext"));
    assert_eq!(commands, [words, &["next"]], "{command}");
}
