terraform {
  backend "s3" {
    bucket = "states"
    key    = "b"
    region = "eu-west-1"
  }
}

resource "aws_s3_bucket" "files" {
  bucket = "files-one"
}

resource "google_pubsub_topic" "events" {
  name   = "events"
  labels = { gantrycd_resource-identity-realm = "live" }
}
