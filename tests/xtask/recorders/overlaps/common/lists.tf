# Stack a owns these lists. Resources with a label `for_…` only support the others.

resource "aws_security_group" "ingress_rules__old" {
  vpc_id = aws_vpc.base.id
  ingress {
    protocol    = "tcp"
    from_port   = 443
    to_port     = 443
    cidr_blocks = ["10.0.0.0/8"]
  }
}

resource "aws_security_group" "ingress_rules__new" {
  vpc_id = aws_vpc.base.id
  ingress {
    protocol    = "tcp"
    from_port   = 443
    to_port     = 443
    cidr_blocks = ["10.0.0.0/8"]
  }
}

resource "aws_network_acl" "ingress_ACL_rules" {
  vpc_id = aws_vpc.base.id
  ingress {
    rule_no    = 1
    action     = "allow"
    protocol   = "-1"
    from_port  = 0
    to_port    = 0
    cidr_block = "10.0.0.0/8"
  }
}

resource "aws_vpc_security_group_rules_exclusive" "ingress_rule_ids" {
  security_group_id = aws_security_group.for_ingress_ids.id
  ingress_rule_ids  = []
  egress_rule_ids   = []
}

resource "aws_security_group" "for_ingress_ids" {
  vpc_id = aws_vpc.base.id
}

resource "aws_security_group" "egress_rules__old" {
  vpc_id = aws_vpc.base.id
  egress {
    protocol    = "tcp"
    from_port   = 443
    to_port     = 443
    cidr_blocks = ["10.0.0.0/8"]
  }
}

resource "aws_security_group" "egress_rules__new" {
  vpc_id = aws_vpc.base.id
  egress {
    protocol    = "tcp"
    from_port   = 443
    to_port     = 443
    cidr_blocks = ["10.0.0.0/8"]
  }
}

resource "aws_network_acl" "egress_ACL_rules" {
  vpc_id = aws_vpc.base.id
  egress {
    rule_no    = 1
    action     = "allow"
    protocol   = "-1"
    from_port  = 0
    to_port    = 0
    cidr_block = "10.0.0.0/8"
  }
}

resource "aws_vpc_security_group_rules_exclusive" "egress_rule_ids" {
  security_group_id = aws_security_group.for_egress_ids.id
  ingress_rule_ids  = []
  egress_rule_ids   = []
}

resource "aws_security_group" "for_egress_ids" {
  vpc_id = aws_vpc.base.id
}

resource "aws_route_table" "routes" {
  vpc_id = aws_vpc.base.id
  route {
    cidr_block = "0.0.0.0/0"
    gateway_id = aws_internet_gateway.base.id
  }
}

resource "aws_default_route_table" "routes__default" {
  default_route_table_id = aws_vpc.base.default_route_table_id
  route {
    cidr_block = "0.0.0.0/0"
    gateway_id = aws_internet_gateway.base.id
  }
}

resource "aws_default_security_group" "ingress_rules__default" {
  vpc_id = aws_vpc.other.id
  ingress {
    protocol    = "tcp"
    from_port   = 443
    to_port     = 443
    cidr_blocks = ["10.0.0.0/8"]
  }
}

resource "aws_network_acl" "ACL_subnets" {
  vpc_id     = aws_vpc.base.id
  subnet_ids = [aws_subnet.other.id]
}

resource "aws_iam_role_policies_exclusive" "role_inline_policies" {
  role_name    = aws_iam_role.for_inline.name
  policy_names = []
}

resource "aws_iam_role" "for_inline" {
  name               = "for_inline"
  assume_role_policy = local.trust
}

resource "aws_iam_role_policy_attachments_exclusive" "role_attachments" {
  role_name   = aws_iam_role.for_attachments.name
  policy_arns = []
}

resource "aws_iam_role" "for_attachments" {
  name               = "for_attachments"
  assume_role_policy = local.trust
}

resource "aws_iam_policy_attachment" "roles_of_a_policy" {
  name       = "role"
  policy_arn = aws_iam_policy.for_roles.arn
  roles      = [aws_iam_role.for_policy.name]
}

resource "aws_iam_role" "for_policy" {
  name               = "for_policy"
  assume_role_policy = local.trust
}

resource "aws_iam_policy" "for_roles" {
  name   = "for-roles"
  policy = local.policy
}

resource "aws_iam_user_policies_exclusive" "user_inline_policies" {
  user_name    = aws_iam_user.for_inline.name
  policy_names = []
}

resource "aws_iam_user" "for_inline" {
  name = "for_inline"
}

resource "aws_iam_user_policy_attachments_exclusive" "user_attachments" {
  user_name   = aws_iam_user.for_attachments.name
  policy_arns = []
}

resource "aws_iam_user" "for_attachments" {
  name = "for_attachments"
}

resource "aws_iam_policy_attachment" "users_of_a_policy" {
  name       = "user"
  policy_arn = aws_iam_policy.for_users.arn
  users      = [aws_iam_user.for_policy.name]
}

resource "aws_iam_user" "for_policy" {
  name = "for_policy"
}

resource "aws_iam_policy" "for_users" {
  name   = "for-users"
  policy = local.policy
}

resource "aws_iam_group_policies_exclusive" "group_inline_policies" {
  group_name   = aws_iam_group.for_inline.name
  policy_names = []
}

resource "aws_iam_group" "for_inline" {
  name = "for_inline"
}

resource "aws_iam_group_policy_attachments_exclusive" "group_attachments" {
  group_name  = aws_iam_group.for_attachments.name
  policy_arns = []
}

resource "aws_iam_group" "for_attachments" {
  name = "for_attachments"
}

resource "aws_iam_policy_attachment" "groups_of_a_policy" {
  name       = "group"
  policy_arn = aws_iam_policy.for_groups.arn
  groups     = [aws_iam_group.for_policy.name]
}

resource "aws_iam_group" "for_policy" {
  name = "for_policy"
}

resource "aws_iam_policy" "for_groups" {
  name   = "for-groups"
  policy = local.policy
}

resource "aws_iam_role" "role_attachments__inline" {
  name                = "role-attachments-inline"
  assume_role_policy  = local.trust
  managed_policy_arns = []
}

resource "aws_iam_role" "role_inline_policies__inline" {
  name               = "role-inline-policies-inline"
  assume_role_policy = local.trust
  inline_policy {
    name   = "own"
    policy = local.policy
  }
}

resource "aws_iam_group_membership" "group_members" {
  name  = "list"
  group = aws_iam_group.for_members.name
  users = [aws_iam_user.for_policy.name]
}

resource "aws_iam_group" "for_members" {
  name = "for_members"
}

resource "aws_route53_records_exclusive" "records" {
  zone_id = aws_route53_zone.for_records.zone_id
  resource_record_set {
    name = "own.list.example"
    type = "A"
    ttl  = 60
    resource_records {
      value = "192.0.2.1"
    }
  }
}

resource "aws_route53_zone" "for_records" {
  name = "list.example"
}

resource "aws_autoscaling_group" "target_groups" {
  name                = "target-groups"
  min_size            = 0
  max_size            = 1
  vpc_zone_identifier = [aws_subnet.base.id]
  launch_template {
    id = aws_launch_template.base.id
  }
  target_group_arns = []
}

resource "aws_autoscaling_group" "scaling_group_tags" {
  name                = "scaling-group-tags"
  min_size            = 0
  max_size            = 1
  vpc_zone_identifier = [aws_subnet.base.id]
  launch_template {
    id = aws_launch_template.base.id
  }
  tag {
    key                 = "own"
    value               = "1"
    propagate_at_launch = false
  }
}

resource "aws_vpc_endpoint" "endpoint_route_tables" {
  vpc_id          = aws_vpc.base.id
  service_name    = "com.amazonaws.eu-west-1.dynamodb"
  route_table_ids = [aws_route_table.other.id]
}

resource "aws_vpc_endpoint" "endpoint_subnets" {
  vpc_id            = aws_vpc.base.id
  service_name      = "com.amazonaws.eu-west-1.ec2"
  vpc_endpoint_type = "Interface"
  subnet_ids        = [aws_subnet.base.id]
}

resource "aws_ec2_managed_prefix_list" "prefixes" {
  name           = "list"
  address_family = "IPv4"
  max_entries    = 5
  entry {
    cidr = "10.0.0.0/8"
  }
}

resource "aws_network_interface" "interface_groups" {
  subnet_id       = aws_subnet.base.id
  security_groups = [aws_security_group.base.id]
}

resource "aws_vpc" "EC2_tags__vpc" {
  cidr_block = "10.2.0.0/16"
}

resource "aws_subnet" "EC2_tags__subnet" {
  vpc_id     = aws_vpc.base.id
  cidr_block = "10.0.8.0/24"
}

resource "aws_route_table" "EC2_tags__route_table" {
  vpc_id = aws_vpc.base.id
}

resource "aws_internet_gateway" "EC2_tags__internet_gateway" {}

resource "aws_ec2_transit_gateway" "EC2_tags__ec2_transit_gateway" {}

resource "aws_ec2_transit_gateway_route_table" "EC2_tags__ec2_transit_gateway_route_table" {
  transit_gateway_id = aws_ec2_transit_gateway.base.id
}

resource "aws_instance" "EC2_tags__instance" {
  ami           = "ami-12c6146b"
  instance_type = "t3.micro"
  subnet_id     = aws_subnet.base.id
}

resource "aws_dynamodb_table" "table_tags" {
  name         = "list"
  billing_mode = "PAY_PER_REQUEST"
  hash_key     = "id"
  attribute {
    name = "id"
    type = "S"
  }
}
