# Both stacks have these resources. AWS returns an existing object, or takes the default VPC.

resource "aws_customer_gateway" "slot" {
  bgp_asn    = 65000
  ip_address = "203.0.113.1"
  type       = "ipsec.1"
}

resource "aws_security_group" "groups_of_the_default_VPC" {
  name = "slot"
}

resource "aws_sns_topic_subscription" "slot" {
  topic_arn = aws_sns_topic.base.arn
  protocol  = "sqs"
  endpoint  = aws_sqs_queue.base.arn
}

resource "aws_vpc_peering_connection" "slot" {
  vpc_id      = aws_vpc.base.id
  peer_vpc_id = aws_vpc.other.id
}
