//! Tests that objects in a cluster or on a server only conflict if their endpoint is proven to be
//! the same.

use gantrycd_support::fixture::{check, hover};
use indoc::{formatdoc, indoc};

use super::{AWS, assert_harm, block, forget, workspace};

const ARN: &str = "arn:aws:eks:eu-west-1:111122223333:cluster/prod";
const NAMESPACE: &str = "kubernetes_namespace_v1.x .metadata.name=shop";
const FAILS: &str = "b same-slot fails";

fn namespace(arguments: &str) -> String {
    block(
        "kubernetes_namespace_v1",
        &format!(r#"{arguments};metadata {{;name = "shop";}}"#),
    )
}

pub(super) fn provider(arguments: &str) -> String {
    format!(r#"provider "kubernetes" {{;{arguments};}};"#).replace(';', "\n")
}

fn cluster_lookup(name: &str) -> String {
    formatdoc! {r#"
        data "aws_eks_cluster" "x" {{
          name = {name}
        }}
    "#}
}

/// Stack `a` has the cluster `prod` and a namespace in it. Stack `b` adds that namespace.
#[track_caller]
fn assert_meets(b: &str, meets: bool) {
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
    assert_harm(
        [&a, &state],
        [&[AWS, &namespace(""), b].concat(), ""],
        if meets { FAILS } else { "" },
    );
}

#[test]
fn the_address_of_a_cluster_is_followed_only_through_plain_expressions() {
    for (host, meets) in [
        ("HOST", true),
        ("\"https://${HOST}:443\"", true),
        (r#"try(HOST, "")"#, true),
        ("one([HOST])", true),
        (r#"1 < 2 ? HOST : """#, true),
        (r#"var.unknown ? HOST : """#, false),
        ("\"${HOST}/clusters/other\"", false),
        ("\"proxy.${HOST}\"", false),
        (r#"replace(HOST, "prod", "test")"#, false),
        ("data.aws_eks_cluster.x.version", false),
    ] {
        let host = host.replace("HOST", "data.aws_eks_cluster.x.endpoint");
        assert_meets(
            &(cluster_lookup("\"prod\"") + &provider(&format!("host = {host}"))),
            meets,
        );
    }
}

#[test]
fn another_or_an_unknown_cluster_never_meets() {
    let provider = provider("host = data.aws_eks_cluster.x.endpoint");
    let ignored =
        "\n# gantrycd:resource-identity: ignore=true\n".to_owned() + &cluster_lookup("\"prod\"");
    for lookup in [
        cluster_lookup("\"test\""),
        cluster_lookup("var.name"),
        ignored,
    ] {
        assert_meets(&(lookup + &provider), false);
    }
}

#[test]
fn the_address_arrives_through_a_module_or_a_remote_state() {
    let module = formatdoc! {r#"
        module "m" {{
          source = "../m"
        }}
        #- m/main.tf
        {}output "host" {{
          value = try(data.aws_eks_cluster.x[0].endpoint, null)
        }}
    "#, cluster_lookup("\"prod\"\n  count = 1")};
    assert_meets(&(provider("host = module.m.host") + &module), true);
    let state = indoc! {r#"
        data "terraform_remote_state" "a" {
          backend = "local"
          config = { path = "../a/terraform.tfstate" }
        }
    "#};
    assert_meets(
        &(provider("host = data.terraform_remote_state.a.outputs.host") + state),
        true,
    );
}

#[test]
fn a_declaration_wins_over_the_provider_block() {
    let proven = cluster_lookup("\"prod\"") + &provider("host = data.aws_eks_cluster.x.endpoint");
    let settings = |value: &str| {
        formatdoc! {r#"
            #- gantrycd.hcl
            stack "b" {{
              scopes = {{ kubernetes = {value} }}
            }}
        "#}
    };
    assert_meets(
        &(provider(r#"config_context = "x""#) + &settings(&format!("{ARN:?}"))),
        true,
    );
    for value in ["\"prod\"", "null"] {
        assert_meets(&format!("{proven}{}", settings(value)), false);
    }
}

#[test]
fn only_a_public_url_is_an_endpoint() {
    let stack = |host: &str| provider(&format!("host = {host:?}")) + &namespace("");
    let public = stack("https://k8s.acme.example");
    for (host, expected) in [
        ("https://user@K8S.acme.example:443/", FAILS),
        ("https://k8s.acme.example:6443", ""),
        ("https://k8s.acme.example/clusters/2", ""),
    ] {
        assert_harm([&public, NAMESPACE], [&stack(host), ""], expected);
    }
    let private = ["https://10.0.0.1", "https://k8s", "https://k8s.internal"].map(stack);
    for same in private
        .into_iter()
        .chain([provider(r#"config_path = "~/.kube/config""#) + &namespace("")])
    {
        assert_harm([&same, NAMESPACE], [&same, ""], "");
    }
}

#[test]
fn each_resource_has_the_endpoint_of_its_own_configuration() {
    let providers = provider(r#"host = "https://a.acme.example""#)
        + &provider(r#"alias = "dr";host = "https://b.acme.example""#);
    let in_dr = providers.clone() + &namespace("provider = kubernetes.dr");
    let recorded = format!("{NAMESPACE} alias=dr");
    assert_harm([&in_dr, &recorded], [&in_dr, ""], FAILS);
    assert_harm(
        [&in_dr, &recorded],
        [&(providers.clone() + &namespace("")), ""],
        "",
    );

    let secret = providers.clone()
        + &block(
            "kubernetes_secret",
            r#"metadata {;name = "s";namespace = "shop";}"#,
        );
    let b = [
        &secret,
        "kubernetes_secret.x .metadata.name=s .metadata.namespace=shop",
    ];
    assert_harm([&providers, NAMESPACE], b, "a destroys-parent destroys");
    assert_harm([&providers, &recorded], b, "");
    assert_harm(
        [&(providers + &forget("kubernetes_namespace_v1")), NAMESPACE],
        b,
        "",
    );
}

#[test]
fn the_hover_has_the_proof_or_the_missing_setting() {
    for (arguments, expected) in [
        ("host = data.aws_eks_cluster.x.endpoint", ARN),
        (
            r#"config_context = "prod""#,
            r#"scopes = { kubernetes = "NAME" }"#,
        ),
    ] {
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
fn a_url_reaches_other_repositories_and_a_label_does_not() {
    let finding = "^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ same-slot: github.com/acme/payments";
    for (scope, mark) in [("https://k8s.acme.example", finding), ("prod", "")] {
        let settings = format!("scopes = {{ kubernetes = {scope:?} }}");
        let stack = |mark| provider("") + &namespace("").replacen("{\n", &format!("{{\n{mark}"), 1);
        let other = "#- github.com/acme/payments";
        check(&formatdoc! {"
            #- gantrycd.hcl
            {settings}
            #- a/main.tf
            {}#- a/terraform.tfstate
            output.x
            {other}/gantrycd.hcl
            {settings}
            {other}/b/main.tf
            {}{other}/b/terraform.tfstate
            {NAMESPACE}
        ", stack(mark),
        stack("")});
    }
}

#[test]
fn a_recorded_name_refutes_the_default_of_the_address() {
    let stack = [
        indoc! {r#"
            variable "env" {
              default = "dev"
            }
        "#},
        &provider(r#"host = "https://${var.env}.acme.example""#),
        &block(
            "kubernetes_secret",
            r#"metadata {;name = "s";namespace = var.env;}"#,
        )
        .replace("\"s\"", "NAME"),
        &namespace(""),
    ]
    .concat();
    let secret =
        |name, env| format!("kubernetes_secret.x .metadata.name={name} .metadata.namespace={env}");
    let [a, b] = ["\"a\"", "\"b\""].map(|name| stack.replace("NAME", name));
    for (env, expected) in [("dev", FAILS), ("prod", "")] {
        assert_harm(
            [&a, &format!("{NAMESPACE}\n{}", secret("a", "dev"))],
            [&b, &secret("b", env)],
            expected,
        );
    }
}

#[test]
fn terragrunt_passes_the_address_as_an_input_or_in_generated_code() {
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
    for (code, unit, meets) in [
        (
            &*with_variable,
            format!("inputs = {{ host = {output} }}"),
            true,
        ),
        ("", generate(output), true),
        ("", generate(&format!("lower({output})")), false),
    ] {
        let dependency = indoc! {r#"
            dependency "a" {
              config_path = "../a"
            }"#};
        assert_meets(
            &formatdoc! {"
                {code}#- a/terragrunt.hcl
                #- b/terragrunt.hcl
                {dependency}
                {unit}"},
            meets,
        );
    }
}

#[test]
fn the_owner_on_github_is_written_or_declared() {
    let stack = |owner| {
        formatdoc! {r#"
            provider "github" {{
              owner = {owner}
            }}
            {}"#, block("github_team", r#"name = "ops""#)}
    };
    for (owner, declared, expected) in [
        ("\"Acme\"", "", FAILS),
        ("null", "", ""),
        ("var.unknown", r#"github = "acme""#, FAILS),
        ("null", r#"github = "https://github.com/Acme""#, FAILS),
        (
            "\"acme\"",
            r#"github = "https://api.github.com/acme""#,
            FAILS,
        ),
        ("\"acme\"", r#"github = "sandbox""#, ""),
        ("\"labs\"", r#"github = "acme""#, ""),
    ] {
        let b = formatdoc! {r#"
            {}#- gantrycd.hcl
            stack "b" {{
              scopes = {{ {declared} }}
            }}"#, stack(owner)};
        assert_harm(
            [&stack("\"acme\""), "github_team.x .name=ops"],
            [&b, ""],
            expected,
        );
    }
}
