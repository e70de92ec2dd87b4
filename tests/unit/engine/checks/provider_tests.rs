//! Tests checks, fixes, hover and completion for Google Cloud, Azure, and the AWS resource types
//! that have no ARN.
//!
//! Google Cloud calls tags *labels*, and doesn't allow `:` in them, so our keys start with
//! `gantrycd_` there instead of `gantrycd:`.
//!
//! In a fixture, `#- path` starts a file, `^^^ CODE: TEXT` marks an expected finding whose message
//! contains `TEXT`, and `$0` is the cursor. Each line of a state is a resource address followed by:
//!
//! - `arn=…` or `.NAME=…` for an attribute, and `untaggable` if the resource has no tags
//! - `@KEY=…` for part of the resource identity that Terraform records
//! - `id=…` for the tag that sets the resource's ID
//! - `realm=…` for the tag that sets its *realm*, which separates objects that have the same ID
//! - `all-realm=…` for a realm that is inherited from the provider

use gantrycd_analysis::Analyzer;
use gantrycd_base::text::Source;
use gantrycd_checks::{CheckRunner, run};
use gantrycd_inputs::settings::Settings;
use gantrycd_support::fixture::{
    Fixture, actions, check, check_action, check_no_action, completions, hover,
};
use indoc::{formatdoc, indoc};

const SUBSCRIPTION: &str = "/subscriptions/11111111-2222-3333-4444-555555555555";
/// A line of a fixture's state, as are [`BUCKET`] and [`POLICY`].
const TOPIC: &str = "google_pubsub_topic.t .id=projects/acme-prod/topics/t";
const BUCKET: &str = "aws_s3_bucket.b arn=arn:aws:s3:::logs";
const POLICY: &str =
    "aws_s3_bucket_policy.p untaggable @account_id=111122223333 @region=eu-west-1 @bucket=logs";

#[test]
fn mistakes_in_gantrycd_labels_on_google_resources_are_reported() {
    check(indoc! {r#"
        #- main.tf
        provider "google-beta" {
          default_labels = {
            gantrycd_resource-identity = "all"
                                          ^^^ identity-in-default-tags: in `default_labels` applies to every resource: an ID must be unique, so resources that inherit it aren't checked for duplicates. Help: set the ID in the `labels` of a single resource instead.
          }
        }
        resource "google_pubsub_topic" "a" {
          labels = {
            gantrycd_resource-identity       = null
                                               ^^^^ bare-null: Terraform ignores this label: `gantrycd_resource-identity` is null.
            gantrycd_resource-identity-realm = "a.b"
                                                ^^^ malformed-realm: a label value cannot contain `.`. Note: the apply would fail. Help: give the label a value that contains only `a-z`, `0-9`, `_` and `-`.
          }
        }
        resource "google_container_cluster" "b" {
          resource_labels = {
            "gantrycd:resource-identity"     = "b"
            ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unknown-gantrycd-tag: Unknown gantrycd label "gantrycd:resource-identity": the apply would fail, because a key cannot contain `:`. Help: did you mean `gantrycd_resource-identity`?
            gantrycd_resource-identity-realm = sensitive("b")
                                               ^^^^^^^^^^^^^^ sensitive-declaration: a sensitive realm
          }
        }
        resource "google_monitoring_notification_channel" "c" {
          labels = { gantrycd_resource-identity = "null" }
                     ^^^^^^^^^^^^^^^^^^^^^^^^^^ untaggable-type: has no labels that gantrycd can read
        }
        resource "google_pubsub_topic" "d" {
          labels = { gantrycd_resource-identity = "d" }
                     ^^^^^^^^^^^^^^^^^^^^^^^^^^ ignored-tags: remove the label from `ignore_changes`.
          lifecycle {
            ignore_changes = [labels]
          }
        }
        resource "google_pubsub_topic" "none" {
          count  = 0
          labels = { gantrycd_resource-identity-realm = "Blue" }
                                                         ^^^^ malformed-realm: cannot contain `B`
        }
        #- terraform.tfstate
        google_pubsub_topic.d .id=projects/acme-prod/topics/d
    "#});
}

#[test]
fn realm_in_google_default_labels_is_checked_and_shown_in_the_hover() {
    // Stacks `a` and `b` both use the realm `blue`, so the `bleu` in `c` looks like a typo.
    let provider = indoc! {r#"
        provider "google" {
          default_labels = { gantrycd_resource-identity-realm = "blue" }
        }"#};
    let text = formatdoc! {r#"
        #- a/main.tf
        {provider}
        resource "google_pubsub_topic" $0"t" {{}}
        resource "google_compute_network" "n" {{}}
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ declaration-does-not-reach: The realm `blue` in `default_labels` doesn't apply to `google_compute_network.n`: `google_compute_network` doesn't support labels
        #- a/terraform.tfstate
        {TOPIC} all-realm=blue
        google_compute_network.n .id=projects/acme-prod/global/networks/n untaggable
        #- b/main.tf
        {provider}
        #- c/main.tf
        provider "google" {{
          default_labels = {{
            gantrycd_resource-identity-realm = "bleu"
                                                ^^^^ lonely-realm
          }}
        }}
    "#};
    check(&text);
    let hover = hover(&text).unwrap();
    assert!(
        hover.contains("in realm `blue`, set in [`default_labels`]"),
        "{hover}"
    );
}

/// The expected realms are what `hashicorp/google` 7.33.0 produces.
#[test]
fn ignore_changes_decides_whether_a_changed_google_label_is_applied() {
    // Each case is the entry in `ignore_changes`, the realm after the next apply, and the findings.
    for (ignored, realm, codes) in [
        ("labels", "old", &["ignored-tags"][..]),
        ("effective_labels", "old", &["ignored-tags"]),
        (
            r#"effective_labels["gantrycd_resource-identity-realm"]"#,
            "old",
            &["ignored-tags"],
        ),
        ("terraform_labels", "new", &[]),
    ] {
        let text = formatdoc! {r#"
            #- main.tf
            provider "google" {{
              default_labels = {{ gantrycd_resource-identity = "" }}
            }}
            resource "google_pubsub_topic" "t" {{
              labels = {{ gantrycd_resource-identity-realm = "new" }}
              lifecycle {{
                ignore_changes = [{ignored}]
              }}
            }}
            #- terraform.tfstate
            {TOPIC} realm=old
        "#};
        let snapshot = Fixture::new(&text).snapshot();
        // The identity that the topic, the only resource, will have after the next apply.
        let planned = snapshot.stacks.plan_at(0).rows[0].planned_claim().unwrap();
        assert_eq!(planned.realm.as_ref().unwrap().as_str(), realm, "{ignored}");
        let findings = run(&snapshot, &Settings::default());
        assert_eq!(
            Vec::from_iter(findings.iter().map(|it| it.code)),
            codes,
            "{ignored}"
        );
    }
}

#[test]
fn mistakes_in_gantrycd_tags_on_azure_resources_are_reported() {
    check(indoc! {r#"
        #- main.tf
        resource "azurerm_resource_group" "a" {
          tags = {
            "GantryCD:Resource-Identity"     = "a"
            ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unknown-gantrycd-tag: Help: did you mean `gantrycd:resource-identity`?
            gantrycd_resource-identity-realm = "a"
            ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unknown-gantrycd-tag: Help: did you mean `gantrycd:resource-identity-realm`?
          }
        }
        resource "azurerm_subnet" "b" {
          tags = { "gantrycd:resource-identity" = "null" }
          ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ untaggable-type: doesn't support tags
        }
        resource "azurerm_resource_group" "c" {
          tags = { "gantrycd:resource-identity-realm" = "Blue.1" }
                   ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ ignored-tags
          lifecycle {
            ignore_changes = [tags]
          }
        }
        resource "azurerm_resource_group" "d" {
          tags = { "gantrycd:resource-identity-realm" = "a/b" }
                                                         ^^^ malformed-realm
        }
        #- terraform.tfstate
        azurerm_resource_group.c
    "#});
}

#[test]
fn tag_map_shared_by_aws_and_google_accepts_the_google_form_of_the_realm_key() {
    let text = |key: &str| {
        formatdoc! {r#"
            #- main.tf
            locals {{
              shared = {{ "$0{key}" = "blue" }}
            }}
            resource "aws_sqs_queue" "q" {{
              tags = local.shared
            }}
            resource "google_pubsub_topic" "t" {{
              labels = local.shared
            }}
        "#}
    };
    // Google's spelling isn't reported, even though AWS uses the map too.
    check(&text("gantrycd_resource-identity-realm"));
    // A typo isn't fixed, because either spelling could be meant.
    check_no_action(&text("gantrycd_resource-identity-relam"));
    // Completion offers the ID key and the realm key in both spellings.
    assert_eq!(completions(&text("")).len(), 4);
}

/// Returns a Pub/Sub topic whose `labels` map contains `entry`.
fn topic_with_label(entry: &str) -> String {
    formatdoc! {r#"
        resource "google_pubsub_topic" "t" {{
          labels = {{
            {entry}
          }}
        }}
    "#}
}

#[test]
fn quick_fixes_write_valid_labels_for_google_resources() {
    let fixed = topic_with_label(r#""gantrycd_resource-identity-realm" = "live-a""#);
    // Each case is a label and the start of the title of its fix. The first label has an invalid
    // key, and the second an invalid value.
    for (entry, title) in [
        (
            r#""$0gantrycd:resource-identity-realm" = "live-a""#,
            "Write",
        ),
        (
            r#""gantrycd_resource-identity-realm" = "$0Live.A""#,
            "Change the realm",
        ),
    ] {
        check_action(
            &format!("#- main.tf\n{}", topic_with_label(entry)),
            title,
            &fixed,
        );
    }

    // The topic in stack `Live.A` duplicates the one in `b`, but `Live.A` uses an emulator. The fix
    // sets a realm named after the stack, which is written `live-a` to be a valid label.
    let endpoint = "http://localhost:8085/v1/";
    let duplicate = formatdoc! {r#"
        #- Live.A/main.tf
        resource $0"google_pubsub_topic" "t" {{}}
        #- Live.A/terraform.tfstate
        {TOPIC}
        #- Live.A/provider.tf
        provider "google" {{
          pubsub_custom_endpoint = "{endpoint}"
        }}
        #- b/terraform.tfstate
        {TOPIC} provider=registry.opentofu.org/hashicorp/google-beta
    "#};
    check_action(&duplicate, "Set the realm", &fixed);
    assert!(actions(&duplicate).contains(&"Opt out google_pubsub_topic.t with a label".to_owned()));

    // On the provider block, the fix sets the realm in `default_labels`.
    check_action(
        &formatdoc! {r#"
            #- alice/main.tf
            provider "google" {{
              pubsub_custom_endpoint = "{endpoint}$0"
            }}
        "#},
        "Set the realm",
        &formatdoc! {r#"
            provider "google" {{
              pubsub_custom_endpoint = "{endpoint}"

              default_labels = {{
                "gantrycd_resource-identity-realm" = "alice"
              }}
            }}
        "#},
    );
}

#[test]
fn completion_offers_only_tag_keys_and_realms_that_the_cloud_accepts() {
    // Lists the completions in `block`. Another stack already uses the realms `blue` and `Green`.
    let names = |block: &str| -> Vec<_> {
        let state = "aws_vpc.a id=a realm=blue\naws_vpc.b id=b realm=Green";
        let found = completions(&formatdoc! {"
            #- a/main.tf
            {block}
            #- b/terraform.tfstate
            {state}
        "});
        found.into_iter().map(|(name, _)| name).collect()
    };
    let labels = [
        "gantrycd_resource-identity-realm",
        "gantrycd_resource-identity",
    ];
    // Google's keys are offered in `labels` and in `default_labels`.
    assert_eq!(names(&topic_with_label("gan$0")), labels);
    assert_eq!(
        names(indoc! {r#"
            provider "google" {
              default_labels = { $0 }
            }"#}),
        labels
    );
    // Azure gets the same keys with `:` instead of `_`.
    assert_eq!(
        names(indoc! {r#"
            resource "azurerm_resource_group" "g" {
              tags = { $0 }
            }"#}),
        labels.map(|it| it.replace('_', ":"))
    );
    // `Green` is left out, because a Google label can't contain capitals.
    assert_eq!(
        names(&topic_with_label(
            r#"gantrycd_resource-identity-realm = "$0""#
        )),
        ["blue"]
    );
    // No valid label starts with `gantrycd:`.
    assert!(names(&topic_with_label("\"gantrycd:$0\"")).is_empty());
    // gantrycd doesn't read the `labels` of this resource type.
    assert!(
        names(indoc! {r#"
            resource "google_cloud_identity_group" "g" {
              labels = { $0 }
            }"#})
        .is_empty()
    );
}

#[test]
fn import_is_a_duplicate_only_if_its_id_is_fully_qualified() {
    let group = format!("azurerm_resource_group.g .id={SUBSCRIPTION}/resourcegroups/rg");
    let identity =
        |more: &str| format!(r#"identity = {{ bucket = "logs", region = "eu-west-1"{more} }}"#);
    let table_arn = "arn:aws:dynamodb:eu-west-1:111122223333:table/t";
    let table_policy = format!("aws_dynamodb_resource_policy.p .resource_arn={table_arn}");
    // Each case is a resource in the state of `b`, the argument of an `import` block in `a`, and
    // the number of duplicates.
    for (state, argument, duplicates) in [
        (TOPIC, r#"id = "projects/acme-prod/topics/t""#, 1),
        // This short form of the same ID isn't compared.
        (TOPIC, r#"id = "acme-prod/t""#, 0),
        // Azure IDs are case-insensitive.
        (
            &group,
            &format!(r#"id = "{SUBSCRIPTION}/resourceGroups/RG""#),
            1,
        ),
        // A bucket policy only matches if the account is given and known.
        (POLICY, &identity(r#", account_id = "111122223333""#), 1),
        (POLICY, &identity(", account_id = var.account"), 0),
        (POLICY, &identity(""), 0),
        (POLICY, r#"id = "logs""#, 0),
        (
            &table_policy,
            &format!(r#"identity = {{ resource_arn = "{table_arn}" }}"#),
            1,
        ),
    ] {
        let (address, _) = state.split_once(' ').unwrap();
        let text = formatdoc! {"
            #- a/main.tf
            import {{
              to = {address}
              {argument}
            }}
            #- b/terraform.tfstate
            {state}
        "};
        assert_eq!(
            Fixture::new(&text).snapshot().duplicate_count(),
            duplicates,
            "{argument}"
        );
    }
}

/// Sets `file` to each of `edits` in turn, and returns the messages of the findings after each.
/// Also asserts that the incremental results match a fresh analysis.
fn messages_after_edits<const N: usize>(
    text: &str,
    file: &str,
    edits: [&str; N],
) -> [Vec<String>; N] {
    let (fixture, editor) = (Fixture::new(text), Settings::default());
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let mut findings = CheckRunner::new(&analyzer.update(&mut workspace).0, &editor);
    edits.map(|edit| {
        workspace.open_document(&fixture.path(file), Source::new(edit));
        let (snapshot, diff) = analyzer.update(&mut workspace);
        findings.update_single_stack(&snapshot, &diff, &editor);
        findings.update_cross_stack(&snapshot);
        std::fs::write(fixture.path(file), edit).unwrap();
        let fresh = run(&fixture.snapshot(), &editor);
        assert!(findings.by_file().all().eq(&fresh), "{edit}");
        fresh.into_iter().map(|it| it.message()).collect()
    })
}

#[test]
fn duplicate_detection_can_be_turned_off_for_one_provider_in_gantrycd_hcl() {
    // Both stacks manage the same Google topic, whose label sets its ID to `t`.
    let text = formatdoc! {"
        #- gantrycd.hcl
        #- a/main.tf
        {}#- a/terraform.tfstate
        {TOPIC} id=t
        #- b/terraform.tfstate
        {TOPIC} id=t
    ", topic_with_label(r#"gantrycd_resource-identity = "t""#)};
    let [google_off, azure_off, wrong_value, wrong_key] = messages_after_edits(
        &text,
        "gantrycd.hcl",
        [
            "identity { google = \"off\" }\n",
            "identity { azurerm = \"off\" }\n",
            "identity { google = false }\n",
            "identity { google-beta = \"off\" }\n",
        ],
    );
    assert_eq!(
        google_off,
        [
            "`gantrycd_resource-identity` has no effect: `gantrycd.hcl` sets `identity.google` \
             to \"off\"."
        ]
    );
    // Turning off another provider leaves the duplicate.
    assert!(
        azure_off[0].contains("manages the same object"),
        "{azure_off:?}"
    );
    // An invalid setting is ignored, so it is reported in addition to the duplicate.
    assert_eq!(
        [azure_off.len(), wrong_value.len(), wrong_key.len()],
        [1, 2, 2]
    );
}

#[test]
fn duplicate_bucket_shares_one_finding_with_its_policy_and_versioning() {
    // `a` and `b` manage a bucket, its policy and its versioning. `c` only manages the policy.
    let state = [BUCKET, POLICY, &POLICY.replace("policy", "versioning")].join("\n");
    let text = formatdoc! {"
        #- a/terraform.tfstate
        {state}
        #- b/terraform.tfstate
        {state}
        #- c/main.tf
        #- c/terraform.tfstate
        {POLICY}
    "};
    let policy = "resource \"aws_s3_bucket_policy\" \"p\" {}\n";
    let ignored = format!("# gantrycd:resource-identity: ignore=true\n{policy}");
    let [two_stacks, three_stacks] = messages_after_edits(&text, "c/main.tf", [&ignored, policy]);
    // While the policy in `c` has an ignore comment, one finding covers everything. Without the
    // comment, the policy is duplicated in three stacks and the bucket in two, so each needs its
    // own finding.
    assert_eq!([two_stacks.len(), three_stacks.len()], [1, 2]);
    assert!(two_stacks[0].contains(
        " the resources that configure it are duplicated too: `aws_s3_bucket_policy`, \
         `aws_s3_bucket_versioning`. "
    ));
    assert!(three_stacks[0].contains(
        " the resources that configure it are duplicated too: `aws_s3_bucket_versioning`. "
    ));
}

/// The policy in `a` is tainted, so the next apply replaces it. The bucket's message would normally
/// list the policy between `no realm).` and `Note:`, so its mark checks that nothing is there.
#[test]
fn duplicate_bucket_policy_is_reported_separately_if_it_will_be_destroyed() {
    check(&formatdoc! {r#"
        #- a/main.tf
        resource "aws_s3_bucket" "b" {{}}
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: no realm). Note: they overwrite
        resource "aws_s3_bucket_policy" "p" {{}}
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ error duplicate-identity
        #- a/terraform.tfstate
        {BUCKET}
        {POLICY} tainted
        #- b/terraform.tfstate
        {BUCKET}
        {POLICY}
    "#});
}

/// A route has no ARN, and this state has no resource identity for it either. A later apply may
/// record one, so the comment isn't reported as unused.
#[test]
fn ignore_comment_on_a_route_that_may_get_an_identity_later_is_not_reported_as_unused() {
    check(indoc! {r#"
        #- main.tf
        # gantrycd:resource-identity: ignore=true
        resource "aws_route" "r" {}
        #- terraform.tfstate
        aws_route.r untaggable
    "#});
}
