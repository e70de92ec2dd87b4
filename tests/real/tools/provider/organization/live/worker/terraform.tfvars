nat_gateway   = "{{network module.vpc.aws_nat_gateway.this id}}"
orders_stream = "{{data module.orders.aws_dynamodb_table.this stream_arn}}"
listener      = "{{web module.balancer.aws_lb_listener.this arn}}"
