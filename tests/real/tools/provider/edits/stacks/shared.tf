# Both stacks have these blocks, and both states have their objects.

provider "aws" {
  region = "eu-west-1"
}

variable "countries" { default = ["de", "fr"] }
variable "environment" {}
variable "project" { default = "shop" }
variable "stage" { default = "blue" }

locals {
  policy = jsonencode({ Version = "2012-10-17", Statement = [{ Effect = "Allow", Action = "s3:*", Resource = "*" }] })
  trust = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "sts:AssumeRole", Principal = { Service = "lambda.amazonaws.com" } }]
  })
}

module "billing" {
  source = "../modules/billing"
}

resource "terraform_data" "release" {
  input = "first release"
}

resource "aws_api_gateway_rest_api" "shop" {
  name = "shop"
}

resource "aws_apigatewayv2_api" "shop" {
  name          = "shop"
  protocol_type = "HTTP"
}

resource "aws_backup_vault" "daily" {
  name = "daily"
}

resource "aws_cloudwatch_dashboard" "overview" {
  dashboard_name = "overview"
  dashboard_body = jsonencode({ widgets = [] })
}

resource "aws_cloudwatch_event_bus" "orders" {
  name = "orders"
}

resource "aws_cloudwatch_event_rule" "nightly" {
  name                = "nightly"
  schedule_expression = "rate(1 day)"
}

resource "aws_cloudwatch_log_group" "app" {
  name = "/${var.project}/app"
}

resource "aws_cloudwatch_log_group" "db" {
  name = "/${var.project}/db"
}

resource "aws_cloudwatch_log_group" "audit" {
  name         = "/audit"
  skip_destroy = true
}

resource "aws_cloudwatch_log_group" "old_label" {
  name = "/labels"
}

resource "aws_cloudwatch_log_group" "protected" {
  for_each = toset(["legal", "tax"])
  name     = "/${each.key}"
  lifecycle {
    prevent_destroy = true
  }
}

resource "aws_cloudwatch_metric_alarm" "load" {
  alarm_name          = "load"
  comparison_operator = "GreaterThanThreshold"
  evaluation_periods  = 1
  metric_name         = "Load"
  namespace           = "Shop"
  period              = 60
  statistic           = "Sum"
}

resource "aws_cognito_user_pool" "customers" {
  name = "customers"
}

resource "aws_db_parameter_group" "orders" {
  name   = "orders"
  family = "postgres16"
}

resource "aws_db_subnet_group" "orders" {
  name       = "orders"
  subnet_ids = aws_subnet.private[*].id
}

resource "aws_dynamodb_table" "carts" {
  name         = "carts"
  billing_mode = "PAY_PER_REQUEST"
  hash_key     = "cart_id"
  attribute {
    name = "cart_id"
    type = "S"
  }
}

resource "aws_ecr_repository" "api" {
  name = "api"
  encryption_configuration {
    encryption_type = "AES256"
  }
}

resource "aws_ecs_cluster" "main" {
  name = "main"
}

resource "aws_ecs_task_definition" "api" {
  family                = "api"
  container_definitions = jsonencode([{ name = "api", image = "api", memory = 128 }])
}

resource "aws_efs_file_system" "media" {}

resource "aws_eip" "gateway" {}

resource "aws_glue_catalog_database" "lake" {
  name = "lake"
}

resource "aws_iam_group" "teams" {
  for_each = toset(["sales", "support"])
  name     = each.key
}

resource "aws_iam_instance_profile" "web" {
  name = "web-${var.stage}"
}

resource "aws_iam_openid_connect_provider" "login" {
  url            = "https://login.example.com"
  client_id_list = ["shop"]
}

resource "aws_iam_policy" "files" {
  name        = "files"
  description = "Reads files"
  policy      = local.policy
}

resource "aws_iam_role" "deploy" {
  name               = "deploy"
  assume_role_policy = local.trust
}

resource "aws_iam_user" "ci" {
  name = "ci"
}

resource "aws_internet_gateway" "main" {
  vpc_id = aws_vpc.main.id
}

resource "aws_key_pair" "admin" {
  key_name   = "admin-${var.environment}"
  public_key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"
}

resource "aws_kms_alias" "data" {
  name          = "alias/data"
  target_key_id = aws_kms_key.data.id
}

resource "aws_kms_key" "data" {}

resource "aws_launch_template" "web" {
  name = "web"
  lifecycle {
    replace_triggered_by = [terraform_data.release]
  }
}

resource "aws_lb_target_group" "web" {
  name     = "web"
  port     = 8080
  protocol = "HTTP"
  vpc_id   = aws_vpc.main.id
}

resource "aws_iot_thing" "sensor" {
  name = "sensor"
}

resource "aws_route53_record" "www" {
  zone_id = aws_route53_zone.shop.id
  name    = "www.example.com"
  type    = "A"
  ttl     = 60
  records = ["192.0.2.1"]
}

resource "aws_route53_zone" "shop" {
  name = "example.com"
}

resource "aws_route_table" "private" {
  vpc_id = aws_vpc.main.id
}

resource "aws_s3_bucket" "uploads" {
  bucket = "shop-uploads"
}

resource "aws_scheduler_schedule_group" "reports" {
  name = "reports"
}

resource "aws_secretsmanager_secret" "database" {
  name                    = "database"
  recovery_window_in_days = 0
}

resource "aws_security_group" "web" {
  name        = "web"
  description = "Web servers"
  vpc_id      = aws_vpc.main.id
}

resource "aws_sfn_activity" "approve" {
  name = "approve"
  lifecycle {
    ignore_changes = [name]
  }
}

resource "aws_sns_topic" "alerts" {
  name = "alerts"
}

resource "aws_sns_topic" "countries" {
  for_each = toset(var.countries)
  name     = "orders-${each.key}"
}

resource "aws_ssm_parameter" "shards" {
  count = 3
  name  = "/shards/${count.index}"
  type  = "String"
  value = "ready"
}

resource "aws_subnet" "private" {
  count             = 2
  vpc_id            = aws_vpc.main.id
  cidr_block        = "10.0.${count.index}.0/24"
  availability_zone = ["eu-west-1a", "eu-west-1b"][count.index]
}

resource "aws_vpc" "main" {
  cidr_block = "10.0.0.0/16"
}

resource "aws_vpc" "spare" {
  cidr_block = "10.1.0.0/16"
}
