# The objects that the slots, lists and parents need.

resource "aws_vpc" "base" {
  cidr_block = "10.0.0.0/16"
}

resource "aws_vpc" "other" {
  cidr_block = "10.1.0.0/16"
}

resource "aws_subnet" "base" {
  vpc_id            = aws_vpc.base.id
  cidr_block        = "10.0.0.0/24"
  availability_zone = "eu-west-1a"
}

resource "aws_subnet" "other" {
  vpc_id            = aws_vpc.base.id
  cidr_block        = "10.0.1.0/24"
  availability_zone = "eu-west-1b"
}

resource "aws_subnet" "third" {
  vpc_id     = aws_vpc.other.id
  cidr_block = "10.1.0.0/24"
}

resource "aws_security_group" "base" {
  vpc_id = aws_vpc.base.id
}

resource "aws_security_group" "other" {
  vpc_id = aws_vpc.base.id
}

resource "aws_route_table" "base" {
  vpc_id = aws_vpc.other.id
}

resource "aws_route_table" "other" {
  vpc_id = aws_vpc.other.id
}

resource "aws_instance" "base" {
  ami           = "ami-12c6146b"
  instance_type = "t3.micro"
  subnet_id     = aws_subnet.base.id
}

resource "aws_instance" "other" {
  ami           = "ami-12c6146b"
  instance_type = "t3.micro"
  subnet_id     = aws_subnet.base.id
}

resource "aws_eip" "base" {}

resource "aws_eip" "other" {}

resource "aws_ebs_volume" "base" {
  availability_zone = "eu-west-1a"
  size              = 1
}

resource "aws_ebs_volume" "other" {
  availability_zone = "eu-west-1a"
  size              = 1
}

resource "aws_ebs_volume" "third" {
  availability_zone = "eu-west-1a"
  size              = 1
}

resource "aws_ec2_transit_gateway" "base" {
  default_route_table_association = "disable"
  default_route_table_propagation = "disable"
}

resource "aws_ec2_transit_gateway" "other" {}

resource "aws_ec2_transit_gateway_route_table" "base" {
  transit_gateway_id = aws_ec2_transit_gateway.base.id
}

resource "aws_ec2_transit_gateway_route_table" "first" {
  transit_gateway_id = aws_ec2_transit_gateway.other.id
}

resource "aws_ec2_transit_gateway_route_table" "second" {
  transit_gateway_id = aws_ec2_transit_gateway.other.id
}

resource "aws_ec2_transit_gateway_vpc_attachment" "base" {
  transit_gateway_id = aws_ec2_transit_gateway.base.id
  vpc_id             = aws_vpc.base.id
  subnet_ids         = [aws_subnet.base.id]
}

resource "aws_ec2_transit_gateway_vpc_attachment" "other" {
  transit_gateway_id = aws_ec2_transit_gateway.base.id
  vpc_id             = aws_vpc.other.id
  subnet_ids         = [aws_subnet.third.id]
}

resource "aws_customer_gateway" "base" {
  bgp_asn    = 65000
  ip_address = "192.0.2.1"
  type       = "ipsec.1"
}

resource "aws_vpn_gateway" "base" {}

resource "aws_s3_bucket" "base" {
  bucket = "base"
}

resource "aws_s3_bucket" "logs" {
  bucket = "logs"
}

resource "aws_s3_bucket_acl" "logs" {
  bucket = aws_s3_bucket.logs.id
  acl    = "log-delivery-write"
}

resource "aws_s3_access_point" "base" {
  bucket = aws_s3_bucket.base.id
  name   = "base"
}

resource "aws_s3control_multi_region_access_point" "base" {
  details {
    name = "base"
    region {
      bucket = aws_s3_bucket.base.id
    }
  }
  timeouts {
    create = "90s"
    delete = "90s"
  }
}

resource "aws_s3vectors_vector_bucket" "base" {
  vector_bucket_name = "base"
}

resource "aws_iam_role" "base" {
  name               = "base"
  assume_role_policy = local.trust
}

resource "aws_iam_role" "sharing" {
  name               = "AWSServiceRoleForResourceAccessManager"
  assume_role_policy = local.trust
  depends_on         = [aws_organizations_organization.trusted_services]
}

resource "aws_iam_group" "base" {
  name = "base"
}

resource "aws_sqs_queue" "other" {
  name = "other"
}

resource "aws_secretsmanager_secret" "base" {
  name = "base"
}

resource "aws_lambda_function" "base" {
  function_name = "base"
  role          = aws_iam_role.base.arn
  package_type  = "Image"
  image_uri     = "123456789012.dkr.ecr.eu-west-1.amazonaws.com/app:1"
}

resource "aws_lambda_layer_version" "base" {
  layer_name = "base"
  s3_bucket  = aws_s3_object.base.bucket
  s3_key     = aws_s3_object.base.key
}

resource "aws_s3_object" "base" {
  bucket         = aws_s3_bucket.base.id
  key            = "base"
  content_base64 = "UEsFBgAAAAAAAAAAAAAAAAAAAAAAAA=="
}

resource "aws_launch_template" "base" {
  image_id      = "ami-12c6146b"
  instance_type = "t3.micro"
}

resource "aws_lb" "base" {
  name    = "base"
  subnets = [aws_subnet.base.id, aws_subnet.other.id]
}

resource "aws_lb_listener" "base" {
  load_balancer_arn = aws_lb.base.arn
  port              = 81
  default_action {
    type = "fixed-response"
    fixed_response {
      content_type = "text/plain"
      status_code  = "20${local.n}"
    }
  }
}

resource "aws_lb_listener" "secure" {
  load_balancer_arn = aws_lb.base.arn
  port              = 443
  protocol          = "HTTPS"
  certificate_arn   = aws_acm_certificate.base.arn
  default_action {
    type = "fixed-response"
    fixed_response {
      content_type = "text/plain"
      status_code  = "20${local.n}"
    }
  }
}

resource "aws_lb_target_group" "base" {
  name        = "base"
  port        = 80
  protocol    = "HTTP"
  target_type = "ip"
  vpc_id      = aws_vpc.base.id
}

resource "aws_acm_certificate" "base" {
  domain_name       = "base.example"
  validation_method = "EMAIL"
}

resource "aws_acm_certificate" "other" {
  domain_name       = "other.example"
  validation_method = "EMAIL"
}

resource "aws_acm_certificate" "third" {
  domain_name       = "third.example"
  validation_method = "EMAIL"
}

resource "aws_efs_file_system" "base" {}

resource "aws_acmpca_certificate_authority" "base" {
  type = "ROOT"
  certificate_authority_configuration {
    key_algorithm     = "RSA_2048"
    signing_algorithm = "SHA256WITHRSA"
    subject {
      common_name = "base.example"
    }
  }
}

resource "aws_acmpca_certificate" "base" {
  certificate_authority_arn   = aws_acmpca_certificate_authority.base.arn
  certificate_signing_request = aws_acmpca_certificate_authority.base.certificate_signing_request
  signing_algorithm           = "SHA256WITHRSA"
  template_arn                = "arn:aws:acm-pca:::template/RootCACertificate/V1"
  validity {
    type  = "YEARS"
    value = 1
  }
}

resource "aws_acmpca_certificate_authority_certificate" "base" {
  certificate_authority_arn = aws_acmpca_certificate_authority.base.arn
  certificate               = aws_acmpca_certificate.base.certificate
}

resource "aws_api_gateway_rest_api" "base" {
  name = "base"
}

resource "aws_api_gateway_method" "base" {
  rest_api_id   = aws_api_gateway_rest_api.base.id
  resource_id   = aws_api_gateway_rest_api.base.root_resource_id
  http_method   = "GET"
  authorization = "NONE"
}

resource "aws_api_gateway_integration" "base" {
  rest_api_id = aws_api_gateway_rest_api.base.id
  resource_id = aws_api_gateway_rest_api.base.root_resource_id
  http_method = aws_api_gateway_method.base.http_method
  type        = "MOCK"
}

resource "aws_api_gateway_method" "other" {
  rest_api_id   = aws_api_gateway_rest_api.base.id
  resource_id   = aws_api_gateway_rest_api.base.root_resource_id
  http_method   = "PUT"
  authorization = "NONE"
}

resource "aws_api_gateway_deployment" "base" {
  rest_api_id = aws_api_gateway_integration.base.rest_api_id
}

resource "aws_api_gateway_stage" "base" {
  rest_api_id   = aws_api_gateway_rest_api.base.id
  deployment_id = aws_api_gateway_deployment.base.id
  stage_name    = "base"
}

resource "aws_backup_vault" "base" {
  name = "base"
}

resource "aws_cloudfront_public_key" "base" {
  name        = "base"
  encoded_key = "key"
}

resource "aws_cloudwatch_event_connection" "base" {
  name               = "base"
  authorization_type = "API_KEY"
  auth_parameters {
    api_key {
      key   = "k"
      value = "v"
    }
  }
}

resource "aws_cloudwatch_log_delivery_destination" "base" {
  name = "base"
  delivery_destination_configuration {
    destination_resource_arn = aws_s3_bucket.logs.arn
  }
}

resource "aws_cognito_user_pool" "base" {
  name = "base"
}

resource "aws_config_configuration_recorder" "base" {
  role_arn = aws_iam_role.base.arn
}

resource "aws_dynamodb_table" "base" {
  name         = "base"
  billing_mode = "PAY_PER_REQUEST"
  hash_key     = "id"
  attribute {
    name = "id"
    type = "S"
  }
}

resource "aws_ecs_task_definition" "base" {
  family                = "base"
  container_definitions = jsonencode([{ name = "app", image = "app", memory = 128 }])
  network_mode          = "awsvpc"
}

resource "aws_guardduty_detector" "base" {}

resource "aws_identitystore_group" "base" {
  identity_store_id = "d-1234567890"
  display_name      = "base"
}

resource "aws_identitystore_user" "base" {
  identity_store_id = "d-1234567890"
  display_name      = "base"
  user_name         = "base"
  name {
    given_name  = "base"
    family_name = "base"
  }
}

resource "aws_organizations_account" "base" {
  name       = "base"
  email      = "base@shop.example"
  depends_on = [aws_organizations_organization.trusted_services]
}

resource "aws_sesv2_email_identity" "base" {
  email_identity = "base.example"
}

resource "aws_vpclattice_service_network" "base" {
  name = "base"
}
