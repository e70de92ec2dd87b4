//! The script of a workflow step: quoted text, comments and heredocs are never commands, and never
//! hide the next command.

use gantrycd_ls::github::workflows::Workflow;
use gantrycd_ls::syntax::yaml_string;

use super::{Target, parse_file};

pub const TARGET: Target = Target {
    name: "shell",
    check,
    fixtures: Vec::new,
};

const HEREDOC_END: &str = "END_OF_THE_INPUT";

fn check(input: &[u8]) {
    let script = String::from_utf8_lossy(input);
    count_applies(&script);
    // GitHub replaces expressions before the shell sees the quotes.
    if script.contains("${{") || script.contains(HEREDOC_END) {
        return;
    }
    let escape = |text: &str, letter| text.replace(letter, &format!("\\{letter}"));
    let double_quoted = ['\\', '"', '$', '`']
        .into_iter()
        .fold(script.to_string(), |text, letter| escape(&text, letter));
    for harmless in [
        format!("echo '{}'", script.replace('\'', r"'\''")),
        format!("echo \"{double_quoted}\""),
        format!("# {}", script.replace('\n', "\n# ")),
        format!("cat <<'{HEREDOC_END}'\n{script}\n{HEREDOC_END}"),
    ] {
        let script = format!("{harmless}\ntofu apply");
        assert_eq!(count_applies(&script), 1, "{script}");
    }
}

fn count_applies(script: &str) -> usize {
    let workflow = format!("jobs: {{a: {{steps: [run: {}]}}}}", yaml_string(script));
    let file = parse_file("/.github/workflows/a.yml", workflow.as_bytes()).unwrap();
    Workflow::read(&file).applies.len()
}
