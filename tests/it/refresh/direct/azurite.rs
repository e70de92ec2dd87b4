//! Tests that `refresh` can read state that real Terraform and OpenTofu wrote to Azurite, an Azure
//! Storage emulator that verifies request signatures.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::process::Command;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use gantrycd_support::programs::{self, Tool, with_each_tool};
use gantrycd_support::server::Server;
use indoc::indoc;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use ring::hmac;

use super::azure::{CLOUD, describe_cloud};
use super::gateway::Gateway;
use super::{FreshClone, without_serials};

/// `dummy` in Base64.
const KEY: &str = "ZHVtbXk=";

const WITH_KEY: &[(&str, &str)] = &[CLOUD, ("ARM_ACCESS_KEY", KEY)];

/// OpenTofu's state encryption. It starts with a newline, so that it can follow a backend block.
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
fn signature(permissions: &str) -> String {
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

/// Returns an `azurerm` backend block, with `;` in place of newlines.
fn backend(container: &str, key: &str) -> String {
    format!(
        "backend \"azurerm\" {{;storage_account_name = \"account\";\
         container_name = \"{container}\";key = \"{key}\";}}"
    )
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
    let gateway = Gateway::start(move |request| match request.header("host") {
        "account.blob.cloud.test" => request.forward(&address),
        _ => describe_cloud(),
    });
    let (clone, container) = (FreshClone::new(&gateway), tool.name());
    create_container(azurite, container);
    // The key of `net` is a prefix of the key of `both`, which must not mix up their workspaces.
    for (stack, key) in [
        ("both", "live/a b.tfstate"),
        ("net", "live/a"),
        ("new", "new"),
    ] {
        clone.add_stack(stack, &backend(container, key));
    }
    for (name, count) in [("both", 1), ("both@dev", 2), ("net@prod", 3)] {
        clone.apply(tool, name, count, WITH_KEY);
    }
    if tool == Tool::OpenTofu {
        clone.add_stack("secret", &(backend(container, "secret") + ENCRYPTION));
        clone.apply(tool, "secret@prod", 4, WITH_KEY);
    }

    // Azurite's own log has one line for each request.
    let writes = || {
        let log = azurite.log();
        let own = log
            .lines()
            .filter(|line| line.contains(&format!("/{container}")));
        own.filter(|line| !line.contains("\"GET ") && !line.contains("\"HEAD "))
            .count()
    };
    let writes_before = writes();
    assert!(writes_before > 3);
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
    let wrong = clone.refresh("both", &[CLOUD, ("ARM_ACCESS_KEY", "d3Jvbmc=")]);
    assert!(wrong.err.contains("returned 403 Forbidden"), "{wrong:?}");
    clone.add_stack("lost", &backend("lost", "a"));
    let lost = clone.refresh("lost --workspace default", WITH_KEY);
    assert!(lost.err.contains("(ContainerNotFound)"), "{lost:?}");
    if tool == Tool::OpenTofu {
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
    assert_eq!(writes(), writes_before, "{}", azurite.log());
    crate::refresh::scan_for_secrets(clone.files.root());
}
