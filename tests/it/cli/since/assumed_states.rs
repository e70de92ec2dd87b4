//! Tests for assumed state. When a stack's real state isn't available, `--since` assumes that the
//! base revision is deployed, and checks the change against the state that it would have produced.
//! Findings that rely on this assumption are at most warnings.
//!
//! `TOPIC` and `BUCKET` declare the topic `sales` and the bucket `shop-logs`, and `TOPIC_LOOKUP`
//! reads the topic. `remote_state(KEY)` reads the output `id` from the state with that backend key.
//! Besides its `main.tf`, each stack has a `setup.tf` that sets its AWS account and an S3 backend
//! whose key is the stack's name. `new_findings` runs `check --since=HEAD` and `findings("")` a
//! plain `check`. Both list `SEVERITY CODE STACK`.

use indoc::{formatdoc, indoc};

use super::*;

const BREAKS_READER: [&str; 1] = ["warning breaks-reader events"];
const OUTPUT: &str = indoc! {r#"
    output "id" {
      value = 1
    }
"#};

/// Commits stack `events` with this code, stack `orders` that looks up the topic `sales`, and an
/// unrelated stack.
fn with_reader(events: &str) -> Repository {
    Repository::new(&[
        ("events", events),
        ("orders", TOPIC_LOOKUP),
        ("other", BUCKET),
    ])
}

#[test]
fn deleted_or_renamed_topic_warns_about_the_stack_that_reads_it() {
    let renamed = TOPIC.replace(r#"= "sales""#, r#"= "orders""#);
    let disabled = TOPIC.replace("{\n", "{\n  count = 0\n");
    for content in ["", &renamed, &disabled] {
        let repository = with_reader(TOPIC);
        repository.write("events/main.tf", content);
        assert_eq!(repository.findings(""), NOTHING);
        assert_eq!(repository.new_findings(), BREAKS_READER, "{content}");
        let text = repository.run("check --since=main").out;
        assert!(text.contains("a topic that stack `orders` reads"), "{text}");
        assert!(text.contains("assumes that `main` is deployed"), "{text}");
    }
}

#[test]
fn deleting_a_topic_that_another_stack_also_manages_warns_despite_an_ignore_comment() {
    let ignored = format!(
        "# gantrycd:resource-identity: ignore=true\n{}",
        TOPIC.trim_start()
    );
    // The ignore comment allows the duplicate, so an unrelated edit passes. But deleting or
    // renaming the block in `b` still destroys the topic that `a` manages.
    for before in [TOPIC, &ignored] {
        let repository = Repository::new(&[("a", &ignored), ("b", before)]);
        repository.write("b/main.tf", format!("{before}{OUTPUT}"));
        assert_eq!(repository.new_findings(), NOTHING);
        for after in ["", &before.replace(r#"= "sales""#, r#"= "orders""#)] {
            repository.write("b/main.tf", after);
            assert_eq!(
                repository.new_findings(),
                ["warning duplicate-identity b"],
                "{after}"
            );
        }
    }
}

#[test]
fn refactoring_is_not_a_breaking_change_unless_it_destroys_a_topic_that_is_still_read() {
    // The same topic at the address `aws_sns_topic.new`.
    let other_address = TOPIC.replace("\"sales\" {", "\"new\" {");
    let moved = indoc! {"
        moved {
          from = aws_sns_topic.sales
          to = aws_sns_topic.new
        }
    "};
    let forgotten = indoc! {"
        removed {
          from = aws_sns_topic.sales
          lifecycle {
            destroy = false
          }
        }
    "};
    let repository = with_reader(TOPIC);
    for content in [
        &(other_address.clone() + moved),
        forgotten,
        // The new name is unknown, so it may still be `sales`.
        &TOPIC.replace(r#"= "sales""#, "= data.external.name.result"),
    ] {
        repository.write("events/main.tf", content);
        assert_eq!(repository.new_findings(), NOTHING, "{content}");
    }

    // Moving the file and its directory keeps the topic too.
    repository.write("events/main.tf", TOPIC);
    repository.rename("events/main.tf", "events/topics.tf");
    repository.rename("events", "live/events");
    assert_eq!(repository.new_findings(), NOTHING);
    // Deleting it from there is reported, unless the consumer stops reading it.
    repository.remove("live/events/topics.tf");
    assert_eq!(
        repository.new_findings(),
        ["warning breaks-reader live/events"]
    );
    repository.write("orders/main.tf", "");
    assert_eq!(repository.new_findings(), NOTHING);
}

#[test]
fn deleting_a_topic_does_not_break_a_lookup_in_another_account_or_region() {
    for (old, new) in [("111122223333", "444455556666"), ("eu-west-1", "us-east-1")] {
        let repository = with_reader(TOPIC);
        repository.edit("orders/setup.tf", old, new);
        repository.commit();
        repository.write("events/main.tf", "");
        assert_eq!(repository.new_findings(), NOTHING);
    }
}

#[test]
fn renaming_a_topic_in_an_unknown_account_warns_only_if_the_lookup_can_match_no_other_topic() {
    let account = r#"allowed_account_ids = ["111122223333"]"#;
    // Each case is `([owner, consumer], has_twin, expects_warning)`. `owner` and `consumer` replace
    // the account ID in those stacks' provider blocks. The twin is a third stack that declares the
    // same topic, and names neither an account nor a profile.
    for (arguments, has_twin, expects_warning) in [
        // Nothing suggests that the accounts differ, and there is only one possible owner.
        (["", ""], false, true),
        ([account, ""], false, true),
        (["", account], false, true),
        // The shared profile tells the owner from its twin.
        ([r#"profile = "a""#, r#"profile = "a""#], true, true),
        // Different profiles may be different accounts.
        ([r#"profile = "a""#, r#"profile = "b""#], false, false),
        // The consumer might be reading the twin's topic.
        (["", ""], true, false),
    ] {
        let twin = if has_twin { TOPIC } else { "" };
        let repository =
            Repository::new(&[("events", TOPIC), ("orders", TOPIC_LOOKUP), ("twin", twin)]);
        for (stack, argument) in
            ["events", "orders", "twin"]
                .iter()
                .zip([arguments[0], arguments[1], ""])
        {
            repository.edit(&format!("{stack}/setup.tf"), account, argument);
        }
        repository.commit();
        repository.edit("events/main.tf", r#"= "sales""#, r#"= "orders""#);
        let checked = repository.run("check --since=HEAD");
        assert_eq!(
            checked.code,
            Some(expects_warning.into()),
            "{arguments:?} {checked:?}"
        );
        assert_eq!(
            checked.out.contains("use the same account"),
            expects_warning
        );
    }
}

#[test]
fn deleted_stack_warns_its_consumers_unless_another_stack_declares_the_object() {
    let repository = with_reader(TOPIC);
    repository.delete_directory("events");
    assert_eq!(repository.new_findings(), ["warning missing-stack orders"]);
    repository.write("other/topic.tf", TOPIC);
    assert_eq!(repository.new_findings(), NOTHING);
}

/// Returns an alarm that notifies the topic `arn`, with an `extra` argument.
fn alarm(extra: &str, arn: &str) -> String {
    formatdoc! {r#"
        resource "aws_cloudwatch_metric_alarm" "x" {{
          {extra}
          alarm_actions = ["{arn}"]
        }}
    "#}
}

/// Returns configurations that each depend on the topic in a different way: a lookup and an alarm,
/// each with and without an unknown `count`, an alarm whose ARN contains a variable, and a
/// subscription.
fn topic_consumers() -> [String; 6] {
    let region = indoc! {r#"
        variable "region" {
          default = "eu-west-1"
        }
    "#};
    let unknown_count = "count = length(data.external.on.result)";
    let subscription = r#"resource "aws_sns_topic_subscription" "s""#;
    [
        TOPIC_LOOKUP.to_owned(),
        TOPIC_LOOKUP.replace("{\n", &format!("{{\n{unknown_count}\n")),
        alarm("", TOPIC_ARN),
        alarm(unknown_count, TOPIC_ARN),
        alarm("", &TOPIC_ARN.replace("eu-west-1", "${var.region}")) + region,
        formatdoc! {r#"
            {subscription} {{
              topic_arn = "{TOPIC_ARN}"
            }}
        "#},
    ]
}

#[test]
#[ignore = "slow"]
fn every_kind_of_consumer_is_reported_for_a_deleted_block_or_stack() {
    for consumer in topic_consumers() {
        // A consumer of some other topic must not be reported.
        for (name, count) in [("sales", 1), ("other", 0)] {
            let consumer = consumer.replace("sales", name);
            let repository = Repository::new(&[("events", TOPIC), ("orders", &consumer)]);
            repository.write("events/main.tf", "");
            assert_eq!(repository.new_findings().len(), count, "{consumer}");
            repository.delete_directory("events");
            let expected = vec!["warning missing-stack orders"; count];
            assert_eq!(repository.new_findings(), expected, "{consumer}");
        }
    }
}

#[test]
fn arn_from_a_deleted_stack_warns_until_the_consumer_stops_using_it() {
    let repository = Repository::new(&[("events", TOPIC), ("orders", &alarm("", TOPIC_ARN))]);
    let attributes = json!({ "alarm_actions": [TOPIC_ARN] });
    repository.import_state("orders", &[("aws_cloudwatch_metric_alarm.x", attributes)]);
    repository.delete_directory("events");
    assert_eq!(repository.new_findings(), ["warning missing-stack orders"]);
    let text = repository.run("check --since=HEAD").out;
    assert!(
        text.contains("Stack `orders` uses a topic from the deleted stack `events`"),
        "{text}"
    );
    repository.write(
        "orders/main.tf",
        alarm("", &TOPIC_ARN.replace("sales", "other")),
    );
    assert_eq!(repository.new_findings(), NOTHING);
}

#[test]
fn deleting_a_stack_is_listed_as_not_checked_if_its_resource_ids_are_unknown() {
    let network = "resource \"aws_vpc\" \"main\" {}\n";
    for (content, has_state, is_listed) in [
        // AWS generates a VPC's ID, so without state there is no ID to search other stacks for.
        (network, false, true),
        (network, true, false),
        // A topic's ARN follows from its configuration.
        (TOPIC, false, false),
    ] {
        let repository = with_reader(content);
        if has_state {
            repository.import_state(
                "events",
                &[("aws_vpc.main", json!({ "id": "vpc-0a1b2c3d" }))],
            );
        }
        repository.delete_directory("events");
        let report = json(&repository.run("check --since=HEAD --format json"));
        // The JSON report calls what wasn't checked `gaps`.
        let gaps = report["summary"]["coverage"]["gaps"].as_array().unwrap();
        let gap = gaps.iter().find(|gap| gap["reason"] == "deleted-stack");
        assert_eq!(gap.is_some(), is_listed, "{report}");
        assert!(
            gap.is_none_or(|it| it["message"].as_str().unwrap().contains("events")),
            "{report}"
        );
    }
}

#[test]
fn rename_is_detected_without_state_whichever_file_sets_the_topic_name() {
    // Returns the topic with this expression as its `name`.
    let with_name = |name: &str| TOPIC.replace(r#"= "sales""#, &format!("= {name}"));
    let variable = with_name("var.name") + "variable \"name\" {}\n";
    let call = indoc! {r#"
        module "topic" {
          source = "../modules/topic"
        }
    "#}
    .to_owned();
    let from_file = with_name(r#"yamldecode(file("${path.module}/names.yaml")).topic"#);
    let from_listing = with_name(r#"one(fileset("${path.module}/topics", "*"))"#);
    let default = indoc! {r#"
        variable "name" {
          default = "sales"
        }
    "#};
    // Each case is the owner's `main.tf`, and the path and contents of the file that names the
    // topic.
    for (content, file, text) in [
        (&variable, "events/terraform.tfvars", "name = \"sales\"\n"),
        (&with_name("var.name"), "events/variables.tf", default),
        (&call, "modules/topic/main.tf", TOPIC),
        (&from_file, "events/names.yaml", "topic: sales\n"),
        (&from_listing, "events/topics/sales", ""),
    ] {
        let repository = with_reader(content);
        repository.write(file, text);
        repository.commit();
        // Rename the topic to `orders`, in the file's contents or, for `fileset`, in its path.
        repository.remove(file);
        let text = text
            .replace("sales\"\n", "orders\"\n")
            .replace(": sales", ": orders");
        repository.write(&file.replace("sales", "orders"), text);
        assert_eq!(repository.new_findings(), BREAKS_READER, "{file}");
    }
}

#[cfg(unix)]
#[test]
fn deletion_in_a_symlinked_file_is_detected_without_state() {
    let repository = with_reader("");
    repository.write("shared/topic.txt", TOPIC);
    std::os::unix::fs::symlink("../shared/topic.txt", repository.path("events/topic.tf")).unwrap();
    repository.commit();
    // Delete the topic by emptying the symlink's target, and then by removing the symlink.
    repository.write("shared/topic.txt", "");
    assert_eq!(repository.new_findings(), BREAKS_READER);
    repository.write("shared/topic.txt", TOPIC);
    repository.remove("events/topic.tf");
    assert_eq!(repository.new_findings(), BREAKS_READER);
}

#[test]
fn rename_in_a_yaml_file_that_terragrunt_reads_is_detected_without_state() {
    // The topic is named by `var.name`, which Terragrunt sets from `names.yaml`.
    let module = TOPIC.replace(r#"= "sales""#, "= var.name") + "variable \"name\" {}\n";
    let repository = with_reader(&module);
    let unit = "inputs = yamldecode(file(\"names.yaml\"))\n";
    repository.write("events/terragrunt.hcl", unit);
    repository.write("events/names.yaml", "name: sales\n");
    repository.commit();
    repository.write("events/names.yaml", "name: orders\n");
    assert_eq!(repository.new_findings(), BREAKS_READER);
}

#[test]
fn deletion_is_reported_without_state_for_each_kind_of_dependency() {
    let policy = indoc! {r#"
        resource "aws_s3_bucket_policy" "p" {
          bucket = "shop-logs"
        }
    "#};
    let alarm = formatdoc! {r#"
        resource "aws_cloudwatch_metric_alarm" "a" {{
          alarm_actions = ["{TOPIC_ARN}"]
        }}
    "#};
    // The other stack manages the same topic, attaches a policy to the bucket, mentions the topic's
    // ARN, or reads the output.
    for (owner, consumer, expected) in [
        (TOPIC, TOPIC, "warning duplicate-identity events"),
        (BUCKET, policy, "warning destroys-parent events"),
        (TOPIC, &alarm, "warning breaks-reader events"),
        (
            OUTPUT,
            &remote_state("events"),
            "warning breaks-reader events",
        ),
    ] {
        let repository = Repository::new(&[("events", owner), ("user", consumer)]);
        repository.write("events/main.tf", "");
        let new = repository.new_findings();
        assert_eq!(new.first().map(|it| &**it), Some(expected), "{new:?}");
    }
}

#[test]
fn rename_to_a_name_that_another_stack_declares_is_an_error_even_without_state() {
    let other = TOPIC.replace(r#"= "sales""#, r#"= "orders""#);
    let repository = Repository::new(&[
        ("events", TOPIC),
        ("orders", TOPIC_LOOKUP),
        ("other", &other),
    ]);
    // The rename breaks `orders` only if the base is deployed, but the new name collides with the
    // topic in stack `other` in any case.
    repository.write("events/main.tf", other);
    let new = repository.new_findings();
    assert!(new.contains(&BREAKS_READER[0].to_owned()), "{new:?}");
    assert!(
        new.iter()
            .any(|it| it.starts_with("error duplicate-identity")),
        "{new:?}"
    );
}

#[test]
fn remote_state_consumer_is_warned_if_the_upstream_backend_key_disappears() {
    let repository = Repository::new(&[("net", OUTPUT), ("web", &remote_state("net"))]);
    // Moving the directory keeps the backend key, and a key that is left out may be passed to
    // `terraform init`.
    repository.rename("net", "live/net");
    assert_eq!(repository.new_findings(), NOTHING);
    repository.edit("live/net/setup.tf", r#"key    = "net""#, "");
    assert_eq!(repository.new_findings(), NOTHING);

    // Rewriting the stack changes its backend key from `net` to `live/net`.
    repository.add_stack("live/net", OUTPUT);
    let text = repository.run("check --since=main").out;
    assert!(text.contains("`live/net` is at its new address"), "{text}");
    assert!(text.contains("point this stack to it"), "{text}");
    repository.delete_directory("live");
    assert_eq!(repository.findings(""), NOTHING);
    assert_eq!(repository.new_findings(), ["warning missing-stack web"]);
    let text = repository.run("check --since=main").out;
    assert!(text.contains("assumes that `main` is deployed"), "{text}");
}

#[test]
fn state_predicted_from_the_base_revision_is_never_treated_as_real_state() {
    let repository = with_reader(TOPIC);
    repository.write("events/main.tf", "");
    // Apart from the comparison and its warning, `--since` doesn't change the summary, which
    // includes how many stacks have state.
    let summary = |options: &str| {
        let mut report = json(&repository.run(&format!("check --format=json{options}")));
        let mut summary = report["summary"].take();
        (summary["since"], summary["warnings"]) = (Value::Null, Value::Null);
        summary
    };
    assert_eq!(summary(" --since=HEAD"), summary(""));
    let required = repository.run("check --since=HEAD --require-states");
    assert_eq!(required.code, Some(2));
    assert!(
        required
            .err
            .contains("stack `events` has no readable state"),
        "{required:?}"
    );

    // With the cache enabled, a plain `check` must not pick up the assumed state.
    let cache = tempfile::tempdir().unwrap();
    for (arguments, code) in [(&["check", "--since=HEAD"][..], 1), (&["check"], 0)].repeat(2) {
        let mut command = crate::cli::binary(repository.root(), arguments);
        command.env_remove("GANTRYCD_LS_NO_CACHE");
        let output = command
            .env("XDG_CACHE_HOME", cache.path())
            .output()
            .unwrap();
        assert_eq!(output.status.code(), Some(code), "{output:?}");
    }
}

#[test]
fn real_state_takes_precedence_over_state_predicted_from_the_base_revision() {
    let repository = with_reader(TOPIC);
    repository.write("events/main.tf", "");
    // The real state shows that the topic is already gone, so the next apply doesn't destroy it.
    repository.import_state("events", &[]);
    let report = repository.run("check --since=HEAD").out;
    assert!(
        report.contains("no longer has") && !report.contains("destroys"),
        "{report}"
    );
    repository.import_state(
        "events --force",
        &[("aws_sns_topic.sales", json!({ "arn": TOPIC_ARN }))],
    );
    // The owner's state proves that the topic is destroyed, so the finding is an error even though
    // the consumer's state is only assumed.
    assert_eq!(repository.findings(""), ["error breaks-reader events"]);
    assert_eq!(repository.new_findings(), ["error breaks-reader events"]);
}

#[test]
fn importing_another_stacks_topic_is_a_duplicate_if_the_scopes_setting_puts_both_in_one_account() {
    let import = formatdoc! {r#"
        import {{
          to = aws_sns_topic.sales
          id = "{TOPIC_ARN}"
        }}
    "#};
    let repository = Repository::new(&[("a", TOPIC), ("b", ""), ("c", "")]);
    // Comment out the account IDs, and give all stacks the same account label, `prod`, instead.
    for stack in ["a", "b", "c"] {
        repository.edit(&format!("{stack}/setup.tf"), "allowed_account_ids", "#");
    }
    repository.write("gantrycd.hcl", "scopes = { aws = \"prod\" }\n");
    repository.commit();
    let has_duplicate = |stack: &str| {
        let end = format!("duplicate-identity {stack}");
        repository
            .new_findings()
            .iter()
            .any(|it| it.ends_with(&end))
    };

    repository.write("b/main.tf", format!("{TOPIC}{import}"));
    assert!(has_duplicate("b"));
    repository.write("a/main.tf", "");
    assert!(has_duplicate("a"), "`a` would destroy the imported topic");
    repository.write("a/main.tf", TOPIC);
    repository.commit();

    // Once the duplicate is in the base, deleting its `import` block is nothing new, but a third
    // copy is.
    repository.write("b/main.tf", TOPIC);
    assert_eq!(repository.new_findings(), NOTHING);
    repository.write("c/main.tf", TOPIC);
    assert!(has_duplicate("c"));
}

#[test]
fn deleted_namespace_only_affects_the_cluster_of_its_provider_alias() {
    let providers = indoc! {r#"
        provider "kubernetes" {
          host = "https://a.acme.example"
        }
        provider "kubernetes" {
          alias = "dr"
          host = "https://b.acme.example"
        }
    "#};
    let stack = |resource_type: &str, provider: &str, metadata: &str| {
        formatdoc! {r#"
            {providers}resource "kubernetes_{resource_type}" "x" {{
              provider = {provider}
              metadata {{
                {metadata}
              }}
            }}
        "#}
    };
    let secret = stack(
        "secret",
        "kubernetes.dr",
        "name = \"db\"\nnamespace = \"shop\"",
    );
    // The secret is in the `dr` cluster, so it only depends on a namespace in that cluster.
    for (provider, count) in [("kubernetes.dr", 1), ("kubernetes", 0)] {
        let namespace = stack("namespace", provider, r#"name = "shop""#);
        let repository = Repository::new(&[("a", &namespace), ("b", &secret)]);
        repository.write("a/main.tf", providers);
        assert_eq!(repository.new_findings().len(), count, "{provider}");
    }
}

#[test]
fn deleting_one_copy_of_a_duplicate_that_aws_would_have_refused_only_fails_if_it_holds_data() {
    let policy = r#"resource "aws_iam_policy" "x" { name = "shop-logs" }"#;
    let secret = r#"resource "aws_secretsmanager_secret" "x" { name = "shop-logs" }"#;
    let bucket = format!(
        r#"{BUCKET}resource "aws_s3_bucket_policy" "p" {{ bucket = aws_s3_bucket.logs.id }}"#
    );
    // Creating any of these fails if the name is taken, so the stacks can't both manage the object.
    // Deleting or renaming the copy in `b` therefore can't hurt `a`, but `b` may have the data.
    for (block, exit_code) in [(policy, 0), (secret, 1), (&bucket, 1)] {
        let repository = Repository::new(&[("a", block), ("b", block)]);
        for resolved in ["", &block.replace("shop-logs", "b-logs")] {
            repository.write("b/main.tf", resolved);
            let checked = repository.run("check --since=HEAD --exclude=data-loss");
            assert_eq!(checked.code, Some(0), "{checked:?}");
            assert!(checked.out.contains("only the first apply"), "{checked:?}");
            assert_eq!(repository.run("check --since=HEAD").code, Some(exit_code));
        }
    }
}

#[test]
fn deleting_a_duplicate_fails_if_it_was_imported_or_both_copies_are_deleted() {
    let import = indoc! {r#"
        import {
          to = aws_s3_bucket.logs
          id = "shop-logs"
        }
    "#};
    // A data source that reads the bucket.
    let reader = BUCKET.replace("resource", "data");
    // Each case is extra code for stack `b`, the code of stack `c`, and the stacks that delete the
    // bucket.
    for (extra_in_b, code_of_c, deleting_stacks) in [
        // After the import, both stacks manage the bucket, so either would destroy it.
        (import, "", &["b"][..]),
        (import, "", &["a"]),
        // Whichever stack created the bucket now destroys it, which breaks `c`.
        ("", &reader, &["a", "b"]),
    ] {
        let repository = Repository::new(&[
            ("a", BUCKET),
            ("b", &format!("{BUCKET}{extra_in_b}")),
            ("c", code_of_c),
        ]);
        for stack in deleting_stacks {
            repository.write(&format!("{stack}/main.tf"), "");
        }
        let checked = repository.run("check --since=HEAD");
        assert_eq!(checked.code, Some(1), "{deleting_stacks:?} {checked:?}");
    }
}
