# Objects that only `a` manages.

resource "aws_cloudwatch_log_group" "own_logs" {
  name = "/of-a"
}

resource "aws_iam_user" "own_user" {
  name = "of-a"
}

resource "aws_sns_topic" "own_topic" {
  name = "of-a"
}

resource "aws_sqs_queue" "own_queue" {
  name = "of-a"
}
