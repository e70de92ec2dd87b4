//! Removes one input at a time from a workspace with a breaking change, and tests that either the
//! finding remains or a coverage gap explains what is missing.

use std::collections::BTreeMap;
use std::time::SystemTime;

use gantrycd_analysis::{Coverage, count_coverage};
use gantrycd_checks as checks;
use gantrycd_checks::Severity;
use gantrycd_plan::GapReason;
use gantrycd_support::fixture::Fixture;
use gantrycd_support::tools::full_or;
use indoc::{formatdoc, indoc};

type Files = BTreeMap<String, String>;

/// A block that uses `var.name`, the value of that variable, and the recorded rows.
type Party = (&'static str, &'static str, &'static str);

const TOPIC: &str = indoc! {r#"
    resource "aws_sns_topic" "x" {
      name = var.name
    }
"#};
const TOPIC_ROW: &str = "aws_sns_topic.x arn=arn:aws:sns:eu-west-1:111122223333:pages";
const ZONE_ROW: &str = "aws_route53_zone.x[0] arn=arn:aws:route53:::hostedzone/Z01";

/// The code of a finding, the stack `a` that causes it, and its victim `b`.
const HARMS: &[(&str, Party, Party)] = &[
    (
        "breaks-reader",
        (TOPIC, "alerts", TOPIC_ROW),
        (
            indoc! {r#"
                data "aws_sns_topic" "x" {
                  name = var.name
                }
            "#},
            "pages",
            "data.aws_sns_topic.x arn=arn:aws:sns:eu-west-1:111122223333:pages",
        ),
    ),
    (
        "duplicate-identity",
        (TOPIC, "alerts", TOPIC_ROW),
        (TOPIC, "pages", TOPIC_ROW),
    ),
    (
        "duplicate-identity",
        (TOPIC, "pages", ""),
        (TOPIC, "pages", TOPIC_ROW),
    ),
    (
        "destroys-parent",
        (
            indoc! {r#"
                resource "aws_route53_zone" "x" {
                  count = var.name == "on" ? 1 : 0
                }
            "#},
            "off",
            ZONE_ROW,
        ),
        (
            indoc! {r#"
                resource "aws_route53_record" "x" {
                  zone_id = var.name
                }
            "#},
            "Z01",
            "aws_route53_record.x .zone_id=Z01",
        ),
    ),
    (
        "exclusive-list",
        (
            indoc! {r#"
                resource "google_project_iam_binding" "x" {
                  project = "shop-prod"
                  role = "roles/viewer"
                  members = [var.name]
                }
            "#},
            "group:dba@shop.example",
            "google_project_iam_binding.x .project=shop-prod .role=roles/viewer",
        ),
        (
            indoc! {r#"
                resource "google_project_iam_member" "x" {
                  project = "shop-prod"
                  role = "roles/viewer"
                  member = var.name
                }
            "#},
            "group:web@shop.example",
            "google_project_iam_member.x .project=shop-prod .role=roles/viewer \
             .member=group:web@shop.example",
        ),
    ),
    (
        "breaks-reader",
        (
            indoc! {r#"
                output "new" {
                  value = var.name
                }
            "#},
            "x",
            "output.old",
        ),
        (
            indoc! {r#"
                data "terraform_remote_state" "x" {
                  backend = "local"
                  config = { path = var.name }
                }
                output "x" {
                  value = data.terraform_remote_state.x.outputs.old
                }
            "#},
            "../a/terraform.tfstate",
            "",
        ),
    ),
];

/// The module that has the block of a stack.
#[derive(Clone, Copy, PartialEq, Debug)]
enum Home {
    Root,
    Local,
    Installed,
}

fn add_stack(files: &mut Files, stack: &str, (block, value, rows): Party, home: Home) {
    let variable = "variable \"name\" {}\n";
    let call = |source| {
        formatdoc! {r#"
            module "m" {{
              source = "{source}"
              name = var.name
            }}
        "#}
    };
    let mut add = |path: &str, text: String| files.insert(format!("{stack}/{path}"), text);
    let (root, module) = match home {
        Home::Root => (block.to_owned(), None),
        Home::Local => (call("./m"), Some("m")),
        Home::Installed => (
            call("git::https://example.com/m.git"),
            Some(".terraform/modules/m"),
        ),
    };
    add("main.tf", root);
    add(
        "settings.tf",
        formatdoc! {r#"
            terraform {{
              backend "local" {{}}
            }}
            provider "aws" {{
              region = "eu-west-1"
              allowed_account_ids = ["111122223333"]
            }}
            {variable}"#},
    );
    add("terraform.tfvars", format!("name = \"{value}\"\n"));
    let prefix = module
        .filter(|_| !rows.is_empty())
        .map_or("", |_| "module.m.");
    add(
        "terraform.tfstate",
        format!(
            "{prefix}{rows}\nrandom_id.other provider=registry.terraform.io/hashicorp/random\n"
        ),
    );
    if let Some(module) = module {
        add(&format!("{module}/main.tf"), format!("{block}{variable}"));
    }
    if home == Home::Installed {
        let entry = r#"{"Key": "m", "Source": "git::https://example.com/m.git", "Dir": ".terraform/modules/m"}"#;
        add(
            ".terraform/modules/modules.json",
            format!("{{\"Modules\": [{entry}]}}\n"),
        );
    }
}

/// Each way to lose one input, with the reasons that may name it.
fn list_losses(files: &Files) -> Vec<(&str, Option<String>, &'static [GapReason])> {
    use GapReason::*;
    let mut losses: Vec<(_, _, &[_])> = Vec::new();
    for (path, text) in files {
        let path = path.as_str();
        if path.contains("/.terraform/") {
            losses.push((path, None, &[ModuleNotInstalled]));
        } else if path.ends_with("/m/main.tf") {
            losses.push((path, None, &[ModuleNotFound]));
        } else if path.ends_with(".tfstate") {
            losses.push((path, None, &[NoState]));
            losses.push((path, Some(r#"{"version": 4,"#.to_owned()), &[NoState]));
        } else if path.ends_with(".tfvars") {
            losses.push((path, None, &[UnknownValue]));
            losses.push((path, Some("name = \"\n".to_owned()), &[UnknownValue]));
        }
        if path.ends_with(".tf") {
            for (old, new) in [("}\n", "\n"), (" = ", " = = "), (" {", " \"{")] {
                losses.push((path, Some(text.replacen(old, new, 1)), &[UnreadableFile]));
            }
        }
    }
    losses
}

/// Whether the finding fails a check, and the coverage.
fn analyze(files: &Files, code: &str) -> (bool, Coverage) {
    let text = String::from_iter(
        files
            .iter()
            .map(|(path, text)| format!("#- {path}\n{text}\n")),
    );
    let fixture = Fixture::new(&text);
    let snapshot = fixture.snapshot();
    let findings = checks::run(&snapshot, &Default::default());
    let is_found = (findings.iter()).any(|it| it.code == code && it.severity >= Severity::Warning);
    (
        is_found,
        count_coverage(&snapshot, &Default::default(), SystemTime::now()),
    )
}

#[test]
fn a_finding_stays_or_the_coverage_names_the_gap() {
    let (mut silent, mut gaps) = (Vec::new(), 0);
    for &(code, cause, consumer) in HARMS.iter().step_by(full_or(1, 8)) {
        for home in [Home::Root, Home::Local, Home::Installed] {
            let mut files = Files::new();
            // Only the outputs of a root module are in the state.
            let is_output = cause.0.starts_with("output");
            add_stack(
                &mut files,
                "a",
                cause,
                if is_output { Home::Root } else { home },
            );
            add_stack(&mut files, "b", consumer, home);
            let (is_found, coverage) = analyze(&files, code);
            assert!(is_found, "{code} in {files:#?}");
            assert_eq!(coverage.gaps, [], "{files:#?}");
            for (path, text, reasons) in list_losses(&files) {
                let mut rest = files.clone();
                rest.remove(path);
                rest.extend(text.clone().map(|text| (path.to_owned(), text)));
                let (is_found, coverage) = analyze(&rest, code);
                let is_named = coverage.gaps.iter().any(|gap| {
                    reasons.contains(&gap.reason)
                        && gap.stacks.iter().any(|it| it.name() == &path[..1])
                });
                gaps += usize::from(!is_found);
                if !is_found && !is_named {
                    silent.push(format!("{code}, {home:?}: {path} = {text:?}: {coverage:?}"));
                }
            }
        }
    }
    assert!(silent.is_empty(), "{}", silent.join("\n"));
    assert!(gaps > full_or(100, 0), "only {gaps} losses ended a finding");
}
