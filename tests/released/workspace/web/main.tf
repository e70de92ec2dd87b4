terraform {
  backend "s3" {
    bucket = "states"
    key    = "web"
    region = "eu-west-1"
  }
}

data "aws_iam_role" "deploy" {}
