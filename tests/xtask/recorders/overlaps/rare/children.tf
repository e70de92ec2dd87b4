# Stack b adds a child to each list of stack a.

resource "aws_autoscaling_attachment" "load_balancers" {
  autoscaling_group_name = aws_autoscaling_group.load_balancers.name
  elb                    = "absent"
}

resource "aws_network_acl_rule" "ingress_ACL_rules" {
  network_acl_id = aws_default_network_acl.ingress_ACL_rules.id
  egress         = false
  rule_number    = 2
  protocol       = "-1"
  rule_action    = "allow"
  cidr_block     = "192.0.2.0/24"
}

resource "aws_network_acl_rule" "egress_ACL_rules" {
  network_acl_id = aws_default_network_acl.egress_ACL_rules.id
  egress         = true
  rule_number    = 2
  protocol       = "-1"
  rule_action    = "allow"
  cidr_block     = "192.0.2.0/24"
}

resource "aws_vpc_security_group_egress_rule" "egress_rules" {
  security_group_id = aws_default_security_group.egress_rules.id
  ip_protocol       = "tcp"
  from_port         = 443
  to_port           = 443
  cidr_ipv4         = "192.0.2.0/24"
}

resource "aws_ec2_tag" "EC2_tags__attachment" {
  resource_id = aws_ec2_transit_gateway_vpc_attachment.EC2_tags__attachment.id
  key         = "child"
  value       = "b"
}

resource "aws_ec2_tag" "EC2_tags__connection" {
  resource_id = aws_vpn_connection.EC2_tags__connection.id
  key         = "child"
  value       = "b"
}

resource "aws_ecs_tag" "ECS_tags__cluster" {
  resource_arn = aws_ecs_cluster.ECS_tags__cluster.arn
  key          = "child"
  value        = "b"
}

resource "aws_ecs_tag" "ECS_tags__service" {
  resource_arn = aws_ecs_service.ECS_tags__service.arn
  key          = "child"
  value        = "b"
}

resource "aws_network_interface_sg_attachment" "interface_groups" {
  network_interface_id = aws_instance.interface_groups.primary_network_interface_id
  security_group_id    = aws_security_group.other.id
}

resource "aws_volume_attachment" "volumes" {
  instance_id = aws_instance.volumes.id
  device_name = "/dev/sdh"
  volume_id   = aws_ebs_volume.third.id
}

resource "aws_organizations_aws_service_access" "trusted_services" {
  service_principal = "config.amazonaws.com"
}

resource "aws_organizations_tag" "organization_tags__account" {
  resource_id = aws_organizations_account.organization_tags__account.id
  key         = "child"
  value       = "b"
}

resource "aws_organizations_tag" "organization_tags__unit" {
  resource_id = aws_organizations_organizational_unit.organization_tags__unit.id
  key         = "child"
  value       = "b"
}

resource "aws_rds_cluster_role_association" "cluster_roles" {
  db_cluster_identifier = aws_rds_cluster.cluster_roles.cluster_identifier
  feature_name          = "s3Import"
  role_arn              = aws_iam_role.base.arn
  timeouts {
    create = "90s"
    delete = "90s"
  }
}

resource "aws_secretsmanager_tag" "secret_tags" {
  secret_id = aws_secretsmanager_secret.secret_tags.arn
  key       = "child"
  value     = "b"
}

resource "aws_security_group_rule" "ingress_rule_ids" {
  security_group_id = aws_security_group.for_ingress_ids.id
  type              = "ingress"
  protocol          = "tcp"
  from_port         = 443
  to_port           = 443
  cidr_blocks       = ["192.0.2.0/24"]
}

resource "aws_security_group_rule" "egress_rule_ids" {
  security_group_id = aws_security_group.for_egress_ids.id
  type              = "egress"
  protocol          = "tcp"
  from_port         = 443
  to_port           = 443
  cidr_blocks       = ["192.0.2.0/24"]
}

resource "aws_vpc_endpoint_security_group_association" "endpoint_security_groups" {
  vpc_endpoint_id   = aws_vpc_endpoint.endpoint_security_groups.id
  security_group_id = aws_security_group.other.id
}

resource "aws_wafv2_web_acl_rule" "web_ACL_rules__rule" {
  web_acl_arn = aws_wafv2_web_acl.web_ACL_rules__rule.arn
  name        = "child"
  priority    = 2
  action {
    block {}
  }
  statement {
    geo_match_statement {
      country_codes = ["AQ"]
    }
  }
  visibility_config {
    cloudwatch_metrics_enabled = false
    metric_name                = "m"
    sampled_requests_enabled   = false
  }
  timeouts {
    create = "90s"
    delete = "90s"
  }
}

resource "aws_wafv2_web_acl_rule_group_association" "web_ACL_rules__group" {
  web_acl_arn = aws_wafv2_web_acl.web_ACL_rules__group.arn
  rule_name   = "child"
  priority    = 2
  managed_rule_group {
    name        = "AWSManagedRulesCommonRuleSet"
    vendor_name = "AWS"
  }
  timeouts {
    create = "90s"
    delete = "90s"
  }
}
