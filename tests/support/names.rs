//! Provides names that could inject Markdown, terminal escape sequences or CI commands, and
//! assertions that they are printed as plain text.

/// Names that would be interpreted as markup or commands if they were printed without escaping.
///
/// All are valid file names on Unix. A line of output that starts with `BREAK` reveals an unescaped
/// line break.
pub const AWKWARD_NAMES: &[&str] = &[
    // A Markdown link that breaks out of a code span.
    "x`[Z](e.example)",
    // Other Markdown, and HTML.
    "``a`](e.example) ![Z](e.example) <img src=z> www.e.example *Z*",
    // Line breaks, followed by a heading and GitHub Actions commands.
    "x\n\nBREAK\n# Z\n::error::Z\r::error::Z\n  ::error::Z",
    // GitHub Actions and Azure Pipelines commands.
    "::error::Z ##[error]Z ##vso[task.complete]Z",
    // Terminal escape sequences, and a right-to-left override.
    "x\u{1b}[2J\u{1b}]0;Z\u{7}\u{9b}2J\u{202e}",
    // Markdown table and Mermaid syntax.
    "a|b\\|[Z](e.example) \"%%{init: {}}%% &lt;",
];

/// Asserts that `output` contains no control characters, and no GitHub Actions or Azure Pipelines
/// commands.
#[track_caller]
pub fn assert_no_commands(output: &str) {
    for line in output.split('\n') {
        // U+202E reverses the direction of the text that follows it.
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
    let spilled_line = lines.find(|it| it.trim_start().starts_with("BREAK"));
    assert_eq!(spilled_line, None);
}
