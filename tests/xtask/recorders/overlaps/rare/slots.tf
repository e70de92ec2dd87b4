# Both stacks have these resources. One of them is also a list.

resource "aws_acmpca_policy" "slot" {
  resource_arn = aws_acmpca_certificate_authority_certificate.base.certificate_authority_arn
  policy       = local.resource_policy
}

resource "aws_alb" "slot" {
  name    = "slot"
  subnets = [aws_subnet.base.id, aws_subnet.other.id]
}

resource "aws_alb_listener" "slot" {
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

resource "aws_alb_listener_rule" "slot" {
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

resource "aws_alb_target_group" "slot" {
  name        = "slot"
  target_type = "lambda"
}

resource "aws_alb_target_group_attachment" "slot" {
  target_group_arn = aws_lb_target_group.base.arn
  target_id        = "10.0.0.9"
  port             = 80
}

resource "aws_api_gateway_integration" "slot" {
  rest_api_id          = aws_api_gateway_rest_api.base.id
  resource_id          = aws_api_gateway_rest_api.base.root_resource_id
  http_method          = aws_api_gateway_method.other.http_method
  type                 = "MOCK"
  timeout_milliseconds = 1000 * local.n
}

resource "aws_api_gateway_method" "slot" {
  rest_api_id   = aws_api_gateway_rest_api.base.id
  resource_id   = aws_api_gateway_rest_api.base.root_resource_id
  http_method   = "POST"
  authorization = "NONE"
}

resource "aws_api_gateway_method_settings" "slot" {
  rest_api_id = aws_api_gateway_rest_api.base.id
  stage_name  = aws_api_gateway_stage.base.stage_name
  method_path = "*/*"
  settings {
    throttling_burst_limit = local.n
  }
}

resource "aws_api_gateway_stage" "slot" {
  rest_api_id   = aws_api_gateway_rest_api.base.id
  deployment_id = aws_api_gateway_deployment.base.id
  stage_name    = "slot"
}

resource "aws_appautoscaling_policy" "slot" {
  name               = "slot"
  service_namespace  = "dynamodb"
  resource_id        = "table/base"
  scalable_dimension = "dynamodb:table:ReadCapacityUnits"
  policy_type        = "TargetTrackingScaling"
  target_tracking_scaling_policy_configuration {
    target_value = 50 + local.n
    predefined_metric_specification {
      predefined_metric_type = "DynamoDBReadCapacityUtilization"
    }
  }
}

resource "aws_backup_vault_lock_configuration" "slot" {
  backup_vault_name   = aws_backup_vault.base.name
  changeable_for_days = 5
  min_retention_days  = local.n
}

resource "aws_bedrock_model_invocation_logging_configuration" "slot" {
  logging_config {
    s3_config {
      bucket_name = aws_s3_bucket.logs.id
      key_prefix  = "p${local.n}"
    }
  }
}

resource "aws_ce_cost_category" "slot" {
  name         = "slot"
  rule_version = "CostCategoryExpression.v1"
  rule {
    value = "v"
    rule {
      dimension {
        key    = "LINKED_ACCOUNT"
        values = ["123456789012"]
      }
    }
  }
}

resource "aws_cloudfront_distribution" "slot" {
  enabled             = true
  aliases             = ["base.example"]
  wait_for_deployment = false
  origin {
    origin_id   = "o"
    domain_name = "base.s3.amazonaws.com"
  }
  default_cache_behavior {
    target_origin_id       = "o"
    allowed_methods        = ["GET", "HEAD"]
    cached_methods         = ["GET", "HEAD"]
    viewer_protocol_policy = "allow-all"
    forwarded_values {
      query_string = false
      cookies {
        forward = "none"
      }
    }
  }
  restrictions {
    geo_restriction {
      restriction_type = "none"
    }
  }
  viewer_certificate {
    cloudfront_default_certificate = true
  }
  retain_on_delete = true
}

resource "aws_cloudfront_function" "slot" {
  name    = "slot"
  runtime = "cloudfront-js-2.0"
  code    = "function handler() {}"
  publish = false
}

resource "aws_cloudfront_key_group" "slot" {
  name  = "slot"
  items = [aws_cloudfront_public_key.base.id]
}

resource "aws_cloudwatch_event_api_destination" "slot" {
  name                = "slot"
  connection_arn      = aws_cloudwatch_event_connection.base.arn
  http_method         = "GET"
  invocation_endpoint = "https://base.example"
}

resource "aws_cloudwatch_event_permission" "slot" {
  statement_id = "slot"
  principal    = "11112222333${local.n}"
}

resource "aws_cloudwatch_log_delivery_destination_policy" "slot" {
  delivery_destination_name   = aws_cloudwatch_log_delivery_destination.base.name
  delivery_destination_policy = local.resource_policy
}

resource "aws_cognito_identity_provider" "slot" {
  user_pool_id     = aws_cognito_user_pool.base.id
  provider_name    = "Google"
  provider_type    = "Google"
  provider_details = { client_id = "id", client_secret = "none", authorize_scopes = "email" }
}

resource "aws_config_config_rule" "slot" {
  name        = "slot"
  description = local.n
  source {
    owner             = "AWS"
    source_identifier = "S3_BUCKET_VERSIONING_ENABLED"
  }
}

resource "aws_config_delivery_channel" "slot" {
  name           = "${aws_config_configuration_recorder.base.name}-${local.n}"
  s3_bucket_name = aws_s3_bucket.logs.id
}

resource "aws_config_retention_configuration" "slot" {
  retention_period_in_days = 30 * local.n
}

resource "aws_db_proxy" "slot" {
  name           = "slot"
  engine_family  = "MYSQL"
  role_arn       = aws_iam_role.base.arn
  vpc_subnet_ids = [aws_subnet.base.id, aws_subnet.other.id]
  auth {
    secret_arn = aws_secretsmanager_secret.base.arn
  }
  timeouts {
    create = "90s"
    delete = "90s"
  }
}

resource "aws_default_network_acl" "slot" {
  default_network_acl_id = aws_vpc.other.default_network_acl_id
  ingress {
    rule_no    = local.n
    action     = "allow"
    protocol   = "-1"
    from_port  = 0
    to_port    = 0
    cidr_block = "10.0.0.0/8"
  }
}

resource "aws_default_route_table" "slot" {
  default_route_table_id = aws_vpc.base.default_route_table_id
  tags                   = { Stack = local.n }
}

resource "aws_default_subnet" "slot" {
  availability_zone = "eu-west-1a"
  tags              = { Stack = local.n }
}

resource "aws_default_vpc" "slot" {
  tags = { Stack = local.n }
}

resource "aws_ec2_transit_gateway_default_route_table_association" "slot" {
  transit_gateway_id             = aws_ec2_transit_gateway.other.id
  transit_gateway_route_table_id = [aws_ec2_transit_gateway_route_table.first.id, aws_ec2_transit_gateway_route_table.second.id][local.n - 1]
  timeouts {
    create = "90s"
    delete = "90s"
  }
}

resource "aws_ec2_transit_gateway_default_route_table_propagation" "slot" {
  transit_gateway_id             = aws_ec2_transit_gateway.other.id
  transit_gateway_route_table_id = [aws_ec2_transit_gateway_route_table.first.id, aws_ec2_transit_gateway_route_table.second.id][local.n - 1]
  timeouts {
    create = "90s"
    delete = "90s"
  }
}

resource "aws_ec2_transit_gateway_route_table_association" "slot" {
  transit_gateway_attachment_id  = aws_ec2_transit_gateway_vpc_attachment.base.id
  transit_gateway_route_table_id = aws_ec2_transit_gateway_route_table.base.id
}

resource "aws_eip_association" "slot" {
  allocation_id = aws_eip.base.id
  instance_id   = [aws_instance.base.id, aws_instance.other.id][local.n - 1]
}

resource "aws_emr_block_public_access_configuration" "slot" {
  block_public_security_group_rules = true
  permitted_public_security_group_rule_range {
    min_range = local.n
    max_range = 22
  }
}

resource "aws_glue_security_configuration" "slot" {
  name = "slot"
  encryption_configuration {
    cloudwatch_encryption {}
    job_bookmarks_encryption {}
    s3_encryption {}
  }
}

resource "aws_guardduty_detector_feature" "slot" {
  detector_id = aws_guardduty_detector.base.id
  name        = "S3_DATA_EVENTS"
  status      = ["ENABLED", "DISABLED"][local.n - 1]
}

resource "aws_guardduty_organization_admin_account" "slot" {
  admin_account_id = "11112222333${local.n}"
}

resource "aws_identitystore_group_membership" "slot" {
  identity_store_id = "d-1234567890"
  group_id          = aws_identitystore_group.base.group_id
  member_id         = aws_identitystore_user.base.user_id
}

resource "aws_inspector2_delegated_admin_account" "slot" {
  account_id = "11112222333${local.n}"
  timeouts {
    create = "90s"
    delete = "90s"
  }
}

resource "aws_inspector2_organization_configuration" "slot" {
  auto_enable {
    ec2 = local.n == 1
    ecr = true
  }
  timeouts {
    create = "90s"
    delete = "90s"
  }
}

resource "aws_iot_indexing_configuration" "slot" {
  thing_indexing_configuration {
    thing_indexing_mode = ["REGISTRY", "REGISTRY_AND_SHADOW"][local.n - 1]
  }
}

resource "aws_lambda_function_url" "slot" {
  function_name      = aws_lambda_function.base.function_name
  authorization_type = "AWS_IAM"
}

resource "aws_lambda_layer_version_permission" "slot" {
  layer_name     = aws_lambda_layer_version.base.layer_name
  version_number = 1
  statement_id   = "slot"
  action         = "lambda:GetLayerVersion"
  principal      = "111122223333"
}

resource "aws_macie2_account" "slot" {
  status = "ENABLED"
}

resource "aws_main_route_table_association" "slot" {
  vpc_id         = aws_vpc.other.id
  route_table_id = [aws_route_table.base.id, aws_route_table.other.id][local.n - 1]
}

resource "aws_mq_broker" "slot" {
  broker_name        = "slot"
  engine_type        = "ActiveMQ"
  engine_version     = "5.18"
  host_instance_type = "mq.t3.micro"
  user {
    username = "slot"
    password = "not-a-real-password"
  }
  timeouts {
    create = "90s"
    delete = "90s"
  }
}

resource "aws_opensearchserverless_security_policy" "slot" {
  name   = "slot"
  type   = "encryption"
  policy = jsonencode({ Rules = [{ Resource = ["collection/slot"], ResourceType = "collection" }], AWSOwnedKey = true })
}

resource "aws_organizations_account" "slot" {
  name      = "slot"
  email     = "slot@shop.example"
  parent_id = aws_organizations_organization.trusted_services.roots[0].id
}

resource "aws_organizations_delegated_administrator" "slot" {
  account_id        = aws_organizations_account.base.id
  service_principal = "config-multiaccountsetup.amazonaws.com"
}

resource "aws_organizations_organization" "trusted_services" {
  feature_set                   = "ALL"
  aws_service_access_principals = ["ram.amazonaws.com", "config-multiaccountsetup.amazonaws.com"]
}

resource "aws_organizations_policy" "slot" {
  name        = "slot"
  content     = local.policy
  description = aws_organizations_organization.trusted_services.id
}

resource "aws_quicksight_account_settings" "slot" {
  termination_protection_enabled = local.n == 1
  timeouts {
    create = "1m"
  }
}

resource "aws_ram_sharing_with_organization" "slot" {
  lifecycle {
    precondition {
      condition     = local.n > 0 && aws_iam_role.sharing.id != ""
      error_message = "It needs an organization and this role."
    }
  }
}

resource "aws_s3_bucket_object" "slot" {
  bucket  = aws_s3_bucket.base.id
  key     = "slot"
  content = local.n
}

resource "aws_s3control_access_point_policy" "slot" {
  access_point_arn = aws_s3_access_point.base.arn
  policy           = local.resource_policy
}

resource "aws_s3control_multi_region_access_point_policy" "slot" {
  details {
    name   = trimprefix(aws_s3control_multi_region_access_point.base.id, "123456789012:")
    policy = local.resource_policy
  }
  timeouts {
    create = "1m"
  }
}

resource "aws_s3vectors_vector_bucket_policy" "slot" {
  vector_bucket_arn = aws_s3vectors_vector_bucket.base.vector_bucket_arn
  policy            = local.resource_policy
}

resource "aws_secretsmanager_secret_rotation" "slot" {
  secret_id          = aws_secretsmanager_secret.base.arn
  rotate_immediately = false
  rotation_rules {
    automatically_after_days = local.n
  }
}

resource "aws_sesv2_email_identity_policy" "slot" {
  email_identity = aws_sesv2_email_identity.base.email_identity
  policy_name    = "slot"
  policy         = local.resource_policy
}

resource "aws_shield_protection" "slot" {
  name         = "slot-${local.n}"
  resource_arn = aws_lb.base.arn
}

resource "aws_ssoadmin_account_assignment" "slot" {
  instance_arn       = "arn:aws:sso:::instance/ssoins-1111111111111111"
  permission_set_arn = "arn:aws:sso:::permissionSet/ssoins-1111111111111111/ps-1111111111111111"
  principal_type     = "GROUP"
  principal_id       = aws_identitystore_group.base.group_id
  target_type        = "AWS_ACCOUNT"
  target_id          = "123456789012"
  timeouts {
    create = "90s"
    delete = "90s"
  }
}

resource "aws_volume_attachment" "slot" {
  instance_id = aws_instance.base.id
  device_name = "/dev/sdh"
  volume_id   = [aws_ebs_volume.base.id, aws_ebs_volume.other.id][local.n - 1]
}

resource "aws_vpclattice_auth_policy" "slot" {
  resource_identifier = aws_vpclattice_service_network.base.arn
  policy              = local.resource_policy
}

resource "aws_vpclattice_resource_policy" "slot" {
  resource_arn = aws_vpclattice_service_network.base.arn
  policy       = local.resource_policy
}
