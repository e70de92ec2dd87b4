//! Tests for the `explain` command, which shows step by step how a resource's identity was
//! determined, what the next apply does to it, and who else uses the object. The *subject* to
//! explain is an address, a cloud ID or a `FILE:LINE` position.
//!
//! An *identity* is the ID of a cloud object, plus an optional *realm* that distinguishes objects
//! with the same ID. Rules are tried in order until one decides it, and each is one *step*. In the
//! JSON output, `recorded` has the steps for the state, and `planned` those for the next apply.

use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_claims::RowRef;
use gantrycd_identity::{Address, IdentityRegistry, InstanceKey, Mode};
use gantrycd_inputs::project::Workspace;
use gantrycd_plan::IdentityAfter;
use gantrycd_support::example::Example;
use indoc::indoc;
use serde_json::{Value, json};

use super::Run;

/// The tag that overrides a resource's ID, or opts it out with the value `"null"`.
const ID_TAG: &str = "gantrycd:resource-identity";
/// The tag that distinguishes objects with the same ID.
const REALM_TAG: &str = "gantrycd:resource-identity-realm";

/// A secret that [`state_file`] plants in an attribute and a tag. Any run that prints it fails.
const SECRET: &str = "not-a-real-secret";

/// Runs `explain`, and asserts that it prints no terminal escape codes.
fn run_explain(directory: &Path, arguments: &[&str]) -> Run {
    let run = super::run(directory, &[&["explain"], arguments].concat());
    for stream in [&run.out, &run.err] {
        assert!(
            !stream.contains('\u{1b}'),
            "escape codes without a terminal"
        );
    }
    run
}

/// Returns the output of an `explain` that must succeed.
#[track_caller]
fn explain_text(directory: &Path, arguments: &[&str]) -> String {
    let run = run_explain(directory, arguments);
    assert_eq!((run.code, run.err.as_str()), (Some(0), ""), "{arguments:?}");
    run.out
}

/// Returns the JSON output of an `explain` that must succeed.
#[track_caller]
fn explain_json(directory: &Path, arguments: &[&str]) -> Value {
    let text = explain_text(directory, &[arguments, &["--format", "json"]].concat());
    serde_json::from_str(&text).unwrap()
}

/// Asserts that each of `lines` is a complete line of `output`.
#[track_caller]
fn expect_lines(output: &str, lines: &[&str]) {
    for line in lines {
        assert!(output.lines().any(|it| it == *line), "{line}\n{output}");
    }
}

/// Returns the JSON for the one resource that `subject` matches.
#[track_caller]
fn explain_one(directory: &Path, subject: &str) -> Value {
    let document = explain_json(directory, &[subject]);
    let resources = document["resources"].as_array().unwrap();
    assert_eq!(resources.len(), 1, "{subject}: {resources:#?}");
    resources[0].clone()
}

/// Returns `STACK/ADDRESS` for each explained resource.
fn resource_names(document: &Value) -> Vec<String> {
    let name = |it: &Value| {
        let word = |key: &str| it[key].as_str().unwrap().to_owned();
        format!("{}/{}", word("stack"), word("address"))
    };
    document["resources"]
        .as_array()
        .unwrap()
        .iter()
        .map(name)
        .collect()
}

/// Returns the step that decided the identity, as `RULE: ID`, or as `RULE: REASON` if there is no
/// identity. Asserts that it is the last step, and that no earlier one decided.
#[track_caller]
fn deciding_step(resource: &Value) -> String {
    let steps = resource["recorded"]["steps"].as_array().unwrap();
    let (last, passed) = steps.split_last().unwrap();
    assert_eq!(last["outcome"], "decided");
    assert!(passed.iter().all(|it| it["outcome"] == "passed"));
    let output = match &last["no_identity"] {
        Value::Null => last["cloud_identity_id"].as_str().unwrap(),
        reason => reason["reason"].as_str().unwrap(),
    };
    format!("{}: {output}", last["rule"].as_str().unwrap())
}

/// Builds a state file from pairs of an address and its attributes, and plants [`SECRET`] in each
/// resource. The keys `@provider`, `@deposed` and `@sensitive` aren't attributes: they set the
/// provider's source address, the deposed key and `sensitive_attributes`.
fn state_file(rows: &[(&str, Value)]) -> String {
    let resources = rows.iter().map(|(address, attributes)| {
        let address = Address::parse(address).unwrap();
        let mut attributes = attributes.as_object().unwrap().clone();
        let mut taken = |key: &str| attributes.remove(key).unwrap_or(Value::Null);
        let [provider, deposed, sensitive] =
            ["@provider", "@deposed", "@sensitive"].map(&mut taken);
        let provider = provider
            .as_str()
            .unwrap_or("registry.terraform.io/hashicorp/aws");
        for tags in ["tags", "tags_all"] {
            if let Some(Value::Object(tags)) = attributes.get_mut(tags) {
                tags.insert("Secret".into(), json!(SECRET));
            }
        }
        attributes.insert("password".into(), json!(SECRET));
        attributes.insert("timeouts".into(), Value::Null);
        let mut instance = json!({ "attributes": attributes });
        match &address.key {
            Some(InstanceKey::Index(index)) => instance["index_key"] = json!(index),
            Some(InstanceKey::Name(name)) => instance["index_key"] = json!(**name),
            None => {}
        }
        if !deposed.is_null() {
            instance["deposed"] = deposed;
        }
        if !sensitive.is_null() {
            instance["sensitive_attributes"] = sensitive;
        }
        json!({
            "module": address.module.to_string(),
            "mode": address.mode.as_str(),
            "type": &*address.resource_type,
            "name": &*address.name,
            "provider": format!("provider[{provider:?}]"),
            "instances": [instance],
        })
    });
    let resources: Vec<_> = resources.collect();
    let lineage = format!("{:?}", rows.first().map(|it| it.0));
    json!({ "version": 4, "serial": 7, "lineage": lineage, "resources": resources }).to_string()
}

/// Runs `explain` in the root of this project's own repository.
fn explain_in_repository(arguments: &[&str]) -> String {
    explain_text(Path::new(env!("CARGO_MANIFEST_DIR")), arguments)
}

// ------------------------------------------------------------------------------------------------
// The steps and the identity

fn analyze_workspace(root: &Path) -> Snapshot {
    gantrycd_analysis::analyze(&mut Workspace::open(
        root,
        Arc::new(IdentityRegistry::built_in()),
    ))
}

/// Asserts that each explanation arrives at the same identity as the analysis that `check` uses,
/// both in the state and after the next apply. The results are compared by their `Debug` output.
/// Returns the number of resource instances whose steps were checked.
fn assert_explanations_match_analysis(snapshot: &Snapshot) -> usize {
    let mut checked_instances = 0;
    for stack in snapshot.stacks.plan_all() {
        // A row is one resource instance.
        for (row, analyzed) in stack.rows.unpack_all().iter_enumerated() {
            let at = RowRef {
                stack: stack.id,
                row,
            };
            let explained = snapshot.planned_outcome(at);
            let describe = |it: &IdentityAfter| format!("{it:?}");
            let name = format!("{} of {}", snapshot.address(at), stack.name);
            assert_eq!(
                describe(&explained.change.identity_after),
                describe(&analyzed.change.identity_after),
                "{name}"
            );
            // Only an instance that is already in the state has a trace of the rules' steps.
            let Some(trace) = snapshot.trace(at) else {
                continue;
            };
            checked_instances += 1;
            // For a data source, the steps lead to the identity that it looks up. For a resource,
            // they lead to its own, which is called its claim.
            let expected = match (snapshot.address(at).mode, analyzed.lookup.as_deref()) {
                (Mode::Data, Some(looked_up)) => Ok(looked_up),
                _ => analyzed.claim.as_ref().unwrap().as_ref(),
            };
            assert_eq!(
                format!("{:?}", trace.result),
                format!("{expected:?}"),
                "{name}"
            );
            let last = trace.steps.last().unwrap();
            assert_eq!(
                format!("{:?}", last.result),
                format!("{:?}", Some(trace.result))
            );
        }
    }
    checked_instances
}

#[test]
fn explain_derives_the_same_identities_as_check_in_every_sample_workspace() {
    let cases = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/cases");
    let mut instances = 0;
    for kind in ["small", "real"] {
        for case in std::fs::read_dir(cases.join(kind)).unwrap() {
            instances +=
                assert_explanations_match_analysis(&analyze_workspace(&case.unwrap().path()));
        }
    }
    instances += assert_explanations_match_analysis(&analyze_workspace(
        &gantrycd_support::example::original(),
    ));
    // Guard against passing because the cases were not found.
    assert!(instances > 400, "only {instances} instances were checked");
}

#[test]
fn explain_derives_the_same_identities_as_check_for_each_identity_rule_and_planned_change() {
    for workspace in [one_resource_per_rule(), pending_changes(), shared_module()] {
        assert!(assert_explanations_match_analysis(&analyze_workspace(workspace.root())) > 0);
    }
}

// ------------------------------------------------------------------------------------------------
// The example

/// After an intended change, `GANTRYCD_REGENERATE=1 cargo test --test it cli::` updates
/// `tests/example.explain.txt`.
#[test]
fn text_output_for_the_example_matches_the_snapshot() {
    let mut output = String::new();
    for subject in [
        "aws_sqs_queue.orders",
        "arn:aws:s3:::example-shop-uploads-eu-west-1",
        "emulators/alice/aws_kms_alias.app",
        // A resource with an ignore comment, and a data source, both selected by position.
        "live/legacy/main.tf:22",
        "live/web/data.tf:2:3",
    ] {
        output += &format!("$ gantrycd-ls explain {subject}\n\n");
        output += &explain_in_repository(&[subject, "tests/example"]);
        output += "\n";
    }
    // The state's timestamp depends on when the repository was cloned, so it is cut off.
    let lines = output.lines().map(|it| match it.split_once(", cached ") {
        Some((before, _)) => before,
        None => it,
    });
    let output = lines.collect::<Vec<_>>().join("\n") + "\n";
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/example.explain.txt");
    if std::env::var_os("GANTRYCD_REGENERATE").is_some() {
        std::fs::write(&path, &output).unwrap();
    }
    let expected = std::fs::read_to_string(path).unwrap();
    for (output, expected) in output.lines().zip(expected.lines()) {
        assert_eq!(output, expected);
    }
    assert_eq!(output.len(), expected.len());
    // The text wraps at 96 columns, except that an ARN is never split.
    let longest = output
        .lines()
        .filter(|it| !it.contains("arn:"))
        .map(|it| it.chars().count());
    assert!(longest.max() <= Some(96));
}

#[test]
fn json_output_contains_the_identity_rules_tried_and_related_findings_and_resources() {
    // This is `tests/example`, in which three stacks have a queue with this address.
    let root = gantrycd_support::example::original();
    let queues = explain_json(&root, &["aws_sqs_queue.orders"]);
    assert_eq!(
        (&queues["version"], &queues["asked"]),
        (&json!(1), &json!("address"))
    );
    assert_eq!(
        resource_names(&queues),
        [
            "emulators/alice/aws_sqs_queue.orders",
            "emulators/bob/aws_sqs_queue.orders",
            "live/orders/aws_sqs_queue.orders"
        ]
    );
    // Bob's provider sets the realm `localstack/bob` in `default_tags`, and `/` is invalid there.
    let bob = &queues["resources"][1];
    assert_eq!(deciding_step(bob), "realm: malformed-realm");
    assert_eq!(
        bob["no_identity"]["detail"],
        "it contains the character `/`"
    );
    // These rules come after `realm`, so they never ran.
    let not_reached = json!([
        "declared-id",
        "terraform-identity",
        "foreign-arn",
        "other-catalog",
        "arn-attribute",
        "queue-url",
        "arn"
    ]);
    assert_eq!(bob["recorded"]["not_reached"], not_reached);
    // The step at index 4 is the `realm` rule, which consults `tags` and then `tags_all`.
    let consulted = &bob["recorded"]["steps"][4]["consulted"];
    assert_eq!(consulted[0]["absent"], "absent or null");
    // `counts` marks the value that takes effect.
    let from_default_tags = json!({
        "section": "tags_all",
        "key": REALM_TAG,
        "value": "localstack/bob",
        "absent": null,
        "counts": true,
        "source": null,
    });
    assert_eq!(consulted[1], from_default_tags);
    assert_eq!(bob["findings"][0]["code"], "malformed-realm");
    assert_eq!(bob["findings"][0]["path"], "emulators/bob/providers.tf");
    assert_eq!(bob["source"]["path"], "emulators/bob/main.tf");
    let state = &bob["state"];
    assert_eq!(
        (&state["path"], &state["serial"]),
        (&json!("emulators/bob/terraform.tfstate"), &json!(6))
    );
    assert!(state["modified"].as_u64().is_some());
    // A stack can be selected with `--stack` or with a prefix on the address.
    let by_option = explain_json(&root, &["aws_sqs_queue.orders", "--stack", "live/orders"]);
    assert_eq!(
        resource_names(&by_option),
        ["live/orders/aws_sqs_queue.orders"]
    );
    let by_prefix = explain_json(&root, &["live/orders/aws_sqs_queue.orders"]);
    assert_eq!(by_option["resources"], by_prefix["resources"]);

    // A data source and the resource that it reads refer to each other.
    let reader = explain_one(&root, "data.aws_acm_certificate.wildcard");
    let owner = json!([{ "stack": "live/account", "address": "aws_acm_certificate.wildcard" }]);
    assert_eq!(reader["owned_by"], owner);
    assert_eq!(reader["no_identity"]["reason"], "data-source");
    // The step at index 11 is the `arn` rule.
    assert_eq!(
        reader["looks_up"]["cloud_identity_id"],
        reader["recorded"]["steps"][11]["cloud_identity_id"]
    );
    let owner = explain_one(&root, "aws_acm_certificate.wildcard");
    let reader = json!([{ "stack": "live/web", "address": "data.aws_acm_certificate.wildcard" }]);
    assert_eq!(owner["read_by"], reader);
}

// ------------------------------------------------------------------------------------------------
// The rule that decides

/// Creates a stack with one resource for each rule that can decide an identity. By default the
/// identity is the ARN, but a tag can override it, and a tag or a comment can opt the resource out.
fn one_resource_per_rule() -> Example {
    let example = Example::empty();
    example.write("gantrycd.hcl", "");
    let role = "arn:aws:iam::111122223333:role/r";
    // `tags` holds the resource's own tags, and `tags_all` also includes the provider's defaults.
    let tagged =
        |tags: Value, tags_all: Value| json!({ "arn": role, "tags": tags, "tags_all": tags_all });
    let path_to_id_tag = |attribute: &str| {
        json!([
            { "type": "get_attr", "value": attribute },
            { "type": "index", "value": { "value": ID_TAG, "type": "string" } },
        ])
    };
    // An ID tag that the state marks as sensitive.
    let mut hidden = tagged(json!({ ID_TAG: SECRET }), json!({ ID_TAG: SECRET }));
    hidden["@sensitive"] = json!([path_to_id_tag("tags"), path_to_id_tag("tags_all")]);
    // A provider from another registry, for which there are no identity rules.
    let mut unsupported = tagged(json!({ ID_TAG: "x" }), json!({ ID_TAG: "x" }));
    unsupported["@provider"] = json!("registry.example.com/hashicorp/aws");
    let mut deposed = tagged(json!({}), json!({}));
    deposed["@deposed"] = json!("abcd1234");
    let database = "arn:aws:glue:eu-west-1:111122223333:database/d";
    example.write(
        "a/terraform.tfstate",
        state_file(&[
            (
                "aws_iam_role.declared",
                tagged(
                    json!({ ID_TAG: "r/1" }),
                    json!({ ID_TAG: "r/1", REALM_TAG: "blue" }),
                ),
            ),
            (
                "aws_iam_role.by_tag",
                tagged(json!({ ID_TAG: "null" }), json!({ ID_TAG: "null" })),
            ),
            // An empty ID in the default tags opts out too.
            (
                "aws_iam_role.by_default",
                tagged(json!(null), json!({ ID_TAG: "" })),
            ),
            ("aws_iam_role.by_comment", tagged(json!({}), json!({}))),
            // An ID in the default tags would be the same for every resource.
            (
                "aws_iam_role.default_id",
                tagged(json!({}), json!({ ID_TAG: "all" })),
            ),
            (
                "aws_iam_role.bad_realm",
                tagged(json!({ REALM_TAG: "" }), json!({ REALM_TAG: "" })),
            ),
            ("aws_iam_role.hidden", hidden),
            (
                "aws_iam_role.discovered",
                tagged(json!({}), json!({ REALM_TAG: "blue" })),
            ),
            ("aws_iam_role.deposed", deposed),
            ("aws_iam_role.mirror", unsupported),
            (
                "aws_kms_alias.untaggable",
                json!({ "arn": "arn:aws:kms:eu-west-1:111122223333:alias/k" }),
            ),
            // This type's `arn` is that of the target, not its own.
            (
                "aws_cloudwatch_event_target.foreign",
                json!({ "arn": role }),
            ),
            // The catalog belongs to a different account than the one in the ARN.
            (
                "aws_glue_catalog_database.elsewhere",
                json!({ "arn": database, "catalog_id": "444455556666" }),
            ),
            // An AWS-managed policy, whose ARN names no account.
            (
                "aws_iam_policy.published",
                json!({ "arn": "arn:aws:iam::aws:policy/ReadOnlyAccess" }),
            ),
            ("aws_iam_policy.without", json!({ "arn": "" })),
            (
                "data.aws_iam_role.read",
                json!({ "arn": role, "tags": { REALM_TAG: "green" } }),
            ),
        ]),
    );
    example.write(
        "a/main.tf",
        indoc! {r#"
            provider "aws" {
              default_tags {
                tags = { "gantrycd:resource-identity-realm" = "blue" }
              }
            }

            # team a
            # gantrycd:resource-identity: ignore=true
            resource "aws_iam_role" "by_comment" {}

            resource "aws_kms_alias" "untaggable" {}

            data "aws_iam_role" "read" {}
        "#},
    );
    example
}

#[test]
fn every_explanation_names_the_rule_that_decided_the_identity() {
    let example = one_resource_per_rule();
    let role = "arn:aws:iam::111122223333:role/r";
    for (address, expected) in [
        // Each case is a resource, and its deciding step as `RULE: ID` or `RULE: REASON FOR NO ID`.
        ("aws_iam_role.declared", "declared-id: r/1"),
        ("aws_iam_role.by_tag", "opt-out-tag: opted-out-by-tag"),
        ("aws_iam_role.by_default", "opt-out-tag: opted-out-by-tag"),
        ("aws_iam_role.by_comment", "comment: opted-out-by-comment"),
        (
            "aws_iam_role.default_id",
            "default-tags-id: identity-in-default-tags",
        ),
        ("aws_iam_role.bad_realm", "realm: malformed-realm"),
        ("aws_iam_role.hidden", "declared-id: (sensitive value)"),
        ("aws_iam_role.discovered", &format!("arn: {role}")),
        ("aws_iam_role.deposed", &format!("arn: {role}")),
        ("aws_iam_role.mirror", "provider: unsupported-provider"),
        (
            "aws_kms_alias.untaggable",
            "arn: arn:aws:kms:eu-west-1:111122223333:alias/k",
        ),
        (
            "aws_cloudwatch_event_target.foreign",
            "foreign-arn: foreign-arn",
        ),
        (
            "aws_glue_catalog_database.elsewhere",
            "other-catalog: other-catalog",
        ),
        ("aws_iam_policy.published", "arn: unanchored-arn"),
        ("aws_iam_policy.without", "arn: no-arn"),
        ("data.aws_iam_role.read", &format!("arn: {role}")),
    ] {
        assert_eq!(
            deciding_step(&explain_one(example.root(), address)),
            expected,
            "{address}"
        );
    }
}

#[test]
fn text_output_shows_why_a_resource_has_its_identity_or_has_none() {
    let example = one_resource_per_rule();
    // The state contains a secret, and every run of `explain` asserts that it isn't printed.
    assert!(example.read("a/terraform.tfstate").contains(SECRET));
    for (address, lines) in [
        (
            "aws_iam_role.declared",
            &[
                "  identity   r/1",
                "  realm      blue",
                "    decided by     declared-id",
                r#"    tags           gantrycd:resource-identity = "r/1""#,
            ][..],
        ),
        (
            "aws_iam_role.by_comment",
            &[
                "  identity   none: an ignore comment opts this resource out",
                "  declared   a/main.tf:9:1",
                "    decided by     comment",
            ],
        ),
        (
            "aws_iam_role.hidden",
            &[
                "  identity   (sensitive value)",
                r#"    tags           gantrycd:resource-identity = "(sensitive value)""#,
            ],
        ),
        (
            "aws_iam_role.deposed",
            &["`aws_iam_role.deposed` in stack `a` (deposed abcd1234)"],
        ),
        (
            "aws_kms_alias.untaggable",
            &[
                "  realm      none",
                "                   the realm blue at a/main.tf:3:52 doesn't apply to this \
                 resource",
                "    after apply    unchanged: its type has no `tags_all` attribute, so tags \
                 never reach the",
                "                   state",
                "    information[declaration-does-not-reach] a/main.tf:11:1",
            ],
        ),
        (
            "aws_cloudwatch_event_target.foreign",
            &["    decided by     foreign-arn"],
        ),
        (
            "aws_glue_catalog_database.elsewhere",
            &["    catalog_id     444455556666"],
        ),
        (
            "aws_iam_role.mirror",
            &[
                "  provider   registry.example.com/hashicorp/aws",
                "    decided by     provider",
            ],
        ),
        (
            "data.aws_iam_role.read",
            &[
                "  reads      arn:aws:iam::111122223333:role/r",
                "  realm      green",
                "    after apply    unknown: every plan reads the data source again",
                "    no stack in this workspace manages it",
                "    same ID in another realm",
                "      `aws_iam_role.discovered` in stack `a` manages it in realm blue",
                "      `aws_iam_role.deposed` in stack `a` manages it without a realm",
            ],
        ),
    ] {
        expect_lines(&explain_text(example.root(), &[address]), lines);
    }
}

// ------------------------------------------------------------------------------------------------
// The next apply

/// Creates stack `net`, in which the next apply treats each resource differently, and stack `old`,
/// which looks up its main VPC and manages the bucket that it imports.
fn pending_changes() -> Example {
    let example = Example::empty();
    example.write("gantrycd.hcl", "");
    let vpc = |id: &str| format!("arn:aws:ec2:eu-west-1:111122223333:vpc/{id}");
    let untagged = |arn: &str| json!({ "arn": arn, "tags": null, "tags_all": {} });
    example.write(
        "net/terraform.tfstate",
        state_file(&[
            ("aws_vpc.main", untagged(&vpc("main"))),
            ("aws_vpc.old", untagged(&vpc("old"))),
            ("aws_vpc.gone", untagged(&vpc("gone"))),
            (r#"aws_vpc.each["a"]"#, untagged(&vpc("a"))),
            (r#"aws_vpc.each["b"]"#, untagged(&vpc("b"))),
            ("aws_vpc.unknown", untagged(&vpc("unknown"))),
            ("aws_vpc.frozen", untagged(&vpc("frozen"))),
        ]),
    );
    example.write(
        "net/main.tf",
        indoc! {r#"
            variable "team" {}

            locals {
              tags = { "gantrycd:resource-identity" = "net/main" }
            }

            resource "aws_vpc" "main" {
              tags = local.tags
            }

            resource "aws_vpc" "new" {}

            moved {
              from = aws_vpc.old
              to   = aws_vpc.new
            }

            removed {
              from = aws_vpc.gone
              lifecycle {
                destroy = false
              }
            }

            resource "aws_vpc" "each" {
              for_each = toset(["a"])
              tags     = { "gantrycd:resource-identity-realm" = each.key }
            }

            resource "aws_vpc" "unknown" {
              tags = { "gantrycd:resource-identity-realm" = var.team, Name = aws_vpc.new.id }
            }

            resource "aws_vpc" "frozen" {
              tags = { "gantrycd:resource-identity-realm" = "ice" }
              lifecycle {
                ignore_changes = [tags]
              }
            }

            resource "aws_s3_bucket" "imported" {
              tags = { "gantrycd:resource-identity-realm" = "blue" }
            }

            import {
              to = aws_s3_bucket.imported
              id = "arn:aws:s3:::imported"
            }

            resource "aws_ecs_service" "never_applied" {}
        "#},
    );
    let blue = json!({ REALM_TAG: "blue" });
    let bucket = json!({ "arn": "arn:aws:s3:::imported", "tags": blue, "tags_all": blue });
    example.write(
        "old/terraform.tfstate",
        state_file(&[
            ("aws_s3_bucket.b", bucket),
            (
                "data.aws_vpc.main",
                json!({ "arn": vpc("main"), "tags": {} }),
            ),
        ]),
    );
    example
}

#[test]
fn explanation_predicts_the_identity_after_the_next_apply() {
    let example = pending_changes();
    let planned = |address: &str| explain_one(example.root(), address)["planned"].clone();
    // Formats a prediction as `OUTCOME WHY ID`: whether the identity is `changed`, the `same` or
    // `gone`, the code for the reason, and the new ID, which is empty unless it changed.
    let outcome = |it: &Value| {
        let word = |key: &str| it[key].as_str().unwrap_or_default().to_owned();
        let (outcome, why, id) = (word("outcome"), word("why"), word("cloud_identity_id"));
        format!("{outcome} {why} {id}")
    };
    let main = planned("aws_vpc.main");
    assert_eq!(outcome(&main), "changed configured net/main");
    let last = main["steps"].as_array().unwrap().last().unwrap();
    assert_eq!(
        (&last["rule"], &last["cloud_identity_id"]),
        (&json!("declared-id"), &json!("net/main"))
    );
    for (address, expected) in [
        ("aws_vpc.gone", "gone removed "),
        // `for_each` no longer includes this key.
        (r#"aws_vpc.each["b"]"#, "gone counted-out "),
        // `var.team` has no value.
        ("aws_vpc.unknown", "same not-known "),
        ("aws_vpc.frozen", "same ignores-changes "),
        (
            "aws_s3_bucket.imported",
            "changed imported arn:aws:s3:::imported",
        ),
        // Stack `old` only has a state.
        ("data.aws_vpc.main", "same no-configuration "),
    ] {
        assert_eq!(outcome(&planned(address)), expected, "{address}");
    }
    // This resource isn't in the state and has no ID to predict, so only its tags are shown.
    let never = explain_one(example.root(), "aws_ecs_service.never_applied");
    assert_eq!(
        (&never["planned"], &never["is_recorded"]),
        (&json!(null), &json!(false))
    );
    assert_eq!(never["configured"]["tags"][0]["says"], "absent");
}

#[test]
fn a_resource_in_a_moved_block_is_found_by_its_old_and_new_address() {
    let example = pending_changes();
    let code = example.read("net/main.tf");
    let line_index = |text: &str| code.lines().position(|it| it.contains(text)).unwrap();
    let new_block = line_index(r#"resource "aws_vpc" "new""#);
    for address in ["aws_vpc.old", "aws_vpc.new"] {
        let row = explain_one(example.root(), address);
        assert_eq!(
            (&row["address"], &row["planned"]["moved_to"]),
            (&json!("aws_vpc.old"), &json!("aws_vpc.new"))
        );
        assert_eq!(row["source"]["range"]["start"]["line"], new_block);
    }
    let in_moved_block = format!("net/main.tf:{}", line_index("from = aws_vpc.old") + 1);
    let by_line = explain_json(example.root(), &[&in_moved_block]);
    assert_eq!(resource_names(&by_line), ["net/aws_vpc.old"]);
}

#[test]
fn the_explanation_shows_tags_and_where_they_come_from() {
    let example = pending_changes();
    for (address, lines) in [
        (
            "aws_vpc.main",
            &[
                r#"    tags           gantrycd:resource-identity = "net/main"   <- takes effect"#,
                "                   set at net/main.tf:4:44",
                "    after apply    net/main: based on the tags in its configuration",
                "    read by",
                "      `data.aws_vpc.main` in stack `old`",
            ][..],
        ),
        (
            "aws_vpc.unknown",
            &[
                "    tags           gantrycd:resource-identity-realm is unknown",
                "                   var.team has no default and isn't set in a `.tfvars` file or \
                 `gantrycd.hcl`",
                "    after apply    probably unchanged: its configured tags are unknown until the \
                 apply, so the",
            ],
        ),
        (
            "aws_vpc.frozen",
            &[
                "    ignore_changes may apply to its tags (net/main.tf:37:22)",
                "    after apply    unchanged: `ignore_changes` keeps the tags that are in the \
                 state",
            ],
        ),
        (
            "aws_s3_bucket.imported",
            &[
                "  identity   arn:aws:s3:::imported in realm blue (predicted)",
                "  state      net/terraform.tfstate doesn't contain this resource",
                "    after apply    arn:aws:s3:::imported in realm blue: an `import` block \
                 specifies its ID",
                "    after the next apply: also managed by",
                "      `aws_s3_bucket.b` in stack `old`",
            ],
        ),
        (
            "aws_vpc.gone",
            &[
                "  declared   only in the `removed` block at net/main.tf:18:1",
                "    after apply    not in the state: a `removed` block targets it",
            ],
        ),
    ] {
        expect_lines(&explain_text(example.root(), &[address]), lines);
        // Only gantrycd's tags are explained, so the value of the `Name` tag never appears.
        let another_tag = "aws_vpc.new.id";
        assert!(!explain_text(example.root(), &[address]).contains(another_tag));
    }
}

// ------------------------------------------------------------------------------------------------
// Subjects that match several instances

/// Creates three stacks that call the module `m`: `a` twice, `b` once, and `c`, which has no state.
/// Stack `a` also has a queue with twelve instances.
fn shared_module() -> Example {
    let example = Example::empty();
    example.write("gantrycd.hcl", "");
    example.write(
        "m/main.tf",
        indoc! {r#"
            variable "realm" {}

            resource "aws_s3_bucket" "b" {
              tags = { "gantrycd:resource-identity-realm" = var.realm }
            }
        "#},
    );
    example.write(
        "a/main.tf",
        indoc! {r#"
            module "m" {
              source   = "../m"
              for_each = toset(["x", "y"])
              realm    = each.key
            }

            resource "aws_sqs_queue" "q" {
              count = 12
            }
        "#},
    );
    let bucket =
        |name: &str| json!({ "arn": format!("arn:aws:s3:::{name}"), "tags": {}, "tags_all": {} });
    let addresses: Vec<_> = (0..12).map(|it| format!("aws_sqs_queue.q[{it}]")).collect();
    let mut rows = vec![
        (r#"module.m["x"].aws_s3_bucket.b"#, bucket("x")),
        (r#"module.m["y"].aws_s3_bucket.b"#, bucket("y")),
    ];
    rows.extend(addresses.iter().map(|it| {
        (
            &**it,
            json!({ "arn": "arn:aws:sqs:eu-west-1:111122223333:q" }),
        )
    }));
    example.write("a/terraform.tfstate", state_file(&rows));
    example.write(
        "b/main.tf",
        indoc! {r#"
            provider "aws" {}

            module "m" {
              source = "../m"
              realm  = "z"
            }
        "#},
    );
    example.write(
        "b/terraform.tfstate",
        state_file(&[("module.m.aws_s3_bucket.b", bucket("z"))]),
    );
    example.write(
        "c/main.tf",
        indoc! {r#"
            provider "aws" {}

            module "m" {
              source = "../m"
              realm  = "c"
            }
        "#},
    );
    example
}

#[test]
fn an_address_without_an_instance_key_explains_all_instances_of_the_resource() {
    let example = shared_module();
    let all = explain_json(example.root(), &["aws_sqs_queue.q"]);
    // Only the first ten instances are shown.
    assert_eq!((resource_names(&all).len(), &all["more"]), (10, &json!(2)));
    let output = explain_text(example.root(), &["aws_sqs_queue.q"]);
    assert!(
        output.contains("\n  and 2 more: narrow the search with an instance key or `--stack`\n"),
        "{output}"
    );
    let last = explain_json(example.root(), &["aws_sqs_queue.q[11]"]);
    assert_eq!(resource_names(&last), ["a/aws_sqs_queue.q[11]"]);
    let modules = explain_json(example.root(), &["module.m.aws_s3_bucket.b"]);
    let expected = [
        r#"a/module.m["x"].aws_s3_bucket.b"#,
        r#"a/module.m["y"].aws_s3_bucket.b"#,
        "b/module.m.aws_s3_bucket.b",
        // This one isn't in any state yet.
        "c/module.m.aws_s3_bucket.b",
    ];
    assert_eq!(resource_names(&modules), expected);
    assert_eq!(modules["resources"][3]["is_recorded"], false);
}

#[test]
fn a_line_in_a_module_explains_its_resources_in_every_stack() {
    let example = shared_module();
    let all = [
        r#"a/module.m["x"].aws_s3_bucket.b"#,
        r#"a/module.m["y"].aws_s3_bucket.b"#,
        "b/module.m.aws_s3_bucket.b",
        "c/module.m.aws_s3_bucket.b",
    ];
    // The bucket's block spans lines 3 to 5 of `m/main.tf`.
    let absolute = format!("{}:3:1", example.path("m/main.tf").display());
    for line in ["m/main.tf:4", "m/main.tf:5:1", &absolute] {
        assert_eq!(
            resource_names(&explain_json(example.root(), &[line])),
            all,
            "{line}"
        );
    }
    // The path may be relative to the current directory or to the workspace root.
    for line in ["main.tf:3", "../m/main.tf:3", "m/main.tf:3"] {
        assert_eq!(
            resource_names(&explain_json(&example.path("m"), &[line])),
            all,
            "{line}"
        );
    }
    let of_stack = explain_json(example.root(), &["m/main.tf:3", "--stack", "b"]);
    assert_eq!(resource_names(&of_stack), all[2..3]);
    // A line in a module call selects the resources in that module.
    let called = explain_json(example.root(), &["a/main.tf:2"]);
    assert_eq!(resource_names(&called), all[..2]);
    // The realm tag's value comes through `var.realm`, and then through the call in `a/main.tf`.
    let realm_tag = &called["resources"][0]["configured"]["tags"][1];
    let references: Vec<_> = realm_tag["through"].as_array().unwrap().iter().collect();
    assert_eq!(references[0]["reference"], "var.realm");
    assert_eq!(
        (&realm_tag["value"], &references[1]["path"]),
        (&json!("x"), &json!("a/main.tf"))
    );
}

#[test]
fn explaining_a_cloud_id_lists_the_resources_that_manage_or_read_it() {
    let example = pending_changes();
    // Returns each resource as `STACK/ADDRESS RELATION`. The relation is `claims` if the resource
    // manages the object now, `will-claim` if it does after the next apply, and `reads` for a data
    // source.
    let relations = |subject: &str| {
        let found = explain_json(example.root(), &[subject]);
        assert_eq!(found["asked"], "identity");
        let resources = found["resources"].as_array().unwrap();
        let relations = resources
            .iter()
            .map(|it| it["relation"].as_str().unwrap().to_owned());
        resource_names(&found)
            .into_iter()
            .zip(relations)
            .map(|(name, relation)| format!("{name} {relation}"))
            .collect::<Vec<_>>()
    };
    let imported = [
        "old/aws_s3_bucket.b claims",
        "net/aws_s3_bucket.imported will-claim",
    ];
    assert_eq!(relations("arn:aws:s3:::imported"), imported);
    assert_eq!(relations("arn:aws:s3:::imported in realm blue"), imported);
    assert_eq!(relations("net/main"), ["net/aws_vpc.main will-claim"]);
    let main = ["net/aws_vpc.main claims", "old/data.aws_vpc.main reads"];
    assert_eq!(
        relations("arn:aws:ec2:eu-west-1:111122223333:vpc/main"),
        main
    );
    let roles = one_resource_per_rule();
    let found = explain_json(roles.root(), &["arn:aws:iam::111122223333:role/r"]);
    // `records` means that a resource has this ARN in its state, but not as its identity.
    let resources = found["resources"].as_array().unwrap();
    assert!(
        resources.iter().any(|it| it["relation"] == "records"),
        "expected a resource with this ARN but another identity"
    );
    let output = explain_text(roles.root(), &["arn:aws:iam::111122223333:role/r"]);
    let lines = "\n  `aws_iam_role.declared` in stack `a`\n      has this ARN in its \
                 state: r/1 in realm blue\n";
    assert!(output.contains(lines), "{output}");
}

// ------------------------------------------------------------------------------------------------
// Missing or unusual input

#[test]
#[ignore = "slow"]
fn explaining_an_unknown_address_id_or_line_fails_with_a_reason_or_suggestion() {
    let example = shared_module();
    for (subject, expected) in [
        (
            "aws_s3_bucket.b",
            r#"`aws_s3_bucket.b` was not found; did you mean `module.m["x"].aws_s3_bucket.b`?"#,
        ),
        (
            "aws_sqs_queue.p",
            "`aws_sqs_queue.p` was not found; did you mean `aws_sqs_queue.q`?",
        ),
        (
            "a/aws_sqs_queue.qq",
            "`a/aws_sqs_queue.qq` was not found; did you mean `a/aws_sqs_queue.q`?",
        ),
        (
            "module.m[x].aws_s3_bucket.b",
            "`module.m[x].aws_s3_bucket.b` was not found; did you mean \
             `module.m[\"x\"].aws_s3_bucket.b`?",
        ),
        (
            "arn:aws:s3:::w",
            "`arn:aws:s3:::w` was not found; did you mean `arn:aws:s3:::x`?",
        ),
        (
            "something else entirely, of no use",
            "`something else entirely, of no use` was not found",
        ),
        (r"C:\x.tf:3", r"C:\x.tf is not in this workspace"),
        ("m/nothing.tf:3:1", "m/nothing.tf is not in this workspace"),
        (
            "m/main.tf:1",
            "m/main.tf:1 is in a `variable` block; only resources can be explained",
        ),
        ("m/main.tf:2", "there is no block at m/main.tf:2"),
        ("m/main.tf:99", "m/main.tf ends at line 6"),
        ("m/main.tf:0", "line and column numbers start at 1"),
        ("m/main.tf:3:0", "line and column numbers start at 1"),
    ] {
        let found = run_explain(example.root(), &[subject]);
        assert_eq!(found.code, Some(1), "{found:?}");
        let line = format!("{expected}\n");
        assert_eq!(
            (found.out.as_str(), found.err.as_str()),
            ("", line.as_str())
        );
        let found = run_explain(example.root(), &[subject, "--format", "json"]);
        assert_eq!(found.code, Some(1));
        let document: Value = serde_json::from_str(&found.out).unwrap();
        assert_eq!(
            (&document["resources"], &document["not_found"]),
            (&json!([]), &json!(expected))
        );
    }
    let found = run_explain(example.root(), &["aws_sqs_queue.q", "--stack", "aa"]);
    assert_eq!(found.code, Some(1));
    assert_eq!(
        found.err,
        "there is no stack named `aa`; did you mean `a`?\n"
    );
}

#[test]
fn invalid_arguments_are_errors() {
    let example = shared_module();
    let gone = run_explain(example.root(), &["aws_sqs_queue.q", "no/such/place"]);
    assert_eq!((gone.code, gone.out.as_str()), (Some(2), ""));
    assert_eq!(gone.err, "error: the path `no/such/place` doesn't exist\n");
    assert_eq!(run_explain(example.root(), &[]).code, Some(2), "no subject");
}

#[test]
fn resources_without_a_state_are_explained_from_configuration() {
    let example = Example::empty();
    example.write(
        "a/main.tf",
        indoc! {r#"
            terraform {
              backend "s3" {}
            }

            variable "tags" {}

            provider "aws" {
              alias = "x"
              default_tags {
                tags = var.tags
              }
            }

            resource "aws_sqs_queue" "missing_provider" {
              provider = aws.nowhere
            }

            resource "aws_sqs_queue" "x" {
              provider = aws.x
            }

            # gantrycd:resource-identity: ignore=true
            resource "aws_sqs_queue" "ignored" {}

            resource "oracle_x" "x" {}
        "#},
    );
    let not_known = "    default_tags   gantrycd:resource-identity-realm is unknown";
    for (address, lines) in [
        (
            "aws_sqs_queue.missing_provider",
            &[
                "  identity   Incomplete ID arn:aws:sqs:<region>:<account>:<name>",
                "  state      this stack has no state",
                not_known,
                "    after apply    unknown",
            ][..],
        ),
        (
            "aws_sqs_queue.x",
            &[
                not_known,
                "                   var.tags has no default and isn't set in a `.tfvars` file or \
                 `gantrycd.hcl`",
            ],
        ),
        (
            "aws_sqs_queue.ignored",
            &["  identity   none: an ignore comment opts this resource out"],
        ),
        (
            "oracle_x.x",
            &["  identity   none: gantrycd has no identity rules for this provider"],
        ),
    ] {
        expect_lines(&explain_text(example.root(), &[address]), lines);
    }
}

#[test]
fn an_unreadable_state_is_reported() {
    let example = shared_module();
    example.write("b/terraform.tfstate", r#"{ "version": 4,"#);
    let output = run_explain(example.root(), &["b/module.m.aws_s3_bucket.b"]);
    let problem = "the file is truncated, so its JSON is incomplete";
    assert_eq!(output.code, Some(0));
    assert_eq!(
        output.err,
        format!("warning: b/terraform.tfstate: {problem}\n")
    );
    let line = format!("  state      b/terraform.tfstate can't be read: {problem}");
    expect_lines(&output.out, &[&line]);
}

#[test]
fn state_values_cannot_send_escape_codes_to_the_terminal() {
    let example = Example::empty();
    let id = "x\u{1b}[31mred\nline";
    let tags = json!({ ID_TAG: id });
    example.write(
        "terraform.tfstate",
        state_file(&[(
            "aws_vpc.v",
            json!({ "arn": "a\u{7}", "tags": tags, "tags_all": tags }),
        )]),
    );
    let output = explain_text(example.root(), &["aws_vpc.v"]);
    assert!(
        output.contains(r"  identity   x\u{1b}[31mred\nline"),
        "{output}"
    );
    let output = explain_text(example.root(), &[id]);
    assert!(output.contains("`aws_vpc.v` in the root stack"), "{output}");
}

#[cfg(unix)]
#[test]
fn directory_names_cannot_send_escape_codes_to_the_terminal() {
    let example = Example::empty();
    let vpc = ("aws_vpc.v", json!({ "arn": "arn:aws:s3:::x" }));
    for stack in ["a\u{1b}[31m", "b\u{1b}[31m"] {
        example.write(
            &format!("{stack}/terraform.tfstate"),
            state_file(std::slice::from_ref(&vpc)),
        );
    }
    let output = explain_text(example.root(), &["aws_vpc.v"]);
    assert!(
        output.contains(r"`aws_vpc.v` in stack `a\u{1b}[31m`"),
        "{output}"
    );
    assert!(
        output.contains(r"b\u{1b}[31m/terraform.tfstate"),
        "{output}"
    );
    assert!(!output.contains('\u{1b}'), "{output}");
}
