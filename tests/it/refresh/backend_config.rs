//! Tests that `refresh` fetches the same state that a CI pipeline uses, when the pipeline passes
//! the state's location to `terraform init` with `-backend-config`.
//!
//! `gantrycd-ls init` derives the `backend_config` setting from the workflow. The test compares the
//! result with what real Terraform and OpenTofu make of the same options, using a mock S3 bucket.

use gantrycd_support::example::Example;
use gantrycd_support::mock::{StateBucket, isolated_command, state};
use gantrycd_support::programs::{Tool, with_each_tool};
use indoc::indoc;
use serde_json::Value;

use crate::refresh::run_binary;

/// The pipeline's `terraform init` options. Later ones take precedence, so `common.hcl` overrides
/// the first `bucket`, and the last option overrides the `key` in that file.
const OPTIONS: &str = "-backend-config=bucket=replaced -backend-config=../common.hcl \
                       -backend-config=key=${{ matrix.env }}/${{ matrix.dir }}.tfstate";

/// A GitHub Actions workflow that applies two directories to two environments. [`OPTIONS`] replaces
/// the word `OPTIONS`.
const WORKFLOW: &str = indoc! {"
    jobs:
      apply:
        strategy: { matrix: { dir: [app, net], env: [dev, prod] } }
        defaults: { run: { working-directory: 'live/${{ matrix.dir }}' } }
        steps:
          - run: terraform init OPTIONS -backend-config=token=hunter2
          - run: terraform apply
"};

#[test]
#[ignore = "needs OpenTofu and Terraform"]
fn backend_config_derived_from_a_workflow_fetches_the_same_state_as_the_pipeline() {
    with_each_tool(compare_with_pipeline);
}

/// Runs `gantrycd-ls init` and `refresh` in one copy of a repository and the workflow's `terraform
/// init` in another, and asserts that both arrive at the same bucket and key.
fn compare_with_pipeline(tool: Tool) {
    // The bucket also has state at `file` and `block`, the keys that `common.hcl` and the backend
    // block set. The pipeline overrides both, so neither may be fetched. Each state's lineage is
    // its key.
    let keys = ["dev/app.tfstate", "prod/net.tfstate", "file", "block"];
    let bucket = StateBucket::start(keys.map(|key| (key, state(key, 1))).into());
    let [pipeline, clone] = [Example::empty(), Example::empty()];
    for copy in [&pipeline, &clone] {
        // An `s3` backend with `key = "block"` and no `bucket` argument.
        let backend = bucket.backend("block").replace(r#"bucket = "states""#, "");
        copy.write("live/app/main.tf", &backend);
        copy.write("live/net/main.tf", &backend);
        copy.write("live/common.hcl", "bucket = \"states\"\nkey = \"file\"\n");
        copy.write(
            ".github/workflows/apply.yml",
            WORKFLOW.replace("OPTIONS", OPTIONS),
        );
        copy.write(".git/HEAD", "");
        // An empty CLI configuration for Terraform or OpenTofu.
        copy.write("tool.tfrc", "");
    }
    let run = |arguments| run_binary(&mut isolated_command(tool, &clone, arguments));
    let generated = run("init");
    let settings = clone.read("gantrycd.hcl");
    // The matrix values become placeholders. `{directory:-1}` is the last part of the path.
    assert!(
        settings.contains("\"{environment}/{directory:-1}.tfstate\""),
        "{settings}"
    );
    // The workflow's token is neither saved nor printed.
    assert!(!(settings + &generated.out).contains("hunter2"));
    let refreshed = run("refresh live/app@dev live/net@prod");
    assert_eq!(refreshed.code, Some(0), "{refreshed:?}");

    for (name, environment) in [("app", "dev"), ("net", "prod")] {
        // Run the workflow's `terraform init` step for this entry of the matrix.
        let options = OPTIONS.replace("${{ matrix.dir }}", name);
        let options = options.replace("${{ matrix.env }}", environment);
        let init = Vec::from_iter(
            ["init", "-input=false"]
                .into_iter()
                .chain(options.split(' ')),
        );
        let directory = pipeline.path(&format!("live/{name}"));
        tool.run(&directory, &init, &[("AWS_EC2_METADATA_DISABLED", "true")]);
        // `terraform init` records the backend arguments that it ended up with.
        let record = pipeline.read(&format!("live/{name}/.terraform/terraform.tfstate"));
        let record: Value = serde_json::from_str(&record).unwrap();
        let [bucket, key] =
            ["bucket", "key"].map(|it| record["backend"]["config"][it].as_str().unwrap());

        // The cached state names the location that it came from.
        let cached = clone.read(&format!(".gantrycd/state/live/{name}@{environment}.json"));
        assert!(
            cached.contains(&format!("\"s3:{bucket}/{key}\"")),
            "{cached}"
        );
        let cached: Value = serde_json::from_str(&cached).unwrap();
        assert_eq!(cached["state"]["lineage"], key);
    }
    // Nothing tried to write to the bucket.
    assert_eq!(bucket.0.take_writes(), [""; 0]);
}
