//! Tests how the language server compares with the base revision, as `check --since` does: which
//! warnings it shows, on which lines, and when it runs Git. The file starts with
//! [`assert_same_problems`], which `Repository::run` calls in other tests to check that the editor
//! agrees with the command.
//!
//! `TOPIC` and `BUCKET` declare the topic `sales` and the bucket `shop-logs`, and `TOPIC_LOOKUP`
//! reads the topic. Each stack sets its backend and AWS account in its `setup.tf`. `open_with`
//! gives a file unsaved text, and editor positions count from zero, whereas listed diagnostics
//! count lines from one.

use std::collections::BTreeSet;
use std::os::unix::fs::PermissionsExt as _;
use std::time::{Duration, SystemTime};

use gantrycd_support::test_editor::{FileEvents, TestEditor};
use indoc::{formatdoc, indoc};
use regex::Regex;

use super::*;

/// The diagnostic for deleting the topic in [`with_reader`]. It appears on the line where the block
/// was, or on the last line if the file is now shorter.
const TOPIC_DELETED: &str = "warning breaks-reader: The next apply destroys a topic that stack `orders` \
                    reads (`aws_sns_topic.sales` was deleted)";

/// How often the server checks whether a branch has moved.
pub(super) const BRANCH_POLL: Duration = Duration::from_secs(1);

/// Starts an editor with these language server settings.
fn start(repository: &Repository, settings: Value) -> TestEditor {
    TestEditor::builder(repository.root())
        .settings(settings)
        .start()
}

/// Lists the first line of each error and warning, as `FILE:LINE SEVERITY CODE: MESSAGE`.
pub(super) fn list_problems(editor: &mut TestEditor) -> Vec<String> {
    let is_problem = |it: &String| matches!(it.split(' ').nth(1), Some("error" | "warning"));
    let problems = editor.all_problems().into_iter().filter(is_problem);
    problems
        .map(|it| it.lines().next().unwrap().to_owned())
        .collect()
}

/// Asserts that the editor shows every problem that `check --since` reports, whether the edits are
/// unsaved, just saved, or already on disk at startup. Apart from hints, it must not show a finding
/// code that neither `check` nor `check --since` reports.
pub(super) fn assert_same_problems(repository: &Repository, revision: &str) {
    let check = |arguments: &[&str]| run(repository.root(), &[&["check"], arguments].concat());
    let since = format!("--since={revision}");
    let report = check(&[&since, "--format=github"]);
    if report.code == Some(2) {
        // This test's workspace is a subdirectory of its repository, so the root can't be checked.
        return;
    }
    let settings = json!({ "since": revision });
    let shown = start(repository, settings.clone()).all_problems();

    // Every annotation in the report must have a matching diagnostic. An annotation looks like
    // `::warning file=FILE,line=LINE,…title=CODE::MESSAGE`. Its message lists related locations as
    // `FILE:LINE: ` after an escaped newline, `%0A`.
    let annotation = Regex::new(r"(?m)^::\w+ file=(.*?),line=(\d+),.*?title=(.*?)::(.*)").unwrap();
    let related = Regex::new(r"%0A([^%: ]+):(\d+): ").unwrap();
    for found in annotation.captures_iter(&report.out) {
        let (_, [file, line, code, message]) = found.extract();
        let mut prefixes = possible_locations(repository, file, line.parse().unwrap());
        // The editor only shows this note on the new block, so accept its related locations too.
        if code == "unknown-scope" {
            for (_, [file, line]) in related.captures_iter(message).map(|it| it.extract()) {
                prefixes.extend(possible_locations(repository, file, line.parse().unwrap()));
            }
        }
        let is_shown = |it: &String| {
            prefixes.iter().any(|prefix| it.starts_with(prefix))
                && it.contains(&format!(" {code}: "))
        };
        assert!(
            shown.iter().any(is_shown),
            "{file}:{line} {code}\n{}\n{shown:#?}",
            report.out
        );
    }
    // Conversely, every diagnostic must have a code that one of the two checks reports.
    let reports =
        [check(&["--format=json"]), check(&[&since, "--format=json"])].map(|it| json(&it));
    let findings = reports
        .iter()
        .flat_map(|it| it["findings"].as_array().unwrap());
    let codes = BTreeSet::from_iter(findings.map(|it| it["code"].as_str().unwrap()));
    let unchecked = reports[1]["summary"]["since"]["unchecked"].to_string();
    for diagnostic in &shown {
        // A diagnostic is formatted as `FILE:LINE SEVERITY CODE: MESSAGE`.
        let code = diagnostic.split([' ', ':']).nth(3).unwrap();
        let file = diagnostic.split(':').next().unwrap();
        // Where the editor shows one of these notes, the report lists the edit as not checked.
        let is_listed = match code {
            "unused-var-file" => unchecked.contains(&format!("`{file}`")),
            "unknown-scope" => unchecked.contains("(unknown account)"),
            _ => false,
        };
        assert!(
            codes.contains(code) || is_listed || diagnostic.contains(" hint "),
            "{diagnostic}\n{unchecked}"
        );
    }
    assert_same_before_and_after_saving(repository, settings, &shown);
}

/// Returns the prefixes that a diagnostic may start with to match a line in a report.
///
/// Any line in the same block matches. If the file was deleted, the editor can't show it, so any
/// location matches. A report may put a deleted block's finding on the backend, whereas the editor
/// uses the block's former line, so a backend matches its whole directory.
fn possible_locations(repository: &Repository, file: &str, line: usize) -> Vec<String> {
    let Ok(text) = fs::read_to_string(repository.path(file)) else {
        return vec![String::new()];
    };
    let lines = Vec::from_iter(text.lines());
    if lines.get(line - 1).is_some_and(|it| it.contains("backend")) {
        return vec![file.rsplit_once('/').unwrap().0.to_owned()];
    }
    let continues_a_block = |number: &usize| {
        lines
            .get(number - 1)
            .is_some_and(|it| it.starts_with("  ") || *it == "}")
    };
    let first = (1..=line)
        .rev()
        .find(|it| !continues_a_block(it))
        .unwrap_or(1);
    let block = [first]
        .into_iter()
        .chain((first + 1..).take_while(continues_a_block));
    block.map(|line| format!("{file}:{line} ")).collect()
}

/// Redoes the modifications in unsaved editor buffers, and asserts that the diagnostics equal
/// `expected` both before and after saving.
fn assert_same_before_and_after_saving(
    repository: &Repository,
    settings: Value,
    expected: &[String],
) {
    let names =
        repository.git("diff HEAD --name-only --no-renames --diff-filter=M -- *.tf *.tfvars");
    let edited = Vec::from_iter(names.lines().map(|file| (file, repository.read(file))));
    if edited.is_empty() {
        return;
    }
    for (file, _) in &edited {
        repository.write(file, repository.git(&format!("show HEAD:{file}")));
    }
    // Send no file events, so that the server has to rely on `didSave`.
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

/// Commits stack `events`, with a bucket on lines 1 to 3 and a topic from line 5, and stack
/// `orders`, which reads the topic.
fn with_reader() -> Repository {
    Repository::new(&[
        ("events", &format!("{BUCKET}\n{TOPIC}")),
        ("orders", TOPIC_LOOKUP),
    ])
}

#[test]
fn breaking_change_warning_remains_after_a_commit_and_disappears_once_it_is_merged() {
    let origin = with_reader();
    let repository = git::clone(&origin, "--quiet");
    repository.git("checkout -b change");
    let mut editor = TestEditor::start(repository.root());
    assert_eq!(list_problems(&mut editor), NOTHING);
    let text = format!("{BUCKET}\n# gone\n");
    let warning = [format!("events/main.tf:5 {TOPIC_DELETED}")];
    editor.open_with("events/main.tf", &text);
    assert_eq!(list_problems(&mut editor), warning);
    let assumption = "this assumes that revision `origin/main` is deployed";
    assert!(editor.all_problems()[0].contains(assumption));
    // The cursor is on the `# gone` line, where the topic was.
    let actions = editor.code_actions("events/main.tf", [4, 0, 4, 0], None);
    assert_eq!(actions.last().unwrap()["title"], "Fetch state");

    // The warning survives a commit and a restart, unless the `since` setting hides it.
    editor.save("events/main.tf");
    repository.commit();
    editor.advance(BRANCH_POLL);
    assert_eq!(list_problems(&mut editor), warning);
    assert_eq!(
        list_problems(&mut TestEditor::start(repository.root())),
        warning
    );
    assert_eq!(
        list_problems(&mut start(&repository, json!({ "since": "HEAD" }))),
        NOTHING
    );
    assert_eq!(
        list_problems(&mut start(&repository, json!({ "since": "off" }))),
        NOTHING
    );

    // Merge the branch in the origin, which changes no file in the workspace.
    origin.git(&format!(
        "pull --ff-only {} change",
        repository.root().display()
    ));
    repository.git("fetch");
    editor.advance(BRANCH_POLL);
    assert_eq!(list_problems(&mut editor), NOTHING);
}

#[test]
fn unknown_account_suggests_fetching_state_instead_of_setting_scopes() {
    let repository = Repository::new(&[("events", TOPIC), ("copy", TOPIC)]);
    // Comment out the account IDs. Fetching state would reveal them, so the user needn't set them
    // through `scopes` in `gantrycd.hcl`.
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
    let actions = editor.code_actions("events/main.tf", FILE_START, None);
    assert_eq!(actions[0]["command"]["command"], "gantrycd.refresh");
}

#[test]
fn unknown_revision_in_the_since_setting_shows_a_warning() {
    let repository = with_reader();
    let mut editor = start(&repository, json!({ "since": "trunk" }));
    assert!(take_warning(&mut editor).contains("revision `trunk` isn't in this clone"));
}

#[test]
fn half_typed_block_is_a_syntax_error_and_not_a_deletion() {
    let repository = with_reader();
    let mut editor = TestEditor::start(repository.root());
    let whole = repository.read("events/main.tf");
    // Each case drops a closing quote, a brace or a value.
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
fn block_committed_after_the_state_was_cached_is_assumed_to_be_deployed() {
    let repository = with_reader();
    // Neither state contains the topic or its lookup.
    let bucket = json!({ "arn": "arn:aws:s3:::shop-logs", "bucket": "shop-logs" });
    repository.import_state("events", &[("aws_s3_bucket.logs", bucket)]);
    repository.import_state("orders", &[("aws_vpc.main", json!({}))]);
    let delete_topic = || {
        // Send no file events, because the hover has to notice the state's new date by itself.
        let mut editor = TestEditor::builder(repository.root())
            .file_events(FileEvents::Manual)
            .start();
        editor.open_with("events/main.tf", BUCKET);
        editor
    };
    // A state that was cached after the commit proves that the topic doesn't exist.
    assert!(
        !list_problems(&mut delete_topic())
            .concat()
            .contains("destroys a topic")
    );

    // Backdate both states by three days, so that the topic may have been applied since.
    let earlier = SystemTime::UNIX_EPOCH.elapsed().unwrap() - Duration::from_secs(3 * 86400);
    for stack in ["events", "orders"] {
        let path = format!(".gantrycd/state/{stack}.json");
        let date = repository.read(&path).parse::<Value>().unwrap()["cached_at"].to_string();
        repository.edit(&path, &date, &earlier.as_secs().to_string());
    }
    let mut editor = delete_topic();
    let shown = editor.all_problems().concat();
    assert!(
        shown.contains(&format!("events/main.tf:3 {TOPIC_DELETED}")),
        "{shown}"
    );
    assert!(
        shown.contains("this assumes that revision `HEAD` is deployed"),
        "{shown}"
    );
    // The hover only calls the state outdated once its file is older than the stack's code.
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

    // The bucket is in the state, so reporting its deletion needs no assumption.
    editor.open_with("events/main.tf", TOPIC);
    let shown = editor.all_problems().concat();
    assert!(
        shown.contains("the cached state of this stack is older than HEAD"),
        "{shown}"
    );
    assert!(!shown.contains("this assumes that"), "{shown}");
}

#[test]
fn deleting_a_dns_zone_warns_if_another_stack_looks_it_up_but_not_if_a_tag_only_mentions_it() {
    let zone = indoc! {r#"
        resource "aws_route53_zone" "z" {
          name = "shop.example.com"
        }
    "#};
    let tagged_with_zone_name = indoc! {r#"
        resource "aws_acm_certificate" "c" {
          tags = { Zone = "shop.example.com" }
        }
    "#};
    // A data source proves that `web` needs the zone, whereas a tag merely mentions its name.
    for (consumer, is_warning) in [
        (&*zone.replace("resource", "data"), true),
        (tagged_with_zone_name, false),
    ] {
        let repository = Repository::new(&[("dns", zone), ("web", consumer)]);
        // Comment out the account IDs, so that both accounts are unknown.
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
fn deleted_output_shows_exactly_one_warning_in_its_stack() {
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
fn deleting_a_removed_block_is_reported_on_its_former_line() {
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
        ("orders", TOPIC_LOOKUP),
    ]);
    let attributes = json!({ "arn": TOPIC_ARN, "name": "sales" });
    repository.import_state("events", &[("aws_sns_topic.sales", attributes)]);
    repository.edit("events/main.tf", removed, "");
    // The `removed` block started on line 4, right after the bucket.
    let problems = list_problems(&mut TestEditor::start(repository.root()));
    assert!(
        problems.len() == 1 && problems[0].starts_with("events/main.tf:4 error"),
        "{problems:?}"
    );
}

#[test]
fn diagnostic_for_a_rename_appears_only_on_the_edited_part_of_the_name() {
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
    let repository = Repository::new(&[("events", call), ("orders", TOPIC_LOOKUP)]);
    let topic = TOPIC.replace(r#"= "sales""#, r#"= "${var.first}${var.second}""#);
    repository.write(
        "m/main.tf",
        formatdoc! {r#"
            {topic}variable "first" {{}}
            variable "second" {{}}
        "#},
    );
    repository.commit();
    let attributes = json!({ "arn": TOPIC_ARN, "name": "sales" });
    let mut editor = TestEditor::start(repository.root());
    // The topic's name is `"${var.first}${var.second}"`. Each case edits one part of it, and gives
    // the line of that edit.
    for (file, old, new, line) in [
        ("events/main.tf", "\"sa\"", "\"so\"", 3),
        ("events/main.tf", "\"les\"", "\"lt\"", 7),
        ("m/main.tf", "second}", "second}x", 2),
    ] {
        repository.import_state(
            "events",
            &[("module.m.aws_sns_topic.sales", attributes.clone())],
        );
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
fn removing_an_output_key_through_tfvars_is_reported_in_that_file() {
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
    let output_type = json!(["object", { "east": "number", "west": "number" }]);
    let outputs = json!({ "id": { "value": { "east": 1, "west": 2 }, "type": output_type } });
    let state =
        json!({ "version": 4, "serial": 1, "lineage": "a", "outputs": outputs, "resources": [] });
    repository.write("a.json", state.to_string());
    assert_eq!(repository.run("import-state a a.json").code, Some(0));
    let mut editor = TestEditor::start(repository.root());
    // Delete the key `west`, which `b` reads from the output.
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
fn rename_in_tfvars_is_reported_even_if_an_unrelated_tfvars_file_sets_the_same_variable() {
    let topic = TOPIC.replace(r#"= "sales""#, "= var.name") + "variable \"name\" {}\n";
    // A variable file in another stack can't affect the topic. One outside any stack might override
    // its name, so only `--since` can tell that the topic is replaced.
    for (other, plain_check_reports_it) in
        [("orders/prod.tfvars", true), ("values/prod.tfvars", false)]
    {
        let repository = Repository::new(&[("events", &topic), ("orders", TOPIC_LOOKUP)]);
        repository.write("events/terraform.tfvars", "name = \"sales\"\n");
        repository.write(other, "name = \"other\"\n");
        repository.commit();
        let attributes = json!({ "arn": TOPIC_ARN, "name": "sales" });
        repository.import_state("events", &[("aws_sns_topic.sales", attributes)]);
        repository.edit("events/terraform.tfvars", "sales", "returns");
        assert_eq!(
            !repository.findings("").is_empty(),
            plain_check_reports_it,
            "{other}"
        );
        assert!(
            repository
                .new_findings()
                .concat()
                .contains("breaks-reader events"),
            "{other}"
        );
    }
}

/// Starts a server whose `git` appends a line to the file `calls` in `outside` each time it runs.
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
fn git_is_not_run_in_an_untrusted_workspace_or_on_a_keystroke() {
    let (repository, outside) = (with_reader(), Example::empty());
    let mut editor = start_with_logged_git(&repository, &outside, json!({ "trusted": false }));
    editor.open_with("events/main.tf", BUCKET);
    assert_eq!(list_problems(&mut editor), NOTHING);
    editor.advance(BRANCH_POLL);
    assert_eq!(outside.read("calls"), "");

    // Trusting the workspace runs Git, which enables the comparison.
    editor.configure(json!({ "gantrycd": { "trusted": true } }));
    assert_eq!(
        list_problems(&mut editor),
        [format!("events/main.tf:3 {TOPIC_DELETED}")]
    );
    let calls = outside.read("calls");
    // Type the topic back in, below the bucket.
    editor.edit("events/main.tf", &[([3, 0, 3, 0], TOPIC)]);
    assert_eq!(list_problems(&mut editor), NOTHING);
    assert!(!calls.is_empty());
    assert_eq!(outside.read("calls"), calls, "the keystroke ran Git");
}

#[test]
fn git_never_runs_filters_or_an_fsmonitor_configured_by_the_repository() {
    let repository = with_reader();
    repository.write(".gitattributes", "*.tf filter=own\n");
    repository.commit();
    // Git rereads a file, and so runs its filter, unless the file is older than the index.
    let future = SystemTime::now() + Duration::from_secs(3600);
    let file = fs::File::options()
        .append(true)
        .open(repository.path("orders/main.tf"));
    file.unwrap().set_modified(future).unwrap();
    repository.git("update-index --refresh");
    // Configure a filter and an fsmonitor that create a marker file when they run.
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
        [format!("events/main.tf:3 {TOPIC_DELETED}")]
    );
    assert!(!marker.exists());
    // Make sure that the setup works: an ordinary Git command does run the filter.
    repository.git("-c core.fsmonitor=false diff-index HEAD");
    assert!(marker.exists(), "git itself runs the filter");
}
