# Databases and caches.

locals {
  subnets  = [aws_subnet.base.id, aws_subnet.other.id]
  password = "not-a-real-secret"
}

resource "aws_db_subnet_group" "named" {
  name       = "named"
  subnet_ids = local.subnets
}

resource "aws_db_subnet_group" "prefixed" {
  name_prefix = "shop-"
  subnet_ids  = local.subnets
}

resource "aws_db_parameter_group" "named" {
  name        = "named"
  family      = "postgres16"
  description = "shop"
}

resource "aws_db_parameter_group" "prefixed" {
  name_prefix = "shop-"
  family      = "postgres16"
}

resource "aws_db_option_group" "named" {
  name                     = "named"
  engine_name              = "mysql"
  major_engine_version     = "8.0"
  option_group_description = "shop"
}

resource "aws_db_option_group" "prefixed" {
  name_prefix          = "shop-"
  engine_name          = "mysql"
  major_engine_version = "8.0"
}

resource "aws_db_event_subscription" "named" {
  name      = "named"
  sns_topic = aws_sns_topic.base.arn
}

resource "aws_db_event_subscription" "prefixed" {
  name_prefix = "shop-"
  sns_topic   = aws_sns_topic.base.arn
}

resource "aws_db_instance" "source" {
  identifier              = "source"
  engine                  = "postgres"
  instance_class          = "db.t3.micro"
  allocated_storage       = 10
  username                = "shop"
  password                = "not-a-real-secret"
  backup_retention_period = 1
  storage_encrypted       = false
}

resource "aws_db_instance" "password" {
  identifier           = "password"
  engine               = "postgres"
  instance_class       = "db.t3.micro"
  allocated_storage    = 10
  availability_zone    = "eu-west-1a"
  db_name              = "shop"
  db_subnet_group_name = aws_db_subnet_group.named.name
  kms_key_id           = aws_kms_key.base.arn
  storage_encrypted    = true
  username             = "shop"
  password             = "not-a-real-secret"
}

resource "aws_db_instance" "write_only" {
  identifier_prefix   = "shop-"
  engine              = "postgres"
  instance_class      = "db.t3.micro"
  allocated_storage   = 10
  username            = "shop"
  password_wo         = local.password
  password_wo_version = 1
}

resource "aws_db_instance" "oracle" {
  identifier                  = "oracle"
  engine                      = "oracle-ee"
  instance_class              = "db.t3.micro"
  allocated_storage           = 10
  backup_target               = "region"
  character_set_name          = "AL32UTF8"
  nchar_character_set_name    = "UTF8"
  custom_iam_instance_profile = "AWSRDSCustomShop"
  username                    = "shop"
  manage_master_user_password = true
}

resource "aws_db_instance" "sql_server" {
  identifier                  = "sql-server"
  engine                      = "sqlserver-ex"
  instance_class              = "db.t3.micro"
  allocated_storage           = 20
  timezone                    = "UTC"
  username                    = "shop"
  manage_master_user_password = true
}

resource "aws_db_snapshot" "source" {
  db_instance_identifier = aws_db_instance.source.identifier
  db_snapshot_identifier = "source"
}

resource "aws_db_instance" "from_snapshot" {
  identifier          = "from-snapshot"
  instance_class      = "db.t3.micro"
  snapshot_identifier = aws_db_snapshot.source.id
}

resource "aws_db_instance" "from_time" {
  identifier     = "from-time"
  instance_class = "db.t3.micro"
  restore_to_point_in_time {
    source_db_instance_identifier = aws_db_instance.source.identifier
    use_latest_restorable_time    = true
  }
}

resource "aws_db_instance" "replica" {
  identifier          = "replica"
  instance_class      = "db.t3.micro"
  replicate_source_db = aws_db_instance.source.identifier
}

resource "aws_db_proxy" "networks" {
  name                           = "shop"
  engine_family                  = "POSTGRESQL"
  role_arn                       = aws_iam_role.base.arn
  vpc_subnet_ids                 = local.subnets
  endpoint_network_type          = "IPV4"
  target_connection_network_type = "IPV4"
  auth {
    secret_arn = aws_secretsmanager_secret.base.arn
  }
}

resource "aws_rds_cluster_parameter_group" "named" {
  name        = "named"
  family      = "aurora-postgresql16"
  description = "shop"
}

resource "aws_rds_cluster_parameter_group" "prefixed" {
  name_prefix = "shop-"
  family      = "aurora-postgresql16"
}

resource "aws_rds_cluster" "source" {
  cluster_identifier = "source"
  engine             = "aurora-postgresql"
  master_username    = "shop"
  master_password    = "not-a-real-secret"
  storage_encrypted  = false
}

resource "aws_rds_cluster" "password" {
  cluster_identifier   = "password"
  engine               = "aurora-postgresql"
  engine_mode          = "provisioned"
  availability_zones   = ["eu-west-1a", "eu-west-1b", "eu-west-1c"]
  database_name        = "shop"
  db_subnet_group_name = aws_db_subnet_group.named.name
  kms_key_id           = aws_kms_key.base.arn
  storage_encrypted    = true
  master_username      = "shop"
  master_password      = "not-a-real-secret"
}

resource "aws_rds_cluster" "write_only" {
  cluster_identifier_prefix  = "shop-"
  engine                     = "aurora-postgresql"
  master_username            = "shop"
  master_password_wo         = local.password
  master_password_wo_version = 1
}

resource "aws_rds_cluster" "source_region" {
  cluster_identifier          = "source-region"
  engine                      = "aurora-postgresql"
  source_region               = "eu-west-1"
  master_username             = "shop"
  manage_master_user_password = true
}

resource "aws_rds_cluster" "scalability" {
  cluster_identifier          = "scalability"
  engine                      = "aurora-postgresql"
  cluster_scalability_type    = "standard"
  db_system_id                = "shop"
  master_username             = "shop"
  manage_master_user_password = true
}

resource "aws_db_cluster_snapshot" "source" {
  db_cluster_identifier          = aws_rds_cluster.source.id
  db_cluster_snapshot_identifier = "source"
}

resource "aws_rds_cluster" "from_snapshot" {
  cluster_identifier  = "from-snapshot"
  engine              = "aurora-postgresql"
  snapshot_identifier = aws_db_cluster_snapshot.source.id
}

resource "aws_rds_cluster" "from_time" {
  cluster_identifier = "from-time"
  engine             = "aurora-postgresql"
  restore_to_point_in_time {
    source_cluster_identifier  = aws_rds_cluster.source.id
    restore_type               = "copy-on-write"
    use_latest_restorable_time = true
  }
}

resource "aws_rds_cluster_instance" "named" {
  identifier                  = "named"
  cluster_identifier          = aws_rds_cluster.password.id
  engine                      = "aurora-postgresql"
  instance_class              = "db.t3.medium"
  availability_zone           = "eu-west-1a"
  custom_iam_instance_profile = "AWSRDSCustomShop"
  db_subnet_group_name        = aws_db_subnet_group.named.name
}

resource "aws_rds_cluster_instance" "prefixed" {
  identifier_prefix  = "shop-"
  cluster_identifier = aws_rds_cluster.password.id
  engine             = "aurora-postgresql"
  instance_class     = "db.t3.medium"
}

resource "aws_rds_cluster_role_association" "feature" {
  db_cluster_identifier = aws_rds_cluster.password.id
  feature_name          = "s3Import"
  role_arn              = aws_iam_role.base.arn
}

resource "aws_rds_global_cluster" "encrypted" {
  global_cluster_identifier = "encrypted"
  engine                    = "aurora-postgresql"
  database_name             = "shop"
  storage_encrypted         = true
}

resource "aws_rds_global_cluster" "plain" {
  global_cluster_identifier = "plain"
  engine                    = "aurora-postgresql"
  storage_encrypted         = false
}

# moto keeps global clusters in this region.
resource "aws_rds_cluster" "primary" {
  region                      = "us-east-1"
  cluster_identifier          = "first-region"
  engine                      = "aurora-postgresql"
  master_username             = "shop"
  manage_master_user_password = true
}

resource "aws_rds_global_cluster" "from_cluster" {
  global_cluster_identifier    = "from-cluster"
  source_db_cluster_identifier = aws_rds_cluster.primary.arn
  force_destroy                = true
}

resource "aws_docdb_subnet_group" "named" {
  name       = "documents"
  subnet_ids = local.subnets
}

resource "aws_docdb_subnet_group" "prefixed" {
  name_prefix = "documents-"
  subnet_ids  = local.subnets
}

resource "aws_docdb_cluster_parameter_group" "named" {
  name        = "documents"
  family      = "docdb5.0"
  description = "shop"
}

resource "aws_docdb_cluster_parameter_group" "prefixed" {
  name_prefix = "documents-"
  family      = "docdb5.0"
}

resource "aws_docdb_cluster" "password" {
  cluster_identifier   = "documents"
  engine               = "docdb"
  availability_zones   = ["eu-west-1a", "eu-west-1b", "eu-west-1c"]
  db_subnet_group_name = aws_docdb_subnet_group.named.name
  kms_key_id           = aws_kms_key.base.arn
  storage_encrypted    = true
  port                 = 27018
  master_username      = "shop"
  master_password      = "not-a-real-secret"
}

resource "aws_docdb_cluster" "write_only" {
  cluster_identifier_prefix  = "documents-"
  storage_encrypted          = false
  master_username            = "shop"
  master_password_wo         = local.password
  master_password_wo_version = 1
}

resource "aws_db_cluster_snapshot" "documents" {
  db_cluster_identifier          = aws_docdb_cluster.write_only.id
  db_cluster_snapshot_identifier = "documents"
}

resource "aws_docdb_cluster" "from_snapshot" {
  cluster_identifier  = "documents-from-snapshot"
  snapshot_identifier = aws_db_cluster_snapshot.documents.id
}

resource "aws_docdb_cluster" "from_time" {
  cluster_identifier = "documents-from-time"
  restore_to_point_in_time {
    source_cluster_identifier  = aws_docdb_cluster.write_only.id
    use_latest_restorable_time = true
  }
}

resource "aws_docdb_cluster_instance" "named" {
  identifier         = "documents"
  cluster_identifier = aws_docdb_cluster.password.id
  engine             = "docdb"
  instance_class     = "db.t3.medium"
  availability_zone  = "eu-west-1a"
}

resource "aws_docdb_cluster_instance" "prefixed" {
  identifier_prefix  = "documents-"
  cluster_identifier = aws_docdb_cluster.password.id
  instance_class     = "db.t3.medium"
}

resource "aws_neptune_subnet_group" "named" {
  name       = "graph"
  subnet_ids = local.subnets
}

resource "aws_neptune_subnet_group" "prefixed" {
  name_prefix = "graph-"
  subnet_ids  = local.subnets
}

resource "aws_neptune_parameter_group" "named" {
  name        = "graph"
  family      = "neptune1.3"
  description = "shop"
}

resource "aws_neptune_parameter_group" "prefixed" {
  name_prefix = "graph-"
  family      = "neptune1.3"
}

resource "aws_neptune_cluster_parameter_group" "named" {
  name        = "graph"
  family      = "neptune1.3"
  description = "shop"
}

resource "aws_neptune_cluster_parameter_group" "prefixed" {
  name_prefix = "graph-"
  family      = "neptune1.3"
}

resource "aws_neptune_cluster" "named" {
  cluster_identifier        = "graph"
  engine                    = "neptune"
  availability_zones        = ["eu-west-1a", "eu-west-1b", "eu-west-1c"]
  neptune_subnet_group_name = aws_neptune_subnet_group.named.name
  kms_key_arn               = aws_kms_key.base.arn
  storage_encrypted         = true
  port                      = 8183
}

resource "aws_neptune_cluster" "prefixed" {
  cluster_identifier_prefix = "graph-"
  storage_encrypted         = false
}

resource "aws_neptune_cluster_instance" "named" {
  identifier                = "graph"
  cluster_identifier        = aws_neptune_cluster.named.id
  engine                    = "neptune"
  instance_class            = "db.t3.medium"
  availability_zone         = "eu-west-1a"
  neptune_subnet_group_name = aws_neptune_subnet_group.named.name
  port                      = 8183
  publicly_accessible       = false
}

resource "aws_neptune_cluster_instance" "prefixed" {
  identifier_prefix   = "graph-"
  cluster_identifier  = aws_neptune_cluster.prefixed.id
  instance_class      = "db.t3.medium"
  publicly_accessible = true
}

resource "aws_redshift_parameter_group" "described" {
  name        = "shop"
  family      = "redshift-1.0"
  description = "shop"
}

resource "aws_dynamodb_table" "indexed" {
  name         = "indexed"
  billing_mode = "PAY_PER_REQUEST"
  hash_key     = "id"
  range_key    = "time"
  dynamic "attribute" {
    for_each = ["id", "time", "price"]
    content {
      name = attribute.value
      type = "S"
    }
  }
  local_secondary_index {
    name               = "price"
    range_key          = "price"
    projection_type    = "INCLUDE"
    non_key_attributes = ["title"]
  }
}

resource "aws_dynamodb_table" "warm" {
  name         = "warm"
  billing_mode = "PAY_PER_REQUEST"
  hash_key     = "id"
  attribute {
    name = "id"
    type = "S"
  }
  warm_throughput {
    read_units_per_second  = 13000
    write_units_per_second = 5000
  }
}

resource "aws_dynamodb_table" "from_name" {
  name                   = "from-name"
  billing_mode           = "PAY_PER_REQUEST"
  restore_source_name    = aws_dynamodb_table.base.name
  restore_to_latest_time = true
}

resource "aws_dynamodb_table" "from_time" {
  name                   = "from-time"
  billing_mode           = "PAY_PER_REQUEST"
  restore_source_name    = aws_dynamodb_table.base.name
  restore_date_time      = "2026-01-01T00:00:00Z"
  restore_to_latest_time = false
}

resource "aws_elasticache_subnet_group" "cache" {
  name       = "cache"
  subnet_ids = local.subnets
}

resource "aws_elasticache_cluster" "memcached" {
  cluster_id                 = "memcached"
  engine                     = "memcached"
  engine_version             = "1.6.17"
  node_type                  = "cache.t3.micro"
  num_cache_nodes            = 1
  availability_zone          = "eu-west-1a"
  network_type               = "ipv4"
  subnet_group_name          = aws_elasticache_subnet_group.cache.name
  transit_encryption_enabled = true
}

resource "aws_elasticache_cluster" "from_snapshot" {
  cluster_id                 = "from-snapshot"
  engine                     = "redis"
  engine_version             = "7.1"
  node_type                  = "cache.t3.micro"
  num_cache_nodes            = 1
  snapshot_name              = "shop"
  transit_encryption_enabled = false
}

resource "aws_elasticache_cluster" "from_file" {
  cluster_id      = "from-file"
  engine          = "redis"
  engine_version  = "7.1"
  node_type       = "cache.t3.micro"
  num_cache_nodes = 1
  snapshot_arns   = ["arn:aws:s3:::base/shop.rdb"]
}

resource "aws_memorydb_subnet_group" "named" {
  name       = "named"
  subnet_ids = local.subnets
}

resource "aws_memorydb_subnet_group" "prefixed" {
  name_prefix = "shop-"
  subnet_ids  = local.subnets
}

resource "aws_memorydb_cluster" "named" {
  name                       = "named"
  acl_name                   = "open-access"
  node_type                  = "db.r6gd.xlarge"
  auto_minor_version_upgrade = false
  data_tiering               = true
  kms_key_arn                = aws_kms_key.base.arn
  network_type               = "ipv4"
  port                       = 6380
  subnet_group_name          = aws_memorydb_subnet_group.named.name
  tls_enabled                = false
}

resource "aws_memorydb_cluster" "from_snapshot" {
  name_prefix                = "shop-"
  acl_name                   = "open-access"
  node_type                  = "db.t4g.small"
  auto_minor_version_upgrade = true
  data_tiering               = false
  snapshot_name              = "shop"
  tls_enabled                = true
}

resource "aws_memorydb_cluster" "from_file" {
  name          = "from-file"
  acl_name      = "open-access"
  node_type     = "db.t4g.small"
  snapshot_arns = ["arn:aws:s3:::base/shop.rdb"]
}

resource "aws_timestreamwrite_database" "metrics" {
  database_name = "metrics"
}

resource "aws_timestreamwrite_table" "partitioned" {
  database_name = aws_timestreamwrite_database.metrics.database_name
  table_name    = "partitioned"
  schema {
    composite_partition_key {
      name                  = "host"
      type                  = "DIMENSION"
      enforcement_in_record = "OPTIONAL"
    }
  }
}
