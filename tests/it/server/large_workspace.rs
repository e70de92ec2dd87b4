//! A workspace whose modules are read after those of the open files.

use gantrycd_support::client::Client;
use gantrycd_support::example::Example;
use serde_json::json;

const OPENED: &str = "s0/main.tf";

#[test]
fn every_stack_gets_its_findings() {
    let example = Example::empty();
    let tags = |id: &str, realm: &str| {
        format!(
            "terraform {{\n  backend \"local\" {{}}\n}}\nresource \"aws_sqs_queue\" \"q\" {{\n  \
             tags = {{ \"gantrycd:resource-identity\" = \"{id}\", \
             \"gantrycd:resource-identity-realm\" = \"{realm}\" }}\n}}\n"
        )
    };
    example.write(OPENED, tags("own", "a b"));
    for stack in [1, 2] {
        example.write(&format!("s{stack}/main.tf"), tags("shared", "live"));
    }
    for file in 0..1000 {
        example.write(&format!("s1/part_{file}.tf"), "");
    }
    let mut client = Client::start(example.root(), json!({}));
    client.open(OPENED);
    for (file, code) in [
        (OPENED, "malformed-realm"),
        ("s1/main.tf", "duplicate-identity"),
        ("s2/main.tf", "duplicate-identity"),
    ] {
        let diagnostics = client.receive_diagnostics(file).diagnostics;
        assert_eq!(
            Vec::from_iter(diagnostics.iter().map(|it| &it["code"])),
            [code]
        );
    }
    client.finish();
}
