# Both stacks have these resources. No id shows that they are for one object.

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

resource "aws_cloudformation_stack" "slot" {
  name          = "slot"
  template_body = jsonencode({ Resources = { Topic = { Type = "AWS::SNS::Topic" } } })
}

resource "aws_flow_log" "slot" {
  vpc_id               = aws_vpc.base.id
  traffic_type         = "ALL"
  log_destination_type = "s3"
  log_destination      = aws_s3_bucket.base.arn
}

# The range of the second stack contains that of the first.
resource "aws_subnet" "slot" {
  vpc_id     = aws_vpc.base.id
  cidr_block = "10.0.4.0/${25 - local.n}"
}

resource "aws_vpc_endpoint" "private_DNS" {
  vpc_id              = aws_vpc.base.id
  service_name        = "com.amazonaws.eu-west-1.sqs"
  vpc_endpoint_type   = "Interface"
  private_dns_enabled = true
}
