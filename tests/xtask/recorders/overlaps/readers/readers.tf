data "aws_lambda_function" "aws_lambda_alias" {
  function_name = "base"
  qualifier     = "live"
}

data "aws_lambda_function_url" "aws_lambda_function_url" {
  function_name = "base"
}

data "aws_cognito_user_group" "aws_cognito_user_group" {
  name         = "admins"
  user_pool_id = aws_cognito_user_pool.base.id
}

data "aws_iam_account_alias" "aws_iam_account_alias" {}

data "aws_identitystore_group" "aws_identitystore_group" {
  identity_store_id = "d-1234567890"
  alternate_identifier {
    unique_attribute {
      attribute_path  = "DisplayName"
      attribute_value = "admins"
    }
  }
}

data "aws_opensearchserverless_security_policy" "aws_opensearchserverless_security_policy" {
  name = "logs"
  type = "encryption"
}

data "aws_route" "aws_route" {
  route_table_id         = aws_vpc.base.main_route_table_id
  destination_cidr_block = "0.0.0.0/0"
}

data "aws_s3_bucket_policy" "aws_s3_bucket_policy" {
  bucket = "readers-base"
}

data "aws_s3_bucket_replication_configuration" "aws_s3_bucket_replication_configuration" {
  bucket = "readers-base"
}

data "aws_vpclattice_auth_policy" "aws_vpclattice_auth_policy" {
  resource_identifier = aws_vpclattice_service_network.base.arn
}

data "aws_vpclattice_resource_policy" "aws_vpclattice_resource_policy" {
  resource_arn = aws_vpclattice_service_network.base.arn
}

data "aws_s3_object" "aws_s3_object" {
  bucket = "readers-base"
  key    = "settings.json"
}

data "aws_secretsmanager_secret_version" "aws_secretsmanager_secret_version" {
  secret_id     = "base"
  version_stage = "blue"
}
