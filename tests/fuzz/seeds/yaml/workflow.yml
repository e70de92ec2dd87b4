on: [push, workflow_call]
env: { TF_VAR_team: core }
defaults: { run: { working-directory: live } }
jobs:
  deploy:
    strategy:
      matrix:
        stack: [web, { name: db }]
        include: [{ stack: dns, region: eu }]
        exclude: [{ stack: web }]
    environment: { name: "${{ matrix.stack }}" }
    if: ${{ vars['ENABLED'] == 'é' }}
    steps:
      - uses: acme/apply@v1
        with: { variables: "a = 1" }
      - working-directory: live/${{ matrix.stack }}
        env:
          TF_VAR_realm: é-${{ vars.REALM }}-${{ env.TF_VAR_team }}
          TF_WORKSPACE: prod
        run: |
          tofu plan -var-file=a.tfvars -out=plan
          tofu apply plan
