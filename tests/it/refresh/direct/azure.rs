//! Tests how `refresh` authenticates to Azure when it reads an `azurerm` backend itself.
//!
//! A `FreshClone` is an uninitialized repository on a machine without `terraform` or `tofu`, whose
//! requests all go to the mock behind a `Gateway`. `clone.message` runs `refresh --all --force`
//! with the given environment variables, and returns the only stack's result.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;

use gantrycd_support::mock::state;
use indoc::{formatdoc, indoc};
use serde_json::json;

use super::FreshClone;
use super::editor::keep_current;
use super::gateway::{Gateway, Request, respond};
use crate::refresh::editor_steps::POLL_INTERVAL;

/// The environment variable that selects the mock cloud.
pub const CLOUD: (&str, &str) = ("ARM_METADATA_HOST", "manager.cloud.test");

const FETCHED: &str = "a: 1 resource, serial 1";

/// The endpoint that issues tokens.
const TOKEN_ENDPOINT: &str = "login.cloud.test/tenant/oauth2/v2.0/token";

/// The endpoint that lists the storage account's keys.
const KEYS_ENDPOINT: &str = "manager.cloud.test/subscriptions/sub/resourceGroups/group/providers/\
                    Microsoft.Storage/storageAccounts/account/listKeys";

/// The environment of a service principal, without its secret.
const PRINCIPAL: [(&str, &str); 4] = [
    CLOUD,
    ("ARM_TENANT_ID", "tenant"),
    ("ARM_CLIENT_ID", "client"),
    ("ARM_SUBSCRIPTION_ID", "sub"),
];

/// A fake `az` that logs its calls to `~/calls`, and returns the OAuth scope as the token.
const FAKE_AZ: &str = indoc! {r#"
    #!/bin/sh
    echo "$*" >> "$HOME/calls"
    [ -e "$HOME/logged-out" ] && { echo "ERROR: Please run 'az login' to setup account." >&2; exit 1; }
    echo "{\"accessToken\": \"${4#--scope=}\", \"subscription\": \"sub\"}"
"#};

/// Builds the metadata response that lists the cloud's endpoints.
pub fn describe_cloud() -> Vec<u8> {
    let cloud = json!({
        "name": "test",
        "resourceManager": "https://manager.cloud.test/",
        "microsoftGraphResourceId": "https://graph.cloud.test/",
        "suffixes": { "storage": "cloud.test" },
        "authentication": {
            "loginEndpoint": "https://login.cloud.test",
            "audiences": ["https://manager.cloud.test/"],
            "tenant": "common",
            "identityProvider": "AAD",
        },
    });
    respond("200", cloud)
}

/// Implements the mock. Each token is simply its OAuth scope, so a service can reject tokens that
/// were issued for another.
fn answer(request: &Request) -> Vec<u8> {
    let is_assertion = request
        .field("client_assertion_type")
        .ends_with("jwt-bearer");
    let has_valid_credentials = request.field("client_secret") == "password"
        || is_assertion && request.field("client_assertion") == "job";
    let may_read = request.bearer() == "https://storage.azure.com/.default"
        || request
            .header("authorization")
            .starts_with("SharedKey account:");
    match &*request.host_and_path() {
        "manager.cloud.test/metadata/endpoints" => describe_cloud(),
        // GitHub Actions exchanges its request token `runner` for the OIDC token `job`.
        "pipeline.cloud.test/" if request.bearer() == "runner" => {
            assert_eq!(request.field("audience"), "api://AzureADTokenExchange");
            respond("200", json!({ "value": "job" }))
        }
        TOKEN_ENDPOINT if has_valid_credentials && request.field("client_id") == "client" => {
            respond("200", json!({ "access_token": request.field("scope") }))
        }
        KEYS_ENDPOINT if request.bearer() == "https://manager.cloud.test/.default" => {
            respond("200", json!({ "keys": [{ "value": "ZHVtbXk=" }] }))
        }
        // The listing has two pages: the blob `a`, and then its Terraform workspace `r&d`.
        "account.blob.cloud.test/states" if may_read => {
            let (name, next) = match &*request.field("marker") {
                "" => ("a", "<NextMarker>2</NextMarker>"),
                _ => ("aenv:r&amp;d", "<NextMarker/>"),
            };
            let blobs = format!("<Blobs><Blob><Name>{name}</Name></Blob></Blobs>");
            respond(
                "200",
                format!("\u{feff}<EnumerationResults>{blobs}{next}</EnumerationResults>"),
            )
        }
        "account.blob.cloud.test/states/a" if may_read => respond("200", state("a", 1)),
        _ => respond("401", json!({ "error": "invalid_client" })),
    }
}

/// Writes a stack whose backend points to the mock's blob `a`, with these extra `arguments`.
fn add_stack(clone: &FreshClone, stack: &str, arguments: &str) {
    let block = formatdoc! {r#"
        backend "azurerm" {{
          storage_account_name = "account"
          container_name = "states"
          key = "a"
          resource_group_name = "group"
          {arguments}
        }}
    "#};
    clone.add_stack(stack, &block);
}

#[test]
fn service_principal_authenticates_with_a_client_secret_or_oidc() {
    let gateway = Gateway::start(answer);
    let clone = FreshClone::new(&gateway);
    // The mock accepts the client secret `password` and the OIDC token `job`.
    clone.home.write("job", "job\n");
    let oidc = ("ARM_USE_OIDC", "true");
    for login in [
        // A client secret, and then an OIDC token from a variable, a file and GitHub Actions.
        &[("ARM_CLIENT_SECRET", "password")][..],
        &[oidc, ("ARM_OIDC_TOKEN", "job")],
        &[oidc, ("ARM_OIDC_TOKEN_FILE_PATH", "~/job")],
        &[
            oidc,
            (
                "ACTIONS_ID_TOKEN_REQUEST_URL",
                "https://pipeline.cloud.test/?v=2",
            ),
            ("ACTIONS_ID_TOKEN_REQUEST_TOKEN", "runner"),
        ],
    ] {
        // Without `use_azuread_auth`, the token is used to fetch the account key.
        for (arguments, expected_posts) in [
            ("use_azuread_auth = true", &[TOKEN_ENDPOINT][..]),
            ("", &[TOKEN_ENDPOINT, KEYS_ENDPOINT]),
        ] {
            add_stack(&clone, "a", arguments);
            assert_eq!(
                clone.message(&[&PRINCIPAL, login].concat()),
                FETCHED,
                "{login:?}"
            );
            assert_eq!(gateway.take_posts(), expected_posts);
        }
    }
    // Add a second stack, and use a wrong client secret.
    add_stack(&clone, "b", "");
    let wrong_secret = [
        &PRINCIPAL[..],
        &[("ARM_CLIENT_SECRET", crate::refresh::SECRET)],
    ]
    .concat();
    let run = clone.refresh("--all", &wrong_secret);
    // Both stacks fail, after a single attempt to log in.
    let refused = "b: login.cloud.test returned 401 Unauthorized (invalid_client): log in again";
    assert_eq!(run.stack_messages()[1], refused);
    assert_eq!(gateway.take_posts(), [TOKEN_ENDPOINT]);
}

#[test]
fn stacks_share_azure_cli_tokens_and_a_missing_login_is_reported() {
    let gateway = Gateway::start(answer);
    let clone = FreshClone::new(&gateway);
    add_stack(&clone, "a", "");
    // `az` isn't installed yet.
    let missing = "a: no Azure credentials were found: run `az login`";
    assert!(clone.message(&[CLOUD]).starts_with(missing));
    clone.home.write("bin/az", FAKE_AZ);
    fs::set_permissions(clone.home.path("bin/az"), fs::Permissions::from_mode(0o755)).unwrap();
    // `a` and `b` share a token for fetching the account key, and `c` needs one for the storage.
    add_stack(&clone, "b", "");
    add_stack(
        &clone,
        "c",
        "use_azuread_auth = true\ntenant_id = \"tenant\"",
    );
    let run = clone.refresh("--all", &[CLOUD]);
    assert_eq!(run.out, "3 of 3 stacks refreshed\n", "{run:?}");
    assert!(
        run.err
            .contains("note: a: besides the fetched workspaces, the backend has `r&d`")
    );
    let calls = clone.home.read("calls");
    let mut calls = Vec::from_iter(calls.lines());
    calls.sort_unstable();
    let command = "account get-access-token --output=json --scope=https://";
    assert_eq!(
        calls,
        [
            format!("{command}manager.cloud.test/.default"),
            format!("{command}storage.azure.com/.default --tenant=tenant"),
        ]
    );
    // This makes the fake `az` fail as if the user had logged out.
    clone.home.write("logged-out", "");
    let run = clone.refresh("a", &[CLOUD]);
    assert!(
        run.stack_messages()[0].contains("Please run 'az login'"),
        "{run:?}"
    );
}

#[test]
fn no_azure_credentials_are_sent_for_untrusted_or_unsupported_backend_arguments() {
    let gateway = Gateway::start(answer);
    let clone = FreshClone::new(&gateway);
    let login = [
        ("ARM_USE_OIDC", "true"),
        ("ARM_OIDC_REQUEST_TOKEN", "runner"),
    ];
    let variables = [&PRINCIPAL[..], &login].concat();
    // Only the cloud's public metadata may be requested, which takes no credentials.
    let expect_refusal = |reason: &str| {
        let run = clone.refresh("a", &variables);
        assert!(run.err.contains(reason), "{run:?}");
        for request in gateway.take_requests() {
            assert_eq!(
                request.host_and_path(),
                "manager.cloud.test/metadata/endpoints"
            );
        }
    };
    for (arguments, reason) in [
        (
            r#"metadata_host = "other.cloud.test""#,
            "its `metadata_host` comes from the repository, not from your environment",
        ),
        (
            r#"oidc_request_url = "https://other.cloud.test/""#,
            "its `oidc_request_url` comes from the repository, not from your environment",
        ),
        (
            r#"oidc_token_file_path = "~/job""#,
            "its `oidc_token_file_path` comes from the repository, not from your environment",
        ),
        // Direct reads don't support these kinds of credentials.
        (
            "use_msi = true",
            "`use_msi` is only supported through Terraform or OpenTofu",
        ),
        (
            r#"client_certificate_path = "a""#,
            "`client_certificate_path` is only supported through Terraform or OpenTofu",
        ),
        // `az` would treat the `@` as a request to read a file.
        (
            "use_oidc = false\nsubscription_id = \"@a\"",
            "`subscription_id` is not valid",
        ),
    ] {
        add_stack(&clone, "a", arguments);
        expect_refusal(reason);
    }
    // Set `storage_account_name` to `other.cloud.test/`, which would become the URL's host.
    let text = clone.files.read("a/main.tf");
    let text = text.replace("\"account\"", "\"other.cloud.test/\"");
    clone.files.write("a/main.tf", text);
    expect_refusal("`storage_account_name` is not valid");
}

#[test]
fn background_poll_renews_a_rejected_token_and_reuses_a_valid_one() {
    let gateway = Gateway::start(|request| {
        // Also serve the state of the workspace `r&d`, since the editor fetches all workspaces.
        if request.host_and_path().ends_with("r&d") {
            return respond("200", state("other", 1));
        }
        answer(request)
    });
    let clone = FreshClone::new(&gateway);
    add_stack(&clone, "a", "use_azuread_auth = true");
    // At first, `az` always returns the token `revoked`, which the storage rejects.
    clone
        .home
        .write("bin/az", FAKE_AZ.replace("${4#--scope=}", "revoked"));
    fs::set_permissions(clone.home.path("bin/az"), fs::Permissions::from_mode(0o755)).unwrap();
    let mut editor = clone.start_editor(&[""], &[CLOUD]);
    editor.open("a/main.tf");
    // The user consents to background polling, and the first fetch fails.
    assert!(keep_current(&mut editor).contains("log in again"));
    clone.take_calls();
    clone.home.write("bin/az", FAKE_AZ);
    // Once `az` works again, three polls run it only once.
    editor.advance(3 * POLL_INTERVAL);
    assert!(clone.has_serial("a", 1));
    assert!(editor.status()["fetchFailure"].is_null());
    assert_eq!(clone.take_calls().len(), 1);
}
