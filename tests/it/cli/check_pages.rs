//! Runs the example on each check's help page exactly as a reader would: in an empty folder, with
//! only the files that the page prints.

use std::fs;

use gantrycd_base::text::FileEncoding;
use gantrycd_support::example::Example;
use gantrycd_support::manual::code_blocks;
use gantrycd_support::paths;

use super::run;

/// The checks whose example needs state or Git history, which the page describes instead of
/// printing. `help_pages` in the unit tests runs those.
const NEEDS_HISTORY: &str = "abandoned-state apply-order branch-behind breaks-reader data-loss \
    dependency-cycle destroys-parent duplicate-elsewhere duplicate-identity duplicate-in-stack \
    exclusive-list same-slot shared-state unchecked-module unfinished-move unknown-scope \
    unused-ignore unused-var-file";

/// Saves a printed file, without its lines of `^^^` marks.
fn save(workspace: &Example, label: &str, code: &str) {
    let lines = code.lines().filter(|it| !it.trim_start().starts_with('^'));
    let text: String = lines.flat_map(|line| [line, "\n"]).collect();
    match label.strip_suffix(" (UTF-16)") {
        Some(path) => workspace.write(path, FileEncoding::Utf16Le.encode(text.as_bytes()).unwrap()),
        None => workspace.write(label, text),
    }
}

#[test]
fn example_gives_the_printed_finding_unless_the_page_says_what_happened_before() {
    for entry in fs::read_dir(paths::repository().join("docs/checks")).unwrap() {
        let path = entry.unwrap().path();
        let code = path.file_stem().unwrap().to_str().unwrap();
        let page = fs::read_to_string(&path).unwrap();
        let (_, example) = page.split_once("## Example").unwrap();
        let workspace = Example::empty();
        let mut blocks = code_blocks(example);
        let message = loop {
            let block = blocks.next().expect(code);
            if block.language == "text" {
                break block.code.lines().next().unwrap();
            }
            let label = block.introduction.trim_end().lines().last().unwrap();
            save(&workspace, label.trim_matches('`'), block.code);
        };
        let report = run(workspace.root(), &["check", "--details"]);
        let needs_history = NEEDS_HISTORY.split(' ').any(|it| it == code);
        assert_eq!(
            report.out.contains(message),
            !needs_history,
            "{code}: {report:?}"
        );
        let has_story = example
            .split("\n```")
            .next()
            .unwrap()
            .trim()
            .lines()
            .count()
            > 1;
        assert!(has_story || !needs_history, "{code}");
    }
}
