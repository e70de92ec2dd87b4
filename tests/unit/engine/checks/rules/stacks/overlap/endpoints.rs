//! Tests that objects in a Kubernetes cluster or GitHub organization only conflict if both stacks'
//! providers are proven to use the same endpoint. When it can't be inferred, users declare it in
//! the `scopes` setting of `gantrycd.hcl`.
//!
//! `assert_conflicts` takes the configuration and state of stacks `a` and `b`, and the expected
//! findings as `STACK CODE EFFECT`, or `""` for none. `block` returns a resource named `x`. In the
//! fixtures, `#- path` starts a file and `$0` is the cursor. A state has one line per resource: its
//! address, then attributes such as `.metadata.name=…`, and `alias=…` for its provider.

use gantrycd_support::fixture::{check, hover};
use indoc::{formatdoc, indoc};

use super::{AWS, assert_conflicts, block, forget, workspace};

const ARN: &str = "arn:aws:eks:eu-west-1:111122223333:cluster/prod";
/// The namespace `shop` as it appears in a state file.
const NAMESPACE: &str = "kubernetes_namespace_v1.x .metadata.name=shop";
/// The finding when `b` tries to create an object that `a` already has.
const FAILS: &str = "b same-slot fails";

/// Returns a resource block for the namespace `shop`, with additional `arguments`.
fn namespace(arguments: &str) -> String {
    block(
        "kubernetes_namespace_v1",
        &formatdoc! {r#"
            {arguments}
            metadata {{
              name = "shop"
            }}"#},
    )
}

/// Returns a `kubernetes` provider block.
pub(super) fn provider(arguments: &str) -> String {
    formatdoc! {r#"
        provider "kubernetes" {{
          {arguments}
        }}
    "#}
}

/// Returns a data source for the EKS cluster whose name is the expression `name`.
fn cluster_lookup(name: &str) -> String {
    formatdoc! {r#"
        data "aws_eks_cluster" "x" {{
          name = {name}
        }}
    "#}
}

/// Asserts whether the blocks in `b` are recognized as pointing stack `b` at the cluster `prod`.
/// Stack `a` owns that cluster and a namespace in it, and `b` adds the same namespace, so they
/// conflict exactly if the cluster is the same.
#[track_caller]
fn assert_same_cluster(b: &str, is_same: bool) {
    let output = indoc! {r#"
        output "host" {
          value = try(aws_eks_cluster.x.endpoint, null)
        }
    "#};
    let cluster = block("aws_eks_cluster", r#"name = "prod""#);
    let a = [
        AWS,
        &cluster,
        output,
        &provider("host = aws_eks_cluster.x.endpoint"),
        &namespace(""),
    ]
    .concat();
    let state = format!("aws_eks_cluster.x arn={ARN}\n{NAMESPACE}");
    assert_conflicts(
        [&a, &state],
        [&[AWS, &namespace(""), b].concat(), ""],
        if is_same { FAILS } else { "" },
    );
}

#[test]
fn cluster_endpoint_is_traced_only_through_expressions_that_preserve_it() {
    for (host, is_same) in [
        // `HOST` stands for the endpoint of the cluster `prod`. These expressions preserve it.
        ("HOST", true),
        ("\"https://${HOST}:443\"", true),
        (r#"try(HOST, "")"#, true),
        ("one([HOST])", true),
        (r#"1 < 2 ? HOST : """#, true),
        // These may produce a different address.
        (r#"var.unknown ? HOST : """#, false),
        ("\"${HOST}/clusters/other\"", false),
        ("\"proxy.${HOST}\"", false),
        (r#"replace(HOST, "prod", "test")"#, false),
        ("data.aws_eks_cluster.x.version", false),
    ] {
        let host = host.replace("HOST", "data.aws_eks_cluster.x.endpoint");
        assert_same_cluster(
            &(cluster_lookup("\"prod\"") + &provider(&format!("host = {host}"))),
            is_same,
        );
    }
}

#[test]
fn namespace_does_not_conflict_unless_its_cluster_is_known_to_be_the_same() {
    let provider = provider("host = data.aws_eks_cluster.x.endpoint");
    let ignored =
        "\n# gantrycd:resource-identity: ignore=true\n".to_owned() + &cluster_lookup("\"prod\"");
    // The data source reads another cluster or an unknown one, or has an ignore comment.
    for lookup in [
        cluster_lookup("\"test\""),
        cluster_lookup("var.name"),
        ignored,
    ] {
        assert_same_cluster(&(lookup + &provider), false);
    }
}

#[test]
fn cluster_endpoint_is_traced_through_module_outputs_and_remote_state() {
    let lookup = cluster_lookup("\"prod\"\n  count = 1");
    let module = formatdoc! {r#"
        module "m" {{
          source = "../m"
        }}
        #- m/main.tf
        {lookup}
        output "host" {{
          value = try(data.aws_eks_cluster.x[0].endpoint, null)
        }}
    "#};
    assert_same_cluster(&(provider("host = module.m.host") + &module), true);
    let state = indoc! {r#"
        data "terraform_remote_state" "a" {
          backend = "local"
          config = { path = "../a/terraform.tfstate" }
        }
    "#};
    assert_same_cluster(
        &(provider("host = data.terraform_remote_state.a.outputs.host") + state),
        true,
    );
}

#[test]
fn scopes_setting_takes_precedence_over_the_provider_block() {
    let points_to_prod =
        cluster_lookup("\"prod\"") + &provider("host = data.aws_eks_cluster.x.endpoint");
    let settings = |value: &str| {
        formatdoc! {r#"
            #- gantrycd.hcl
            stack "b" {{
              scopes = {{ kubernetes = {value} }}
            }}
        "#}
    };
    // The provider doesn't reveal its cluster, but the setting does.
    assert_same_cluster(
        &(provider(r#"config_context = "x""#) + &settings(&format!("{ARN:?}"))),
        true,
    );
    // An arbitrary name such as `prod` only matches the same name, not the cluster's ARN, and
    // `null` matches nothing.
    for value in ["\"prod\"", "null"] {
        assert_same_cluster(&format!("{points_to_prod}{}", settings(value)), false);
    }
}

#[test]
fn kubernetes_providers_share_a_cluster_only_if_their_hosts_are_the_same_public_url() {
    let stack = |host: &str| provider(&format!("host = {host:?}")) + &namespace("");
    let public = stack("https://k8s.acme.example");
    for (host, expected) in [
        // Credentials, case and the default port don't matter, but another port or path does.
        ("https://user@K8S.acme.example:443/", FAILS),
        ("https://k8s.acme.example:6443", ""),
        ("https://k8s.acme.example/clusters/2", ""),
    ] {
        assert_conflicts([&public, NAMESPACE], [&stack(host), ""], expected);
    }
    // A private address or a kubeconfig file can mean a different cluster on each machine.
    let private = ["https://10.0.0.1", "https://k8s", "https://k8s.internal"].map(stack);
    for same in private
        .into_iter()
        .chain([provider(r#"config_path = "~/.kube/config""#) + &namespace("")])
    {
        assert_conflicts([&same, NAMESPACE], [&same, ""], "");
    }
}

#[test]
fn each_resource_uses_the_endpoint_of_its_own_provider_alias() {
    let providers = provider(r#"host = "https://a.acme.example""#)
        + &provider(indoc! {r#"
            alias = "dr"
            host = "https://b.acme.example""#});
    let in_dr = providers.clone() + &namespace("provider = kubernetes.dr");
    let recorded = format!("{NAMESPACE} alias=dr");
    // The namespace of `a` is in the cluster of the alias `dr`, so it only conflicts there.
    assert_conflicts([&in_dr, &recorded], [&in_dr, ""], FAILS);
    assert_conflicts(
        [&in_dr, &recorded],
        [&(providers.clone() + &namespace("")), ""],
        "",
    );

    let secret = providers.clone()
        + &block(
            "kubernetes_secret",
            indoc! {r#"
                metadata {
                  name = "s"
                  namespace = "shop"
                }"#},
        );
    let b = [
        &secret,
        "kubernetes_secret.x .metadata.name=s .metadata.namespace=shop",
    ];
    // The secret of `b` is in the default cluster. It's only lost if `a` destroys the namespace
    // there, not in `dr`, and not if a `removed` block (`forget`) keeps the namespace.
    assert_conflicts([&providers, NAMESPACE], b, "a destroys-parent destroys");
    assert_conflicts([&providers, &recorded], b, "");
    assert_conflicts(
        [&(providers + &forget("kubernetes_namespace_v1")), NAMESPACE],
        b,
        "",
    );
}

#[test]
fn hover_shows_the_cluster_or_suggests_the_scopes_setting() {
    for (arguments, expected) in [
        ("host = data.aws_eks_cluster.x.endpoint", ARN),
        (
            r#"config_context = "prod""#,
            r#"scopes = { kubernetes = "NAME" }"#,
        ),
    ] {
        // The cursor is on the `x` in the namespace's header.
        let a = [
            AWS,
            &cluster_lookup("\"prod\""),
            &provider(arguments),
            &namespace("").replace("\"x", "\"$0x"),
        ]
        .concat();
        for state in [NAMESPACE, ""] {
            let text = hover(&workspace([&a, state], ["", ""])).unwrap();
            assert!(text.contains(expected), "{text}");
        }
    }
}

#[test]
fn cluster_in_the_scopes_setting_matches_across_repositories_by_url_but_not_by_name() {
    // Stack `b` is in another repository, which declares the same scope. A URL identifies one
    // cluster everywhere, but the name `prod` may mean a different cluster in each repository.
    let finding = "^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ same-slot: github.com/acme/payments";
    for (scope, mark) in [("https://k8s.acme.example", finding), ("prod", "")] {
        let settings = format!("scopes = {{ kubernetes = {scope:?} }}");
        // Inserts `mark`, the expected finding, below the first line of the namespace's block.
        let stack = |mark| provider("") + &namespace("").replacen("{\n", &format!("{{\n{mark}"), 1);
        let other = "#- github.com/acme/payments";
        let a = stack(mark);
        let b = stack("");
        check(&formatdoc! {"
            #- gantrycd.hcl
            {settings}
            #- a/main.tf
            {a}
            #- a/terraform.tfstate
            output.x
            {other}/gantrycd.hcl
            {settings}
            {other}/b/main.tf
            {b}
            {other}/b/terraform.tfstate
            {NAMESPACE}
        "});
    }
}

#[test]
fn kubernetes_host_from_a_variable_default_is_ignored_if_the_state_shows_another_value() {
    // Both stacks declare the namespace `shop`, in a cluster that depends on `var.env`. Each also
    // has a secret whose name, `NAME`, is filled in below with the name of the stack.
    let stack = [
        indoc! {r#"
            variable "env" {
              default = "dev"
            }
        "#},
        &provider(r#"host = "https://${var.env}.acme.example""#),
        &block(
            "kubernetes_secret",
            indoc! {r#"
                metadata {
                  name = "s"
                  namespace = var.env
                }"#},
        )
        .replace("\"s\"", "NAME"),
        &namespace(""),
    ]
    .concat();
    let secret =
        |name, env| format!("kubernetes_secret.x .metadata.name={name} .metadata.namespace={env}");
    let [a, b] = ["\"a\"", "\"b\""].map(|name| stack.replace("NAME", name));
    // The namespace of the secret in the state of `b` shows which value `var.env` really had.
    for (env, expected) in [("dev", FAILS), ("prod", "")] {
        assert_conflicts(
            [&a, &format!("{NAMESPACE}\n{}", secret("a", "dev"))],
            [&b, &secret("b", env)],
            expected,
        );
    }
}

#[test]
fn cluster_endpoint_is_traced_through_terragrunt_inputs_and_generate_blocks() {
    let output = "dependency.a.outputs.host";
    let generate = |host: &str| {
        let code = provider(&format!(r#"host = "${{{host}}}""#));
        formatdoc! {r#"
            generate "p" {{
              path = "p.tf"
              if_exists = "overwrite"
              contents = <<E
            {code}E
            }}"#}
    };
    let with_variable = provider("host = var.host") + "variable \"host\" {}\n";
    // Each case is the Terraform code of `b`, the rest of its `terragrunt.hcl`, and whether it's
    // known to use the cluster of `a`.
    for (code, terragrunt_blocks, is_same) in [
        // The endpoint is passed as an input, or written into a generated provider block.
        (
            &*with_variable,
            format!("inputs = {{ host = {output} }}"),
            true,
        ),
        ("", generate(output), true),
        // A function may change it.
        ("", generate(&format!("lower({output})")), false),
    ] {
        let dependency = indoc! {r#"
            dependency "a" {
              config_path = "../a"
            }"#};
        assert_same_cluster(
            &formatdoc! {"
                {code}
                #- a/terragrunt.hcl
                #- b/terragrunt.hcl
                {dependency}
                {terragrunt_blocks}"},
            is_same,
        );
    }
}

#[test]
fn github_owner_comes_from_the_provider_block_or_the_scopes_setting() {
    let stack = |owner| {
        let team = block("github_team", r#"name = "ops""#);
        formatdoc! {r#"
            provider "github" {{
              owner = {owner}
            }}
            {team}"#}
    };
    // Each case is the provider's `owner` and the `scopes` setting of `b`. Stack `a` uses `acme`.
    for (owner, declared, expected) in [
        // Owners are compared ignoring case.
        ("\"Acme\"", "", FAILS),
        // Nothing says who the owner is.
        ("null", "", ""),
        // The setting supplies the owner, as a name or URL.
        ("var.unknown", r#"github = "acme""#, FAILS),
        ("null", r#"github = "https://github.com/Acme""#, FAILS),
        (
            "\"acme\"",
            r#"github = "https://api.github.com/acme""#,
            FAILS,
        ),
        // The setting overrides the provider, but providers with different owners never match.
        ("\"acme\"", r#"github = "sandbox""#, ""),
        ("\"labs\"", r#"github = "acme""#, ""),
    ] {
        let blocks = stack(owner);
        let b = formatdoc! {r#"
            {blocks}
            #- gantrycd.hcl
            stack "b" {{
              scopes = {{ {declared} }}
            }}"#};
        assert_conflicts(
            [&stack("\"acme\""), "github_team.x .name=ops"],
            [&b, ""],
            expected,
        );
    }
}
