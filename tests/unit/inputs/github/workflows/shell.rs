//! Tests for splitting the shell script of a workflow's `run` step into commands and words.

use gantrycd_inputs::github::workflows::split_commands;
use gantrycd_inputs::internals::UNKNOWN;

/// Checks the commands in `script`. Each string in `expected` is one command with its words joined
/// by `|`, which isn't a pipe here: the script `a b; c` is `["a|b", "c"]`. `?` stands for text that
/// is only known at run time.
#[track_caller]
fn check(script: &str, expected: &[&str]) {
    let commands = split_commands(script);
    let lines = commands
        .iter()
        .map(|words| words.join("|").replace(UNKNOWN, "?"));
    assert_eq!(lines.collect::<Vec<_>>(), expected, "{script}");
}

#[test]
fn commands_are_split_at_operators_and_newlines() {
    check("a b\nc", &["a|b", "c"]);
    check("a && b || c; d | e & f", &["a", "b", "c", "d", "e", "f"]);
    // A continued line, a comment or parentheses don't add a command.
    check("a \\\n  -b \\\n  -c", &["a|-b|-c"]);
    check("a # b\n# c\nd#e", &["a", "d#e"]);
    check("(a b)", &["a|b"]);
}

#[test]
fn backslash_continues_a_line_except_in_comments_heredocs_and_single_quotes() {
    check("a\\\nb \"c\\\nd\"", &["ab|cd"]);
    check("a # b \\\nc", &["a", "c"]);
    // An escaped backslash doesn't continue the line either.
    check("a b\\\\\nc", &["a|b\\", "c"]);
    check("a <<'X'\nb \\\nX\nc", &["a", "c"]);
    check("a 'b\\\nc'", &["a|b\\\nc"]);
    check("a > \\\n  b c", &["a|c"]);
}

#[test]
fn quoted_text_stays_one_word_and_loses_its_quotes() {
    check(
        r#"a 'b c' "d e" f\ g "h\"i" 'j'k"#,
        &["a|b c|d e|f g|h\"i|jk"],
    );
    check(r##"a 'b && c' "# d""##, &["a|b && c|# d"]);
}

#[test]
fn shell_expansions_and_globs_become_unknown_text() {
    check(r#"a $B ${C}d "e$(f "g" ')')h" `i`"#, &["a|?|?d|e?h|?"]);
    // `*`, `?` and a leading `~` are expanded, but a lone `$` and a trailing `~` aren't.
    check("a *.x b? ~/c $ d~", &["a|?.x|b?|?/c|$|d~"]);
}

#[test]
fn leading_keywords_and_assignments_are_skipped() {
    check("if ! a; then b; else c; fi", &["a", "b", "c", "fi"]);
    check("X=1 Y='2 3' a b=c", &["a|b=c"]);
    check("X=1", &[]);
}

#[test]
fn redirections_and_heredocs_are_skipped() {
    check("a >b 2>&1 c &> d", &["a|c"]);
    check("a <<< 'b' c", &["a|c"]);
    check("a <<'END' | b\nc d\n  END\ne", &["a", "b", "e"]);
    check("a <<-X <<Y\nb\nX\nc\nY\nd", &["a", "d"]);
}

#[test]
fn command_is_still_found_if_the_script_ends_mid_token() {
    for script in [
        "a 'b", "a \"b", "a $(b", "a `b", "a \\", "a <<X\nb", "a $", "a >",
    ] {
        assert_eq!(split_commands(script)[0][0], "a", "{script}");
    }
}
