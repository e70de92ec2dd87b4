//! Tests that a report lists the edits that couldn't be checked, for example because a name is
//! unknown or a module isn't downloaded, but leaves out limitations that are unrelated to the
//! change. In the test names, "listed" means listed as not checked.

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

/// Lists the unchecked edits as `(CAUSE): EFFECT NAMES`.
pub(super) fn list_unchecked(repository: &Repository) -> Vec<String> {
    let report = json(&repository.run("check --since=HEAD --format=json"));
    let lines = report["summary"]["since"]["unchecked"].as_array().unwrap();
    lines
        .iter()
        .map(|line| line.as_str().unwrap().strip_prefix("Not checked ").unwrap())
        .map(|line| line.split_once(". ").expect("a remedy").0.to_owned())
        .collect()
}

#[test]
fn deletions_and_replacements_are_listed_by_name_and_other_edits_are_counted() {
    let queue = |name: &str| {
        formatdoc! {r#"
            resource "aws_sqs_queue" "{name}" {{
              name = "{name}-${{var.open}}"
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
    let variable = "variable \"open\" {}\n";
    let before = [
        queue("z"),
        queue("y"),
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
    let renamed = queue("y").replace("y-${var.open}", "${var.other}") + "variable \"other\" {}\n";
    let after = [
        queue("a"),
        renamed,
        call("new", ""),
        moved,
        call("kept", "size = 2"),
        call("counted", "count = 1"),
        call("grown", "count = 3"),
    ];
    repository.write("a/main.tf", after.concat() + variable);
    let list = || {
        let report = repository.run("check --since=HEAD").out;
        let (_, list) = report.split_once("other stacks:\n").expect(&report);
        let lines = list.lines().map_while(|line| line.strip_prefix("  "));
        Vec::from_iter(lines.map(|line| line.split(" in `a`").next().unwrap().to_owned()))
    };
    let mut lines = list();
    lines[..2].sort();
    assert_eq!(
        lines,
        [
            "deletes `aws_sqs_queue.z`",
            "deletes `module.gone`",
            "may delete `module.counted`",
            "may replace `aws_sqs_queue.y`",
            "plus 3 updates and 2 additions",
        ]
    );

    repository.write(
        "a/main.tf",
        String::from_iter((0..13).map(|n| queue(&format!("q{n}")))) + variable,
    );
    repository.commit();
    // Only the first 10 of the 13 deletions are listed by name.
    repository.write("a/main.tf", variable);
    assert_eq!(list()[10..], ["plus 3 deletions"]);
}

#[test]
fn removing_a_key_is_not_described_as_deleting_the_whole_resource() {
    let queues = |names: &str| {
        formatdoc! {r#"

            variable "open" {{}}
            resource "aws_sqs_queue" "jobs" {{
              for_each = toset([{names}])
              name     = "${{each.key}}-${{var.open}}"
            }}
        "#}
    };
    let repository = Repository::new(&[("a", &queues(r#""x", "y""#)), ("b", TOPIC_LOOKUP)]);
    repository.write("a/main.tf", queues(r#""x""#));
    let listed = list_unchecked(&repository).concat();
    assert_contains_but_not(&listed, "deletes instances of `aws_sqs_queue.jobs`", "adds");

    repository.write("a/main.tf", "variable \"open\" {}\n");
    let listed = list_unchecked(&repository).concat();
    assert_contains_but_not(&listed, "deletes `aws_sqs_queue.jobs`", "instances");
}

#[test]
fn unassigned_backend_file_is_a_next_step_only_if_it_existed_in_the_base() {
    let repository = Repository::new(&[("a", TOPIC), ("b", TOPIC_LOOKUP)]);
    let report = || repository.run("check --since=HEAD").out;
    repository.write("a/env/backend.tfvars", "key = \"one\"\n");
    assert_contains_but_not(&report(), "adds `a/env/backend.tfvars`", "Next step");

    repository.commit();
    repository.write("a/env/backend.tfvars", "key = \"two\"\n");
    assert_contains_but_not(&report(), "Next step", "adds");
}

#[test]
fn a_replacement_only_names_the_arguments_that_force_it() {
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
fn a_lock_file_is_not_mistaken_for_a_file_that_a_resource_reads() {
    let image = indoc! {r#"

        variable "directory" {}
        resource "docker_image" "app" {
          triggers = { hash = filesha1("${var.directory}/main.go") }
        }
    "#};
    let repository = Repository::new(&[("a", image), ("b", TOPIC_LOOKUP)]);
    repository.write("a/.terraform.lock.hcl", "# upgraded\n");
    assert_eq!(list_unchecked(&repository), NOTHING);

    repository.write("a/main.go", "package main\n");
    assert_contains_but_not(
        &list_unchecked(&repository).concat(),
        "`docker_image.app`",
        "deletes",
    );
}

#[test]
fn a_deleted_stack_is_listed_first_and_counted() {
    let vpc = "resource \"aws_vpc\" \"main\" {}\n";
    let repository = Repository::new(&[("a", vpc), ("b", TOPIC_LOOKUP), ("c", vpc)]);
    repository.write("a/main.tf", "");
    std::fs::remove_dir_all(repository.path("c")).unwrap();
    let report = repository.run("check --since=HEAD").out;
    assert!(
        report.contains("other stacks:\n  deletes stack `c`"),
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
    let repository = Repository::new(&[("a", &logs(7)), ("b", "resource {")]);
    repository.write("a/main.tf", logs(14));
    let report = |options| repository.run(&format!("check --since=HEAD{options}")).out;
    assert_contains_but_not(&report(""), "0 errors", "ot checked");
    assert_contains_but_not(&report(" --details"), "b/main.tf", "edit not checked");

    repository.write("b/main.tf", "resource { x");
    assert!(report("").contains("ot checked"), "{}", report(""));
}

#[test]
fn a_stack_that_starts_to_call_a_module_is_not_said_to_replace_its_resources() {
    let topic = |name: &str| {
        TOPIC.replace(r#"= "sales""#, &format!("= var.{name}"))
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
    repository.write("m/main.tf", topic("x"));
    repository.commit();
    repository.write("m/main.tf", topic("y"));
    repository.write("b/main.tf", call);
    let report = repository.run("check --since=HEAD").out;
    assert!(
        report.contains("may replace `module.m.aws_sns_topic.sales` in `a`, because of `name`"),
        "{report}"
    );
    assert!(report.contains("plus 1 addition in `b`"), "{report}");
}

#[test]
fn only_edits_that_could_not_be_checked_are_listed() {
    let repository = Repository::new(&[
        ("a", &format!("{TOPIC}variable \"open\" {{}}\n")),
        ("b", CALL),
    ]);
    for (file, old, new, expected) in [
        (
            "a/main.tf",
            "  name",
            "  display_name = var.open\n  name",
            "",
        ),
        ("b/main.tf", "locals", "# A comment\nlocals", ""),
        (
            "a/main.tf",
            r#"= "sales""#,
            "= var.open",
            "(unknown value): may replace `aws_sns_topic.sales` in stack `a`",
        ),
        (
            "a/main.tf",
            TOPIC,
            "",
            "(module not downloaded in stack `b`, which may use the same object): \
             deletes `aws_sns_topic.sales` in stack `a`",
        ),
        (
            "b/main.tf",
            "one",
            "two",
            "(module not downloaded): changes `module.m` in stack `b`",
        ),
        (
            "b/main.tf",
            CALL,
            "",
            "(module not downloaded): deletes `module.m` in stack `b`",
        ),
    ] {
        repository.edit(file, old, new);
        assert_eq!(list_unchecked(&repository).concat(), expected, "{new}");
        repository.git("checkout .");
    }
}

#[test]
fn import_of_a_generated_id_is_listed_until_the_other_stacks_have_state() {
    let repository = Repository::new(&[("a", TOPIC), ("b", CALL)]);
    let topic = json!({ "arn": TOPIC_ARN, "name": "sales" });
    repository.import_state("a", &[("aws_sns_topic.sales", topic)]);
    let import = |block: &str, address: &str, id: &str| {
        let text = formatdoc! {"
            {block}
            import {{
              to = {address}
              id = {id:?}
            }}
        "};
        repository.write("a/imports.tf", text);
        list_unchecked(&repository).concat()
    };
    let vpc = r#"resource "aws_vpc" "main" { cidr_block = "10.0.0.0/16" }"#;
    assert_eq!(
        import(vpc, "aws_vpc.main", "vpc-0123456789abcdef0"),
        "(stacks without state may also use it): imports `aws_vpc.main` in stack `a`"
    );
    repository.import_state("b", &[]);
    assert_eq!(list_unchecked(&repository).concat(), "");
}

#[test]
fn an_import_is_listed_if_a_missing_module_may_manage_the_object() {
    let import = indoc! {r#"
        import {
          to = aws_s3_bucket.logs
          id = "shop-logs"
        }
    "#};
    for (other, added, is_listed) in [
        (CALL, format!("{BUCKET}{import}"), true),
        (CALL, BUCKET.to_owned(), false),
        (TOPIC_LOOKUP, format!("{BUCKET}{import}"), false),
    ] {
        let repository = Repository::new(&[("a", TOPIC), ("b", other)]);
        let topic = json!({ "arn": TOPIC_ARN, "name": "sales" });
        repository.import_state("a", &[("aws_sns_topic.sales", topic.clone())]);
        repository.write("a/logs.tf", added);
        let lines = list_unchecked(&repository).concat();
        assert_eq!(lines.contains("`aws_s3_bucket.logs`"), is_listed, "{lines}");
        assert_eq!(lines.contains("in stack `b`"), is_listed, "{lines}");
        repository.import_state("b", &[("data.aws_sns_topic.sales", topic)]);
        assert_eq!(list_unchecked(&repository), NOTHING);
    }
}

#[test]
fn added_or_deleted_default_provider_is_listed_if_it_may_change_the_account() {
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
    for (provider, code, is_listed) in [
        (with_profile, TOPIC, true),
        (with_profile, CALL, true),
        (with_profile, "locals {}\n", false),
        (&with_alias, TOPIC, false),
        (with_retries, TOPIC, false),
    ] {
        let repository = Repository::new(&[("a", code)]);
        let setup = repository.read("a/setup.tf");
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
fn edit_to_a_block_with_an_unknown_for_each_is_listed() {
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
        ["(unknown value): may replace `aws_s3_bucket.logs` in stack `a`"]
    );
}

#[test]
fn deleted_output_is_listed_if_a_dependency_path_cannot_be_resolved() {
    for (body, read) in [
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
                inputs = {{ arn = dependency.{read}.outputs.arn }}
            "#},
        );
        repository.commit();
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
fn changed_provider_region_is_listed_only_for_the_change_that_makes_it() {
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
fn bare_removed_block_may_destroy_its_object_if_the_cli_in_use_is_unknown() {
    let repository = with_applied_reader();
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
        report.contains("stack `a` may destroy `aws_sns_topic.sales`"),
        "{report}"
    );
}

/// Tries each edit to `file` separately. An edit is given as the old text, the new text, and the
/// subject that the report should list as not checked, if any.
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
fn edit_is_listed_only_if_it_can_change_an_unknown_name_or_count() {
    let code = indoc! {r#"
        variable "env" {}
        variable "other" {}
        locals {
          sites = { prod = { name = "shop", days = 30 } }
          loop  = local.loop.next
        }
        resource "aws_s3_bucket" "b" {
          count         = contains(["dev", "prod"], var.env) ? 1 : 0
          bucket        = "${local.sites[var.env].name}-${upper(var.other)}${local.loop}"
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
        (r#""dev", "prod""#, "\"dev\"", bucket),
        ("\"shop\"", "\"store\"", bucket),
        ("[var.env].name", "[var.other].name", bucket),
        ("upper(", "lower(", bucket),
        ("upper(var.other)", "upper(var.env)", bucket),
        ("\"b\"", "\"c\"", bucket),
        (
            r#"!= "test""#,
            r#"== "test""#,
            Some("module.m.aws_sns_topic.sales"),
        ),
        ("days = 30", "days = 1", None),
        (
            r#""dev", "prod""#,
            "\n\"dev\", # a comment\n\"prod\",\n",
            None,
        ),
        (r#"resource "aws_s3_bucket" "b""#, moved, None),
    ];
    assert_listed(&repository, "a/main.tf", &edits);
}

#[test]
fn a_new_resource_is_listed_only_if_it_can_collide() {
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
        ("# new", record, Some("aws_route53_record.r")),
        (
            "# new",
            r#"resource "aws_novelty" "n" {}"#,
            Some("aws_novelty.n"),
        ),
        ("# new", import, Some("aws_vpc.v")),
        ("# new", network, None),
        ("# new", r#"resource "null_resource" "n" {}"#, None),
    ];
    assert_listed(&repository, "a/main.tf", &edits);
    let edits = [
        ("\"shop\"", "\"other\"", Some("provider.aws")),
        ("\"shop\"", "\"shop\"\n  max_retries = 3", None),
    ];
    assert_listed(&repository, "a/setup.tf", &edits);
}

#[test]
fn incomplete_backend_lists_edits_to_itself_and_to_outputs_that_may_be_read() {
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
    repository.edit("net/setup.tf", r#"key    = "net""#, "");
    repository.write("backends/prod.tfbackend", "key = \"network\"\n");
    repository.commit();
    assert_listed(
        &repository,
        "net/main.tf",
        &[("vpc", "id", Some("output.vpc")), ("spare", "id", None)],
    );
    assert_listed(
        &repository,
        "net/setup.tf",
        &[("states", "others", Some("backend"))],
    );
    assert_listed(
        &repository,
        "app/main.tf",
        &[(".vpc", ".subnet", Some("outputs.subnet"))],
    );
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
fn an_unknown_input_of_a_unit_is_listed_only_if_it_is_edited() {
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
    let edits = [
        ("whoami", "hostname", Some("aws_sns_topic.t")),
        ("Sales", "Orders", None),
    ];
    assert_listed(&repository, "a/terragrunt.hcl", &edits);
}

#[test]
fn edit_to_an_unassigned_variable_file_is_listed_until_init_assigns_it() {
    const FILE: &str = "a/envs/prod.tfvars";
    let topic = TOPIC.replace(r#"= "sales""#, "= var.name") + "variable \"name\" {}\n";
    let repository = Repository::new(&[("a", &topic), ("b", TOPIC_LOOKUP)]);
    repository.write(FILE, "name = \"sales\"\n");
    repository.commit();
    assert_listed(&repository, FILE, &[("name ", "# a comment\nname", None)]);

    repository.edit(FILE, "sales", "orders");
    let checked = repository.run("check --since=HEAD --fail-on=information");
    assert_eq!(checked.code, Some(0));
    assert!(
        checked.out.contains("changes `a/envs/prod.tfvars`"),
        "{checked:?}"
    );
    assert!(
        checked.out.contains(" 1 edit not checked.\n"),
        "{checked:?}"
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
    let problems = || TestEditor::start(repository.root()).problems(FILE);
    assert_eq!(problems(), ["1 information unused-var-file"]);

    repository.run("init");
    assert_eq!(repository.new_findings(), ["warning breaks-reader a"]);
    assert_eq!(list_unchecked(&repository), NOTHING);
    assert_eq!(problems(), ["1 warning breaks-reader"]);
}

#[test]
fn shared_variable_file_edit_is_listed_for_a_stack_that_may_also_use_it() {
    let topic = TOPIC.replace(r#"= "sales""#, "= var.name") + "variable \"name\" {}\n";
    let repository = Repository::new(&[("a", &topic), ("b", "variable \"name\" {}\n")]);
    for (file, subject) in [("b/prod.tfvars", None), ("prod.tfvars", Some("var.name"))] {
        repository.write(file, "name = \"sales\"\nsize = 1\n");
        let settings = format!("stack \"b\" {{ var_files = [\"../{file}\"] }}\n");
        repository.write("gantrycd.hcl", settings);
        repository.commit();
        let edits = [("sales", "orders", subject), ("1", "2", None)];
        assert_listed(&repository, file, &edits);
    }
}

#[test]
fn init_does_not_assign_one_of_several_variable_files_or_an_example_file() {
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
fn a_new_name_is_listed_if_an_unknown_one_in_another_stack_could_match() {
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
fn a_block_that_a_default_turns_off_is_listed_if_a_file_may_turn_it_on() {
    let topic = TOPIC.replace("  name", "  count = var.is_on ? 1 : 0\n  name");
    let code = format!("variable \"is_on\" {{ default = false }}\n{topic}");
    let repository = Repository::new(&[("a", &code), ("b", TOPIC_LOOKUP)]);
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
        resource "aws_sqs_queue" "q" {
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
    repository.write("a/main.tf", code.replace(r#", "two""#, "") + import);
    let lines = list_unchecked(&repository).concat();
    for block in [
        "aws_ecs_cluster.c",
        "aws_sqs_queue.q",
        "aws_sns_topic.sales",
    ] {
        assert!(lines.contains(block), "{lines}");
    }
}
