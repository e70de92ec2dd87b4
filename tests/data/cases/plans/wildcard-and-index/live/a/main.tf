provider "aws" {
  region = "eu-west-1"
}

data "aws_subnets" "db" {
  filter {
    name   = "tag:Tier"
    values = ["db-*"]
  }
}

resource "aws_iam_policy" "query" {
  name = "query"
  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect   = "Allow"
      Action   = "dynamodb:Query"
      Resource = "arn:aws:dynamodb:eu-west-1:123456789012:table/shop-orders/index/by-customer"
    }]
  })
}
