//! Tests the index of names by which a stack and its resources can be searched.

use gantrycd_support::fixture::Fixture;
use indoc::indoc;

#[test]
fn index_lists_addresses_and_current_and_predicted_identities_in_lowercase() {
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
        "Some(0) Id id",
        "Some(0) Realm now",
        "Some(0) Id arn:aws:sns:eu-west-1:111122223333:t",
        "Some(0) Realm later",
        "Some(1) Address data.aws_vpc.v",
    ];
    assert_eq!(Vec::from_iter(names), expected);
}
