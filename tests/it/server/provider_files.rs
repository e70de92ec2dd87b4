//! Tests that a mistake made while editing a user-defined provider file is underlined and disables
//! that file's rules. The workspace has one such rule, under which two stacks conflict over the
//! same feature flag.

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
fn mistake_in_a_provider_file_is_reported_and_disables_its_rules() {
    let (workspace, _) = read_incident("private-provider.txt");
    let mut editor = TestEditor::start(workspace.root());
    assert_eq!(list_codes(&mut editor, STACK), ["same-slot"]);
    let valid = workspace.read(RULES);
    // Each case has the file's text, then the code expected in it and the one expected in the
    // stack. `takes` is not a valid effect.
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
    // A mistake is also reported before it is saved. `place` is not a valid role.
    editor.open_with(RULES, &valid.replace("slot", "place"));
    assert_eq!(list_codes(&mut editor, RULES), ["workspace-file"]);
}
