//! Tests that the language server compares with the base revision in the same way as
//! `check --since`.

use std::collections::BTreeSet;
use std::os::unix::fs::PermissionsExt as _;
use std::time::{Duration, SystemTime};

use gantrycd_support::test_editor::{FileEvents, TestEditor};
use indoc::{formatdoc, indoc};
use regex::Regex;

use super::*;

const HARM: &str = "warning breaks-reader: The next apply destroys a topic that stack `orders` \
                    reads (`aws_sns_topic.sales` was deleted)";

/// The server checks this often whether a branch has moved.
pub(super) const BRANCH_POLL: Duration = Duration::from_secs(1);

fn start(repository: &Repository, settings: Value) -> TestEditor {
    TestEditor::builder(repository.root())
        .settings(settings)
        .start()
}

/// The first line of each error and warning.
pub(super) fn list_problems(editor: &mut TestEditor) -> Vec<String> {
    let is_problem = |it: &String| matches!(it.split(' ').nth(1), Some("error" | "warning"));
    let problems = editor.all_problems().into_iter().filter(is_problem);
    problems
        .map(|it| it.lines().next().unwrap().to_owned())
        .collect()
}

/// The editor must show each problem of the report: while the edits are unsaved, after a save, and
/// after a restart. It must show no error or warning that neither command has.
pub(super) fn assert_same_problems(repository: &Repository, revision: &str) {
    let check = |arguments: &[&str]| run(repository.root(), &[&["check"], arguments].concat());
    let since = format!("--since={revision}");
    let report = check(&[&since, "--format=github"]);
    if report.code == Some(2) {
        // The workspace of this test is a part of its repository.
        return;
    }
    let settings = json!({ "since": revision });
    let shown = start(repository, settings.clone()).all_problems();

    let annotation = Regex::new(r"(?m)^::\w+ file=(.*?),line=(\d+),.*?title=(.*?)::(.*)").unwrap();
    let related = Regex::new(r"%0A([^%: ]+):(\d+): ").unwrap();
    for found in annotation.captures_iter(&report.out) {
        let (_, [file, line, code, message]) = found.extract();
        let mut starts = locate(repository, file, line.parse().unwrap());
        // The editor shows this note on a new block, and omits the one that points back to it.
        if code == "unknown-scope" {
            for (_, [file, line]) in related.captures_iter(message).map(|it| it.extract()) {
                starts.extend(locate(repository, file, line.parse().unwrap()));
            }
        }
        let is_shown = |it: &String| {
            starts.iter().any(|start| it.starts_with(start)) && it.contains(&format!(" {code}: "))
        };
        assert!(
            shown.iter().any(is_shown),
            "{file}:{line} {code}\n{}\n{shown:#?}",
            report.out
        );
    }
    let reports =
        [check(&["--format=json"]), check(&[&since, "--format=json"])].map(|it| json(&it));
    let findings = reports
        .iter()
        .flat_map(|it| it["findings"].as_array().unwrap());
    let codes = BTreeSet::from_iter(findings.map(|it| it["code"].as_str().unwrap()));
    let unchecked = reports[1]["summary"]["since"]["unchecked"].to_string();
    for diagnostic in &shown {
        let code = diagnostic.split([' ', ':']).nth(3).unwrap();
        let file = diagnostic.split(':').next().unwrap();
        let is_listed = code == "unused-var-file" && unchecked.contains(&format!("`{file}`"));
        assert!(
            codes.contains(code) || is_listed || diagnostic.contains(" hint "),
            "{diagnostic}\n{unchecked}"
        );
    }
    assert_same_before_the_save(repository, settings, &shown);
}

/// The possible starts of the diagnostic for a line of a report: each line of its block. The editor
/// cannot show a deleted file. Where a report takes the backend for a deleted block, the editor has its
/// former line.
fn locate(repository: &Repository, file: &str, line: usize) -> Vec<String> {
    let Ok(text) = fs::read_to_string(repository.path(file)) else {
        return vec![String::new()];
    };
    let lines = Vec::from_iter(text.lines());
    if lines.get(line - 1).is_some_and(|it| it.contains("backend")) {
        return vec![file.rsplit_once('/').unwrap().0.to_owned()];
    }
    let is_inside = |number: &usize| {
        lines
            .get(number - 1)
            .is_some_and(|it| it.starts_with("  ") || *it == "}")
    };
    let first = (1..=line).rev().find(|it| !is_inside(it)).unwrap_or(1);
    let block = [first]
        .into_iter()
        .chain((first + 1..).take_while(is_inside));
    block.map(|line| format!("{file}:{line} ")).collect()
}

fn assert_same_before_the_save(repository: &Repository, settings: Value, expected: &[String]) {
    let names =
        repository.git("diff HEAD --name-only --no-renames --diff-filter=M -- *.tf *.tfvars");
    let edited = Vec::from_iter(names.lines().map(|file| (file, repository.read(file))));
    if edited.is_empty() {
        return;
    }
    for (file, _) in &edited {
        repository.write(file, repository.git(&format!("show HEAD:{file}")));
    }
    // The server must learn of the saves without file events.
    let mut editor = TestEditor::builder(repository.root())
        .settings(settings)
        .file_events(FileEvents::Manual)
        .start();
    for (file, text) in &edited {
        editor.open_with(file, text);
    }
    assert_eq!(editor.all_problems(), expected, "before the save");
    for (file, _) in &edited {
        editor.save(file);
    }
    assert_eq!(editor.all_problems(), expected, "after the save");
}

fn with_reader() -> Repository {
    Repository::new(&[
        ("events", &format!("{BUCKET}\n{TOPIC}")),
        ("orders", READER),
    ])
}

#[test]
fn a_warning_outlasts_a_commit_and_ends_with_its_merge() {
    let origin = with_reader();
    let repository = git::clone(&origin, "--quiet");
    repository.git("checkout -b change");
    let mut editor = TestEditor::start(repository.root());
    assert_eq!(list_problems(&mut editor), NOTHING);
    let (text, harm) = (
        format!("{BUCKET}\n# gone\n"),
        [format!("events/main.tf:5 {HARM}")],
    );
    editor.open_with("events/main.tf", &text);
    assert_eq!(list_problems(&mut editor), harm);
    let reservation = "this assumes that revision `origin/main` is deployed";
    assert!(editor.all_problems()[0].contains(reservation));
    let actions = editor.code_actions("events/main.tf", [4, 0, 4, 0], None);
    assert_eq!(actions.last().unwrap()["title"], "Fetch state");

    editor.save("events/main.tf");
    repository.commit();
    editor.advance(BRANCH_POLL);
    assert_eq!(list_problems(&mut editor), harm);
    assert_eq!(
        list_problems(&mut TestEditor::start(repository.root())),
        harm
    );
    assert_eq!(
        list_problems(&mut start(&repository, json!({ "since": "HEAD" }))),
        NOTHING
    );
    assert_eq!(
        list_problems(&mut start(&repository, json!({ "since": "off" }))),
        NOTHING
    );

    // No file of the workspace changes.
    origin.git(&format!(
        "pull --ff-only {} change",
        repository.root().display()
    ));
    repository.git("fetch");
    editor.advance(BRANCH_POLL);
    assert_eq!(list_problems(&mut editor), NOTHING);
}

#[test]
fn no_advice_about_scopes_leads_away_from_the_fetch() {
    let repository = Repository::new(&[("events", TOPIC), ("copy", TOPIC)]);
    for stack in ["events", "copy"] {
        repository.edit(&format!("{stack}/setup.tf"), "allowed_account_ids", "# ");
    }
    repository.commit();
    let mut editor = TestEditor::start(repository.root());
    let shown = editor.all_problems().concat();
    assert!(
        shown.contains(r#"help: use the "Fetch state" quick fix"#) && !shown.contains("`scopes"),
        "{shown}"
    );
    let (hover, _) = editor.hover("events/main.tf", 0, 0).unwrap();
    assert!(hover.ends_with(r#"Quick fix: "Fetch state""#), "{hover}");
    assert!(!hover.contains("gantrycd-ls refresh"), "{hover}");
    let actions = editor.code_actions("events/main.tf", [0, 0, 0, 0], None);
    assert_eq!(actions[0]["command"]["command"], "gantrycd.refresh");
}

#[test]
fn an_unknown_revision_is_reported() {
    let repository = with_reader();
    let mut editor = start(&repository, json!({ "since": "trunk" }));
    assert!(take_warning(&mut editor).contains("revision `trunk` isn't in this clone"));
}

#[test]
fn a_half_typed_block_is_no_deletion() {
    let repository = with_reader();
    let mut editor = TestEditor::start(repository.root());
    let whole = repository.read("events/main.tf");
    for (part, broken) in [
        ("\"sales\" {", "\"sales {"),
        ("\"sales\" {", "\"sales\""),
        (r#"= "sales""#, "= \"sal"),
        (r#"= "sales""#, "= "),
        ("\"shop-logs\"\n}", "\"shop-logs\""),
    ] {
        editor.open_with("events/main.tf", &whole.replace(part, broken));
        let problems = editor.all_problems();
        assert!(!problems.is_empty(), "{broken}");
        assert!(
            problems.iter().all(|it| it.contains(" syntax: ")),
            "{problems:?}"
        );
    }
}

#[test]
fn a_block_that_is_newer_than_the_stored_state_may_be_applied() {
    let repository = with_reader();
    let bucket = json!({ "arn": "arn:aws:s3:::shop-logs", "bucket": "shop-logs" });
    repository.import_state("events", &[("aws_s3_bucket.logs", bucket)]);
    repository.import_state("orders", &[("aws_vpc.main", json!({}))]);
    let delete_topic = || {
        // A hover must find the new date of a state without an event.
        let mut editor = TestEditor::builder(repository.root())
            .file_events(FileEvents::Manual)
            .start();
        editor.open_with("events/main.tf", BUCKET);
        editor
    };
    // A state from after the commit proves that the topic does not exist.
    assert!(
        !list_problems(&mut delete_topic())
            .concat()
            .contains("destroys a topic")
    );

    let earlier = SystemTime::UNIX_EPOCH.elapsed().unwrap() - Duration::from_secs(3 * 86400);
    for stack in ["events", "orders"] {
        let path = format!(".gantrycd/state/{stack}.json");
        let date = repository.read(&path).parse::<Value>().unwrap()["cached_at"].to_string();
        repository.edit(&path, &date, &earlier.as_secs().to_string());
    }
    let mut editor = delete_topic();
    let shown = editor.all_problems().concat();
    assert!(
        shown.contains(&format!("events/main.tf:3 {HARM}")),
        "{shown}"
    );
    assert!(
        shown.contains("this assumes that revision `HEAD` is deployed"),
        "{shown}"
    );
    // Only a stack whose code is newer than its state can have a further apply.
    let (hover, _) = editor.hover("events/main.tf", 0, 0).unwrap();
    assert!(!hover.contains("predates"), "{hover}");
    let state = std::fs::File::options()
        .write(true)
        .open(repository.path(".gantrycd/state/events.json"));
    state
        .unwrap()
        .set_modified(SystemTime::UNIX_EPOCH + earlier)
        .unwrap();
    let (hover, _) = editor.hover("events/main.tf", 0, 0).unwrap();
    assert!(
        hover.contains("The cached state of stack `events` is 3 days old and predates `HEAD`"),
        "{hover}"
    );

    // A recorded object needs no assumption.
    editor.open_with("events/main.tf", TOPIC);
    let shown = editor.all_problems().concat();
    assert!(
        shown.contains("the cached state of this stack is older than HEAD"),
        "{shown}"
    );
    assert!(!shown.contains("this assumes that"), "{shown}");
}

#[test]
fn a_data_source_with_the_name_gives_a_warning_in_an_unknown_account() {
    let zone = indoc! {r#"
        resource "aws_route53_zone" "z" {
          name = "shop.example.com"
        }
    "#};
    let mention = indoc! {r#"
        resource "aws_acm_certificate" "c" {
          tags = { Zone = "shop.example.com" }
        }
    "#};
    for (user, is_warning) in [(&*zone.replace("resource", "data"), true), (mention, false)] {
        let repository = Repository::new(&[("dns", zone), ("web", user)]);
        for stack in ["dns", "web"] {
            repository.edit(&format!("{stack}/setup.tf"), "allowed_account_ids", "# ");
        }
        repository.commit();
        repository.write("dns/main.tf", "\n");
        assert_eq!(
            repository.run("check --since=HEAD").code,
            Some(is_warning.into())
        );
        let shown = TestEditor::start(repository.root()).all_problems().concat();
        assert_eq!(
            shown.contains("dns/main.tf:1 warning breaks-reader"),
            is_warning,
            "{shown}"
        );
        assert!(!shown.contains("`scopes`"), "{shown}");
    }
}

#[test]
fn a_deleted_output_has_one_warning() {
    let output = indoc! {r#"
        output "id" {
          value = 1
        }
    "#};
    let repository = Repository::new(&[("a", output), ("b", &remote_state("a"))]);
    let mut editor = TestEditor::start(repository.root());
    editor.open_with("a/main.tf", "\n");
    let mut problems = list_problems(&mut editor);
    problems.retain(|it| it.starts_with("a/"));
    let title = "The next apply breaks stack `b` by removing the output `id`";
    assert_eq!(
        problems,
        [format!("a/main.tf:1 warning breaks-reader: {title}")]
    );
}

#[test]
fn a_deleted_removed_block_has_the_harm_at_its_former_line() {
    let removed = indoc! {"
        removed {
          from = aws_sns_topic.sales
          lifecycle {
            destroy = false
          }
        }
    "};
    let repository = Repository::new(&[
        ("events", &format!("{BUCKET}{removed}# end\n")),
        ("orders", READER),
    ]);
    let row = json!({ "arn": TOPIC_ARN, "name": "sales" });
    repository.import_state("events", &[("aws_sns_topic.sales", row)]);
    repository.edit("events/main.tf", removed, "");
    let problems = list_problems(&mut TestEditor::start(repository.root()));
    assert!(
        problems.len() == 1 && problems[0].starts_with("events/main.tf:4 error"),
        "{problems:?}"
    );
}

#[test]
fn the_edited_value_is_the_only_cause() {
    let call = indoc! {r#"
        module "m" {
          source = "../m"
          first  = "sa"
          second = local.end
        }
        locals {
          end = "les"
        }
    "#};
    let repository = Repository::new(&[("events", call), ("orders", READER)]);
    let topic = TOPIC.replace(r#"= "sales""#, r#"= "${var.first}${var.second}""#);
    repository.write(
        "m/main.tf",
        formatdoc! {r#"
            {topic}variable "first" {{}}
            variable "second" {{}}
        "#},
    );
    repository.commit();
    let row = json!({ "arn": TOPIC_ARN, "name": "sales" });
    let mut editor = TestEditor::start(repository.root());
    for (file, old, new, line) in [
        ("events/main.tf", "\"sa\"", "\"so\"", 3),
        ("events/main.tf", "\"les\"", "\"lt\"", 7),
        ("m/main.tf", "second}", "second}x", 2),
    ] {
        repository.import_state("events", &[("module.m.aws_sns_topic.sales", row.clone())]);
        editor.open_with(file, &repository.read(file).replace(old, new));
        let shown = editor.all_problems();
        assert!(
            shown.len() == 1 && shown[0].starts_with(&format!("{file}:{line} ")),
            "{shown:#?}"
        );
        editor.close(file);
    }
}

#[test]
fn a_variable_file_that_reshapes_an_output_has_the_finding() {
    let output = indoc! {r#"
        variable "zones" {}
        output "id" {
          value = { for z, r in var.zones : z => r }
        }
    "#};
    let reader = remote_state("a").replace("outputs.id", "outputs.id.west");
    let repository = Repository::new(&[("a", output), ("b", &reader)]);
    let values = indoc! {"
        zones = {
          east = 1
          west = 2
        }
    "};
    repository.write("a/terraform.tfvars", values);
    repository.commit();
    let kind = json!(["object", { "east": "number", "west": "number" }]);
    let outputs = json!({ "id": { "value": { "east": 1, "west": 2 }, "type": kind } });
    let state =
        json!({ "version": 4, "serial": 1, "lineage": "a", "outputs": outputs, "resources": [] });
    repository.write("a.json", state.to_string());
    assert_eq!(repository.run("import-state a a.json").code, Some(0));
    let mut editor = TestEditor::start(repository.root());
    editor.open_with("a/terraform.tfvars", &values.replace("  west = 2\n", ""));
    let problems = list_problems(&mut editor);
    assert!(
        problems
            .iter()
            .any(|it| it.starts_with("a/terraform.tfvars:1 ")),
        "{problems:#?}"
    );
}

#[test]
fn a_variable_file_of_another_stack_hides_no_replacement() {
    let topic = TOPIC.replace(r#"= "sales""#, "= var.name") + "variable \"name\" {}\n";
    for (other, is_proven) in [("orders/prod.tfvars", true), ("values/prod.tfvars", false)] {
        let repository = Repository::new(&[("events", &topic), ("orders", READER)]);
        repository.write("events/terraform.tfvars", "name = \"sales\"\n");
        repository.write(other, "name = \"other\"\n");
        repository.commit();
        let row = json!({ "arn": TOPIC_ARN, "name": "sales" });
        repository.import_state("events", &[("aws_sns_topic.sales", row)]);
        repository.edit("events/terraform.tfvars", "sales", "returns");
        assert_eq!(!repository.findings("").is_empty(), is_proven, "{other}");
        assert!(
            repository
                .new_findings()
                .concat()
                .contains("breaks-reader events"),
            "{other}"
        );
    }
}

/// Starts a server whose `git` writes a line to `calls` at each start.
fn start_with_logged_git(
    repository: &Repository,
    outside: &Example,
    settings: Value,
) -> TestEditor {
    let (calls, path) = (outside.path("calls"), std::env::var("PATH").unwrap());
    outside.write("calls", "");
    outside.write(
        "git",
        format!(
            "#!/bin/sh\necho >>{}\nPATH='{path}' exec git \"$@\"\n",
            calls.display()
        ),
    );
    fs::set_permissions(outside.path("git"), fs::Permissions::from_mode(0o755)).unwrap();
    TestEditor::builder(repository.root())
        .env("PATH", outside.root())
        .settings(settings)
        .start()
}

#[test]
fn neither_a_key_nor_an_untrusted_workspace_starts_git() {
    let (repository, outside) = (with_reader(), Example::empty());
    let mut editor = start_with_logged_git(&repository, &outside, json!({ "trusted": false }));
    editor.open_with("events/main.tf", BUCKET);
    assert_eq!(list_problems(&mut editor), NOTHING);
    editor.advance(BRANCH_POLL);
    assert_eq!(outside.read("calls"), "");

    editor.configure(json!({ "gantrycd": { "trusted": true } }));
    assert_eq!(
        list_problems(&mut editor),
        [format!("events/main.tf:3 {HARM}")]
    );
    let calls = outside.read("calls");
    editor.edit("events/main.tf", &[([3, 0, 3, 0], TOPIC)]);
    assert_eq!(list_problems(&mut editor), NOTHING);
    assert!(!calls.is_empty() && outside.read("calls") == calls);
}

#[test]
fn git_starts_no_program_of_the_repository() {
    let repository = with_reader();
    repository.write(".gitattributes", "*.tf filter=own\n");
    repository.commit();
    // Git reads a file whose date is not older than that of the index.
    let future = SystemTime::now() + Duration::from_secs(3600);
    let file = fs::File::options()
        .append(true)
        .open(repository.path("orders/main.tf"));
    file.unwrap().set_modified(future).unwrap();
    repository.git("update-index --refresh");
    let marker = repository.path(".git/started");
    let program = format!("touch {}; cat", marker.display());
    let settings = formatdoc! {r#"
        [filter "own"]
        clean = "{program}"
        required = true
        [core]
        fsmonitor = "{program}"
    "#};
    repository.write(".git/config", repository.read(".git/config") + &settings);
    repository.write("events/main.tf", BUCKET);
    assert_eq!(
        list_problems(&mut TestEditor::start(repository.root())),
        [format!("events/main.tf:3 {HARM}")]
    );
    assert!(!marker.exists());
    repository.git("-c core.fsmonitor=false diff-index HEAD");
    assert!(marker.exists(), "git itself runs the filter");
}
