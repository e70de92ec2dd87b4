# Stack b has these resources inside of the parents of stack a.

resource "aws_alb_listener" "aws_lb" {
  load_balancer_arn = aws_alb.aws_lb.arn
  port              = 80
  default_action {
    type = "fixed-response"
    fixed_response {
      content_type = "text/plain"
      status_code  = "20${local.n}"
    }
  }
}

resource "aws_alb_listener_certificate" "aws_lb_listener" {
  listener_arn    = aws_alb_listener.aws_lb_listener.arn
  certificate_arn = aws_acm_certificate.other.arn
}

resource "aws_lb_listener_certificate" "aws_lb_listener" {
  listener_arn    = aws_alb_listener.aws_lb_listener.arn
  certificate_arn = aws_acm_certificate.third.arn
}

resource "aws_alb_listener_rule" "aws_lb_listener" {
  listener_arn = aws_alb_listener.aws_lb_listener.arn
  priority     = 5
  action {
    type = "fixed-response"
    fixed_response {
      content_type = "text/plain"
      status_code  = "20${local.n}"
    }
  }
  condition {
    path_pattern {
      values = ["/"]
    }
  }
}

resource "aws_alb_target_group_attachment" "aws_lb_target_group" {
  target_group_arn = aws_alb_target_group.aws_lb_target_group.arn
  target_id        = "10.0.0.9"
  port             = 80
}

resource "aws_api_gateway_method" "aws_api_gateway_rest_api" {
  rest_api_id   = aws_api_gateway_rest_api.aws_api_gateway_rest_api.id
  resource_id   = aws_api_gateway_rest_api.aws_api_gateway_rest_api.root_resource_id
  http_method   = "POST"
  authorization = "NONE"
}

resource "aws_api_gateway_rest_api_policy" "aws_api_gateway_rest_api" {
  rest_api_id = aws_api_gateway_rest_api.aws_api_gateway_rest_api.id
  policy      = "{}"
}

resource "aws_api_gateway_stage" "aws_api_gateway_rest_api" {
  rest_api_id   = aws_api_gateway_rest_api.aws_api_gateway_rest_api.id
  deployment_id = "absent"
  stage_name    = "content"
}

resource "aws_apigatewayv2_integration" "aws_apigatewayv2_api" {
  api_id             = aws_apigatewayv2_api.aws_apigatewayv2_api.id
  integration_type   = "HTTP_PROXY"
  integration_method = "GET"
  integration_uri    = "https://base.example"
}

resource "aws_autoscaling_lifecycle_hook" "aws_autoscaling_group" {
  name                   = "content"
  autoscaling_group_name = aws_autoscaling_group.aws_autoscaling_group.name
  lifecycle_transition   = "autoscaling:EC2_INSTANCE_LAUNCHING"
}

resource "aws_cloudwatch_event_rule" "aws_cloudwatch_event_bus" {
  name           = "content"
  event_bus_name = aws_cloudwatch_event_bus.aws_cloudwatch_event_bus.name
  event_pattern  = jsonencode({ source = ["shop"] })
}

resource "aws_cognito_identity_provider" "aws_cognito_user_pool" {
  user_pool_id     = aws_cognito_user_pool.aws_cognito_user_pool.id
  provider_name    = "Google"
  provider_type    = "Google"
  provider_details = { client_id = "id", client_secret = "none", authorize_scopes = "email" }
}

resource "aws_cognito_resource_server" "aws_cognito_user_pool" {
  user_pool_id = aws_cognito_user_pool.aws_cognito_user_pool.id
  identifier   = "content"
  name         = "content"
}

resource "aws_cognito_user_pool_domain" "aws_cognito_user_pool__domain" {
  user_pool_id = aws_cognito_user_pool.aws_cognito_user_pool__domain.id
  domain       = "content"
}

resource "aws_ec2_transit_gateway_route_table_association" "aws_ec2_transit_gateway_route_table" {
  transit_gateway_attachment_id  = aws_ec2_transit_gateway_vpc_attachment.other.id
  transit_gateway_route_table_id = aws_ec2_transit_gateway_route_table.aws_ec2_transit_gateway_route_table.id
}

resource "aws_ecs_service" "aws_ecs_cluster" {
  name            = "content"
  cluster         = aws_ecs_cluster.aws_ecs_cluster.arn
  task_definition = aws_ecs_task_definition.base.arn
  network_configuration {
    subnets         = [aws_subnet.base.id]
    security_groups = [aws_security_group.base.id]
  }
}

resource "aws_eks_fargate_profile" "aws_eks_cluster" {
  cluster_name           = aws_eks_cluster.aws_eks_cluster.name
  fargate_profile_name   = "content"
  pod_execution_role_arn = aws_iam_role.base.arn
  selector {
    namespace = "n"
  }
}

resource "aws_iam_user_group_membership" "aws_iam_user__membership" {
  user   = aws_iam_user.aws_iam_user__membership.name
  groups = [aws_iam_group.base.name]
}

resource "aws_iam_user_login_profile" "aws_iam_user__login" {
  user = aws_iam_user.aws_iam_user__login.name
}

resource "aws_lambda_function_event_invoke_config" "aws_lambda_function" {
  function_name = aws_lambda_function.aws_lambda_function.function_name
}

resource "aws_lambda_function_url" "aws_lambda_function" {
  function_name      = aws_lambda_function.aws_lambda_function.function_name
  authorization_type = "AWS_IAM"
}

resource "aws_rds_cluster_instance" "aws_rds_cluster" {
  identifier         = "content"
  cluster_identifier = aws_rds_cluster.aws_rds_cluster.cluster_identifier
  engine             = "aurora-postgresql"
  instance_class     = "db.t3.medium"
  timeouts {
    create = "3m"
  }
}

resource "aws_s3_bucket_inventory" "aws_s3_bucket" {
  bucket                   = aws_s3_bucket.aws_s3_bucket.id
  name                     = "content"
  included_object_versions = "All"
  schedule {
    frequency = "Daily"
  }
  destination {
    bucket {
      format     = "CSV"
      bucket_arn = aws_s3_bucket.logs.arn
    }
  }
}

resource "aws_s3_bucket_logging" "aws_s3_bucket" {
  bucket        = aws_s3_bucket.aws_s3_bucket.id
  target_bucket = aws_s3_bucket_acl.logs.bucket
  target_prefix = "p"
}

resource "aws_s3_bucket_object_lock_configuration" "aws_s3_bucket" {
  bucket = aws_s3_bucket.aws_s3_bucket.id
  rule {
    default_retention {
      mode = "GOVERNANCE"
      days = 1
    }
  }
}

resource "aws_s3_bucket_replication_configuration" "aws_s3_bucket" {
  bucket = aws_s3_bucket.aws_s3_bucket.id
  role   = aws_iam_role.base.arn
  rule {
    status = "Enabled"
    destination {
      bucket = aws_s3_bucket.logs.arn
    }
  }
}

resource "aws_s3_bucket_object" "aws_s3_bucket__object" {
  bucket  = aws_s3_bucket.aws_s3_bucket__object.id
  key     = "content"
  content = "content"
}

resource "aws_secretsmanager_secret_rotation" "aws_secretsmanager_secret" {
  secret_id          = aws_secretsmanager_secret.aws_secretsmanager_secret.arn
  rotate_immediately = false
  rotation_rules {
    automatically_after_days = 1
  }
}

resource "aws_sqs_queue_redrive_policy" "aws_sqs_queue" {
  queue_url      = aws_sqs_queue.aws_sqs_queue.url
  redrive_policy = jsonencode({ deadLetterTargetArn = aws_sqs_queue.other.arn, maxReceiveCount = 1 })
}

resource "aws_efs_mount_target" "aws_subnet__mount_target" {
  file_system_id = aws_efs_file_system.base.id
  subnet_id      = aws_subnet.aws_subnet__mount_target.id
}

resource "aws_instance" "aws_subnet__instance" {
  ami           = "ami-12c6146b"
  instance_type = "t3.micro"
  subnet_id     = aws_subnet.aws_subnet__instance.id
}

resource "aws_nat_gateway" "aws_subnet__nat_gateway" {
  allocation_id = aws_eip.other.id
  subnet_id     = aws_subnet.aws_subnet__nat_gateway.id
}

resource "aws_network_acl" "aws_vpc__network_acl" {
  vpc_id = aws_vpc.aws_vpc__network_acl.id
}

resource "aws_vpc_endpoint" "aws_vpc__endpoint" {
  vpc_id       = aws_vpc.aws_vpc__endpoint.id
  service_name = "com.amazonaws.eu-west-1.s3"
}

resource "aws_ec2_transit_gateway_vpc_attachment" "aws_vpc__attachment" {
  transit_gateway_id = aws_ec2_transit_gateway.other.id
  vpc_id             = aws_vpc.aws_vpc__attachment.id
  subnet_ids         = [aws_subnet.other.id]
}
