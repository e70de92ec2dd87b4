//! Tests that the base revision is treated as deployed when no state is available. In these tests,
//! stack `a` owns an object and stack `b` depends on it.

use gantrycd_support::test_editor::{TestEditor, server};
use indoc::{formatdoc, indoc};

use super::*;

pub(super) const WARNING: [&str; 1] = ["warning breaks-reader a"];
pub(super) const NOTE: [&str; 1] = ["information breaks-reader a"];

pub(super) const NETWORK: &str = indoc! {r#"
    resource "aws_vpc" "main" {
      cidr_block = "10.1.0.0/16"
      tags       = { Name = "shop" }
    }
    resource "aws_subnet" "db" {
      vpc_id     = aws_vpc.main.id
      cidr_block = "10.1.1.0/24"
      tags       = { Tier = "db" }
    }
    output "id" { value = aws_subnet.db.id }
"#};

pub(super) const SEARCH: &str = indoc! {r#"
    data "aws_subnet" "db" {
      tags = { Tier = "db" }
    }
"#};

/// A stack with one resource. `OUTPUTS` in its argument stands for the outputs of `a`.
pub(super) fn user(resource_type: &str, argument: &str) -> String {
    let state = remote_state("a");
    let (state, _) = state.split_once("output").unwrap();
    let argument = argument.replace("OUTPUTS", "data.terraform_remote_state.other.outputs");
    formatdoc! {r#"
        {state}resource "{resource_type}" "x" {{
          {argument}
        }}
    "#}
}

/// Each row has an old text of `a`, the new one, and the findings.
#[track_caller]
fn assert_edits(owner: &str, user: &str, edits: &[(&str, &str, &[&str])]) -> Repository {
    let repository = Repository::new(&[("a", owner), ("b", user)]);
    for (old, new, expected) in edits {
        repository.write("a/main.tf", owner);
        repository.edit("a/main.tf", old, new);
        assert_eq!(repository.new_findings(), *expected, "{new}");
    }
    repository
}

#[test]
fn a_generated_id_survives_an_update_and_a_move_but_no_replacement() {
    let repository = assert_edits(
        NETWORK,
        &user("aws_instance", "subnet_id = OUTPUTS.id"),
        &[
            ("\"shop\"", "\"store\"", &NOTHING),
            // The cloud may have chosen this zone.
            (
                "  vpc_id",
                "  availability_zone = \"eu-west-1a\"\n  vpc_id",
                &NOTHING,
            ),
            ("\"10.1.1.0/24\"", "var.unknown", &NOTHING),
            ("10.1.1.0", "10.1.2.0", &WARNING),
            ("10.1.0.0/16", "10.1.0.0/17", &WARNING),
            ("main", "core", &WARNING),
            ("db", "data", &WARNING),
        ],
    );
    let report = repository.run("check --since=HEAD").out;
    assert!(
        report.contains("`moved`") && report.contains("assumes that `HEAD` is deployed"),
        "{report}"
    );
    let moved = indoc! {"
        moved {
          from = aws_subnet.db
          to   = aws_subnet.data
        }
    "};
    repository.write("a/moved.tf", moved);
    assert_eq!(repository.new_findings(), NOTHING);
    assert_ne!(
        repository.run("check --since=HEAD --require-states").code,
        Some(0)
    );
}

#[test]
fn an_unknown_older_value_proves_no_replacement() {
    let user = user("aws_instance", "subnet_id = OUTPUTS.id");
    let owner = NETWORK.replace("\"10.1.1.0/24\"", "var.range") + "variable \"range\" {}\n";
    assert_edits(&owner, &user, &[("var.range", "\"10.1.2.0/24\"", &NOTHING)]);

    let ignoring = "lifecycle { ignore_changes = [cidr_block] }\n  cidr_block = \"10.1.1.0/24\"";
    let owner = NETWORK.replace(r#"cidr_block = "10.1.1.0/24""#, ignoring);
    assert_edits(
        &owner,
        &user,
        &[(ignoring, r#"cidr_block = "10.1.2.0/24""#, &NOTHING)],
    );

    // The VPC may exist already, although it has no assumed row.
    let owner = NETWORK
        .replace("\"main\" {", "\"main\" {\n  count = var.n")
        .replace("main.id", "main[0].id");
    assert_edits(
        &(owner + "variable \"n\" {}\n"),
        &user,
        &[("var.n", "1", &NOTHING)],
    );
}

#[test]
fn an_object_behind_an_output_has_a_lens() {
    let user = user("aws_instance", "subnet_id = OUTPUTS.id");
    let repository = Repository::new(&[("a", NETWORK), ("b", &user)]);
    let mut editor = TestEditor::start(repository.root());
    let document = editor.document_params("a/main.tf");
    let lenses = editor.request("textDocument/codeLens", document);
    let used = lenses
        .as_array()
        .unwrap()
        .iter()
        .filter(|it| it["data"]["relations"] == json!(["User"]));
    let lines = Vec::from_iter(used.map(|lens| &lens["range"]["start"]["line"]));
    assert_eq!(lines, [4], "{lenses}");
}

#[test]
fn the_keys_of_an_output_are_compared() {
    let owner = indoc! {r#"
        output "db" {
          value = { user = "shop", port = 1 }
        }
    "#};
    assert_edits(
        owner,
        &user("aws_instance", "user_data = OUTPUTS.db.user"),
        &[("user", "login", &WARNING), ("port", "number", &NOTHING)],
    );
    let optional = user("aws_instance", "user_data = try(OUTPUTS.db.user, null)");
    assert_edits(
        owner,
        &optional,
        &[("db", "database", &NOTE), ("1", "2", &NOTHING)],
    );
}

#[test]
fn a_search_loses_its_object_or_finds_a_second_one() {
    let second = indoc! {r#"
        resource "aws_subnet" "two" {
          tags = { Tier = "db" }
        }
        output"#};
    assert_edits(
        NETWORK,
        &SEARCH.replace("aws_subnet", "aws_subnets"),
        &[("output", second, &NOTHING), ("Tier", "Layer", &WARNING)],
    );
    let repository = assert_edits(
        NETWORK,
        SEARCH,
        &[
            ("Tier =", r#"Team = "shop", Tier ="#, &NOTHING),
            ("output", second, &WARNING),
            ("Tier", "Layer", &WARNING),
        ],
    );
    repository.edit("b/main.tf", "Tier", "Layer");
    assert_eq!(repository.new_findings(), ["information apply-order b"]);

    // Without its account, the search is assumed to run in that of the only match.
    repository.edit("b/setup.tf", "allowed_account_ids", "# ");
    repository.commit();
    repository.edit("a/main.tf", "Layer", "Tier");
    assert_eq!(repository.new_findings(), WARNING);
}

#[test]
fn a_data_source_passes_the_old_id_on() {
    let by_output = SEARCH.replace(
        r#"tags = { Tier = "db" }"#,
        "id = data.terraform_remote_state.other.outputs.id",
    );
    for data_source in [SEARCH, &by_output] {
        for (attribute, expected) in [("id", &WARNING[..]), ("availability_zone", &NOTHING)] {
            let user = user(
                "aws_instance",
                &format!("user_data = data.aws_subnet.db.{attribute}"),
            );
            assert_edits(
                NETWORK,
                &(user + data_source),
                &[
                    ("10.1.0.0/16", "10.1.0.0/17", expected),
                    ("shop", "store", &NOTHING),
                ],
            );
        }
    }
}

#[test]
fn the_value_of_a_parameter_must_fit_its_reader() {
    let owner = indoc! {r#"
        resource "aws_ssm_parameter" "db" {
          name = "/db"
          value = jsonencode({ host = "x", port = 1 })
        }
    "#};
    let reader = "data \"aws_ssm_parameter\" \"db\" { name = \"/db\" }\n";
    let user = user(
        "aws_instance",
        "user_data = jsondecode(data.aws_ssm_parameter.db.value).host",
    );
    assert_edits(
        owner,
        &(user + reader),
        &[("host", "server", &WARNING), ("port", "number", &NOTHING)],
    );
}

#[test]
fn an_object_with_the_same_name_in_the_base_is_not_a_successor() {
    let public = indoc! {r#"
        resource "aws_route53_zone" "public" {
          name = "acme.example"
        }
    "#};
    let private = public.replace("public\" {", "private\" {\n  vpc { vpc_id = \"vpc-1\" }");
    assert_edits(
        &format!("{public}{private}"),
        &public.replace("resource", "data"),
        &[(public, "", &WARNING), (&private, "", &NOTHING)],
    );
}

#[test]
fn an_uncertain_link_warns_unless_a_second_stack_could_own_it() {
    let call = indoc! {r#"
        module "q" {
          source = "acme/sqs/aws"
          name   = "shop-orders"
        }
    "#};
    assert_edits(
        call,
        indoc! {r#"
            data "aws_sqs_queue" "q" {
              name = "shop-orders"
            }
        "#},
        &[
            ("orders", "sales", &WARNING),
            (call, "", &WARNING),
            ("\"q\"", "\"queue\"", &NOTHING),
        ],
    );

    let reader =
        remote_state("net").replace("\"states\"", "var.states") + "variable \"states\" {}\n";
    let repository = Repository::new(&[("a", "output \"id\" { value = 1 }\n"), ("b", &reader)]);
    repository.edit("a/setup.tf", "bucket", "# ");
    repository.edit("a/setup.tf", "\"a\"", "\"net\"");
    repository.commit();
    repository.write("a/main.tf", "\n");
    assert_eq!(repository.new_findings(), WARNING);
    repository.add_stack("c", "output \"id\" { value = 1 }\n");
    repository.edit("c/setup.tf", "\"c\"", "\"net\"");
    assert_eq!(repository.new_findings(), NOTE);
}

#[test]
fn two_prefixes_give_one_key_two_states() {
    let repository = Repository::new(&[("a", TOPIC), ("b", READER)]);
    for stack in ["a", "b"] {
        let prefix = "key    = \"state\"\n    workspace_key_prefix";
        repository.edit(&format!("{stack}/setup.tf"), "key   ", prefix);
    }
    repository.commit();
    repository.write("a/main.tf", "\n");
    assert_eq!(repository.new_findings(), WARNING);
}

pub(super) fn start_with_log(repository: &Repository) -> TestEditor {
    let mut server = server();
    server.arg("--log").arg(repository.path(".git/log"));
    TestEditor::builder(repository.root())
        .command(server)
        .start()
}

pub(super) fn count_plans(repository: &Repository, editor: &mut TestEditor) -> usize {
    // The server logs the count when it has handled a message.
    editor.request("workspace/diagnostic", json!({ "previousResultIds": [] }));
    let log = repository.read(".git/log");
    let mut counts = log
        .lines()
        .filter_map(|it| it.strip_suffix(" plans so far")?.rsplit(' ').next());
    counts.next_back().unwrap().parse().unwrap()
}

#[test]
fn a_key_press_plans_only_its_own_stack_on_any_branch() {
    let repository = Repository::new(&[
        ("own", "\n"),
        ("reader", &READER.replace("= \"sales", "= \"a")),
    ]);
    let topic = TOPIC.replace(r#"= "sales""#, "= var.name") + "variable \"name\" {}\n";
    repository.write("m/main.tf", &topic);
    for stack in ["a", "b", "c", "d", "e", "f"] {
        repository.add_stack(
            stack,
            &formatdoc! {r#"
                module "m" {{
                  source = "../m"
                  name = "{stack}"
                }}
            "#},
        );
    }
    repository.commit();
    repository.edit("m/main.tf", "var.name", "\"new-${var.name}\"");
    let mut editor = start_with_log(&repository);
    let mut type_text = |file, text: &str, problems| {
        editor.open_with(file, text);
        assert_eq!(editor::list_problems(&mut editor).len(), problems);
        count_plans(&repository, &mut editor)
    };
    let first = type_text("own/main.tf", "# a\n", 1);
    let second = type_text("own/main.tf", "# ab\n", 1);
    // Once as it is, and once with its assumed state.
    assert_eq!(second - first, 2);
    assert_eq!(type_text("m/main.tf", &topic, 0), second);
}

#[test]
fn a_return_to_the_base_plans_no_unit() {
    let repository = Repository::new(&[("reader", READER)]);
    let (root, unit) = (
        "inputs = { name = \"sales\" }\n",
        "include { path = \"../root.hcl\" }\n",
    );
    let topic = TOPIC.replace(r#"= "sales""#, "= var.name") + "variable \"name\" {}\n";
    repository.add_stack("a", &topic);
    repository.write("a/terragrunt.hcl", unit);
    repository.write("root.hcl", root);
    repository.commit();
    repository.edit("root.hcl", "sales", "orders");
    let mut editor = start_with_log(&repository);
    assert_eq!(editor::list_problems(&mut editor).len(), 1);
    let before = count_plans(&repository, &mut editor);
    editor.open_with("root.hcl", root);
    assert_eq!(editor::list_problems(&mut editor), NOTHING);
    assert_eq!(count_plans(&repository, &mut editor), before);
}
