terraform {
  backend "s3" {
    bucket = "acme-states"
    key    = "web.tfstate"
    region = "eu-west-1"
  }
}

provider "aws" {
  region = "eu-west-1"
}

data "terraform_remote_state" "security" {
  backend = "s3"
  config  = { bucket = "acme-states", key = "security.tfstate", region = "eu-west-1" }
}

data "terraform_remote_state" "network" {
  backend = "s3"
  config  = { bucket = "acme-states", key = "network.tfstate", region = "eu-west-1" }
}

data "terraform_remote_state" "dns" {
  backend = "s3"
  config  = { bucket = "acme-states", key = "dns.tfstate", region = "eu-west-1" }
}

data "terraform_remote_state" "data" {
  backend = "s3"
  config  = { bucket = "acme-states", key = "data.tfstate", region = "eu-west-1" }
}

locals {
  security = data.terraform_remote_state.security.outputs
  network  = data.terraform_remote_state.network.outputs
  dns      = data.terraform_remote_state.dns.outputs
}

data "aws_dynamodb_table" "sessions" {
  name = "sessions"
}

data "aws_s3_bucket" "uploads" {
  bucket = "acme-uploads"
}

module "balancer" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-alb.git?ref=v10.5.0"

  name        = "shop"
  vpc_id      = local.network.vpc.id
  subnets     = local.network.public_subnets
  access_logs = { bucket = data.terraform_remote_state.data.outputs.access_logs_bucket }

  enable_deletion_protection = false
  security_group_ingress_rules = {
    admin = { from_port = 443, to_port = 443, cidr_ipv4 = local.network.admin_ranges[0] }
  }
  listeners = {
    https = {
      port            = 443
      protocol        = "HTTPS"
      certificate_arn = local.dns.certificate_arn
      forward         = { target_group_key = "shop" }
    }
  }
  target_groups = {
    shop = { name = "shop", port = 8080, target_type = "ip", create_attachment = false }
  }
}

module "records" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-route53.git//modules/records?ref=v5.0.0"

  zone_name = "shop.example.com"
  records   = [{ name = "www", type = "CNAME", ttl = 60, records = ["shop.example.net"] }]
}

resource "aws_route53_record" "status" {
  zone_id = local.dns.old_zone_id
  name    = "status"
  type    = "CNAME"
  ttl     = 60
  records = ["status.example.net"]
}

module "logs" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-cloudwatch.git//modules/log-group?ref=v5.7.2"

  name       = "/shop"
  kms_key_id = local.security.key_arns["logs"]
}

module "errors" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-cloudwatch.git//modules/metric-alarm?ref=v5.7.2"

  alarm_name          = "shop-errors"
  namespace           = "Shop"
  metric_name         = "Errors"
  statistic           = "Sum"
  period              = 60
  evaluation_periods  = 1
  comparison_operator = "GreaterThanThreshold"
  threshold           = 10
  alarm_actions       = [local.security.alerts_arn]
}

module "task_role" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-iam.git//modules/iam-role?ref=v6.5.0"

  name                 = "shop"
  permissions_boundary = local.security.boundary_arn
  trust_policy_permissions = {
    service = {
      actions    = ["sts:AssumeRole"]
      principals = [{ type = "Service", identifiers = ["ecs-tasks.amazonaws.com"] }]
    }
  }

  create_inline_policy = true
  inline_policy_permissions = {
    sessions = { actions = ["dynamodb:PutItem"], resources = [data.aws_dynamodb_table.sessions.arn] }
    uploads  = { actions = ["s3:PutObject"], resources = ["${data.aws_s3_bucket.uploads.arn}/*"] }
  }
}

resource "aws_ecs_cluster" "shop" {
  name = "shop"
}

resource "aws_ecs_task_definition" "shop" {
  family                = "shop"
  network_mode          = "awsvpc"
  execution_role_arn    = local.security.roles.execution
  task_role_arn         = module.task_role.arn
  container_definitions = jsonencode([{ name = "shop", image = "shop:1", memory = 512 }])
}

resource "aws_ecs_service" "shop" {
  name            = "shop"
  cluster         = aws_ecs_cluster.shop.id
  task_definition = aws_ecs_task_definition.shop.arn

  network_configuration {
    subnets         = local.network.private_subnets
    security_groups = [local.network.web_group]
  }
}

resource "aws_vpc_security_group_ingress_rule" "database" {
  security_group_id            = local.network.old_database_group
  referenced_security_group_id = local.network.web_group
  ip_protocol                  = "tcp"
  from_port                    = 5432
  to_port                      = 5432
}

module "debug_group" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-security-group.git?ref=v5.3.1"

  name   = "debug"
  vpc_id = local.network.vpc.id
}

resource "aws_vpc_security_group_ingress_rule" "debug" {
  security_group_id            = local.network.web_group
  referenced_security_group_id = module.debug_group.security_group_id
  ip_protocol                  = "tcp"
  from_port                    = 9229
  to_port                      = 9229
}
