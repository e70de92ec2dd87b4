use super::*;

#[test]
fn lists_and_some_policies_are_echoes() {
    assert!(is_echo("aws_security_group", "ingress") && is_echo("aws_sqs_queue", "policy"));
    assert!(!is_echo("aws_security_group", "vpc_id") && !is_echo("aws_sqs_queue_policy", "policy"));
}
