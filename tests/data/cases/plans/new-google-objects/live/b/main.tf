provider "google" {
  project = "acme-prod"
  region  = "europe-west1"
  zone    = "europe-west1-b"
}

resource "terraform_data" "later" {}

resource "google_storage_bucket" "assets" {
  name     = "shop-assets"
  location = "EU"
}

resource "google_compute_router" "edge" {
  for_each = { inherited = null, late = terraform_data.later.id, other = "us-east1" }
  name     = each.key
  region   = each.value
  network  = "default"
}

resource "google_compute_disk" "data" {
  name = "data"
}

resource "google_pubsub_topic" "orders" {
  name = var.topic
}

variable "topic" {}
