provider "aws" {
  region = "eu-west-1"
}

resource "aws_iam_user" "deploy" {
  name = "shop-release"
}

resource "aws_sns_topic" "west" {
  name   = "orders"
  region = "us-west-1"
}

resource "aws_vpc" "main" {
  cidr_block = "10.0.0.0/16"
}

resource "aws_subnet" "db" {
  vpc_id     = aws_vpc.main.id
  cidr_block = "10.0.1.0/24"
  tags       = { Tier = "data-1" }
}
