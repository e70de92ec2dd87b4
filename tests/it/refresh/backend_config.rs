//! Uses real Terraform and OpenTofu to test that the `backend_config` setting selects the same
//! state as a pipeline's `init` command.

use gantrycd_support::example::Example;
use gantrycd_support::mock::{StateBucket, isolated_command, state};
use gantrycd_support::programs::{Tool, with_each_tool};
use indoc::indoc;
use serde_json::Value;

use crate::refresh::run_binary;

/// The pipeline's `init` options. Later ones take precedence, so `common.hcl` overrides the first
/// `bucket`, and the last option overrides the `key` in that file.
const OPTIONS: &str = "-backend-config=bucket=replaced -backend-config=../common.hcl \
                       -backend-config=key=${{ matrix.env }}/${{ matrix.dir }}.tfstate";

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
fn settings_generated_by_init_fetch_the_same_state_as_the_pipeline() {
    with_each_tool(compare_with_pipeline);
}

/// Runs `gantrycd-ls init` and `refresh` in one copy of a repository and the workflow's `terraform
/// init` in another, and asserts that both arrive at the same bucket and key.
fn compare_with_pipeline(tool: Tool) {
    let keys = ["dev/app.tfstate", "prod/net.tfstate", "file", "block"];
    let bucket = StateBucket::start(keys.map(|key| (key, state(key, 1))).into());
    let [pipeline, clone] = [Example::empty(), Example::empty()];
    for world in [&pipeline, &clone] {
        let backend = bucket.backend("block").replace(r#"bucket = "states""#, "");
        world.write("live/app/main.tf", &backend);
        world.write("live/net/main.tf", &backend);
        world.write("live/common.hcl", "bucket = \"states\"\nkey = \"file\"\n");
        world.write(
            ".github/workflows/apply.yml",
            WORKFLOW.replace("OPTIONS", OPTIONS),
        );
        world.write(".git/HEAD", "");
        world.write("tool.tfrc", "");
    }
    let run = |arguments| run_binary(&mut isolated_command(tool, &clone, arguments));
    let proposed = run("init");
    let settings = clone.read("gantrycd.hcl");
    assert!(
        settings.contains("\"{environment}/{directory:-1}.tfstate\""),
        "{settings}"
    );
    assert!(!(settings + &proposed.out).contains("hunter2"));
    let refreshed = run("refresh live/app@dev live/net@prod");
    assert_eq!(refreshed.code, Some(0), "{refreshed:?}");

    for (name, environment) in [("app", "dev"), ("net", "prod")] {
        let options = OPTIONS.replace("${{ matrix.dir }}", name);
        let options = options.replace("${{ matrix.env }}", environment);
        let init = Vec::from_iter(
            ["init", "-input=false"]
                .into_iter()
                .chain(options.split(' ')),
        );
        let directory = pipeline.path(&format!("live/{name}"));
        tool.run(&directory, &init, &[("AWS_EC2_METADATA_DISABLED", "true")]);
        let record = pipeline.read(&format!("live/{name}/.terraform/terraform.tfstate"));
        let record: Value = serde_json::from_str(&record).unwrap();
        let [bucket, key] =
            ["bucket", "key"].map(|it| record["backend"]["config"][it].as_str().unwrap());

        let inventory = clone.read(&format!(".gantrycd/state/live/{name}@{environment}.json"));
        assert!(
            inventory.contains(&format!("\"s3:{bucket}/{key}\"")),
            "{inventory}"
        );
        let inventory: Value = serde_json::from_str(&inventory).unwrap();
        assert_eq!(inventory["state"]["lineage"], key);
    }
    assert_eq!(bucket.0.take_writes(), [""; 0]);
}
