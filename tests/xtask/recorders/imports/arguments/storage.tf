# Buckets, disks, queues, streams and catalogs.

resource "aws_s3_bucket" "prefixed" {
  bucket_prefix       = "shop-"
  object_lock_enabled = false
}

resource "aws_s3_bucket" "settings" {
  bucket              = "settings"
  bucket_namespace    = "global"
  object_lock_enabled = true
}

resource "aws_s3_bucket" "lock_block" {
  bucket = "lock-block"
  object_lock_configuration {
    object_lock_enabled = "Enabled"
  }
}

resource "aws_s3_bucket_accelerate_configuration" "owner" {
  bucket                = aws_s3_bucket.base.id
  expected_bucket_owner = "123456789012"
  status                = "Enabled"
}

resource "aws_s3_bucket_acl" "owner" {
  bucket                = aws_s3_bucket.base.id
  expected_bucket_owner = "123456789012"
  acl                   = "private"
}

resource "aws_s3_bucket_cors_configuration" "owner" {
  bucket                = aws_s3_bucket.base.id
  expected_bucket_owner = "123456789012"
  cors_rule {
    allowed_methods = ["GET"]
    allowed_origins = ["*"]
  }
}

resource "aws_s3_bucket_lifecycle_configuration" "owner" {
  bucket                = aws_s3_bucket.base.id
  expected_bucket_owner = "123456789012"
  rule {
    id     = "archive"
    status = "Enabled"
    filter {
      prefix = "logs/"
    }
    transition {
      date          = "2030-01-01T00:00:00Z"
      storage_class = "GLACIER"
    }
  }
}

resource "aws_s3_bucket_logging" "owner" {
  bucket                = aws_s3_bucket.base.id
  expected_bucket_owner = "123456789012"
  target_bucket         = aws_s3_bucket_acl.logs.bucket
  target_prefix         = "logs/"
}

resource "aws_s3_bucket_object_lock_configuration" "owner" {
  bucket                = aws_s3_bucket.locked.id
  expected_bucket_owner = "123456789012"
  object_lock_enabled   = "Enabled"
  token                 = "not-a-real-secret"
  rule {
    default_retention {
      mode = "GOVERNANCE"
      days = 1
    }
  }
}

resource "aws_s3_bucket_replication_configuration" "token" {
  bucket = aws_s3_bucket.locked.id
  role   = aws_iam_role.base.arn
  token  = "not-a-real-secret"
  rule {
    id     = "copy"
    status = "Enabled"
    destination {
      bucket = aws_s3_bucket.other.arn
    }
  }
}

resource "aws_s3_bucket_server_side_encryption_configuration" "owner" {
  bucket                = aws_s3_bucket.base.id
  expected_bucket_owner = "123456789012"
  rule {
    apply_server_side_encryption_by_default {
      sse_algorithm = "AES256"
    }
  }
}

resource "aws_s3_bucket_website_configuration" "owner" {
  bucket                = aws_s3_bucket.base.id
  expected_bucket_owner = "123456789012"
  index_document {
    suffix = "index.html"
  }
}

resource "aws_s3_object" "content" {
  bucket   = aws_s3_bucket.other.id
  key      = "content.txt"
  content  = "shop"
  metadata = { team = "shop" }
}

resource "aws_s3_bucket_object" "content" {
  bucket   = aws_s3_bucket.other.id
  key      = "older.txt"
  content  = "shop"
  metadata = { team = "shop" }
}

resource "aws_s3_access_point" "private" {
  name              = "private"
  bucket            = aws_s3_bucket.other.id
  account_id        = "123456789012"
  bucket_account_id = "123456789012"
  public_access_block_configuration {
    block_public_acls       = false
    block_public_policy     = false
    ignore_public_acls      = true
    restrict_public_buckets = true
  }
  vpc_configuration {
    vpc_id = aws_vpc.base.id
  }
}

resource "aws_s3_account_public_access_block" "account" {
  account_id = "123456789012"
}

resource "aws_s3vectors_vector_bucket" "encrypted" {
  vector_bucket_name       = "encrypted"
  encryption_configuration = [{ sse_type = "aws:kms", kms_key_arn = aws_kms_key.base.arn }]
}

resource "aws_ebs_volume" "encrypted" {
  availability_zone    = "eu-west-1a"
  size                 = 10
  type                 = "io2"
  iops                 = 100
  encrypted            = true
  kms_key_id           = aws_kms_key.base.arn
  multi_attach_enabled = true
}

resource "aws_ebs_volume" "plain" {
  availability_zone    = "eu-west-1a"
  size                 = 1
  encrypted            = false
  multi_attach_enabled = false
}

resource "aws_ebs_snapshot" "described" {
  volume_id   = aws_ebs_volume.plain.id
  description = "shop"
}

resource "aws_ebs_volume" "from_snapshot" {
  availability_zone = "eu-west-1a"
  snapshot_id       = aws_ebs_snapshot.described.id
}

resource "aws_efs_file_system" "encrypted" {
  availability_zone_name = "eu-west-1a"
  creation_token         = "shop"
  encrypted              = true
  kms_key_id             = aws_kms_key.base.arn
}

resource "aws_efs_file_system" "plain" {
  encrypted        = false
  performance_mode = "maxIO"
}

resource "aws_efs_access_point" "user" {
  file_system_id = aws_efs_file_system.base.id
  posix_user {
    uid            = 1000
    gid            = 1000
    secondary_gids = [1001]
  }
  root_directory {
    path = "/shop"
    creation_info {
      owner_uid   = 1000
      owner_gid   = 1000
      permissions = "755"
    }
  }
}

resource "aws_efs_mount_target" "address" {
  file_system_id  = aws_efs_file_system.base.id
  subnet_id       = aws_subnet.base.id
  ip_address      = "10.0.0.30"
  ip_address_type = "IPV4_ONLY"
}

resource "aws_backup_vault" "encrypted" {
  name        = "encrypted"
  kms_key_arn = aws_kms_key.base.arn
}

resource "aws_backup_vault" "locked" {
  name = "locked"
}

resource "aws_backup_vault_lock_configuration" "changeable" {
  backup_vault_name   = aws_backup_vault.locked.name
  changeable_for_days = 3
  min_retention_days  = 1
  max_retention_days  = 30
}

resource "aws_sqs_queue" "fifo" {
  name       = "shop.fifo"
  fifo_queue = true
}

resource "aws_sqs_queue" "prefixed" {
  name_prefix = "shop-"
  fifo_queue  = false
}

resource "aws_sqs_queue" "prefixed_fifo" {
  name_prefix = "shop-"
  fifo_queue  = true
}

resource "aws_sns_topic" "fifo" {
  name       = "shop.fifo"
  fifo_topic = true
}

resource "aws_sns_topic" "prefixed" {
  name_prefix = "shop-"
  fifo_topic  = false
}

resource "aws_mq_broker" "private" {
  broker_name         = "private"
  engine_type         = "ActiveMQ"
  engine_version      = "5.17.6"
  host_instance_type  = "mq.t3.micro"
  deployment_mode     = "SINGLE_INSTANCE"
  publicly_accessible = false
  subnet_ids          = [aws_subnet.base.id]
  encryption_options {
    kms_key_id        = aws_kms_key.base.arn
    use_aws_owned_key = false
  }
  user {
    username = "shop"
    password = "not-a-real-secret"
  }
  ldap_server_metadata {
    hosts                    = ["base.example"]
    role_base                = "ou=roles"
    role_search_matching     = "(member={0})"
    user_base                = "ou=users"
    user_search_matching     = "(uid={0})"
    service_account_username = "shop"
    service_account_password = "not-a-real-secret"
  }
}

resource "aws_mq_broker" "rabbit" {
  broker_name         = "rabbit"
  engine_type         = "RabbitMQ"
  engine_version      = "3.13"
  host_instance_type  = "mq.t3.micro"
  publicly_accessible = true
  user {
    username = "shop"
    password = "not-a-real-secret"
  }
}

resource "aws_kinesis_firehose_delivery_stream" "stream" {
  name        = "stream"
  destination = "extended_s3"
  kinesis_source_configuration {
    kinesis_stream_arn = aws_kinesis_stream.base.arn
    role_arn           = aws_iam_role.base.arn
  }
  extended_s3_configuration {
    bucket_arn = aws_s3_bucket.other.arn
    role_arn   = aws_iam_role.base.arn
    dynamic_partitioning_configuration {
      enabled = true
    }
  }
}

resource "aws_kinesis_firehose_delivery_stream" "http" {
  name        = "http"
  destination = "http_endpoint"
  http_endpoint_configuration {
    url        = "https://base.example"
    role_arn   = aws_iam_role.base.arn
    access_key = "not-a-real-secret"
    secrets_manager_configuration {
      enabled = false
    }
    s3_configuration {
      bucket_arn = aws_s3_bucket.other.arn
      role_arn   = aws_iam_role.base.arn
    }
  }
}

resource "aws_kinesis_firehose_delivery_stream" "redshift" {
  name        = "redshift"
  destination = "redshift"
  redshift_configuration {
    cluster_jdbcurl = "jdbc:redshift://base.example:5439/shop"
    data_table_name = "orders"
    role_arn        = aws_iam_role.base.arn
    username        = "shop"
    password        = "not-a-real-secret"
    s3_configuration {
      bucket_arn = aws_s3_bucket.other.arn
      role_arn   = aws_iam_role.base.arn
    }
  }
}

resource "aws_kinesis_firehose_delivery_stream" "snowflake" {
  name        = "snowflake"
  destination = "snowflake"
  snowflake_configuration {
    account_url    = "https://shop.snowflakecomputing.com"
    database       = "shop"
    schema         = "shop"
    table          = "orders"
    role_arn       = aws_iam_role.base.arn
    user           = "shop"
    private_key    = "not-a-real-secret"
    key_passphrase = "not-a-real-secret"
    s3_configuration {
      bucket_arn = aws_s3_bucket.other.arn
      role_arn   = aws_iam_role.base.arn
    }
  }
}

resource "aws_kinesis_firehose_delivery_stream" "elasticsearch" {
  name        = "elasticsearch"
  destination = "elasticsearch"
  elasticsearch_configuration {
    domain_arn     = "arn:aws:es:eu-west-1:123456789012:domain/shop"
    index_name     = "orders"
    role_arn       = aws_iam_role.base.arn
    s3_backup_mode = "AllDocuments"
    s3_configuration {
      bucket_arn = aws_s3_bucket.other.arn
      role_arn   = aws_iam_role.base.arn
    }
  }
}

resource "aws_kinesis_firehose_delivery_stream" "splunk" {
  name        = "splunk"
  destination = "splunk"
  splunk_configuration {
    hec_endpoint = "https://base.example"
    secrets_manager_configuration {
      enabled    = true
      secret_arn = aws_secretsmanager_secret.base.arn
      role_arn   = aws_iam_role.base.arn
    }
    s3_configuration {
      bucket_arn = aws_s3_bucket.other.arn
      role_arn   = aws_iam_role.base.arn
    }
  }
}

resource "aws_cloudwatch_log_group" "named" {
  name            = "named"
  log_group_class = "INFREQUENT_ACCESS"
}

resource "aws_cloudwatch_log_group" "prefixed" {
  name_prefix = "shop-"
}

resource "aws_cloudwatch_log_resource_policy" "named" {
  policy_name     = "named"
  policy_document = local.resource_policy
}

resource "aws_prometheus_workspace" "encrypted" {
  kms_key_arn = aws_kms_key.base.arn
}

resource "aws_glue_catalog_database" "catalog" {
  name       = "shop"
  catalog_id = "123456789012"
  parameters = { team = "shop" }
}

resource "aws_glue_catalog_table" "catalog" {
  name          = "orders"
  database_name = aws_glue_catalog_database.catalog.name
  catalog_id    = "123456789012"
  parameters    = { team = "shop" }
}

resource "aws_glue_catalog_table" "iceberg" {
  name          = "iceberg"
  database_name = aws_glue_catalog_database.catalog.name
  table_type    = "EXTERNAL_TABLE"
  open_table_format_input {
    iceberg_input {
      metadata_operation = "CREATE"
      version            = "2"
    }
  }
}

resource "aws_glue_connection" "password" {
  name       = "password"
  catalog_id = "123456789012"
  connection_properties = {
    JDBC_CONNECTION_URL = "jdbc:mysql://base.example/shop"
    USERNAME            = "shop"
    PASSWORD            = "not-a-real-secret"
  }
}

resource "aws_glue_connection" "authentication" {
  name              = "authentication"
  connection_type   = "MYSQL"
  athena_properties = { spill_bucket = "shop" }
  authentication_configuration {
    authentication_type = "BASIC"
    basic_authentication_credentials {
      username = "shop"
      password = "not-a-real-secret"
    }
  }
}

resource "aws_glue_job" "token" {
  name              = "token"
  role_arn          = aws_iam_role.base.arn
  default_arguments = { "--team" = "shop" }
  command {
    script_location = "s3://base/job.py"
  }
  source_control_details {
    provider      = "GITHUB"
    auth_strategy = "PERSONAL_ACCESS_TOKEN"
    auth_token    = "not-a-real-secret"
  }
}

resource "aws_glue_workflow" "named" {
  name                   = "named"
  default_run_properties = { team = "shop" }
}

resource "aws_glue_trigger" "workflow" {
  name          = "workflow"
  type          = "ON_DEMAND"
  workflow_name = aws_glue_workflow.named.name
  actions {
    job_name = aws_glue_job.token.name
  }
}
