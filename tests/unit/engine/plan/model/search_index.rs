//! Tests the index behind the editor's symbol search, which finds a resource by its address, its ID
//! or its realm.
//!
//! In a fixture, `#- path` starts a file. In a line of state, `id=` and `realm=` are the tags that
//! declare the resource's ID and realm. Without an ID tag, the ID is the ARN.

use gantrycd_support::fixture::Fixture;
use indoc::indoc;

#[test]
fn symbol_search_index_lists_every_resource_address_and_identity_in_lowercase() {
    let text = indoc! {r#"
        #- A/main.tf
        resource "aws_sns_topic" "t" {
          tags = { "gantrycd:resource-identity-realm" = "Later" }
        }
        #- A/terraform.tfstate
        aws_sns_topic.t id=Id realm=Now arn=arn:aws:sns:eu-west-1:111122223333:T
        data.aws_vpc.v arn=arn:aws:ec2:eu-west-1:111122223333:vpc/v
    "#};
    let snapshot = Fixture::new(text).snapshot();
    let index = snapshot.stacks.plan_at(0).search_index();
    let names = index
        .iter()
        .map(|name| format!("{:?} {:?} {}", name.row, name.kind, name.text));
    // Each line is the position of the resource in the state, the kind of name, and the name.
    let expected = [
        "None Stack a",
        "Some(0) Address aws_sns_topic.t",
        // The identity in the state.
        "Some(0) Id id",
        "Some(0) Realm now",
        // The identity after the next apply, which drops the ID tag and changes the realm.
        "Some(0) Id arn:aws:sns:eu-west-1:111122223333:t",
        "Some(0) Realm later",
        // A data source manages no object, so only its address is listed.
        "Some(1) Address data.aws_vpc.v",
    ];
    assert_eq!(Vec::from_iter(names), expected);
}
