//! Tests that `refresh` can read state that real Terraform and OpenTofu wrote to Azurite, an Azure
//! Storage emulator that verifies request signatures, and that it writes nothing itself.
//!
//! A `FreshClone` is an uninitialized repository whose requests all go through a `Gateway`.
//! `STACK@NAME` is a stack's Terraform workspace `NAME`.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::process::Command;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use gantrycd_support::programs::{self, Tool, with_each_tool};
use gantrycd_support::server::Server;
use indoc::{formatdoc, indoc};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use ring::hmac;

use super::azure::{CLOUD, describe_cloud};
use super::gateway::Gateway;
use super::{FreshClone, without_serials};

/// The storage account's key, which is `dummy` in Base64.
const KEY: &str = "ZHVtbXk=";

/// The environment variables that select the mock cloud and authenticate with the account key.
const WITH_KEY: &[(&str, &str)] = &[CLOUD, ("ARM_ACCESS_KEY", KEY)];

/// The configuration of OpenTofu's state encryption.
const ENCRYPTION: &str = indoc! {r#"
    encryption {
      key_provider "pbkdf2" "k" {
        passphrase = "a dummy passphrase for a test"
        iterations = 200000
      }
      method "aes_gcm" "m" { keys = key_provider.pbkdf2.k }
      state { method = method.aes_gcm.m }
    }"#};

fn start_azurite() -> Server {
    let program = programs::directory("azurite").join("node_modules/.bin/azurite-blob");
    let options = "--blobHost 127.0.0.1 --blobPort 0 --inMemoryPersistence --disableTelemetry \
                   --skipApiVersionCheck";
    let mut command = Command::new(program);
    command
        .args(options.split(' '))
        .env("AZURITE_ACCOUNTS", format!("account:{KEY}"));
    Server::start(&mut command, r"listens on http://(127\.0\.0\.1:\d+)\s")
}

/// Builds a shared access signature (SAS) for the whole account, as a query string.
/// `permissions` has one letter for each of create, write, read and list that it grants.
fn signature(permissions: &str) -> String {
    // The fields to sign, in the order that Azure prescribes. They match the query below.
    let text = format!("account\n{permissions}\nb\nco\n\n2099-01-01\n\n\n2019-07-07\n");
    let key = hmac::Key::new(hmac::HMAC_SHA256, b"dummy");
    let signed = BASE64_STANDARD.encode(hmac::sign(&key, text.as_bytes()));
    let signed = utf8_percent_encode(&signed, NON_ALPHANUMERIC);
    format!("?sv=2019-07-07&ss=b&srt=co&sp={permissions}&se=2099-01-01&sig={signed}")
}

fn create_container(azurite: &Server, name: &str) {
    let request = format!(
        "PUT /account/{name}{}&restype=container HTTP/1.1\r\nHost: 127.0.0.1\r\n\
         Content-Length: 0\r\nConnection: close\r\n\r\n",
        signature("cw")
    );
    let (mut stream, mut response) = (TcpStream::connect(&azurite.address).unwrap(), String::new());
    stream.write_all(request.as_bytes()).unwrap();
    stream.read_to_string(&mut response).unwrap();
    assert!(response.starts_with("HTTP/1.1 201"), "{response}");
}

fn backend(container: &str, key: &str) -> String {
    formatdoc! {r#"
        backend "azurerm" {{
          storage_account_name = "account"
          container_name = "{container}"
          key = "{key}"
        }}
    "#}
}

#[test]
#[ignore = "needs Azurite, OpenTofu and Terraform"]
fn state_written_to_azurite_is_fetched_with_read_requests_only() {
    programs::require(&["azurite"]);
    let azurite = start_azurite();
    with_each_tool(|tool| write_and_read(tool, &azurite));
}

fn write_and_read(tool: Tool, azurite: &Server) {
    let address = azurite.address.clone();
    // Azurite only emulates the storage, so a mock describes the cloud's endpoints.
    let gateway = Gateway::start(move |request| match request.header("host") {
        "account.blob.cloud.test" => request.forward(&address),
        _ => describe_cloud(),
    });
    let (clone, container) = (FreshClone::new(&gateway), tool.name());
    create_container(azurite, container);
    // `both` will have state in `default` and `dev`, `net` only in `prod`, and `new` none at all.
    // The key of `net` is a prefix of the key of `both`, which must not mix up their workspaces.
    for (stack, key) in [
        ("both", "live/a b.tfstate"),
        ("net", "live/a"),
        ("new", "new"),
    ] {
        clone.add_stack(stack, &backend(container, key));
    }
    for (name, resources) in [("both", 1), ("both@dev", 2), ("net@prod", 3)] {
        clone.apply(tool, name, resources, WITH_KEY);
    }
    if tool == Tool::OpenTofu {
        clone.add_stack("secret", &(backend(container, "secret") + ENCRYPTION));
        clone.apply(tool, "secret@prod", 4, WITH_KEY);
    }

    // Azurite's own log has one line for each request.
    let count_writes = || {
        let log = azurite.log();
        let own = log
            .lines()
            .filter(|line| line.contains(&format!("/{container}")));
        own.filter(|line| !line.contains("\"GET ") && !line.contains("\"HEAD "))
            .count()
    };
    let writes_before = count_writes();
    assert!(writes_before > 3, "the log doesn't show the applies");
    // Both the account key and a read-only SAS token can fetch the state.
    let read_only = signature("rl");
    for variables in [WITH_KEY, &[CLOUD, ("ARM_SAS_TOKEN", &read_only)]] {
        assert_eq!(
            without_serials(&clone.refresh("both net new --all-workspaces --init", variables)),
            [
                "both: 1 resource",
                "both@dev: 2 resources",
                "net: no state yet",
                "net@prod: 3 resources",
                "new: no state yet",
            ]
        );
    }
    // Detecting unchanged state takes one request: either the listing, which includes each blob's
    // version, or a conditional download.
    for arguments in ["both", "both --workspace default"] {
        gateway.take_requests();
        let run = clone.refresh(arguments, WITH_KEY);
        assert!(run.out.contains("(1 unchanged)"), "{run:?}");
        let requests = gateway.take_requests();
        assert_eq!(
            requests
                .iter()
                .filter(|it| it.host_and_path().starts_with("account."))
                .count(),
            1
        );
    }
    // A wrong key and a missing container are errors, not missing state.
    let wrong_key = clone.refresh("both", &[CLOUD, ("ARM_ACCESS_KEY", "d3Jvbmc=")]);
    assert!(
        wrong_key.err.contains("returned 403 Forbidden"),
        "{wrong_key:?}"
    );
    clone.add_stack("lost", &backend("lost", "a"));
    let no_container = clone.refresh("lost --workspace default", WITH_KEY);
    assert!(
        no_container.err.contains("(ContainerNotFound)"),
        "{no_container:?}"
    );
    if tool == Tool::OpenTofu {
        // Only `tofu` can decrypt state, so put it on the `PATH`.
        let path = tool.search_path();
        let variables = [WITH_KEY, &[("PATH", path.to_str().unwrap())]].concat();
        let run = clone.refresh("secret --all-workspaces", &variables);
        assert_eq!(
            without_serials(&run),
            ["secret: no state yet", "secret@prod: 4 resources"]
        );
        assert!(
            run.err
                .contains("the backend wasn't read directly, because the state is encrypted")
        );
    }
    assert_eq!(count_writes(), writes_before, "{}", azurite.log());
    crate::refresh::scan_for_secrets(clone.files.root());
}
