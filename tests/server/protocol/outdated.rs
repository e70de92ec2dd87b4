//! Open documents whose files change on disk.

use serde_json::json;

use super::{DIAGNOSTIC, hover_params, open_main};
use crate::support::client::{Client, uri};
use crate::support::example::Example;

#[test]
fn a_deleted_file_counts_only_with_an_unsaved_edit() {
    let (example, mut client) = open_main();
    example.remove("main.tf");
    client.disk_changed("main.tf");
    assert_eq!(client.receive_diagnostics("main.tf").to_string(), "");
    client.edit("main.tf", 2, &[([2, 0, 2, 0], "# new\n")]);
    assert_eq!(
        client.receive_diagnostics("main.tf").to_string(),
        DIAGNOSTIC
    );
    client.edit("main.tf", 3, &[([2, 0, 3, 0], "")]);
    assert_eq!(client.receive_diagnostics("main.tf").to_string(), "");
}

#[test]
fn a_rename_edits_no_outdated_document() {
    let example = Example::empty();
    example.write("a.tf", "locals {\n  old = 1\n}\n");
    example.write("b.tf", "locals { b = local.old }\n");
    let mut client = Client::start(example.root(), json!({}));
    let mut params = hover_params(&uri(&example.path("a.tf")), 1);
    params["newName"] = json!("new");
    let rename = |client: &mut Client| {
        client
            .request_answer("textDocument/rename", params.clone())
            .to_string()
    };
    client.open("b.tf");
    assert!(rename(&mut client).contains("newText"));

    example.write("b.tf", "locals { longer = local.old }\n");
    client.disk_changed("b.tf");
    assert!(rename(&mut client).contains("b.tf has changed on disk"));

    client.edit("b.tf", 2, &[([0, 9, 0, 10], "longer")]);
    assert!(rename(&mut client).contains("newText"));
}
