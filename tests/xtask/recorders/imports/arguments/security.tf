# Permissions, keys, certificates and secrets.

locals {
  secret = "not-a-real-secret"
}

resource "aws_ssm_parameter" "value" {
  name      = "value"
  type      = "SecureString"
  data_type = "text"
  tier      = "Advanced"
  key_id    = aws_kms_key.base.arn
  value     = "not-a-real-secret"
}

resource "aws_ssm_parameter" "write_only" {
  name             = "write-only"
  type             = "SecureString"
  value_wo         = local.secret
  value_wo_version = 1
}

resource "aws_ssm_parameter" "insecure" {
  name           = "insecure"
  type           = "String"
  tier           = "Standard"
  insecure_value = "shop"
}

resource "aws_secretsmanager_secret" "named" {
  name = "named"
}

resource "aws_secretsmanager_secret" "prefixed" {
  name_prefix = "shop-"
}

resource "aws_secretsmanager_secret" "by_name" {
  name = "by-name"
}

resource "aws_secretsmanager_secret_version" "binary" {
  secret_id     = aws_secretsmanager_secret.named.id
  secret_binary = "c2hvcA=="
}

resource "aws_secretsmanager_secret_version" "write_only" {
  secret_id                = aws_secretsmanager_secret.prefixed.id
  secret_string_wo         = local.secret
  secret_string_wo_version = 1
}

resource "aws_secretsmanager_secret_version" "by_name" {
  secret_id     = aws_secretsmanager_secret.by_name.name
  secret_string = "not-a-real-secret"
}

resource "aws_kms_key" "signing" {
  customer_master_key_spec = "RSA_2048"
  key_usage                = "SIGN_VERIFY"
  multi_region             = true
}

resource "aws_kms_key" "one_region" {
  multi_region = false
}

resource "aws_kms_external_key" "specified" {
  key_spec     = "SYMMETRIC_DEFAULT"
  key_usage    = "ENCRYPT_DECRYPT"
  multi_region = true
}

resource "aws_kms_external_key" "one_region" {
  multi_region = false
}

resource "aws_kms_key_policy" "key_arn" {
  key_id = aws_kms_key.one_region.arn
  policy = local.resource_policy
}

resource "aws_kms_alias" "named" {
  name          = "alias/named"
  target_key_id = aws_kms_key.base.key_id
}

resource "aws_kms_alias" "prefixed" {
  name_prefix   = "alias/shop-"
  target_key_id = aws_kms_key.base.arn
}

resource "aws_kms_grant" "retired" {
  name                  = "retired"
  key_id                = aws_kms_key.base.key_id
  grantee_principal     = aws_iam_role.base.arn
  retiring_principal    = aws_iam_role.base.arn
  operations            = ["Decrypt"]
  retire_on_delete      = true
  grant_creation_tokens = ["shop"]
  constraints {
    encryption_context_equals = { team = "shop" }
  }
}

resource "aws_kms_grant" "key_arn" {
  key_id            = aws_kms_key.base.arn
  grantee_principal = aws_iam_role.base.arn
  operations        = ["Encrypt"]
  retire_on_delete  = false
}

resource "aws_acmpca_certificate_authority" "root" {
  type                          = "ROOT"
  key_storage_security_standard = "FIPS_140_2_LEVEL_3_OR_HIGHER"
  certificate_authority_configuration {
    key_algorithm     = "RSA_2048"
    signing_algorithm = "SHA256WITHRSA"
    subject {
      common_name                  = "base.example"
      country                      = "IE"
      distinguished_name_qualifier = "shop"
      generation_qualifier         = "II"
      given_name                   = "shop"
      initials                     = "S"
      locality                     = "shop"
      organization                 = "shop"
      organizational_unit          = "shop"
      pseudonym                    = "shop"
      state                        = "shop"
      surname                      = "shop"
      title                        = "shop"
    }
  }
}

resource "aws_acm_certificate" "validated" {
  domain_name               = "base.example"
  subject_alternative_names = ["www.base.example"]
  key_algorithm             = "RSA_2048"
  validation_method         = "DNS"
  validation_option {
    domain_name       = "www.base.example"
    validation_domain = "base.example"
  }
}

resource "aws_acm_certificate" "private" {
  domain_name               = "private.example"
  certificate_authority_arn = aws_acmpca_certificate_authority.root.arn
}

resource "aws_acm_certificate" "uploaded" {
  certificate_body  = file("../certificate.pem")
  certificate_chain = file("../certificate.pem")
  private_key       = file("../key.pem")
}

resource "aws_iam_server_certificate" "named" {
  name             = "named"
  path             = "/shop/"
  certificate_body = file("../certificate.pem")
  private_key      = file("../key.pem")
}

resource "aws_iam_server_certificate" "chain" {
  name              = "chain"
  certificate_body  = file("../certificate.pem")
  certificate_chain = file("../certificate.pem")
  private_key       = file("../key.pem")
}

resource "aws_iam_server_certificate" "prefixed" {
  name_prefix      = "shop-"
  certificate_body = file("../certificate.pem")
  private_key      = file("../key.pem")
}

resource "aws_iam_role" "prefixed" {
  name_prefix        = "shop-"
  assume_role_policy = local.trust
}

resource "aws_iam_policy" "named" {
  name        = "named"
  path        = "/shop/"
  description = "shop"
  policy      = local.policy
}

resource "aws_iam_policy" "prefixed" {
  name_prefix = "shop-"
  policy      = local.policy
}

resource "aws_iam_instance_profile" "named" {
  name = "named"
  path = "/shop/"
}

resource "aws_iam_instance_profile" "prefixed" {
  name_prefix = "shop-"
}

resource "aws_iam_role_policy" "prefixed" {
  name_prefix = "shop-"
  role        = aws_iam_role.base.name
  policy      = local.policy
}

resource "aws_iam_user_policy" "prefixed" {
  name_prefix = "shop-"
  user        = aws_iam_user.base.name
  policy      = local.policy
}

resource "aws_iam_group_policy" "prefixed" {
  name_prefix = "shop-"
  group       = aws_iam_group.base.name
  policy      = local.policy
}

resource "aws_iam_service_linked_role" "suffix" {
  aws_service_name = "autoscaling.amazonaws.com"
  custom_suffix    = "shop"
}

resource "aws_organizations_policy" "tags" {
  name       = "tags"
  type       = "TAG_POLICY"
  content    = jsonencode({ tags = {} })
  depends_on = [aws_organizations_organization.base]
}

resource "aws_cognito_user_pool" "aliases" {
  name             = "aliases"
  alias_attributes = ["email"]
  username_configuration {
    case_sensitive = true
  }
}

resource "aws_cognito_user_pool" "usernames" {
  name                = "usernames"
  username_attributes = ["email"]
  username_configuration {
    case_sensitive = false
  }
}

resource "aws_cognito_user_pool_client" "secret" {
  name            = "secret"
  user_pool_id    = aws_cognito_user_pool.base.id
  generate_secret = true
}

resource "aws_cognito_user_pool_client" "no_secret" {
  name            = "no-secret"
  user_pool_id    = aws_cognito_user_pool.base.id
  generate_secret = false
}

resource "aws_cognito_identity_pool" "developer" {
  identity_pool_name        = "developer"
  developer_provider_name   = "base.example"
  supported_login_providers = { "base.example" = "shop" }
}

resource "aws_cognito_user_pool_domain" "certificate" {
  domain          = "login.base.example"
  user_pool_id    = aws_cognito_user_pool.base.id
  certificate_arn = "arn:aws:acm:us-east-1:123456789012:certificate/shop"
}

resource "aws_cloudwatch_event_connection" "key" {
  name               = "key"
  authorization_type = "API_KEY"
  auth_parameters {
    api_key {
      key   = "shop"
      value = "not-a-real-secret"
    }
    invocation_http_parameters {
      body {
        key             = "shop"
        value           = "not-a-real-secret"
        is_value_secret = true
      }
      header {
        key             = "shop"
        value           = "not-a-real-secret"
        is_value_secret = true
      }
      query_string {
        key             = "shop"
        value           = "not-a-real-secret"
        is_value_secret = true
      }
    }
  }
}

resource "aws_cloudwatch_event_connection" "password" {
  name               = "password"
  authorization_type = "BASIC"
  auth_parameters {
    basic {
      username = "shop"
      password = "not-a-real-secret"
    }
  }
}

resource "aws_cloudwatch_event_connection" "oauth" {
  name               = "oauth"
  authorization_type = "OAUTH_CLIENT_CREDENTIALS"
  auth_parameters {
    oauth {
      authorization_endpoint = "https://base.example"
      http_method            = "POST"
      client_parameters {
        client_id     = "shop"
        client_secret = "not-a-real-secret"
      }
      oauth_http_parameters {
        header {
          key             = "shop"
          value           = "not-a-real-secret"
          is_value_secret = true
        }
      }
    }
  }
}
