terraform {
  backend "s3" {
    bucket = "states"
    key    = "legacy"
    region = "eu-west-1"
  }
}

resource "aws_s3_bucket" "customer_uploads" {
  bucket = "example-shop-uploads-eu-west-1"
}

resource "aws_s3_bucket_versioning" "customer_uploads" {
  bucket = aws_s3_bucket.customer_uploads.id
}
