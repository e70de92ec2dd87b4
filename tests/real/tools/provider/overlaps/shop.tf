# The stack of a small shop: a network, a service, a worker, their storage and their alarms.

locals {
  n    = 1
  name = "shop-prod"
}

resource "aws_vpc" "main" {
  cidr_block = "10.0.0.0/16"
}

resource "aws_subnet" "a" {
  vpc_id            = aws_vpc.main.id
  cidr_block        = "10.0.0.0/24"
  availability_zone = "eu-west-1a"
}

resource "aws_subnet" "b" {
  vpc_id            = aws_vpc.main.id
  cidr_block        = "10.0.1.0/24"
  availability_zone = "eu-west-1b"
}

resource "aws_internet_gateway" "main" {
  vpc_id = aws_vpc.main.id
}

resource "aws_route_table" "main" {
  vpc_id = aws_vpc.main.id
}

resource "aws_route" "main" {
  route_table_id         = aws_route_table.main.id
  destination_cidr_block = "0.0.0.0/0"
  gateway_id             = aws_internet_gateway.main.id
}

resource "aws_route_table_association" "main" {
  subnet_id      = aws_subnet.a.id
  route_table_id = aws_route_table.main.id
}

resource "aws_security_group" "main" {
  name   = local.name
  vpc_id = aws_vpc.main.id
}

resource "aws_vpc_security_group_ingress_rule" "main" {
  security_group_id = aws_security_group.main.id
  ip_protocol       = "tcp"
  from_port         = 443
  to_port           = 443
  cidr_ipv4         = "0.0.0.0/0"
}

resource "aws_s3_bucket" "assets" {
  bucket = "${local.name}-assets"
}

resource "aws_s3_bucket_policy" "main" {
  bucket = aws_s3_bucket.assets.id
  policy = local.resource_policy
}

resource "aws_s3_bucket_public_access_block" "main" {
  bucket            = aws_s3_bucket.assets.id
  block_public_acls = true
}

resource "aws_s3_bucket_versioning" "main" {
  bucket = aws_s3_bucket.assets.id
  versioning_configuration {
    status = "Enabled"
  }
}

resource "aws_s3_bucket_server_side_encryption_configuration" "main" {
  bucket = aws_s3_bucket.assets.id
  rule {
    apply_server_side_encryption_by_default {
      sse_algorithm = "AES256"
    }
  }
}

resource "aws_s3_bucket_cors_configuration" "main" {
  bucket = aws_s3_bucket.assets.id
  cors_rule {
    allowed_methods = ["GET"]
    allowed_origins = ["https://shop.example"]
  }
}

resource "aws_s3_bucket_notification" "main" {
  bucket = aws_s3_bucket.assets.id
  queue {
    queue_arn = aws_sqs_queue.main.arn
    events    = ["s3:ObjectCreated:*"]
  }
}

resource "aws_s3_object" "main" {
  bucket  = aws_s3_bucket.assets.id
  key     = "robots.txt"
  content = "User-agent: *"
}

resource "aws_iam_role" "app" {
  name               = "${local.name}-app"
  assume_role_policy = local.trust
}

resource "aws_iam_policy" "main" {
  name   = local.name
  policy = local.policy
}

resource "aws_iam_role_policy" "main" {
  name   = "assets"
  role   = aws_iam_role.app.id
  policy = local.policy
}

resource "aws_iam_role_policy_attachment" "main" {
  role       = aws_iam_role.app.name
  policy_arn = aws_iam_policy.main.arn
}

resource "aws_iam_instance_profile" "main" {
  name = local.name
  role = aws_iam_role.app.name
}

resource "aws_iam_user" "main" {
  name = "${local.name}-deploy"
}

resource "aws_iam_user_policy" "main" {
  name   = "deploy"
  user   = aws_iam_user.main.name
  policy = local.policy
}

resource "aws_iam_group" "main" {
  name = "${local.name}-operators"
}

resource "aws_iam_group_policy_attachment" "main" {
  group      = aws_iam_group.main.name
  policy_arn = aws_iam_policy.main.arn
}

resource "aws_kms_key" "main" {
  description = local.name
}

resource "aws_kms_alias" "main" {
  name          = "alias/${local.name}"
  target_key_id = aws_kms_key.main.key_id
}

resource "aws_secretsmanager_secret" "main" {
  name = "${local.name}/database"
}

resource "aws_ssm_parameter" "main" {
  name  = "/${local.name}/theme"
  type  = "String"
  value = "dark"
}

resource "aws_dynamodb_table" "main" {
  name         = "${local.name}-carts"
  billing_mode = "PAY_PER_REQUEST"
  hash_key     = "id"
  attribute {
    name = "id"
    type = "S"
  }
}

resource "aws_db_subnet_group" "main" {
  name       = local.name
  subnet_ids = [aws_subnet.a.id, aws_subnet.b.id]
  lifecycle {
    ignore_changes = [subnet_ids]
  }
}

resource "aws_db_parameter_group" "main" {
  name   = local.name
  family = "postgres16"
}

resource "aws_sqs_queue" "main" {
  name = "${local.name}-jobs"
}

resource "aws_sqs_queue_policy" "main" {
  queue_url = aws_sqs_queue.main.id
  policy    = local.resource_policy
}

resource "aws_sns_topic" "main" {
  name = "${local.name}-alarms"
}

resource "aws_sns_topic_policy" "main" {
  arn    = aws_sns_topic.main.arn
  policy = local.resource_policy
}

resource "aws_kinesis_stream" "main" {
  name        = "${local.name}-clicks"
  shard_count = 1
}

resource "aws_ecr_repository" "main" {
  name = local.name
}

resource "aws_ecr_lifecycle_policy" "main" {
  repository = aws_ecr_repository.main.name
  policy     = local.lifecycle_policy
}

resource "aws_ecs_cluster" "main" {
  name = local.name
}

resource "aws_ecs_task_definition" "main" {
  family                = local.name
  container_definitions = jsonencode([{ name = "app", image = "app", memory = 128 }])
}

resource "aws_launch_template" "main" {
  name          = local.name
  image_id      = "ami-12c6146b"
  instance_type = "t3.micro"
}

resource "aws_lb_target_group" "main" {
  name        = local.name
  target_type = "lambda"
}

resource "aws_lb" "main" {
  name    = local.name
  subnets = [aws_subnet.a.id, aws_subnet.b.id]
  lifecycle {
    ignore_changes = [subnets]
  }
}

resource "aws_lb_listener" "main" {
  load_balancer_arn = aws_lb.main.arn
  port              = 80
  default_action {
    type             = "forward"
    target_group_arn = aws_lb_target_group.main.arn
  }
}

resource "aws_lambda_function" "main" {
  function_name = "${local.name}-worker"
  role          = aws_iam_role.app.arn
  package_type  = "Image"
  image_uri     = "123456789012.dkr.ecr.eu-west-1.amazonaws.com/app:1"
}

resource "aws_lambda_permission" "main" {
  statement_id  = "schedule"
  function_name = aws_lambda_function.main.function_name
  action        = "lambda:InvokeFunction"
  principal     = "events.amazonaws.com"
}

resource "aws_cloudwatch_event_rule" "main" {
  name                = "${local.name}-nightly"
  schedule_expression = "rate(1 day)"
}

resource "aws_cloudwatch_event_target" "main" {
  rule      = aws_cloudwatch_event_rule.main.name
  target_id = "worker"
  arn       = aws_lambda_function.main.arn
}

resource "aws_cloudwatch_log_group" "main" {
  name = "/${local.name}/app"
}

resource "aws_cloudwatch_log_metric_filter" "main" {
  name           = "errors"
  log_group_name = aws_cloudwatch_log_group.main.name
  pattern        = "ERROR"
  metric_transformation {
    name      = "m"
    namespace = "n"
    value     = local.n
  }
}

resource "aws_cloudwatch_metric_alarm" "main" {
  alarm_name          = "${local.name}-errors"
  namespace           = "n"
  metric_name         = "m"
  statistic           = "Sum"
  period              = 60
  evaluation_periods  = 1
  comparison_operator = "GreaterThanThreshold"
  threshold           = 1
}

resource "aws_cloudwatch_dashboard" "main" {
  dashboard_name = local.name
  dashboard_body = jsonencode({ widgets = [] })
}

resource "aws_wafv2_ip_set" "main" {
  name               = "${local.name}-office"
  scope              = "REGIONAL"
  ip_address_version = "IPV4"
}

resource "aws_route53_zone" "main" {
  name = "shop.example"
}

resource "aws_route53_record" "main" {
  zone_id = aws_route53_zone.main.zone_id
  name    = "www"
  type    = "CNAME"
  ttl     = 60
  records = [aws_lb.main.dns_name]
}

resource "aws_iam_account_password_policy" "main" {
  minimum_password_length = 14
}
