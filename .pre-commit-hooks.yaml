# https://pre-commit.com
- id: gantrycd-ls
  name: gantrycd-ls check
  description: Finds conflicts and breaking changes between Terraform or OpenTofu stacks.
  entry: gantrycd-ls check
  language: rust
  # a finding can depend on several stacks, so the hook always checks the whole repository
  pass_filenames: false
  # pre-commit has no file type for .tofu
  files: '\.(tf|tofu|tfvars|tfbackend|hcl|tfstate)$|\.(tf|tofu|tfvars)\.json$|^\.github/.*\.ya?ml$'
  require_serial: true
