resource "aws_route53_record" "CNAME_or_other_records" {
  zone_id = aws_route53_zone.base.zone_id
  name    = "admin.shop.example"
  type    = local.n == 1 ? "A" : "CNAME"
  ttl     = 60
  records = [local.n == 1 ? "192.0.2.7" : "blue.shop.example"]
}

resource "aws_lambda_alias" "slot" {
  name             = "slot"
  function_name    = aws_lambda_function.base.function_name
  function_version = "$LATEST"
}

resource "aws_secretsmanager_secret_version" "slot" {
  secret_id      = aws_secretsmanager_secret_version.base.secret_id
  secret_string  = "value ${local.n}"
  version_stages = ["green"]
}
