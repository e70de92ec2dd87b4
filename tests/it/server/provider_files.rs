//! Tests that a mistake made while editing a user-defined provider file is underlined and disables
//! that file's rules.

use gantrycd_support::test_editor::TestEditor;

use crate::cli::incidents::read_incident;

const RULES: &str = "rules/flags.json";
const STACK: &str = "live/web/main.tf";

fn list_codes<'a>(editor: &'a mut TestEditor, file: &str) -> Vec<&'a str> {
    let diagnostics = editor.diagnostics(file).list.iter();
    diagnostics
        .map(|diagnostic| diagnostic["code"].as_str().unwrap())
        .collect()
}

#[test]
fn a_mistake_is_underlined_and_turns_the_rules_off() {
    let (workspace, _) = read_incident("private-provider.txt");
    let mut editor = TestEditor::start(workspace.root());
    assert_eq!(list_codes(&mut editor, STACK), ["same-slot"]);
    let valid = workspace.read(RULES);
    for (text, in_rules, in_stack) in [
        (
            &valid.replace("adopts", "takes"),
            Some("workspace-file"),
            None,
        ),
        (&valid, None, Some("same-slot")),
    ] {
        workspace.write(RULES, text);
        assert_eq!(list_codes(&mut editor, RULES), in_rules.as_slice());
        assert_eq!(list_codes(&mut editor, STACK), in_stack.as_slice());
    }
    editor.open_with(RULES, &valid.replace("slot", "place"));
    assert_eq!(list_codes(&mut editor, RULES), ["workspace-file"]);
}
