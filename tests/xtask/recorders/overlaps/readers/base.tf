resource "aws_iam_role" "base" {
  name               = "base"
  assume_role_policy = local.trust
}

resource "aws_lambda_function" "base" {
  function_name = "base"
  role          = aws_iam_role.base.arn
  package_type  = "Image"
  image_uri     = "123456789012.dkr.ecr.eu-west-1.amazonaws.com/app:1"
}

resource "aws_route53_zone" "base" {
  name = "shop.example"
}

resource "aws_s3_bucket" "base" {
  bucket = "readers-base"
}

resource "aws_s3_bucket_versioning" "base" {
  bucket = aws_s3_bucket.base.id
  versioning_configuration {
    status = "Enabled"
  }
}

resource "aws_cognito_user_pool" "base" {
  name = "base"
}

resource "aws_vpc" "base" {
  cidr_block = "10.0.0.0/16"
}

resource "aws_internet_gateway" "base" {
  vpc_id = aws_vpc.base.id
}

resource "aws_vpclattice_service_network" "base" {
  name = "base"
}

resource "aws_secretsmanager_secret" "base" {
  name = "base"
}

resource "aws_secretsmanager_secret_version" "base" {
  secret_id     = aws_secretsmanager_secret.base.id
  secret_string = "one"
}
