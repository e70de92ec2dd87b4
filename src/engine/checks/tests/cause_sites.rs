//! Harm appears at the module call, the variable file or the input that causes it.

use crate::base::text::Source;
use crate::engine::analysis::{Analyzer, Snapshot};
use crate::engine::checks::{Findings, Severity, join_findings};
use crate::fixture::Fixture;
use crate::inputs::settings::Settings;
use crate::views::ide;

/// `c` reads a bucket of the module.
const SHARED: &str = r#"
#- m/main.tf
variable "name" {}
variable "size" { default = 1 }
provider "aws" { region = "eu-west-1" }
resource "aws_s3_bucket" "files" {
  count  = var.size
  bucket = "${var.name}-files"
}
resource "aws_s3_bucket" "logs" { bucket = "${var.name}-logs" }
#- c/main.tf
data "aws_s3_bucket" "files" { bucket = "shop-files" }
#- c/terraform.tfstate
data.aws_s3_bucket.files arn=arn:aws:s3:::shop-files .bucket=shop-files
"#;

const STATE: &str = "#- a/terraform.tfstate
module.m.aws_s3_bucket.files[0] arn=arn:aws:s3:::shop-files .bucket=shop-files
module.m.aws_s3_bucket.logs arn=arn:aws:s3:::shop-logs .bucket=shop-logs
";

const SHOP: &str = r#"name = "shop""#;
const MARKET: &str = r#"name = "market""#;
const DESTROYS: &str = "The next apply destroys a bucket that c reads";

fn call(stack: &str, arguments: &str) -> String {
    format!(
        r#"#- {stack}/main.tf
terraform {{
  backend "gcs" {{ bucket = "{stack}" }}
}}
variable "prefix" {{ default = "" }}
module "m" {{
  source = "../m"
  {arguments}
}}
"#
    )
}

fn applied(arguments: &str) -> String {
    let owner = call("a", arguments).replace(r#""gcs" { bucket = "a" }"#, r#""local" {}"#);
    [SHARED, STATE, &owner].concat()
}

/// `FILE <UNDERLINED> TITLE` for each error and warning of an editor.
fn describe(snapshot: &Snapshot, findings: &Findings) -> Vec<String> {
    let mut lines = Vec::new();
    for (path, _) in findings.by_file().files() {
        for finding in join_findings(snapshot, findings.by_file().with_relocated(path)) {
            if finding.severity_in_editor() >= Severity::Warning {
                let text = snapshot.source(path).unwrap().slice(finding.location.span);
                lines.push(format!(
                    "{} <{text}> {}",
                    snapshot.relative(path),
                    finding.title
                ));
            }
        }
    }
    lines
}

fn problems(text: &str) -> Vec<String> {
    let snapshot = Fixture::new(text).snapshot();
    describe(&snapshot, &Findings::new(&snapshot, &Settings::default()))
}

#[test]
fn a_copied_call_has_one_finding_that_names_the_other_stack() {
    // The words of the module's finding depend on the order of the stacks.
    for copy in ["0", "b"] {
        let title = "The next apply fails, because a has this bucket (and 1 more resource)";
        assert_eq!(
            problems(&(applied(SHOP) + &call(copy, SHOP))),
            [format!(r#"{copy}/main.tf <module "m"> {title}"#)]
        );
    }
}

#[test]
fn a_block_that_may_have_switched_its_variable_keeps_the_finding() {
    for (other, is_at_block) in [("shop", true), ("web", false)] {
        let text = applied(&format!("{MARKET}\nother = \"{other}\""))
            + "#- m/other.tf\nvariable \"other\" {}\n";
        let found = problems(&text);
        assert_eq!(
            found.iter().any(|line| line.starts_with("m/main.tf")),
            is_at_block,
            "{found:#?}"
        );
    }
}

#[test]
fn two_new_calls_name_each_other() {
    let slot = r#"
#- m/main.tf
resource "aws_s3_bucket_notification" "n" { bucket = "x" }
"#;
    for module in [SHARED, slot] {
        let found = problems(&[module, &call("a", MARKET), &call("b", MARKET)].concat());
        assert_eq!(found.len(), 2, "{found:#?}");
        assert!(
            found[0].starts_with("a/main.tf") && found[0].contains("also in b"),
            "{found:#?}"
        );
        assert!(
            found[1].starts_with("b/main.tf") && found[1].contains("also in a"),
            "{found:#?}"
        );
    }
}

#[test]
fn a_new_name_is_reported_where_it_is_written() {
    let variables = "#- a/terraform.tfvars\nprefix = \"market\"\n";
    let unit = r#"#- a/terragrunt.hcl
terraform { source = "../m" }
remote_state {
  backend = "local"
  config  = { path = "${get_terragrunt_dir()}/terraform.tfstate" }
}
inputs = { name = "market" }
"#;
    for (text, file) in [
        (applied(MARKET), "main.tf"),
        (applied("name = var.prefix") + variables, "terraform.tfvars"),
        (
            [SHARED, &STATE.replace("module.m.", ""), unit].concat(),
            "terragrunt.hcl",
        ),
    ] {
        assert_eq!(problems(&text), [format!("a/{file} <market> {DESTROYS}")]);
    }
}

#[test]
fn an_edit_of_a_shared_module_stays_there_and_names_its_stack() {
    let text = applied(SHOP).replace("}-files", "}-data") + &call("b", MARKET);
    assert_eq!(
        problems(&text),
        [format!(
            r#"m/main.tf <resource "aws_s3_bucket" "files"> a: {DESTROYS}"#
        )]
    );
}

#[test]
fn a_call_without_its_instance_is_the_cause() {
    let text = applied(&format!("{SHOP}\ncount = 0")).replace("module.m.", "module.m[0].");
    assert_eq!(
        problems(&text),
        [format!(r#"a/main.tf <module "m"> {DESTROYS}"#)]
    );
}

#[test]
fn both_texts_are_reported_if_either_can_be_the_cause() {
    let with_function = applied(MARKET).replace("{var.name}", "{lower(var.name)}");
    for (text, input) in [
        (applied(&format!("{SHOP}\nsize = 0")), "0"),
        (with_function, r#""market""#),
    ] {
        let block = r#"m/main.tf <resource "aws_s3_bucket" "files">"#;
        assert_eq!(
            problems(&text),
            [
                format!("a/main.tf <{input}> {DESTROYS}"),
                format!("{block} {DESTROYS}")
            ]
        );
    }
}

#[test]
fn the_copy_has_the_fix_and_follows_edits_and_comments() {
    let fixture = Fixture::new(&applied(MARKET));
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let (snapshot, settings) = (analyzer.update(&mut workspace).0, Settings::default());
    let mut findings = Findings::new(&snapshot, &settings);
    let path = fixture.path("a/main.tf");
    let copy = findings.by_file().with_relocated(&path).next().unwrap();
    let actions = ide::actions(&snapshot, [copy], &path, copy.location.span);
    assert_eq!(actions[0].fix.edits[0].new_text, "shop");

    for (file, keyword, expected) in [
        (
            "a/main.tf",
            "variable",
            vec![format!("a/main.tf <market> {DESTROYS}")],
        ),
        ("m/main.tf", "resource", vec![]),
    ] {
        let path = fixture.path(file);
        let allowed = format!("# gantrycd-ls: allow breaks-reader\n{keyword}");
        let text = snapshot
            .source(&path)
            .unwrap()
            .text()
            .replacen(keyword, &allowed, 1);
        workspace.open_document(&path, Source::new(&text));
        let (snapshot, diff) = analyzer.update(&mut workspace);
        findings.update_single_stack(&snapshot, &diff, &settings);
        assert_eq!(describe(&snapshot, &findings), expected);
    }
}
