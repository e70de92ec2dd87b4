# Only the stored schema knows that this type takes no tags.
resource "aws_later_type" "x" {
  tags = { "gantrycd:resource-identity" = "x" }
}

provider "aws" {}
