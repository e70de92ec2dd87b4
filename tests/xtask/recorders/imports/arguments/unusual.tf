# Arguments that few users set. moto does not check the objects that they name.

locals {
  subnets    = [aws_subnet.base.id, aws_subnet.other.id]
  containers = jsonencode([{ name = "shop", image = "shop", memory = 128 }])
}

resource "aws_alb" "customer_pool" {
  name                     = "alb-pool"
  subnets                  = local.subnets
  customer_owned_ipv4_pool = "ipv4pool-coip-1"
}

resource "aws_alb_target_group" "control_port" {
  name                = "alb-control"
  port                = 80
  protocol            = "HTTP"
  vpc_id              = aws_vpc.base.id
  target_control_port = 3000
}

resource "aws_cloudwatch_event_connection" "oauth_parameters" {
  name               = "oauth-parameters"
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
        body {
          key   = "shop"
          value = "not-a-real-secret"
        }
        query_string {
          key   = "shop"
          value = "not-a-real-secret"
        }
      }
    }
  }
}

resource "aws_ebs_snapshot" "outpost" {
  volume_id   = aws_ebs_volume.source.id
  outpost_arn = "arn:aws:outposts:eu-west-1:123456789012:outpost/op-0123456789abcdef0"
}

resource "aws_ebs_snapshot" "source" {
  volume_id = aws_ebs_volume.source.id
}

resource "aws_ebs_volume" "outpost" {
  availability_zone = "eu-west-1a"
  size              = 1
  outpost_arn       = "arn:aws:outposts:eu-west-1:123456789012:outpost/op-0123456789abcdef0"
}

resource "aws_ebs_volume" "source" {
  availability_zone = "eu-west-1a"
  size              = 1
}

resource "aws_ecs_task_definition" "windows_files" {
  family                = "windows-files"
  container_definitions = local.containers
  volume {
    name = "files"
    fsx_windows_file_server_volume_configuration {
      file_system_id = "fs-1"
      root_directory = "shop"
      authorization_config {
        credentials_parameter = aws_secretsmanager_secret.base.arn
        domain                = "base.example"
      }
    }
  }
}

resource "aws_ecs_task_definition" "bucket_files" {
  family                = "bucket-files"
  container_definitions = local.containers
  volume {
    name = "files"
    s3files_volume_configuration {
      file_system_arn         = "arn:aws:s3files:eu-west-1:123456789012:file-system/fs-1"
      access_point_arn        = "arn:aws:s3files:eu-west-1:123456789012:file-system/fs-1/access-point/fsap-1"
      root_directory          = "/"
      transit_encryption_port = 2999
    }
  }
}

resource "aws_efs_mount_target" "ipv6" {
  file_system_id = aws_efs_file_system.base.id
  subnet_id      = aws_subnet.base.id
  ipv6_address   = "2001:db8::1"
}

resource "aws_eip" "address_pool" {
  domain       = "vpc"
  ipam_pool_id = "ipam-pool-1"
}

resource "aws_eip" "by_address" {
  domain = "vpc"
}

resource "aws_eip_association" "by_address" {
  public_ip   = aws_eip.by_address.public_ip
  instance_id = aws_instance.plain.id
}

resource "aws_eks_cluster" "automatic" {
  name     = "automatic"
  role_arn = aws_iam_role.base.arn
  vpc_config {
    subnet_ids = local.subnets
  }
  compute_config {
    enabled       = true
    node_pools    = ["system"]
    node_role_arn = aws_iam_role.base.arn
  }
  kubernetes_network_config {
    elastic_load_balancing {
      enabled = true
    }
  }
  storage_config {
    block_storage {
      enabled = true
    }
  }
}

resource "aws_eks_cluster" "outpost" {
  name     = "outpost"
  role_arn = aws_iam_role.base.arn
  vpc_config {
    subnet_ids = local.subnets
  }
  outpost_config {
    outpost_arns                = ["arn:aws:outposts:eu-west-1:123456789012:outpost/op-0123456789abcdef0"]
    control_plane_instance_type = "m5.large"
    control_plane_placement {
      group_name = "shop"
    }
  }
}

resource "aws_eks_node_group" "template_name" {
  cluster_name  = aws_eks_cluster.base.name
  node_role_arn = aws_iam_role.base.arn
  subnet_ids    = local.subnets
  scaling_config {
    desired_size = 1
    min_size     = 1
    max_size     = 1
  }
  launch_template {
    name    = aws_launch_template.base.name
    version = "1"
  }
}

resource "aws_elasticache_cluster" "outpost" {
  cluster_id            = "outpost"
  engine                = "memcached"
  engine_version        = "1.6.17"
  node_type             = "cache.t3.micro"
  num_cache_nodes       = 1
  outpost_mode          = "single-outpost"
  preferred_outpost_arn = "arn:aws:outposts:eu-west-1:123456789012:outpost/op-0123456789abcdef0"
}

resource "aws_instance" "plain" {
  ami           = "ami-12c6146b"
  instance_type = "t3.micro"
  subnet_id     = aws_subnet.base.id
}

resource "aws_instance" "host" {
  ami                = "ami-12c6146b"
  instance_type      = "t3.micro"
  host_id            = "h-1"
  placement_group_id = "pg-1"
}

resource "aws_instance" "ipv6" {
  ami                 = "ami-12c6146b"
  instance_type       = "t3.micro"
  subnet_id           = aws_subnet.base.id
  enable_primary_ipv6 = true
  ipv6_addresses      = ["2001:db8::2"]
}

resource "aws_instance" "disk_from_snapshot" {
  ami           = "ami-12c6146b"
  instance_type = "t3.micro"
  ebs_block_device {
    device_name = "/dev/sdf"
    snapshot_id = aws_ebs_snapshot.source.id
    volume_type = "gp3"
    iops        = 3000
    throughput  = 125
  }
}

resource "aws_kinesis_firehose_delivery_stream" "iceberg" {
  name        = "iceberg"
  destination = "iceberg"
  iceberg_configuration {
    append_only = true
    catalog_arn = "arn:aws:glue:eu-west-1:123456789012:catalog"
    role_arn    = aws_iam_role.base.arn
    s3_configuration {
      bucket_arn = aws_s3_bucket.other.arn
      role_arn   = aws_iam_role.base.arn
    }
  }
}

resource "aws_kinesis_firehose_delivery_stream" "private_search" {
  name        = "private-search"
  destination = "elasticsearch"
  elasticsearch_configuration {
    domain_arn = "arn:aws:es:eu-west-1:123456789012:domain/shop"
    index_name = "orders"
    role_arn   = aws_iam_role.base.arn
    s3_configuration {
      bucket_arn = aws_s3_bucket.other.arn
      role_arn   = aws_iam_role.base.arn
    }
    vpc_config {
      role_arn           = aws_iam_role.base.arn
      security_group_ids = [aws_security_group.base.id]
      subnet_ids         = local.subnets
    }
  }
}

resource "aws_kinesis_firehose_delivery_stream" "redshift_secret" {
  name        = "redshift-secret"
  destination = "redshift"
  redshift_configuration {
    cluster_jdbcurl = "jdbc:redshift://base.example:5439/shop"
    data_table_name = "orders"
    role_arn        = aws_iam_role.base.arn
    secrets_manager_configuration {
      enabled    = true
      secret_arn = aws_secretsmanager_secret.base.arn
    }
    s3_configuration {
      bucket_arn = aws_s3_bucket.other.arn
      role_arn   = aws_iam_role.base.arn
    }
  }
}

resource "aws_kinesis_firehose_delivery_stream" "snowflake_secret" {
  name        = "snowflake-secret"
  destination = "snowflake"
  snowflake_configuration {
    account_url = "https://shop.snowflakecomputing.com"
    database    = "shop"
    schema      = "shop"
    table       = "orders"
    role_arn    = aws_iam_role.base.arn
    secrets_manager_configuration {
      enabled    = true
      secret_arn = aws_secretsmanager_secret.base.arn
    }
    s3_configuration {
      bucket_arn = aws_s3_bucket.other.arn
      role_arn   = aws_iam_role.base.arn
    }
  }
}

resource "aws_kms_key" "own_store" {
  custom_key_store_id = "cks-1"
  xks_key_id          = "shop"
}

resource "aws_lambda_event_source_mapping" "topics" {
  function_name     = aws_lambda_function.base.arn
  event_source_arn  = aws_kinesis_stream.base.arn
  topics            = ["orders"]
  starting_position = "LATEST"
  amazon_managed_kafka_event_source_config {
    consumer_group_id = "shop"
  }
}

resource "aws_lambda_event_source_mapping" "queues" {
  function_name    = aws_lambda_function.base.arn
  event_source_arn = aws_sqs_queue.base.arn
  queues           = ["orders"]
}

resource "aws_lb" "customer_pool" {
  name                     = "lb-pool"
  subnets                  = local.subnets
  customer_owned_ipv4_pool = "ipv4pool-coip-1"
}

resource "aws_lb_target_group" "control_port" {
  name                = "lb-control"
  port                = 80
  protocol            = "HTTP"
  vpc_id              = aws_vpc.base.id
  target_control_port = 3000
}

resource "aws_mq_broker" "replica" {
  broker_name                         = "replica"
  engine_type                         = "ActiveMQ"
  engine_version                      = "5.17.6"
  host_instance_type                  = "mq.t3.micro"
  data_replication_mode               = "CRDR"
  data_replication_primary_broker_arn = "arn:aws:mq:us-east-1:123456789012:broker:shop:b-1"
  user {
    username = "shop"
    password = "not-a-real-secret"
  }
}

resource "aws_networkfirewall_firewall" "gateway" {
  name                = "gateway"
  transit_gateway_id  = aws_ec2_transit_gateway.base.id
  firewall_policy_arn = "arn:aws:network-firewall:eu-west-1:123456789012:firewall-policy/shop"
  availability_zone_mapping {
    availability_zone_id = "euw1-az1"
  }
}

resource "aws_rds_cluster" "storage" {
  cluster_identifier          = "storage"
  engine                      = "postgres"
  storage_type                = "io1"
  allocated_storage           = 100
  iops                        = 1000
  db_cluster_instance_class   = "db.m5d.large"
  master_username             = "shop"
  manage_master_user_password = true
}

resource "aws_subnet" "outpost" {
  vpc_id            = aws_vpc.base.id
  cidr_block        = "10.0.5.0/24"
  availability_zone = "eu-west-1a"
  outpost_arn       = "arn:aws:outposts:eu-west-1:123456789012:outpost/op-0123456789abcdef0"
}

resource "aws_subnet" "address_pool" {
  vpc_id              = aws_vpc.base.id
  ipv4_netmask_length = 24
  ipv4_ipam_pool_id   = "ipam-pool-1"
}

resource "aws_vpc" "address_pool" {
  ipv4_netmask_length = 24
  ipv4_ipam_pool_id   = "ipam-pool-1"
}

resource "aws_vpc" "ipv6_pool" {
  cidr_block          = "10.8.0.0/16"
  ipv6_ipam_pool_id   = "ipam-pool-1"
  ipv6_netmask_length = 56
}

resource "aws_vpc_endpoint" "domains" {
  vpc_id              = aws_vpc.base.id
  service_name        = "com.amazonaws.eu-west-1.sqs"
  vpc_endpoint_type   = "Interface"
  private_dns_enabled = true
  dns_options {
    private_dns_preference        = "SPECIFIED_DOMAINS_ONLY"
    private_dns_specified_domains = ["base.example"]
  }
}

resource "aws_vpc_endpoint" "resource" {
  vpc_id                     = aws_vpc.base.id
  vpc_endpoint_type          = "Resource"
  resource_configuration_arn = "arn:aws:vpc-lattice:eu-west-1:123456789012:resourceconfiguration/rcfg-1"
}

resource "aws_vpc_ipv4_cidr_block_association" "address_pool" {
  vpc_id              = aws_vpc.other.id
  ipv4_netmask_length = 24
  ipv4_ipam_pool_id   = "ipam-pool-1"
}
