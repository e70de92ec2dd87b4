//! Tests that findings and hovers mention when *cached state*, the copy that `gantrycd-ls refresh`
//! saves, is older than the setting `states.max_age_days`. In a fixture, `#- path` starts a file
//! and `$0` is the cursor.

use gantrycd_checks::{read_editor_settings, run};
use gantrycd_inputs::settings::Settings;
use gantrycd_support::fixture::{Fixture, hover};
use indoc::{formatdoc, indoc};
use serde_json::{Value, json};

const MINUTE: u64 = 60;
const DAY: u64 = 24 * 60 * MINUTE;

/// Returns a stack whose state was cached `age_seconds` ago. All such stacks manage the same
/// bucket.
fn stack(name: &str, age_seconds: u64) -> String {
    let now = std::time::SystemTime::UNIX_EPOCH.elapsed().unwrap();
    let cached_state = json!({
        "version": 1, "name": name, "cached_at": now.as_secs() - age_seconds,
        "resources": [{
            "address": "aws_s3_bucket.b",
            "provider": "registry.terraform.io/hashicorp/aws",
            "attributes": { "arn": "arn:aws:s3:::x", "tags": {}, "tags_all": {} },
        }],
    });
    formatdoc! {r#"
        #- .gantrycd/state/{name}.json
        {cached_state}
        #- {name}/main.tf
        resource "aws_s3_bucket" "b" {{}}
    "#}
}

/// Returns the note about old state on a duplicate between stacks `a` and `b`, or `""` if there is
/// none. `ages` is the age of each state in seconds, `settings` is the content of `gantrycd.hcl`,
/// and `editor` holds the editor's settings.
fn age_note(ages: [u64; 2], settings: &str, editor: &Value) -> String {
    let file = format!("#- gantrycd.hcl\n{settings}\n");
    let text = [file, stack("a", ages[0]), stack("b", ages[1])].concat();
    let (editor, problems) = read_editor_settings(editor);
    assert!(problems.is_empty(), "{problems:#?}");
    let findings = run(&Fixture::new(&text).snapshot(), &editor);
    assert_eq!(findings.len(), 2, "{findings:#?}");
    let notes = findings.iter().map(|finding| {
        let note = finding.text.notes().find(|note| note.ends_with(" old"));
        note.unwrap_or_default()
    });
    let notes: Vec<_> = notes.collect();
    // The duplicate is reported in both stacks, with the same note.
    assert_eq!(notes[0], notes[1]);
    notes[0].to_owned()
}

const ONE_WEEK_LIMIT: &str = indoc! {"
    states {
      max_age_days = 7
    }"};

#[test]
fn finding_names_the_stacks_whose_cached_state_is_too_old() {
    let no_editor_settings = json!({});
    assert_eq!(
        age_note([0, 7 * DAY - MINUTE], ONE_WEEK_LIMIT, &no_editor_settings),
        ""
    );
    assert_eq!(
        age_note([0, 8 * DAY + MINUTE], ONE_WEEK_LIMIT, &no_editor_settings),
        "the cached state of stack `b` is 8 days old"
    );
    assert_eq!(
        age_note(
            [9 * DAY + MINUTE, 8 * DAY],
            ONE_WEEK_LIMIT,
            &no_editor_settings
        ),
        "the cached state of stacks `a` and `b` is up to 9 days old"
    );
    // The same ages aren't mentioned without the setting, or with a higher limit.
    assert_eq!(age_note([9 * DAY, 8 * DAY], "", &no_editor_settings), "");
    let month = indoc! {"
        states {
          max_age_days = 30
        }"};
    assert_eq!(age_note([9 * DAY, 8 * DAY], month, &no_editor_settings), "");
}

#[test]
fn max_age_in_the_editor_settings_overrides_the_one_in_the_settings_file() {
    let editor = |days: u64| json!({ "states": { "max_age_days": days } });
    assert_eq!(
        age_note([0, 2 * DAY + MINUTE], ONE_WEEK_LIMIT, &editor(1)),
        "the cached state of stack `b` is 2 days old"
    );
    assert_eq!(age_note([0, 20 * DAY], ONE_WEEK_LIMIT, &editor(30)), "");
}

#[test]
fn findings_that_do_not_depend_on_state_omit_its_age() {
    let text = [
        format!("#- gantrycd.hcl\n{ONE_WEEK_LIMIT}\n"),
        // Tags the bucket with the invalid realm `é`, which is evident from the configuration
        // alone.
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
    let hover_title = |age| {
        let text = formatdoc! {"
            #- gantrycd.hcl
            {ONE_WEEK_LIMIT}
            {}", stack("a", age)};
        // Puts the cursor at the start of the bucket's block.
        let text = text.replace("resource \"aws", "$0resource \"aws");
        let hover = hover(&text).unwrap();
        hover.lines().next().unwrap().to_owned()
    };
    assert!(hover_title(3 * DAY + MINUTE).ends_with("cached 3 days ago)"));
    assert!(hover_title(8 * DAY + MINUTE).ends_with("cached 8 days ago, older than 7 days)"));
}
