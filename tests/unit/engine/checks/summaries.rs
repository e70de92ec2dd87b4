//! Tests how the editor presents the damage that an edit would do: all breaking changes with one
//! cause become a single diagnostic, which is shown at that cause and can be suppressed there. The
//! last test covers the severity of data loss. The configuration in each fixture has been edited,
//! while the state still has the old values.
//!
//! `#- path` starts a file. A state lists one resource per line, as its address and attributes
//! (`.NAME=VALUE` or `arn=VALUE`), and outputs as `output.NAME=JSON`.

use gantrycd_base::text::Span;
use gantrycd_checks as checks;
use gantrycd_checks::{CheckRunner, Severity};
use gantrycd_inputs::settings::Settings;
use gantrycd_support::fixture::{Fixture, show_file};
use indoc::{formatdoc, indoc};

const ARN: &str = "arn:aws:ec2:eu-west-1:111122223333";
const BACKEND: &str = indoc! {r#"
    terraform {
      backend "local" {}
    }
"#};

/// A VPC whose CIDR block is the expression `RANGE`, and two subnets. The state has `10.0.0.0/16`,
/// so any other range replaces all three.
const NETWORK: &str = indoc! {r#"
    resource "aws_vpc" "main" {
      cidr_block = RANGE
    }
    resource "aws_subnet" "own" {
      vpc_id     = aws_vpc.main.id
      cidr_block = cidrsubnet(aws_vpc.main.cidr_block, 8, 1)
    }
    resource "aws_subnet" "fixed" {
      vpc_id     = aws_vpc.main.id
      cidr_block = "10.0.2.0/24"
    }
"#};

/// Returns the state of stack `net`, and four stacks that use its VPC or subnets. `module` is the
/// prefix of the resource addresses in that state.
fn state_and_consumers(module: &str) -> String {
    let mut text = formatdoc! {"
        #- net/terraform.tfstate
        {module}aws_vpc.main arn={ARN}:vpc/vpc-0a0a0a0a .id=vpc-0a0a0a0a .cidr_block=10.0.0.0/16
        {module}aws_subnet.own arn={ARN}:subnet/subnet-01010101 .id=subnet-01010101 .vpc_id=vpc-0a0a0a0a .cidr_block=10.0.1.0/24
        {module}aws_subnet.fixed arn={ARN}:subnet/subnet-02020202 .id=subnet-02020202 .vpc_id=vpc-0a0a0a0a .cidr_block=10.0.2.0/24
    "};
    for (stack, resource_type, argument, id) in [
        ("a", "aws_security_group", "vpc_id", "vpc-0a0a0a0a"),
        ("b", "aws_security_group", "vpc_id", "vpc-0a0a0a0a"),
        ("c", "aws_instance", "subnet_id", "subnet-01010101"),
        ("d", "aws_x", "target", "subnet-02020202"),
    ] {
        text += &formatdoc! {r#"
            #- {stack}/main.tf
            resource "{resource_type}" "x" {{
              {argument} = "{id}"
            }}
            #- {stack}/terraform.tfstate
            {resource_type}.x .{argument}={id}
        "#};
    }
    text
}

/// Builds a fixture in which `net` declares the network in its root module.
fn root_network(range: &str) -> String {
    format!(
        "#- net/main.tf\n{}{}",
        NETWORK.replace("RANGE", range),
        state_and_consumers("")
    )
}

/// Builds a fixture in which `net` passes `range` to a module in `directory` that declares the
/// network. `call` is the `source` line of the module call.
fn module_network(range: &str, call: &str, directory: &str) -> String {
    // The conditional means that the value has to be traced through more than a plain reference.
    let network = NETWORK.replace("RANGE", "var.is_pooled ? null : var.range");
    let consumers = state_and_consumers("module.vpc.");
    formatdoc! {r#"
        #- net/main.tf
        module "vpc" {{
          {call}
          range = {range}
        }}
        #- {directory}/main.tf
        variable "range" {{}}
        variable "is_pooled" {{ default = false }}
        {network}{consumers}"#}
}

/// Returns each diagnostic as `SEVERITY FILE <UNDERLINED TEXT>`, followed by the lines of its
/// message.
fn diagnostics(text: &str) -> Vec<Vec<String>> {
    let snapshot = Fixture::new(text).snapshot();
    let findings = CheckRunner::new(&snapshot, &Settings::default());
    let mut all = Vec::new();
    for (path, _) in findings.by_file().files() {
        for finding in show_file(&findings, path).problems {
            let code = snapshot.source(path).unwrap().slice(finding.location.span);
            let severity = finding.severity.as_str();
            let place = format!("{severity} {} <{code}>", snapshot.relative(path));
            let lines = finding
                .text
                .diagnostic_lines(&Default::default(), checks::Medium::Editor);
            all.push([vec![place], lines].concat());
        }
    }
    all
}

/// Returns only `SEVERITY FILE <UNDERLINED TEXT>` for each of the [`diagnostics`].
fn locations(text: &str) -> Vec<String> {
    diagnostics(text)
        .into_iter()
        .map(|mut lines| lines.remove(0))
        .collect()
}

#[test]
fn changed_vpc_cidr_is_one_diagnostic_that_counts_the_affected_stacks() {
    // The range in the state causes no diagnostic.
    assert_eq!(locations(&root_network(r#""10.0.0.0/16""#)), [""; 0]);
    let [lines] = &diagnostics(&root_network(r#""10.9.0.0/16""#))[..] else {
        panic!("expected one diagnostic");
    };
    let [place, title, reason, help] = &lines[..] else {
        panic!("{lines:?}");
    };
    assert_eq!(place, r#"warning net/main.tf <cidr_block = "10.9.0.0/16">"#);
    assert!(title.contains("a VPC that 4 stacks need"), "{title}");
    assert!(
        reason.contains("`cidr_block`") && reason.contains("fails halfway"),
        "{reason}"
    );
    // The help refers to the manual's procedure for applying such an edit.
    assert!(
        help.contains(&gantrycd_checks::steps::Recipe::AppliedEdit.title()),
        "{help}"
    );
}

#[test]
fn suppress_action_covers_all_findings_in_a_grouped_diagnostic() {
    let fixture = Fixture::new(&root_network(r#""10.9.0.0/16""#));
    let (snapshot, path) = (fixture.snapshot(), fixture.path("net/main.tf"));
    let findings = CheckRunner::new(&snapshot, &Settings::default());
    let in_file = show_file(&findings, &path);
    // The cursor is inside the VPC's `cidr_block` argument.
    let cursor = Span::empty_at(NETWORK.find("_block = RANGE").unwrap());
    let actions = gantrycd_views::ide::actions(&snapshot, &in_file, cursor, &[]);
    let fix = &actions.last().unwrap().fix;
    assert_eq!(
        (&*fix.title, fix.is_safe),
        ("Suppress this finding with a comment", false)
    );
    std::fs::write(
        &path,
        gantrycd_support::fixture::apply_edits(&path, &fix.edits),
    )
    .unwrap();
    assert_eq!(checks::run(&fixture.snapshot(), &Settings::default()), []);
}

/// The resource's own argument only receives a hint, in case that is what the user edited.
#[test]
fn grouped_diagnostic_is_shown_at_the_local_or_module_argument_that_changed() {
    let local =
        root_network("local.range") + "#- net/values.tf\nlocals { range = \"10.9.0.0/16\" }\n";
    assert_eq!(
        locations(&local),
        [
            "hint net/main.tf <cidr_block = local.range>",
            "warning net/values.tf <10.9.0.0/16>"
        ]
    );
    let called = module_network(r#""10.9.0.0/16""#, r#"source = "../vpc""#, "vpc");
    let found = locations(&called);
    assert_eq!(found[0], "warning net/main.tf <10.9.0.0/16>");
    assert!(
        matches!(&found[1..], [only] if only.starts_with("hint vpc/main.tf <cidr_block")),
        "{found:?}"
    );

    // A downloaded module isn't the user's code, so it receives no hint.
    let installed = module_network(
        r#""10.9.0.0/16""#,
        r#"source = "acme/vpc/aws""#,
        "net/.terraform/modules/vpc",
    ) + indoc! {r#"
        #- net/.terraform/modules/modules.json
        {"Modules": [{"Key": "vpc", "Source": "registry.terraform.io/acme/vpc/aws", "Version": "1.0.0", "Dir": ".terraform/modules/vpc"}]}
    "#};
    assert_eq!(locations(&installed), ["warning net/main.tf <10.9.0.0/16>"]);
}

#[test]
fn two_edited_subnets_of_an_unchanged_vpc_get_separate_diagnostics() {
    // Moves the subnet `own` to `10.0.7.0/24`, and `fixed` to `10.0.8.0/24`.
    let text = root_network(r#""10.0.0.0/16""#)
        .replace("8, 1)", "8, 7)")
        .replace("\"10.0.2.0", "\"10.0.8.0");
    let found = locations(&text);
    assert_eq!(found.len(), 2, "{found:?}");
}

#[test]
fn allow_comment_suppresses_only_the_findings_whose_losses_it_names() {
    let count =
        |text: &str| checks::run(&Fixture::new(text).snapshot(), &Settings::default()).len();
    let root = root_network(r#""10.9.0.0/16""#);
    let called = module_network(r#""10.9.0.0/16""#, r#"source = "../vpc""#, "vpc");
    // Changing the VPC's range causes three findings. Each case is what the comment names, and the
    // number of findings that remain.
    for (text, names, expected) in [
        (&root, "", 3),
        (&root, "net/* * for *", 0),
        (&root, "net/aws_vpc.main cidr_block for a, b", 2),
        (&root, "net/aws_vpc.main cidr_block for a", 3),
        (&root, "net/aws_subnet.* * for c, d", 1),
        (&called, "net/module.vpc * for a, b, c, d", 0),
    ] {
        let comment = format!("#- net/main.tf\n# gantrycd-ls: allow breaks-reader {names}\n");
        assert_eq!(count(text), 3);
        let commented = text.replace("#- net/main.tf\n", &comment);
        assert_eq!(count(&commented), expected, "{names}");
    }
}

/// Builds a fixture in which stack `a` has the configuration `code`, and the topics `shop-one` and
/// `shop-two` in its state. `module` is the prefix of their addresses. Stack `b` reads the first
/// topic, and `c` the second.
fn topics(code: &str, module: &str) -> String {
    let mut text = formatdoc! {"
        #- a/main.tf
        {BACKEND}{code}
        #- a/terraform.tfstate
    "};
    let state_line = |name| {
        format!(
            "aws_sns_topic.{name} arn=arn:aws:sns:eu-west-1:111122223333:shop-{name} \
             .name=shop-{name}\n"
        )
    };
    text += &format!("{module}{}{module}{}", state_line("one"), state_line("two"));
    for (stack, name) in [("b", "one"), ("c", "two")] {
        text += &formatdoc! {r#"
            #- {stack}/main.tf
            data "aws_sns_topic" "{name}" {{ name = "shop-{name}" }}
            #- {stack}/terraform.tfstate
            data.{}"#, state_line(name)};
    }
    text
}

#[test]
fn edited_local_that_renames_several_topics_is_one_diagnostic() {
    let blocks = ["one", "two"].map(|name| {
        format!("resource \"aws_sns_topic\" \"{name}\" {{ name = \"${{local.prefix}}-{name}\" }}\n")
    });
    let found = diagnostics(&topics(
        &(blocks.concat() + r#"locals { prefix = "market" }"#),
        "",
    ));
    assert_eq!(found.len(), 1, "{found:#?}");
    assert_eq!(
        found[0][..2],
        [
            "error a/main.tf <market>",
            "The next apply replaces 2 topics that stacks `b` and `c` need"
        ]
    );

    // If another local holds the old value, the edit may instead have switched the topics from
    // `old` to `prefix`. Both topics then get a diagnostic, in addition to the local.
    let code = blocks.concat()
        + indoc! {r#"
            locals {
              prefix = "market"
              old = "shop"
            }"#};
    assert_eq!(locations(&topics(&code, "")).len(), 3);
}

#[test]
fn deleted_module_call_is_one_diagnostic_but_two_deleted_resources_are_two() {
    let found = diagnostics(&topics("", "module.events."));
    assert_eq!(found.len(), 1, "{found:#?}");
    assert_eq!(
        found[0][1],
        "The next apply destroys 2 topics that stacks `b` and `c` need"
    );
    assert_eq!(
        found[0].last().unwrap(),
        "help: before you apply this, update stacks `b` and `c` to stop using these objects"
    );
    // If the topics were in the root module, deleting them took two edits.
    assert_eq!(locations(&topics("", "")).len(), 2);
}

/// Builds a fixture in which `a` has a bucket for each name in `values`, and sets its output `arns`
/// to `output`. Stack `b` reads the key `tickets` from that output.
fn buckets(values: &str, output: &str) -> String {
    formatdoc! {r#"
        #- a/main.tf
        {BACKEND}variable "buckets" {{}}
        resource "aws_s3_bucket" "all" {{
          for_each = toset(var.buckets)
          bucket   = each.key
        }}
        #- a/outputs.tf
        output "arns" {{ value = {output} }}
        #- a/terraform.tfvars
        buckets = {values}
        #- a/terraform.tfstate
        aws_s3_bucket.all["photos"] arn=arn:aws:s3:::photos .bucket=photos
        aws_s3_bucket.all["tickets"] arn=arn:aws:s3:::tickets .bucket=tickets
        output.arns={{"photos":"x","tickets":"y"}}
        #- b/main.tf
        data "terraform_remote_state" "a" {{
          backend = "local"
          config  = {{ path = "../a/terraform.tfstate" }}
        }}
        output "arn" {{ value = data.terraform_remote_state.a.outputs.arns["tickets"] }}
        #- b/terraform.tfstate
        output.arn
    "#}
}

#[test]
fn an_output_that_loses_a_key_is_reported_at_the_edited_value() {
    // Removing `tickets` from the variable file also removes that key from the output.
    let output = "{ for key, it in aws_s3_bucket.all : key => it.arn }";
    let found = diagnostics(&buckets(r#"["photos"]"#, output));
    let non_hints = Vec::from_iter(found.iter().filter(|lines| !lines[0].starts_with("hint")));
    assert_eq!(non_hints.len(), 1, "{found:#?}");
    assert_eq!(non_hints[0][0], "error a/terraform.tfvars <buckets>");
    assert!(
        non_hints[0][2].contains(r#"`arns` in stack `a` loses the key "tickets""#),
        "{found:#?}"
    );

    // If the output itself is edited to use uppercase keys, the error is shown there instead.
    let renamed = output.replace("key =>", "upper(key) =>");
    let found = locations(&buckets(r#"["photos", "tickets"]"#, &renamed));
    assert!(
        found.contains(&r#"error a/outputs.tf <output "arns">"#.to_owned()),
        "{found:?}"
    );
}

#[test]
fn replacing_a_table_is_a_data_loss_warning_that_settings_can_raise_to_an_error() {
    // Builds a stack with the configuration `code`, whose state has a table with the hash key `id`.
    // `state_flag` is appended to the table's line in the state.
    let table = |code: &str, state_flag: &str| {
        formatdoc! {"
            #- a/main.tf
            {BACKEND}{code}
            #- a/terraform.tfstate
            aws_dynamodb_table.t arn=arn:aws:dynamodb:eu-west-1:111122223333:table/t .name=t .hash_key=id {state_flag}
        "}
    };
    let block = |more: &str| {
        formatdoc! {r#"
            resource "aws_dynamodb_table" "t" {{
              name = "t"
              {more}
            }}"#}
    };
    let edited = table(&block(r#"hash_key = "key""#), "");
    let found = diagnostics(&edited);
    assert_eq!(
        found[0][..2],
        [
            r#"warning a/main.tf <hash_key = "key">"#,
            "The next apply replaces a table, losing its data"
        ]
    );
    let raised = edited + "#- gantrycd.hcl\nchecks { data-loss = \"error\" }\n";
    let findings = checks::run(&Fixture::new(&raised).snapshot(), &Settings::default());
    assert_eq!(
        (findings[0].severity, findings[0].is_harmful()),
        (Severity::Error, true)
    );

    let forget = indoc! {"
        removed {
          from = aws_dynamodb_table.t
          lifecycle { destroy = false }
        }"};
    // None of these is known to destroy the current table.
    for (code, state_flag) in [
        (block(r#"hash_key = "id""#), ""),
        (block("hash_key = var.unknown"), ""),
        (
            block("hash_key = \"key\"\n  lifecycle { prevent_destroy = true }"),
            "",
        ),
        (forget.to_owned(), ""),
        // A deposed object is the leftover of an earlier replacement.
        (String::new(), "deposed=abcd1234"),
    ] {
        assert_eq!(locations(&table(&code, state_flag)), [""; 0], "{code}");
    }
}
