# Objects that only `b` manages. Their labels start with `own_`.

resource "aws_cloudwatch_log_group" "own_access" {
  name = "/access"
}

resource "aws_iam_role" "own_worker" {
  name               = "worker"
  assume_role_policy = local.trust
}

resource "aws_sns_topic" "own_events" {
  name = "events"
}

resource "aws_sns_topic" "own_unread" {
  name = "unread"
}

output "endpoint" {
  value = "endpoint"
}

output "optional" {
  value = "optional"
}

output "unread" {
  value = "unread"
}
