# Instances, containers, functions, and the services that call them.

locals {
  subnets    = [aws_subnet.base.id, aws_subnet.other.id]
  image      = "ami-12c6146b"
  containers = jsonencode([{ name = "shop", image = "shop", memory = 128 }])
}

resource "aws_key_pair" "named" {
  key_name   = "named"
  public_key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4f"
}

resource "aws_key_pair" "prefixed" {
  key_name_prefix = "shop-"
  public_key      = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4f"
}

resource "aws_instance" "switches_on" {
  ami                         = local.image
  instance_type               = "t3.micro"
  associate_public_ip_address = true
  availability_zone           = "eu-west-1a"
  ebs_optimized               = true
  hibernation                 = true
  key_name                    = "named"
  private_ip                  = "10.0.0.10"
  subnet_id                   = aws_subnet.base.id
  tenancy                     = "default"
  root_block_device {
    volume_size = 10
    encrypted   = true
    kms_key_id  = aws_kms_key.base.arn
  }
  depends_on = [aws_key_pair.named]
}

resource "aws_instance" "switches_off" {
  ami                         = local.image
  instance_type               = "t3.micro"
  associate_public_ip_address = false
  ebs_optimized               = false
  hibernation                 = false
  subnet_id                   = aws_subnet.base.id
  enclave_options {
    enabled = false
  }
  root_block_device {
    volume_size = 10
    encrypted   = false
  }
}

resource "aws_instance" "placed" {
  ami                        = local.image
  instance_type              = "m6a.large"
  placement_group            = "shop"
  placement_partition_number = 1
  security_groups            = ["default"]
  cpu_options {
    amd_sev_snp = "enabled"
  }
  enclave_options {
    enabled = true
  }
}

resource "aws_instance" "disks" {
  ami           = local.image
  instance_type = "t3.micro"
  ebs_block_device {
    device_name           = "/dev/sdf"
    delete_on_termination = false
    encrypted             = true
    kms_key_id            = aws_kms_key.base.arn
    volume_size           = 10
    volume_type           = "gp2"
  }
}

resource "aws_instance" "spot" {
  ami           = local.image
  instance_type = "t3.micro"
  instance_market_options {
    market_type = "spot"
    spot_options {
      instance_interruption_behavior = "stop"
      max_price                      = "0.010000"
      spot_instance_type             = "persistent"
    }
  }
}

resource "aws_instance" "script" {
  ami                         = local.image
  instance_type               = "t3.micro"
  user_data                   = "#!/bin/sh"
  user_data_replace_on_change = true
}

resource "aws_instance" "encoded_script" {
  ami                         = local.image
  instance_type               = "t3.micro"
  user_data_base64            = "IyEvYmluL3No"
  user_data_replace_on_change = true
}

resource "aws_instance" "encoded_script_in_place" {
  ami              = local.image
  instance_type    = "t3.micro"
  user_data_base64 = "IyEvYmluL3No"
}

resource "aws_launch_template" "named" {
  name          = "named"
  image_id      = local.image
  instance_type = "t3.micro"
  user_data     = "IyEvYmluL3No"
}

resource "aws_launch_template" "prefixed" {
  name_prefix = "shop-"
}

resource "aws_instance" "template_id" {
  launch_template {
    id      = aws_launch_template.base.id
    version = "1"
  }
}

resource "aws_instance" "template_name" {
  launch_template {
    name    = aws_launch_template.base.name
    version = "$Latest"
  }
}

resource "aws_network_interface" "instances" {
  count     = 2
  subnet_id = aws_subnet.base.id
}

resource "aws_instance" "interface" {
  ami           = local.image
  instance_type = "t3.micro"
  network_interface {
    device_index         = 0
    network_interface_id = aws_network_interface.instances[0].id
  }
}

resource "aws_instance" "primary_interface" {
  ami           = local.image
  instance_type = "t3.micro"
  primary_network_interface {
    network_interface_id = aws_network_interface.instances[1].id
  }
}

resource "aws_instance" "plain" {
  ami           = local.image
  instance_type = "t3.micro"
  subnet_id     = aws_subnet.base.id
}

resource "aws_eip" "instance" {
  domain = "vpc"
}

resource "aws_eip_association" "instance" {
  allocation_id       = aws_eip.instance.id
  instance_id         = aws_instance.plain.id
  allow_reassociation = true
}

resource "aws_autoscaling_group" "prefixed" {
  name_prefix         = "shop-"
  min_size            = 0
  max_size            = 1
  vpc_zone_identifier = local.subnets
  launch_template {
    id = aws_launch_template.base.id
  }
}

resource "aws_autoscaling_group" "hook" {
  name                = "hook"
  min_size            = 0
  max_size            = 1
  vpc_zone_identifier = local.subnets
  launch_template {
    id = aws_launch_template.base.id
  }
  initial_lifecycle_hook {
    name                 = "start"
    lifecycle_transition = "autoscaling:EC2_INSTANCE_LAUNCHING"
    default_result       = "CONTINUE"
    heartbeat_timeout    = 60
  }
}

resource "aws_eks_cluster" "switches_on" {
  name                          = "switches-on"
  role_arn                      = aws_iam_role.base.arn
  bootstrap_self_managed_addons = true
  vpc_config {
    subnet_ids = local.subnets
  }
  access_config {
    authentication_mode                         = "API"
    bootstrap_cluster_creator_admin_permissions = true
  }
  kubernetes_network_config {
    ip_family         = "ipv4"
    service_ipv4_cidr = "172.20.0.0/16"
  }
  encryption_config {
    resources = ["secrets"]
    provider {
      key_arn = aws_kms_key.base.arn
    }
  }
}

resource "aws_eks_cluster" "switches_off" {
  name                          = "switches-off"
  role_arn                      = aws_iam_role.base.arn
  bootstrap_self_managed_addons = false
  vpc_config {
    subnet_ids = local.subnets
  }
  access_config {
    authentication_mode                         = "API"
    bootstrap_cluster_creator_admin_permissions = false
  }
}

resource "aws_eks_cluster" "switches_omitted" {
  name     = "switches-omitted"
  role_arn = aws_iam_role.base.arn
  vpc_config {
    subnet_ids = local.subnets
  }
  access_config {
    authentication_mode = "API"
  }
}

resource "aws_eks_cluster" "access_omitted" {
  name     = "access-omitted"
  role_arn = aws_iam_role.base.arn
  vpc_config {
    subnet_ids = local.subnets
  }
}

resource "aws_eks_fargate_profile" "subnets" {
  cluster_name           = aws_eks_cluster.base.name
  fargate_profile_name   = "shop"
  pod_execution_role_arn = aws_iam_role.base.arn
  subnet_ids             = local.subnets
  selector {
    namespace = "shop"
    labels    = { team = "shop" }
  }
}

resource "aws_eks_node_group" "named" {
  cluster_name    = aws_eks_cluster.base.name
  node_group_name = "named"
  node_role_arn   = aws_iam_role.base.arn
  subnet_ids      = local.subnets
  ami_type        = "AL2023_x86_64_STANDARD"
  capacity_type   = "SPOT"
  disk_size       = 30
  instance_types  = ["t3.large"]
  labels          = { team = "shop" }
  scaling_config {
    desired_size = 1
    min_size     = 1
    max_size     = 1
  }
  remote_access {
    ec2_ssh_key               = "shop"
    source_security_group_ids = [aws_security_group.base.id]
  }
}

resource "aws_eks_node_group" "prefixed" {
  cluster_name           = aws_eks_cluster.base.name
  node_group_name_prefix = "shop-"
  node_role_arn          = aws_iam_role.base.arn
  subnet_ids             = local.subnets
  scaling_config {
    desired_size = 1
    min_size     = 1
    max_size     = 1
  }
  remote_access {
    ec2_ssh_key = "shop"
  }
}

resource "aws_eks_node_group" "template" {
  cluster_name  = aws_eks_cluster.base.name
  node_role_arn = aws_iam_role.base.arn
  subnet_ids    = local.subnets
  scaling_config {
    desired_size = 1
    min_size     = 1
    max_size     = 1
  }
  launch_template {
    id      = aws_launch_template.base.id
    version = "1"
  }
}

resource "aws_ecs_capacity_provider" "group" {
  name = "shop"
  auto_scaling_group_provider {
    auto_scaling_group_arn = aws_autoscaling_group.base.arn
  }
}

resource "aws_ecs_task_definition" "fargate" {
  family                   = "fargate"
  container_definitions    = local.containers
  cpu                      = "256"
  memory                   = "512"
  network_mode             = "awsvpc"
  execution_role_arn       = aws_iam_role.base.arn
  task_role_arn            = aws_iam_role.base.arn
  requires_compatibilities = ["FARGATE"]
  enable_fault_injection   = false
  ephemeral_storage {
    size_in_gib = 30
  }
  runtime_platform {
    cpu_architecture        = "ARM64"
    operating_system_family = "LINUX"
  }
  volume {
    name                = "files"
    configure_at_launch = false
    efs_volume_configuration {
      file_system_id          = aws_efs_file_system.base.id
      root_directory          = "/shop"
      transit_encryption      = "ENABLED"
      transit_encryption_port = 2999
    }
  }
}

resource "aws_ecs_task_definition" "host" {
  family                 = "host"
  container_definitions  = local.containers
  ipc_mode               = "host"
  pid_mode               = "host"
  enable_fault_injection = true
  placement_constraints {
    type       = "memberOf"
    expression = "attribute:team == shop"
  }
  proxy_configuration {
    container_name = "shop"
    type           = "APPMESH"
    properties     = { AppPorts = "80" }
  }
  volume {
    name      = "host"
    host_path = "/srv"
  }
  volume {
    name = "docker"
    docker_volume_configuration {
      autoprovision = true
      driver        = "local"
      scope         = "shared"
    }
  }
}

resource "aws_ecs_service" "cluster_arn" {
  name                = "cluster-arn"
  cluster             = aws_ecs_cluster.base.arn
  task_definition     = aws_ecs_task_definition.fargate.arn
  launch_type         = "FARGATE"
  scheduling_strategy = "REPLICA"
  triggers            = { version = "1" }
  network_configuration {
    subnets         = local.subnets
    security_groups = [aws_security_group.base.id]
  }
}

resource "aws_ecs_service" "cluster_name" {
  name                = "cluster-name"
  cluster             = aws_ecs_cluster.base.name
  task_definition     = aws_ecs_task_definition.fargate.arn
  launch_type         = "EC2"
  scheduling_strategy = "DAEMON"
  network_configuration {
    subnets         = local.subnets
    security_groups = [aws_security_group.base.id]
  }
}

resource "aws_ecs_service" "role" {
  name            = "role"
  cluster         = aws_ecs_cluster.base.arn
  task_definition = aws_ecs_task_definition.fargate.arn
  iam_role        = aws_iam_role.base.arn
  network_configuration {
    subnets         = local.subnets
    security_groups = [aws_security_group.base.id]
  }
}

resource "aws_ecs_service" "role_name" {
  name            = "role-name"
  cluster         = aws_ecs_cluster.base.arn
  task_definition = aws_ecs_task_definition.fargate.arn
  iam_role        = aws_iam_role.base.name
  network_configuration {
    subnets         = local.subnets
    security_groups = [aws_security_group.base.id]
  }
}

resource "aws_ecr_repository" "encrypted" {
  name = "encrypted"
  encryption_configuration {
    encryption_type = "KMS"
    kms_key         = aws_kms_key.base.arn
  }
}

resource "aws_batch_job_definition" "parameters" {
  name                 = "shop"
  type                 = "container"
  parameters           = { team = "shop" }
  container_properties = jsonencode({ image = "shop", memory = 128, vcpus = 1 })
}

resource "aws_lambda_function" "image" {
  function_name = "image"
  role          = aws_iam_role.base.arn
  package_type  = "Image"
  image_uri     = "123456789012.dkr.ecr.eu-west-1.amazonaws.com/app:1"
  environment {
    variables = { TEAM = "shop" }
  }
}

# The content is an empty zip file.
resource "aws_s3_object" "code" {
  bucket         = aws_s3_bucket.base.id
  key            = "code.zip"
  content_base64 = "UEsFBgAAAAAAAAAAAAAAAAAAAAAAAA=="
}

resource "aws_lambda_function" "zip" {
  function_name = "zip"
  role          = aws_iam_role.base.arn
  package_type  = "Zip"
  runtime       = "python3.13"
  handler       = "shop.run"
  s3_bucket     = aws_s3_bucket.base.id
  s3_key        = aws_s3_object.code.key
}

resource "aws_lambda_layer_version" "from_bucket" {
  layer_name               = "from-bucket"
  s3_bucket                = aws_s3_bucket.base.id
  s3_key                   = aws_s3_object.code.key
  s3_object_version        = "null"
  compatible_architectures = ["arm64"]
  compatible_runtimes      = ["python3.13"]
  description              = "shop"
  license_info             = "MIT"
}

resource "aws_lambda_layer_version" "kept" {
  layer_name   = "kept"
  s3_bucket    = aws_s3_bucket.base.id
  s3_key       = aws_s3_object.code.key
  skip_destroy = true
}

# moto takes any file.
resource "aws_lambda_layer_version" "from_file" {
  layer_name   = "from-file"
  filename     = abspath("../certificate.pem")
  skip_destroy = false
}

resource "aws_lambda_layer_version" "hashed" {
  layer_name       = "hashed"
  filename         = abspath("../certificate.pem")
  source_code_hash = "c2hvcA=="
}

resource "aws_lambda_alias" "live" {
  function_name    = aws_lambda_function.base.function_name
  name             = "live"
  function_version = "$LATEST"
}

resource "aws_lambda_alias" "function_arn" {
  function_name    = aws_lambda_function.image.arn
  name             = "live"
  function_version = "$LATEST"
}

resource "aws_lambda_function_event_invoke_config" "qualified" {
  function_name = aws_lambda_function.base.function_name
  qualifier     = aws_lambda_alias.live.name
}

resource "aws_lambda_function_event_invoke_config" "function_arn" {
  function_name = aws_lambda_function.image.arn
}

resource "aws_lambda_function_url" "qualified" {
  function_name      = aws_lambda_function.base.function_name
  qualifier          = aws_lambda_alias.live.name
  authorization_type = "AWS_IAM"
}

resource "aws_lambda_function_url" "function_arn" {
  function_name      = aws_lambda_function.image.arn
  authorization_type = "AWS_IAM"
}

resource "aws_lambda_permission" "source" {
  function_name    = aws_lambda_function.base.function_name
  statement_id     = "source"
  action           = "lambda:InvokeFunction"
  principal        = "s3.amazonaws.com"
  source_account   = "123456789012"
  source_arn       = aws_s3_bucket.base.arn
  principal_org_id = "o-shop"
}

resource "aws_lambda_permission" "qualified" {
  function_name       = aws_lambda_function.base.function_name
  qualifier           = aws_lambda_alias.live.name
  statement_id_prefix = "shop-"
  action              = "lambda:InvokeFunction"
  principal           = "events.amazonaws.com"
}

resource "aws_lambda_permission" "url" {
  function_name          = aws_lambda_function.image.function_name
  action                 = "lambda:InvokeFunctionUrl"
  principal              = "*"
  function_url_auth_type = "AWS_IAM"
  source_account         = "123456789012"
}

resource "aws_lambda_permission" "token" {
  function_name      = aws_lambda_function.zip.function_name
  action             = "lambda:InvokeFunction"
  principal          = "alexa-appkit.amazon.com"
  event_source_token = "shop"
  source_account     = "123456789012"
}

resource "aws_lambda_event_source_mapping" "stream" {
  function_name               = aws_lambda_function.base.arn
  event_source_arn            = aws_kinesis_stream.base.arn
  starting_position           = "AT_TIMESTAMP"
  starting_position_timestamp = "2026-01-01T00:00:00Z"
}

resource "aws_lambda_event_source_mapping" "function_name" {
  function_name    = aws_lambda_function.base.function_name
  event_source_arn = aws_sqs_queue.base.arn
}

resource "aws_api_gateway_rest_api" "document" {
  name       = "document"
  parameters = { basepath = "ignore" }
  body       = jsonencode({ openapi = "3.0.1", info = { title = "document", version = "1" }, paths = {} })
}

resource "aws_api_gateway_method" "get" {
  rest_api_id        = aws_api_gateway_rest_api.base.id
  resource_id        = aws_api_gateway_rest_api.base.root_resource_id
  http_method        = "GET"
  authorization      = "NONE"
  request_models     = { "application/json" = "Empty" }
  request_parameters = { "method.request.header.Team" = true }
}

resource "aws_api_gateway_integration" "get" {
  rest_api_id             = aws_api_gateway_rest_api.base.id
  resource_id             = aws_api_gateway_rest_api.base.root_resource_id
  http_method             = aws_api_gateway_method.get.http_method
  type                    = "HTTP"
  uri                     = "https://base.example"
  integration_http_method = "POST"
  passthrough_behavior    = "NEVER"
  request_parameters      = { "integration.request.header.Team" = "'shop'" }
  request_templates       = { "application/json" = "{}" }
}

resource "aws_api_gateway_deployment" "plain" {
  rest_api_id = aws_api_gateway_integration.get.rest_api_id
}

resource "aws_api_gateway_deployment" "triggers" {
  rest_api_id = aws_api_gateway_integration.get.rest_api_id
  triggers    = { version = "1" }
}

resource "aws_api_gateway_deployment" "variables" {
  rest_api_id = aws_api_gateway_integration.get.rest_api_id
  variables   = { team = "shop" }
}

resource "aws_api_gateway_stage" "variables" {
  rest_api_id   = aws_api_gateway_rest_api.base.id
  deployment_id = aws_api_gateway_deployment.plain.id
  stage_name    = "live"
  variables     = { team = "shop" }
}

resource "aws_apigatewayv2_api" "quick" {
  name            = "quick"
  protocol_type   = "HTTP"
  route_key       = "GET /"
  target          = aws_lambda_function.base.arn
  credentials_arn = aws_iam_role.base.arn
}

resource "aws_apigatewayv2_integration" "queue" {
  api_id              = aws_apigatewayv2_api.base.id
  integration_type    = "AWS_PROXY"
  integration_subtype = "SQS-SendMessage"
  credentials_arn     = aws_iam_role.base.arn
  request_parameters  = { QueueUrl = "shop", MessageBody = "shop" }
}

resource "aws_apigatewayv2_stage" "variables" {
  api_id          = aws_apigatewayv2_api.base.id
  name            = "live"
  stage_variables = { team = "shop" }
}

resource "aws_cloudwatch_event_bus" "policy" {
  name = "policy"
}

resource "aws_cloudwatch_event_bus_policy" "bus" {
  event_bus_name = aws_cloudwatch_event_bus.policy.name
  policy         = local.resource_policy
}

resource "aws_cloudwatch_event_permission" "bus" {
  event_bus_name = aws_cloudwatch_event_bus.base.name
  principal      = "111111111111"
  statement_id   = "shop"
}

resource "aws_cloudwatch_event_rule" "prefixed" {
  name_prefix    = "shop-"
  event_bus_name = aws_cloudwatch_event_bus.base.name
  event_pattern  = jsonencode({ source = ["shop"] })
}

resource "aws_cloudwatch_event_rule" "default_bus" {
  name           = "default-bus"
  event_bus_name = "default"
  event_pattern  = jsonencode({ source = ["shop"] })
}

resource "aws_cloudwatch_event_target" "named" {
  rule           = aws_cloudwatch_event_rule.prefixed.name
  event_bus_name = aws_cloudwatch_event_bus.base.name
  target_id      = "named"
  arn            = aws_sqs_queue.base.arn
}

resource "aws_scheduler_schedule_group" "named" {
  name = "named"
}

resource "aws_scheduler_schedule_group" "prefixed" {
  name_prefix = "shop-"
}

resource "aws_scheduler_schedule" "named" {
  name                = "named"
  group_name          = aws_scheduler_schedule_group.named.name
  schedule_expression = "rate(1 day)"
  flexible_time_window {
    mode = "OFF"
  }
  target {
    arn      = aws_lambda_function.base.arn
    role_arn = aws_iam_role.base.arn
  }
}

resource "aws_scheduler_schedule" "prefixed" {
  name_prefix         = "shop-"
  schedule_expression = "rate(1 day)"
  flexible_time_window {
    mode = "OFF"
  }
  target {
    arn      = aws_lambda_function.base.arn
    role_arn = aws_iam_role.base.arn
  }
}

resource "aws_pipes_pipe" "stream" {
  name     = "stream"
  role_arn = aws_iam_role.base.arn
  source   = aws_kinesis_stream.base.arn
  target   = aws_lambda_function.base.arn
  source_parameters {
    kinesis_stream_parameters {
      starting_position           = "AT_TIMESTAMP"
      starting_position_timestamp = "2026-01-01T00:00:00Z"
    }
  }
}

resource "aws_pipes_pipe" "table" {
  name_prefix = "shop-"
  role_arn    = aws_iam_role.base.arn
  source      = "arn:aws:dynamodb:eu-west-1:123456789012:table/base/stream/1"
  target      = aws_lambda_function.base.arn
  source_parameters {
    dynamodb_stream_parameters {
      starting_position = "LATEST"
    }
  }
}

resource "aws_pipes_pipe" "active_mq" {
  name     = "active-mq"
  role_arn = aws_iam_role.base.arn
  source   = "arn:aws:mq:eu-west-1:123456789012:broker:shop:b-1"
  target   = aws_lambda_function.base.arn
  source_parameters {
    activemq_broker_parameters {
      queue_name = "orders"
      credentials {
        basic_auth = aws_secretsmanager_secret.base.arn
      }
    }
  }
}

resource "aws_pipes_pipe" "rabbit_mq" {
  name     = "rabbit-mq"
  role_arn = aws_iam_role.base.arn
  source   = "arn:aws:mq:eu-west-1:123456789012:broker:shop:b-2"
  target   = aws_lambda_function.base.arn
  source_parameters {
    rabbitmq_broker_parameters {
      queue_name   = "orders"
      virtual_host = "shop"
      credentials {
        basic_auth = aws_secretsmanager_secret.base.arn
      }
    }
  }
}

resource "aws_pipes_pipe" "managed_kafka" {
  name     = "managed-kafka"
  role_arn = aws_iam_role.base.arn
  source   = "arn:aws:kafka:eu-west-1:123456789012:cluster/shop/1"
  target   = aws_lambda_function.base.arn
  source_parameters {
    managed_streaming_kafka_parameters {
      topic_name        = "orders"
      starting_position = "LATEST"
    }
  }
}

resource "aws_pipes_pipe" "own_kafka" {
  name     = "own-kafka"
  role_arn = aws_iam_role.base.arn
  source   = "smk://base.example:9092"
  target   = aws_lambda_function.base.arn
  source_parameters {
    self_managed_kafka_parameters {
      topic_name                   = "orders"
      starting_position            = "LATEST"
      consumer_group_id            = "shop"
      additional_bootstrap_servers = ["other.example:9092"]
    }
  }
}
