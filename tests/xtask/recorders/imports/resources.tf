# The types that no other recording has, and the spellings that take another way through a template.

resource "terraform_data" "this" {}

resource "aws_security_group_rule" "all_traffic" {
  security_group_id = aws_security_group.base.id
  type              = "egress"
  protocol          = "-1"
  from_port         = 0
  to_port           = 0
  cidr_blocks       = ["0.0.0.0/0"]
  ipv6_cidr_blocks  = ["::/0"]
}

resource "aws_security_group_rule" "several" {
  security_group_id = aws_security_group.base.id
  type              = "ingress"
  protocol          = "tcp"
  from_port         = 80
  to_port           = 81
  cidr_blocks       = ["10.9.0.0/16", "10.1.0.0/16"]
}

resource "aws_security_group_rule" "self" {
  security_group_id = aws_security_group.base.id
  type              = "ingress"
  protocol          = "icmp"
  from_port         = -1
  to_port           = -1
  self              = true
}

resource "aws_security_group_rule" "group" {
  security_group_id        = aws_security_group.base.id
  type                     = "ingress"
  protocol                 = "6"
  from_port                = 22
  to_port                  = 22
  source_security_group_id = aws_security_group.other.id
}

resource "aws_security_group_rule" "prefix_list" {
  security_group_id = aws_security_group.base.id
  type              = "ingress"
  protocol          = "udp"
  from_port         = 53
  to_port           = 53
  prefix_list_ids   = [aws_ec2_managed_prefix_list.base.id]
}

resource "aws_route" "ipv6" {
  route_table_id              = aws_route_table.base.id
  destination_ipv6_cidr_block = "::/0"
  gateway_id                  = aws_internet_gateway.base.id
}

resource "aws_route" "prefix_list" {
  route_table_id             = aws_route_table.base.id
  destination_prefix_list_id = aws_ec2_managed_prefix_list.base.id
  gateway_id                 = aws_internet_gateway.base.id
}

resource "aws_route_table_association" "gateway" {
  gateway_id     = aws_internet_gateway.base.id
  route_table_id = aws_route_table.other.id
}

resource "aws_network_acl_rule" "egress" {
  network_acl_id = aws_network_acl.base.id
  rule_number    = 100
  egress         = true
  protocol       = "-1"
  rule_action    = "allow"
  cidr_block     = "0.0.0.0/0"
}

resource "aws_route53_record" "names" {
  for_each = { short = "www", apex = "", wildcard = "*.base.example", underscore = "_dmarc.base.example", upper = "Shop.base.example." }
  zone_id  = aws_route53_zone.base.zone_id
  name     = each.value
  type     = "TXT"
  ttl      = 60
  records  = ["text"]
}

resource "aws_route53_record" "weighted" {
  zone_id        = aws_route53_zone.base.zone_id
  name           = "api"
  type           = "A"
  ttl            = 60
  records        = ["192.0.2.1"]
  set_identifier = "Blue_1"
  weighted_routing_policy {
    weight = 1
  }
}

resource "aws_iam_role" "with_path" {
  name               = "Deploy"
  path               = "/team/shop/"
  assume_role_policy = local.trust
}

resource "aws_s3_bucket_versioning" "with_owner" {
  bucket                = aws_s3_bucket.base.id
  expected_bucket_owner = "123456789012"
  versioning_configuration {
    status = "Enabled"
  }
}

resource "aws_cloudwatch_event_rule" "buses" {
  for_each       = { name = aws_cloudwatch_event_bus.base.name, arn = aws_cloudwatch_event_bus.base.arn }
  name           = "by-${each.key}"
  event_bus_name = each.value
  event_pattern  = jsonencode({ source = ["shop"] })
}

resource "aws_cloudwatch_event_target" "buses" {
  for_each       = toset(["name", "arn"])
  rule           = aws_cloudwatch_event_rule.buses[each.key].name
  event_bus_name = aws_cloudwatch_event_rule.buses[each.key].event_bus_name
  arn            = aws_sqs_queue.base.arn
}

resource "aws_lambda_permission" "by_arn" {
  function_name       = aws_lambda_function.base.arn
  statement_id_prefix = "events"
  action              = "lambda:InvokeFunction"
  principal           = "events.amazonaws.com"
}

resource "aws_lambda_alias" "by_arn" {
  function_name    = aws_lambda_function.base.arn
  name             = "live"
  function_version = "$LATEST"
}

resource "aws_ssm_parameter" "names" {
  for_each = toset(["plain", "/slash", "/shop/db"])
  name     = each.key
  type     = "String"
  value    = "text"
}

resource "aws_ecr_repository" "with_path" {
  name = "team/shop"
}

resource "aws_default_route_table" "this" {
  default_route_table_id = aws_vpc.other.default_route_table_id
}

resource "aws_default_network_acl" "this" {
  default_network_acl_id = aws_vpc.other.default_network_acl_id
}

resource "aws_default_security_group" "this" {
  vpc_id = aws_vpc.other.id
}

resource "aws_acm_certificate" "this" {
  domain_name       = "base.example"
  validation_method = "DNS"
}

resource "aws_lb_listener_certificate" "this" {
  listener_arn    = aws_lb_listener.base.arn
  certificate_arn = aws_acm_certificate.this.arn
}

resource "aws_alb_listener_certificate" "this" {
  listener_arn    = aws_lb_listener.base.arn
  certificate_arn = aws_acm_certificate.this.arn
}

resource "aws_apigatewayv2_integration" "this" {
  api_id           = aws_apigatewayv2_api.base.id
  integration_type = "AWS_PROXY"
  integration_uri  = aws_lambda_function.base.arn
}

resource "aws_backup_plan" "this" {
  name = "daily"
  rule {
    rule_name         = "daily"
    target_vault_name = "Default"
  }
}

resource "aws_cognito_identity_pool" "this" {
  identity_pool_name = "shop"
}

resource "aws_cognito_user_pool_client" "this" {
  name         = "shop"
  user_pool_id = aws_cognito_user_pool.base.id
}

resource "aws_db_instance" "this" {
  identifier        = "shop"
  engine            = "postgres"
  instance_class    = "db.t3.micro"
  allocated_storage = 10
  username          = "shop"
  password          = "not-a-real-secret"
}

resource "aws_rds_cluster" "this" {
  cluster_identifier = "shop"
  engine             = "aurora-postgresql"
  master_username    = "shop"
  master_password    = "not-a-real-secret"
}

resource "aws_db_snapshot" "this" {
  db_instance_identifier = aws_db_instance.this.identifier
  db_snapshot_identifier = "shop"
}

resource "aws_db_cluster_snapshot" "this" {
  db_cluster_identifier          = aws_rds_cluster.this.id
  db_cluster_snapshot_identifier = "shop"
}

resource "aws_db_instance_role_association" "this" {
  db_instance_identifier = aws_db_instance.this.identifier
  feature_name           = "s3Import"
  role_arn               = aws_iam_role.base.arn
}

resource "aws_rds_cluster_role_association" "this" {
  db_cluster_identifier = aws_rds_cluster.this.id
  feature_name          = "s3Import"
  role_arn              = aws_iam_role.base.arn
}

resource "aws_db_proxy" "this" {
  name           = "shop"
  engine_family  = "POSTGRESQL"
  role_arn       = aws_iam_role.base.arn
  vpc_subnet_ids = [aws_subnet.base.id, aws_subnet.other.id]
  auth {
    secret_arn = aws_secretsmanager_secret.base.arn
  }
}

resource "aws_db_proxy_default_target_group" "this" {
  db_proxy_name = aws_db_proxy.this.name
}

resource "aws_dynamodb_tag" "this" {
  resource_arn = aws_dynamodb_table.base.arn
  key          = "Team"
  value        = "shop"
}

resource "aws_ebs_volume" "this" {
  availability_zone = "eu-west-1a"
  size              = 1
}

resource "aws_ebs_snapshot" "this" {
  volume_id = aws_ebs_volume.this.id
}

resource "aws_ec2_transit_gateway" "peer" {}

resource "aws_ec2_transit_gateway_peering_attachment" "this" {
  transit_gateway_id      = aws_ec2_transit_gateway.base.id
  peer_transit_gateway_id = aws_ec2_transit_gateway.peer.id
  peer_region             = "eu-west-1"
}

resource "aws_ec2_transit_gateway_vpc_attachment" "this" {
  transit_gateway_id = aws_ec2_transit_gateway.base.id
  vpc_id             = aws_vpc.base.id
  subnet_ids         = [aws_subnet.base.id, aws_subnet.other.id]
}

resource "aws_ec2_transit_gateway_route_table_propagation" "this" {
  transit_gateway_attachment_id  = aws_ec2_transit_gateway_vpc_attachment.this.id
  transit_gateway_route_table_id = aws_ec2_transit_gateway_route_table.base.id
}

resource "aws_ecs_tag" "this" {
  resource_arn = aws_ecs_cluster.base.arn
  key          = "Team"
  value        = "shop"
}

resource "aws_efs_access_point" "this" {
  file_system_id = aws_efs_file_system.base.id
}

resource "aws_egress_only_internet_gateway" "this" {
  vpc_id = aws_vpc.base.id
}

resource "aws_flow_log" "this" {
  vpc_id               = aws_vpc.base.id
  traffic_type         = "ALL"
  log_destination_type = "s3"
  log_destination      = aws_s3_bucket.base.arn
}

resource "aws_glue_registry" "this" {
  registry_name = "shop"
}

resource "aws_glue_schema" "this" {
  schema_name       = "order"
  registry_arn      = aws_glue_registry.this.arn
  data_format       = "AVRO"
  compatibility     = "NONE"
  schema_definition = jsonencode({ type = "record", name = "order", fields = [] })
}

resource "aws_iam_group_policies_exclusive" "this" {
  group_name   = aws_iam_group.base.name
  policy_names = []
}

resource "aws_iam_group_policy_attachments_exclusive" "this" {
  group_name  = aws_iam_group.base.name
  policy_arns = []
}

resource "aws_iam_role_policies_exclusive" "this" {
  role_name    = aws_iam_role.base.name
  policy_names = []
}

resource "aws_iam_role_policy_attachments_exclusive" "this" {
  role_name   = aws_iam_role.base.name
  policy_arns = []
}

resource "aws_iam_user_policies_exclusive" "this" {
  user_name    = aws_iam_user.base.name
  policy_names = []
}

resource "aws_iam_user_policy_attachments_exclusive" "this" {
  user_name   = aws_iam_user.base.name
  policy_arns = []
}

resource "aws_internet_gateway" "detached" {}

resource "aws_internet_gateway_attachment" "this" {
  internet_gateway_id = aws_internet_gateway.detached.id
  vpc_id              = aws_vpc.other.id
}

resource "aws_kms_external_key" "this" {}

resource "aws_kms_grant" "this" {
  key_id            = aws_kms_key.base.key_id
  grantee_principal = aws_iam_role.base.arn
  operations        = ["Decrypt"]
}

resource "aws_lambda_event_source_mapping" "this" {
  function_name    = aws_lambda_function.base.arn
  event_source_arn = aws_sqs_queue.base.arn
}

resource "aws_memorydb_subnet_group" "this" {
  name       = "shop"
  subnet_ids = [aws_subnet.base.id, aws_subnet.other.id]
}

resource "aws_mq_configuration" "this" {
  name           = "shop"
  engine_type    = "ActiveMQ"
  engine_version = "5.17.6"
  data           = "<broker/>"
}

resource "aws_eip" "this" {}

resource "aws_network_acl_association" "this" {
  network_acl_id = aws_network_acl.base.id
  subnet_id      = aws_subnet.base.id
}

resource "aws_network_interface" "this" {
  subnet_id = aws_subnet.base.id
}

resource "aws_network_interface_sg_attachment" "this" {
  network_interface_id = aws_network_interface.this.id
  security_group_id    = aws_security_group.other.id
}

resource "aws_networkfirewall_firewall" "this" {
  name                = "shop"
  vpc_id              = aws_vpc.base.id
  firewall_policy_arn = "arn:aws:network-firewall:eu-west-1:123456789012:firewall-policy/shop"
  subnet_mapping {
    subnet_id = aws_subnet.base.id
  }
}

resource "aws_prometheus_workspace" "this" {}

resource "aws_route53_delegation_set" "this" {}

resource "aws_route53_health_check" "this" {
  type             = "HTTP"
  fqdn             = "base.example"
  port             = 80
  request_interval = 30
}

resource "aws_route53_query_log" "this" {
  zone_id                  = aws_route53_zone.base.zone_id
  cloudwatch_log_group_arn = "${aws_cloudwatch_log_group.queries.arn}:*"
}

resource "aws_cloudwatch_log_group" "queries" {
  region = "us-east-1"
  name   = "/aws/route53/base.example"
}

resource "aws_route53_zone" "private" {
  name = "private.example"
  vpc {
    vpc_id = aws_vpc.base.id
  }
}

resource "aws_route53_records_exclusive" "this" {
  zone_id = aws_route53_zone.private.zone_id
}

resource "aws_route53_resolver_endpoint" "this" {
  name               = "shop"
  direction          = "INBOUND"
  security_group_ids = [aws_security_group.base.id]
  ip_address {
    subnet_id = aws_subnet.base.id
  }
  ip_address {
    subnet_id = aws_subnet.other.id
  }
}

resource "aws_route53_resolver_rule" "this" {
  name        = "shop"
  domain_name = "base.example"
  rule_type   = "SYSTEM"
}

resource "aws_route53_resolver_rule_association" "this" {
  name             = "shop"
  resolver_rule_id = aws_route53_resolver_rule.this.id
  vpc_id           = aws_vpc.base.id
}

resource "aws_s3vectors_vector_bucket" "this" {
  vector_bucket_name = "vectors"
}

resource "aws_s3vectors_index" "this" {
  index_name         = "shop"
  vector_bucket_name = aws_s3vectors_vector_bucket.this.vector_bucket_name
  data_type          = "float32"
  dimension          = 2
  distance_metric    = "cosine"
}

resource "aws_secretsmanager_secret_version" "this" {
  secret_id     = aws_secretsmanager_secret.base.id
  secret_string = "not-a-real-secret"
}

resource "aws_service_discovery_http_namespace" "this" {
  name = "shop"
}

resource "aws_service_discovery_private_dns_namespace" "this" {
  name = "inner.example"
  vpc  = aws_vpc.base.id
}

resource "aws_service_discovery_public_dns_namespace" "this" {
  name = "outer.example"
}

resource "aws_service_discovery_service" "this" {
  name         = "shop"
  namespace_id = aws_service_discovery_http_namespace.this.id
}

resource "aws_ses_domain_dkim" "this" {
  domain = aws_ses_domain_identity.base.domain
}

resource "aws_sns_topic_subscription" "this" {
  topic_arn = aws_sns_topic.base.arn
  protocol  = "sqs"
  endpoint  = aws_sqs_queue.base.arn
}

resource "aws_vpc_endpoint" "interface" {
  vpc_id            = aws_vpc.base.id
  service_name      = "com.amazonaws.eu-west-1.sqs"
  vpc_endpoint_type = "Interface"
}

resource "aws_vpc_endpoint_security_group_association" "this" {
  vpc_endpoint_id   = aws_vpc_endpoint.interface.id
  security_group_id = aws_security_group.base.id
}

resource "aws_vpc_endpoint_subnet_association" "this" {
  vpc_endpoint_id = aws_vpc_endpoint.interface.id
  subnet_id       = aws_subnet.base.id
}

resource "aws_lb" "network" {
  load_balancer_type = "network"
  subnets            = [aws_subnet.base.id, aws_subnet.other.id]
}

resource "aws_vpc_endpoint_service" "this" {
  acceptance_required        = false
  network_load_balancer_arns = [aws_lb.network.arn]
}

resource "aws_vpc_ipv4_cidr_block_association" "this" {
  vpc_id     = aws_vpc.other.id
  cidr_block = "10.2.0.0/16"
}

resource "aws_vpc_ipv6_cidr_block_association" "this" {
  vpc_id                           = aws_vpc.other.id
  assign_generated_ipv6_cidr_block = true
}

resource "aws_vpc_peering_connection" "this" {
  vpc_id      = aws_vpc.base.id
  peer_vpc_id = aws_vpc.other.id
}

resource "aws_vpc_peering_connection_accepter" "this" {
  vpc_peering_connection_id = aws_vpc_peering_connection.this.id
  auto_accept               = true
}

resource "aws_vpc_peering_connection_options" "this" {
  vpc_peering_connection_id = aws_vpc_peering_connection_accepter.this.id
}

resource "aws_vpc_security_group_rules_exclusive" "this" {
  security_group_id = aws_security_group.other.id
  ingress_rule_ids  = []
  egress_rule_ids   = []
}

resource "aws_customer_gateway" "this" {
  bgp_asn    = 65000
  ip_address = "192.0.2.1"
  type       = "ipsec.1"
}

resource "aws_vpn_connection" "this" {
  customer_gateway_id = aws_customer_gateway.this.id
  vpn_gateway_id      = aws_vpn_gateway.base.id
  type                = "ipsec.1"
}

resource "aws_cloudfront_key_value_store" "this" {
  name    = "shop"
  comment = "shop"
}

resource "aws_ecs_task_definition" "this" {
  network_mode          = "awsvpc"
  family                = "shop"
  container_definitions = jsonencode([{ name = "shop", image = "shop", memory = 128 }])
}

resource "aws_ecs_service" "this" {
  name            = "shop"
  cluster         = aws_ecs_cluster.base.arn
  task_definition = aws_ecs_task_definition.this.arn
  network_configuration {
    subnets         = [aws_subnet.base.id, aws_subnet.other.id]
    security_groups = [aws_security_group.base.id]
  }
}

resource "aws_eks_node_group" "this" {
  cluster_name  = aws_eks_cluster.base.name
  node_role_arn = aws_iam_role.base.arn
  subnet_ids    = [aws_subnet.base.id, aws_subnet.other.id]
  scaling_config {
    desired_size = 1
    min_size     = 1
    max_size     = 1
  }
  remote_access {
    ec2_ssh_key = "shop"
  }
}

resource "aws_backup_vault" "this" {
  name = "locked"
}

resource "aws_backup_vault_lock_configuration" "this" {
  backup_vault_name  = aws_backup_vault.this.name
  min_retention_days = 1
}
