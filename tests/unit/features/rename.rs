//! Tests and shared helpers for renaming a symbol.
//!
//! In a fixture, `#- path` starts a file and `$0` is the cursor. The child modules also use `«old»`
//! to mark an occurrence that should be renamed, and `‹before→after›` to mark any other expected
//! edit.

mod modules;
mod moves;
mod other_users;
mod stacks;

use gantrycd_rename::{Rename, RenameRefusal, prepare_rename, rename};
use gantrycd_support::fixture::{Fixture, apply_edits};
use indoc::formatdoc;
use regex::Regex;

/// Renames the symbol at the fixture's `$0` marker to `new`.
fn run(fixture: &Fixture, new: &str) -> Result<Option<Rename>, RenameRefusal> {
    let (path, offset) = fixture.cursor();
    rename(&fixture.snapshot(), &path, offset, new)
}

/// Renames the marked symbol to `new`, and asserts that exactly the marked edits are made. This is
/// repeated from each `«…»` occurrence, with both Unix and Windows line endings.
#[track_caller]
fn check_to(new: &str, text: &str) {
    let occurrence = Regex::new("«(.*?)»").unwrap();
    let other_edit = Regex::new("(?s)‹(.*?)→(.*?)›").unwrap();
    let before = other_edit.replace_all(text, "$1");
    let after = other_edit.replace_all(text, "$2");
    assert!(
        occurrence.is_match(text),
        "the fixture marks nothing to rename"
    );
    for build_fixture in [Fixture::new, Fixture::windows] {
        let expected = build_fixture(&occurrence.replace_all(&after, new));
        for start in occurrence.find_iter(&before).map(|it| it.start()) {
            let with_cursor = format!("{}$0{}", &before[..start], &before[start..]);
            let fixture = build_fixture(&occurrence.replace_all(&with_cursor, "$1"));
            let Ok(Some(renamed)) = run(&fixture, new) else {
                panic!("{:?} in {with_cursor}", run(&fixture, new));
            };
            for file in text.lines().filter_map(|line| line.strip_prefix("#- ")) {
                let (path, mut edits) = (fixture.path(file), renamed.edits.clone());
                edits.retain(|edit| *edit.location.path == *path);
                // Applying no edits just reads the expected file.
                assert_eq!(
                    apply_edits(&path, &edits),
                    apply_edits(&expected.path(file), &[]),
                    "{file} in {with_cursor}"
                );
            }
        }
    }
}

/// Like [`check_to`], with the name `new`.
#[track_caller]
fn check(text: &str) {
    check_to("new", text);
}

/// Asserts that renaming the symbol at `$0` is refused with a message that contains `reason`.
#[track_caller]
fn check_refusal(reason: &str, text: &str) {
    let refusal = run(&Fixture::new(text), "new").expect_err(text).to_string();
    assert!(refusal.contains(reason), "{refusal}\n{text}");
}

#[test]
fn invalid_or_reserved_new_name_is_refused() {
    let fixture = Fixture::new("#- modules/m/main.tf\nvariable \"$0old\" {}\n");
    for name in ["", "1a", "a b", "a.b", "a\"", "${a}", "count", "for"] {
        assert!(run(&fixture, name).is_err(), "{name}");
    }
    // Non-ASCII letters and hyphens are valid, and keeping the old name needs no edits.
    assert_eq!(run(&fixture, "größe-2").unwrap().unwrap().edits.len(), 1);
    assert!(run(&fixture, "old").unwrap().unwrap().edits.is_empty());
}

#[test]
fn prepare_rename_returns_the_range_of_the_name_or_the_reason_for_refusing() {
    // Returns the length of the name at `$0`, or `None` if there is no symbol to rename.
    let prepare = |code: &str| {
        let fixture = Fixture::new(&formatdoc! {"
            #- main.tf
            locals {{
              a = 1
              b = {code}
            }}
        "});
        let (path, offset) = fixture.cursor();
        let span = prepare_rename(&fixture.snapshot(), &path, offset);
        span.map(|it| it.map(|span| span.len()))
            .map_err(|it| it.to_string())
    };
    assert_eq!(prepare("local.$0a"), Ok(Some(1)));
    // An attribute, a string, a loop variable that shadows `local`, a built-in and a map key can't
    // be renamed.
    for code in [
        "local.a.$0b",
        "\"$0a\"",
        "[for local in [] : local.$0a]",
        "each.$0key",
        "{ $0a = 1 }",
    ] {
        assert_eq!(prepare(code), Ok(None), "{code}");
    }
    let refusal = "Cannot rename `local.c`: it isn't declared in the module.";
    assert_eq!(prepare("local.$0c"), Err(refusal.to_owned()));
}
