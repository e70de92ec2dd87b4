resource "aws_instance" "aws_iam_instance_profile" {
  ami                  = "ami-12c6146b"
  instance_type        = "t3.micro"
  iam_instance_profile = "web"
}

resource "aws_launch_configuration" "aws_iam_instance_profile" {
  image_id             = "ami-12c6146b"
  instance_type        = "t3.micro"
  iam_instance_profile = "web"
}

resource "aws_launch_template" "aws_iam_instance_profile" {
  iam_instance_profile {
    name = "web"
  }
}
