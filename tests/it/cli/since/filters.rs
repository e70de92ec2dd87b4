//! Tests for variable files that Git stores through a filter, as git-crypt does. We never run
//! filters, so the base version of such a file is only known if the file hasn't changed.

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
    // Git can't rely on the timestamp of a file that is at least as new as the index, as happens in
    // a fresh clone.
    let future = SystemTime::now() + Duration::from_secs(3600);
    let file = fs::File::options()
        .append(true)
        .open(repository.path(VARIABLES));
    file.unwrap().set_modified(future).unwrap();
    repository.commit();
    repository
}

#[test]
fn unchanged_filtered_file_supplies_its_values_to_both_revisions() {
    let repository = with_encoded_name();
    assert_eq!(repository.run("affected --since=HEAD").out, "");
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
fn changed_filtered_file_is_mentioned_and_its_findings_are_treated_as_new() {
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
    assert_eq!(repository.new_findings(), NOTHING);
}

#[test]
fn editor_warns_that_it_cannot_compare_a_filtered_file_once_it_is_saved() {
    let repository = with_encoded_name();
    let mut editor = TestEditor::builder(repository.root())
        .file_events(FileEvents::Manual)
        .start();
    editor.open_with(VARIABLES, "name = \"other\"\n");
    assert_eq!(editor::list_problems(&mut editor).len(), 1);
    editor.save(VARIABLES);
    assert!(take_warning(&mut editor).contains(FILTER_WARNING));
}
