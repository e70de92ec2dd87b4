use gantrycd_support::fixture::hover;

#[test]
fn says_why_the_tag_has_no_effect() {
    let in_map = "#- main.tf\nresource \"aws_kms_alias\" \"a\" {\n  tags = { \
                  \"gantrycd$0:resource-identity\" = \"null\" }\n}\n";
    assert_eq!(
        hover(in_map).unwrap(),
        "This tag has no effect: `aws_kms_alias` doesn't support tags (hashicorp/aws 6.61.0)."
    );
    let in_block = "#- main.tf\nresource \"aws_autoscaling_group\" \"g\" {\n  tag {\n    key = \
                    \"gantrycd:resource-identity\"\n    value = \"nu$0ll\"\n  }\n}\n";
    assert!(
        hover(in_block)
            .unwrap()
            .contains("`aws_autoscaling_group` defines tags as blocks")
    );
}

#[test]
fn not_if_the_tag_also_reaches_another_type() {
    let text = r#"
#- main.tf
locals {
  tags = { "gantrycd$0:resource-identity" = "null" }
}
resource "aws_kms_alias" "a" {
  tags = local.tags
}
resource "aws_sqs_queue" "q" {
  tags = local.tags
}
"#;
    assert_eq!(
        hover(text).unwrap(),
        "Turns off the identity of the resources that use it  \nUsed by 2 resources"
    );
}
