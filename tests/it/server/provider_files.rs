//! A provider file of the user, while it is edited.

use gantrycd_support::client::Client;
use serde_json::json;

use crate::cli::incidents::read_incident;

const RULES: &str = "rules/flags.json";
const STACK: &str = "live/web/main.tf";

/// Waits until the first diagnostic of a file has this code.
fn receive_code(client: &mut Client, file: &str, code: Option<&str>) {
    client.receive(&format!("{code:?} in {file}"), |message| {
        let params = &message["params"];
        params["uri"]
            .as_str()
            .is_some_and(|uri| uri.ends_with(file))
            && params["diagnostics"][0]["code"].as_str() == code
    });
}

#[test]
fn a_mistake_is_underlined_and_turns_the_rules_off() {
    let (workspace, _) = read_incident("private-provider.txt");
    let mut client = Client::start(workspace.root(), json!({}));
    receive_code(&mut client, STACK, Some("same-slot"));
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
        client.disk_changed(RULES);
        receive_code(&mut client, RULES, in_rules);
        receive_code(&mut client, STACK, in_stack);
    }
    client.open_with(RULES, &valid.replace("slot", "place"));
    receive_code(&mut client, RULES, Some("workspace-file"));
}
