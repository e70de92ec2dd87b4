//! Tests for variable files that Git stores through a filter, as git-crypt does. We never run
//! filters, so we can't decode the file's version in the base revision. Its contents there are only
//! known if the file hasn't changed since.
//!
//! `TOPIC` declares the SNS topic `sales`, and `TOPIC_LOOKUP` is a data source that reads it.
//! Findings are listed as `SEVERITY CODE STACK`.

use std::time::{Duration, SystemTime};

use gantrycd_support::test_editor::{FileEvents, TestEditor};

use super::*;

const VARIABLES: &str = "a/terraform.tfvars";
const FILTER_WARNING: &str = "Git stores `a/terraform.tfvars` through a filter";

/// Commits stack `a`, whose topic is named in a variable file that Git stores as Base64, and stack
/// `b`, which reads the topic.
fn with_encoded_name() -> Repository {
    let topic = TOPIC.replace(r#"= "sales""#, "= var.name");
    let repository = Repository::new(&[("a", &topic), ("b", TOPIC_LOOKUP)]);
    repository.git("config filter.encode.clean base64");
    repository.write(".gitattributes", "*.tfvars filter=encode\n");
    repository.write("a/variables.tf", "variable \"name\" {}\n");
    repository.write(VARIABLES, "name = \"sales\"\n");
    // Date the file in the future, so that Git can't tell from its timestamp that it is unchanged.
    // That also happens in a fresh clone, where files are as new as the index.
    let future = SystemTime::now() + Duration::from_secs(3600);
    let file = fs::File::options()
        .append(true)
        .open(repository.path(VARIABLES));
    file.unwrap().set_modified(future).unwrap();
    repository.commit();
    repository
}

#[test]
fn unchanged_tfvars_behind_a_git_filter_supplies_its_values_to_both_revisions() {
    let repository = with_encoded_name();
    assert_eq!(repository.run("affected --since=HEAD").out, "");
    // Delete the topic. Finding its consumer requires the name from the filtered file.
    repository.write("a/main.tf", "");
    repository.commit();
    assert_eq!(
        repository.findings("--since=HEAD^"),
        ["warning breaks-reader a"]
    );
    assert!(
        !repository
            .run("check --since=HEAD^")
            .out
            .contains(FILTER_WARNING)
    );
}

#[test]
fn changing_tfvars_behind_a_git_filter_reports_its_findings_as_new_and_warns_about_the_filter() {
    let repository = with_encoded_name();
    let topic = json!({ "arn": TOPIC_ARN, "name": "sales" });
    repository.import_state("a", &[("aws_sns_topic.sales", topic.clone())]);
    repository.import_state("b", &[("data.aws_sns_topic.sales", topic)]);
    repository.write(VARIABLES, "name = \"other\"\n");
    assert_eq!(repository.run("affected --since=HEAD").out, "a\n");
    repository.commit();
    assert_eq!(repository.run("affected --since=HEAD^").out, "a\n");
    assert_eq!(
        repository.findings("--since=HEAD^"),
        ["error breaks-reader a"]
    );
    assert!(
        repository
            .run("check --since=HEAD^")
            .out
            .contains(FILTER_WARNING)
    );
    // Compared with `HEAD` rather than `HEAD^`, the file is unchanged, so the finding isn't new.
    assert_eq!(repository.new_findings(), NOTHING);
}

#[test]
fn editor_warns_that_it_cannot_compare_a_file_behind_a_git_filter_once_it_is_saved() {
    let repository = with_encoded_name();
    let mut editor = TestEditor::builder(repository.root())
        .file_events(FileEvents::Manual)
        .start();
    // While the edit is unsaved, the file on disk still supplies the base version, so the broken
    // consumer is found. Saving overwrites that version.
    editor.open_with(VARIABLES, "name = \"other\"\n");
    assert_eq!(editor::list_problems(&mut editor).len(), 1);
    editor.save(VARIABLES);
    assert!(take_warning(&mut editor).contains(FILTER_WARNING));
}
