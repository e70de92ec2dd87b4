//! Tests that a missing or corrupt file never hides a problem silently.
//!
//! The test builds workspaces in which stack `a` breaks stack `b`, and then deletes or corrupts one
//! file at a time. Either the finding must remain, or the coverage report must list a *gap* that
//! explains what couldn't be checked.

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

/// A workspace in which stack `a` is about to break stack `b`.
struct BreakingChange {
    /// The code of the expected finding.
    code: &'static str,
    /// Stack `a`, whose next apply causes the problem.
    cause: StackSpec,
    /// Stack `b`, which that apply breaks.
    affected: StackSpec,
}

/// The parts of a stack that vary between the cases.
#[derive(Clone, Copy)]
struct StackSpec {
    /// HCL that uses `var.name`.
    block: &'static str,
    /// The value of `var.name`, which is set in `terraform.tfvars`.
    name: &'static str,
    /// The block's entry in the state, if any: an address, followed by attributes as `arn=…` or
    /// `.ATTRIBUTE=…`. For an output, it is `output.NAME`.
    state: &'static str,
}

const TOPIC: &str = indoc! {r#"
    resource "aws_sns_topic" "x" {
      name = var.name
    }
"#};
const TOPIC_STATE: &str = "aws_sns_topic.x arn=arn:aws:sns:eu-west-1:111122223333:pages";
const ZONE_STATE: &str = "aws_route53_zone.x[0] arn=arn:aws:route53:::hostedzone/Z01";

const BREAKING_CHANGES: &[BreakingChange] = &[
    // `a` renames the topic `pages`, which `b` looks up.
    BreakingChange {
        code: "breaks-reader",
        cause: StackSpec {
            block: TOPIC,
            name: "alerts",
            state: TOPIC_STATE,
        },
        affected: StackSpec {
            block: indoc! {r#"
                data "aws_sns_topic" "x" {
                  name = var.name
                }
            "#},
            name: "pages",
            state: "data.aws_sns_topic.x arn=arn:aws:sns:eu-west-1:111122223333:pages",
        },
    },
    // `a` renames a topic that `b` also manages.
    BreakingChange {
        code: "duplicate-identity",
        cause: StackSpec {
            block: TOPIC,
            name: "alerts",
            state: TOPIC_STATE,
        },
        affected: StackSpec {
            block: TOPIC,
            name: "pages",
            state: TOPIC_STATE,
        },
    },
    // `a` creates a topic that `b` already manages.
    BreakingChange {
        code: "duplicate-identity",
        cause: StackSpec {
            block: TOPIC,
            name: "pages",
            state: "",
        },
        affected: StackSpec {
            block: TOPIC,
            name: "pages",
            state: TOPIC_STATE,
        },
    },
    // `a` destroys a DNS zone in which `b` has a record.
    BreakingChange {
        code: "destroys-parent",
        cause: StackSpec {
            block: indoc! {r#"
                resource "aws_route53_zone" "x" {
                  count = var.name == "on" ? 1 : 0
                }
            "#},
            name: "off",
            state: ZONE_STATE,
        },
        affected: StackSpec {
            block: indoc! {r#"
                resource "aws_route53_record" "x" {
                  zone_id = var.name
                }
            "#},
            name: "Z01",
            state: "aws_route53_record.x .zone_id=Z01",
        },
    },
    // `a` sets all the members of a role, which removes the one that `b` adds.
    BreakingChange {
        code: "exclusive-list",
        cause: StackSpec {
            block: indoc! {r#"
                resource "google_project_iam_binding" "x" {
                  project = "shop-prod"
                  role = "roles/viewer"
                  members = [var.name]
                }
            "#},
            name: "group:dba@shop.example",
            state: "google_project_iam_binding.x .project=shop-prod .role=roles/viewer",
        },
        affected: StackSpec {
            block: indoc! {r#"
                resource "google_project_iam_member" "x" {
                  project = "shop-prod"
                  role = "roles/viewer"
                  member = var.name
                }
            "#},
            name: "group:web@shop.example",
            state: "google_project_iam_member.x .project=shop-prod .role=roles/viewer \
                    .member=group:web@shop.example",
        },
    },
    // `a` renames the output `old`, which `b` reads.
    BreakingChange {
        code: "breaks-reader",
        cause: StackSpec {
            block: indoc! {r#"
                output "new" {
                  value = var.name
                }
            "#},
            name: "x",
            state: "output.old",
        },
        affected: StackSpec {
            block: indoc! {r#"
                data "terraform_remote_state" "x" {
                  backend = "local"
                  config = { path = var.name }
                }
                output "x" {
                  value = data.terraform_remote_state.x.outputs.old
                }
            "#},
            name: "../a/terraform.tfstate",
            state: "",
        },
    },
];

/// Where a stack's block is declared: in the root module, a local module or a downloaded module.
#[derive(Clone, Copy, PartialEq, Debug)]
enum BlockLocation {
    Root,
    Local,
    Installed,
}

/// Adds a stack's configuration, variable file and state to `files`, under the directory `stack`.
fn add_stack(
    files: &mut Files,
    stack: &str,
    StackSpec { block, name, state }: StackSpec,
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
    add("terraform.tfvars", format!("name = \"{name}\"\n"));
    let prefix = if module.is_some() && !state.is_empty() {
        "module.m."
    } else {
        ""
    };
    // The unrelated `random_id` keeps the state from being empty.
    add(
        "terraform.tfstate",
        format!(
            "{prefix}{state}\nrandom_id.other provider=registry.terraform.io/hashicorp/random\n"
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

/// One way to delete or corrupt one file.
struct Damage<'a> {
    path: &'a str,
    /// The file's new contents, or `None` to delete it.
    contents: Option<String>,
    /// The reason that the coverage report must give if this hides the finding.
    reason: GapReason,
}

/// Lists the ways to damage each of `files`, depending on what kind of file it is.
fn list_damages(files: &Files) -> Vec<Damage<'_>> {
    use GapReason::*;
    let mut damages = Vec::new();
    for (path, text) in files {
        let mut add = |contents, reason| {
            damages.push(Damage {
                path,
                contents,
                reason,
            })
        };
        if path.contains("/.terraform/") {
            add(None, ModuleNotInstalled);
        } else if path.ends_with("/m/main.tf") {
            add(None, ModuleNotFound);
        } else if path.ends_with(".tfstate") {
            add(None, NoState);
            add(Some(r#"{"version": 4,"#.to_owned()), NoState);
        } else if path.ends_with(".tfvars") {
            add(None, UnknownValue);
            add(Some("name = \"\n".to_owned()), UnknownValue);
        }
        if path.ends_with(".tf") {
            // Introduce a syntax error: a missing brace, a doubled `=` or a stray quote.
            for (old, new) in [("}\n", "\n"), (" = ", " = = "), (" {", " \"{")] {
                add(Some(text.replacen(old, new, 1)), UnreadableFile);
            }
        }
    }
    damages
}

/// Returns whether `code` is reported as a warning or error, along with the coverage report.
fn analyze(files: &Files, code: &str) -> (bool, Coverage) {
    // In a fixture, each `#- path` line starts a file.
    let text = String::from_iter(
        files
            .iter()
            .map(|(path, text)| format!("#- {path}\n{text}\n")),
    );
    let fixture = Fixture::new(&text);
    let snapshot = fixture.snapshot();
    let findings = checks::run(&snapshot, &Default::default());
    let is_found = findings
        .iter()
        .any(|it| it.code == code && it.severity >= Severity::Warning);
    (
        is_found,
        count_coverage(&snapshot, &Default::default(), SystemTime::now()),
    )
}

#[test]
fn finding_hidden_by_a_missing_or_corrupt_file_is_explained_in_the_coverage_report() {
    let mut hidden_count = 0;
    let mut hidden_silently = Vec::new();
    // `full_or(slow, quick)` returns its first argument if `GANTRYCD_SLOW_TESTS=1`. A quick run
    // steps by 8, so it only tests the first case.
    for &BreakingChange {
        code,
        cause,
        affected,
    } in BREAKING_CHANGES.iter().step_by(full_or(1, 8))
    {
        for location in [
            BlockLocation::Root,
            BlockLocation::Local,
            BlockLocation::Installed,
        ] {
            // Only the outputs of a root module are in the state.
            let cause_location = if cause.block.starts_with("output") {
                BlockLocation::Root
            } else {
                location
            };
            let mut files = Files::new();
            add_stack(&mut files, "a", cause, cause_location);
            add_stack(&mut files, "b", affected, location);

            // With all files intact, the problem is found and everything is checked.
            let (is_found, coverage) = analyze(&files, code);
            assert!(is_found, "{code} in {files:#?}");
            assert_eq!(coverage.gaps, [], "{files:#?}");

            for Damage {
                path,
                contents,
                reason,
            } in list_damages(&files)
            {
                let mut damaged = files.clone();
                match &contents {
                    Some(contents) => damaged.insert(path.to_owned(), contents.clone()),
                    None => damaged.remove(path),
                };
                let (is_found, coverage) = analyze(&damaged, code);
                if is_found {
                    continue;
                }
                hidden_count += 1;
                let (stack, _) = path.split_once('/').unwrap();
                let is_explained = coverage.gaps.iter().any(|gap| {
                    gap.reason == reason && gap.stacks.iter().any(|it| it.name() == stack)
                });
                if !is_explained {
                    hidden_silently.push(format!(
                        "{code}, {location:?}: {path} = {contents:?}: {coverage:?}"
                    ));
                }
            }
        }
    }
    assert!(hidden_silently.is_empty(), "{}", hidden_silently.join("\n"));
    // The test proves nothing unless the damage often does hide the finding.
    assert!(
        hidden_count > full_or(100, 0),
        "only {hidden_count} damaged files hid a finding"
    );
}
