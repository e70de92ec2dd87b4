terraform {
  backend "gcs" {
    bucket = "states"
    prefix = "a"
  }
}

provider "google" {
  project = "acme-prod"
}

resource "google_storage_bucket" "assets" {
  name     = "shop-assets"
  location = "EU"
}

resource "google_compute_router" "edge" {
  for_each = { inherited = "europe-west1", late = "europe-west1", other = "us-east1" }
  name     = each.key
  region   = each.value
  network  = "default"
}

resource "google_compute_disk" "data" {
  name = "data"
  zone = "europe-west1-b"
}

resource "google_pubsub_topic" "orders" {
  name = "orders"
}
