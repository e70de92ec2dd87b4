# Stack b adds a child to each list of stack a.

resource "aws_security_group_rule" "ingress_rules__old" {
  security_group_id = aws_security_group.ingress_rules__old.id
  type              = "ingress"
  protocol          = "tcp"
  from_port         = 443
  to_port           = 443
  cidr_blocks       = ["192.0.2.0/24"]
}

resource "aws_vpc_security_group_ingress_rule" "ingress_rules__new" {
  security_group_id = aws_security_group.ingress_rules__new.id
  ip_protocol       = "tcp"
  from_port         = 443
  to_port           = 443
  cidr_ipv4         = "192.0.2.0/24"
}

resource "aws_network_acl_rule" "ingress_ACL_rules" {
  network_acl_id = aws_network_acl.ingress_ACL_rules.id
  egress         = false
  rule_number    = 2
  protocol       = "-1"
  rule_action    = "allow"
  cidr_block     = "192.0.2.0/24"
}

resource "aws_vpc_security_group_ingress_rule" "ingress_rule_ids" {
  security_group_id = aws_vpc_security_group_rules_exclusive.ingress_rule_ids.security_group_id
  ip_protocol       = "tcp"
  from_port         = 443
  to_port           = 443
  cidr_ipv4         = "192.0.2.0/24"
}

resource "aws_security_group_rule" "egress_rules__old" {
  security_group_id = aws_security_group.egress_rules__old.id
  type              = "egress"
  protocol          = "tcp"
  from_port         = 443
  to_port           = 443
  cidr_blocks       = ["192.0.2.0/24"]
}

resource "aws_vpc_security_group_egress_rule" "egress_rules__new" {
  security_group_id = aws_security_group.egress_rules__new.id
  ip_protocol       = "tcp"
  from_port         = 443
  to_port           = 443
  cidr_ipv4         = "192.0.2.0/24"
}

resource "aws_network_acl_rule" "egress_ACL_rules" {
  network_acl_id = aws_network_acl.egress_ACL_rules.id
  egress         = true
  rule_number    = 2
  protocol       = "-1"
  rule_action    = "allow"
  cidr_block     = "192.0.2.0/24"
}

resource "aws_vpc_security_group_egress_rule" "egress_rule_ids" {
  security_group_id = aws_vpc_security_group_rules_exclusive.egress_rule_ids.security_group_id
  ip_protocol       = "tcp"
  from_port         = 443
  to_port           = 443
  cidr_ipv4         = "192.0.2.0/24"
}

resource "aws_route" "routes" {
  route_table_id         = aws_route_table.routes.id
  destination_cidr_block = "192.0.2.0/24"
  gateway_id             = aws_internet_gateway.base.id
}

resource "aws_route" "routes__default" {
  route_table_id         = aws_default_route_table.routes__default.id
  destination_cidr_block = "192.0.2.0/24"
  gateway_id             = aws_internet_gateway.base.id
}

resource "aws_vpc_security_group_ingress_rule" "ingress_rules__default" {
  security_group_id = aws_default_security_group.ingress_rules__default.id
  ip_protocol       = "tcp"
  from_port         = 22
  to_port           = 22
  cidr_ipv4         = "10.0.0.0/8"
}

resource "aws_network_acl_association" "ACL_subnets" {
  network_acl_id = aws_network_acl.ACL_subnets.id
  subnet_id      = aws_subnet.third.id
}

resource "aws_iam_role_policy" "role_inline_policies" {
  role   = aws_iam_role_policies_exclusive.role_inline_policies.role_name
  name   = "child"
  policy = local.policy
}

resource "aws_iam_role_policy_attachment" "role_attachments" {
  role       = aws_iam_role_policy_attachments_exclusive.role_attachments.role_name
  policy_arn = aws_iam_policy.base.arn
}

resource "aws_iam_role_policy_attachment" "roles_of_a_policy" {
  role       = aws_iam_role.base.name
  policy_arn = aws_iam_policy_attachment.roles_of_a_policy.policy_arn
}

resource "aws_iam_user_policy" "user_inline_policies" {
  user   = aws_iam_user_policies_exclusive.user_inline_policies.user_name
  name   = "child"
  policy = local.policy
}

resource "aws_iam_user_policy_attachment" "user_attachments" {
  user       = aws_iam_user_policy_attachments_exclusive.user_attachments.user_name
  policy_arn = aws_iam_policy.base.arn
}

resource "aws_iam_user_policy_attachment" "users_of_a_policy" {
  user       = aws_iam_user.base.name
  policy_arn = aws_iam_policy_attachment.users_of_a_policy.policy_arn
}

resource "aws_iam_group_policy" "group_inline_policies" {
  group  = aws_iam_group_policies_exclusive.group_inline_policies.group_name
  name   = "child"
  policy = local.policy
}

resource "aws_iam_group_policy_attachment" "group_attachments" {
  group      = aws_iam_group_policy_attachments_exclusive.group_attachments.group_name
  policy_arn = aws_iam_policy.base.arn
}

resource "aws_iam_group_policy_attachment" "groups_of_a_policy" {
  group      = aws_iam_group.base.name
  policy_arn = aws_iam_policy_attachment.groups_of_a_policy.policy_arn
}

resource "aws_iam_role_policy_attachment" "role_attachments__inline" {
  role       = aws_iam_role.role_attachments__inline.name
  policy_arn = aws_iam_policy.base.arn
}

resource "aws_iam_role_policy" "role_inline_policies__inline" {
  role   = aws_iam_role.role_inline_policies__inline.name
  name   = "child"
  policy = local.policy
}

resource "aws_iam_user_group_membership" "group_members" {
  user   = aws_iam_user.other.name
  groups = [aws_iam_group_membership.group_members.group]
}

resource "aws_route53_record" "records" {
  zone_id = aws_route53_records_exclusive.records.zone_id
  name    = "child.list.example"
  type    = "A"
  ttl     = 60
  records = ["192.0.2.2"]
}

resource "aws_autoscaling_attachment" "target_groups" {
  autoscaling_group_name = aws_autoscaling_group.target_groups.name
  lb_target_group_arn    = aws_lb_target_group.base.arn
}

resource "aws_autoscaling_group_tag" "scaling_group_tags" {
  autoscaling_group_name = aws_autoscaling_group.scaling_group_tags.name
  tag {
    key                 = "child"
    value               = "1"
    propagate_at_launch = false
  }
}

resource "aws_vpc_endpoint_route_table_association" "endpoint_route_tables" {
  vpc_endpoint_id = aws_vpc_endpoint.endpoint_route_tables.id
  route_table_id  = aws_route_table.base.id
}

resource "aws_vpc_endpoint_subnet_association" "endpoint_subnets" {
  vpc_endpoint_id = aws_vpc_endpoint.endpoint_subnets.id
  subnet_id       = aws_subnet.other.id
}

resource "aws_ec2_managed_prefix_list_entry" "prefixes" {
  prefix_list_id = aws_ec2_managed_prefix_list.prefixes.id
  cidr           = "192.0.2.0/24"
}

resource "aws_network_interface_sg_attachment" "interface_groups" {
  network_interface_id = aws_network_interface.interface_groups.id
  security_group_id    = aws_security_group.other.id
}

resource "aws_ec2_tag" "EC2_tags__vpc" {
  resource_id = aws_vpc.EC2_tags__vpc.id
  key         = "child"
  value       = "1"
}

resource "aws_ec2_tag" "EC2_tags__subnet" {
  resource_id = aws_subnet.EC2_tags__subnet.id
  key         = "child"
  value       = "1"
}

resource "aws_ec2_tag" "EC2_tags__route_table" {
  resource_id = aws_route_table.EC2_tags__route_table.id
  key         = "child"
  value       = "1"
}

resource "aws_ec2_tag" "EC2_tags__internet_gateway" {
  resource_id = aws_internet_gateway.EC2_tags__internet_gateway.id
  key         = "child"
  value       = "1"
}

resource "aws_ec2_tag" "EC2_tags__ec2_transit_gateway" {
  resource_id = aws_ec2_transit_gateway.EC2_tags__ec2_transit_gateway.id
  key         = "child"
  value       = "1"
}

resource "aws_ec2_tag" "EC2_tags__ec2_transit_gateway_route_table" {
  resource_id = aws_ec2_transit_gateway_route_table.EC2_tags__ec2_transit_gateway_route_table.id
  key         = "child"
  value       = "1"
}

resource "aws_ec2_tag" "EC2_tags__instance" {
  resource_id = aws_instance.EC2_tags__instance.id
  key         = "child"
  value       = "1"
}

resource "aws_dynamodb_tag" "table_tags" {
  resource_arn = aws_dynamodb_table.table_tags.arn
  key          = "child"
  value        = "1"
}
