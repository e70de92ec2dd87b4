# `a` reads these objects and outputs of `b`. Each reader has the label of the block that it reads.

data "aws_cloudwatch_log_group" "own_access" {
  name = "/access"
}

data "aws_iam_role" "own_worker" {
  name = "worker"
}

data "aws_sns_topic" "own_events" {
  name = "events"
}

data "terraform_remote_state" "b" {
  backend = "local"
  config  = { path = "../b/terraform.tfstate" }
}

output "endpoint" {
  value = data.terraform_remote_state.b.outputs.endpoint
}

output "optional" {
  value = try(data.terraform_remote_state.b.outputs.optional, null)
}
