//! Fuzzes the parser for shell scripts in workflow steps. Quoted text must read back as a single
//! word, and comments and heredocs must neither be taken for commands nor hide the next command.

use gantrycd_inputs::github::workflows::split_commands;
use gantrycd_language::syntax::yaml_string;

use super::yaml::assert_workflow_spans;
use super::{Target, parse_file};

pub const TARGET: Target = Target {
    name: "shell",
    check,
    fixtures: Vec::new,
};

const HEREDOC_END: &str = "END_OF_THE_INPUT";

fn check(input: &[u8]) {
    let text = &*String::from_utf8_lossy(input);
    let workflow = format!("jobs: {{a: {{steps: [run: {}]}}}}", yaml_string(text));
    assert_workflow_spans(&parse_file("/.github/workflows/a.yml", workflow.as_bytes()).unwrap());

    let escape = |text: String, letter| text.replace(letter, &format!("\\{letter}"));
    let double_quoted = ['\\', '"', '$', '`'].into_iter().fold(text.into(), escape);
    assert_words(&format!("a \"{double_quoted}\""), &["a", text]);
    assert_words(
        &format!("a '{}'", text.replace('\'', r"'\''")),
        &["a", text],
    );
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
