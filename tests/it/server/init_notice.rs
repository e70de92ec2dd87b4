//! Tests that the server recommends running `init` when it finds backend configuration files.

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::TestEditor;
use indoc::indoc;

#[test]
fn the_server_recommends_init_if_it_finds_backend_files() {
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
