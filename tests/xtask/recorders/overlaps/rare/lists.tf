# Stack a owns these lists. Resources with a label `for_…` only support the others.

resource "aws_autoscaling_group" "load_balancers" {
  name                = "load-balancers"
  min_size            = 0
  max_size            = 1
  vpc_zone_identifier = [aws_subnet.base.id]
  launch_template {
    id = aws_launch_template.base.id
  }
  load_balancers = []
}

resource "aws_vpc" "for_default" {
  cidr_block = "10.2.0.0/16"
}

resource "aws_vpc" "for_egress" {
  cidr_block = "10.3.0.0/16"
}

resource "aws_default_network_acl" "ingress_ACL_rules" {
  default_network_acl_id = aws_vpc.for_default.default_network_acl_id
  ingress {
    rule_no    = 1
    action     = "allow"
    protocol   = "-1"
    from_port  = 0
    to_port    = 0
    cidr_block = "10.0.0.0/8"
  }
}

resource "aws_default_network_acl" "egress_ACL_rules" {
  default_network_acl_id = aws_vpc.for_egress.default_network_acl_id
  egress {
    rule_no    = 1
    action     = "allow"
    protocol   = "-1"
    from_port  = 0
    to_port    = 0
    cidr_block = "10.0.0.0/8"
  }
}

resource "aws_default_security_group" "egress_rules" {
  vpc_id = aws_vpc.for_default.id
  egress {
    protocol    = "tcp"
    from_port   = 443
    to_port     = 443
    cidr_blocks = ["10.0.0.0/8"]
  }
}

resource "aws_ec2_transit_gateway_vpc_attachment" "EC2_tags__attachment" {
  transit_gateway_id = aws_ec2_transit_gateway.other.id
  vpc_id             = aws_vpc.base.id
  subnet_ids         = [aws_subnet.base.id]
}

resource "aws_vpn_connection" "EC2_tags__connection" {
  customer_gateway_id = aws_customer_gateway.base.id
  vpn_gateway_id      = aws_vpn_gateway.base.id
  type                = "ipsec.1"
}

resource "aws_ecs_cluster" "ECS_tags__cluster" {
  name = "list"
}

resource "aws_ecs_service" "ECS_tags__service" {
  name            = "list"
  cluster         = aws_ecs_cluster.ECS_tags__cluster.arn
  task_definition = aws_ecs_task_definition.base.arn
  network_configuration {
    subnets         = [aws_subnet.base.id]
    security_groups = [aws_security_group.base.id]
  }
}

resource "aws_instance" "interface_groups" {
  ami                    = "ami-12c6146b"
  instance_type          = "t3.micro"
  subnet_id              = aws_subnet.base.id
  vpc_security_group_ids = [aws_security_group.base.id]
}

resource "aws_instance" "volumes" {
  ami           = "ami-12c6146b"
  instance_type = "t3.micro"
  subnet_id     = aws_subnet.base.id
  ebs_block_device {
    device_name = "/dev/sdg"
    volume_size = 1
  }
}

resource "aws_organizations_account" "organization_tags__account" {
  name       = "list"
  email      = "list@shop.example"
  depends_on = [aws_organizations_organization.trusted_services]
}

resource "aws_organizations_organizational_unit" "organization_tags__unit" {
  name      = "list"
  parent_id = aws_organizations_organization.trusted_services.roots[0].id
}

resource "aws_rds_cluster" "cluster_roles" {
  cluster_identifier  = "list"
  engine              = "aurora-postgresql"
  master_username     = "shop"
  master_password     = "not-a-real-password"
  skip_final_snapshot = true
  timeouts {
    create = "3m"
    delete = "1m"
  }
  iam_roles = []
  lifecycle {
    ignore_changes = [scaling_configuration]
  }
}

resource "aws_secretsmanager_secret" "secret_tags" {
  name = "list"
}

resource "aws_security_group" "for_ingress_ids" {
  vpc_id = aws_vpc.base.id
}

resource "aws_security_group" "for_egress_ids" {
  vpc_id = aws_vpc.base.id
}

resource "aws_vpc_security_group_rules_exclusive" "ingress_rule_ids" {
  security_group_id = aws_security_group.for_ingress_ids.id
  ingress_rule_ids  = []
  egress_rule_ids   = []
}

resource "aws_vpc_security_group_rules_exclusive" "egress_rule_ids" {
  security_group_id = aws_security_group.for_egress_ids.id
  ingress_rule_ids  = []
  egress_rule_ids   = []
}

resource "aws_vpc_endpoint" "endpoint_security_groups" {
  vpc_id             = aws_vpc.base.id
  service_name       = "com.amazonaws.eu-west-1.ec2"
  vpc_endpoint_type  = "Interface"
  security_group_ids = [aws_security_group.base.id]
}

resource "aws_wafv2_web_acl" "web_ACL_rules__rule" {
  name  = "rule"
  scope = "REGIONAL"
  default_action {
    allow {}
  }
  rule {
    name     = "own"
    priority = 1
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
  }
  visibility_config {
    cloudwatch_metrics_enabled = false
    metric_name                = "m"
    sampled_requests_enabled   = false
  }
}

resource "aws_wafv2_web_acl" "web_ACL_rules__group" {
  name  = "group"
  scope = "REGIONAL"
  default_action {
    allow {}
  }
  rule {
    name     = "own"
    priority = 1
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
  }
  visibility_config {
    cloudwatch_metrics_enabled = false
    metric_name                = "m"
    sampled_requests_enabled   = false
  }
}
