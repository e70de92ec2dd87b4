//! Keeps a snapshot of the advice that gantrycd-ls gives its users in `tests/data/advice.txt`. Bad
//! advice, such as "undo the edit" after it was applied, can destroy an object, so every new or
//! changed sentence must show up in code review.

use std::collections::BTreeSet;
use std::sync::LazyLock;
use std::{env, fs};

use regex::Regex;

use super::words::{RUST_LITERAL, in_repository, texts};

/// The module that defines the help text of findings. All of its sentences are included in the
/// snapshot.
const HELP_TEXT_MODULE: &str = "src/engine/checks/model/steps";

/// Returns whether `text` tells the user to do something that could destroy an object or change
/// state. Such instructions are included in the snapshot wherever they are in the source.
fn is_risky(text: &str) -> bool {
    static INSTRUCTION: LazyLock<Regex> = LazyLock::new(|| {
        // A verb is only an instruction at the start of a clause, as in "…, or delete it".
        let clause_start = r"^|[.,;:(] ?|\b(or|and|then|first|to|otherwise|never|not|don't) ";
        let verb = "revert|undo|restore|rename|replace|delete|remove|drop|destroy|forget|apply";
        let command =
            r"\bstate (rm|mv|push|pull)\b|--force|-reconfigure|-migrate-state|finish-move";
        let new_value = r"\b(give|pick|choose) .*(name|value|label)";
        Regex::new(&format!(
            "(?i)({clause_start})({verb}) |{command}|{new_value}"
        ))
        .unwrap()
    });
    INSTRUCTION.is_match(text)
}

/// Returns the string literals outside a source file's tests, each joined into one line.
fn list_literals(code: &str) -> BTreeSet<String> {
    static LINE_BREAK: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"\\?\r?\n\s*").unwrap());
    let code = code.split("#[cfg(test)]\nmod tests {").next().unwrap();
    // The regex also matches comments, but only captures group 1 for a string literal. The slice
    // below drops its quotes.
    RUST_LITERAL
        .captures_iter(code)
        .filter_map(|found| found.get(1))
        .map(|it| {
            LINE_BREAK
                .replace_all(&code[it.start() + 1..it.end() - 1], "")
                .trim()
                .to_owned()
        })
        .collect()
}

#[test]
fn every_piece_of_advice_to_users_is_recorded_in_the_snapshot_file() {
    let mut snapshot = String::new();
    // `texts` maps the path of each file in `src`, `docs` and `editors` to its contents.
    for (file, code) in texts().iter().filter(|(file, _)| file.ends_with(".rs")) {
        let mut literals = list_literals(code);
        // A literal without a space isn't a sentence.
        literals
            .retain(|it| it.contains(' ') && (file.starts_with(HELP_TEXT_MODULE) || is_risky(it)));
        if !literals.is_empty() {
            snapshot += &format!("{file}\n  {}\n", Vec::from_iter(literals).join("\n  "));
        }
    }
    let path = in_repository("tests/data/advice.txt");
    if env::var_os("GANTRYCD_REGENERATE").is_some() {
        fs::write(&path, &snapshot).unwrap();
    }
    assert!(
        fs::read_to_string(path).unwrap() == snapshot,
        "The advice has changed. Rerun with GANTRYCD_REGENERATE=1, and check that each new line \
         of tests/data/advice.txt is safe even if the user's edit has already been applied."
    );
}

#[test]
fn risky_advice_detector_matches_destructive_instructions_but_not_descriptions() {
    for text in [
        "undo the edit",
        "keep it, or delete it",
        "run `tofu state rm x`",
        "Apply a first",
    ] {
        assert!(is_risky(text), "{text}");
    }
    for text in ["The next apply destroys a table", "a deleted stack"] {
        assert!(!is_risky(text), "{text}");
    }
}
