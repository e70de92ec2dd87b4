locals {
  trust = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "sts:AssumeRole", Principal = { Service = "ec2.amazonaws.com" } }]
  })
  read_orders = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "dynamodb:GetItem", Resource = aws_dynamodb_table.orders.arn }]
  })
}

module "vpc" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-vpc.git?ref=v6.6.0"

  name = "main"
  cidr = "10.0.0.0/16"
  azs  = ["eu-west-1a", "eu-west-1b"]

  public_subnets   = ["10.0.0.0/24", "10.0.1.0/24"]
  private_subnets  = ["10.0.10.0/24", "10.0.11.0/24"]
  database_subnets = ["10.0.20.0/24", "10.0.21.0/24"]

  # An import from moto lacks the subnet of a NAT gateway, so the plan would replace it.
  enable_nat_gateway = false
}

resource "aws_eip" "mail" {
  domain = "vpc"
}

module "uploads" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-s3-bucket.git?ref=v5.15.4"

  bucket     = "acme-uploads"
  versioning = { enabled = true }
  cors_rule  = [{ allowed_methods = ["GET"], allowed_origins = ["https://example.com"] }]

  control_object_ownership              = true
  attach_deny_insecure_transport_policy = true

  server_side_encryption_configuration = {
    rule = {
      apply_server_side_encryption_by_default = { sse_algorithm = "aws:kms", kms_master_key_id = aws_kms_key.data.arn }
    }
  }
}

resource "aws_kms_key" "data" {
  description = "Data of the shop"
}

resource "aws_kms_alias" "data" {
  name          = "alias/data"
  target_key_id = aws_kms_key.data.key_id
}

resource "aws_security_group" "web" {
  name   = "web"
  vpc_id = module.vpc.vpc_id
}

resource "aws_security_group_rule" "https" {
  security_group_id = aws_security_group.web.id
  type              = "ingress"
  protocol          = "tcp"
  from_port         = 443
  to_port           = 443
  cidr_blocks       = ["10.0.0.0/16", "10.1.0.0/16"]
}

resource "aws_vpc_security_group_egress_rule" "database" {
  security_group_id = aws_security_group.web.id
  ip_protocol       = "tcp"
  from_port         = 5432
  to_port           = 5432
  cidr_ipv4         = "10.0.20.0/23"
}

resource "aws_iam_role" "worker" {
  name               = "worker"
  path               = "/shop/"
  assume_role_policy = local.trust
}

resource "aws_iam_role_policy" "worker" {
  name   = "orders"
  role   = aws_iam_role.worker.id
  policy = local.read_orders
}

resource "aws_iam_policy" "read_orders" {
  name   = "read-orders"
  policy = local.read_orders
}

resource "aws_iam_role_policy_attachment" "worker" {
  role       = aws_iam_role.worker.name
  policy_arn = aws_iam_policy.read_orders.arn
}

resource "aws_iam_instance_profile" "worker" {
  name = "worker"
  role = aws_iam_role.worker.name
}

resource "aws_iam_user" "export" {
  name = "export"
}

resource "aws_iam_group" "support" {
  name = "support"
}

resource "aws_iam_group_policy_attachment" "support" {
  group      = aws_iam_group.support.name
  policy_arn = aws_iam_policy.read_orders.arn
}

resource "aws_route53_zone" "shop" {
  name = "shop.example.com"
}

resource "aws_route53_record" "hosts" {
  for_each = { www = "192.0.2.1", api = "192.0.2.2" }
  zone_id  = aws_route53_zone.shop.zone_id
  name     = "${each.key}.shop.example.com"
  type     = "A"
  ttl      = 300
  records  = [each.value]
}

resource "aws_sqs_queue" "jobs" {
  name = "jobs"
}

resource "aws_sns_topic_subscription" "jobs" {
  for_each  = aws_sns_topic.events
  topic_arn = each.value.arn
  protocol  = "sqs"
  endpoint  = aws_sqs_queue.jobs.arn
}

resource "aws_cloudwatch_event_rule" "nightly" {
  name                = "nightly"
  schedule_expression = "rate(1 day)"
}

resource "aws_cloudwatch_event_target" "nightly" {
  rule      = aws_cloudwatch_event_rule.nightly.name
  target_id = "jobs"
  arn       = aws_sqs_queue.jobs.arn
}

resource "aws_kinesis_stream" "clicks" {
  name        = "clicks"
  shard_count = 1
}

resource "aws_cloudwatch_log_group" "worker" {
  name = "/shop/worker"
}

resource "aws_ecr_repository" "worker" {
  name = "worker"
}

resource "aws_secretsmanager_secret" "payments" {
  name = "payments"
}

resource "aws_ssm_parameter" "vpc" {
  name  = "/network/vpc"
  type  = "String"
  value = module.vpc.vpc_id
}
