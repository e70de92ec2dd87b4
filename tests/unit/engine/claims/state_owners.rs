//! Tests for finding the stack whose state a `terraform_remote_state` data source reads.
//!
//! Stack `web` tries to read the state of `net`. The result `net Always` means that it depends on
//! `net` both now and after the next apply, and `""` that no stack matches.

use gantrycd_analysis::{Analyzer, Snapshot};
use gantrycd_base::text::Source;
use gantrycd_support::fixture::{Fixture, check};
use indoc::{formatdoc, indoc};

const S3: &str = r#"bucket = "b", key = "k""#;

/// Returns a `terraform` block with a backend. `arguments` are separated by commas, so that the
/// same string can be passed to [`data`].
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
fn data(kind: &str, config: &str, more: &str) -> String {
    formatdoc! {r#"
        data "terraform_remote_state" "x" {{
          backend = "{kind}"
          config = {{ {config} }}
          {more}
        }}
    "#}
}

/// Builds the stacks `net` and `web` from their blocks, which may be followed by more files.
fn workspace(net: &str, web: &str) -> Fixture {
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

/// Builds a [`workspace`] and [describes](describe) its dependencies.
fn owners(net: &str, web: &str) -> String {
    describe(&workspace(net, web).snapshot())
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
        let find =
            |owner: &str, reader: &str| owners(&backend(kind, owner), &data(kind, reader, ""));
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
    assert_eq!(owners(&backend("oss", S3), &data("cos", S3, "")), "");
    for partial in ["", r#"bucket = "", key = """#] {
        assert_eq!(
            owners(&backend("s3", partial), &data("s3", partial, "")),
            ""
        );
    }
}

#[test]
fn same_bucket_and_key_match_only_on_the_same_server() {
    let kubeconfig = r#"secret_suffix = "s", config_path = "kubeconfig""#;
    for (kind, owner, reader, expected) in [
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
        ("oss", "", r#"prefix = "env:""#, "net Always"),
        ("oss", "", r#"prefix = """#, ""),
        ("kubernetes", kubeconfig, kubeconfig, ""),
    ] {
        let net = backend(kind, &format!("{S3}, {owner}"));
        let web = data(kind, &format!("{S3}, {reader}"), "");
        assert_eq!(owners(&net, &web), expected, "{web}");
    }
}

#[test]
fn equivalent_spellings_of_a_backend_match_the_same_stack() {
    let cloud = r#"organization = "o", workspaces = { name = "n" }"#;
    for (net, web) in [
        (
            String::new(),
            data(
                "local",
                r#"path = "${path.module}/../net/terraform.tfstate""#,
                "",
            ),
        ),
        (
            backend("local", r#"path = "x""#),
            data("local", r#"path = "../net/x""#, ""),
        ),
        (
            backend("remote", cloud).replace(r#"backend "remote""#, "cloud"),
            data("remote", cloud, ""),
        ),
        (
            backend("pg", r#"conn_str = "postgres://a:secret@host/db""#),
            data(
                "pg",
                r#"conn_str = "postgres://b@host/db?sslmode=require""#,
                "",
            ),
        ),
    ] {
        assert_eq!(owners(&net, &web), "net Always", "{web}");
    }
    // The same relative path refers to a different file in each stack.
    let relative = r#"path = "x""#;
    assert_eq!(
        owners(&backend("local", relative), &data("local", relative, "")),
        ""
    );
}

#[test]
fn workspace_argument_selects_the_stack_of_that_terraform_workspace() {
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
            owners(&net, &data("s3", config, workspace)),
            expected,
            "{workspace}"
        );
    }
}

#[test]
fn remote_state_can_select_a_workspace_by_its_full_storage_key() {
    let blue = "#- net/terraform.tfstate.d/blue/terraform.tfstate\naws_vpc.v\n";
    let azure = r#"storage_account_name = "a", container_name = "c""#;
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
        let web = data(kind, &format!("{common}, {reader}"), "");
        assert_eq!(
            owners(&(net.clone() + blue), &web),
            "net@blue Always",
            "{kind}"
        );
        assert_eq!(owners(&net, &web), "net Always", "{kind}");
        assert_eq!(owners(&net, &web.replace("blue", "blue/x")), "", "{kind}");
    }
}

#[test]
fn reading_an_unknown_workspace_reports_no_cycle_and_needs_a_unique_match() {
    let (other, in_prod) = (r#"bucket = "b", key = "web""#, r#"workspace = "prod""#);
    let net = backend("s3", S3) + &data("s3", other, "");
    let web = backend("s3", other) + &data("s3", S3, in_prod);
    check(&formatdoc! {"
        #- net/main.tf
        {net}#- web/main.tf
        {web}"});
    assert_eq!(owners(&net, &web), "web Always, net Always");

    let twin = format!("{}#- twin/main.tf\n{0}", backend("s3", S3));
    assert_eq!(owners(&twin, &data("s3", S3, in_prod)), "");
    let tagged = backend(
        "remote",
        r#"organization = "o", workspaces = { tags = ["t"] }"#,
    );
    let named = data(
        "remote",
        r#"organization = "o", workspaces = { name = "n" }"#,
        "",
    );
    assert_eq!(owners(&tagged, &named), "");
}

#[test]
fn a_backend_can_use_locals_and_variables() {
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
        (
            indoc! {r#"
                locals { key = var.key }
                variable "key" { default = "k" }
                #- x.tfvars
                key = "x"
            "#},
            "",
        ),
        ("locals { key = local.key }\n", ""),
    ] {
        assert_eq!(
            owners(&(computed.clone() + rest), &data("s3", S3, "")),
            expected,
            "{rest}"
        );
    }
}

#[test]
fn a_backend_file_completes_the_backend_block() {
    let files = indoc! {r#"
        #- net/dev.tfbackend
        bucket = "other"
        #- net/prod.tfbackend
        bucket = "b"
    "#};
    let net = backend("s3", r#"key = "k""#) + files;
    assert_eq!(owners(&net, &data("s3", S3, "")), "net@prod Always");
    // `dev` is the name of a backend file, not of a Terraform workspace.
    let in_dev = data("s3", S3, r#"workspace = "dev""#);
    assert_eq!(owners(&net, &in_dev), "net@prod Always");
}

#[test]
fn count_and_state_decide_whether_a_dependency_exists_before_or_after_apply() {
    let recorded = "#- web/terraform.tfstate\ndata.terraform_remote_state.x[0]\n";
    for (more, rest, expected) in [
        ("count = 1", recorded, "net Always"),
        ("count = 2", recorded, "net Always, net AfterApply"),
        ("count = 0", recorded, "net UntilApply"),
        ("count = var.unknown", recorded, "net Always"),
        ("count = var.unknown", "", ""),
        ("count = 0", "", ""),
        ("# gantrycd:resource-identity: ignore=true", "", ""),
        // `web` reads its own state.
        ("", &backend("s3", S3), ""),
    ] {
        assert_eq!(
            owners(&backend("s3", S3), &(data("s3", S3, more) + rest)),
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
        {}", data("s3", S3, "")};
    let fixture = workspace(&backend("s3", S3), &web);
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    analyzer.update(&mut workspace);
    // The last column is the number of resource instances in `web`.
    for (file, text, expected, row_count) in [
        (
            "n/main.tf",
            "# another module\n".to_owned(),
            "net Always",
            1,
        ),
        (
            "m/main.tf",
            data("s3", S3, r#"workspace = "blue""#),
            "net Always",
            1,
        ),
        ("net/main.tf", backend("s3", other), "", 1),
        ("m/main.tf", data("s3", other, ""), "net Always", 1),
        ("m/main.tf", String::new(), "", 0),
    ] {
        workspace.open_document(&fixture.path(file), Source::new(&text));
        let (snapshot, _) = analyzer.update(&mut workspace);
        assert_eq!(describe(&snapshot), expected, "{text}");
        assert_eq!(snapshot.stacks.plan_at(1).rows.len(), row_count, "{text}");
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
