provider "aws" {
  region = "eu-west-1"
}

resource "aws_iam_user_policy" "list" {
  name   = "list"
  user   = "shop-deploy"
  policy = jsonencode({ Version = "2012-10-17", Statement = [{ Effect = "Allow", Action = "sns:ListTopics", Resource = "*" }] })
}

data "aws_sns_topic" "orders" {
  name = "orders"
}

data "aws_subnets" "db" {
  filter {
    name   = "tag:Tier"
    values = ["db-*"]
  }
}
