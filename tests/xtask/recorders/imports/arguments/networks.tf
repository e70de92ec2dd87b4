# Networks, load balancers and names.

locals {
  subnets = [aws_subnet.base.id, aws_subnet.other.id]
}

resource "aws_vpc" "dedicated" {
  cidr_block       = "10.4.0.0/16"
  instance_tenancy = "dedicated"
}

resource "aws_vpc" "ipv6" {
  cidr_block                       = "10.5.0.0/16"
  instance_tenancy                 = "default"
  assign_generated_ipv6_cidr_block = true
}

resource "aws_vpc_ipv4_cidr_block_association" "block" {
  vpc_id     = aws_vpc.other.id
  cidr_block = "10.2.0.0/16"
}

resource "aws_vpc_ipv6_cidr_block_association" "generated" {
  vpc_id                           = aws_vpc.other.id
  assign_generated_ipv6_cidr_block = true
}

resource "aws_subnet" "zone_id" {
  vpc_id               = aws_vpc.base.id
  cidr_block           = "10.0.4.0/24"
  availability_zone_id = "euw1-az1"
  ipv6_native          = false
}

resource "aws_default_subnet" "ipv4" {
  availability_zone = "eu-west-1a"
  ipv6_native       = false
}

resource "aws_default_security_group" "vpc" {
  vpc_id = aws_vpc.other.id
}

resource "aws_vpc_dhcp_options" "servers" {
  domain_name                       = "base.example"
  domain_name_servers               = ["10.0.0.2"]
  ipv6_address_preferred_lease_time = "1440"
  netbios_name_servers              = ["10.0.0.3"]
  netbios_node_type                 = "2"
  ntp_servers                       = ["10.0.0.4"]
}

resource "aws_security_group" "named" {
  name        = "named"
  description = "shop"
  vpc_id      = aws_vpc.base.id
}

resource "aws_security_group" "prefixed" {
  name_prefix = "shop-"
}

resource "aws_security_group_rule" "described" {
  security_group_id = aws_security_group.base.id
  type              = "ingress"
  protocol          = "tcp"
  from_port         = 443
  to_port           = 443
  cidr_blocks       = ["10.9.0.0/16"]
  description       = "shop"
}

resource "aws_network_acl_rule" "ports" {
  network_acl_id = aws_network_acl.base.id
  rule_number    = 100
  egress         = false
  protocol       = "tcp"
  rule_action    = "allow"
  cidr_block     = "10.9.0.0/16"
  from_port      = 80
  to_port        = 81
}

resource "aws_network_acl_rule" "ipv6" {
  network_acl_id  = aws_network_acl.base.id
  rule_number     = 101
  protocol        = "58"
  rule_action     = "allow"
  ipv6_cidr_block = "::/0"
}

resource "aws_network_acl_rule" "all_ports" {
  network_acl_id = aws_network_acl.base.id
  rule_number    = 102
  protocol       = "-1"
  rule_action    = "allow"
  cidr_block     = "0.0.0.0/0"
  from_port      = 0
  to_port        = 0
}

resource "aws_network_interface" "addresses" {
  subnet_id      = aws_subnet.base.id
  private_ips    = ["10.0.0.20"]
  interface_type = "efa"
}

resource "aws_network_interface" "ordered" {
  subnet_id               = aws_subnet.base.id
  private_ip_list_enabled = true
  private_ip_list         = ["10.0.0.22", "10.0.0.21"]
  enable_primary_ipv6     = false
}

resource "aws_network_interface" "plain" {
  subnet_id   = aws_subnet.base.id
  private_ips = ["10.0.0.23"]
}

resource "aws_eip" "pool" {
  domain               = "vpc"
  network_border_group = "eu-west-1"
  public_ipv4_pool     = "amazon"
}

resource "aws_eip" "address" {
  domain  = "vpc"
  address = "192.0.2.10"
}

resource "aws_eip" "interface" {
  domain = "vpc"
}

resource "aws_eip_association" "interface" {
  allocation_id        = aws_eip.interface.id
  network_interface_id = aws_network_interface.plain.id
  private_ip_address   = "10.0.0.23"
  allow_reassociation  = false
}

resource "aws_ec2_managed_prefix_list_entry" "described" {
  prefix_list_id = aws_ec2_managed_prefix_list.base.id
  cidr           = "10.9.0.0/16"
  description    = "shop"
}

resource "aws_ec2_transit_gateway" "switches_on" {
  default_route_table_association = "enable"
  default_route_table_propagation = "enable"
  multicast_support               = "enable"
}

resource "aws_ec2_transit_gateway" "switches_off" {
  default_route_table_association = "disable"
  default_route_table_propagation = "disable"
  multicast_support               = "disable"
}

resource "aws_ec2_transit_gateway" "peer" {}

resource "aws_ec2_transit_gateway_peering_attachment" "account" {
  transit_gateway_id      = aws_ec2_transit_gateway.base.id
  peer_transit_gateway_id = aws_ec2_transit_gateway.peer.id
  peer_region             = "eu-west-1"
  peer_account_id         = "123456789012"
  options {
    dynamic_routing = "disable"
  }
}

resource "aws_ec2_transit_gateway_vpc_attachment" "routed" {
  transit_gateway_id = aws_ec2_transit_gateway.base.id
  vpc_id             = aws_vpc.base.id
  subnet_ids         = local.subnets
}

resource "aws_ec2_transit_gateway_route" "blackhole" {
  transit_gateway_route_table_id = aws_ec2_transit_gateway_route_table.base.id
  destination_cidr_block         = "10.8.0.0/16"
  blackhole                      = true
}

resource "aws_ec2_transit_gateway_route" "attachment" {
  transit_gateway_route_table_id = aws_ec2_transit_gateway_route_table.base.id
  destination_cidr_block         = "10.9.0.0/16"
  blackhole                      = false
  transit_gateway_attachment_id  = aws_ec2_transit_gateway_vpc_attachment.routed.id
}

resource "aws_flow_log" "log_group" {
  subnet_id                  = aws_subnet.base.id
  traffic_type               = "REJECT"
  log_destination_type       = "cloud-watch-logs"
  log_destination            = aws_cloudwatch_log_group.base.arn
  iam_role_arn               = aws_iam_role.base.arn
  deliver_cross_account_role = aws_iam_role.base.arn
  log_format                 = "$${version}"
  max_aggregation_interval   = 60
}

resource "aws_flow_log" "bucket" {
  eni_id               = aws_network_interface.plain.id
  traffic_type         = "ALL"
  log_destination_type = "s3"
  log_destination      = aws_s3_bucket.base.arn
  destination_options {
    file_format                = "parquet"
    hive_compatible_partitions = true
    per_hour_partition         = true
  }
}

resource "aws_flow_log" "gateway" {
  transit_gateway_id       = aws_ec2_transit_gateway.base.id
  log_destination_type     = "s3"
  log_destination          = aws_s3_bucket.base.arn
  max_aggregation_interval = 60
}

resource "aws_flow_log" "attachment" {
  transit_gateway_attachment_id = aws_ec2_transit_gateway_vpc_attachment.routed.id
  log_destination_type          = "s3"
  log_destination               = aws_s3_bucket.base.arn
  max_aggregation_interval      = 60
}

resource "aws_vpc_endpoint" "private_names" {
  vpc_id              = aws_vpc.base.id
  service_name        = "com.amazonaws.eu-west-1.sqs"
  service_region      = "eu-west-1"
  vpc_endpoint_type   = "Interface"
  private_dns_enabled = true
}

resource "aws_vpc_endpoint" "public_names" {
  vpc_id              = aws_vpc.base.id
  service_name        = "com.amazonaws.eu-west-1.sns"
  vpc_endpoint_type   = "Interface"
  private_dns_enabled = false
}

resource "aws_vpc_endpoint_security_group_association" "beside_default" {
  vpc_endpoint_id             = aws_vpc_endpoint.public_names.id
  security_group_id           = aws_security_group.base.id
  replace_default_association = false
}

resource "aws_vpc_endpoint" "default_group" {
  vpc_id             = aws_vpc.base.id
  service_name       = "com.amazonaws.eu-west-1.kms"
  vpc_endpoint_type  = "Interface"
  security_group_ids = [aws_vpc.base.default_security_group_id]
}

resource "aws_vpc_endpoint_security_group_association" "without_default" {
  vpc_endpoint_id             = aws_vpc_endpoint.default_group.id
  security_group_id           = aws_security_group.other.id
  replace_default_association = true
}

resource "aws_vpc_peering_connection" "owner" {
  vpc_id        = aws_vpc.base.id
  peer_vpc_id   = aws_vpc.other.id
  peer_owner_id = "123456789012"
  peer_region   = "eu-west-1"
}

resource "aws_customer_gateway" "device" {
  type        = "ipsec.1"
  bgp_asn     = "65000"
  device_name = "shop"
  ip_address  = "192.0.2.1"
}

resource "aws_customer_gateway" "certificate" {
  type             = "ipsec.1"
  bgp_asn_extended = "4200000000"
  certificate_arn  = "arn:aws:acm:eu-west-1:123456789012:certificate/shop"
  ip_address       = "192.0.2.2"
}

resource "aws_customer_gateway" "plain" {
  type       = "ipsec.1"
  bgp_asn    = "65000"
  ip_address = "192.0.2.3"
}

resource "aws_vpn_gateway" "zone" {
  amazon_side_asn   = "65001"
  availability_zone = "eu-west-1a"
}

resource "aws_vpn_connection" "keys" {
  customer_gateway_id   = aws_customer_gateway.plain.id
  vpn_gateway_id        = aws_vpn_gateway.base.id
  type                  = "ipsec.1"
  static_routes_only    = true
  tunnel1_preshared_key = "not_a_real_secret"
  tunnel2_preshared_key = "not_a_real_secret"
}

resource "aws_vpn_connection" "accelerated" {
  customer_gateway_id      = aws_customer_gateway.plain.id
  transit_gateway_id       = aws_ec2_transit_gateway.base.id
  type                     = "ipsec.1"
  enable_acceleration      = true
  static_routes_only       = false
  tunnel_inside_ip_version = "ipv4"
}

resource "aws_lb" "internal" {
  name               = "internal"
  internal           = true
  load_balancer_type = "application"
  security_groups    = [aws_security_group.base.id]
  subnets            = local.subnets
}

resource "aws_lb" "mapped" {
  name_prefix        = "shop-"
  internal           = false
  load_balancer_type = "network"
  subnet_mapping {
    subnet_id = aws_subnet.base.id
  }
}

resource "aws_alb" "internal" {
  name               = "alb-internal"
  internal           = true
  load_balancer_type = "application"
  security_groups    = [aws_security_group.base.id]
  subnets            = local.subnets
}

resource "aws_alb" "mapped" {
  name_prefix        = "shop-"
  internal           = false
  load_balancer_type = "network"
  subnet_mapping {
    subnet_id = aws_subnet.base.id
  }
}

resource "aws_lb_target_group" "named" {
  name             = "named"
  ip_address_type  = "ipv4"
  port             = 80
  protocol         = "HTTP"
  protocol_version = "HTTP2"
  target_type      = "ip"
  vpc_id           = aws_vpc.base.id
}

resource "aws_lb_target_group" "prefixed" {
  name_prefix = "shop-"
  target_type = "lambda"
}

resource "aws_alb_target_group" "named" {
  name             = "alb-named"
  ip_address_type  = "ipv4"
  port             = 80
  protocol         = "HTTP"
  protocol_version = "HTTP2"
  target_type      = "ip"
  vpc_id           = aws_vpc.base.id
}

resource "aws_alb_target_group" "prefixed" {
  name_prefix = "shop-"
  target_type = "lambda"
}

resource "aws_lb_target_group_attachment" "zone" {
  target_group_arn  = aws_lb_target_group.base.arn
  target_id         = "10.9.0.1"
  port              = 8080
  availability_zone = "all"
}

resource "aws_alb_target_group_attachment" "zone" {
  target_group_arn  = aws_lb_target_group.base.arn
  target_id         = "10.9.0.2"
  port              = 8080
  availability_zone = "all"
}

resource "aws_lb_target_group_attachment" "zone_without_port" {
  target_group_arn  = aws_lb_target_group.base.arn
  target_id         = "10.9.0.3"
  availability_zone = "all"
}

resource "aws_lb_listener" "login" {
  load_balancer_arn = aws_lb.base.arn
  port              = 8001
  default_action {
    type = "authenticate-oidc"
    authenticate_oidc {
      authorization_endpoint = "https://base.example/authorize"
      token_endpoint         = "https://base.example/token"
      user_info_endpoint     = "https://base.example/user"
      issuer                 = "https://base.example"
      client_id              = "shop"
      client_secret          = "not-a-real-secret"
    }
  }
}

resource "aws_lb_listener_rule" "login" {
  listener_arn = aws_lb_listener.base.arn
  priority     = 1
  action {
    type = "authenticate-oidc"
    authenticate_oidc {
      authorization_endpoint = "https://base.example/authorize"
      token_endpoint         = "https://base.example/token"
      user_info_endpoint     = "https://base.example/user"
      issuer                 = "https://base.example"
      client_id              = "shop"
      client_secret          = "not-a-real-secret"
    }
  }
  condition {
    path_pattern {
      values = ["/shop"]
    }
  }
}

resource "aws_alb_listener" "login" {
  load_balancer_arn = aws_lb.base.arn
  port              = 8002
  default_action {
    type = "authenticate-oidc"
    authenticate_oidc {
      authorization_endpoint = "https://base.example/authorize"
      token_endpoint         = "https://base.example/token"
      user_info_endpoint     = "https://base.example/user"
      issuer                 = "https://base.example"
      client_id              = "shop"
      client_secret          = "not-a-real-secret"
    }
  }
}

resource "aws_alb_listener_rule" "login" {
  listener_arn = aws_lb_listener.base.arn
  priority     = 2
  action {
    type = "authenticate-oidc"
    authenticate_oidc {
      authorization_endpoint = "https://base.example/authorize"
      token_endpoint         = "https://base.example/token"
      user_info_endpoint     = "https://base.example/user"
      issuer                 = "https://base.example"
      client_id              = "shop"
      client_secret          = "not-a-real-secret"
    }
  }
  condition {
    path_pattern {
      values = ["/shop"]
    }
  }
}

resource "aws_route53_delegation_set" "named" {
  reference_name = "shop"
}

resource "aws_route53_delegation_set" "plain" {}

resource "aws_route53_zone" "delegated" {
  name              = "delegated.example"
  delegation_set_id = aws_route53_delegation_set.plain.id
}

resource "aws_route53_zone" "final_dot" {
  name = "dot.example."
}

resource "aws_route53_health_check" "named" {
  type             = "HTTP"
  fqdn             = "base.example"
  port             = 80
  reference_name   = "shop"
  measure_latency  = true
  request_interval = 10
  triggers         = { version = "1" }
}

resource "aws_route53_health_check" "routing_control" {
  type                = "RECOVERY_CONTROL"
  measure_latency     = false
  routing_control_arn = "arn:aws:route53-recovery-control::123456789012:controlpanel/shop/routingcontrol/shop"
}

resource "aws_service_discovery_http_namespace" "described" {
  name        = "described"
  description = "shop"
}

resource "aws_service_discovery_private_dns_namespace" "services" {
  name = "inner.example"
  vpc  = aws_vpc.base.id
}

resource "aws_service_discovery_public_dns_namespace" "services" {
  name = "outer.example"
}

resource "aws_service_discovery_service" "http" {
  name         = "http"
  namespace_id = aws_service_discovery_http_namespace.described.id
  type         = "HTTP"
}

resource "aws_service_discovery_service" "custom_check" {
  name = "custom-check"
  dns_config {
    namespace_id   = aws_service_discovery_private_dns_namespace.services.id
    routing_policy = "WEIGHTED"
    dns_records {
      type = "A"
      ttl  = 60
    }
  }
  health_check_custom_config {
    failure_threshold = 1
  }
}

resource "aws_service_discovery_service" "check" {
  name         = "check"
  namespace_id = aws_service_discovery_public_dns_namespace.services.id
  health_check_config {
    type          = "HTTP"
    resource_path = "/"
  }
}

resource "aws_cloudfront_distribution" "staging" {
  enabled = true
  staging = true
  origin {
    origin_id   = "shop"
    domain_name = "base.s3.amazonaws.com"
  }
  default_cache_behavior {
    target_origin_id       = "shop"
    allowed_methods        = ["GET", "HEAD"]
    cached_methods         = ["GET", "HEAD"]
    viewer_protocol_policy = "allow-all"
    cache_policy_id        = "shop"
  }
  restrictions {
    geo_restriction {
      restriction_type = "none"
    }
  }
  viewer_certificate {
    cloudfront_default_certificate = true
  }
}

resource "aws_wafv2_ip_set" "named" {
  name               = "named"
  scope              = "REGIONAL"
  ip_address_version = "IPV4"
}

resource "aws_wafv2_regex_pattern_set" "named" {
  name  = "named"
  scope = "REGIONAL"
}

resource "aws_wafv2_rule_group" "named" {
  name     = "named"
  scope    = "REGIONAL"
  capacity = 1
  visibility_config {
    cloudwatch_metrics_enabled = false
    metric_name                = "shop"
    sampled_requests_enabled   = false
  }
}

resource "aws_wafv2_web_acl" "named" {
  name  = "named"
  scope = "REGIONAL"
  default_action {
    allow {}
  }
  visibility_config {
    cloudwatch_metrics_enabled = false
    metric_name                = "shop"
    sampled_requests_enabled   = false
  }
}

resource "aws_wafv2_ip_set" "prefixed" {
  name_prefix        = "shop-"
  scope              = "REGIONAL"
  ip_address_version = "IPV4"
}

resource "aws_wafv2_regex_pattern_set" "prefixed" {
  name_prefix = "shop-"
  scope       = "REGIONAL"
}

resource "aws_wafv2_rule_group" "prefixed" {
  name_prefix = "shop-"
  scope       = "REGIONAL"
  capacity    = 1
  visibility_config {
    cloudwatch_metrics_enabled = false
    metric_name                = "shop"
    sampled_requests_enabled   = false
  }
}

resource "aws_wafv2_web_acl" "prefixed" {
  name_prefix = "shop-"
  scope       = "REGIONAL"
  default_action {
    allow {}
  }
  visibility_config {
    cloudwatch_metrics_enabled = false
    metric_name                = "shop"
    sampled_requests_enabled   = false
  }
}
