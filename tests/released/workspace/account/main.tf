terraform {
  backend "s3" {
    bucket = "states"
    key    = "account"
    region = "eu-west-1"
  }
}

resource "aws_s3_bucket" "uploads" {
  bucket = "example-shop-uploads-eu-west-1"
}

resource "aws_iam_role" "deploy" {
  tags = { "gantrycd:resource-identity-realm" = null }
}
