terraform {
  backend "s3" {
    bucket = "acme-states"
    key    = "security.tfstate"
    region = "eu-west-1"
  }
}

provider "aws" {
  region = "eu-west-1"
}

module "keys" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-kms.git?ref=v4.2.0"
  for_each = {
    backups = { aliases = ["backups"] }
    data    = { aliases = ["data", "storage"] }
    logs    = { aliases = ["logs"] }
  }

  description         = "Encrypts ${each.key}"
  aliases             = each.value.aliases
  multi_region        = try(each.value.multi_region, false)
  enable_key_rotation = false
}

module "boundary" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-iam.git//modules/iam-policy?ref=v6.5.0"

  name        = "boundary"
  description = "The limit of all applications"
  policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = ["s3:*", "sqs:*", "dynamodb:*"], Resource = "*" }]
  })
}

module "read_metrics" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-iam.git//modules/iam-policy?ref=v6.5.0"

  name = "read-metrics"
  policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = ["cloudwatch:GetMetricData"], Resource = "*" }]
  })
}

module "send_mail" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-iam.git//modules/iam-policy?ref=v6.5.0"

  name = "send-mail"
  policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = ["ses:SendEmail"], Resource = "*" }]
  })
}

module "write_traces" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-iam.git//modules/iam-policy?ref=v6.5.0"

  name = "write-traces"
  policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = ["xray:PutTraceSegments"], Resource = "*" }]
  })
}

module "execution_role" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-iam.git//modules/iam-role?ref=v6.5.0"

  name            = "execution"
  use_name_prefix = false
  trust_policy_permissions = {
    service = {
      actions    = ["sts:AssumeRole"]
      principals = [{ type = "Service", identifiers = ["ecs-tasks.amazonaws.com"] }]
    }
  }
}

module "deploy_role" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-iam.git//modules/iam-role?ref=v6.5.0"

  use_name_prefix = false
  name            = "deploy"
  trust_policy_permissions = {
    service = {
      actions    = ["sts:AssumeRole"]
      principals = [{ type = "Service", identifiers = ["codebuild.amazonaws.com"] }]
    }
  }
}

module "contractor_role" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-iam.git//modules/iam-role?ref=v6.5.0"

  name            = "contractor"
  use_name_prefix = false
  trust_policy_permissions = {
    service = {
      actions    = ["sts:AssumeRole"]
      principals = [{ type = "Service", identifiers = ["ec2.amazonaws.com"] }]
    }
  }
}

module "alerts" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-sns.git?ref=v7.1.0"

  name = "alerts"
}

module "alerts_parameter" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-ssm-parameter.git?ref=v2.1.1"

  name  = "/security/alerts"
  value = module.alerts.topic_arn
}

output "key_arns" {
  value = { for name, key in module.keys : name => key.key_arn }
}

output "boundary_arn" {
  value = module.boundary.arn
}

output "roles" {
  value = { execution = module.execution_role.arn, deploy = module.deploy_role.arn }
}

output "alerts_arn" {
  value = module.alerts.topic_arn
}
