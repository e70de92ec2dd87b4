terraform {
  backend "s3" {
    bucket = "acme-states"
    key    = "network.tfstate"
    region = "eu-west-1"
  }
}

provider "aws" {
  region = "eu-west-1"
}

data "aws_availability_zones" "all" {}

module "vpc" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-vpc.git?ref=v6.6.0"

  name = "main"
  cidr = "10.0.0.0/16"
  azs  = slice(data.aws_availability_zones.all.names, 0, 3)

  public_subnets   = ["10.0.0.0/24", "10.0.1.0/24"]
  private_subnets  = ["10.0.10.0/24", "10.0.11.0/24", "10.0.12.0/24"]
  database_subnets = ["10.0.20.0/24", "10.0.21.0/24"]
  intra_subnets    = ["10.0.30.0/24"]

  public_subnet_tags  = { Tier = "public" }
  private_subnet_tags = { Tier = "private" }

  enable_nat_gateway = true
  single_nat_gateway = true

  manage_default_network_acl    = false
  manage_default_route_table    = false
  manage_default_security_group = false
}

module "web_group" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-security-group.git?ref=v5.3.1"

  name        = "web"
  description = "Tasks of the shop"
  vpc_id      = module.vpc.vpc_id
}

module "worker_group" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-security-group.git?ref=v5.3.1"

  name            = "worker"
  use_name_prefix = false
  vpc_id          = module.vpc.vpc_id
  egress_rules    = ["https-443-tcp"]
}

module "old_database_group" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-security-group.git?ref=v5.3.1"

  name   = "old-database"
  vpc_id = module.vpc.vpc_id
}

module "database_group" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-security-group.git?ref=v5.3.1"

  name   = "database"
  vpc_id = module.vpc.vpc_id
}

module "worker_group_parameter" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-ssm-parameter.git?ref=v2.1.1"

  name  = "/network/worker-group"
  value = module.worker_group.security_group_id
}

output "vpc" {
  value = { id = module.vpc.vpc_id, cidr = module.vpc.vpc_cidr_block }
}

output "public_subnets" {
  value = module.vpc.public_subnets
}

output "private_subnets" {
  value = module.vpc.private_subnets
}

output "admin_ranges" {
  value = module.vpc.intra_subnets_cidr_blocks
}

output "web_group" {
  value = module.web_group.security_group_id
}

output "old_database_group" {
  value = module.old_database_group.security_group_id
}

output "database_group" {
  value = module.database_group.security_group_id
}
