# The objects that the slots need.

resource "aws_vpc" "base" {
  cidr_block = "10.0.0.0/16"
}

resource "aws_vpc" "other" {
  cidr_block = "10.1.0.0/16"
}

resource "aws_sns_topic" "base" {
  name = "base"
}

resource "aws_sqs_queue" "base" {
  name = "base"
}

resource "aws_s3_bucket" "base" {
  bucket = "base"
}
