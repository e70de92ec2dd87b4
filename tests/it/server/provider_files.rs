//! Tests that a mistake in a provider file is reported, and disables that file's rules. A provider
//! file is JSON in which users define identity rules for a Terraform provider of their own.
//!
//! In the fixture, `live/web` and `live/shop` declare a feature flag with the same name. The only
//! rule, with `"role": "slot"` and `"effect": "adopts"`, makes that a `same-slot` conflict.
//! Mistakes in the provider file itself are reported as `workspace-file`.

use gantrycd_support::test_editor::TestEditor;

use crate::cli::incidents::read_incident;

const RULES: &str = "rules/flags.json";
const STACK: &str = "live/web/main.tf";

/// Returns the codes of a file's diagnostics.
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
