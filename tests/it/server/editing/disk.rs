//! States and other files that change on disk.

use serde_json::Value;

use super::{
    LEGACY, UPLOADS, WORKERS, expected_diagnostics, hover, modern_capabilities, replace, start,
    watching_capabilities,
};

fn check_findings_after_a_state_change(capabilities: Value, client_watches: bool) {
    let (example, mut client) = start(capabilities);
    let state = example.read(LEGACY);
    let other = state.replace(UPLOADS, "arn:aws-cn:s3:::another-bucket");
    replace(&mut client, &example, LEGACY, &other, client_watches);
    assert_eq!(
        client
            .receive_diagnostics("live/account/storage.tf")
            .to_string(),
        ""
    );
    assert_eq!(
        client
            .receive_diagnostics("live/legacy/main.tf")
            .to_string(),
        ""
    );

    replace(&mut client, &example, LEGACY, &state, client_watches);
    for file in ["live/account/storage.tf", "live/legacy/main.tf"] {
        assert_eq!(
            client.receive_diagnostics(file).to_string(),
            expected_diagnostics(file)
        );
    }
    client.finish();
}

#[test]
fn a_changed_state_updates_findings_if_the_client_watches_files() {
    check_findings_after_a_state_change(watching_capabilities(), true);
}

#[test]
fn a_changed_state_updates_findings_if_the_server_watches_files() {
    check_findings_after_a_state_change(modern_capabilities(), false);
}

#[test]
fn a_truncated_state_is_reported_and_its_old_resources_are_used() {
    for (capabilities, client_watches) in [
        (watching_capabilities(), true),
        (modern_capabilities(), false),
    ] {
        let (example, mut client) = start(capabilities);
        let state = example.read(LEGACY);
        client.open("live/legacy/main.tf");
        client.receive_diagnostics("live/legacy/main.tf");

        let half = &state[..state.len() / 2];
        replace(&mut client, &example, LEGACY, half, client_watches);
        // the first file of the stack has the finding, because there is no backend block
        let pushed = client.receive_diagnostics("live/legacy/alerts.tf");
        assert_eq!(pushed.to_string(), "  warning unreadable-state 0:0-0:35\n");
        assert_eq!(
            pushed.diagnostics[0]["message"],
            "The state live/legacy/terraform.tfstate of live/legacy cannot be read\ntruncated: the \
             file ends before its JSON does; the last state that could be read is used instead"
        );
        let (text, _) = hover(&mut client, "live/legacy/main.tf", 3, 0);
        assert!(text.starts_with(&format!("Identity `{UPLOADS}`")), "{text}");
        assert!(text.contains("Also managed by"), "{text}");

        replace(&mut client, &example, LEGACY, &state, client_watches);
        assert_eq!(
            client
                .receive_diagnostics("live/legacy/alerts.tf")
                .to_string(),
            ""
        );
        client.finish();
    }
}

#[test]
fn a_deleted_file_loses_its_findings() {
    for (capabilities, client_watches) in [
        (watching_capabilities(), true),
        (modern_capabilities(), false),
    ] {
        let (example, mut client) = start(capabilities);
        example.remove(WORKERS);
        if client_watches {
            client.disk_changed(WORKERS);
        }
        assert_eq!(client.receive_diagnostics(WORKERS).to_string(), "");
        client.finish();
    }
}

#[test]
fn a_new_stack_is_found_and_watched() {
    let (example, mut client) = start(modern_capabilities());
    let malformed = example.read("emulators/bob/providers.tf");
    example.write("emulators/carol/.terraform.lock.hcl", "");
    example.write("emulators/carol/providers.tf", &malformed);
    let file = "emulators/carol/providers.tf";
    assert_eq!(
        client.receive_diagnostics(file).to_string(),
        "  error malformed-realm 21:44-21:58\n"
    );
    // the server now watches the new directory
    example.write(
        file,
        malformed.replace("localstack/bob", "localstack-carol"),
    );
    assert_eq!(client.receive_diagnostics(file).to_string(), "");
    client.finish();
}
