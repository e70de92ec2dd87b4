//! Tests that `refresh` can read state that real Terraform and OpenTofu wrote to fake-gcs-server,
//! and that it writes nothing itself.
//!
//! A `FreshClone` is an uninitialized repository whose requests all go through a `Gateway`.
//! `STACK@NAME` is a stack's Terraform workspace `NAME`.

use std::net::TcpListener;
use std::process::Command;

use gantrycd_support::example::Example;
use gantrycd_support::programs::with_each_tool;
use gantrycd_support::server::Server;
use indoc::formatdoc;

use super::gateway::Gateway;
use super::{FreshClone, without_serials};

const VARIABLES: &[(&str, &str)] = &[
    (
        "GOOGLE_STORAGE_CUSTOM_ENDPOINT",
        "https://storage.cloud.test/storage/v1/",
    ),
    ("GOOGLE_OAUTH_ACCESS_TOKEN", "dummy"),
];

/// Starts the emulator with the bucket `bk`.
fn start_emulator(data: &Example) -> Server {
    // The emulator creates a bucket for each directory in `data`.
    data.write("bk/README", "");
    let free_address = TcpListener::bind("127.0.0.1:0").unwrap().local_addr();
    let options = format!(
        "-scheme http -host 127.0.0.1 -port {} -backend memory -public-host storage.cloud.test \
         -external-url https://storage.cloud.test -data",
        free_address.unwrap().port()
    );
    let mut command = Command::new("fake-gcs-server");
    command.args(options.split(' ')).arg(data.root());
    Server::start(&mut command, r"server started at http://(127\.0\.0\.1:\d+)")
}

#[test]
#[ignore = "manual: needs fake-gcs-server on the PATH, which takes minutes to build"]
fn state_written_to_the_gcs_emulator_is_fetched_with_read_requests_only() {
    with_each_tool(|tool| {
        let data = Example::empty();
        let emulator = start_emulator(&data);
        let address = emulator.address.clone();
        let gateway = Gateway::start(move |request| request.forward(&address));
        let clone = FreshClone::new(&gateway);
        // `both` gets state in `default` and `dev`, `net` only in `prod`, and `new` is never
        // applied. The prefixes need escaping and are nested, which must not mix up the stacks.
        for (stack, prefix) in [
            ("both", "/live/a b+é/"),
            ("net", "live"),
            ("new", "live/new"),
        ] {
            let block = formatdoc! {r#"
                backend "gcs" {{
                  bucket = "bk"
                  prefix = "{prefix}"
                }}
            "#};
            clone.add_stack(stack, &block);
        }
        for (name, resources) in [("both", 1), ("both@dev", 2), ("net@prod", 3)] {
            clone.apply(tool, name, resources, VARIABLES);
        }
        // Count requests in the emulator's own log.
        let count = |method: &str| emulator.log().matches(&format!("\"{method} /")).count();
        let writes = || ["POST", "PUT", "PATCH", "DELETE"].map(count);
        let (reads_before, writes_before) = (count("GET"), writes());
        assert_ne!(writes_before, [0; 4], "the log doesn't show the applies");
        assert_eq!(
            without_serials(&clone.refresh("--all --all-workspaces --init", VARIABLES)),
            [
                "both: 1 resource",
                "both@dev: 2 resources",
                "net: no state yet",
                "net@prod: 3 resources",
                "new: no state yet",
            ]
        );
        assert!(count("GET") > reads_before);
        assert_eq!(writes(), writes_before);
    });
}
