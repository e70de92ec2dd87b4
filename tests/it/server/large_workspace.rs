//! In a large workspace, the language server reads the modules of open files before the rest. This
//! tests that every stack still receives its findings, and that they are only published once.

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::{FileEvents, Hold, TestEditor};
use indoc::formatdoc;

const OPENED: &str = "s0/main.tf";

#[test]
fn opening_a_file_during_startup_neither_loses_nor_repeats_the_diagnostics_of_any_stack() {
    let example = Example::empty();
    let stack_with_queue = |id: &str, realm: &str| {
        formatdoc! {r#"
            terraform {{
              backend "local" {{}}
            }}
            resource "aws_sqs_queue" "q" {{
              tags = {{ "gantrycd:resource-identity" = "{id}", "gantrycd:resource-identity-realm" = "{realm}" }}
            }}
        "#}
    };
    // The opened stack's realm is malformed, because it contains a space. The other two stacks tag
    // their queues with the same identity and realm, so they are duplicates.
    example.write(OPENED, stack_with_queue("own", "a b"));
    for stack in [1, 2] {
        example.write(
            &format!("s{stack}/main.tf"),
            stack_with_queue("shared", "live"),
        );
    }
    // Add enough files for the workspace to count as large.
    for file in 0..1000 {
        example.write(&format!("s1/part_{file}.tf"), "");
    }
    // Pause the first analysis, so that the file is opened before it finishes.
    let mut editor = TestEditor::builder(example.root())
        .file_events(FileEvents::Manual)
        .hold(Hold::Plans)
        .start();
    editor.open(OPENED);
    editor.release(Hold::Plans);
    // Each expected diagnostic is written as `LINE SEVERITY CODE`.
    for (file, problem) in [
        (OPENED, "5 error malformed-realm"),
        ("s1/main.tf", "4 error duplicate-identity"),
        ("s2/main.tf", "4 error duplicate-identity"),
    ] {
        assert_eq!(editor.problems(file), [problem]);
        assert_eq!(editor.diagnostics(file).update_count, 1, "{file}");
    }
    editor.finish();
}
