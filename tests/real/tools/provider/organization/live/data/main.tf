terraform {
  backend "s3" {
    bucket = "acme-states"
    key    = "data.tfstate"
    region = "eu-west-1"
  }
}

provider "aws" {
  region = "eu-west-1"
}

data "terraform_remote_state" "security" {
  backend = "s3"
  config  = { bucket = "acme-states", key = "security.tfstate", region = "eu-west-1" }
}

data "aws_caller_identity" "current" {}

locals {
  role_prefix = "arn:aws:iam::${data.aws_caller_identity.current.account_id}:role"
}

module "uploads" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-s3-bucket.git?ref=v5.15.4"

  bucket     = "acme-uploads"
  versioning = { enabled = true }
  server_side_encryption_configuration = {
    rule = {
      apply_server_side_encryption_by_default = {
        sse_algorithm     = "aws:kms"
        kms_master_key_id = data.terraform_remote_state.security.outputs.key_arns["data"]
      }
    }
  }

  attach_policy = true
  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [
      {
        Sid       = "Deploy"
        Effect    = "Allow"
        Principal = { AWS = "${local.role_prefix}/deploy" }
        Action    = "s3:PutObject"
        Resource  = "arn:aws:s3:::acme-uploads/*"
      },
      {
        Sid       = "NoContractors"
        Effect    = "Deny"
        Principal = "*"
        Action    = "s3:GetObject"
        Resource  = "arn:aws:s3:::acme-uploads/*"
        Condition = { ArnEquals = { "aws:PrincipalArn" = "${local.role_prefix}/contractor" } }
      },
    ]
  })
}

module "reports" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-s3-bucket.git?ref=v5.15.4"

  bucket = "acme-reports"
}

module "access_logs" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-s3-bucket.git?ref=v5.15.4"

  bucket = "acme-access-logs"

  attach_lb_log_delivery_policy = true
}

module "scratch" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-s3-bucket.git?ref=v5.15.4"

  bucket = "acme-scratch"
}

module "orders" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-dynamodb-table.git?ref=v5.5.0"

  name       = "orders"
  hash_key   = "order"
  attributes = [{ name = "order", type = "S" }]

  stream_enabled   = true
  stream_view_type = "NEW_IMAGE"
}

module "sessions" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-dynamodb-table.git?ref=v5.5.0"

  name       = "sessions"
  hash_key   = "session"
  attributes = [{ name = "session", type = "S" }]
}

module "jobs" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-sqs.git?ref=v5.2.1"

  name = "jobs"
}

module "events" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-sns.git?ref=v7.1.0"

  name = "events"

  create_topic_policy = false
}

output "access_logs_bucket" {
  value = module.access_logs.s3_bucket_id
}

output "jobs" {
  value = { arn = module.jobs.queue_arn, url = module.jobs.queue_url }
}

output "scratch_bucket" {
  value = module.scratch.s3_bucket_id
}
