terraform {
  backend "s3" {
    bucket = "acme-states"
    key    = "dns.tfstate"
    region = "eu-west-1"
  }
}

provider "aws" {
  region = "eu-west-1"
}

module "zones" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-route53.git//modules/zones?ref=v5.0.0"

  zones = { shop = { domain_name = "shop.example.com" } }
}

module "old_zones" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-route53.git//modules/zones?ref=v5.0.0"

  zones = { store = { domain_name = "store.example.com" } }
}

module "certificate" {
  source = "git::https://github.com/terraform-aws-modules/terraform-aws-acm.git?ref=v6.3.0"

  domain_name               = "shop.example.com"
  subject_alternative_names = ["www.shop.example.com"]
  validation_method         = "DNS"
  validate_certificate      = false
}

output "zone_id" {
  value = module.zones.route53_zone_zone_id["shop"]
}

output "old_zone_id" {
  value = module.old_zones.route53_zone_zone_id["store"]
}

output "certificate_arn" {
  value = module.certificate.acm_certificate_arn
}
