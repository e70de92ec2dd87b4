//! Tests that findings and hovers mention when cached state is older than `states.max_age_days`.

use gantrycd_checks::{read_editor_settings, run};
use gantrycd_inputs::settings::Settings;
use gantrycd_support::fixture::{Fixture, hover};
use indoc::{formatdoc, indoc};
use serde_json::{Value, json};

const DAY: u64 = 24 * 60 * 60;

/// Returns a stack with a bucket, whose state was cached `age_seconds` ago.
fn stack(name: &str, age_seconds: u64) -> String {
    let now = std::time::SystemTime::UNIX_EPOCH.elapsed().unwrap();
    let inventory = json!({
        "version": 1, "name": name, "cached_at": now.as_secs() - age_seconds,
        "resources": [{
            "address": "aws_s3_bucket.b",
            "provider": "registry.terraform.io/hashicorp/aws",
            "attributes": { "arn": "arn:aws:s3:::x", "tags": {}, "tags_all": {} },
        }],
    });
    formatdoc! {r#"
        #- .gantrycd/state/{name}.json
        {inventory}
        #- {name}/main.tf
        resource "aws_s3_bucket" "b" {{}}
    "#}
}

/// Returns the note about old state on a duplicate between stacks `a` and `b`, or `""` if there is
/// none. `ago` is the age of each state in seconds, and `settings` the content of `gantrycd.hcl`.
fn age_note(ago: [u64; 2], settings: &str, editor: &Value) -> String {
    let file = format!("#- gantrycd.hcl\n{settings}\n");
    let text = [file, stack("a", ago[0]), stack("b", ago[1])].concat();
    let (editor, problems) = read_editor_settings(editor);
    assert!(problems.is_empty(), "{problems:#?}");
    let findings = run(&Fixture::new(&text).snapshot(), &editor);
    assert_eq!(findings.len(), 2, "{findings:#?}");
    let notes = findings.iter().map(|finding| {
        let note = finding.text.notes().find(|note| note.ends_with(" old"));
        note.unwrap_or_default()
    });
    let notes: Vec<_> = notes.collect();
    assert_eq!(notes[0], notes[1]);
    notes[0].to_owned()
}

const ONE_WEEK_LIMIT: &str = indoc! {"
    states {
      max_age_days = 7
    }"};

#[test]
fn finding_names_the_stacks_whose_cached_state_is_too_old() {
    let none = json!({});
    assert_eq!(age_note([0, 7 * DAY - 60], ONE_WEEK_LIMIT, &none), "");
    assert_eq!(
        age_note([0, 8 * DAY + 60], ONE_WEEK_LIMIT, &none),
        "the cached state of stack `b` is 8 days old"
    );
    assert_eq!(
        age_note([9 * DAY + 60, 8 * DAY], ONE_WEEK_LIMIT, &none),
        "the cached state of stacks `a` and `b` is up to 9 days old"
    );
    assert_eq!(age_note([9 * DAY, 8 * DAY], "", &none), "");
    let month = indoc! {"
        states {
          max_age_days = 30
        }"};
    assert_eq!(age_note([9 * DAY, 8 * DAY], month, &none), "");
}

#[test]
fn editor_limit_overrides_workspace_file() {
    let editor = |days: u64| json!({ "states": { "max_age_days": days } });
    assert_eq!(
        age_note([0, 2 * DAY + 60], ONE_WEEK_LIMIT, &editor(1)),
        "the cached state of stack `b` is 2 days old"
    );
    assert_eq!(age_note([0, 20 * DAY], ONE_WEEK_LIMIT, &editor(30)), "");
}

#[test]
fn findings_that_do_not_depend_on_state_omit_its_age() {
    let text = [
        format!("#- gantrycd.hcl\n{ONE_WEEK_LIMIT}\n"),
        stack("a", 30 * DAY).replace(
            "\"b\" {}",
            "\"b\" {\n  tags = { \"gantrycd:resource-identity-realm\" = \"é\" }\n}",
        ),
    ];
    let findings = run(
        &Fixture::new(&text.concat()).snapshot(),
        &Settings::default(),
    );
    assert_eq!(findings.len(), 1, "{findings:#?}");
    assert_eq!(findings[0].code, "malformed-realm");
    assert!(!findings[0].message().contains(" old"), "{findings:#?}");
}

#[test]
fn hover_shows_the_age_of_the_state() {
    let hover = |ago| {
        let text = formatdoc! {"
            #- gantrycd.hcl
            {ONE_WEEK_LIMIT}
            {}", stack("a", ago)};
        let text = text.replace("resource \"aws", "$0resource \"aws");
        let hover = hover(&text).unwrap();
        hover.lines().next().unwrap().to_owned()
    };
    assert!(hover(3 * DAY + 60).ends_with("cached 3 days ago)"));
    assert!(hover(8 * DAY + 60).ends_with("cached 8 days ago, older than 7 days)"));
}
