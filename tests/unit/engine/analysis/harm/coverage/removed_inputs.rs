//! Deletes or corrupts one file at a time in a workspace with a breaking change. Either the finding
//! must remain, or the coverage report must list a gap that explains what couldn't be checked.

use std::collections::BTreeMap;
use std::time::SystemTime;

use gantrycd_analysis::{Coverage, count_coverage};
use gantrycd_checks as checks;
use gantrycd_checks::Severity;
use gantrycd_plan::GapReason;
use gantrycd_support::fixture::Fixture;
use gantrycd_support::tools::full_or;
use indoc::{formatdoc, indoc};

/// The contents of a workspace's files, by path.
type Files = BTreeMap<String, String>;

/// One stack: a block that uses `var.name`, the value of that variable, and the stack's state.
type StackSpec = (&'static str, &'static str, &'static str);

const TOPIC: &str = indoc! {r#"
    resource "aws_sns_topic" "x" {
      name = var.name
    }
"#};
const TOPIC_ROW: &str = "aws_sns_topic.x arn=arn:aws:sns:eu-west-1:111122223333:pages";
const ZONE_ROW: &str = "aws_route53_zone.x[0] arn=arn:aws:route53:::hostedzone/Z01";

/// Each case is the expected finding code, the stack `a` that causes it, and the affected stack
/// `b`.
const BREAKING_CHANGES: &[(&str, StackSpec, StackSpec)] = &[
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

/// Where a stack's block is declared: in the root module, a local module or a downloaded module.
#[derive(Clone, Copy, PartialEq, Debug)]
enum BlockLocation {
    Root,
    Local,
    Installed,
}

fn add_stack(
    files: &mut Files,
    stack: &str,
    (block, value, rows): StackSpec,
    location: BlockLocation,
) {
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
    let (root, module) = match location {
        BlockLocation::Root => (block.to_owned(), None),
        BlockLocation::Local => (call("./m"), Some("m")),
        BlockLocation::Installed => (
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
    if location == BlockLocation::Installed {
        let entry = r#"{"Key": "m", "Source": "git::https://example.com/m.git", "Dir": ".terraform/modules/m"}"#;
        add(
            ".terraform/modules/modules.json",
            format!("{{\"Modules\": [{entry}]}}\n"),
        );
    }
}

/// Lists the ways to damage one file. Each is the file's path, its new content (`None` to delete
/// it), and the reasons that the coverage report may give for the resulting gap.
fn list_damaged_files(files: &Files) -> Vec<(&str, Option<String>, &'static [GapReason])> {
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

/// Returns whether `code` is reported as a warning or error, along with the coverage report.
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
fn missing_or_broken_file_never_hides_a_finding_silently() {
    let (mut silent, mut gaps) = (Vec::new(), 0);
    for &(code, cause, consumer) in BREAKING_CHANGES.iter().step_by(full_or(1, 8)) {
        for location in [
            BlockLocation::Root,
            BlockLocation::Local,
            BlockLocation::Installed,
        ] {
            let mut files = Files::new();
            // Only the outputs of a root module are in the state.
            let is_output = cause.0.starts_with("output");
            add_stack(
                &mut files,
                "a",
                cause,
                if is_output {
                    BlockLocation::Root
                } else {
                    location
                },
            );
            add_stack(&mut files, "b", consumer, location);
            let (is_found, coverage) = analyze(&files, code);
            assert!(is_found, "{code} in {files:#?}");
            assert_eq!(coverage.gaps, [], "{files:#?}");
            for (path, text, reasons) in list_damaged_files(&files) {
                let mut rest = files.clone();
                rest.remove(path);
                rest.extend(text.clone().map(|text| (path.to_owned(), text)));
                let (is_found, coverage) = analyze(&rest, code);
                // The first letter of the path is the name of the file's stack.
                let is_named = coverage.gaps.iter().any(|gap| {
                    reasons.contains(&gap.reason)
                        && gap.stacks.iter().any(|it| it.name() == &path[..1])
                });
                gaps += usize::from(!is_found);
                if !is_found && !is_named {
                    silent.push(format!(
                        "{code}, {location:?}: {path} = {text:?}: {coverage:?}"
                    ));
                }
            }
        }
    }
    assert!(silent.is_empty(), "{}", silent.join("\n"));
    assert!(
        gaps > full_or(100, 0),
        "only {gaps} damaged files hid a finding"
    );
}
