//! Tests that destroying an authoritative list fails `check --since` whenever some apply order
//! would remove another stack's entry, even if the two already conflicted in the base revision.

use indoc::indoc;

use super::*;

const BINDING: &str = indoc! {r#"
    resource "google_project_iam_binding" "viewers" {
      project = "acme"
      role    = "roles/viewer"
      members = ["group:west@example.com"]
    }
"#};
const WEST_MEMBER: &str = indoc! {r#"
    resource "google_project_iam_member" "viewers" {
      project = "acme"
      role    = "roles/viewer"
      member  = "group:west@example.com"
    }
"#};
const CONFLICT: [&str; 1] = ["error exclusive-list west"];

/// Commits and applies the binding in stack `west`. Stack `east` contains `east_code`.
fn with_applied_binding(east_code: &str, east_state: &[(&str, Value)]) -> Repository {
    let repository = Repository::new(&[("west", BINDING), ("east", east_code)]);
    let binding = json!({
        "id": "acme/roles/viewer", "project": "acme", "role": "roles/viewer",
        "members": ["group:west@example.com"],
    });
    repository.import_state("west", &[("google_project_iam_binding.viewers", binding)]);
    repository.import_state("east", east_state);
    repository
}

#[test]
fn converting_a_binding_conflicts_with_a_member_that_the_same_change_adds() {
    let repository = with_applied_binding("", &[]);
    repository.write("west/main.tf", WEST_MEMBER);
    assert_eq!(repository.new_findings(), NOTHING);
    repository.write("east/main.tf", WEST_MEMBER.replace("west", "east"));
    assert_eq!(repository.new_findings(), CONFLICT);

    let removed = "removed {\n  from = google_project_iam_binding.viewers\n  \
        lifecycle {\n    destroy = false\n  }\n}\n";
    repository.write("west/removed.tf", removed);
    assert_eq!(repository.new_findings(), NOTHING);
}

#[test]
fn destroying_a_binding_is_new_even_if_it_already_conflicted_with_the_member() {
    let member = json!({
        "id": "acme/roles/viewer/group:east@example.com", "project": "acme",
        "role": "roles/viewer", "member": "group:east@example.com",
    });
    let repository = with_applied_binding(
        &WEST_MEMBER.replace("west", "east"),
        &[("google_project_iam_member.viewers", member)],
    );
    repository.write("west/other.tf", TOPIC);
    assert_eq!(repository.new_findings(), NOTHING);
    repository.write("west/main.tf", WEST_MEMBER);
    assert_eq!(repository.new_findings(), CONFLICT);
}

#[test]
fn replacing_an_attachment_is_new_even_if_it_already_conflicted_with_another_stacks() {
    let attachment = indoc! {r#"
        resource "aws_iam_policy" "p" {
          name = "shared"
        }
        resource "aws_iam_role_policy_attachment" "a" {
          role       = "app"
          policy_arn = aws_iam_policy.p.arn
        }
    "#};
    let repository = Repository::new(&[("east", attachment), ("west", attachment)]);
    let arn = "arn:aws:iam::111122223333:policy/shared";
    let policy = (
        "aws_iam_policy.p",
        json!({ "arn": arn, "name": "shared", "path": "/" }),
    );
    let attached = (
        "aws_iam_role_policy_attachment.a",
        json!({ "role": "app", "policy_arn": arn }),
    );
    repository.import_state("east", &[policy, attached.clone()]);
    // `west` has given up the policy with `state rm`, but not the attachment.
    repository.import_state("west", &[attached]);
    repository.edit("west/main.tf", "shared", "west");
    assert_eq!(repository.run("check --since=HEAD").code, Some(1));
}
