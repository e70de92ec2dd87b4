# One resource of each type that the fix "Replace with a data source" supports.

provider "aws" {
  region = "eu-west-1"
}

locals {
  trust = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "sts:AssumeRole", Principal = { Service = "lambda.amazonaws.com" } }]
  })
}

resource "aws_apigatewayv2_api" "this" {
  name          = "shop"
  protocol_type = "HTTP"
}

resource "aws_autoscaling_group" "this" {
  name                = "shop"
  min_size            = 0
  max_size            = 1
  vpc_zone_identifier = aws_subnet.this[*].id
  launch_template {
    id = aws_launch_template.this.id
  }
}

resource "aws_cloudfront_distribution" "this" {
  enabled             = true
  wait_for_deployment = false
  origin {
    domain_name = aws_s3_bucket.this.bucket_regional_domain_name
    origin_id   = "shop"
  }
  default_cache_behavior {
    allowed_methods        = ["GET", "HEAD"]
    cached_methods         = ["GET", "HEAD"]
    target_origin_id       = "shop"
    viewer_protocol_policy = "allow-all"
  }
  restrictions {
    geo_restriction {
      restriction_type = "none"
    }
  }
  viewer_certificate {
    cloudfront_default_certificate = true
  }
}

resource "aws_cloudwatch_event_bus" "this" {
  name = "shop"
}

resource "aws_cloudwatch_log_group" "this" {
  name = "/shop/api"
}

resource "aws_cognito_user_pool" "this" {
  name = "shop"
}

resource "aws_db_instance" "this" {
  identifier                  = "shop"
  engine                      = "postgres"
  instance_class              = "db.t3.micro"
  allocated_storage           = 10
  username                    = "shop"
  manage_master_user_password = true
}

resource "aws_db_parameter_group" "this" {
  name   = "shop"
  family = "postgres16"
}

resource "aws_db_subnet_group" "this" {
  name       = "shop"
  subnet_ids = aws_subnet.this[*].id
}

resource "aws_dynamodb_table" "this" {
  name         = "shop"
  billing_mode = "PAY_PER_REQUEST"
  hash_key     = "id"
  attribute {
    name = "id"
    type = "S"
  }
}

resource "aws_ecr_repository" "this" {
  name = "shop"
}

resource "aws_ecs_cluster" "this" {
  name = "shop"
}

resource "aws_ecs_service" "this" {
  name            = "shop"
  cluster         = aws_ecs_cluster.this.arn
  task_definition = aws_ecs_task_definition.this.arn
  network_configuration {
    subnets         = aws_subnet.this[*].id
    security_groups = [aws_security_group.this["api"].id]
  }
}

resource "aws_ecs_task_definition" "this" {
  family                = "shop"
  network_mode          = "awsvpc"
  container_definitions = jsonencode([{ name = "shop", image = "shop", memory = 128 }])
}

resource "aws_efs_file_system" "this" {}

resource "aws_eip" "this" {}

resource "aws_eks_cluster" "this" {
  name     = "shop"
  role_arn = aws_iam_role.this.arn
  vpc_config {
    subnet_ids = aws_subnet.this[*].id
  }
}

resource "aws_eks_node_group" "this" {
  cluster_name    = aws_eks_cluster.this.name
  node_group_name = "shop"
  node_role_arn   = aws_iam_role.this.arn
  subnet_ids      = aws_subnet.this[*].id
  scaling_config {
    desired_size = 1
    min_size     = 1
    max_size     = 1
  }
}

resource "aws_elasticache_subnet_group" "this" {
  name       = "shop"
  subnet_ids = aws_subnet.this[*].id
}

resource "aws_iam_group" "this" {
  name = "shop"
}

resource "aws_iam_instance_profile" "this" {
  name = "shop"
}

resource "aws_iam_openid_connect_provider" "this" {
  url            = "https://login.example.com"
  client_id_list = ["shop"]
}

resource "aws_iam_policy" "this" {
  name   = "shop"
  path   = "/team/"
  policy = jsonencode({ Version = "2012-10-17", Statement = [{ Effect = "Allow", Action = "s3:*", Resource = "*" }] })
}

resource "aws_iam_role" "this" {
  name_prefix        = "shop"
  assume_role_policy = local.trust
}

resource "aws_iam_user" "this" {
  name = "shop"
}

resource "aws_instance" "this" {
  ami           = "ami-12c6146b"
  instance_type = "m5.large"
  subnet_id     = aws_subnet.this[0].id
}

resource "aws_internet_gateway" "this" {
  vpc_id = aws_vpc.this.id
}

resource "aws_key_pair" "this" {
  key_name   = "shop"
  public_key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"
}

resource "aws_kinesis_stream" "this" {
  name        = "shop"
  shard_count = 1
}

resource "aws_kms_alias" "this" {
  name          = "alias/shop"
  target_key_id = aws_kms_key.this.id
}

resource "aws_kms_key" "this" {}

resource "aws_lambda_function" "this" {
  function_name = "shop"
  role          = aws_iam_role.this.arn
  package_type  = "Image"
  image_uri     = "${aws_ecr_repository.this.repository_url}:latest"
}

resource "aws_launch_template" "this" {
  name          = "shop"
  image_id      = "ami-12c6146b"
  instance_type = "m5.large"
}

resource "aws_lb" "this" {
  name    = "shop"
  subnets = aws_subnet.this[*].id
}

resource "aws_lb_listener" "this" {
  load_balancer_arn = aws_lb.this.arn
  port              = 80
  default_action {
    type             = "forward"
    target_group_arn = aws_lb_target_group.this.arn
  }
}

resource "aws_lb_target_group" "this" {
  name     = "shop"
  port     = 80
  protocol = "HTTP"
  vpc_id   = aws_vpc.this.id
}

resource "aws_rds_cluster" "this" {
  cluster_identifier          = "shop"
  engine                      = "aurora-postgresql"
  master_username             = "shop"
  manage_master_user_password = true
}

resource "aws_route53_zone" "this" {
  name = "example.com"
}

resource "aws_route_table" "this" {
  vpc_id = aws_vpc.this.id
}

resource "aws_s3_bucket" "this" {
  bucket = "shop-uploads"
}

resource "aws_s3_object" "this" {
  bucket  = aws_s3_bucket.this.id
  key     = "a/b.txt"
  content = "shop"
}

resource "aws_secretsmanager_secret" "this" {
  name = "shop"
}

resource "aws_security_group" "this" {
  for_each = toset(["api", "web"])
  name     = each.key
  vpc_id   = aws_vpc.this.id
}

resource "aws_sns_topic" "this" {
  name = "shop"
}

resource "aws_sqs_queue" "this" {
  for_each = toset(["jobs", "mail"])
  name     = "shop-${each.key}"
}

resource "aws_ssm_parameter" "this" {
  name  = "/shop/url"
  type  = "String"
  value = "shop"
}

resource "aws_subnet" "this" {
  count             = 2
  vpc_id            = aws_vpc.this.id
  cidr_block        = "10.0.${count.index}.0/24"
  availability_zone = ["eu-west-1a", "eu-west-1b"][count.index]
}

resource "aws_vpc" "this" {
  cidr_block = "10.0.0.0/16"
}

resource "aws_vpc_endpoint" "this" {
  vpc_id       = aws_vpc.this.id
  service_name = "com.amazonaws.eu-west-1.s3"
}
