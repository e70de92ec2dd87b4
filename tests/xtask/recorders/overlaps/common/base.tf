# The objects that the slots, lists and parents need.

resource "aws_vpc" "base" {
  cidr_block = "10.0.0.0/16"
}

resource "aws_vpc" "other" {
  cidr_block = "10.1.0.0/16"
}

resource "aws_subnet" "base" {
  vpc_id            = aws_vpc.base.id
  cidr_block        = "10.0.0.0/24"
  availability_zone = "eu-west-1a"
}

resource "aws_subnet" "other" {
  vpc_id            = aws_vpc.base.id
  cidr_block        = "10.0.1.0/24"
  availability_zone = "eu-west-1b"
}

resource "aws_subnet" "third" {
  vpc_id            = aws_vpc.base.id
  cidr_block        = "10.0.2.0/24"
  availability_zone = "eu-west-1c"
}

resource "aws_internet_gateway" "base" {
  vpc_id = aws_vpc.base.id
}

resource "aws_route_table" "base" {
  vpc_id = aws_vpc.base.id
}

resource "aws_route_table" "other" {
  vpc_id = aws_vpc.base.id
}

resource "aws_network_acl" "base" {
  vpc_id = aws_vpc.base.id
}

resource "aws_security_group" "base" {
  vpc_id = aws_vpc.base.id
}

resource "aws_security_group" "other" {
  vpc_id = aws_vpc.base.id
}

resource "aws_vpn_gateway" "base" {
  vpc_id = aws_vpc.base.id
}

resource "aws_ec2_transit_gateway" "base" {}

resource "aws_ec2_transit_gateway_route_table" "base" {
  transit_gateway_id = aws_ec2_transit_gateway.base.id
}

resource "aws_ec2_managed_prefix_list" "base" {
  name           = "base"
  address_family = "IPv4"
  max_entries    = 5
}

resource "aws_vpc_endpoint" "base" {
  vpc_id       = aws_vpc.base.id
  service_name = "com.amazonaws.eu-west-1.s3"
}

resource "aws_vpc_dhcp_options" "base" {
  domain_name = "base"
}

resource "aws_s3_bucket" "base" {
  bucket = "base"
}

resource "aws_s3_bucket" "other" {
  bucket = "other"
}

resource "aws_s3_bucket" "logs" {
  bucket = "logs"
}

resource "aws_s3_bucket_acl" "logs" {
  bucket = aws_s3_bucket.logs.id
  acl    = "log-delivery-write"
}

resource "aws_s3_bucket" "locked" {
  bucket              = "locked"
  object_lock_enabled = true
}

resource "aws_iam_role" "base" {
  name               = "base"
  assume_role_policy = local.trust
}

resource "aws_iam_user" "base" {
  name = "base"
}

resource "aws_iam_user" "other" {
  name = "other"
}

resource "aws_iam_group" "base" {
  name = "base"
}

resource "aws_iam_policy" "base" {
  name   = "base"
  policy = local.policy
}

resource "aws_kms_key" "base" {}

resource "aws_sns_topic" "base" {
  name = "base"
}

resource "aws_sqs_queue" "base" {
  name = "base"
}

resource "aws_sqs_queue" "other" {
  name = "other"
}

resource "aws_sqs_queue" "third" {
  name = "third"
}

resource "aws_kinesis_stream" "base" {
  name        = "base"
  shard_count = 1
}

resource "aws_dynamodb_table" "base" {
  name         = "base"
  billing_mode = "PAY_PER_REQUEST"
  hash_key     = "id"
  attribute {
    name = "id"
    type = "S"
  }
}

resource "aws_ecr_repository" "base" {
  name = "base"
}

resource "aws_secretsmanager_secret" "base" {
  name = "base"
}

resource "aws_cloudwatch_log_group" "base" {
  name = "base"
}

resource "aws_cloudwatch_log_destination" "base" {
  name       = "base"
  role_arn   = aws_iam_role.base.arn
  target_arn = aws_kinesis_stream.base.arn
}

resource "aws_cloudwatch_event_bus" "base" {
  name = "base"
}

resource "aws_cloudwatch_event_rule" "base" {
  name                = "base"
  schedule_expression = "rate(1 day)"
}

resource "aws_route53_zone" "base" {
  name = "base.example"
}

resource "aws_lambda_function" "base" {
  function_name = "base"
  role          = aws_iam_role.base.arn
  package_type  = "Image"
  image_uri     = "123456789012.dkr.ecr.eu-west-1.amazonaws.com/app:1"
}

resource "aws_launch_template" "base" {
  image_id      = "ami-12c6146b"
  instance_type = "t3.micro"
}

resource "aws_autoscaling_group" "base" {
  name                = "base"
  min_size            = 0
  max_size            = 1
  vpc_zone_identifier = [aws_subnet.base.id]
  launch_template {
    id = aws_launch_template.base.id
  }
}

resource "aws_lb" "base" {
  name    = "base"
  subnets = [aws_subnet.base.id, aws_subnet.other.id]
}

resource "aws_lb_listener" "base" {
  load_balancer_arn = aws_lb.base.arn
  port              = 81
  default_action {
    type = "fixed-response"
    fixed_response {
      content_type = "text/plain"
      status_code  = "20${local.n}"
    }
  }
}

resource "aws_lb_target_group" "base" {
  name        = "base"
  port        = 80
  protocol    = "HTTP"
  target_type = "ip"
  vpc_id      = aws_vpc.base.id
}

resource "aws_efs_file_system" "base" {}

resource "aws_ecs_cluster" "base" {
  name = "base"
}

resource "aws_eks_cluster" "base" {
  name     = "base"
  role_arn = aws_iam_role.base.arn
  vpc_config {
    subnet_ids = [aws_subnet.base.id, aws_subnet.other.id]
  }
}

resource "aws_api_gateway_rest_api" "base" {
  name = "base"
}

resource "aws_apigatewayv2_api" "base" {
  name          = "base"
  protocol_type = "HTTP"
}

resource "aws_cognito_user_pool" "base" {
  name = "base"
}

resource "aws_ses_domain_identity" "base" {
  domain = "base.example"
}

resource "aws_ses_receipt_rule_set" "base" {
  rule_set_name = "base"
}

resource "aws_wafv2_web_acl" "base" {
  name  = "base"
  scope = "REGIONAL"
  default_action {
    allow {}
  }
  visibility_config {
    cloudwatch_metrics_enabled = false
    metric_name                = "m"
    sampled_requests_enabled   = false
  }
}

resource "aws_organizations_organization" "base" {
  feature_set          = "ALL"
  enabled_policy_types = ["SERVICE_CONTROL_POLICY"]
  lifecycle {
    ignore_changes = [aws_service_access_principals]
  }
}

resource "aws_organizations_organizational_unit" "base" {
  name      = "base"
  parent_id = aws_organizations_organization.base.roots[0].id
}

resource "aws_organizations_policy" "base" {
  name       = "base"
  content    = local.policy
  depends_on = [aws_organizations_organization.base]
}
