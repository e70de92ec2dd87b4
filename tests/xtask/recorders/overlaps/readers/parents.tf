resource "aws_lambda_alias" "aws_lambda_alias" {
  name             = "live"
  function_name    = aws_lambda_function.base.function_name
  function_version = "$LATEST"
}

resource "aws_lambda_function_url" "aws_lambda_function_url" {
  function_name      = aws_lambda_function.base.function_name
  authorization_type = "NONE"
}

resource "aws_cognito_user_group" "aws_cognito_user_group" {
  name         = "admins"
  user_pool_id = aws_cognito_user_pool.base.id
}

resource "aws_iam_account_alias" "aws_iam_account_alias" {
  account_alias = "shop"
}

resource "aws_identitystore_group" "aws_identitystore_group" {
  identity_store_id = "d-1234567890"
  display_name      = "admins"
}

resource "aws_opensearchserverless_security_policy" "aws_opensearchserverless_security_policy" {
  name   = "logs"
  type   = "encryption"
  policy = jsonencode({ Rules = [{ Resource = ["collection/logs"], ResourceType = "collection" }], AWSOwnedKey = true })
}

resource "aws_route" "aws_route" {
  route_table_id         = aws_vpc.base.main_route_table_id
  destination_cidr_block = "0.0.0.0/0"
  gateway_id             = aws_internet_gateway.base.id
}

resource "aws_s3_bucket_policy" "aws_s3_bucket_policy" {
  bucket = aws_s3_bucket.base.id
  policy = local.resource_policy
}

resource "aws_s3_bucket_replication_configuration" "aws_s3_bucket_replication_configuration" {
  bucket = aws_s3_bucket_versioning.base.id
  role   = aws_iam_role.base.arn
  rule {
    status = "Enabled"
    destination {
      bucket = aws_s3_bucket.base.arn
    }
  }
}

resource "aws_vpclattice_auth_policy" "aws_vpclattice_auth_policy" {
  resource_identifier = aws_vpclattice_service_network.base.arn
  policy              = local.resource_policy
}

resource "aws_vpclattice_resource_policy" "aws_vpclattice_resource_policy" {
  resource_arn = aws_vpclattice_service_network.base.arn
  policy       = local.resource_policy
}

resource "aws_iam_instance_profile" "aws_iam_instance_profile" {
  name = "web"
}

resource "aws_s3_object" "aws_s3_object" {
  bucket  = aws_s3_bucket.base.id
  key     = "settings.json"
  content = "{}"
}

resource "aws_secretsmanager_secret_version" "aws_secretsmanager_secret_version" {
  secret_id      = aws_secretsmanager_secret_version.base.secret_id
  secret_string  = "two"
  version_stages = ["blue"]
}
