//! Tests that the language server recommends `gantrycd-ls init` when it finds a file for
//! `-backend-config` that `gantrycd.hcl` doesn't list. Until it is listed, the stack's state can't
//! be located.

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::TestEditor;
use indoc::indoc;

#[test]
fn server_suggests_init_if_a_backend_config_file_is_not_listed_in_gantrycd_hcl() {
    let workspace = Example::empty();
    workspace.write(
        "net/main.tf",
        indoc! {r#"
            terraform {
              backend "s3" {}
            }
        "#},
    );
    workspace.write("net/prod.conf", "bucket = \"b\"\nkey = \"k\"\n");
    let mut editor = TestEditor::start(workspace.root());
    let [message] = editor.take_notices().try_into().unwrap();
    assert!(message.starts_with("information: "), "{message}");
    assert!(message.contains("Run `gantrycd-ls init`"), "{message}");
    editor.finish();
}
