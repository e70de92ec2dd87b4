cat <<-END > a.auto.tfvars
	realm = "$(echo 'é)' `date`)"
	END
echo "TF_VAR_realm=${{ vars.REALM }}" >> "$GITHUB_ENV"
export TF_CLI_ARGS_apply="-var=a=b"
for stack in ~/live/*; do (cd $stack && terraform apply -auto-approve <<< yes); done
