provider "aws" {
  region              = "eu-west-1"
  allowed_account_ids = ["123456789012"]
  max_retries         = 2
  s3_use_path_style   = true
}

# `local.n` is the number of the stack, so that two stacks write different settings.
locals {
  policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Sid = "S${local.n}", Effect = "Allow", Action = "s3:GetObject", Resource = "*" }]
  })
  trust = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "sts:AssumeRole", Principal = { Service = "lambda.amazonaws.com" } }]
  })
  resource_policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Sid = "S${local.n}", Effect = "Allow", Principal = { AWS = "arn:aws:iam::123456789012:root" }, Action = "*", Resource = "*" }]
  })
  lifecycle_policy = jsonencode({
    rules = [{ rulePriority = 1, action = { type = "expire" }, selection = { tagStatus = "any", countType = "imageCountMoreThan", countNumber = local.n } }]
  })
}
