# Both stacks have these resources.

resource "aws_s3_bucket_accelerate_configuration" "slot" {
  bucket = aws_s3_bucket.base.id
  status = ["Enabled", "Suspended"][local.n - 1]
}

resource "aws_s3_bucket_acl" "slot" {
  bucket = aws_s3_bucket.other.id
  acl    = ["private", "public-read"][local.n - 1]
}

resource "aws_s3_bucket_cors_configuration" "slot" {
  bucket = aws_s3_bucket.base.id
  cors_rule {
    allowed_methods = ["GET"]
    allowed_origins = ["https://${local.n}.example"]
  }
}

resource "aws_s3_bucket_lifecycle_configuration" "slot" {
  bucket = aws_s3_bucket.base.id
  rule {
    id     = "r${local.n}"
    status = "Enabled"
    filter {
      prefix = "p"
    }
    expiration {
      days = 9
    }
  }
}

resource "aws_s3_bucket_logging" "slot" {
  bucket        = aws_s3_bucket.base.id
  target_bucket = aws_s3_bucket_acl.logs.bucket
  target_prefix = "p${local.n}"
}

resource "aws_s3_bucket_notification" "slot" {
  bucket = aws_s3_bucket.base.id
  queue {
    queue_arn     = aws_sqs_queue.base.arn
    events        = ["s3:ObjectCreated:*"]
    filter_prefix = "p${local.n}"
  }
}

resource "aws_s3_bucket_object_lock_configuration" "slot" {
  bucket = aws_s3_bucket.locked.id
  rule {
    default_retention {
      mode = "GOVERNANCE"
      days = local.n
    }
  }
}

resource "aws_s3_bucket_ownership_controls" "slot" {
  bucket = aws_s3_bucket.base.id
  rule {
    object_ownership = ["ObjectWriter", "BucketOwnerPreferred"][local.n - 1]
  }
}

resource "aws_s3_bucket_policy" "slot" {
  bucket = aws_s3_bucket.base.id
  policy = local.resource_policy
}

resource "aws_s3_bucket_public_access_block" "slot" {
  bucket             = aws_s3_bucket.base.id
  ignore_public_acls = local.n == 1
}

resource "aws_s3_bucket_replication_configuration" "slot" {
  bucket = aws_s3_bucket.locked.id
  role   = aws_iam_role.base.arn
  rule {
    id     = "r${local.n}"
    status = "Enabled"
    destination {
      bucket = aws_s3_bucket.other.arn
    }
  }
}

resource "aws_s3_bucket_server_side_encryption_configuration" "slot" {
  bucket = aws_s3_bucket.base.id
  rule {
    apply_server_side_encryption_by_default {
      sse_algorithm = ["AES256", "aws:kms"][local.n - 1]
    }
  }
}

resource "aws_s3_bucket_versioning" "slot" {
  bucket = aws_s3_bucket.base.id
  versioning_configuration {
    status = ["Enabled", "Suspended"][local.n - 1]
  }
}

resource "aws_s3_bucket_website_configuration" "slot" {
  bucket = aws_s3_bucket.base.id
  index_document {
    suffix = "${local.n}.html"
  }
}

resource "aws_s3_bucket_inventory" "slot" {
  bucket                   = aws_s3_bucket.base.id
  name                     = "slot"
  included_object_versions = ["All", "Current"][local.n - 1]
  schedule {
    frequency = "Daily"
  }
  destination {
    bucket {
      format     = "CSV"
      bucket_arn = aws_s3_bucket.other.arn
    }
  }
}

resource "aws_s3_object" "slot" {
  bucket  = aws_s3_bucket.base.id
  key     = "slot"
  content = local.n
}

resource "aws_s3_account_public_access_block" "slot" {
  ignore_public_acls = local.n == 1
}

resource "aws_cloudwatch_event_bus_policy" "slot" {
  event_bus_name = aws_cloudwatch_event_bus.base.name
  policy         = local.resource_policy
}

resource "aws_cloudwatch_log_destination_policy" "slot" {
  destination_name = aws_cloudwatch_log_destination.base.name
  access_policy    = local.resource_policy
}

resource "aws_cloudwatch_log_resource_policy" "slot" {
  policy_name     = "slot"
  policy_document = local.resource_policy
}

resource "aws_dynamodb_resource_policy" "slot" {
  resource_arn = aws_dynamodb_table.base.arn
  policy       = local.resource_policy
}

resource "aws_ecr_lifecycle_policy" "slot" {
  repository = aws_ecr_repository.base.name
  policy     = local.lifecycle_policy
}

resource "aws_ecr_repository_policy" "slot" {
  repository = aws_ecr_repository.base.name
  policy     = local.resource_policy
}

resource "aws_ecr_registry_policy" "slot" {
  policy = replace(local.resource_policy, "\"Action\":\"*\"", "\"Action\":[\"ecr:ReplicateImage\"]")
}

resource "aws_ecr_replication_configuration" "slot" {
  replication_configuration {
    rule {
      destination {
        region      = "us-east-${local.n}"
        registry_id = "123456789012"
      }
    }
  }
}

resource "aws_ecr_registry_scanning_configuration" "slot" {
  scan_type = ["BASIC", "ENHANCED"][local.n - 1]
}

resource "aws_efs_file_system_policy" "slot" {
  file_system_id = aws_efs_file_system.base.id
  policy         = local.resource_policy
}

resource "aws_glue_resource_policy" "slot" {
  policy = local.resource_policy
}

resource "aws_glue_data_catalog_encryption_settings" "slot" {
  data_catalog_encryption_settings {
    connection_password_encryption {
      return_connection_password_encrypted = local.n == 1
    }
    encryption_at_rest {
      catalog_encryption_mode = "DISABLED"
    }
  }
}

resource "aws_kinesis_resource_policy" "slot" {
  resource_arn = aws_kinesis_stream.base.arn
  policy       = local.resource_policy
}

resource "aws_kms_key_policy" "slot" {
  key_id = aws_kms_key.base.id
  policy = local.resource_policy
}

resource "aws_secretsmanager_secret_policy" "slot" {
  secret_arn = aws_secretsmanager_secret.base.arn
  policy     = local.resource_policy
}

resource "aws_sns_topic_policy" "slot" {
  arn    = aws_sns_topic.base.arn
  policy = local.resource_policy
}

resource "aws_sqs_queue_policy" "slot" {
  queue_url = aws_sqs_queue.base.url
  policy    = local.resource_policy
}

resource "aws_sqs_queue_redrive_policy" "slot" {
  queue_url      = aws_sqs_queue.third.url
  redrive_policy = jsonencode({ deadLetterTargetArn = aws_sqs_queue.other.arn, maxReceiveCount = local.n })
}

resource "aws_vpc_endpoint_policy" "slot" {
  vpc_endpoint_id = aws_vpc_endpoint.base.id
  policy          = local.resource_policy
}

resource "aws_api_gateway_account" "slot" {
  cloudwatch_role_arn = "arn:aws:iam::123456789012:role/r${local.n}"
}

resource "aws_ebs_encryption_by_default" "slot" {
  enabled = local.n == 1
}

resource "aws_iam_account_password_policy" "slot" {
  minimum_password_length = 10 + local.n
}

resource "aws_iam_account_alias" "slot" {
  account_alias = "alias-${local.n}"
}

resource "aws_sns_sms_preferences" "slot" {
  default_sender_id = "sender${local.n}"
}

resource "aws_account_alternate_contact" "slot" {
  alternate_contact_type = "BILLING"
  name                   = "n${local.n}"
  title                  = "t"
  email_address          = "billing@shop.example"
  phone_number           = "+10000000"
}

resource "aws_lakeformation_data_lake_settings" "slot" {
  admins = ["arn:aws:iam::123456789012:role/r${local.n}"]
}

resource "aws_ses_domain_mail_from" "slot" {
  domain           = aws_ses_domain_identity.base.domain
  mail_from_domain = "m${local.n}.base.example"
}

resource "aws_ses_active_receipt_rule_set" "slot" {
  rule_set_name = aws_ses_receipt_rule_set.base.rule_set_name
}

resource "aws_ses_receipt_rule_set" "slot" {
  rule_set_name = "slot"
}

resource "aws_ses_receipt_rule" "slot" {
  rule_set_name = aws_ses_receipt_rule_set.base.rule_set_name
  name          = "slot"
}

resource "aws_guardduty_detector" "slot" {}

resource "aws_config_configuration_recorder" "slot" {
  name     = "r${local.n}"
  role_arn = aws_iam_role.base.arn
}

resource "aws_organizations_aws_service_access" "slot" {
  service_principal = aws_organizations_organization.base.id == "" ? null : "config.amazonaws.com"
}

resource "aws_organizations_organizational_unit" "slot" {
  name      = "slot"
  parent_id = aws_organizations_organizational_unit.base.id
}

resource "aws_organizations_policy_attachment" "slot" {
  policy_id = aws_organizations_policy.base.id
  target_id = aws_organizations_organizational_unit.base.id
}

resource "aws_iam_role" "slot" {
  name               = "slot"
  path               = "/${local.n}/"
  assume_role_policy = local.trust
}

resource "aws_iam_policy" "slot" {
  name   = "slot"
  path   = "/${local.n}/"
  policy = local.policy
}

resource "aws_iam_user" "slot" {
  name = "slot"
  path = "/${local.n}/"
}

resource "aws_iam_group" "slot" {
  name = "slot"
  path = "/${local.n}/"
}

resource "aws_iam_instance_profile" "slot" {
  name = "slot"
  path = "/${local.n}/"
}

resource "aws_iam_role_policy" "slot" {
  role   = aws_iam_role.base.id
  name   = "slot"
  policy = local.policy
}

resource "aws_iam_user_policy" "slot" {
  user   = aws_iam_user.base.name
  name   = "slot"
  policy = local.policy
}

resource "aws_iam_group_policy" "slot" {
  group  = aws_iam_group.base.name
  name   = "slot"
  policy = local.policy
}

resource "aws_iam_role_policy_attachment" "slot" {
  role       = aws_iam_role.base.name
  policy_arn = aws_iam_policy.base.arn
}

resource "aws_iam_user_policy_attachment" "slot" {
  user       = aws_iam_user.base.name
  policy_arn = aws_iam_policy.base.arn
}

resource "aws_iam_group_policy_attachment" "slot" {
  group      = aws_iam_group.base.name
  policy_arn = aws_iam_policy.base.arn
}

resource "aws_iam_user_group_membership" "slot" {
  user   = aws_iam_user.base.name
  groups = [aws_iam_group.base.name]
}

resource "aws_iam_user_login_profile" "slot" {
  user = aws_iam_user.base.name
}

resource "aws_iam_service_linked_role" "slot" {
  aws_service_name = "autoscaling.amazonaws.com"
}

resource "aws_lb" "slot" {
  name    = "slot"
  subnets = [aws_subnet.base.id, aws_subnet.other.id]
}

resource "aws_lb_target_group" "slot" {
  name        = "slot"
  target_type = "lambda"
}

resource "aws_lb_listener" "slot" {
  load_balancer_arn = aws_lb.base.arn
  port              = 80
  default_action {
    type = "fixed-response"
    fixed_response {
      content_type = "text/plain"
      status_code  = "20${local.n}"
    }
  }
}

resource "aws_lb_listener_rule" "slot" {
  listener_arn = aws_lb_listener.base.arn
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

resource "aws_lb_target_group_attachment" "slot" {
  target_group_arn = aws_lb_target_group.base.arn
  target_id        = "10.0.0.9"
  port             = 80
}

resource "aws_secretsmanager_secret" "slot" {
  name = "slot"
}

resource "aws_launch_template" "slot" {
  name = "slot"
}

resource "aws_launch_configuration" "slot" {
  name          = "slot"
  image_id      = "ami-12c6146b"
  instance_type = "t3.micro"
}

resource "aws_autoscaling_group" "slot" {
  name                = "slot"
  min_size            = 0
  max_size            = 1
  vpc_zone_identifier = [aws_subnet.base.id]
  launch_template {
    id = aws_launch_template.base.id
  }
}

resource "aws_autoscaling_policy" "slot" {
  name                   = "slot"
  autoscaling_group_name = aws_autoscaling_group.base.name
  adjustment_type        = "ChangeInCapacity"
  scaling_adjustment     = local.n
}

resource "aws_autoscaling_schedule" "slot" {
  scheduled_action_name  = "slot"
  autoscaling_group_name = aws_autoscaling_group.base.name
  recurrence             = "0 ${local.n} * * *"
}

resource "aws_autoscaling_lifecycle_hook" "slot" {
  name                   = "slot"
  autoscaling_group_name = aws_autoscaling_group.base.name
  lifecycle_transition   = "autoscaling:EC2_INSTANCE_LAUNCHING"
  heartbeat_timeout      = 100 * local.n
}

resource "aws_eks_node_group" "slot" {
  cluster_name    = aws_eks_cluster.base.name
  node_group_name = "slot"
  node_role_arn   = aws_iam_role.base.arn
  subnet_ids      = [aws_subnet.base.id]
  scaling_config {
    desired_size = 1
    min_size     = 1
    max_size     = 1
  }
}

resource "aws_eks_fargate_profile" "slot" {
  cluster_name           = aws_eks_cluster.base.name
  fargate_profile_name   = "slot"
  pod_execution_role_arn = aws_iam_role.base.arn
  selector {
    namespace = "n"
  }
}

resource "aws_wafv2_web_acl" "slot" {
  name  = "slot"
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

resource "aws_wafv2_ip_set" "slot" {
  name               = "slot"
  scope              = "REGIONAL"
  ip_address_version = "IPV4"
}

resource "aws_wafv2_regex_pattern_set" "slot" {
  name  = "slot"
  scope = "REGIONAL"
}

resource "aws_wafv2_rule_group" "slot" {
  name     = "slot"
  scope    = "REGIONAL"
  capacity = 1
  visibility_config {
    cloudwatch_metrics_enabled = false
    metric_name                = "m"
    sampled_requests_enabled   = false
  }
}

resource "aws_wafv2_web_acl_association" "slot" {
  resource_arn = aws_lb.base.arn
  web_acl_arn  = aws_wafv2_web_acl.base.arn
}

resource "aws_wafv2_web_acl_logging_configuration" "slot" {
  resource_arn            = aws_wafv2_web_acl.base.arn
  log_destination_configs = ["arn:aws:s3:::aws-waf-logs-${local.n}"]
}

resource "aws_cloudfront_origin_access_control" "slot" {
  name                              = "slot"
  origin_access_control_origin_type = "s3"
  signing_behavior                  = "always"
  signing_protocol                  = "sigv4"
}

resource "aws_efs_file_system" "slot" {
  creation_token = "slot"
}

resource "aws_efs_mount_target" "slot" {
  file_system_id = aws_efs_file_system.base.id
  subnet_id      = aws_subnet.base.id
}

resource "aws_apigatewayv2_route" "slot" {
  api_id    = aws_apigatewayv2_api.base.id
  route_key = "GET /"
}

resource "aws_apigatewayv2_stage" "slot" {
  api_id = aws_apigatewayv2_api.base.id
  name   = "slot"
}

resource "aws_api_gateway_resource" "slot" {
  rest_api_id = aws_api_gateway_rest_api.base.id
  parent_id   = aws_api_gateway_rest_api.base.root_resource_id
  path_part   = "slot"
}

resource "aws_lambda_permission" "slot" {
  function_name = aws_lambda_function.base.function_name
  statement_id  = "slot"
  action        = "lambda:InvokeFunction"
  principal     = "sns.amazonaws.com"
}

resource "aws_lambda_function_event_invoke_config" "slot" {
  function_name          = aws_lambda_function.base.function_name
  maximum_retry_attempts = local.n
}

resource "aws_cloudwatch_event_connection" "slot" {
  name               = "slot"
  authorization_type = "API_KEY"
  auth_parameters {
    api_key {
      key   = "k"
      value = "v"
    }
  }
}

resource "aws_cloudwatch_event_target" "slot" {
  rule      = aws_cloudwatch_event_rule.base.name
  target_id = "slot"
  arn       = aws_sqs_queue.base.arn
  input     = local.n
}

resource "aws_cloudwatch_dashboard" "slot" {
  dashboard_name = "slot"
  dashboard_body = jsonencode({ widgets = [], start = "-PT${local.n}H" })
}

resource "aws_cloudwatch_log_metric_filter" "slot" {
  log_group_name = aws_cloudwatch_log_group.base.name
  name           = "slot"
  pattern        = "p"
  metric_transformation {
    name      = "m"
    namespace = "n"
    value     = local.n
  }
}

resource "aws_cloudwatch_log_subscription_filter" "slot" {
  log_group_name  = aws_cloudwatch_log_group.base.name
  name            = "slot"
  filter_pattern  = "p${local.n}"
  destination_arn = aws_kinesis_stream.base.arn
  role_arn        = aws_iam_role.base.arn
}

resource "aws_ecs_cluster_capacity_providers" "slot" {
  cluster_name       = aws_ecs_cluster.base.name
  capacity_providers = [["FARGATE", "FARGATE_SPOT"][local.n - 1]]
}

resource "aws_emr_security_configuration" "slot" {
  name          = "slot"
  configuration = "{}"
}

resource "aws_cognito_user_group" "slot" {
  user_pool_id = aws_cognito_user_pool.base.id
  name         = "slot"
}

resource "aws_cognito_resource_server" "slot" {
  user_pool_id = aws_cognito_user_pool.base.id
  identifier   = "slot"
  name         = "slot"
}

resource "aws_cognito_user_pool_domain" "slot" {
  user_pool_id = aws_cognito_user_pool.base.id
  domain       = "slot"
}

resource "aws_identitystore_group" "slot" {
  identity_store_id = "d-1234567890"
  display_name      = "slot"
}

resource "aws_security_group" "slot" {
  vpc_id = aws_vpc.base.id
  name   = "slot"
}

resource "aws_security_group_rule" "slot" {
  security_group_id = aws_security_group.base.id
  type              = "ingress"
  protocol          = "tcp"
  from_port         = 1
  to_port           = 1
  cidr_blocks       = ["10.0.0.0/8"]
}

resource "aws_vpc_security_group_ingress_rule" "slot" {
  security_group_id = aws_security_group.base.id
  ip_protocol       = "tcp"
  from_port         = 2
  to_port           = 2
  cidr_ipv4         = "10.0.0.0/8"
}

resource "aws_vpc_security_group_egress_rule" "slot" {
  security_group_id = aws_security_group.base.id
  ip_protocol       = "tcp"
  from_port         = 3
  to_port           = 3
  cidr_ipv4         = "10.0.0.0/8"
}

resource "aws_default_security_group" "slot" {
  vpc_id = aws_vpc.base.id
  ingress {
    protocol  = "tcp"
    from_port = local.n
    to_port   = local.n
    self      = true
  }
}

resource "aws_subnet" "slot" {
  vpc_id     = aws_vpc.base.id
  cidr_block = "10.0.9.0/24"
}

resource "aws_internet_gateway" "slot" {
  vpc_id = aws_vpc.other.id
}

resource "aws_route" "slot" {
  route_table_id         = aws_route_table.base.id
  destination_cidr_block = "0.0.0.0/0"
  gateway_id             = aws_internet_gateway.base.id
}

resource "aws_route_table_association" "slot" {
  subnet_id      = aws_subnet.base.id
  route_table_id = aws_route_table.base.id
}

resource "aws_network_acl_rule" "slot" {
  network_acl_id = aws_network_acl.base.id
  rule_number    = 5
  protocol       = "-1"
  rule_action    = "allow"
  cidr_block     = "10.0.0.0/8"
}

resource "aws_vpc_dhcp_options_association" "slot" {
  vpc_id          = aws_vpc.base.id
  dhcp_options_id = aws_vpc_dhcp_options.base.id
}

resource "aws_vpc_endpoint_route_table_association" "slot" {
  vpc_endpoint_id = aws_vpc_endpoint.base.id
  route_table_id  = aws_route_table.other.id
}

resource "aws_ec2_transit_gateway_route" "slot" {
  transit_gateway_route_table_id = aws_ec2_transit_gateway_route_table.base.id
  destination_cidr_block         = "10.7.0.0/16"
  blackhole                      = true
}

resource "aws_ec2_transit_gateway_vpc_attachment" "slot" {
  transit_gateway_id = aws_ec2_transit_gateway.base.id
  vpc_id             = aws_vpc.base.id
  subnet_ids         = [aws_subnet.base.id]
}

resource "aws_ec2_managed_prefix_list_entry" "slot" {
  prefix_list_id = aws_ec2_managed_prefix_list.base.id
  cidr           = "10.7.0.0/16"
}

resource "aws_ec2_tag" "slot" {
  resource_id = aws_vpc.base.default_network_acl_id
  key         = "slot"
  value       = local.n
}

resource "aws_route53_record" "slot" {
  zone_id = aws_route53_zone.base.zone_id
  name    = "slot.base.example"
  type    = "TXT"
  ttl     = 60
  records = ["slot"]
}
