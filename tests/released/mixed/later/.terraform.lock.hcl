provider "registry.terraform.io/hashicorp/aws" {
  version = "6.46.0"
}
