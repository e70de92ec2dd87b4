//! Tests which attributes of an object survive a rename when no state is available. Stack `a`
//! renames the object, and stack `b` reads one of its attributes, such as a generated ID, through
//! an output.

use indoc::formatdoc;

use super::*;

const BREAKS_READER: [&str; 1] = ["warning breaks-reader a"];
const NAME: &str = r#"name = "shop-old""#;
const API: &str = "aws_api_gateway_rest_api";

/// Returns a repository in which stack `a` changes `shop-old` to `shop-new` in the resource's
/// `argument`. An attribute access such as `.id` is appended either in the output of `a`
/// (`in_output`) or where `b` reads that output (`in_reader`).
fn renamed_object(
    resource_type: &str,
    argument: &str,
    [in_output, in_reader]: [&str; 2],
) -> Repository {
    let owner = formatdoc! {r#"
        resource "{resource_type}" "x" {{
          {argument}
        }}
        output "id" {{ value = {resource_type}.x{in_output} }}
    "#};
    let user = formatdoc! {r#"
        resource "aws_instance" "web" {{
          user_data = data.terraform_remote_state.other.outputs.id{in_reader}
        }}
    "#};
    let repository = Repository::new(&[("a", &owner), ("b", &(remote_state("a") + &user))]);
    repository.edit("a/main.tf", "shop-old", "shop-new");
    repository
}

#[test]
fn generated_id_survives_a_rename_but_not_a_deletion() {
    for (resource_type, argument, selection) in [
        ("aws_vpc", r#"tags = { Name = "shop-old" }"#, [".id", ""]),
        (API, NAME, [".arn", ""]),
        (API, NAME, ["", ".id"]),
        ("pagerduty_service", NAME, [".id", ""]),
    ] {
        let repository = renamed_object(resource_type, argument, selection);
        assert_eq!(
            repository.new_findings(),
            NOTHING,
            "{resource_type} {selection:?}"
        );
        repository.write("a/main.tf", "output \"id\" { value = timestamp() }\n");
        assert_eq!(
            repository.new_findings(),
            BREAKS_READER,
            "{resource_type} {selection:?}"
        );
    }
}

#[test]
fn renaming_breaks_consumers_of_the_name_or_of_an_id_that_changes_with_it() {
    for (resource_type, selection) in [
        (API, [".name", ""]),
        (API, ["", ".name"]),
        ("aws_security_group", [".id", ""]),
        ("github_repository", [".id", ""]),
        ("github_team", [".slug", ""]),
        ("postgresql_role", [".id", ""]),
    ] {
        let repository = renamed_object(resource_type, NAME, selection);
        assert_eq!(
            repository.new_findings(),
            BREAKS_READER,
            "{resource_type} {selection:?}"
        );
    }
}
