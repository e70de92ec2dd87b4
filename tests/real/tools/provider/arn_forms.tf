# Resources whose ARN follows from their arguments. Those with the label `base` only support the others.

provider "aws" {
  region              = "eu-west-1"
  allowed_account_ids = ["123456789012"]
  max_retries         = 3
}

locals {
  policy = jsonencode({ Version = "2012-10-17", Statement = [{ Effect = "Allow", Action = "s3:*", Resource = "*" }] })
  trust = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "sts:AssumeRole", Principal = { Service = "codepipeline.amazonaws.com" } }]
  })
}

resource "aws_vpc" "base" {
  cidr_block = "10.0.0.0/16"
}

resource "aws_subnet" "base" {
  count             = 2
  vpc_id            = aws_vpc.base.id
  cidr_block        = "10.0.${count.index}.0/24"
  availability_zone = ["eu-west-1a", "eu-west-1b"][count.index]
}

resource "aws_security_group" "base" {
  vpc_id = aws_vpc.base.id
}

resource "aws_kms_key" "base" {}

resource "aws_ecs_task_definition" "base" {
  family                = "task"
  network_mode          = "awsvpc"
  container_definitions = jsonencode([{ name = "shop", image = "shop", memory = 128 }])
}

resource "aws_athena_data_catalog" "this" {
  name        = "catalog"
  description = "shop"
  type        = "GLUE"
  parameters  = { catalog-id = "123456789012" }
}

resource "aws_athena_workgroup" "this" {
  name = "Analysts"
}

resource "aws_backup_vault" "this" {
  name = "Vault"
}

resource "aws_batch_compute_environment" "this" {
  name         = "Compute"
  type         = "UNMANAGED"
  service_role = aws_iam_role.this.arn
}

resource "aws_batch_job_queue" "this" {
  name     = "Jobs"
  priority = 1
  state    = "ENABLED"
  compute_environment_order {
    order               = 1
    compute_environment = aws_batch_compute_environment.this.arn
  }
}

resource "aws_batch_scheduling_policy" "this" {
  name = "Fair"
  fair_share_policy {
    compute_reservation = 1
  }
}

resource "aws_budgets_budget" "this" {
  name         = "Monthly"
  budget_type  = "COST"
  limit_amount = "1"
  limit_unit   = "USD"
  time_unit    = "MONTHLY"
}

resource "aws_cloudtrail" "this" {
  name           = "Audit"
  s3_bucket_name = aws_s3_bucket.this.id
}

resource "aws_cloudwatch_event_archive" "this" {
  name             = "Archive"
  event_source_arn = aws_cloudwatch_event_bus.this.arn
}

resource "aws_cloudwatch_event_bus" "this" {
  name = "Bus"
}

resource "aws_cloudwatch_event_rule" "this" {
  name                = "Nightly"
  schedule_expression = "rate(1 day)"
}

resource "aws_cloudwatch_event_rule" "on_bus" {
  name           = "Orders"
  event_bus_name = "Bus"
  event_pattern  = jsonencode({ source = ["shop"] })
  depends_on     = [aws_cloudwatch_event_bus.this]
}

resource "aws_cloudwatch_event_rule" "on_bus_arn" {
  name           = "Refunds"
  event_bus_name = "arn:aws:events:eu-west-1:123456789012:event-bus/Bus"
  event_pattern  = jsonencode({ source = ["shop"] })
  depends_on     = [aws_cloudwatch_event_bus.this]
}

resource "aws_cloudwatch_log_destination" "this" {
  name       = "Central"
  role_arn   = aws_iam_role.this.arn
  target_arn = aws_kinesis_stream.this.arn
}

resource "aws_cloudwatch_log_group" "this" {
  name = "/shop/Api"
}

resource "aws_cloudwatch_log_stream" "this" {
  name           = "First"
  log_group_name = "/shop/Api"
  depends_on     = [aws_cloudwatch_log_group.this]
}

resource "aws_cloudwatch_metric_alarm" "this" {
  alarm_name          = "Load"
  comparison_operator = "GreaterThanThreshold"
  evaluation_periods  = 1
  metric_name         = "Load"
  namespace           = "Shop"
  period              = 60
  statistic           = "Sum"
}

resource "aws_codebuild_project" "this" {
  name         = "Build"
  service_role = "arn:aws:iam::123456789012:role/service-role/build"
  artifacts {
    type = "NO_ARTIFACTS"
  }
  environment {
    compute_type = "BUILD_GENERAL1_SMALL"
    image        = "shop"
    type         = "LINUX_CONTAINER"
  }
  source {
    type     = "S3"
    location = "shop-files/source.zip"
  }
}

resource "aws_codedeploy_app" "this" {
  name = "App"
}

resource "aws_codedeploy_deployment_group" "this" {
  app_name              = "App"
  deployment_group_name = "Blue"
  service_role_arn      = aws_iam_role.this.arn
  depends_on            = [aws_codedeploy_app.this]
}

resource "aws_codepipeline" "this" {
  name     = "Release"
  role_arn = aws_iam_role.this.arn
  artifact_store {
    location = "shop-files"
    type     = "S3"
  }
  dynamic "stage" {
    for_each = ["Source", "Deploy"]
    content {
      name = stage.value
      action {
        name     = stage.value
        category = stage.value
        owner    = "AWS"
        provider = "S3"
        version  = "1"
      }
    }
  }
}

resource "aws_db_event_subscription" "this" {
  name      = "events"
  sns_topic = aws_sns_topic.this.arn
}

# moto gives all database instances of a region the same id.
resource "aws_db_instance" "this" {
  region            = "eu-north-1"
  identifier        = "orders"
  engine            = "postgres"
  instance_class    = "db.t3.micro"
  allocated_storage = 10
  username          = "shop"
  password          = "not-a-secret"
}

resource "aws_db_option_group" "this" {
  name                 = "options"
  engine_name          = "mysql"
  major_engine_version = "8.0"
}

resource "aws_db_parameter_group" "this" {
  name   = "parameters"
  family = "postgres16"
}

resource "aws_db_subnet_group" "this" {
  name       = "subnets"
  subnet_ids = aws_subnet.base[*].id
}

resource "aws_docdb_cluster" "this" {
  cluster_identifier = "documents"
  master_username    = "shop"
  master_password    = "not-a-secret"
}

resource "aws_docdb_cluster_instance" "this" {
  identifier         = "documents-1"
  cluster_identifier = aws_docdb_cluster.this.id
  instance_class     = "db.r5.large"
}

resource "aws_docdb_cluster_parameter_group" "this" {
  name   = "documents"
  family = "docdb5.0"
}

resource "aws_docdb_subnet_group" "this" {
  name       = "documents"
  subnet_ids = aws_subnet.base[*].id
}

resource "aws_dynamodb_table" "this" {
  name         = "Carts"
  billing_mode = "PAY_PER_REQUEST"
  hash_key     = "id"
  attribute {
    name = "id"
    type = "S"
  }
}

resource "aws_ecr_repository" "this" {
  name = "shop/api"
}

resource "aws_ecs_capacity_provider" "this" {
  name = "Spot"
  auto_scaling_group_provider {
    auto_scaling_group_arn = "arn:aws:autoscaling:eu-west-1:123456789012:autoScalingGroup:1:autoScalingGroupName/spot"
  }
}

resource "aws_ecs_cluster" "this" {
  name = "Main"
}

resource "aws_ecs_service" "this" {
  name            = "Api"
  cluster         = "Main"
  task_definition = aws_ecs_task_definition.base.arn
  network_configuration {
    subnets         = aws_subnet.base[*].id
    security_groups = [aws_security_group.base.id]
  }
  depends_on = [aws_ecs_cluster.this]
}

resource "aws_ecs_service" "by_arn" {
  name            = "Web"
  cluster         = "arn:aws:ecs:eu-west-1:123456789012:cluster/Main"
  task_definition = aws_ecs_task_definition.base.arn
  network_configuration {
    subnets         = aws_subnet.base[*].id
    security_groups = [aws_security_group.base.id]
  }
  depends_on = [aws_ecs_cluster.this]
}

resource "aws_eks_cluster" "this" {
  name     = "Main"
  role_arn = aws_iam_role.this.arn
  vpc_config {
    subnet_ids = aws_subnet.base[*].id
  }
}

resource "aws_elastic_beanstalk_application" "this" {
  name = "Site"
}

resource "aws_elasticache_cluster" "this" {
  cluster_id      = "sessions"
  engine          = "memcached"
  node_type       = "cache.t3.micro"
  num_cache_nodes = 1
}

resource "aws_elasticache_replication_group" "this" {
  replication_group_id = "cache"
  description          = "shop"
  node_type            = "cache.t3.micro"
  num_cache_clusters   = 1
}

resource "aws_elasticache_subnet_group" "this" {
  name       = "cache"
  subnet_ids = aws_subnet.base[*].id
}

resource "aws_elasticsearch_domain" "this" {
  domain_name = "old-search"
}

resource "aws_glue_catalog_database" "this" {
  name = "lake"
}

resource "aws_glue_catalog_table" "this" {
  name          = "sales"
  database_name = "lake"
  depends_on    = [aws_glue_catalog_database.this]
}

resource "aws_glue_connection" "this" {
  name            = "Network"
  connection_type = "NETWORK"
}

resource "aws_glue_crawler" "this" {
  name          = "Crawler"
  database_name = "lake"
  role          = aws_iam_role.this.arn
  s3_target {
    path = "s3://shop-files"
  }
}

resource "aws_glue_job" "this" {
  name     = "Load"
  role_arn = aws_iam_role.this.arn
  command {
    script_location = "s3://shop-files/load.py"
  }
}

resource "aws_glue_registry" "this" {
  registry_name = "Schemas"
}

resource "aws_glue_trigger" "this" {
  name = "Start"
  type = "ON_DEMAND"
  actions {
    job_name = aws_glue_job.this.name
  }
}

resource "aws_glue_workflow" "this" {
  name = "Daily"
}

resource "aws_iam_group" "this" {
  name = "Admins"
}

resource "aws_iam_group" "with_path" {
  name = "Readers"
  path = "/team/"
}

resource "aws_iam_instance_profile" "this" {
  name = "Web"
  path = "/team/"
}

resource "aws_iam_openid_connect_provider" "this" {
  url            = "https://login.example.com/id/1"
  client_id_list = ["shop"]
}

resource "aws_iam_policy" "this" {
  name   = "Files"
  path   = "/team/"
  policy = local.policy
}

resource "aws_iam_role" "this" {
  name               = "Service"
  assume_role_policy = local.trust
}

resource "aws_iam_role" "with_path" {
  name               = "Deploy"
  path               = "/team/ci/"
  assume_role_policy = local.trust
}

resource "aws_iam_saml_provider" "this" {
  name                   = "Login"
  saml_metadata_document = format("%1000s", "metadata")
}

resource "aws_iam_server_certificate" "this" {
  name             = "Site"
  path             = "/team/"
  certificate_body = "certificate"
  private_key      = "not-a-secret"
}

resource "aws_iam_user" "this" {
  name = "Robot"
  path = "/team/"
}

resource "aws_iot_policy" "this" {
  name   = "Devices"
  policy = local.policy
}

resource "aws_iot_thing" "this" {
  name = "Sensor"
}

resource "aws_iot_topic_rule" "this" {
  name        = "Forward"
  enabled     = true
  sql         = "SELECT *"
  sql_version = "2016-03-23"
}

resource "aws_key_pair" "this" {
  key_name   = "Deploy"
  public_key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"
}

resource "aws_kinesis_firehose_delivery_stream" "this" {
  name        = "Export"
  destination = "extended_s3"
  extended_s3_configuration {
    role_arn   = aws_iam_role.this.arn
    bucket_arn = aws_s3_bucket.this.arn
  }
}

resource "aws_kinesis_stream" "this" {
  name        = "Clicks"
  shard_count = 1
}

resource "aws_kms_alias" "this" {
  name          = "alias/Shop"
  target_key_id = aws_kms_key.base.id
}

resource "aws_lambda_alias" "this" {
  name             = "Live"
  function_name    = "Resize"
  function_version = "$LATEST"
  depends_on       = [aws_lambda_function.this]
}

resource "aws_lambda_alias" "by_arn" {
  name             = "Next"
  function_name    = "arn:aws:lambda:eu-west-1:123456789012:function:Resize"
  function_version = "$LATEST"
  depends_on       = [aws_lambda_function.this]
}

resource "aws_lambda_function" "this" {
  function_name = "Resize"
  role          = aws_iam_role.this.arn
  package_type  = "Image"
  image_uri     = "${aws_ecr_repository.this.repository_url}:latest"
}

resource "aws_memorydb_cluster" "this" {
  name      = "memory"
  acl_name  = "open-access"
  node_type = "db.t4g.small"
}

resource "aws_neptune_cluster" "this" {
  cluster_identifier = "graph"
}

resource "aws_neptune_cluster_instance" "this" {
  identifier         = "graph-1"
  cluster_identifier = aws_neptune_cluster.this.id
  instance_class     = "db.r5.large"
}

resource "aws_neptune_cluster_parameter_group" "this" {
  name   = "graph"
  family = "neptune1"
}

resource "aws_neptune_parameter_group" "this" {
  name   = "graph"
  family = "neptune1"
}

resource "aws_neptune_subnet_group" "this" {
  name       = "graph"
  subnet_ids = aws_subnet.base[*].id
}

resource "aws_pipes_pipe" "this" {
  name     = "Pipe"
  role_arn = aws_iam_role.this.arn
  source   = aws_sqs_queue.this.arn
  target   = aws_sns_topic.this.arn
}

resource "aws_rds_cluster" "this" {
  cluster_identifier = "aurora"
  engine             = "aurora-postgresql"
  master_username    = "shop"
  master_password    = "not-a-secret"
}

resource "aws_rds_cluster_instance" "this" {
  identifier         = "aurora-1"
  cluster_identifier = aws_rds_cluster.this.id
  engine             = "aurora-postgresql"
  instance_class     = "db.r5.large"
}

resource "aws_rds_cluster_parameter_group" "this" {
  name   = "aurora"
  family = "aurora-postgresql16"
}

resource "aws_rds_global_cluster" "this" {
  global_cluster_identifier = "world"
  engine                    = "aurora-postgresql"
}

resource "aws_redshift_parameter_group" "this" {
  name   = "warehouse"
  family = "redshift-1.0"
}

resource "aws_redshift_subnet_group" "this" {
  name       = "warehouse"
  subnet_ids = aws_subnet.base[*].id
}

resource "aws_resourcegroups_group" "this" {
  name = "Shop"
  resource_query {
    query = jsonencode({ ResourceTypeFilters = ["AWS::AllSupported"], TagFilters = [{ Key = "Team", Values = ["shop"] }] })
  }
}

resource "aws_s3_bucket" "this" {
  bucket = "shop-files"
}

resource "aws_s3_bucket_object" "this" {
  bucket     = "shop-files"
  key        = "old/Index.html"
  content    = "shop"
  depends_on = [aws_s3_bucket.this]
}

resource "aws_s3_object" "this" {
  bucket     = "shop-files"
  key        = "new/Index.html"
  content    = "shop"
  depends_on = [aws_s3_bucket.this]
}

resource "aws_s3_object" "with_slashes" {
  bucket     = "shop-files"
  key        = "/new//Other.html"
  content    = "shop"
  depends_on = [aws_s3_bucket.this]
}

resource "aws_scheduler_schedule" "this" {
  name                = "Hourly"
  schedule_expression = "rate(1 hour)"
  flexible_time_window {
    mode = "OFF"
  }
  target {
    arn      = aws_sns_topic.this.arn
    role_arn = aws_iam_role.this.arn
  }
}

resource "aws_scheduler_schedule_group" "this" {
  name = "Reports"
}

resource "aws_ses_configuration_set" "this" {
  name = "Old"
}

resource "aws_ses_domain_identity" "this" {
  domain = "example.com"
}

resource "aws_ses_email_identity" "this" {
  email = "shop@example.com"
}

resource "aws_ses_template" "this" {
  name    = "Welcome"
  subject = "Welcome"
  text    = "Welcome"
  html    = "Welcome"
}

resource "aws_sesv2_email_identity" "this" {
  email_identity = "example.org"
}

resource "aws_sfn_activity" "this" {
  name = "Approve"
}

resource "aws_sns_topic" "this" {
  name = "Alerts"
}

resource "aws_sqs_queue" "this" {
  name = "Jobs"
}

resource "aws_sqs_queue" "in_other_region" {
  name       = "Jobs.fifo"
  fifo_queue = true
  region     = "eu-north-1"
}

resource "aws_ssm_document" "this" {
  name          = "Restart"
  document_type = "Command"
  content       = jsonencode({ schemaVersion = "2.2", description = "shop", mainSteps = [{ action = "aws:runShellScript", name = "run", inputs = { runCommand = ["true"] } }] })
}

resource "aws_ssm_parameter" "this" {
  name  = "/shop/Url"
  type  = "String"
  value = "shop"
}

resource "aws_ssm_parameter" "without_slash" {
  name  = "Version"
  type  = "String"
  value = "1"
}

resource "aws_timestreamwrite_database" "this" {
  database_name = "Metrics"
}

resource "aws_timestreamwrite_table" "this" {
  database_name = "Metrics"
  table_name    = "Load"
  depends_on    = [aws_timestreamwrite_database.this]
}

# The arguments decide only a part of these identities. A test replaces the word "Named".

resource "aws_launch_template" "base" {
  image_id      = "ami-12c6146b"
  instance_type = "m5.large"
}

resource "aws_alb" "partial" {
  name    = "Named-1"
  subnets = aws_subnet.base[*].id
}

resource "aws_alb_target_group" "partial" {
  name        = "Named-1"
  target_type = "lambda"
}

resource "aws_autoscaling_group" "partial" {
  name                = "Named"
  min_size            = 0
  max_size            = 0
  vpc_zone_identifier = aws_subnet.base[*].id
  launch_template {
    id = aws_launch_template.base.id
  }
}

resource "aws_batch_job_definition" "partial" {
  name                 = "Named"
  type                 = "container"
  container_properties = jsonencode({ image = "shop", memory = 128, vcpus = 1 })
}

resource "aws_cloudwatch_dashboard" "partial" {
  dashboard_name = "Named"
  dashboard_body = jsonencode({ widgets = [] })
}

resource "aws_cloudwatch_event_api_destination" "partial" {
  name                = "Named"
  connection_arn      = aws_cloudwatch_event_connection.partial.arn
  http_method         = "GET"
  invocation_endpoint = "https://example.com"
}

resource "aws_cloudwatch_event_connection" "partial" {
  name               = "Named"
  authorization_type = "API_KEY"
  auth_parameters {
    api_key {
      key   = "key"
      value = "not-a-secret"
    }
  }
}

resource "aws_ecs_task_definition" "partial" {
  family                = "Named"
  container_definitions = jsonencode([{ name = "shop", image = "shop", memory = 128 }])
}

resource "aws_eks_fargate_profile" "partial" {
  fargate_profile_name   = "Named"
  cluster_name           = "Main"
  pod_execution_role_arn = aws_iam_role.this.arn
  subnet_ids             = aws_subnet.base[*].id
  depends_on             = [aws_eks_cluster.this]
  selector {
    namespace = "shop"
  }
}

resource "aws_eks_node_group" "partial" {
  node_group_name = "Named"
  cluster_name    = "Main"
  node_role_arn   = aws_iam_role.this.arn
  subnet_ids      = aws_subnet.base[*].id
  depends_on      = [aws_eks_cluster.this]
  scaling_config {
    desired_size = 1
    min_size     = 1
    max_size     = 1
  }
}

resource "aws_lambda_layer_version" "partial" {
  layer_name = "Named"
  s3_bucket  = "shop-files"
  s3_key     = aws_s3_object.this.key
}

resource "aws_lb" "partial" {
  name    = "Named-2"
  subnets = aws_subnet.base[*].id
}

resource "aws_lb_target_group" "partial" {
  name        = "Named-2"
  target_type = "lambda"
}

resource "aws_secretsmanager_secret" "partial" {
  name = "shop/Named-secret"
}

resource "aws_wafv2_ip_set" "partial" {
  name               = "Named"
  scope              = "REGIONAL"
  ip_address_version = "IPV4"
}

resource "aws_wafv2_regex_pattern_set" "partial" {
  name  = "Named"
  scope = "REGIONAL"
}

resource "aws_wafv2_rule_group" "partial" {
  name     = "Named"
  scope    = "REGIONAL"
  capacity = 1
  visibility_config {
    cloudwatch_metrics_enabled = false
    metric_name                = "shop"
    sampled_requests_enabled   = false
  }
}

resource "aws_wafv2_web_acl" "partial" {
  name  = "Named"
  scope = "REGIONAL"
  default_action {
    allow {}
  }
  visibility_config {
    cloudwatch_metrics_enabled = false
    metric_name                = "shop"
    sampled_requests_enabled   = false
  }
}
