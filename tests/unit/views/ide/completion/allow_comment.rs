//! Tests for completing `# gantrycd-ls: allow CODE -- REASON` comments, which suppress findings.
//! `$0` marks the cursor.

use gantrycd_support::fixture::Fixture;
use indoc::formatdoc;

/// Returns what the line would become after accepting each of the offered completions.
fn completed(line: &str) -> Vec<String> {
    let fixture = Fixture::new(&formatdoc! {"
        #- main.tf
        {line}
        locals {{}}
    "});
    let (path, offset) = fixture.cursor();
    let items = gantrycd_views::ide::completion(&fixture.snapshot(), &path, offset).into_iter();
    items
        .map(|item| {
            let mut line = line.replace("$0", "");
            line.replace_range(item.span.range(), &item.new_text);
            line
        })
        .collect()
}

#[test]
fn allow_directive_is_completed_only_at_the_start_of_a_comment() {
    assert_eq!(completed("# gan$0"), ["# gantrycd-ls: allow"]);
    // Nothing is offered in an empty comment, after other words or inside a string.
    for line in ["# $0", "# see gan$0", r##"locals { a = "# gan$0" }"##] {
        assert!(completed(line).is_empty(), "{line}");
    }
}

#[test]
fn allow_comment_is_completed_with_the_check_codes_that_it_does_not_list_yet() {
    // Accepting the check code `bare-null` replaces the whole word at the cursor, `bar`.
    let lines = completed("# gantrycd-ls: allow syntax, ba$0r -- why");
    assert!(lines.contains(&"# gantrycd-ls: allow syntax, bare-null -- why".to_owned()));
    // One code fewer is offered than for an empty list, because `syntax` is already there.
    assert_eq!(lines.len() + 1, completed("# gantrycd-ls: allow $0").len());
    // The reason is free text.
    assert!(completed("# gantrycd-ls: allow syntax -- $0").is_empty());
}
