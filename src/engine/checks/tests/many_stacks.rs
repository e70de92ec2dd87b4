//! The shortcuts that only many stacks take give the same findings as the plain way.

use crate::base::text::Source;
use crate::engine::analysis::{Analyzer, Snapshot};
use crate::engine::checks::{Finding, Findings, list_fixes, run};
use crate::fixture::Fixture;
use crate::inputs::project::Workspace;
use crate::inputs::settings::Settings;

const COUNT: usize = 70;

const NOTIFICATION: &str =
    "resource \"aws_s3_bucket_notification\" \"n\" {\n  bucket = \"uploads\"\n}\n";
const RECORDED: &str = "aws_s3_bucket_notification.n .bucket=uploads\n";

/// The files of the stacks `s00`, `s01`, …, in which `NAME` stands for the stack.
fn stacks(files: &str) -> String {
    Vec::from_iter((0..COUNT).map(|it| files.replace("NAME", &format!("s{it:02}")))).concat()
}

fn notifications() -> String {
    stacks(&format!(
        "#- NAME/main.tf\n{NOTIFICATION}#- NAME/terraform.tfstate\n{RECORDED}"
    ))
}

fn findings(snapshot: &Snapshot) -> Vec<Finding> {
    run(snapshot, &Settings::default())
}

struct Typing {
    fixture: Fixture,
    workspace: Workspace,
    analyzer: Analyzer,
    findings: Findings,
}

impl Typing {
    fn new(files: &str) -> Self {
        let fixture = Fixture::new(files);
        let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
        let findings = Findings::new(&analyzer.update(&mut workspace).0, &Settings::default());
        Self {
            fixture,
            workspace,
            analyzer,
            findings,
        }
    }

    /// Returns the underlined texts of the file at once, and the number of all findings after a
    /// pause. These must be the findings of a fresh analysis.
    fn edit(&mut self, file: &str, text: &str) -> (Vec<String>, usize) {
        let path = self.fixture.path(file);
        self.workspace.open_document(&path, Source::new(text));
        let (snapshot, diff) = self.analyzer.update(&mut self.workspace);
        self.findings
            .update_single_stack(&snapshot, &diff, &Settings::default());
        let shown = self
            .findings
            .by_file()
            .in_file(&path)
            .inspect(|it| _ = it.fixes(&snapshot));
        let underlined = shown
            .map(|it| text[it.location.span.range()].to_owned())
            .collect();

        self.findings.update_cross_stack(&snapshot);
        std::fs::write(&path, text).unwrap();
        let fresh = findings(&self.fixture.snapshot());
        assert_eq!(
            Vec::from_iter(self.findings.by_file().all().cloned()),
            fresh
        );
        (underlined, fresh.len())
    }
}

#[test]
fn each_stack_in_one_slot_names_all_others() {
    let fixture = Fixture::new(&notifications());
    let found = findings(&fixture.snapshot());

    assert_eq!(found.len(), COUNT);
    assert_eq!(
        found[1].title,
        "s00, s02 and 67 more also manage this notification"
    );
    for finding in &found {
        let victims = finding.listed_victims().unwrap();
        assert_eq!(victims.len(), COUNT - 1);
        assert!(
            victims
                .iter()
                .all(|it| it.location.as_ref().unwrap().path != finding.location.path)
        );
    }
}

#[test]
fn a_module_that_fills_one_slot_in_many_stacks_has_one_finding() {
    let callers = stacks(&format!(
        "#- NAME/main.tf\nmodule \"m\" {{\n  source = \"../m\"\n}}\n#- NAME/terraform.tfstate\nmodule.m.{RECORDED}"
    ));
    let fixture = Fixture::new(&format!("{callers}#- m/main.tf\n{NOTIFICATION}"));

    let parties = Vec::from_iter(
        findings(&fixture.snapshot())
            .iter()
            .map(|it| it.parties.len()),
    );
    assert_eq!(parties, [COUNT]);
}

#[test]
fn a_finding_of_many_stacks_moves_with_the_text_until_the_pause() {
    let mut typing = Typing::new(&notifications());
    let header = vec!["resource \"aws_s3_bucket_notification\" \"n\"".to_owned()];

    assert_eq!(
        typing.edit("s03/main.tf", &format!("# ä\n{NOTIFICATION}")),
        (header.clone(), COUNT)
    );
    let ignored = format!("# gantrycd:resource-identity: ignore=true\n{NOTIFICATION}");
    assert_eq!(typing.edit("s03/main.tf", &ignored), (header, COUNT - 1));
}

#[test]
fn the_fix_for_all_readers_is_listed_at_the_owner_and_the_first_reader() {
    let readers = stacks(
        r#"#- NAME/main.tf
terraform {
  backend "local" {}
}
data "terraform_remote_state" "net" {
  backend = "local"
  config  = { path = "../net/terraform.tfstate" }
}
output "vpc" {
  value = data.terraform_remote_state.net.outputs.vpc_id
}
"#,
    );
    let owner = r#"#- net/main.tf
output "main_vpc_id" {
  value = "x"
}
#- net/terraform.tfstate
{"version": 4, "serial": 1, "lineage": "n", "outputs": {"vpc_id": {"value": "x", "type": "string"}}, "resources": []}
"#;
    let fixture = Fixture::new(&(readers + owner));
    let snapshot = fixture.snapshot();
    let found = findings(&snapshot);

    let edits = Vec::from_iter(
        list_fixes(&snapshot, &found, None)
            .iter()
            .map(|it| it[0].edits.len()),
    );
    assert_eq!(edits, [&[COUNT; 2][..], &[1; COUNT - 1]].concat());
    // An editor offers it at each reader.
    assert_eq!(found[COUNT].fixes(&snapshot)[0].edits.len(), COUNT);
}

const REALM_FROM: &str = r#"terraform {
  backend "local" {}
}
resource "aws_sqs_queue" "q" {
  tags = { "gantrycd:resource-identity-realm" = VALUE }
}
"#;

#[test]
fn a_large_data_file_has_its_own_locations_and_its_current_text() {
    let table = stacks("NAME:\n  realm: shared-by-all\n")
        .replace("s07:\n  realm: shared-", "s07:\n  realm: shared ");
    let reader = |file: &str| {
        REALM_FROM.replace(
            "VALUE",
            &format!("yamldecode(file(\"../{file}\")).NAME.realm"),
        )
    };
    let readers = stacks(&format!(
        "#- NAME/main.tf\n{}#- NAME-copy/main.tf\n{}",
        reader("a.yaml"),
        reader("b.yaml")
    ));
    let fixture = Fixture::new(&format!("{readers}#- a.yaml\n{table}#- b.yaml\n{table}"));
    let paths = || {
        Vec::from_iter(
            findings(&fixture.snapshot())
                .iter()
                .map(|it| it.location.path.to_path_buf()),
        )
    };

    assert_eq!(paths(), [fixture.path("a.yaml"), fixture.path("b.yaml")]);
    std::fs::write(fixture.path("a.yaml"), table.replace("shared ", "shared-")).unwrap();
    assert_eq!(paths(), [fixture.path("b.yaml")]);
}

#[test]
fn an_edited_variable_file_reaches_each_stack_that_may_get_it() {
    let stack = r#"terraform {
  backend "s3" {
    bucket = "states"
    key    = "NAME"
  }
}
variable "name" {
  default = "files"
}
resource "aws_s3_bucket" "b" {
  bucket = var.name
}
provider "aws" {
  region = "eu-west-1"
}
"#;
    let [a, b] = ["a", "b"].map(|name| stack.replace("NAME", name));
    let mut typing = Typing::new(&format!(
        "#- a/main.tf\n{a}#- a/terraform.tfvars\n#- b/main.tf\n{b}#- values/prod.tfvars\n"
    ));

    for (file, text, duplicates) in [
        ("a/terraform.tfvars", "name = \"own\"\n", 0),
        ("a/terraform.tfvars", "name = \"files\"\n", 2),
        ("values/prod.tfvars", "name = \"other\"\n", 0),
        ("values/prod.tfvars", "names = \"other\"\n", 2),
    ] {
        assert_eq!(typing.edit(file, text).1, duplicates, "{file}: {text}");
    }
}
