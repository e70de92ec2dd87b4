//! Tests for variable files that Git stores through a filter, as git-crypt does.

use std::time::{Duration, SystemTime};

use gantrycd_support::test_editor::{FileEvents, TestEditor};

use super::*;

const VARIABLES: &str = "a/terraform.tfvars";
const WARNING: &str = "Git stores `a/terraform.tfvars` through a filter";

fn with_encoded_name() -> Repository {
    let topic = TOPIC.replace(r#"= "sales""#, "= var.name");
    let repository = Repository::new(&[("a", &topic), ("b", READER)]);
    repository.git("config filter.encode.clean base64");
    repository.write(".gitattributes", "*.tfvars filter=encode\n");
    repository.write("a/variables.tf", "variable \"name\" {}\n");
    repository.write(VARIABLES, "name = \"sales\"\n");
    // Git doubts a file that is as new as its index, as in a fresh clone.
    let future = SystemTime::now() + Duration::from_secs(3600);
    let file = fs::File::options()
        .append(true)
        .open(repository.path(VARIABLES));
    file.unwrap().set_modified(future).unwrap();
    repository.commit();
    repository
}

#[test]
fn an_unchanged_file_has_its_values_in_both_revisions() {
    let repository = with_encoded_name();
    assert_eq!(repository.run("affected --since=HEAD").out, "");
    repository.write("a/main.tf", "");
    repository.commit();
    assert_eq!(
        repository.findings("--since=HEAD^"),
        ["warning breaks-reader a"]
    );
    assert!(!repository.run("check --since=HEAD^").out.contains(WARNING));
}

#[test]
fn a_changed_file_is_named_and_its_harm_is_new() {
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
    assert!(repository.run("check --since=HEAD^").out.contains(WARNING));
    assert_eq!(repository.new_findings(), NOTHING);
}

#[test]
fn the_editor_says_why_a_save_ends_the_comparison() {
    let repository = with_encoded_name();
    let mut editor = TestEditor::builder(repository.root())
        .file_events(FileEvents::Manual)
        .start();
    editor.open_with(VARIABLES, "name = \"other\"\n");
    assert_eq!(editor::list_problems(&mut editor).len(), 1);
    editor.save(VARIABLES);
    assert!(take_warning(&mut editor).contains(WARNING));
}
