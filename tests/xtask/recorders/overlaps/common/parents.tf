# Stack a destroys these objects.

resource "aws_s3_bucket" "aws_s3_bucket" {
  bucket = "parent"
}

resource "aws_s3_bucket" "aws_s3_bucket__object" {
  bucket = "parent-of-object"
}

resource "aws_iam_role" "aws_iam_role__policy" {
  name               = "parent-of-policy"
  assume_role_policy = local.trust
}

resource "aws_iam_role" "aws_iam_role__attachment" {
  name               = "parent-of-attachment"
  assume_role_policy = local.trust
}

resource "aws_iam_policy" "aws_iam_policy__role" {
  name   = "parent-role"
  policy = local.policy
}

resource "aws_iam_user" "aws_iam_user__policy" {
  name = "parent-of-policy"
}

resource "aws_iam_user" "aws_iam_user__attachment" {
  name = "parent-of-attachment"
}

resource "aws_iam_policy" "aws_iam_policy__user" {
  name   = "parent-user"
  policy = local.policy
}

resource "aws_iam_group" "aws_iam_group__policy" {
  name = "parent-of-policy"
}

resource "aws_iam_group" "aws_iam_group__attachment" {
  name = "parent-of-attachment"
}

resource "aws_iam_policy" "aws_iam_policy__group" {
  name   = "parent-group"
  policy = local.policy
}

resource "aws_security_group" "aws_security_group" {
  vpc_id = aws_vpc.base.id
}

resource "aws_route_table" "aws_route_table" {
  vpc_id = aws_vpc.base.id
}

resource "aws_network_acl" "aws_network_acl" {
  vpc_id = aws_vpc.base.id
}

resource "aws_vpc" "aws_vpc__subnet" {
  cidr_block = "10.10.0.0/16"
}

resource "aws_vpc" "aws_vpc__security_group" {
  cidr_block = "10.11.0.0/16"
}

resource "aws_vpc" "aws_vpc__route_table" {
  cidr_block = "10.12.0.0/16"
}

resource "aws_vpc" "aws_vpc__internet_gateway" {
  cidr_block = "10.13.0.0/16"
}

resource "aws_subnet" "aws_subnet" {
  vpc_id     = aws_vpc.base.id
  cidr_block = "10.0.7.0/24"
  timeouts {
    delete = "20s"
  }
}

resource "aws_ec2_managed_prefix_list" "aws_ec2_managed_prefix_list" {
  name           = "parent"
  address_family = "IPv4"
  max_entries    = 5
}

resource "aws_ec2_transit_gateway_route_table" "aws_ec2_transit_gateway_route_table" {
  transit_gateway_id = aws_ec2_transit_gateway.base.id
}

resource "aws_route53_zone" "aws_route53_zone" {
  name          = "parent.example"
  force_destroy = true
}

resource "aws_sns_topic" "aws_sns_topic" {
  name = "parent"
}

resource "aws_sqs_queue" "aws_sqs_queue" {
  name = "parent"
}

resource "aws_cloudwatch_log_group" "aws_cloudwatch_log_group" {
  name = "parent"
}

resource "aws_ecr_repository" "aws_ecr_repository" {
  name = "parent"
}

resource "aws_lambda_function" "aws_lambda_function" {
  function_name = "parent"
  role          = aws_iam_role.base.arn
  package_type  = "Image"
  image_uri     = "123456789012.dkr.ecr.eu-west-1.amazonaws.com/app:1"
}

resource "aws_cloudwatch_event_rule" "aws_cloudwatch_event_rule" {
  name                = "parent"
  schedule_expression = "rate(1 day)"
}

resource "aws_cloudwatch_event_bus" "aws_cloudwatch_event_bus" {
  name = "parent"
}

resource "aws_lb" "aws_lb" {
  name    = "parent"
  subnets = [aws_subnet.base.id, aws_subnet.other.id]
}

resource "aws_lb_listener" "aws_lb_listener" {
  load_balancer_arn = aws_lb.base.arn
  port              = 82
  default_action {
    type = "fixed-response"
    fixed_response {
      content_type = "text/plain"
      status_code  = "20${local.n}"
    }
  }
}

resource "aws_lb_target_group" "aws_lb_target_group" {
  name        = "parent"
  port        = 80
  protocol    = "HTTP"
  target_type = "ip"
  vpc_id      = aws_vpc.base.id
}

resource "aws_autoscaling_group" "aws_autoscaling_group" {
  name                = "parent"
  min_size            = 0
  max_size            = 1
  vpc_zone_identifier = [aws_subnet.base.id]
  launch_template {
    id = aws_launch_template.base.id
  }
}

resource "aws_eks_cluster" "aws_eks_cluster" {
  name     = "parent"
  role_arn = aws_iam_role.base.arn
  vpc_config {
    subnet_ids = [aws_subnet.base.id, aws_subnet.other.id]
  }
  timeouts {
    delete = "20s"
  }
}

resource "aws_secretsmanager_secret" "aws_secretsmanager_secret" {
  name                    = "parent"
  recovery_window_in_days = 0
}

resource "aws_api_gateway_rest_api" "aws_api_gateway_rest_api" {
  name = "parent"
}

resource "aws_apigatewayv2_api" "aws_apigatewayv2_api" {
  name          = "parent"
  protocol_type = "HTTP"
}

resource "aws_cognito_user_pool" "aws_cognito_user_pool" {
  name = "parent"
}

resource "aws_efs_file_system" "aws_efs_file_system" {}

resource "aws_glue_catalog_database" "aws_glue_catalog_database" {
  name = "parent"
}
