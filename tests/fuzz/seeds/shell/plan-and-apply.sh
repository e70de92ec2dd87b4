set -e; cd "live/$STACK" # the stack
tofu workspace select -or-create prod
TF_VAR_a=1 tofu -chdir=web plan -var 'b=c d' -var="e=${F:-g}" \
  -var-file=../a.tfvars -out=plan 2>&1 | tee log
if ! terraform apply plan; then exit 1; fi
