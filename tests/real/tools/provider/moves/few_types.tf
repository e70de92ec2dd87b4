resource "aws_dynamodb_table" "orders" {
  name         = "orders"
  billing_mode = "PAY_PER_REQUEST"
  hash_key     = "order"

  attribute {
    name = "order"
    type = "S"
  }
}

resource "aws_s3_bucket" "invoices" {
  bucket        = "acme-invoices"
  force_destroy = true
}

resource "aws_sns_topic" "events" {
  for_each = toset(["paid", "shipped"])
  name     = each.key
}

output "table" {
  value = aws_dynamodb_table.orders.arn
}
