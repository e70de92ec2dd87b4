# .github/settings.hcl
environments {
  prune = true
  items = [
    {
      name                     = "production"
      wait_timer               = 15 # minutes
      reviewers                = [{ team = "platform" }, { user = "ada" }]
      prevent_self_review      = true
      can_admins_bypass        = false
      deployment_branch_policy = { branches = ["main"], tags = ["v*"] }
      variables = [
        { name = "AWS_ROLE_ARN", value = "arn:aws:iam::111122223333:role/deploy" },
        { name = "REALM", value = "live" },
      ]
    },
    { name = "staging", variables = [{ name = "REALM", value = "staging" }] },
  ]
}

variables = [{ name = "AWS_REGION", value = "eu-west-1" }]
