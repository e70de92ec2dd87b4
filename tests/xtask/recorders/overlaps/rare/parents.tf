# Stack a destroys these objects.

resource "aws_alb" "aws_lb" {
  name    = "parent"
  subnets = [aws_subnet.base.id, aws_subnet.other.id]
}

resource "aws_alb_listener" "aws_lb_listener" {
  load_balancer_arn = aws_lb.base.arn
  port              = 444
  protocol          = "HTTPS"
  certificate_arn   = aws_acm_certificate.base.arn
  default_action {
    type = "fixed-response"
    fixed_response {
      content_type = "text/plain"
      status_code  = "20${local.n}"
    }
  }
}

resource "aws_alb_target_group" "aws_lb_target_group" {
  name        = "parent"
  port        = 80
  protocol    = "HTTP"
  target_type = "ip"
  vpc_id      = aws_vpc.base.id
}

resource "aws_api_gateway_rest_api" "aws_api_gateway_rest_api" {
  name = "parent"
}

resource "aws_apigatewayv2_api" "aws_apigatewayv2_api" {
  name          = "parent"
  protocol_type = "HTTP"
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

resource "aws_cloudwatch_event_bus" "aws_cloudwatch_event_bus" {
  name = "parent"
}

resource "aws_cognito_user_pool" "aws_cognito_user_pool" {
  name = "parent"
}

resource "aws_cognito_user_pool" "aws_cognito_user_pool__domain" {
  name = "parent-of-domain"
}

resource "aws_ec2_transit_gateway_route_table" "aws_ec2_transit_gateway_route_table" {
  transit_gateway_id = aws_ec2_transit_gateway.base.id
}

resource "aws_ecs_cluster" "aws_ecs_cluster" {
  name = "parent"
}

resource "aws_eks_cluster" "aws_eks_cluster" {
  name     = "parent"
  role_arn = aws_iam_role.base.arn
  vpc_config {
    subnet_ids = [aws_subnet.base.id, aws_subnet.other.id]
  }
  timeouts {
    delete = "3m"
  }
}

resource "aws_iam_user" "aws_iam_user__membership" {
  name = "parent-of-membership"
}

resource "aws_iam_user" "aws_iam_user__login" {
  name = "parent-of-login"
}

resource "aws_lambda_function" "aws_lambda_function" {
  function_name = "parent"
  role          = aws_iam_role.base.arn
  package_type  = "Image"
  image_uri     = "123456789012.dkr.ecr.eu-west-1.amazonaws.com/app:1"
}

resource "aws_rds_cluster" "aws_rds_cluster" {
  cluster_identifier  = "parent"
  engine              = "aurora-postgresql"
  master_username     = "shop"
  master_password     = "not-a-real-password"
  skip_final_snapshot = true
  timeouts {
    create = "3m"
    delete = "1m"
  }
}

resource "aws_s3_bucket" "aws_s3_bucket" {
  bucket              = "parent"
  object_lock_enabled = true
}

resource "aws_s3_bucket" "aws_s3_bucket__object" {
  bucket = "parent-of-object"
}

resource "aws_secretsmanager_secret" "aws_secretsmanager_secret" {
  name                    = "parent"
  recovery_window_in_days = 0
}

resource "aws_sqs_queue" "aws_sqs_queue" {
  name = "parent"
}

resource "aws_subnet" "aws_subnet__mount_target" {
  vpc_id     = aws_vpc.base.id
  cidr_block = "10.0.7.0/24"
  timeouts {
    delete = "20s"
  }
}

resource "aws_subnet" "aws_subnet__instance" {
  vpc_id     = aws_vpc.base.id
  cidr_block = "10.0.8.0/24"
  timeouts {
    delete = "20s"
  }
}

resource "aws_subnet" "aws_subnet__nat_gateway" {
  vpc_id     = aws_vpc.base.id
  cidr_block = "10.0.9.0/24"
  timeouts {
    delete = "20s"
  }
}

resource "aws_vpc" "aws_vpc__network_acl" {
  cidr_block = "10.10.0.0/16"
}

resource "aws_vpc" "aws_vpc__endpoint" {
  cidr_block = "10.11.0.0/16"
}

resource "aws_vpc" "aws_vpc__attachment" {
  cidr_block = "10.12.0.0/16"
}
