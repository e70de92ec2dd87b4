//! Provides names that could inject Markdown, terminal escape sequences or CI commands, and
//! assertions that they are printed as plain text.

/// Names that try to inject, in order: a Markdown link, other Markdown and HTML, line breaks, CI
/// commands, terminal escape sequences, and table and Mermaid syntax.
///
/// All are valid file names on Unix. A line of output that starts with `BREAK` reveals an unescaped
/// line break.
pub const AWKWARD_NAMES: &[&str] = &[
    "x`[Z](e.example)",
    "``a`](e.example) ![Z](e.example) <img src=z> www.e.example *Z*",
    "x\n\nBREAK\n# Z\n::error::Z\r::error::Z\n  ::error::Z",
    "::error::Z ##[error]Z ##vso[task.complete]Z",
    "x\u{1b}[2J\u{1b}]0;Z\u{7}\u{9b}2J\u{202e}",
    "a|b\\|[Z](e.example) \"%%{init: {}}%% &lt;",
];

/// Asserts that `output` contains no control characters, and no GitHub Actions or Azure Pipelines
/// commands.
#[track_caller]
pub fn assert_no_commands(output: &str) {
    for line in output.split('\n') {
        let is_control = |letter: char| letter.is_control() || letter == '\u{202e}';
        assert!(!line.contains(is_control), "{line:?}");
        assert!(!line.trim_start().starts_with("::"), "{line:?}");
        assert!(
            !line.contains("##[") && !line.contains("##vso["),
            "{line:?}"
        );
    }
}

/// Like [`assert_no_commands`], but also asserts that no name spills onto a new line.
#[track_caller]
pub fn assert_names_stay_text(output: &str) {
    assert_no_commands(output);
    let mut lines = output.lines();
    assert_eq!(lines.find(|it| it.trim_start().starts_with("BREAK")), None);
}
