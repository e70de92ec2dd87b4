//! Tests that a mistake in a provider file is reported, and disables that file's rules. A provider
//! file is JSON in which users tell gantrycd-ls how to compare the resources of a Terraform
//! provider of their own.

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
fn mistake_in_the_rules_file_for_a_custom_provider_is_reported_and_disables_its_rules() {
    // In this fixture, stacks `live/web` and `live/shop` declare a feature flag with the same name.
    // The provider file has a single rule, with `"role": "slot"` and `"effect": "adopts"`. It says
    // that each name can only exist once, so the two flags are reported as a `same-slot` conflict.
    let (workspace, _) = read_incident("private-provider.txt");
    let mut editor = TestEditor::start(workspace.root());
    assert_eq!(list_codes(&mut editor, STACK), ["same-slot"]);
    let valid = workspace.read(RULES);
    // First change the rule to the invalid `"effect": "takes"`, and then restore it. Each case has
    // the provider file's text, the code expected in that file, and the code expected in the stack.
    // `workspace-file` is the code for a mistake in the provider file itself.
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
    // A mistake, here the invalid `"role": "place"`, is also reported before it is saved.
    editor.open_with(RULES, &valid.replace("slot", "place"));
    assert_eq!(list_codes(&mut editor, RULES), ["workspace-file"]);
}
