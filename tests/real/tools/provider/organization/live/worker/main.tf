terraform {
  backend "s3" {
    bucket = "acme-states"
    key    = "worker.tfstate"
    region = "eu-west-1"
  }
}

provider "aws" {
  region = "eu-west-1"
}

data "terraform_remote_state" "data" {
  backend = "s3"
  config  = { bucket = "acme-states", key = "data.tfstate", region = "eu-west-1" }
}

variable "nat_gateway" {
  type = string
}

variable "orders_stream" {
  type = string
}

variable "listener" {
  type = string
}

data "aws_vpc" "main" {
  tags = { Name = "main" }
}

data "aws_subnets" "private" {
  filter {
    name   = "vpc-id"
    values = [data.aws_vpc.main.id]
  }

  tags = { Tier = "private" }
}

data "aws_kms_key" "data" {
  key_id = "alias/data"
}

data "aws_iam_policy" "boundary" {
  name = "boundary"
}

data "aws_ssm_parameter" "alerts" {
  name = "/security/alerts"
}

data "aws_ssm_parameter" "group" {
  name = "/network/worker-group"
}

module "role" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-iam.git//modules/iam-role?ref=v6.5.0"

  name                 = "worker"
  permissions_boundary = data.aws_iam_policy.boundary.arn
  trust_policy_permissions = {
    service = {
      actions    = ["sts:AssumeRole"]
      principals = [{ type = "Service", identifiers = ["lambda.amazonaws.com"] }]
    }
  }
  policies = {
    metrics = "arn:aws:iam::123456789012:policy/read-metrics"
    traces  = "arn:aws:iam::123456789012:policy/write-traces"
  }

  create_inline_policy = true
  inline_policy_permissions = {
    reports = { actions = ["s3:PutObject"], resources = ["arn:aws:s3:::acme-reports/*"] }
  }
}

resource "aws_iam_role_policy_attachment" "mail" {
  role       = module.role.name
  policy_arn = "arn:aws:iam::123456789012:policy/send-mail"
}

resource "aws_lambda_function" "worker" {
  function_name = "worker"
  role          = module.role.arn
  package_type  = "Image"
  image_uri     = "123456789012.dkr.ecr.eu-west-1.amazonaws.com/worker:1"
  kms_key_arn   = data.aws_kms_key.data.arn
  tags          = { Replaces = "arn:aws:s3:::acme-scratch" }

  vpc_config {
    subnet_ids         = data.aws_subnets.private.ids
    security_group_ids = [data.aws_ssm_parameter.group.value]
  }

  environment {
    variables = { EVENTS = "arn:aws:sns:eu-west-1:123456789012:events" }
  }
}

resource "aws_lambda_event_source_mapping" "orders" {
  function_name     = aws_lambda_function.worker.arn
  event_source_arn  = var.orders_stream
  starting_position = "LATEST"
}

resource "aws_lambda_event_source_mapping" "jobs" {
  function_name    = aws_lambda_function.worker.arn
  event_source_arn = data.terraform_remote_state.data.outputs.jobs.arn
}

resource "aws_sns_topic_subscription" "alerts" {
  topic_arn = data.aws_ssm_parameter.alerts.value
  protocol  = "lambda"
  endpoint  = aws_lambda_function.worker.arn
}

resource "aws_route_table" "exports" {
  vpc_id = data.aws_vpc.main.id
}

resource "aws_route" "exports" {
  route_table_id         = aws_route_table.exports.id
  destination_cidr_block = "0.0.0.0/0"
  nat_gateway_id         = var.nat_gateway
}

resource "aws_lb_listener_rule" "health" {
  listener_arn = var.listener
  priority     = 10

  condition {
    path_pattern {
      values = ["/worker"]
    }
  }

  action {
    type = "fixed-response"

    fixed_response {
      content_type = "text/plain"
      status_code  = "200"
    }
  }
}
