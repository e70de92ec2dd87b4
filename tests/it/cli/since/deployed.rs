//! Tests that `check --since` finds breaking edits without state, by assuming that the base
//! revision is deployed. Stack `a` owns an object and stack `b` depends on it. The last two tests
//! check that the language server doesn't plan more stacks than it has to for this.
//!
//! `TOPIC` declares the SNS topic `sales`, and `TOPIC_LOOKUP` is a data source that reads it.
//! `remote_state(KEY)` reads the output `id` from the state with that backend key. Besides its
//! `main.tf`, each stack has a `setup.tf` that sets its AWS account and an S3 backend whose key is
//! the stack's name. Findings are listed as `SEVERITY CODE STACK`.

use gantrycd_support::test_editor::{TestEditor, server};
use indoc::{formatdoc, indoc};

use super::*;

pub(super) const BREAKS_READER_WARNING: [&str; 1] = ["warning breaks-reader a"];
pub(super) const BREAKS_READER_NOTE: [&str; 1] = ["information breaks-reader a"];

/// A VPC and a subnet, whose ID is exported as the output `id`.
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

/// Looks up the subnet in [`NETWORK`] by its tag.
pub(super) const SUBNET_LOOKUP: &str = indoc! {r#"
    data "aws_subnet" "db" {
      tags = { Tier = "db" }
    }
"#};

/// Returns the code of a stack with one resource, in whose `argument` the word `OUTPUTS` stands for
/// the remote state outputs of stack `a`.
pub(super) fn output_consumer(resource_type: &str, argument: &str) -> String {
    // Keep only the `terraform_remote_state` block, without the `output` block that follows it.
    let state = remote_state("a");
    let (state, _) = state.split_once("output").unwrap();
    let argument = argument.replace("OUTPUTS", "data.terraform_remote_state.other.outputs");
    formatdoc! {r#"
        {state}resource "{resource_type}" "x" {{
          {argument}
        }}
    "#}
}

/// Commits `owner` as stack `a` and `consumer` as stack `b`, then tries each edit to `a`
/// separately. An edit is given as the old text, the new text and the expected findings. The last
/// edit is left in place.
#[track_caller]
fn assert_edits(owner: &str, consumer: &str, edits: &[(&str, &str, &[&str])]) -> Repository {
    let repository = Repository::new(&[("a", owner), ("b", consumer)]);
    for (old, new, expected) in edits {
        repository.write("a/main.tf", owner);
        repository.edit("a/main.tf", old, new);
        assert_eq!(repository.new_findings(), *expected, "{new}");
    }
    repository
}

#[test]
fn consumer_of_a_subnet_id_is_reported_only_if_the_subnet_is_replaced() {
    let repository = assert_edits(
        NETWORK,
        &output_consumer("aws_instance", "subnet_id = OUTPUTS.id"),
        &[
            // Tags are updated in place.
            ("\"shop\"", "\"store\"", &NOTHING),
            // AWS may already have placed the subnet in this zone.
            (
                "  vpc_id",
                "  availability_zone = \"eu-west-1a\"\n  vpc_id",
                &NOTHING,
            ),
            // An unknown value may equal the old one.
            ("\"10.1.1.0/24\"", "var.unknown", &NOTHING),
            // A new CIDR block replaces the subnet, either directly or through its VPC.
            ("10.1.1.0", "10.1.2.0", &BREAKS_READER_WARNING),
            ("10.1.0.0/16", "10.1.0.0/17", &BREAKS_READER_WARNING),
            // So does a new resource name for either, without a `moved` block.
            ("main", "core", &BREAKS_READER_WARNING),
            ("db", "data", &BREAKS_READER_WARNING),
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
    // Assuming that the base is deployed doesn't satisfy `--require-states`.
    assert_ne!(
        repository.run("check --since=HEAD --require-states").code,
        Some(0)
    );
}

#[test]
fn editing_an_argument_is_not_reported_as_a_replacement_if_its_deployed_value_is_unknown() {
    let consumer = output_consumer("aws_instance", "subnet_id = OUTPUTS.id");
    // The old CIDR block came from a variable without a value.
    let owner = NETWORK.replace("\"10.1.1.0/24\"", "var.range") + "variable \"range\" {}\n";
    assert_edits(
        &owner,
        &consumer,
        &[("var.range", "\"10.1.2.0/24\"", &NOTHING)],
    );

    // With `ignore_changes`, the deployed CIDR block may differ from the one in the code. The edit
    // removes the `lifecycle` block and sets a new CIDR block.
    let ignoring = "lifecycle { ignore_changes = [cidr_block] }\n  cidr_block = \"10.1.1.0/24\"";
    let owner = NETWORK.replace(r#"cidr_block = "10.1.1.0/24""#, ignoring);
    assert_edits(
        &owner,
        &consumer,
        &[(ignoring, r#"cidr_block = "10.1.2.0/24""#, &NOTHING)],
    );

    // The VPC has `count = var.n`, which is unknown, and the edit sets it to 1. The VPC may already
    // exist, so the subnet may keep its `vpc_id`.
    let owner = NETWORK
        .replace("\"main\" {", "\"main\" {\n  count = var.n")
        .replace("main.id", "main[0].id");
    assert_edits(
        &(owner + "variable \"n\" {}\n"),
        &consumer,
        &[("var.n", "1", &NOTHING)],
    );
}

#[test]
fn resource_consumed_through_an_output_shows_a_code_lens() {
    let consumer = output_consumer("aws_instance", "subnet_id = OUTPUTS.id");
    let repository = Repository::new(&[("a", NETWORK), ("b", &consumer)]);
    let mut editor = TestEditor::start(repository.root());
    let document = editor.document_params("a/main.tf");
    let lenses = editor.request("textDocument/codeLens", document);
    // The relation `User` marks the code lens that lists the stacks which use a resource.
    let used = lenses
        .as_array()
        .unwrap()
        .iter()
        .filter(|it| it["data"]["relations"] == json!(["User"]));
    let lines = Vec::from_iter(used.map(|lens| &lens["range"]["start"]["line"]));
    let subnet_line = NETWORK
        .lines()
        .position(|it| it.starts_with(r#"resource "aws_subnet""#));
    assert_eq!(lines, [subnet_line.unwrap()], "{lenses}");
}

#[test]
fn renaming_an_output_key_is_reported_only_if_a_consumer_reads_it() {
    let owner = indoc! {r#"
        output "db" {
          value = { user = "shop", port = 1 }
        }
    "#};
    assert_edits(
        owner,
        &output_consumer("aws_instance", "user_data = OUTPUTS.db.user"),
        &[
            ("user", "login", &BREAKS_READER_WARNING),
            ("port", "number", &NOTHING),
        ],
    );
    // The consumer has a fallback, so losing the output is only a note.
    let optional = output_consumer("aws_instance", "user_data = try(OUTPUTS.db.user, null)");
    assert_edits(
        owner,
        &optional,
        &[
            ("db", "database", &BREAKS_READER_NOTE),
            ("1", "2", &NOTHING),
        ],
    );
}

#[test]
fn tag_lookup_warns_when_it_loses_its_match_or_becomes_ambiguous() {
    // Replacing the word `output` with this inserts a second matching subnet above the output.
    let second_subnet = indoc! {r#"
        resource "aws_subnet" "two" {
          tags = { Tier = "db" }
        }
        output"#};
    // `aws_subnets` accepts several matches, whereas `aws_subnet` needs exactly one.
    assert_edits(
        NETWORK,
        &SUBNET_LOOKUP.replace("aws_subnet", "aws_subnets"),
        &[
            ("output", second_subnet, &NOTHING),
            ("Tier", "Layer", &BREAKS_READER_WARNING),
        ],
    );
    let repository = assert_edits(
        NETWORK,
        SUBNET_LOOKUP,
        &[
            ("Tier =", r#"Team = "shop", Tier ="#, &NOTHING),
            ("output", second_subnet, &BREAKS_READER_WARNING),
            ("Tier", "Layer", &BREAKS_READER_WARNING),
        ],
    );
    // Once the consumer uses the new tag too, it only has to be applied after `a`.
    repository.edit("b/main.tf", "Tier", "Layer");
    assert_eq!(repository.new_findings(), ["information apply-order b"]);

    // Comment out the consumer's account ID. A lookup in an unknown account is assumed to run in
    // the account of its only match.
    repository.edit("b/setup.tf", "allowed_account_ids", "# ");
    repository.commit();
    repository.edit("a/main.tf", "Layer", "Tier");
    assert_eq!(repository.new_findings(), BREAKS_READER_WARNING);
}

#[test]
fn replacement_warns_if_a_consumer_uses_the_id_through_a_data_source() {
    // This lookup finds the subnet by the ID in the output of `a`, instead of by its tag.
    let by_output = SUBNET_LOOKUP.replace(
        r#"tags = { Tier = "db" }"#,
        "id = data.terraform_remote_state.other.outputs.id",
    );
    for data_source in [SUBNET_LOOKUP, &by_output] {
        for (attribute, expected) in [
            // A replacement subnet has a new ID, but the lookup still finds it, so using another
            // attribute isn't reported.
            ("id", &BREAKS_READER_WARNING[..]),
            ("availability_zone", &NOTHING),
        ] {
            let consumer = output_consumer(
                "aws_instance",
                &format!("user_data = data.aws_subnet.db.{attribute}"),
            );
            assert_edits(
                NETWORK,
                &(consumer + data_source),
                &[
                    ("10.1.0.0/16", "10.1.0.0/17", expected),
                    ("shop", "store", &NOTHING),
                ],
            );
        }
    }
}

#[test]
fn renaming_a_json_key_in_a_parameter_warns_only_if_a_consumer_reads_it() {
    let owner = indoc! {r#"
        resource "aws_ssm_parameter" "db" {
          name = "/db"
          value = jsonencode({ host = "x", port = 1 })
        }
    "#};
    let reader = "data \"aws_ssm_parameter\" \"db\" { name = \"/db\" }\n";
    let consumer = output_consumer(
        "aws_instance",
        "user_data = jsondecode(data.aws_ssm_parameter.db.value).host",
    );
    assert_edits(
        owner,
        &(consumer + reader),
        &[
            ("host", "server", &BREAKS_READER_WARNING),
            ("port", "number", &NOTHING),
        ],
    );
}

#[test]
fn deleted_public_zone_breaks_its_lookup_despite_a_private_zone_of_that_name() {
    let public = indoc! {r#"
        resource "aws_route53_zone" "public" {
          name = "acme.example"
        }
    "#};
    // A second zone, `private`, with the same name and a `vpc` block. The consumer is a data source
    // without a VPC, so it finds the public zone.
    let private = public.replace("public\" {", "private\" {\n  vpc { vpc_id = \"vpc-1\" }");
    assert_edits(
        &format!("{public}{private}"),
        &public.replace("resource", "data"),
        &[
            (public, "", &BREAKS_READER_WARNING),
            (&private, "", &NOTHING),
        ],
    );
}

#[test]
fn dependency_guessed_from_a_name_or_backend_key_warns_unless_a_second_stack_also_matches() {
    // The module isn't installed, so only its `name` argument suggests that it creates the queue.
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
            ("orders", "sales", &BREAKS_READER_WARNING),
            (call, "", &BREAKS_READER_WARNING),
            // Renaming the call keeps that argument.
            ("\"q\"", "\"queue\"", &NOTHING),
        ],
    );

    // Both state buckets are unknown: the consumer takes its bucket from a variable, and the bucket
    // of `a` is commented out. Only the backend key `net`, which `a` is given here, connects them.
    let reader =
        remote_state("net").replace("\"states\"", "var.states") + "variable \"states\" {}\n";
    let repository = Repository::new(&[("a", "output \"id\" { value = 1 }\n"), ("b", &reader)]);
    repository.edit("a/setup.tf", "bucket", "# ");
    repository.edit("a/setup.tf", "\"a\"", "\"net\"");
    repository.commit();
    repository.write("a/main.tf", "\n");
    assert_eq!(repository.new_findings(), BREAKS_READER_WARNING);
    // Now the consumer could also be reading stack `c`, which has the same key.
    repository.add_stack("c", "output \"id\" { value = 1 }\n");
    repository.edit("c/setup.tf", "\"c\"", "\"net\"");
    assert_eq!(repository.new_findings(), BREAKS_READER_NOTE);
}

#[test]
fn stacks_with_one_backend_key_but_different_workspace_prefixes_have_separate_states() {
    let repository = Repository::new(&[("a", TOPIC), ("b", TOPIC_LOOKUP)]);
    // Give both backends `key = "state"`, and turn their old keys into a `workspace_key_prefix`. If
    // they were taken for one state, `b` would not be reported as a consumer.
    for stack in ["a", "b"] {
        let prefix = "key    = \"state\"\n    workspace_key_prefix";
        repository.edit(&format!("{stack}/setup.tf"), "key   ", prefix);
    }
    repository.commit();
    repository.write("a/main.tf", "\n");
    assert_eq!(repository.new_findings(), BREAKS_READER_WARNING);
}

/// Starts an editor whose server writes the log that [`count_plans`] reads.
pub(super) fn start_with_log(repository: &Repository) -> TestEditor {
    let mut server = server();
    server.arg("--log").arg(repository.path(".git/log"));
    TestEditor::builder(repository.root())
        .command(server)
        .start()
}

/// Returns how many times the language server has planned a stack so far, that is, predicted its
/// next apply.
pub(super) fn count_plans(repository: &Repository, editor: &mut TestEditor) -> usize {
    // The server logs the count after it handles a message, so send one.
    editor.request("workspace/diagnostic", json!({ "previousResultIds": [] }));
    let log = repository.read(".git/log");
    let mut counts = log
        .lines()
        .filter_map(|it| it.strip_suffix(" plans so far")?.rsplit(' ').next());
    counts.next_back().unwrap().parse().unwrap()
}

#[test]
fn keystroke_replans_only_the_edited_stack_even_if_others_have_changed() {
    let repository = Repository::new(&[
        ("own", "\n"),
        // This stack looks up the topic named `a`.
        ("reader", &TOPIC_LOOKUP.replace("= \"sales", "= \"a")),
    ]);
    let topic = TOPIC.replace(r#"= "sales""#, "= var.name") + "variable \"name\" {}\n";
    // The module creates a topic that is named by `var.name`, and each caller passes its own name.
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
    // This changes all six stacks that call the module, and breaks the reader of topic `a`.
    repository.edit("m/main.tf", "var.name", "\"new-${var.name}\"");
    let mut editor = start_with_log(&repository);
    // Sets a file's text, checks the number of problems, and returns the total number of plans.
    let mut type_text = |file, text: &str, problems| {
        editor.open_with(file, text);
        assert_eq!(editor::list_problems(&mut editor).len(), problems);
        count_plans(&repository, &mut editor)
    };
    let first = type_text("own/main.tf", "# a\n", 1);
    let second = type_text("own/main.tf", "# ab\n", 1);
    // Only `own` is planned: once without state, and once with its assumed state.
    assert_eq!(second - first, 2);
    // Reverting the module resolves the problem, and the plans of the base revision are reused.
    assert_eq!(type_text("m/main.tf", &topic, 0), second);
}

#[test]
fn undoing_an_edit_to_a_terragrunt_file_reuses_the_plans_of_the_base_revision() {
    let repository = Repository::new(&[("reader", TOPIC_LOOKUP)]);
    let (root, unit) = (
        "inputs = { name = \"sales\" }\n",
        "include { path = \"../root.hcl\" }\n",
    );
    let topic = TOPIC.replace(r#"= "sales""#, "= var.name") + "variable \"name\" {}\n";
    // The topic is named by `var.name`, which `root.hcl` sets.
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
