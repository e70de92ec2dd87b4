# Stack b has these resources inside of the parents of stack a.

resource "aws_s3_bucket_policy" "aws_s3_bucket" {
  bucket = aws_s3_bucket.aws_s3_bucket.id
  policy = local.resource_policy
}

resource "aws_s3_bucket_public_access_block" "aws_s3_bucket" {
  bucket = aws_s3_bucket.aws_s3_bucket.id
}

resource "aws_s3_bucket_versioning" "aws_s3_bucket" {
  bucket = aws_s3_bucket.aws_s3_bucket.id
  versioning_configuration {
    status = "Enabled"
  }
}

resource "aws_s3_bucket_notification" "aws_s3_bucket" {
  bucket      = aws_s3_bucket.aws_s3_bucket.id
  eventbridge = true
}

resource "aws_s3_bucket_cors_configuration" "aws_s3_bucket" {
  bucket = aws_s3_bucket.aws_s3_bucket.id
  cors_rule {
    allowed_methods = ["GET"]
    allowed_origins = ["*"]
  }
}

resource "aws_s3_bucket_website_configuration" "aws_s3_bucket" {
  bucket = aws_s3_bucket.aws_s3_bucket.id
  index_document {
    suffix = "i.html"
  }
}

resource "aws_s3_bucket_ownership_controls" "aws_s3_bucket" {
  bucket = aws_s3_bucket.aws_s3_bucket.id
  rule {
    object_ownership = "ObjectWriter"
  }
}

resource "aws_s3_bucket_server_side_encryption_configuration" "aws_s3_bucket" {
  bucket = aws_s3_bucket.aws_s3_bucket.id
  rule {
    apply_server_side_encryption_by_default {
      sse_algorithm = "AES256"
    }
  }
}

resource "aws_s3_bucket_accelerate_configuration" "aws_s3_bucket" {
  bucket = aws_s3_bucket.aws_s3_bucket.id
  status = "Enabled"
}

resource "aws_s3_bucket_acl" "aws_s3_bucket" {
  bucket = aws_s3_bucket.aws_s3_bucket.id
  acl    = "private"
}

resource "aws_s3_bucket_lifecycle_configuration" "aws_s3_bucket" {
  bucket = aws_s3_bucket.aws_s3_bucket.id
  rule {
    id     = "r"
    status = "Enabled"
    filter {
      prefix = "p"
    }
    expiration {
      days = 9
    }
  }
}

resource "aws_s3_object" "aws_s3_bucket__object" {
  bucket  = aws_s3_bucket.aws_s3_bucket__object.id
  key     = "k"
  content = "c"
}

resource "aws_iam_role_policy" "aws_iam_role__policy" {
  role   = aws_iam_role.aws_iam_role__policy.name
  policy = local.policy
}

resource "aws_iam_role_policy_attachment" "aws_iam_role__attachment" {
  role       = aws_iam_role.aws_iam_role__attachment.name
  policy_arn = aws_iam_policy.base.arn
}

resource "aws_iam_role_policy_attachment" "aws_iam_policy__role" {
  role       = aws_iam_role.base.name
  policy_arn = aws_iam_policy.aws_iam_policy__role.arn
}

resource "aws_iam_user_policy" "aws_iam_user__policy" {
  user   = aws_iam_user.aws_iam_user__policy.name
  policy = local.policy
}

resource "aws_iam_user_policy_attachment" "aws_iam_user__attachment" {
  user       = aws_iam_user.aws_iam_user__attachment.name
  policy_arn = aws_iam_policy.base.arn
}

resource "aws_iam_user_policy_attachment" "aws_iam_policy__user" {
  user       = aws_iam_user.base.name
  policy_arn = aws_iam_policy.aws_iam_policy__user.arn
}

resource "aws_iam_group_policy" "aws_iam_group__policy" {
  group  = aws_iam_group.aws_iam_group__policy.name
  policy = local.policy
}

resource "aws_iam_group_policy_attachment" "aws_iam_group__attachment" {
  group      = aws_iam_group.aws_iam_group__attachment.name
  policy_arn = aws_iam_policy.base.arn
}

resource "aws_iam_group_policy_attachment" "aws_iam_policy__group" {
  group      = aws_iam_group.base.name
  policy_arn = aws_iam_policy.aws_iam_policy__group.arn
}

resource "aws_security_group_rule" "aws_security_group" {
  security_group_id = aws_security_group.aws_security_group.key.id
  type              = "ingress"
  protocol          = "tcp"
  from_port         = 1
  to_port           = 1
  cidr_blocks       = ["10.0.0.0/8"]
}

resource "aws_vpc_security_group_ingress_rule" "aws_security_group" {
  security_group_id = aws_security_group.aws_security_group.key.id
  ip_protocol       = "tcp"
  from_port         = 2
  to_port           = 2
  cidr_ipv4         = "10.0.0.0/8"
}

resource "aws_vpc_security_group_egress_rule" "aws_security_group" {
  security_group_id = aws_security_group.aws_security_group.key.id
  ip_protocol       = "tcp"
  from_port         = 2
  to_port           = 2
  cidr_ipv4         = "10.0.0.0/8"
}

resource "aws_route" "aws_route_table" {
  route_table_id         = aws_route_table.aws_route_table.id
  destination_cidr_block = "192.0.2.0/24"
  gateway_id             = aws_internet_gateway.base.id
}

resource "aws_route_table_association" "aws_route_table" {
  route_table_id = aws_route_table.aws_route_table.id
  subnet_id      = aws_subnet.third.id
}

resource "aws_network_acl_rule" "aws_network_acl" {
  network_acl_id = aws_network_acl.aws_network_acl.id
  rule_number    = 2
  protocol       = "-1"
  rule_action    = "allow"
  cidr_block     = "192.0.2.0/24"
}

resource "aws_subnet" "aws_vpc__subnet" {
  vpc_id     = aws_vpc.aws_vpc__subnet.id
  cidr_block = "10.10.0.0/24"
}

resource "aws_security_group" "aws_vpc__security_group" {
  vpc_id = aws_vpc.aws_vpc__security_group.key.id
}

resource "aws_route_table" "aws_vpc__route_table" {
  vpc_id = aws_vpc.aws_vpc__route_table.id
}

resource "aws_internet_gateway" "aws_vpc__internet_gateway" {
  vpc_id = aws_vpc.aws_vpc__internet_gateway.id
}

resource "aws_network_interface" "aws_subnet" {
  subnet_id = aws_subnet.aws_subnet.id
}

resource "aws_ec2_managed_prefix_list_entry" "aws_ec2_managed_prefix_list" {
  prefix_list_id = aws_ec2_managed_prefix_list.aws_ec2_managed_prefix_list.id
  cidr           = "192.0.2.0/24"
}

resource "aws_ec2_transit_gateway_route" "aws_ec2_transit_gateway_route_table" {
  transit_gateway_route_table_id = aws_ec2_transit_gateway_route_table.aws_ec2_transit_gateway_route_table.id
  destination_cidr_block         = "10.7.0.0/16"
  blackhole                      = true
}

resource "aws_route53_record" "aws_route53_zone" {
  zone_id = aws_route53_zone.aws_route53_zone.zone_id
  name    = "www.parent.example"
  type    = "A"
  ttl     = 60
  records = ["192.0.2.2"]
}

resource "aws_sns_topic_subscription" "aws_sns_topic" {
  topic_arn = aws_sns_topic.aws_sns_topic.arn
  protocol  = "sqs"
  endpoint  = aws_sqs_queue.base.arn
}

resource "aws_sns_topic_policy" "aws_sns_topic" {
  arn    = aws_sns_topic.aws_sns_topic.arn
  policy = local.resource_policy
}

resource "aws_sqs_queue_policy" "aws_sqs_queue" {
  queue_url = aws_sqs_queue.aws_sqs_queue.url
  policy    = local.resource_policy
}

resource "aws_cloudwatch_log_stream" "aws_cloudwatch_log_group" {
  log_group_name = aws_cloudwatch_log_group.aws_cloudwatch_log_group.name
  name           = "s"
}

resource "aws_cloudwatch_log_metric_filter" "aws_cloudwatch_log_group" {
  log_group_name = aws_cloudwatch_log_group.aws_cloudwatch_log_group.name
  name           = "f"
  pattern        = "p"
  metric_transformation {
    name      = "m"
    namespace = "n"
    value     = local.n
  }
}

resource "aws_cloudwatch_log_subscription_filter" "aws_cloudwatch_log_group" {
  log_group_name  = aws_cloudwatch_log_group.aws_cloudwatch_log_group.name
  name            = "f"
  filter_pattern  = "p"
  destination_arn = aws_kinesis_stream.base.arn
  role_arn        = aws_iam_role.base.arn
}

resource "aws_ecr_lifecycle_policy" "aws_ecr_repository" {
  repository = aws_ecr_repository.aws_ecr_repository.name
  policy     = local.lifecycle_policy
}

resource "aws_ecr_repository_policy" "aws_ecr_repository" {
  repository = aws_ecr_repository.aws_ecr_repository.name
  policy     = local.resource_policy
}

resource "aws_lambda_permission" "aws_lambda_function" {
  function_name = aws_lambda_function.aws_lambda_function.function_name
  action        = "lambda:InvokeFunction"
  principal     = "sns.amazonaws.com"
}

resource "aws_lambda_alias" "aws_lambda_function" {
  function_name    = aws_lambda_function.aws_lambda_function.function_name
  name             = "live"
  function_version = "$LATEST"
}

resource "aws_cloudwatch_event_target" "aws_cloudwatch_event_rule" {
  rule = aws_cloudwatch_event_rule.aws_cloudwatch_event_rule.name
  arn  = aws_sqs_queue.base.arn
}

resource "aws_cloudwatch_event_bus_policy" "aws_cloudwatch_event_bus" {
  event_bus_name = aws_cloudwatch_event_bus.aws_cloudwatch_event_bus.name
  policy         = local.resource_policy
}

resource "aws_lb_listener" "aws_lb" {
  load_balancer_arn = aws_lb.aws_lb.arn
  port              = 80
  default_action {
    type = "fixed-response"
    fixed_response {
      content_type = "text/plain"
      status_code  = "20${local.n}"
    }
  }
}

resource "aws_lb_listener_rule" "aws_lb_listener" {
  listener_arn = aws_lb_listener.aws_lb_listener.arn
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

resource "aws_lb_target_group_attachment" "aws_lb_target_group" {
  target_group_arn = aws_lb_target_group.aws_lb_target_group.arn
  target_id        = "10.0.0.9"
}

resource "aws_autoscaling_policy" "aws_autoscaling_group" {
  name                   = "p"
  autoscaling_group_name = aws_autoscaling_group.aws_autoscaling_group.name
  adjustment_type        = "ChangeInCapacity"
  scaling_adjustment     = 1
}

resource "aws_autoscaling_schedule" "aws_autoscaling_group" {
  scheduled_action_name  = "s"
  autoscaling_group_name = aws_autoscaling_group.aws_autoscaling_group.name
  recurrence             = "0 1 * * *"
}

resource "aws_eks_node_group" "aws_eks_cluster" {
  cluster_name  = aws_eks_cluster.aws_eks_cluster.name
  node_role_arn = aws_iam_role.base.arn
  subnet_ids    = [aws_subnet.base.id]
  scaling_config {
    desired_size = 1
    min_size     = 1
    max_size     = 1
  }
}

resource "aws_secretsmanager_secret_policy" "aws_secretsmanager_secret" {
  secret_arn = aws_secretsmanager_secret.aws_secretsmanager_secret.arn
  policy     = local.resource_policy
}

resource "aws_secretsmanager_secret_version" "aws_secretsmanager_secret" {
  secret_id     = aws_secretsmanager_secret.aws_secretsmanager_secret.arn
  secret_string = "not-a-real-secret"
}

resource "aws_api_gateway_resource" "aws_api_gateway_rest_api" {
  rest_api_id = aws_api_gateway_rest_api.aws_api_gateway_rest_api.id
  parent_id   = aws_api_gateway_rest_api.aws_api_gateway_rest_api.root_resource_id
  path_part   = "p"
}

resource "aws_apigatewayv2_route" "aws_apigatewayv2_api" {
  api_id    = aws_apigatewayv2_api.aws_apigatewayv2_api.id
  route_key = "GET /"
}

resource "aws_apigatewayv2_stage" "aws_apigatewayv2_api" {
  api_id = aws_apigatewayv2_api.aws_apigatewayv2_api.id
  name   = "s"
}

resource "aws_cognito_user_pool_client" "aws_cognito_user_pool" {
  user_pool_id = aws_cognito_user_pool.aws_cognito_user_pool.id
  name         = "c"
}

resource "aws_cognito_user_group" "aws_cognito_user_pool" {
  user_pool_id = aws_cognito_user_pool.aws_cognito_user_pool.id
  name         = "g"
}

resource "aws_efs_mount_target" "aws_efs_file_system" {
  file_system_id = aws_efs_file_system.aws_efs_file_system.id
  subnet_id      = aws_subnet.base.id
}

resource "aws_glue_catalog_table" "aws_glue_catalog_database" {
  database_name = aws_glue_catalog_database.aws_glue_catalog_database.name
  name          = "t"
}
