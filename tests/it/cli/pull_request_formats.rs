//! Tests for the `markdown`, `gitlab` and `concise` output formats of `check`, and for `--report`,
//! which writes a format to a file. In `workspace()`, the stacks `account` and `legacy` both manage
//! the bucket `example-shop-uploads-…`, and an unrelated tag causes one `bare-null` finding.

use std::collections::BTreeSet;

use gantrycd_support::example::Example;
use gantrycd_support::git;
use indoc::{formatdoc, indoc};
use serde_json::Value;

use crate::cli::incidents::incidents;
use crate::cli::released::workspace;
use crate::cli::{json, run, run_in_repository};

fn check(workspace: &Example, format: &str) -> String {
    run(workspace.root(), &["check", "--format", format]).out
}

/// Renames the bucket in `legacy`, so that its next apply destroys the one that `account` manages.
fn destroy_bucket(workspace: &Example) {
    let text = workspace.read("legacy/main.tf");
    workspace.write("legacy/main.tf", text.replace("example-shop", "other"));
}

#[test]
fn markdown_starts_with_breaking_changes_and_ends_with_what_was_not_compared() {
    let workspace = workspace();
    destroy_bucket(&workspace);
    // This stack has no state, so it can't be compared.
    workspace.write(
        "new/main.tf",
        indoc! {r#"
            terraform {
              backend "s3" {}
            }
        "#},
    );
    let markdown = check(&workspace, "markdown");
    assert!(
        markdown.starts_with("## gantrycd-ls: the next apply breaks or conflicts with 1 stack\n"),
        "{markdown}"
    );
    let position = |text| {
        markdown
            .find(text)
            .unwrap_or_else(|| panic!("{text} in {markdown}"))
    };
    let positions = [
        "- **error** `duplicate-identity`: The next apply destroys a bucket \
         managed by stack `account`",
        "`bare-null`",
        "### Not compared\n\n",
        "No state (stack `new`)",
    ]
    .map(position);
    assert!(positions.is_sorted(), "{markdown}");
}

/// `incidents()` yields sample workspaces in which one stack is about to break another, and
/// harmless lookalikes, each with its JSON report. A finding is a breaking change if its `harm`
/// field isn't null.
#[test]
#[ignore = "slow"]
fn markdown_headline_says_whether_the_next_apply_breaks_another_stack() {
    let mut codes = BTreeSet::new();
    for (name, workspace, checked) in incidents() {
        let report = crate::cli::json(checked);
        let findings = report["findings"].as_array().unwrap().iter();
        let harmful: Vec<_> = findings.filter(|it| !it["harm"].is_null()).collect();
        codes.extend(harmful.iter().map(|it| it["code"].to_string()));
        let markdown = check(&workspace, "markdown");
        let is_harmful =
            markdown.starts_with("## gantrycd-ls: the next apply breaks or conflicts with ");
        assert_eq!(is_harmful, !harmful.is_empty(), "{name}: {markdown}");
        for stack in harmful.iter().filter_map(|it| it["stack"].as_str()) {
            assert!(markdown.contains(stack), "{name}: {stack} in {markdown}");
        }
    }
    // Guard against a sample of incidents that only exercises a few checks.
    assert!(codes.len() >= 6, "{codes:?}");
}

#[test]
fn markdown_without_state_says_that_not_everything_was_compared() {
    // This workspace has a single stack, with a VPC and no state.
    let markdown = check(&Example::with_backend_file(), "markdown");
    let headline = "## gantrycd-ls: no findings, but not everything was compared\n";
    assert!(markdown.starts_with(headline), "{markdown}");
    assert!(markdown.contains("- No state (stack "), "{markdown}");
}

#[test]
fn long_markdown_is_truncated_to_fit_a_comment_but_keeps_breaking_changes() {
    let workspace = workspace();
    destroy_bucket(&workspace);
    // Add 400 malformed realms, the first of which is too long for a comment on its own. They
    // consist of characters that need escaping or take several bytes.
    let block = |number| {
        let realm = "##[é".repeat(if number == 0 { 30_000 } else { 20 });
        formatdoc! {r#"
            resource "aws_vpc" "v{number}" {{
              tags = {{ "gantrycd:resource-identity-realm" = "{realm}" }}
            }}
        "#}
    };
    let blocks = String::from_iter((0..400).map(block));
    workspace.write("a/main.tf", format!("provider \"aws\" {{}}\n{blocks}"));
    let markdown = check(&workspace, "markdown");
    // The limit is 60,000 bytes, and most of that should be used.
    assert!(
        (55_000..=60_000).contains(&markdown.len()),
        "{}",
        markdown.len()
    );
    assert!(markdown.contains("The next apply destroys a bucket managed by stack `account`"));
    assert!(markdown.contains("### Not compared"));
    // The list ends with "And N more…", and each problem in it starts with `- **`.
    let (problems, rest) = markdown.split_once("\nAnd ").unwrap();
    let omitted: usize = rest.split(' ').next().unwrap().parse().unwrap();
    // Besides the 400 malformed realms, there are the duplicate and the `bare-null` finding.
    assert_eq!(problems.matches("\n- **").count() + omitted, 400 + 2);
}

#[test]
fn gitlab_fingerprint_changes_when_a_duplicate_becomes_destructive_but_not_when_its_line_moves() {
    let workspace = workspace();
    let issues = || serde_json::from_str::<Vec<Value>>(&check(&workspace, "gitlab")).unwrap();
    let in_legacy = || {
        let is_wanted = |issue: &Value| {
            issue["location"]["path"] == "legacy/main.tf"
                && issue["check_name"] == "duplicate-identity"
        };
        issues().into_iter().find(is_wanted).unwrap()
    };
    // Every issue has its own fingerprint.
    let fingerprints = BTreeSet::from_iter(issues().iter().map(|it| it["fingerprint"].to_string()));
    assert_eq!(fingerprints.len(), issues().len());
    let before = in_legacy();
    assert_eq!(before["severity"], "major");

    // Move the block down by one line.
    workspace.write(
        "legacy/main.tf",
        "\n".to_owned() + &workspace.read("legacy/main.tf"),
    );
    let (moved, line) = (in_legacy(), "/location/lines/begin");
    assert_eq!(moved["fingerprint"], before["fingerprint"]);
    assert_eq!(
        moved.pointer(line).unwrap(),
        before.pointer(line).unwrap().as_u64().unwrap() + 1
    );

    destroy_bucket(&workspace);
    let after = in_legacy();
    assert_ne!(after["fingerprint"], before["fingerprint"]);
    assert_eq!(after["severity"], "blocker");
    assert!(
        after["description"]
            .as_str()
            .unwrap()
            .starts_with("The next apply destroys")
    );

    // Without findings, the report is still a valid, empty list.
    let clean = run(
        workspace.root(),
        &["check", "--format", "gitlab", "--only", "syntax"],
    );
    assert_eq!((clean.code, json(&clean)), (Some(0), json!([])));
}

#[test]
fn concise_format_prints_one_line_per_finding() {
    let checked = run_in_repository(&["check", "tests/example", "--format", "concise"]);
    // The example has six findings, which are followed by the summary and a "Next step" line. The
    // summary counts those lines, including both sides of a duplicate.
    let lines: Vec<_> = checked.out.lines().collect();
    assert_eq!((checked.code, lines.len()), (Some(1), 8), "{checked:?}");
    assert_eq!(
        lines[3],
        r#"emulators/bob/providers.tf:22:45: error[malformed-realm]: The realm "localstack/bob" is malformed"#
    );
    assert!(lines[6].starts_with("5 errors, 0 warnings, 1 note in 8 stacks"));
}

#[test]
fn file_written_by_the_report_option_matches_standard_output_in_every_format() {
    let workspace = workspace();
    let formats = [
        "text", "concise", "json", "sarif", "github", "gitlab", "markdown", "junit",
    ];
    // Each file is named `a=FORMAT`, to check that a file name may contain `=`.
    let options = formats.map(|format| format!("--report={format}=a={format}"));
    let mut arguments = vec!["check", "--quiet", "--color=always"];
    arguments.extend(options.iter().map(String::as_str));
    let checked = run(workspace.root(), &arguments);
    // `--quiet` and `--color` only affect standard output, not the files.
    assert_eq!((checked.code, checked.out.lines().count()), (Some(1), 1));
    for format in formats {
        assert_eq!(
            workspace.read(&format!("a={format}")),
            check(&workspace, format)
        );
    }
}

#[test]
fn a_report_that_cannot_be_written_is_an_error() {
    let workspace = workspace();
    // Each case is a value for `--report`, and part of the expected error.
    for (option, message) in [
        ("sarif", "expected FORMAT=FILE"),
        ("sarif=", "expected FORMAT=FILE"),
        ("xml=a", "use one of text, concise, json"),
        ("sarif=missing/a", "cannot write the report missing/a"),
    ] {
        let checked = run(
            workspace.root(),
            &["check", "--fail-on=never", "--report", option],
        );
        assert_eq!(checked.code, Some(2), "{checked:?}");
        assert!(checked.err.contains(message), "{checked:?}");
    }
}

#[test]
fn markdown_links_to_the_current_commit_if_the_remote_is_on_github() {
    let workspace = workspace();
    git::run(workspace.root(), "init");
    git::run(workspace.root(), "add legacy");
    git::run(workspace.root(), "commit --no-gpg-sign --message first");
    git::run(
        workspace.root(),
        "remote add origin git@forge.example:acme/shop.git",
    );
    // We don't know the URL scheme of this host, so there are no links.
    assert!(!check(&workspace, "markdown").contains("]("));

    git::run(
        workspace.root(),
        "remote set-url origin git@github.com:acme/shop.git",
    );
    let markdown = check(&workspace, "markdown");
    let head = git::run(workspace.root(), "rev-parse HEAD");
    let commit = head.trim();
    let link = format!("`](https://github.com/acme/shop/blob/{commit}/legacy/main.tf#L");
    assert!(markdown.contains(&link), "{markdown}");
    // The commit is still found if its ref is packed or `HEAD` is detached.
    for change in ["pack-refs --all", "checkout --detach"] {
        git::run(workspace.root(), change);
        assert_eq!(check(&workspace, "markdown"), markdown);
    }
}
