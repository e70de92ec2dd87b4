//! Tests that an edit to stack `a` that breaks stack `b` is reported regardless of which stacks
//! have state available, and even after `a` has been applied. Many tests run every combination
//! through [`assert_exit_codes`], where 1 means that the check fails.
//!
//! The later tests cover other situations in which state is missing or partial, such as duplicates,
//! renamed blocks, partial backends and a stack that Git ignores.
//!
//! `Repository::new` commits each stack as a `main.tf` with the given code, and a `setup.tf` with
//! an S3 backend, keyed by the stack's name, and an AWS provider for account 111122223333.
//! `use_profile` replaces that account with an AWS profile. `TOPIC` declares the SNS topic `sales`,
//! `TOPIC_LOOKUP` reads it, and `BUCKET` declares the bucket `shop-logs` as `aws_s3_bucket.logs`.
//! `remote_state(KEY)` reads the output `id` of the stack with that backend key.
//! `assert_contains_but_not` takes a string, a fragment that it must contain, and one that it must
//! not. Findings are written as `SEVERITY CODE STACK`, and a *note* has the severity `information`.

use indoc::{formatdoc, indoc};

use super::*;

/// The resources in a state, as pairs of an address and its attributes.
type Resources = Vec<(&'static str, Value)>;

/// The states to try: that of stack `a` before (`owner`) and after (`applied`) it applies the edit,
/// and that of stack `b` (`consumer`).
struct States {
    owner: Resources,
    applied: Resources,
    consumer: Resources,
}

/// Asserts that `check --since` exits with `code` for every combination of states, first with known
/// accounts and then with only an AWS profile.
#[track_caller]
fn assert_exit_codes(repository: &Repository, states: &States, code: i32) {
    assert_with_any_states(repository, states, code);
    // Commit the switch to a profile underneath the edit, so that it isn't part of the change.
    repository.git("stash --include-untracked");
    for stack in ["a", "b"] {
        repository.use_profile(stack, "prod");
    }
    repository.commit();
    repository.git("stash pop");
    assert_with_any_states(repository, states, code);
    // Undo that commit, so that the caller can go on using the repository.
    repository.git("reset --keep HEAD^");
}

/// Asserts the exit code with each of the owner's states or none, and with and without the
/// consumer's.
#[track_caller]
fn assert_with_any_states(repository: &Repository, states: &States, code: i32) {
    for owner in [None, Some(&states.owner), Some(&states.applied)] {
        // Discard all cached state.
        _ = fs::remove_dir_all(repository.path(".gantrycd"));
        if let Some(resources) = owner {
            repository.import_state("a", resources);
        }
        for consumer_has_state in [false, true] {
            if consumer_has_state {
                repository.import_state("b", &states.consumer);
            }
            let report = repository.run("check --since=HEAD");
            assert_eq!(
                report.code,
                Some(code),
                "{owner:?} {consumer_has_state} {report:?}"
            );
        }
    }
}

/// Returns the HCL block `header { body }`.
fn block(header: &str, body: &str) -> String {
    let body = body.replace('\n', "\n  ");
    formatdoc! {"
        {header} {{
          {body}
        }}
    "}
}

/// Returns the state attributes of an object of this AWS service, whose ARN ends in `prefix` and
/// `name`.
fn aws_attributes(service: &str, prefix: &str, name: &str) -> Value {
    json!({ "arn": format!("arn:aws:{service}:eu-west-1:111122223333:{prefix}{name}"), "id": name, "name": name })
}

/// Returns a table whose name is the expression `prefix`, followed by `-orders`.
fn table(prefix: &str) -> String {
    block(
        r#"resource "aws_dynamodb_table" "t""#,
        &format!(r#"name = "${{{prefix}}}-orders""#),
    )
}

/// Returns the state entry for a [`table`] that was applied with the prefix `shop`.
fn table_in_state() -> (&'static str, Value) {
    (
        "aws_dynamodb_table.t",
        aws_attributes("dynamodb", "table/", "shop-orders"),
    )
}

/// Returns the resource `aws_vpc.{label}`, with the HCL expression `tags` as its tags.
fn vpc(label: &str, tags: &str) -> String {
    block(
        &format!(r#"resource "aws_vpc" "{label}""#),
        &format!("tags = {tags}"),
    )
}

/// Returns the state attributes of a VPC, whose ID ends in `number` and whose `Name` tag is `name`.
fn vpc_attributes(number: u8, name: &str) -> Value {
    let id = format!("vpc-0123456789abcdef{number}");
    json!({ "arn": format!("arn:aws:ec2:eu-west-1:111122223333:vpc/{id}"), "id": id, "tags": { "Name": name }, "tags_all": { "Name": name } })
}

/// Returns the states for a VPC tagged `shop` that stack `b` looks up. `applied` is the state of
/// stack `a` after the edit.
fn vpc_states(applied: Resources) -> States {
    States {
        owner: vec![("aws_vpc.m", vpc_attributes(0, "shop"))],
        applied,
        consumer: vec![("data.aws_vpc.m", vpc_attributes(0, "shop"))],
    }
}

const TAGS: &str = r#"{ Name = "shop" }"#;
const VPC_LOOKUP: &str = indoc! {r#"
    data "aws_vpc" "m" {
      tags = { Name = "shop" }
    }
"#};

/// Commits `module` as the Terragrunt unit `a` and `consumer` as stack `b`, then changes the unit's
/// `inputs` from `old` to `new`.
fn with_unit(module: &str, consumer: &str, old: &str, new: &str) -> Repository {
    let repository = Repository::new(&[("a", module), ("b", consumer)]);
    repository.write("a/terragrunt.hcl", block("inputs =", old));
    repository.commit();
    repository.write("a/terragrunt.hcl", block("inputs =", new));
    repository
}

#[test]
fn changed_output_that_renames_a_downstream_table_fails_the_check_with_or_without_state() {
    let reader = remote_state("a") + &table("lower(data.terraform_remote_state.other.outputs.id)");
    // Each case is the output's new value and the exit code. The consumer lowercases the output, so
    // `SHOP` leaves the table's name unchanged.
    for (value, code) in [("store", 1), ("SHOP", 0)] {
        let repository = Repository::new(&[
            ("a", "output \"id\" { value = \"shop\" }\n"),
            ("b", &reader),
        ]);
        repository.edit("a/main.tf", "shop", value);
        let states = States {
            owner: vec![("output.id", json!("shop"))],
            applied: vec![("output.id", json!(value))],
            consumer: vec![table_in_state()],
        };
        assert_exit_codes(&repository, &states, code);
    }
}

#[test]
fn output_switched_to_another_resource_fails_the_check_if_it_renames_a_downstream_table() {
    // Stack `a` has the topics `sales` and `shop`.
    let owner = format!("{TOPIC}{}", TOPIC.replace("sales", "shop"))
        + &block(r#"output "id""#, "value = aws_sns_topic.shop.name");
    let reader = remote_state("a") + &table("data.terraform_remote_state.other.outputs.id");
    let repository = Repository::new(&[("a", &owner), ("b", &reader)]);
    // Point the output at `aws_sns_topic.sales.name` instead.
    repository.edit("a/main.tf", ".shop.", ".sales.");
    let resources = |value| {
        vec![
            ("aws_sns_topic.sales", aws_attributes("sns", "", "sales")),
            ("aws_sns_topic.shop", aws_attributes("sns", "", "shop")),
            ("output.id", json!(value)),
        ]
    };
    assert_exit_codes(
        &repository,
        &States {
            owner: resources("shop"),
            applied: resources("sales"),
            consumer: vec![table_in_state()],
        },
        1,
    );
}

#[test]
fn changed_vpc_tag_warns_only_if_the_stack_that_looks_it_up_uses_the_same_aws_profile() {
    // Each case is the AWS profile of stack `b`, and the severity. Stack `a` uses `dev`.
    for (profile, severity) in [("dev", "warning"), ("prod", "information")] {
        let repository = Repository::new(&[("a", &vpc("m", TAGS)), ("b", VPC_LOOKUP)]);
        repository.use_profile("a", "dev");
        repository.use_profile("b", profile);
        repository.commit();
        repository.edit("a/main.tf", "shop", "store");
        repository.import_state("b", &[("data.aws_vpc.m", vpc_attributes(0, "shop"))]);
        assert_eq!(
            repository.new_findings(),
            [format!("{severity} breaks-reader a")]
        );
    }
}

#[test]
fn changed_ssm_parameter_that_renames_a_downstream_table_fails_the_check_with_or_without_state() {
    let owner = block(
        r#"resource "aws_ssm_parameter" "p""#,
        "name = \"/prefix\"\nvalue = \"shop\"",
    );
    let reader = block(r#"data "aws_ssm_parameter" "p""#, r#"name = "/prefix""#)
        + &table("data.aws_ssm_parameter.p.value");
    let repository = Repository::new(&[("a", &owner), ("b", &reader)]);
    repository.edit("a/main.tf", "shop", "store");
    let attributes = aws_attributes("ssm", "parameter", "/prefix");
    let owner = vec![("aws_ssm_parameter.p", attributes.clone())];
    let states = States {
        // This state doesn't record the parameter's value, so the apply leaves it the same.
        applied: owner.clone(),
        owner,
        consumer: vec![table_in_state(), ("data.aws_ssm_parameter.p", attributes)],
    };
    assert_exit_codes(&repository, &states, 1);
}

#[test]
fn second_vpc_that_makes_a_tag_lookup_ambiguous_fails_the_check_with_or_without_state() {
    // Each case is the new VPC's `Name` tag and the exit code. Stack `b` looks up `shop`.
    for (name, code) in [("shop", 1), ("other", 0)] {
        let repository = Repository::new(&[("a", &vpc("m", TAGS)), ("b", VPC_LOOKUP)]);
        repository.write("a/more.tf", vpc("n", &TAGS.replace("shop", name)));
        let states = vpc_states(vec![
            ("aws_vpc.m", vpc_attributes(0, "shop")),
            ("aws_vpc.n", vpc_attributes(1, name)),
        ]);
        assert_exit_codes(&repository, &states, code);
    }
}

#[test]
fn changed_terragrunt_input_that_breaks_a_tag_lookup_fails_the_check_with_or_without_state() {
    let module = indoc! {r#"
        variable "own" { type = map(string) }
        variable "tags" { default = {} }
    "#}
    .to_owned()
        + &vpc("m", "merge(var.own, var.tags)");
    // The input changes the VPC's `Name` tag from `shop` to `x`.
    let repository = with_unit(
        &module,
        VPC_LOOKUP,
        &format!("own = {TAGS}"),
        r#"own = { Name = "x" }"#,
    );
    assert_exit_codes(
        &repository,
        &vpc_states(vec![("aws_vpc.m", vpc_attributes(0, "x"))]),
        1,
    );
}

#[test]
fn topic_renamed_by_falling_back_to_a_variable_default_fails_the_check_with_or_without_state() {
    let module = "variable \"title\" { default = \"app\" }\n".to_owned()
        + &TOPIC.replace(r#"= "sales""#, "= var.title");
    let topic = |address, name| vec![(address, aws_attributes("sns", "", name))];
    let states = States {
        owner: topic("aws_sns_topic.sales", "sales"),
        applied: topic("aws_sns_topic.sales", "app"),
        consumer: topic("data.aws_sns_topic.sales", "sales"),
    };
    // Without the input, the topic takes the default name `app`.
    let repository = with_unit(&module, TOPIC_LOOKUP, r#"title = "sales""#, "");
    assert_exit_codes(&repository, &states, 1);

    // The same happens if the variable is renamed, since the input no longer matches it.
    repository.git("checkout .");
    repository.edit("a/main.tf", "title", "label");
    assert_exit_codes(&repository, &states, 1);
}

#[test]
fn renamed_secret_fails_the_check_only_if_its_consumer_is_in_the_same_account() {
    let secret = |keyword| {
        block(
            &format!(r#"{keyword} "aws_secretsmanager_secret" "s""#),
            r#"name = "shop/key""#,
        )
    };
    let state = |address, name: &str| {
        let arn = format!("arn:aws:secretsmanager:eu-west-1:111122223333:secret:{name}-AbCdEf");
        vec![(address, json!({ "arn": arn, "id": arn, "name": name }))]
    };
    let repository = Repository::new(&[("a", &secret("resource")), ("b", &secret("data"))]);
    repository.edit("a/main.tf", "shop/key", "shop/token");
    let states = States {
        owner: state("aws_secretsmanager_secret.s", "shop/key"),
        applied: state("aws_secretsmanager_secret.s", "shop/token"),
        consumer: state("data.aws_secretsmanager_secret.s", "shop/key"),
    };
    assert_exit_codes(&repository, &states, 1);

    // The same rename is harmless if stack `a` is in another account.
    let elsewhere = Repository::new(&[("a", &secret("resource")), ("b", &secret("data"))]);
    elsewhere.edit("a/setup.tf", "111122223333", "444455556666");
    elsewhere.commit();
    elsewhere.edit("a/main.tf", "shop/key", "shop/token");
    elsewhere.import_state("b", &states.consumer);
    assert_eq!(elsewhere.new_findings(), NOTHING);
}

#[test]
fn enabling_a_second_policy_for_one_bucket_fails_the_check_with_or_without_state() {
    // `count` is the block's `count` line, or empty. A bucket can only have one policy.
    let policy = |count| {
        block(
            r#"resource "aws_s3_bucket_policy" "p""#,
            &format!(r#"{count}bucket = "shop-logs""#),
        )
    };
    let module = format!(
        "variable \"attach\" {{ type = bool }}\n{BUCKET}{}",
        policy("count = var.attach ? 1 : 0\n")
    );
    // Stack `b` already manages the bucket's policy, and the edit enables another one in `a`.
    let repository = with_unit(&module, &policy(""), "attach = false", "attach = true");
    let bucket = ("aws_s3_bucket.logs", behind::bucket("logs"));
    let attributes = json!({ "id": "shop-logs", "bucket": "shop-logs" });
    let states = States {
        owner: vec![bucket.clone()],
        applied: vec![bucket, ("aws_s3_bucket_policy.p[0]", attributes.clone())],
        consumer: vec![("aws_s3_bucket_policy.p", attributes)],
    };
    assert_exit_codes(&repository, &states, 1);
}

#[test]
fn already_applied_deletion_of_a_duplicate_topic_is_a_note_unless_a_removed_block_kept_the_topic() {
    let repository = Repository::new(&[("a", TOPIC), ("b", TOPIC)]);
    // Stack `a` has already applied the deletion, which destroyed the topic that `b` also manages.
    repository.import_state("a", &[]);
    repository.import_state(
        "b",
        &[("aws_sns_topic.sales", aws_attributes("sns", "", "sales"))],
    );
    repository.write("a/main.tf", "\n");
    assert_eq!(repository.new_findings(), ["information breaks-reader a"]);
    // With a `removed` block, that apply only forgot the topic.
    repository.write(
        "a/main.tf",
        block(
            "removed",
            "from = aws_sns_topic.sales\nlifecycle { destroy = false }",
        ),
    );
    assert_eq!(repository.new_findings(), NOTHING);
}

#[test]
fn renaming_a_resource_block_suggests_a_moved_block() {
    let repository = Repository::new(&[("a", TOPIC), ("b", TOPIC_LOOKUP)]);
    // Only the address changes. The topic keeps its name, so this is just a note.
    repository.edit("a/main.tf", "\"sales\" {", "\"sales_v1\" {");
    assert_eq!(repository.new_findings(), ["information breaks-reader a"]);
    // With state, both the advice and the quick fix offer a `moved` block.
    repository.import_state(
        "a",
        &[("aws_sns_topic.sales", aws_attributes("sns", "", "sales"))],
    );
    repository.import_state(
        "b",
        &[(
            "data.aws_sns_topic.sales",
            aws_attributes("sns", "", "sales"),
        )],
    );
    for text in repository.report_and_diagnostics() {
        assert_contains_but_not(&text, "`moved`", "`removed`");
    }
    assert_contains_but_not(
        &repository.action_titles("a/main.tf"),
        "Keep the object: move",
        "removed",
    );
    repository.write(
        "a/moved.tf",
        block(
            "moved",
            "from = aws_sns_topic.sales\nto = aws_sns_topic.sales_v1",
        ),
    );
    assert_eq!(repository.new_findings(), NOTHING);
}

#[test]
fn identical_partial_backends_do_not_hide_a_duplicate() {
    // The rest of each backend comes from `-backend-config`, so equal blocks don't prove that the
    // stacks share a state.
    for arguments in ["encrypt = true", r#"bucket = "states""#, r#"key = "state""#] {
        let repository = Repository::new(&[("a", BUCKET), ("b", BUCKET)]);
        for file in ["a/setup.tf", "b/setup.tf"] {
            repository.write(
                file,
                block("terraform", &block(r#"backend "s3""#, arguments))
                    + &block(r#"provider "aws""#, r#"region = "eu-west-1""#),
            );
        }
        assert_contains_but_not(
            &repository.run("check").out,
            "[duplicate-identity]",
            "shared-state",
        );
    }
}

#[test]
fn gitignored_copy_of_a_stack_is_skipped_and_no_git_index_format_or_truncation_causes_a_panic() {
    let repository = Repository::new(&[("a", BUCKET)]);
    // Both directories are ignored, but `a` is tracked, which only the Git index reveals.
    repository.write(".gitignore", "/backup/\n/a/\n");
    for file in ["main.tf", "setup.tf"] {
        repository.write(
            &format!("backup/{file}"),
            repository.read(&format!("a/{file}")),
        );
    }
    for option in ["--index-version=2", "--index-version=4", "--split-index"] {
        repository.git(&format!("update-index {option}"));
        assert_contains_but_not(&repository.run("check").out, " in 1 stack", "shared-state");
    }
    // A truncated index must not cause a crash.
    let index = fs::read(repository.path(".git/index")).unwrap();
    for length in [0, 12, 21, 40, index.len() - 1] {
        repository.write(".git/index", &index[..length]);
        let report = repository.run("check");
        assert!(
            !report.err.contains("panic") && report.code.is_some_and(|it| it <= 2),
            "{report:?}"
        );
    }
}

#[test]
fn replacing_a_postgresql_grant_is_reported_if_a_stack_without_state_also_manages_it() {
    let membership = |role: &str| {
        let provider = block(r#"provider "postgresql""#, r#"host = "db.example.com""#);
        let body = format!("role = \"app\"\ngrant_role = \"{role}\"");
        let source = r#"postgresql = { source = "cyrilgdn/postgresql" }"#;
        block("terraform", &block("required_providers", source))
            + &provider
            + &block(r#"resource "postgresql_grant_role" "x""#, &body)
    };
    let old = membership("readers");
    let repository = Repository::new(&[("a", &old), ("b", &old)]);
    let attributes = json!({ "role": "app", "grant_role": "readers" });
    repository.import_state("a", &[("postgresql_grant_role.x", attributes)]);
    assert_eq!(repository.new_findings(), NOTHING);
    repository.write("a/main.tf", membership("writers"));
    let report = repository.run("check --since=HEAD");
    assert!(
        report
            .out
            .contains("destroys a membership managed by stack `b`"),
        "{report:?}"
    );
}

/// Returns an SSM parameter with this value, and a data source that reads it.
fn shared_parameter(value: &str) -> [String; 2] {
    let name = r#"name = "/shop/value""#;
    [
        block(
            r#"resource "aws_ssm_parameter" "p""#,
            &formatdoc! {r#"
                {name}
                type = "String"
                value = "{value}""#},
        ),
        block(r#"data "aws_ssm_parameter" "p""#, name),
    ]
}

#[test]
fn changed_output_warns_if_a_table_name_combines_it_with_an_ssm_parameter() {
    let [parameter, lookup] = shared_parameter("eu");
    let output = "data.terraform_remote_state.other.outputs.id";
    let value = "data.aws_ssm_parameter.p.insecure_value";
    let table = block(
        r#"resource "aws_dynamodb_table" "t""#,
        &format!(r#"name = "${{{output}}}-${{{value}}}-orders""#),
    );
    let repository = Repository::new(&[
        ("a", "output \"id\" { value = \"shop\" }\n"),
        ("b", &(remote_state("a") + &lookup + &table)),
        ("c", &parameter),
    ]);
    repository.edit("a/main.tf", "shop", "store");
    assert_eq!(repository.new_findings(), ["warning breaks-reader a"]);
}

#[test]
fn ssm_parameter_edit_that_removes_a_downstream_for_each_key_is_a_note() {
    let [parameter, lookup] = shared_parameter("x,y");
    let topics = block(
        r#"resource "aws_sns_topic" "t""#,
        indoc! {r#"
            for_each = toset(split(",", data.aws_ssm_parameter.p.insecure_value))
            name = each.key"#},
    );
    let repository = Repository::new(&[("a", &parameter), ("b", &(lookup + &topics))]);
    repository.edit("a/main.tf", "x,y", "x");
    assert_eq!(repository.new_findings(), ["information breaks-reader a"]);
    // Going from `x,y` to `x,y,z` only adds a key, which destroys nothing.
    repository.edit("a/main.tf", "\"x\"", "\"x,y,z\"");
    assert_eq!(repository.new_findings(), NOTHING);
}
