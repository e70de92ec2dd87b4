//! Tests that `check` warns before destroying an object whose ID or name appears in an attribute of
//! another repository's resource, without any data source. Also tests how `publish` stores those
//! references in the organization index, through which the repositories see each other.
//!
//! In most tests, `network` manages a subnet, and a Lambda function in `web` refers to it by ID.
//! `write_state` takes a stack, a lineage, a serial and the resources. A `fresh_clone` has no
//! state, so it relies on what its stacks have published.

use gantrycd_support::organization::{FIRST_COMMIT, Index, Repository};
use indoc::{formatdoc, indoc};
use serde_json::{Value, json};

use crate::index::{NO_FINDINGS, store_state, titles};

const SUBNET: &str = "subnet-0123456789abcdef0";
const NETWORK: &str = indoc! {r#"
    resource "aws_subnet" "a" {}
    resource "aws_nat_gateway" "a" {}
"#};
/// Replaces a stack's blocks to delete all of its resources.
const NO_RESOURCES: &str = "output \"a\" { value = 1 }\n";
/// How findings refer to the stack in the repository `web`.
const WEB: &str = "stack `live/web in github.com/acme/web`";

/// Returns the state entries for [`NETWORK`]. The gateway has no ARN, so only its ID identifies it.
fn network_state(subnet: &str) -> Vec<(&'static str, Value)> {
    let arn = format!("arn:aws:ec2:eu-west-1:111122223333:subnet/{subnet}");
    vec![
        ("aws_subnet.a", json!({ "arn": arn, "id": subnet })),
        (
            "aws_nat_gateway.a",
            json!({ "id": "nat-0123456789abcdef0" }),
        ),
    ]
}

/// Returns the state entry of a Lambda function in `account` that uses `subnet`.
fn function_state(account: &str, subnet: &str) -> (&'static str, Value) {
    let attributes = json!({
        "arn": format!("arn:aws:lambda:eu-west-1:{account}:function:web"),
        "vpc_config": [{ "subnet_ids": [subnet] }],
    });
    ("aws_lambda_function.web", attributes)
}

/// Returns the block of a Lambda function that uses `subnet`, with the lines in `extra_lines`
/// appended.
fn function_block(subnet: &str, extra_lines: &str) -> String {
    formatdoc! {r#"
        resource "aws_lambda_function" "web" {{
          vpc_config {{ subnet_ids = ["{subnet}"] }}
        {extra_lines}}}
    "#}
}

/// Creates the unpublished repository `web`, which contains [`function_block`] and its state.
fn web_repository(subnet: &str, extra_lines: &str) -> Repository {
    let resources = [function_state("111122223333", subnet)];
    Repository::with_stack("web", &function_block(subnet, extra_lines), &resources)
}

/// Publishes the repository `network`, and then deletes its resources in the working tree.
fn deleted_network(index: &Index, subnet: &str) -> Repository {
    let network = Repository::with_stack("network", NETWORK, &network_state(subnet));
    index.publish(&network, &[]);
    network.write_blocks("live/network", NO_RESOURCES);
    network
}

/// Returns the expected finding for destroying an `object` that the stack `consumer` depends on.
fn destroys(severity: &str, object: &str, consumer: &str) -> String {
    format!("{severity} breaks-reader: The next apply destroys a {object} that {consumer} uses")
}

#[test]
#[ignore = "needs PostgreSQL"]
fn destroying_an_object_whose_id_another_repository_uses_is_reported() {
    let index = Index::new();
    // Besides the function in the subnet, `web` has a route through the NAT gateway.
    let route = json!({ "nat_gateway_id": "nat-0123456789abcdef0" });
    let (web, network) = (web_repository(SUBNET, ""), deleted_network(&index, SUBNET));
    let resources = [
        function_state("111122223333", SUBNET),
        ("aws_route.out", route),
    ];
    web.write_state("live/web", "live/web", 1, &resources);
    index.publish(&web, &[]);
    // The deletion isn't committed, so a clone is clean until it repeats it.
    let clone = network.fresh_clone();
    assert_eq!(titles(&index.check(&clone, &[])), NO_FINDINGS);
    clone.write_blocks("live/network", NO_RESOURCES);
    for checkout in [&network, &clone] {
        let report = index.check(checkout, &[]);
        let mut found = titles(&report);
        found.sort();
        assert_eq!(
            found,
            ["gateway", "subnet"].map(|it| destroys("warning", it, WEB))
        );
        // The finding names the attribute, and links to the function's block on line 7.
        let text = report.to_string();
        let note = format!("`aws_lambda_function.web` in {WEB} refers to it by ID in `vpc_config`");
        assert!(text.contains(&note), "{text}");
        assert!(
            text.contains(&web.link("web", "live/web/main.tf", 7)),
            "{text}"
        );
    }
    // `explain` lists the consumer too, and the consumer itself has no findings.
    let explained = network
        .run(&index.url("reader"), &["explain", SUBNET])
        .stdout;
    assert!(
        explained.contains(&format!("`aws_lambda_function.web` in {WEB}")),
        "{explained}"
    );
    assert_eq!(titles(&index.check(&web, &[])), NO_FINDINGS);

    // The warning disappears once the consumer is gone.
    web.write_state("live/web", "live/web", 2, &[]);
    index.publish(&web, &[]);
    assert_eq!(titles(&index.check(&network, &[])), NO_FINDINGS);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn recreating_a_service_account_is_reported_if_another_repository_grants_it_a_role() {
    let index = Index::new();
    let address = "api@shop-4821.iam.gserviceaccount.com";
    let account = |label| {
        formatdoc! {r#"
            resource "google_service_account" "{label}" {{
              project = "shop-4821"
              account_id = "api"
            }}
        "#}
    };
    let id = format!("projects/shop-4821/serviceAccounts/{address}");
    let resources = [(
        "google_service_account.old",
        json!({ "id": id, "email": address }),
    )];
    let accounts = Repository::with_stack("network", &account("old"), &resources);
    let member = format!("serviceAccount:{address}");
    let grant =
        format!("resource \"google_project_iam_member\" \"m\" {{ member = \"{member}\" }}\n");
    let resources = [("google_project_iam_member.m", json!({ "member": member }))];
    index.publish(&Repository::with_stack("web", &grant, &resources), &[]);
    index.publish(&accounts, &[]);
    let title =
        format!("warning breaks-reader: The next apply replaces a service account that {WEB} uses");
    for checkout in [&accounts.fresh_clone(), &accounts] {
        assert_eq!(titles(&index.check(checkout, &[])), NO_FINDINGS);
        // Renaming the resource without a `moved` block recreates the account. It gets the same
        // email address, but the grant is bound to the old account.
        checkout.write_blocks("live/network", &account("new"));
        assert_eq!(titles(&index.check(checkout, &[])), [title.as_str()]);
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn clone_without_state_uses_the_index_to_find_id_references_between_its_own_stacks() {
    let index = Index::new();
    let all = Repository::with_stack("network", NETWORK, &network_state(SUBNET));
    // The subnet's ID is only in the state, which the clone doesn't have.
    let block = function_block("${data.aws_ssm_parameter.subnet.value}", "");
    all.write_applied_stack(
        "live/web",
        &block,
        &[function_state("111122223333", SUBNET)],
    );
    all.commit(FIRST_COMMIT);
    index.publish(&all, &[]);
    let clone = all.fresh_clone();
    clone.write_blocks("live/network", NO_RESOURCES);
    let report = index.check(&clone, &["live/network"]);
    assert_eq!(
        titles(&report),
        [destroys("warning", "subnet", "stack `live/web`")]
    );
    assert!(!report.to_string().contains("unknown-uses"));

    // Imitate an older release, which didn't publish these IDs. The report has to say that they
    // weren't checked, which it does with the code `unknown-uses`.
    index.sql("delete from resource_use where details like '%-id\"%'");
    assert!(
        index
            .check(&clone, &[])
            .to_string()
            .contains("unknown-uses")
    );
}

#[test]
#[ignore = "needs PostgreSQL"]
fn destroying_an_object_is_only_a_note_if_its_id_is_used_under_ignore_changes_or_in_a_policy() {
    let index = Index::new();
    let network = deleted_network(&index, SUBNET);
    let web = web_repository(SUBNET, "  lifecycle { ignore_changes = [vpc_config] }\n");
    index.publish(&web, &[]);
    let expected = [destroys("information", "subnet", WEB)];
    assert_eq!(titles(&index.check(&network, &[])), expected);

    // Replace the function with an IAM policy that mentions the subnet's ARN.
    let arn = &network_state(SUBNET)[0].1["arn"];
    let policy = json!({ "Statement": [{ "Effect": "Allow", "Resource": arn }] }).to_string();
    web.write_state(
        "live/web",
        "live/web",
        2,
        &[("aws_iam_policy.a", json!({ "policy": policy }))],
    );
    index.publish(&web, &[]);
    assert_eq!(titles(&index.check(&network, &[])), expected);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn short_subnet_id_only_matches_consumers_in_the_same_account_and_realm() {
    let index = Index::new();
    // An ID with 17 hex digits is treated as globally unique, but one with only 8 isn't.
    let short = "subnet-0123abcd";
    let (web, network) = (web_repository(short, ""), deleted_network(&index, short));
    let mut with_realm = function_state("111122223333", short);
    with_realm.1["tags_all"] = json!({ "gantrycd:resource-identity-realm": "test" });
    // The columns are the state's serial, the consumer, and the expected number of findings.
    for (serial, row, count) in [
        // The function is in another account.
        (2, function_state("444455556666", short), 0),
        // The function is in the subnet's account.
        (3, function_state("111122223333", short), 1),
        // The account is the same, but only the function has a realm tag.
        (4, with_realm.clone(), 0),
    ] {
        web.write_state("live/web", "live/web", serial, &[row]);
        index.publish(&web, &[]);
        assert_eq!(titles(&index.check(&network, &[])).len(), count, "{serial}");
    }
    // With the subnet in the consumer's realm, they match again.
    let mut resources = network_state(short);
    resources[0].1["tags_all"] = with_realm.1["tags_all"].take();
    network.write_state("live/network", "live/network", 2, &resources);
    assert_eq!(titles(&index.check(&network, &[])).len(), 1);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn ids_and_names_found_in_attributes_are_published_only_as_hashes() {
    let index = Index::new();
    let (web, mut function) = (
        web_repository(SUBNET, ""),
        function_state("111122223333", SUBNET),
    );
    // Put a person's name and a password in the function's environment, the name in the caller's
    // ARN too, and the subnet's ID in an output.
    let user = "arn:aws:iam::111122223333:user/name-of-a-person";
    let variables = json!({ "name-of-a-person": user, "PASSWORD": "not-a-real-secret" });
    let session = "arn:aws:sts::111122223333:assumed-role/admin/name-of-a-person";
    let caller = ("data.aws_caller_identity.a", json!({ "arn": session }));
    function.1["environment"] = json!([{ "variables": variables }]);
    web.write_state(
        "live/web",
        "live/web",
        1,
        &[function, caller, ("output.subnet", json!(SUBNET))],
    );
    web.write(
        "gantrycd.hcl",
        indoc! {"
            index {
              hidden = true
            }
        "},
    );
    index.publish(&web, &[]);
    // The tables say which attribute contains an ID, and which account the caller is in, but
    // contain none of the values.
    let stored =
        index.sql("table resource_index; table resource_lookup; table resource_use; table stack");
    assert!(
        stored.contains("aws_lambda_function.web.environment"),
        "{stored}"
    );
    assert!(stored.contains("::111122223333:caller"), "{stored}");
    for value in [SUBNET, "name-of-a-person", "not-a-real-secret"] {
        assert!(!stored.contains(value), "{stored}");
    }
    // `hidden = true` keeps even the attribute's and the stack's names from other repositories,
    // which query the view `visible_resource`. Deleting the subnet is still reported.
    assert!(!index.sql("table visible_resource").contains("vpc_config"));
    assert_eq!(
        titles(&index.check(&deleted_network(&index, SUBNET), &[])),
        [destroys(
            "warning",
            "subnet",
            "a stack that you may not see"
        )]
    );
}

#[test]
#[ignore = "needs PostgreSQL"]
fn publishing_cached_state_from_an_older_release_warns_about_missing_dependencies() {
    let index = Index::new();
    let web = web_repository(SUBNET, "");
    store_state(&web, "live/web", "live/web");
    let path = ".gantrycd/state/live/web.json";
    // Cached state lists the kinds of information that it contains. Imitate an older release's file
    // by renaming `mentions` and `plain-names`, which stand for the IDs and names that resources
    // refer to. The checksum has to go too, or the edited file would be rejected as corrupt.
    let without_checksum = web.read(path).replacen("\"checksum\"", "\"unused\"", 1);
    web.write(
        path,
        without_checksum
            .replacen("\"mentions\"", "\"other\"", 1)
            .replacen("\"plain-names\"", "\"other-names\"", 1),
    );
    let outcome = web.run(&index.url("publisher"), &["publish", "live/web"]);
    assert!(
        outcome.code == 0
            && outcome
                .stderr
                .contains("some of its dependencies aren't published"),
        "{outcome:?}"
    );
}

#[test]
#[ignore = "needs PostgreSQL"]
fn destroying_an_object_used_by_name_warns_only_about_consumers_in_its_account() {
    let index = Index::new();
    let alias =
        json!({ "arn": "arn:aws:kms:eu-west-1:111122223333:alias/data", "name": "alias/data" });
    let block = "resource \"aws_kms_alias\" \"a\" { name = \"alias/data\" }\n";
    let keys = Repository::with_stack("keys", block, &[("aws_kms_alias.a", alias)]);
    index.publish(&keys, &[]);
    // Two repositories refer to the alias by name, but only `web` is in the alias's account.
    for (name, account) in [("web", "111122223333"), ("other", "444455556666")] {
        let arn = format!("arn:aws:sqs:eu-west-1:{account}:jobs");
        let resources = [(
            "aws_sqs_queue.q",
            json!({ "arn": arn, "kms_master_key_id": "alias/data" }),
        )];
        let block = "resource \"aws_sqs_queue\" \"q\" { kms_master_key_id = \"alias/data\" }\n";
        index.publish(&Repository::with_stack(name, block, &resources), &[]);
    }
    for checkout in [&keys, &keys.fresh_clone()] {
        assert_eq!(titles(&index.check(checkout, &[])), NO_FINDINGS);
        checkout.write_blocks("live/keys", NO_RESOURCES);
        let found = titles(&index.check(checkout, &[]));
        assert!(
            found.len() == 1 && found[0].starts_with("warning breaks-reader"),
            "{found:?}"
        );
        assert!(found[0].ends_with(&format!("that {WEB} uses")), "{found:?}");
    }
}
