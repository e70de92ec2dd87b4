//! Tests for finding the stack whose state a `terraform_remote_state` data source reads.
//!
//! Stack `web` tries to read the state of `net`. A result names the stack that matches, and says
//! when the dependency exists: `Always`, only `UntilApply` or only `AfterApply`. It is empty if no
//! stack matches. `net@blue` is `net` with the Terraform workspace or backend file `blue`.
//!
//! In a fixture, `#- path` starts a file, and each line of a state is a resource address followed
//! by its attributes. A `^^^ code: text` line expects a finding above it whose message contains
//! `text`.

use gantrycd_analysis::{Analyzer, Snapshot};
use gantrycd_base::text::Source;
use gantrycd_support::fixture::{Fixture, check};
use indoc::{formatdoc, indoc};

/// The location of the state of `net` in most tests.
const S3: &str = r#"bucket = "b", key = "k""#;

/// Returns a `terraform` block with a backend. `arguments` are separated by commas, so that the
/// same string can be passed to [`remote_state`]. A map argument, such as `workspaces`, becomes a
/// block.
fn backend(kind: &str, arguments: &str) -> String {
    let arguments = arguments.replace(", ", "\n").replace("= {", "{");
    formatdoc! {r#"
        terraform {{
          backend "{kind}" {{
            {arguments}
          }}
        }}
    "#}
}

/// Returns a `terraform_remote_state` data source. `more` is an extra line for its body.
fn remote_state(kind: &str, config: &str, more: &str) -> String {
    formatdoc! {r#"
        data "terraform_remote_state" "x" {{
          backend = "{kind}"
          config = {{ {config} }}
          {more}
        }}
    "#}
}

/// Builds the stacks `net` and `web` from their blocks, which may be followed by more files.
fn net_and_web(net: &str, web: &str) -> Fixture {
    Fixture::new(&formatdoc! {r#"
        #- net/main.tf
        resource "aws_vpc" "v" {{}}
        {net}#- web/provider.tf
        provider "aws" {{
          region = "eu-west-1"
        }}
        #- web/main.tf
        {web}"#})
}

/// Formats each dependency as the name of the stack being read, followed by its `Timing`.
fn describe(snapshot: &Snapshot) -> String {
    let lines = snapshot.dependencies().map(|dependency| {
        format!(
            "{} {:?}",
            snapshot.stacks.plan(dependency.owner.stack).name,
            dependency.timing
        )
    });
    lines.collect::<Vec<_>>().join(", ")
}

/// Builds a [`net_and_web`] fixture and [describes](describe) its dependencies.
fn dependencies(net: &str, web: &str) -> String {
    describe(&net_and_web(net, web).snapshot())
}

#[test]
fn remote_state_matches_only_if_every_location_argument_is_known_and_equal() {
    for (kind, arguments) in [
        ("s3", S3),
        ("gcs", r#"bucket = "b", prefix = "p""#),
        (
            "azurerm",
            r#"storage_account_name = "a", container_name = "c", key = "k", environment = "e", metadata_host = "h""#,
        ),
        ("oss", r#"bucket = "b", prefix = "p", key = "k""#),
        ("s3", r#"bucket = "b", key = "k", endpoint = "e""#),
        ("s3", r#"bucket = "b", key = "k", endpoints = { s3 = "e" }"#),
        ("gcs", r#"bucket = "b", storage_custom_endpoint = "e""#),
        (
            "cos",
            r#"bucket = "b", region = "r", endpoint = "e", domain = "d""#,
        ),
        ("oci", r#"bucket = "b", region = "r", namespace = "n""#),
        ("consul", r#"address = "a", datacenter = "d", path = "p""#),
        (
            "kubernetes",
            r#"secret_suffix = "s", host = "h", config_context = "c", config_path = "~/k""#,
        ),
        (
            "kubernetes",
            r#"secret_suffix = "s", config_context_cluster = "c", config_paths = ["../k"]"#,
        ),
        (
            "pg",
            r#"conn_str = "postgres:///db?sslmode=disable&host=h""#,
        ),
        ("http", r#"address = "https://example.com/a""#),
        ("kubernetes", r#"namespace = "n", secret_suffix = "s""#),
        (
            "pg",
            r#"conn_str = "postgres://host/db", schema_name = "s""#,
        ),
        (
            "remote",
            r#"hostname = "h", organization = "o", workspaces = { name = "n" }"#,
        ),
        ("local", r#"path = "../states/net""#),
    ] {
        // `owner` is the arguments of the backend, and `reader` those of the data source.
        let find = |owner: &str, reader: &str| {
            dependencies(&backend(kind, owner), &remote_state(kind, reader, ""))
        };
        // Arguments that don't locate the state may differ or be unknown.
        let locked = format!("{arguments}, lock = true");
        assert_eq!(
            find(&locked, &format!("{arguments}, token = var.token")),
            "net Always",
            "{kind}"
        );
        // Append to each string in turn, just before its closing quote, to make it different or
        // unknown.
        for (end, _) in arguments.match_indices('"').skip(1).step_by(2) {
            let append = |suffix| [&arguments[..end], suffix, &arguments[end..]].concat();
            let (other, unknown) = (append("2"), append("${var.unknown}"));
            assert_eq!(find(arguments, &other), "", "{other}");
            assert_eq!(find(&unknown, &unknown), "", "{unknown}");
        }
    }
    // Different types of backend never match.
    assert_eq!(
        dependencies(&backend("oss", S3), &remote_state("cos", S3, "")),
        ""
    );
    // Neither do two locations that are equally incomplete.
    for partial in ["", r#"bucket = "", key = """#] {
        assert_eq!(
            dependencies(&backend("s3", partial), &remote_state("s3", partial, "")),
            ""
        );
    }
}

#[test]
fn remote_state_matches_only_a_backend_on_the_same_server_or_aws_partition() {
    let kubeconfig = r#"secret_suffix = "s", config_path = "kubeconfig""#;
    // Each case is the backend type, the extra arguments of the backend and of the data source, and
    // the result. Both also get the arguments in `S3`, which `pg` and `kubernetes` ignore.
    for (kind, owner, reader, expected) in [
        // A bucket name is unique within an AWS partition, so the region only matters if it is in
        // another one, such as China.
        (
            "s3",
            r#"region = "eu-west-1""#,
            "region = var.x",
            "net Always",
        ),
        (
            "s3",
            r#"region = "cn-north-1""#,
            r#"region = "eu-west-1""#,
            "",
        ),
        // A custom endpoint must be the same, however it is spelled.
        (
            "s3",
            r#"endpoint = "e""#,
            r#"endpoints = { s3 = "e" }"#,
            "net Always",
        ),
        ("s3", r#"endpoint = "e""#, "", ""),
        (
            "s3",
            r#"endpoint = "https://e/""#,
            r#"endpoint = "https://e""#,
            "net Always",
        ),
        // PostgreSQL needs the same host and database, and both must be given.
        (
            "pg",
            r#"conn_str = "host=h dbname=d user=a""#,
            r#"conn_str = "dbname=d host=h""#,
            "net Always",
        ),
        (
            "pg",
            r#"conn_str = "host=h dbname=d""#,
            r#"conn_str = "host=h dbname=e""#,
            "",
        ),
        (
            "pg",
            r#"conn_str = "dbname=d""#,
            r#"conn_str = "dbname=d""#,
            "",
        ),
        // The default prefix is `env:`.
        ("oss", "", r#"prefix = "env:""#, "net Always"),
        ("oss", "", r#"prefix = """#, ""),
        // The relative path refers to a different file in each stack.
        ("kubernetes", kubeconfig, kubeconfig, ""),
    ] {
        let net = backend(kind, &format!("{S3}, {owner}"));
        let web = remote_state(kind, &format!("{S3}, {reader}"), "");
        assert_eq!(dependencies(&net, &web), expected, "{web}");
    }
}

#[test]
fn remote_state_matches_a_backend_that_describes_the_same_location_differently() {
    let cloud = r#"organization = "o", workspaces = { name = "n" }"#;
    for (net, web) in [
        // Without a backend, the state is in `terraform.tfstate`.
        (
            String::new(),
            remote_state(
                "local",
                r#"path = "${path.module}/../net/terraform.tfstate""#,
                "",
            ),
        ),
        (
            backend("local", r#"path = "x""#),
            remote_state("local", r#"path = "../net/x""#, ""),
        ),
        // A `cloud` block is read through the `remote` backend.
        (
            backend("remote", cloud).replace(r#"backend "remote""#, "cloud"),
            remote_state("remote", cloud, ""),
        ),
        // Credentials and connection options don't locate the state.
        (
            backend("pg", r#"conn_str = "postgres://a:secret@host/db""#),
            remote_state(
                "pg",
                r#"conn_str = "postgres://b@host/db?sslmode=require""#,
                "",
            ),
        ),
    ] {
        assert_eq!(dependencies(&net, &web), "net Always", "{web}");
    }
    // The same relative path refers to a different file in each stack.
    let relative = r#"path = "x""#;
    assert_eq!(
        dependencies(
            &backend("local", relative),
            &remote_state("local", relative, "")
        ),
        ""
    );
}

#[test]
fn remote_state_with_a_workspace_argument_reads_the_stack_of_that_workspace() {
    // `net` only has state for the Terraform workspace `blue`.
    let net = backend("s3", S3) + "#- net/terraform.tfstate.d/blue/terraform.tfstate\naws_vpc.v\n";
    for (config, workspace, expected) in [
        (S3, r#"workspace = "blue""#, "net@blue Always"),
        (
            r#"bucket = "b", key = "env:/blue/k""#,
            "",
            "net@blue Always",
        ),
        (S3, r#"workspace = "green""#, ""),
        (S3, "workspace = var.unknown", ""),
    ] {
        assert_eq!(
            dependencies(&net, &remote_state("s3", config, workspace)),
            expected,
            "{workspace}"
        );
    }
}

#[test]
fn remote_state_can_select_a_workspace_by_its_full_storage_key() {
    let blue = "#- net/terraform.tfstate.d/blue/terraform.tfstate\naws_vpc.v\n";
    let azure = r#"storage_account_name = "a", container_name = "c""#;
    // Each case is the backend type, the arguments that both sides share, those of the backend, and
    // those by which the data source spells out where the workspace `blue` is stored.
    for (kind, common, owner, reader) in [
        (
            "s3",
            r#"bucket = "b""#,
            r#"key = "k", workspace_key_prefix = "envs""#,
            r#"key = "envs/blue/k""#,
        ),
        ("azurerm", azure, r#"key = "k""#, r#"key = "kenv:blue""#),
        (
            "consul",
            r#"address = "a""#,
            r#"path = "p""#,
            r#"path = "p-env:blue""#,
        ),
        (
            "oss",
            r#"bucket = "b""#,
            r#"key = "k""#,
            r#"key = "blue/k""#,
        ),
        (
            "cos",
            r#"bucket = "b""#,
            r#"prefix = "p""#,
            r#"prefix = "p/blue""#,
        ),
        (
            "oci",
            r#"bucket = "b""#,
            r#"key = "k""#,
            r#"key = "tf-state-env/blue/k""#,
        ),
    ] {
        let net = backend(kind, &format!("{common}, {owner}"));
        let web = remote_state(kind, &format!("{common}, {reader}"), "");
        assert_eq!(
            dependencies(&(net.clone() + blue), &web),
            "net@blue Always",
            "{kind}"
        );
        // Without state for `blue`, there is no stack `net@blue`, so the dependency is on `net`.
        assert_eq!(dependencies(&net, &web), "net Always", "{kind}");
        // A workspace name can't contain a slash.
        assert_eq!(
            dependencies(&net, &web.replace("blue", "blue/x")),
            "",
            "{kind}"
        );
    }
}

#[test]
fn remote_state_of_a_workspace_with_no_known_state_is_a_dependency_but_not_a_cycle() {
    let (other, in_prod) = (r#"bucket = "b", key = "web""#, r#"workspace = "prod""#);
    // The stacks read each other, but `web` reads the workspace `prod`, which may not be the one
    // that reads `web`. `check` therefore expects no findings.
    let net = backend("s3", S3) + &remote_state("s3", other, "");
    let web = backend("s3", other) + &remote_state("s3", S3, in_prod);
    check(&formatdoc! {"
        #- net/main.tf
        {net}#- web/main.tf
        {web}"});
    assert_eq!(dependencies(&net, &web), "web Always, net Always");

    // Nothing matches if a second stack has the same backend, or if the backend selects its
    // workspaces by tags.
    let twin = format!("{}#- twin/main.tf\n{0}", backend("s3", S3));
    assert_eq!(dependencies(&twin, &remote_state("s3", S3, in_prod)), "");
    let tagged = backend(
        "remote",
        r#"organization = "o", workspaces = { tags = ["t"] }"#,
    );
    let named = remote_state(
        "remote",
        r#"organization = "o", workspaces = { name = "n" }"#,
        "",
    );
    assert_eq!(dependencies(&tagged, &named), "");
}

#[test]
fn backend_key_is_evaluated_from_locals_and_variables() {
    let computed = backend("s3", r#"bucket = "b", key = local.key"#);
    for (rest, expected) in [
        ("locals { key = \"k\" }\n", "net Always"),
        (
            indoc! {r#"
                locals { key = var.key }
                variable "key" { default = "k" }
            "#},
            "net Always",
        ),
        (
            indoc! {r#"
                locals { key = var.key }
                variable "key" {}
                #- net/terraform.tfvars
                key = "k"
            "#},
            "net Always",
        ),
        // `x.tfvars` could override the default through `-var-file`, so the key is unknown.
        (
            indoc! {r#"
                locals { key = var.key }
                variable "key" { default = "k" }
                #- x.tfvars
                key = "x"
            "#},
            "",
        ),
        // A cyclic local is unknown too.
        ("locals { key = local.key }\n", ""),
    ] {
        assert_eq!(
            dependencies(&(computed.clone() + rest), &remote_state("s3", S3, "")),
            expected,
            "{rest}"
        );
    }
}

#[test]
fn remote_state_matches_a_bucket_set_in_a_tfbackend_file() {
    let files = indoc! {r#"
        #- net/dev.tfbackend
        bucket = "other"
        #- net/prod.tfbackend
        bucket = "b"
    "#};
    let net = backend("s3", r#"key = "k""#) + files;
    assert_eq!(
        dependencies(&net, &remote_state("s3", S3, "")),
        "net@prod Always"
    );
    // `dev` is the name of a backend file, not of a Terraform workspace.
    let in_dev = remote_state("s3", S3, r#"workspace = "dev""#);
    assert_eq!(dependencies(&net, &in_dev), "net@prod Always");
}

#[test]
fn remote_state_dependency_starts_or_ends_with_the_apply_that_changes_its_count() {
    let state_with_one_instance = "#- web/terraform.tfstate\ndata.terraform_remote_state.x[0]\n";
    // Each case is a line in the data source, what follows the data source, and the result.
    for (more, rest, expected) in [
        ("count = 1", state_with_one_instance, "net Always"),
        (
            "count = 2",
            state_with_one_instance,
            "net Always, net AfterApply",
        ),
        ("count = 0", state_with_one_instance, "net UntilApply"),
        // If `count` is unknown, only the state shows whether there is an instance.
        ("count = var.unknown", state_with_one_instance, "net Always"),
        ("count = var.unknown", "", ""),
        // The data source is disabled or ignored.
        ("count = 0", "", ""),
        ("# gantrycd:resource-identity: ignore=true", "", ""),
        // `web` reads its own state.
        ("", &backend("s3", S3), ""),
    ] {
        assert_eq!(
            dependencies(&backend("s3", S3), &(remote_state("s3", S3, more) + rest)),
            expected,
            "{more}"
        );
    }
}

#[test]
fn dependency_is_updated_when_the_data_source_or_the_backend_is_edited() {
    let other = r#"bucket = "b", key = "other""#;
    let calls = indoc! {r#"
        module "m" {
          source = "../m"
        }
        module "n" {
          source = "../n"
        }
    "#};
    let web = formatdoc! {"
        {calls}#- n/main.tf
        #- m/main.tf
        {}", remote_state("s3", S3, "")};
    let fixture = net_and_web(&backend("s3", S3), &web);
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    analyzer.update(&mut workspace);
    // The data source is in module `m`. Each step replaces a file, on top of the earlier steps, and
    // gives the expected dependency and the number of data source instances (`rows`) in `web`.
    for (file, text, expected, instances_in_web) in [
        (
            "n/main.tf",
            "# another module\n".to_owned(),
            "net Always",
            1,
        ),
        // Another Terraform workspace of the same backend still belongs to `net`.
        (
            "m/main.tf",
            remote_state("s3", S3, r#"workspace = "blue""#),
            "net Always",
            1,
        ),
        // `net` moves its state, the data source follows it, and is finally deleted.
        ("net/main.tf", backend("s3", other), "", 1),
        ("m/main.tf", remote_state("s3", other, ""), "net Always", 1),
        ("m/main.tf", String::new(), "", 0),
    ] {
        workspace.open_document(&fixture.path(file), Source::new(&text));
        let (snapshot, _) = analyzer.update(&mut workspace);
        assert_eq!(describe(&snapshot), expected, "{text}");
        assert_eq!(
            snapshot.stacks.plan_at(1).rows.len(),
            instances_in_web,
            "{text}"
        );
    }
}

#[test]
fn cycle_through_remote_state_and_an_ordinary_data_source_is_reported() {
    check(indoc! {r#"
        #- net/main.tf
        data "aws_s3_bucket" "b" {}
        ^^^^^^^^^^^^^^^^^^^^^^^^ dependency-cycle: reads an object in stack `web`, which depends on stack `net`
        #- net/terraform.tfstate
        data.aws_s3_bucket.b arn=arn:aws:s3:::b
        #- web/main.tf
        resource "aws_s3_bucket" "b" {}
        data "terraform_remote_state" "net" {
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ dependency-cycle: The next apply creates a dependency cycle with stack `net`: `data.terraform_remote_state.net` reads the state of stack `net`, which depends on stack `web`: web → net → web.
          backend = "local"
          config  = { path = "../net/terraform.tfstate" }
        }
        #- web/terraform.tfstate
        aws_s3_bucket.b arn=arn:aws:s3:::b
    "#});
}
