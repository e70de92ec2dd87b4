scopes = { aws = "123456789012" }
