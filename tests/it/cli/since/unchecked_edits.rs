//! Tests that a report lists the edits that couldn't be checked, for example because a name is
//! unknown or a module isn't downloaded, but leaves out limitations that are unrelated to the
//! change. In this file, "listed" means listed as not checked. A variable file that no stack is
//! known to use is a common cause, so two tests also cover how `gantrycd-ls init` assigns such
//! files to stacks.
//!
//! `Repository::new` commits each stack as a `main.tf` with the given code, and a `setup.tf` with
//! an S3 backend, keyed by the stack's name, and an AWS provider for account 111122223333. `TOPIC`
//! declares the SNS topic `sales`, `TOPIC_LOOKUP` reads it, and `BUCKET` declares the bucket
//! `shop-logs` as `aws_s3_bucket.logs`. A variable without a default has an unknown value.
//! `assert_contains_but_not` takes a string, a fragment that it must contain, and one that it must
//! not.

use indoc::{formatdoc, indoc};

use super::*;

/// Calls a registry module that hasn't been downloaded, so its resources are unknown.
pub(super) const CALL: &str = indoc! {r#"
    module "m" {
      source = "acme/topic/aws"
      name = local.name
    }
    locals { name = "one" }
"#};

/// Lists the unchecked edits without their remedies, for example ``(unknown value): may replace
/// `aws_sns_topic.sales` in stack `a` ``.
pub(super) fn list_unchecked(repository: &Repository) -> Vec<String> {
    let report = json(&repository.run("check --since=HEAD --format=json"));
    let lines = report["summary"]["since"]["unchecked"].as_array().unwrap();
    lines
        .iter()
        .map(|line| line.as_str().unwrap().strip_prefix("Not checked ").unwrap())
        .map(|line| line.split_once(". ").expect("a remedy").0.to_owned())
        .collect()
}

/// Tries each edit to `file` separately. An edit is `(old, new, subject)`, and replaces `old` with
/// `new`. `subject` is the address or path that the report must list as not checked, or `None` if
/// it must list nothing.
fn assert_listed(repository: &Repository, file: &str, edits: &[(&str, &str, Option<&str>)]) {
    for (old, new, expected) in edits {
        repository.edit(file, old, new);
        let lines = list_unchecked(repository);
        match expected {
            Some(subject) => assert!(
                lines.concat().contains(&format!("`{subject}`")),
                "{new}: {lines:?}"
            ),
            None => assert_eq!(lines, NOTHING, "{new}"),
        }
        repository.git("checkout .");
    }
}

#[test]
fn report_names_unchecked_deletions_and_replacements_but_only_counts_other_unchecked_edits() {
    let topic = |name: &str| {
        formatdoc! {r#"
            resource "aws_sns_topic" "{name}" {{
              name = "{name}-${{var.unknown}}"
            }}
        "#}
    };
    let call = |name: &str, rest: &str| {
        formatdoc! {r#"
            module "{name}" {{
              source = "acme/topic/aws"
              {rest}
            }}
        "#}
    };
    let variable = "variable \"unknown\" {}\n";
    // The change deletes topic `z`, gives topic `y` another unknown name, and adds topic `a`. It
    // deletes the module call `gone`, moves `old` to `new`, and edits the other three.
    let before = [
        topic("z"),
        topic("y"),
        call("gone", ""),
        call("old", ""),
        call("kept", "size = 1"),
        call("counted", "count = 2"),
        call("grown", "count = 2"),
    ];
    let repository = Repository::new(&[("a", &(before.concat() + variable)), ("b", TOPIC_LOOKUP)]);
    let moved = indoc! {"
        moved {
          from = module.old
          to = module.new
        }
    "}
    .to_owned();
    let renamed =
        topic("y").replace("y-${var.unknown}", "${var.other}") + "variable \"other\" {}\n";
    let after = [
        topic("a"),
        renamed,
        call("new", ""),
        moved,
        call("kept", "size = 2"),
        call("counted", "count = 1"),
        call("grown", "count = 3"),
    ];
    repository.write("a/main.tf", after.concat() + variable);
    // Returns the report's indented list of unchecked edits, with each line cut off at its stack.
    let list = || {
        let report = repository.run("check --since=HEAD").out;
        let (_, list) = report.split_once("Not checked:\n").expect(&report);
        let lines = list.lines().map_while(|line| line.strip_prefix("  "));
        Vec::from_iter(lines.map(|line| line.split(" in `a`").next().unwrap().to_owned()))
    };
    // The deleted call has a note of its own.
    assert_eq!(
        list(),
        [
            "deletes `aws_sns_topic.z`",
            "may delete `module.counted`",
            "may replace `aws_sns_topic.y`",
        ]
    );
    let report = repository.run("check --since=HEAD").out;
    assert!(report.contains(" 8 edits not checked.\n"), "{report}");

    repository.write(
        "a/main.tf",
        String::from_iter((0..13).map(|n| topic(&format!("q{n}")))) + variable,
    );
    repository.commit();
    // Only the first 10 of the 13 deletions are listed by name.
    repository.write("a/main.tf", variable);
    assert_eq!(list()[10..], ["plus 3 more risky edits (see `--details`)"]);
}

#[test]
fn removing_a_for_each_key_is_not_described_as_deleting_the_whole_resource() {
    let topics = |names: &str| {
        formatdoc! {r#"
            variable "unknown" {{}}
            resource "aws_sns_topic" "jobs" {{
              for_each = toset([{names}])
              name     = "${{each.key}}-${{var.unknown}}"
            }}
        "#}
    };
    let repository = Repository::new(&[("a", &topics(r#""x", "y""#)), ("b", TOPIC_LOOKUP)]);
    repository.write("a/main.tf", topics(r#""x""#));
    let listed = list_unchecked(&repository).concat();
    assert_contains_but_not(&listed, "deletes instances of `aws_sns_topic.jobs`", "adds");

    repository.write("a/main.tf", "variable \"unknown\" {}\n");
    let listed = list_unchecked(&repository).concat();
    assert_contains_but_not(&listed, "deletes `aws_sns_topic.jobs`", "instances");
}

#[test]
fn backend_config_file_of_no_known_stack_is_named_when_edited_but_only_counted_when_added() {
    let repository = Repository::new(&[("a", TOPIC), ("b", TOPIC_LOOKUP)]);
    let report = || repository.run("check --since=HEAD").out;
    // No `gantrycd.hcl` says which stack uses this file, so its effect is unknown.
    repository.write("a/env/backend.tfvars", "key = \"one\"\n");
    assert_contains_but_not(&report(), "1 edit not checked", "Not checked");

    repository.commit();
    repository.write("a/env/backend.tfvars", "key = \"two\"\n");
    assert_contains_but_not(&report(), "changes `a/env/backend.tfvars`", "adds");
}

#[test]
fn following_the_next_step_for_an_unlinked_variable_file_gets_its_edit_checked() {
    let topic = TOPIC.replace(r#"= "sales""#, "= var.name") + "variable \"name\" {}\n";
    // `init` can assign a lone `common.tfvars`, but not one of two files with unusual names.
    for (files, step) in [
        (&["a/common.tfvars"][..], "run `gantrycd-ls init`"),
        (
            &["a/large.tfvars", "a/small.tfvars"],
            "if you pass `a/large.tfvars`",
        ),
    ] {
        let repository = Repository::new(&[("a", &topic), ("b", TOPIC_LOOKUP)]);
        for file in files {
            repository.write(file, "name = \"sales\"\n");
        }
        repository.commit();
        repository.edit(files[0], "sales", "orders");
        let report = repository.run("check --since=HEAD").out;
        assert_contains_but_not(&report, &format!("Next step: {step}"), "Not checked");

        if files.len() == 1 {
            repository.run("init");
        } else {
            let settings = r#"stack "a" { var_files = ["large.tfvars"] }"#;
            repository.write("gantrycd.hcl", settings);
        }
        let report = repository.run("check --since=HEAD").out;
        assert_contains_but_not(&report, "breaks-reader", "not linked");
    }
}

#[test]
fn new_read_of_an_unresolved_state_is_not_described_as_changing_an_output() {
    let repository = Repository::new(&[("a", TOPIC), ("b", TOPIC_LOOKUP)]);
    let reader = indoc! {r#"
        variable "tier" {}
        data "terraform_remote_state" "r" {
          backend   = "s3"
          workspace = var.tier
          config    = { bucket = "states", key = "elsewhere" }
        }
        output "app" { value = data.terraform_remote_state.r.outputs.app }
    "#};
    repository.write("b/reader.tf", reader);
    let listed = list_unchecked(&repository).concat();
    assert_contains_but_not(&listed, "reads `outputs.app`", "changes");
}

#[test]
fn new_commit_of_an_empty_submodule_is_reported_as_not_checked() {
    let call = "module \"m\" { source = \"../library/net\" }\n";
    let repository = Repository::new(&[("a", call), ("b", TOPIC_LOOKUP)]);
    repository.write(".gitmodules", "[submodule \"library\"]\n\tpath = library\n");
    std::fs::create_dir(repository.path("library")).unwrap();
    let pin = |digit: &str| {
        let commit = digit.repeat(40);
        repository.git(&format!(
            "update-index --add --cacheinfo 160000,{commit},library"
        ));
    };
    let report = || repository.run("check --since=HEAD").out;
    pin("1");
    repository.commit();
    assert_contains_but_not(&report(), "0 errors", "ot checked");

    pin("2");
    let report = report();
    assert!(report.contains("not checked"), "{report}");
    assert!(report.contains("git submodule update --init"), "{report}");
}

#[test]
fn missing_module_is_only_blamed_on_the_submodule_that_contains_it() {
    let call = |source| format!("module \"m\" {{ source = \"{source}\" }}\n");
    for (source, step) in [
        ("../library/net", "run `git submodule update --init`"),
        ("../../templates/net", "verify the module's `source`"),
    ] {
        let repository = Repository::new(&[("a", &call(source)), ("b", TOPIC_LOOKUP)]);
        repository.write(".gitmodules", "[submodule \"library\"]\n\tpath = library\n");
        repository.commit();
        std::fs::create_dir(repository.path("library")).unwrap();
        repository.write("a/main.tf", "");
        let report = repository.run("check --since=HEAD").out;
        assert!(report.contains(&format!("Next step: {step}")), "{report}");
    }
}

#[test]
fn block_that_reads_a_missing_build_artifact_is_not_listed_when_another_file_changes() {
    let objects = indoc! {r#"
        resource "aws_s3_object" "edited" { key = filemd5("${path.module}/page.html") }
        resource "aws_s3_object" "built" { key = filemd5("${path.module}/build/app.zip") }
    "#};
    let repository = Repository::new(&[("a", objects), ("b", TOPIC_LOOKUP)]);
    repository.write("a/page.html", "one");
    repository.commit();
    repository.write("a/page.html", "two");
    assert_contains_but_not(&list_unchecked(&repository).concat(), ".edited`", ".built`");
}

#[test]
fn unchecked_replacement_is_described_with_only_the_arguments_that_force_it() {
    let subnet = |number: u8| {
        formatdoc! {r#"
            resource "aws_subnet" "main" {{
              vpc_id     = "vpc-1"
              cidr_block = "10.0.{number}.0/24"
              tags       = {{ Size = {number} }}
            }}
        "#}
    };
    let repository = Repository::new(&[("a", &subnet(1)), ("b", TOPIC_LOOKUP)]);
    repository.write("a/main.tf", subnet(2));
    let report = repository.run("check --since=HEAD").out;
    assert_contains_but_not(&report, "because of `cidr_block` (", "`tags`");
}

#[test]
fn terraform_lock_file_is_not_mistaken_for_a_file_that_a_resource_reads() {
    let image = indoc! {r#"
        variable "directory" {}
        resource "docker_image" "app" {
          triggers = { hash = filesha1("${var.directory}/main.go") }
        }
    "#};
    let repository = Repository::new(&[("a", image), ("b", TOPIC_LOOKUP)]);
    repository.write("a/.terraform.lock.hcl", "# upgraded\n");
    assert_eq!(list_unchecked(&repository), NOTHING);

    // The directory in the `filesha1` call is unknown, so the image may read this file.
    repository.write("a/main.go", "package main\n");
    assert_contains_but_not(
        &list_unchecked(&repository).concat(),
        "`docker_image.app`",
        "deletes",
    );
}

#[test]
fn deleted_stack_comes_first_in_the_list_of_unchecked_edits() {
    let vpc = "resource \"aws_vpc\" \"main\" {}\n";
    let repository = Repository::new(&[("a", vpc), ("b", TOPIC_LOOKUP), ("c", vpc)]);
    repository.write("a/main.tf", "");
    repository.delete_directory("c");
    let report = repository.run("check --since=HEAD").out;
    assert!(
        report.contains("Not checked:\n  deletes stack `c`"),
        "{report}"
    );
    assert!(report.contains("2 edits not checked"), "{report}");
}

#[test]
fn an_unreadable_file_in_another_stack_is_not_mentioned_for_a_harmless_edit() {
    let logs = |days: u8| {
        formatdoc! {r#"
            resource "aws_cloudwatch_log_group" "app" {{
              retention_in_days = {days}
            }}
        "#}
    };
    // Stack `b` has a syntax error, and the edit to `a` only changes a retention period.
    let repository = Repository::new(&[("a", &logs(7)), ("b", "resource {")]);
    repository.write("a/main.tf", logs(14));
    let report = |options| repository.run(&format!("check --since=HEAD{options}")).out;
    // "ot checked" matches both "Not checked" and "not checked".
    assert_contains_but_not(&report(""), "0 errors", "ot checked");
    assert_contains_but_not(&report(" --details"), "b/main.tf", "edit not checked");

    // The file does matter once the change itself edits it.
    repository.write("b/main.tf", "resource { x");
    assert!(report("").contains("ot checked"), "{}", report(""));
}

#[test]
fn new_caller_of_an_edited_module_is_listed_as_adding_rather_than_replacing() {
    let topic_named_by = |variable: &str| {
        TOPIC.replace(r#"= "sales""#, &format!("= var.{variable}"))
            + "variable \"x\" {}\nvariable \"y\" {}\n"
    };
    let call = indoc! {r#"
        variable "x" {}
        variable "y" {}
        module "m" {
          source = "../m"
          x = var.x
          y = var.y
        }
    "#};
    let repository = Repository::new(&[("a", call), ("b", "")]);
    repository.write("m/main.tf", topic_named_by("x"));
    repository.commit();
    // The change names the module's topic after another variable, and adds a call in stack `b`.
    repository.write("m/main.tf", topic_named_by("y"));
    repository.write("b/main.tf", call);
    let report = repository.run("check --since=HEAD").out;
    assert!(
        report.contains("may replace `module.m.aws_sns_topic.sales` in `a`, because of `name`"),
        "{report}"
    );
    let listed = list_unchecked(&repository).concat();
    let addition = "adds `module.m.aws_sns_topic.sales` in stack `b`";
    assert!(listed.contains(addition), "{listed}");
}

#[test]
fn only_edits_that_could_not_be_checked_are_listed() {
    let repository = Repository::new(&[
        ("a", &format!("{TOPIC}variable \"unknown\" {{}}\n")),
        ("b", CALL),
    ]);
    // Each case is an edit, and the line that lists it, or an empty string if it isn't listed.
    for (file, old, new, expected) in [
        // Neither an argument that can be updated in place nor a comment can break anything.
        (
            "a/main.tf",
            "  name",
            "  display_name = var.unknown\n  name",
            "",
        ),
        ("b/main.tf", "locals", "# A comment\nlocals", ""),
        // The topic's name becomes unknown.
        (
            "a/main.tf",
            r#"= "sales""#,
            "= var.unknown",
            "(unknown value): may replace `aws_sns_topic.sales` in stack `a`",
        ),
        // The topic is deleted, and the module in stack `b` may use it.
        (
            "a/main.tf",
            TOPIC,
            "",
            "(module not downloaded in stack `b`, which may use the same object): \
             deletes `aws_sns_topic.sales` in stack `a`",
        ),
        // The module's input changes.
        (
            "b/main.tf",
            "one",
            "two",
            "(module not downloaded): changes `module.m` in stack `b`",
        ),
        // Deleting its call is reported as `unchecked-module` instead.
        ("b/main.tf", CALL, "", ""),
    ] {
        repository.edit(file, old, new);
        assert_eq!(list_unchecked(&repository).concat(), expected, "{new}");
        repository.git("checkout .");
    }
}

#[test]
fn import_of_a_vpc_id_is_listed_as_not_checked_until_the_other_stacks_have_state() {
    let repository = Repository::new(&[("a", TOPIC), ("b", CALL)]);
    let topic = json!({ "arn": TOPIC_ARN, "name": "sales" });
    repository.import_state("a", &[("aws_sns_topic.sales", topic)]);
    // AWS generates the ID of a VPC, so only state can show whether stack `b` has it too.
    repository.write(
        "a/imports.tf",
        indoc! {r#"
            resource "aws_vpc" "main" { cidr_block = "10.0.0.0/16" }
            import {
              to = aws_vpc.main
              id = "vpc-0123456789abcdef0"
            }
        "#},
    );
    assert_eq!(
        list_unchecked(&repository).concat(),
        "(stacks without state may also use it): imports `aws_vpc.main` in stack `a`"
    );
    repository.import_state("b", &[]);
    assert_eq!(list_unchecked(&repository).concat(), "");
}

#[test]
fn import_is_listed_as_not_checked_if_an_undownloaded_module_may_manage_the_object() {
    let import = indoc! {r#"
        import {
          to = aws_s3_bucket.logs
          id = "shop-logs"
        }
    "#};
    // Each case is the code of stack `b`, the code added to stack `a`, and whether that is listed.
    for (other, added, is_listed) in [
        (CALL, format!("{BUCKET}{import}"), true),
        // Without the import, the bucket is new.
        (CALL, BUCKET.to_owned(), false),
        // All the code of stack `b` is known, and it doesn't manage the bucket.
        (TOPIC_LOOKUP, format!("{BUCKET}{import}"), false),
    ] {
        let repository = Repository::new(&[("a", TOPIC), ("b", other)]);
        let topic = json!({ "arn": TOPIC_ARN, "name": "sales" });
        repository.import_state("a", &[("aws_sns_topic.sales", topic.clone())]);
        repository.write("a/logs.tf", added);
        let lines = list_unchecked(&repository).concat();
        assert_eq!(
            lines.contains("imports `aws_s3_bucket.logs`"),
            is_listed,
            "{lines}"
        );
        assert_eq!(lines.contains("in stack `b`"), is_listed, "{lines}");
        // The state of stack `b` shows what its module manages.
        repository.import_state("b", &[("data.aws_sns_topic.sales", topic)]);
        let lines = list_unchecked(&repository).concat();
        assert!(!lines.contains("imports"), "{lines}");
    }
}

#[test]
fn added_or_deleted_provider_block_is_listed_as_not_checked_if_it_may_change_the_aws_account() {
    let with_profile = indoc! {r#"
        provider "aws" {
          profile = "prod"
        }
    "#};
    let with_alias = with_profile.replace("  profile", "  alias = \"other\"\n  profile");
    let with_retries = indoc! {r#"
        provider "aws" {
          max_retries = 3
        }
    "#};
    // Each case is a provider block, the stack's other code, and whether the block is listed.
    for (provider, code, is_listed) in [
        (with_profile, TOPIC, true),
        (with_profile, CALL, true),
        // Nothing uses the provider.
        (with_profile, "locals {}\n", false),
        // The topic doesn't use the aliased configuration.
        (&with_alias, TOPIC, false),
        // Retries have no bearing on the account.
        (with_retries, TOPIC, false),
    ] {
        let repository = Repository::new(&[("a", code)]);
        let setup = repository.read("a/setup.tf");
        // Remove the usual provider block, then add `provider` in one change and delete it in the
        // next.
        repository.write("a/setup.tf", setup.split("provider").next().unwrap());
        for next in [provider, ""] {
            repository.commit();
            repository.write("a/provider.tf", next);
            let lines = list_unchecked(&repository).concat();
            assert_eq!(lines.contains("`provider.aws"), is_listed, "{next}{lines}");
        }
    }
}

#[test]
fn edit_to_a_block_with_an_unknown_for_each_is_listed_as_not_checked() {
    // The bucket is named `each.key`. gantrycd-ls can't evaluate `convert`, so the keys of its
    // `for_each` are unknown.
    let bucket = BUCKET.replace(
        "\"shop-logs\"",
        "each.key\n  for_each = convert([\"shop-logs\"], set(string))",
    );
    let repository = Repository::new(&[("a", &bucket)]);
    repository.import_state(
        "a",
        &[(r#"aws_s3_bucket.logs["shop-logs"]"#, behind::bucket("logs"))],
    );
    repository.edit("a/main.tf", "shop-logs", "shop-audit");
    assert_eq!(
        list_unchecked(&repository),
        ["(unknown value): may delete `aws_s3_bucket.logs` in stack `a`, losing its data"]
    );
}

#[test]
fn deleted_output_is_listed_as_not_checked_if_a_terragrunt_dependency_path_is_unknown() {
    // Each case is the body of a Terragrunt `dependency` block whose path we can't evaluate, and
    // the way to refer to that dependency.
    for (body, reference) in [
        (r#"config_path = get_env("OWNER")"#, "s"),
        (
            "expansion { for_each = toset([\"a\"]) }\n  config_path = \"../${each.key}\"",
            r#"s["a"]"#,
        ),
    ] {
        let repository = Repository::new(&[
            ("a", "output \"arn\" { value = 1 }\n"),
            ("b", "variable \"arn\" {}\n"),
        ]);
        repository.write("a/terragrunt.hcl", "");
        repository.write(
            "b/terragrunt.hcl",
            formatdoc! {r#"
                dependency "s" {{
                  {body}
                }}
                inputs = {{ arn = dependency.{reference}.outputs.arn }}
            "#},
        );
        repository.commit();
        // Rename the output `arn` to `id`.
        repository.edit("a/main.tf", "arn", "id");
        assert_eq!(
            list_unchecked(&repository),
            ["(unresolved backend or remote state): deletes `output.arn` in stack `a`"]
        );
    }
}

/// Commits and applies stack `a` with a topic, and stack `b`, which reads it.
fn with_applied_reader() -> Repository {
    let repository = Repository::new(&[("a", TOPIC), ("b", TOPIC_LOOKUP)]);
    let topic = json!({ "arn": TOPIC_ARN, "name": "sales" });
    repository.import_state("a", &[("aws_sns_topic.sales", topic.clone())]);
    repository.import_state("b", &[("data.aws_sns_topic.sales", topic)]);
    repository
}

#[test]
fn changed_provider_region_is_listed_as_not_checked_until_it_is_committed() {
    let repository = with_applied_reader();
    let setup = repository.read("a/setup.tf");
    repository.write("a/setup.tf", setup.replace("eu-west-1", "eu-west-2"));
    let report = repository.run("check --since=HEAD").out;
    let touched = "stack `a` may replace `aws_sns_topic.sales`, which stack `b` uses (edited: \
                   `provider`)";
    assert!(report.contains(touched), "{report}");
    assert!(
        list_unchecked(&repository)
            .concat()
            .contains("`provider.aws` in stack `a`")
    );
    repository.commit();
    repository.write("a/more.tf", "locals { x = 1 }\n");
    assert_eq!(list_unchecked(&repository), NOTHING);
}

#[test]
fn removed_block_without_lifecycle_is_reported_as_possibly_destroying() {
    let repository = Repository::new(&[("a", TOPIC), ("b", TOPIC_LOOKUP)]);
    // Terraform destroys the topic but OpenTofu keeps it, and nothing shows which one is in use.
    repository.write(
        "a/main.tf",
        indoc! {"
            removed {
              from = aws_sns_topic.sales
            }
        "},
    );
    let report = repository.run("check --since=HEAD").out;
    assert!(
        report.contains("may delete `aws_sns_topic.sales`"),
        "{report}"
    );
}

#[test]
fn edit_is_listed_as_not_checked_only_if_it_can_change_an_unknown_bucket_name_or_instance_count() {
    // The bucket's `count` and name and the module's `for_each` are all unknown. `local.loop`
    // refers to itself, which must not send the comparison into a loop.
    let code = indoc! {r#"
        variable "env" {}
        variable "other" {}
        locals {
          sites = { prod = { name = "shop", days = 30 } }
          loop  = local.loop.next
        }
        resource "aws_s3_bucket" "b" {
          count         = contains(["dev", "prod"], title(var.env)) ? 1 : 0
          bucket        = "${local.sites[title(var.env)].name}-${upper(var.other)}${local.loop}"
          force_destroy = local.sites[var.env].days > 7
        }
        module "m" {
          source   = "./m"
          for_each = toset([for it in var.other : it if it != "test"])
        }
    "#};
    let repository = Repository::new(&[("a", code)]);
    repository.write("a/m/main.tf", TOPIC);
    repository.commit();
    let bucket = Some("aws_s3_bucket.b");
    let moved = indoc! {r#"
        moved {
          from = aws_s3_bucket.b
          to = aws_s3_bucket.c
        }
        resource "aws_s3_bucket" "c""#};
    let edits = [
        // This may change the count.
        (r#""dev", "prod""#, "\"dev\"", bucket),
        // These may change the bucket's name.
        ("\"shop\"", "\"store\"", bucket),
        ("var.env)].name", "var.other)].name", bucket),
        ("upper(", "lower(", bucket),
        ("upper(var.other)", "upper(var.env)", bucket),
        // The resource is renamed without a `moved` block, and its old address gets a warning.
        ("\"b\"", "\"c\"", Some("aws_s3_bucket.c")),
        // This may change the module's instances.
        (
            r#"!= "test""#,
            r#"== "test""#,
            Some("module.m.aws_sns_topic.sales"),
        ),
        // `days` only affects `force_destroy`.
        ("days = 30", "days = 1", None),
        // Only the formatting changes.
        (
            r#""dev", "prod""#,
            "\n\"dev\", # a comment\n\"prod\",\n",
            None,
        ),
        // The resource is renamed with a `moved` block.
        (r#"resource "aws_s3_bucket" "b""#, moved, None),
    ];
    assert_listed(&repository, "a/main.tf", &edits);
}

#[test]
fn new_resource_or_provider_edit_is_listed_as_not_checked_only_if_it_could_cause_a_duplicate() {
    // Each of the first edits replaces the `# new` placeholder with new blocks.
    let repository = Repository::new(&[(
        "a",
        indoc! {r#"
            data "aws_route53_zone" "z" { name = "shop.example" }
            # new
        "#},
    )]);
    repository.use_profile("a", "shop");
    repository.commit();
    let record = indoc! {r#"
        resource "aws_route53_record" "r" {
          zone_id = data.aws_route53_zone.z.zone_id
          name = "api"
          type = "A"
        }"#};
    let network = indoc! {r#"
        resource "aws_vpc" "v" {}
        resource "aws_security_group" "g" {
          name = "web"
          vpc_id = aws_vpc.v.id
        }"#};
    let import = indoc! {r#"
        variable "id" {}
        resource "aws_vpc" "v" {}
        import {
          to = aws_vpc.v
          id = var.id
        }"#};
    let edits = [
        // The record's zone ID is unknown.
        ("# new", record, Some("aws_route53_record.r")),
        // We don't know what identifies an object of this type.
        (
            "# new",
            r#"resource "aws_novelty" "n" {}"#,
            Some("aws_novelty.n"),
        ),
        // The imported ID is unknown.
        ("# new", import, Some("aws_vpc.v")),
        // A new VPC gets a fresh ID, so neither it nor a group inside it can already exist.
        ("# new", network, None),
        // This resource has no object in the cloud.
        ("# new", r#"resource "null_resource" "n" {}"#, None),
    ];
    assert_listed(&repository, "a/main.tf", &edits);
    // Another profile may mean another account, but the number of retries doesn't.
    let edits = [
        ("\"shop\"", "\"other\"", Some("provider.aws")),
        ("\"shop\"", "\"shop\"\n  max_retries = 3", None),
    ];
    assert_listed(&repository, "a/setup.tf", &edits);
}

#[test]
fn edits_that_depend_on_an_unknown_backend_key_are_listed_as_not_checked() {
    let reader = indoc! {r#"
        data "terraform_remote_state" "net" {
          backend = "s3"
          config  = { bucket = "states", key = "network", region = "eu-west-1" }
        }
        output "copy" { value = data.terraform_remote_state.net.outputs.vpc }
    "#};
    let outputs = indoc! {r#"
        output "vpc" { value = 1 }
        output "spare" { value = 2 }
    "#};
    let repository = Repository::new(&[("net", outputs), ("app", reader)]);
    // Move the backend key of stack `net` to a file that no stack is known to use, so `app` may or
    // may not be reading `net`.
    repository.edit("net/setup.tf", r#"key    = "net""#, "");
    repository.write("backends/prod.tfbackend", "key = \"network\"\n");
    repository.commit();
    // Renaming an output only matters if `app` reads one with that name.
    assert_listed(
        &repository,
        "net/main.tf",
        &[("vpc", "id", Some("output.vpc")), ("spare", "id", None)],
    );
    // The backend's bucket changes.
    assert_listed(
        &repository,
        "net/setup.tf",
        &[("states", "others", Some("backend"))],
    );
    // The consumer reads another output, which may not exist.
    assert_listed(
        &repository,
        "app/main.tf",
        &[(".vpc", ".subnet", Some("outputs.subnet"))],
    );
    // The key in the file changes, or only its formatting does.
    let file = "backends/prod.tfbackend";
    assert_listed(
        &repository,
        file,
        &[
            ("network", "other", Some(file)),
            ("key = ", "# a comment\nkey=", None),
        ],
    );
}

#[test]
fn unknown_terragrunt_input_is_listed_as_not_checked_only_if_it_is_edited() {
    let code = indoc! {r#"
        variable "name" {}
        variable "title" {}
        resource "aws_sns_topic" "t" {
          name = var.name
          display_name = var.title
        }
    "#};
    let repository = Repository::new(&[("a", code)]);
    let unit = indoc! {r#"
        locals { prefix = run_cmd("whoami") }
        inputs = {
          name = local.prefix
          title = "Sales"
        }
    "#};
    repository.write("a/terragrunt.hcl", unit);
    repository.commit();
    // Only the first edit changes the unknown input, `name`.
    let edits = [
        ("whoami", "hostname", Some("aws_sns_topic.t")),
        ("Sales", "Orders", None),
    ];
    assert_listed(&repository, "a/terragrunt.hcl", &edits);
}

#[test]
fn tfvars_edit_is_listed_as_not_checked_until_gantrycd_init_assigns_the_file_to_a_stack() {
    const FILE: &str = "a/envs/prod.tfvars";
    let topic = TOPIC.replace(r#"= "sales""#, "= var.name") + "variable \"name\" {}\n";
    let repository = Repository::new(&[("a", &topic), ("b", TOPIC_LOOKUP)]);
    repository.write(FILE, "name = \"sales\"\n");
    repository.commit();
    // Adding a comment to the file changes no value.
    assert_listed(&repository, FILE, &[("name ", "# a comment\nname", None)]);

    // Changing the value is listed in every format, but doesn't fail the check.
    repository.edit(FILE, "sales", "orders");
    let checked = repository.run("check --since=HEAD --fail-on=information");
    assert_eq!(checked.code, Some(0));
    assert!(checked.out.contains("1 edit not checked"), "{checked:?}");
    let annotations = repository.run("check --since=HEAD --format=github");
    assert!(
        annotations.err.contains("1 edit not checked"),
        "{annotations:?}"
    );
    let markdown = repository.run("check --since=HEAD --format=markdown").out;
    assert!(
        markdown.contains("not everything was compared"),
        "{markdown}"
    );
    let report = json(&repository.run("check --since=HEAD --format=json"));
    assert!(
        report["summary"]["since"]["unchecked"][0]
            .to_string()
            .contains(FILE)
    );
    // The editor's diagnostics are written as `LINE SEVERITY CODE`.
    let problems = || TestEditor::start(repository.root()).problems(FILE);
    assert_eq!(problems(), ["1 information unused-var-file"]);

    // `gantrycd-ls init` adds the file to the stack's `var_files`, so the rename can be checked.
    repository.run("init");
    assert_eq!(repository.new_findings(), ["warning breaks-reader a"]);
    assert_eq!(list_unchecked(&repository), NOTHING);
    assert_eq!(problems(), ["1 warning breaks-reader"]);
}

#[test]
fn edit_to_one_stacks_tfvars_file_is_listed_as_not_checked_if_another_stack_may_use_it_too() {
    let topic = TOPIC.replace(r#"= "sales""#, "= var.name") + "variable \"name\" {}\n";
    let repository = Repository::new(&[("a", &topic), ("b", "variable \"name\" {}\n")]);
    // `gantrycd.hcl` assigns the file to stack `b`. If the file is outside the directory of `b`,
    // stack `a` may use it too.
    for (file, subject) in [("b/prod.tfvars", None), ("prod.tfvars", Some("var.name"))] {
        repository.write(file, "name = \"sales\"\nsize = 1\n");
        let settings = format!("stack \"b\" {{ var_files = [\"../{file}\"] }}\n");
        repository.write("gantrycd.hcl", settings);
        repository.commit();
        // Edit `name`, and then `size`, which no stack declares.
        let edits = [("sales", "orders", subject), ("1", "2", None)];
        assert_listed(&repository, file, &edits);
    }
}

#[test]
fn gantrycd_init_does_not_assign_ambiguous_or_example_variable_files() {
    // The stack has either two competing files, or one that is only an example.
    for files in [&["dev", "prod"][..], &["prod.example"]] {
        let repository = Repository::new(&[("a", "variable \"name\" {}\n")]);
        for name in files {
            repository.write(&format!("a/{name}.tfvars"), "name = \"sales\"\n");
        }
        repository.run("init");
        let settings = fs::read_to_string(repository.path("gantrycd.hcl")).unwrap_or_default();
        assert!(!settings.contains("var_files ="), "{settings}");
    }
}

#[test]
fn new_topic_is_listed_as_not_checked_if_a_partly_unknown_name_in_another_stack_could_match() {
    // This name starts with `s`, so it could be `sales` but not `orders`.
    let other = TOPIC.replace(r#"= "sales""#, r#"= "s${var.rest}""#) + "variable \"rest\" {}\n";
    let repository = Repository::new(&[("a", "# new\n"), ("b", &other)]);
    let orders = TOPIC.replace("sales", "orders");
    assert_listed(
        &repository,
        "a/main.tf",
        &[
            ("# new", TOPIC, Some("aws_sns_topic.sales")),
            ("# new", &orders, None),
        ],
    );
}

#[test]
fn edit_to_a_disabled_block_is_listed_as_not_checked_if_a_variable_file_may_enable_it() {
    let topic = TOPIC.replace("  name", "  count = var.is_on ? 1 : 0\n  name");
    let code = format!("variable \"is_on\" {{ default = false }}\n{topic}");
    let repository = Repository::new(&[("a", &code), ("b", TOPIC_LOOKUP)]);
    // Delete the topic, or rename it.
    let edits = |listed| {
        [
            (&*topic, "", listed),
            (r#"= "sales""#, r#"= "orders""#, listed),
        ]
    };
    assert_listed(&repository, "a/main.tf", &edits(None));
    repository.write("environments/prod.tfvars", "is_on = true\n");
    repository.commit();
    assert_listed(
        &repository,
        "a/main.tf",
        &edits(Some("aws_sns_topic.sales")),
    );
}

#[test]
fn deletion_does_not_hide_other_unchecked_edits_in_its_stack() {
    let code = indoc! {r#"
        resource "aws_ecs_cluster" "c" { name = "c" }
        resource "aws_iam_group" "q" {
          for_each = toset(["one", "two"])
          name     = each.key
          lifecycle { prevent_destroy = true }
        }
    "#};
    let repository = Repository::new(&[("a", &format!("{code}{TOPIC}"))]);
    repository.use_profile("a", "shop");
    repository.commit();
    let import = indoc! {r#"
        import {
          to = aws_ecs_cluster.c
          id = "c"
        }
    "#};
    // Delete the topic, drop one of the groups, and import the cluster, all in one change.
    repository.write("a/main.tf", code.replace(r#", "two""#, "") + import);
    let lines = list_unchecked(&repository).concat();
    for block in [
        "aws_ecs_cluster.c",
        "aws_iam_group.q",
        "aws_sns_topic.sales",
    ] {
        assert!(lines.contains(block), "{lines}");
    }
}
