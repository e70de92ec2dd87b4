//! Tests which attributes of an object survive a rename when no state is available. Stack `a`
//! renames the object, and stack `b` reads one of its attributes, such as a generated ID, through
//! an output. `check --since` should only warn if that attribute changes.
//!
//! Findings are listed as `SEVERITY CODE STACK`.

use indoc::formatdoc;

use super::*;

const BREAKS_READER: [&str; 1] = ["warning breaks-reader a"];
const NAME: &str = r#"name = "shop-old""#;
const API: &str = "aws_api_gateway_rest_api";

/// An attribute access such as `.id`, and where it is written.
#[derive(Clone, Copy, Debug)]
enum Access {
    /// The output of stack `a` exports only this attribute.
    InOutput(&'static str),
    /// The output exports the whole resource, and stack `b` picks the attribute.
    InConsumer(&'static str),
}

/// Returns a repository with an uncommitted edit, in which stack `a` changes `shop-old` to
/// `shop-new` in the resource's `argument`.
fn renamed_object(resource_type: &str, argument: &str, access: Access) -> Repository {
    let (in_output, in_consumer) = match access {
        Access::InOutput(attribute) => (attribute, ""),
        Access::InConsumer(attribute) => ("", attribute),
    };
    let owner = formatdoc! {r#"
        resource "{resource_type}" "x" {{
          {argument}
        }}
        output "id" {{ value = {resource_type}.x{in_output} }}
    "#};
    let consumer = formatdoc! {r#"
        resource "aws_instance" "web" {{
          user_data = data.terraform_remote_state.other.outputs.id{in_consumer}
        }}
    "#};
    let repository = Repository::new(&[("a", &owner), ("b", &(remote_state("a") + &consumer))]);
    repository.edit("a/main.tf", "shop-old", "shop-new");
    repository
}

#[test]
fn consumer_of_a_generated_id_is_broken_by_a_deletion_but_not_by_a_rename() {
    // These objects are renamed in place, and their IDs don't contain the name.
    for (resource_type, argument, access) in [
        (
            "aws_vpc",
            r#"tags = { Name = "shop-old" }"#,
            Access::InOutput(".id"),
        ),
        (API, NAME, Access::InOutput(".arn")),
        (API, NAME, Access::InConsumer(".id")),
        ("pagerduty_service", NAME, Access::InOutput(".id")),
    ] {
        let repository = renamed_object(resource_type, argument, access);
        assert_eq!(
            repository.new_findings(),
            NOTHING,
            "{resource_type} {access:?}"
        );
        // Delete the resource, but keep the output so that it isn't reported as missing.
        repository.write("a/main.tf", "output \"id\" { value = timestamp() }\n");
        assert_eq!(
            repository.new_findings(),
            BREAKS_READER,
            "{resource_type} {access:?}"
        );
    }
}

#[test]
fn renaming_breaks_consumers_of_the_name_or_of_an_id_that_changes_with_it() {
    for (resource_type, access) in [
        (API, Access::InOutput(".name")),
        (API, Access::InConsumer(".name")),
        // A new name replaces the group, which then has a new ID.
        ("aws_security_group", Access::InOutput(".id")),
        // These attributes are derived from the name.
        ("github_repository", Access::InOutput(".id")),
        ("github_team", Access::InOutput(".slug")),
        ("postgresql_role", Access::InOutput(".id")),
    ] {
        let repository = renamed_object(resource_type, NAME, access);
        assert_eq!(
            repository.new_findings(),
            BREAKS_READER,
            "{resource_type} {access:?}"
        );
    }
}
