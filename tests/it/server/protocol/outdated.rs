//! Open documents whose files change on disk.

use gantrycd_support::client::{Client, uri};
use gantrycd_support::{example::Example, terraform::write_files, tools};
use serde_json::json;

use super::{DIAGNOSTIC, hover_params, open_main};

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
fn a_finding_of_the_disk_is_placed_in_the_text_of_the_client() {
    let (example, mut client) = open_main();
    let text = std::fs::read_to_string(example.path("main.tf")).unwrap();
    let params = json!({ "textDocument": { "uri": uri(&example.path("main.tf")) } });
    let list_ranges = |client: &mut Client| {
        let report = client.request("textDocument/diagnostic", params.clone());
        let items = report["items"].as_array().unwrap().iter();
        Vec::from_iter(items.map(|it| it["range"].clone()))
    };
    let before = list_ranges(&mut client);

    example.write(
        "main.tf",
        format!("\n# gantrycd-ls: allow nothing\n\n{text}"),
    );
    client.disk_changed("main.tf");
    tools::wait_until("the new finding is there", || {
        list_ranges(&mut client).len() == 2
    });
    let start = json!({ "line": 0, "character": 0 });
    let expected = [json!({ "start": start, "end": start }), before[0].clone()];
    assert_eq!(list_ranges(&mut client), expected);
}

#[test]
fn the_finding_of_a_deleted_block_leaves_its_file_when_that_is_saved() {
    let example = Example::empty();
    write_files(
        example.root(),
        include_str!("../../../real/editors/session.txt"),
    );
    let mut client = Client::start(example.root(), json!({}));
    client.open("a/bucket.tf");
    client.edit("a/bucket.tf", 2, &[([0, 0, 1, 0], "# gone\n")]);
    tools::wait_until("the finding is at the deleted block", || {
        list_problems(&example, &mut client) == ["a/bucket.tf"]
    });

    example.write("a/bucket.tf", "# gone\r\n");
    client.disk_changed("a/bucket.tf");
    let fresh = list_problems(&example, &mut Client::start(example.root(), json!({})));
    assert_eq!(fresh, ["a/main.tf"]);
    tools::wait_until("the finding is that of a new server", || {
        list_problems(&example, &mut client) == fresh
    });
}

/// The files with diagnostics.
fn list_problems(example: &Example, client: &mut Client) -> Vec<String> {
    let report = client.request("workspace/diagnostic", json!({ "previousResultIds": [] }));
    let files = report["items"].as_array().unwrap().iter();
    let uris = files.filter(|file| file["items"] != json!([]));
    let root = format!("{}/", uri(example.root()));
    Vec::from_iter(uris.map(|file| file["uri"].as_str().unwrap().replace(&root, "")))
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
