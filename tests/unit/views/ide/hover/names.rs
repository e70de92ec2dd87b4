//! Tests for hovering over a variable, local, argument or output to see its value, without
//! revealing secrets.
//!
//! A hover has a line per value, such as `"dev" in a`, where `a` is the stack. An instance key may
//! follow, as in `in a ["x"]`, and `${…}` stands for an unknown part of a string.
//! `[LABEL](PATH:LINE)` is a link to the code.
//!
//! In a fixture, `#- PATH` starts a file. Every secret is `hunter2`, and `x_y` is an arbitrary
//! resource type. An empty `.terraform.lock.hcl` marks its directory as a stack.

use gantrycd_support::fixture;
use indoc::{formatdoc, indoc};

/// Returns the hover at the start of the first occurrence of `at`, without backticks.
#[track_caller]
fn hover(text: &str, at: &str) -> String {
    assert!(text.contains(at), "{at}");
    let hover = fixture::hover(&text.replacen(at, &format!("$0{at}"), 1));
    hover
        .unwrap_or_default()
        .replace('`', "")
        .replace("  \n", "\n")
}

/// Checks `(at, fragment)` pairs: with the cursor just before the first occurrence of `at` in
/// `text`, the hover must contain `fragment`. An empty fragment expects no hover at all.
#[track_caller]
fn assert_hovers_contain(text: &str, expected: &[(&str, &str)]) {
    let mut wrong = Vec::new();
    for (at, fragment) in expected {
        let hover = hover(text, at);
        let is_right = if fragment.is_empty() {
            hover.is_empty()
        } else {
            hover.contains(fragment)
        };
        if !is_right {
            wrong.push((at, fragment, hover));
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

/// Checks that no position in any file shows `hunter2`.
#[track_caller]
fn assert_hides_secret(text: &str) {
    let fixture = fixture::Fixture::new(text);
    let snapshot = fixture.snapshot();
    for file in snapshot.editable_files() {
        for offset in 0..file.source().text().len() as u32 {
            let hover = gantrycd_views::ide::hover(
                &snapshot,
                &Default::default(),
                &file.path,
                offset,
                &|_| String::new(),
                Default::default(),
            );
            assert!(!format!("{hover:?}").contains("hunter2"), "{hover:?}");
        }
    }
}

#[test]
fn hover_on_a_local_in_a_shared_module_lists_its_value_in_each_calling_stack() {
    let mut text = String::from(indoc! {r#"
        #- m/main.tf
        variable "stage" {}
        locals { bucket = "shop-${var.stage}" }
    "#});
    // Five stacks call the module. Each has an optional default for `env` and an optional value in
    // `terraform.tfvars`.
    for (stack, default, value) in [
        ("a", "", "dev"),
        ("b", "", "dev"),
        ("c", "", "prod"),
        ("d", r#"default = "qa""#, ""),
        ("e", "", ""),
    ] {
        text += &formatdoc! {r#"
            #- {stack}/main.tf
            variable "env" {{ {default} }}
            module "m" {{
              source = "../m"
              stage = var.env
            }}
        "#};
        if !value.is_empty() {
            text += &format!("#- {stack}/terraform.tfvars\nenv = \"{value}\"\n");
        }
    }
    let expected = indoc! {r#"
        local.bucket
        "shop-dev" in a and 1 more, from [env in terraform.tfvars](a/terraform.tfvars:1)
        "shop-prod" in c, from [env in terraform.tfvars](c/terraform.tfvars:1)
        "shop-qa" in d, from [the default of env](d/main.tf:1); a pipeline may override env
        "shop-${…}" in e: [var.env](e/main.tf:1) has no default and isn't set in a .tfvars file or gantrycd.hcl"#};
    assert_eq!(hover(&text, "bucket"), expected);
    assert_hovers_contain(
        &text,
        &[
            ("\"stage\"", "var.stage\n\"dev\" in a and 1 more"),
            ("var.stage", "\nunknown in e: [var.env]"),
            ("env = \"prod", "var.env\n\"prod\" in c, from"),
            ("stage = ", "stage\n\"dev\" in a, from"),
            // Literal text has no hover.
            ("shop-", ""),
        ],
    );
}

#[test]
fn hover_on_an_argument_shows_its_value_for_each_resource_instance() {
    let text = indoc! {r#"
        #- a/main.tf
        locals { size = 1 }
        resource "x_y" "a" {
          for_each = { x = [1], y = [2, 3] }
          name     = "q-${each.key}"
          tags     = { "Team" = upper("shop"), "a b" = x_y.b.id }
          loop     = [for item in [{ a = 1 }] : item.a + local.size]
          dynamic "rule" {
            for_each = each.value
            content { port = rule.value * 10 }
          }
          depends_on = []
          replaced   = 1
          first      = each.value[0]
        }
        resource "x_y" "none" {
          count = 0
          title = count.index
        }
        resource "x_y" "many" {
          count  = 30
          number = count.index
        }
        #- a/override.tf
        locals { size = 2 }
        resource "x_y" "a" { replaced = 2 }
    "#};
    assert_hovers_contain(
        text,
        &[
            (
                "name",
                "\"q-x\" in a [\"x\"], from [main.tf](a/main.tf:4)\n\"q-y\" in a [\"y\"]",
            ),
            ("each.value", r#"[2, 3] in a ["y"]"#),
            (
                "tags",
                r#"{ Team = "SHOP", "a b" = unknown } in a: [x_y.b.id]"#,
            ),
            ("Team", "tags.Team\n\"SHOP\" in a"),
            ("port", "\n30 in a [\"y\"]"),
            // `override.tf` sets `local.size` to 2.
            ("loop", "[3] in a"),
            ("size", "2 in a, from [override.tf]"),
            ("title", "no instances in a"),
            // The list of 30 instances is cut short.
            (
                "number",
                "and 10 more values\nSome stacks or instances weren't evaluated.",
            ),
            (
                "replaced",
                "because [override.tf](a/override.tf:2) overrides it",
            ),
            ("0]", "each.value[0]\n1 in a"),
            // A `for` variable has no single value, and `depends_on` has none at all.
            ("item.a", ""),
            ("depends_on", ""),
        ],
    );
}

#[test]
fn no_hover_reveals_a_secret() {
    // The secrets are recognizable by `sensitive`, by `ephemeral`, by a name such as `password`, or
    // by their content. The locals `a` to `e` derive other values from them, and the two Terragrunt
    // units pass them to the sensitive variable `hidden`.
    let text = indoc! {r#"
        #- a/main.tf
        variable "marked" {
          sensitive = true
          default   = { a = "hunter2" }
        }
        variable "brief" { ephemeral = true }
        variable "db_password" {}
        variable "users" {}
        variable "environment" {}
        locals {
          secret_name = "visible"
          passed      = "hunter2"
          api_token   = "hunter2"
          a = ["x-${var.marked.a}-${x_y.a.id}", "${var.brief}!", lower("pg://${var.db_password}")]
          b = [jsonencode(var.users), var.users.bob.password, sensitive("hunter2"), local.api_token]
          key = "-----BEGIN PRIVATE KEY-----hunter2"
          e = [sensitive({ k = "hunter2" }), { db_pass = "hunter2" }]
          c = [for k, v in var.marked : v]
          d = [x_y.a.password, module.m.out, { (var.db_password) = 1 }, toset([var.db_password])]
        }
        resource "x_y" "a" { password = "hunter2" }
        module "m" {
          source = "../m"
          hidden = { a = "hunter2" }
        }
        module "n" {
          source = "../m"
          hidden = local.passed
        }
        #- a/terraform.tfvars
        brief       = "hunter2"
        db_password = "hunter2"
        users       = { bob = { password = "hunter2", role = "admin" } }
        environment = [{ name = "DB_PASSWORD", value = "hunter2" }]
        #- m/main.tf
        variable "hidden" { sensitive = true }
        output "out" {
          sensitive = true
          value     = "hunter2"
        }
        #- a/.terraform.lock.hcl
        #- partial/terragrunt.hcl
        terraform { source = "../m" }
        inputs = { hidden = "hunter2@${get_env("HOST")}" }
        #- unit/terragrunt.hcl
        terraform { source = "../m" }
        locals { plain = "hunter2" }
        inputs = { hidden = local.plain, url = "${local.plain}@${get_env("HOST")}" }
    "#};
    assert_hides_secret(text);
    assert_hovers_contain(
        text,
        &[
            // The name of a secret isn't secret, and neither is the rest of an object.
            ("secret_name", "\"visible\" in a"),
            // A hidden value is shown as the word `sensitive`.
            ("\"brief", "sensitive in a"),
            (
                "\"users",
                r#"{ bob = { password = sensitive, role = "admin" } }"#,
            ),
            ("plain", "sensitive in unit"),
        ],
    );
}

#[test]
fn long_value_is_truncated_and_markdown_in_it_is_escaped() {
    let hover = |value: &str| {
        fixture::hover(&format!(
            "#- main.tf\nresource \"x_y\" \"a\" {{ $0a = {value} }}\n"
        ))
        .unwrap()
    };
    // The value is shown as inline code, so its backtick and image syntax have no effect.
    assert!(hover(r#""`\n![x](y)""#).contains(r#"`` "`\n![x](y)" `` in"#));
    // The value is cut after 200 characters, including its opening quote.
    let long = hover(&format!("\"{}\"", "é".repeat(500)));
    assert!(
        long.contains(&format!("`\"{}…` in", "é".repeat(199))),
        "{long}"
    );
}

#[test]
fn explain_shows_a_long_value_in_full() {
    let long = "x".repeat(300);
    let text = format!("#- a/main.tf\nprovider \"aws\" {{}}\nlocals {{ whole = \"{long}\" }}\n");
    let snapshot = fixture::Fixture::new(&text).snapshot();
    let report = gantrycd_views::report::ValueReport::find(&snapshot, "local.whole", None).unwrap();
    assert!(report.to_text().contains(&long) && report.to_json().to_string().contains(&long));
}

#[test]
fn hover_explains_why_a_value_is_unknown_or_uncertain() {
    let text = indoc! {r#"
        #- a/main.tf
        variable "unset" {}
        resource "aws_route53_zone" "x" { name = "Ids.example." }
        locals {
          stamped = upper("a-${timestamp()}")
          missing = file("none.txt")
          partly  = format("logs-%s-%d%%", var.unset, 7)
          padded  = format("logs-%5s", var.unset)
          domain  = aws_route53_zone.x.name
        }
        #- a/.terraform.lock.hcl
        #- unit/terragrunt.hcl
        terraform { source = "../m" }
        locals { user = lower(get_env("USER")) }
        #- m/main.tf
    "#};
    assert_hovers_contain(
        text,
        &[
            (
                "stamped",
                "\"A-${…}\" in a: [timestamp(…)](a/main.tf:4) can't be evaluated by gantrycd-ls",
            ),
            ("missing", "unknown in a: [file(…)]"),
            ("partly", r#""logs-${…}-7%" in a: [var.unset]"#),
            ("padded", r#""logs-${…}" in a: [var.unset]"#),
            // The provider might normalize the name, so the value is only what was configured.
            ("domain", "; as configured"),
            ("user", "unknown in unit: [get_env(…)]"),
        ],
    );
}

#[test]
fn hover_in_terragrunt_files_shows_local_values_and_dependency_outputs() {
    let text = indoc! {r#"
        #- env.hcl
        locals { stage = "prod" }
        #- root.hcl
        locals {
          env  = read_terragrunt_config("../env.hcl")
          name = "${local.env.locals.stage}-${path_relative_to_include()}"
        }
        inputs = { prefix = "${local.name}-${get_env("X")}" }
        #- m/main.tf
        output "id" {
          description = "The *network*"
          value       = 1
        }
        #- net/terragrunt.hcl
        include "root" { path = "../root.hcl" }
        terraform { source = "../m" }
        #- app/terragrunt.hcl
        include "root" { path = "../root.hcl" }
        terraform { source = "../m" }
        dependency "net" { config_path = "../net" }
        inputs = { a = dependency.net.outputs.id }
    "#};
    assert_hovers_contain(
        text,
        &[
            ("stage", "\"prod\" in app and 1 more"),
            (
                "name",
                "\"prod-app\" in app, from [root.hcl](root.hcl:3)\n\"prod-net\" in net",
            ),
            ("prefix", "inputs.prefix\n\"prod-app-${…}\" in app"),
            (
                "dependency",
                "Depends on [stack net](net/terragrunt.hcl:2)\n\
                 Output [id](m/main.tf:1): The *network*",
            ),
            ("id }", "Output [id](m/main.tf:1) in [stack net]"),
        ],
    );
}

#[test]
fn hover_on_a_reference_or_output_shows_the_cloud_object_that_it_refers_to() {
    let text = indoc! {r#"
        #- m/main.tf
        resource "aws_iam_role" "ci" {}
        output "arn" { value = aws_iam_role.ci.arn }
        #- a/main.tf
        module "m" {
          source   = "../m"
          for_each = toset(["x"])
        }
        output "role" {
          description = "For deployments"
          value       = module.m["x"].arn
        }
        #- a/terraform.tfstate
        module.m["x"].aws_iam_role.ci arn=arn:aws:iam::111122223333:role/ci
        output.role="arn:aws:iam::111122223333:role/ci"
        #- b/main.tf
        data "terraform_remote_state" "a" {
          backend = "local"
          config  = { path = "../a/terraform.tfstate" }
        }
        locals { a = data.terraform_remote_state.a.outputs.role }
    "#};
    let arn = "arn:aws:iam::111122223333:role/ci";
    assert_hovers_contain(
        text,
        &[
            // In the module, on `aws_iam_role.ci.arn`.
            ("ci.arn", arn),
            ("module \"m", arn),
            // In stack `a`, on the value and the header of `output "role"`.
            ("module.m", arn),
            ("output \"role", "Read by [stack b](b/main.tf:5)"),
            // In stack `b`, on the remote state's `outputs.role`.
            (
                "role }",
                "Output [role](a/main.tf:5) in [stack a](a/main.tf:1): For deployments",
            ),
            ("outputs.role", "Output [role](a/main.tf:5)"),
        ],
    );
}

/// Stack `net` outputs its VPC's ID, which `web` reads through `terraform_remote_state` and `app`
/// through a Terragrunt dependency.
///
/// In the state, each line is an output or a resource instance. `.id=` sets the attribute `id`, and
/// `untaggable` omits the tag attributes.
const NETWORK: &str = indoc! {r#"
    #- m/main.tf
    variable "create" { default = true }
    resource "aws_vpc" "this" {
      count      = var.create ? 1 : 0
      cidr_block = "10.0.0.0/16"
    }
    resource "aws_subnet" "new" {
      vpc_id = try(aws_vpc.this[0].id, null)
    }
    resource "random_string" "word" {}
    output "id" { value = try(aws_vpc.this[0].id, null) }
    locals {
      fresh  = aws_subnet.new.id
      owner  = aws_vpc.this[0].owner_id
      random = random_string.word.id
    }
    #- net/main.tf
    module "m" { source = "../m" }
    module "far" { source = "far/away/aws" }
    output "vpc" { value = module.m.id }
    output "unread" { value = module.far.role }
    output "cidr" { value = "10.0.0.0/16" }
    #- net/terragrunt.hcl
    #- net/terraform.tfstate
    module.m.aws_vpc.this[0] arn=arn:aws:ec2:eu-west-1:111122223333:vpc/vpc-0123456789abcdef0 .id=vpc-0123456789abcdef0
    module.m.random_string.word .id=hunter2 untaggable provider=registry.terraform.io/hashicorp/random
    module.far.aws_iam_role.r arn=arn:aws:iam::111122223333:role/far
    output.vpc="vpc-0123456789abcdef0"
    output.unread="arn:aws:iam::111122223333:role/far"
    output.cidr="10.0.0.0/16"
    #- web/main.tf
    variable "unset" {}
    data "terraform_remote_state" "net" {
      backend = "local"
      config  = { path = "../net/terraform.tfstate" }
    }
    locals {
      outputs  = data.terraform_remote_state.net.outputs
      selected = local.outputs.vpc
      joined   = "${local.selected}-${var.unset}"
      range    = data.terraform_remote_state.net.outputs.cidr
    }
    #- web/.terraform.lock.hcl
    #- app/terragrunt.hcl
    dependency "net" { config_path = "../net" }
    inputs = { network = dependency.net.outputs.vpc }
    #- app/main.tf
    variable "network" {}
    resource "aws_subnet" "s" { vpc_id = var.network }
"#};

#[test]
fn hover_shows_a_vpc_id_from_state_in_its_own_stack_and_in_downstream_stacks() {
    let id = "\"vpc-0123456789abcdef0\"";
    let recorded = format!("{id} in net; taken from the state");
    assert_hovers_contain(
        NETWORK,
        &[
            ("output \"vpc", &recorded),
            ("output \"id", &recorded),
            ("vpc_id = try", &recorded),
            // Module `far` isn't installed, but the state has the output's value.
            ("output \"unread", "role/far\" in net; taken from the state"),
            ("network = dep", &format!("{id} in app")),
            ("vpc_id = var", &format!("{id} in app")),
            // The subnet hasn't been created yet.
            (
                "fresh",
                "unknown in net: [aws_subnet.new.id](m/main.tf:12) is known only to the provider",
            ),
            // The ID of a `random_string` is the secret itself, so it isn't shown.
            ("random =", "unknown in net"),
            ("joined", "in web: [var.unset]"),
            // An output that isn't an object's ID isn't taken from the state.
            ("range", "comes from another stack's state"),
        ],
    );
    assert_eq!(
        hover(NETWORK, "selected"),
        format!("local.selected\n{id} in web")
    );
    // Nothing supplies `owner_id`, so the hover must not name a source for it.
    assert!(!hover(NETWORK, "owner ").contains(", from"));
}

#[test]
fn value_that_flows_into_a_sensitive_variable_is_hidden_where_it_is_defined() {
    // Each `hunter2` looks harmless where it is written, but reaches the sensitive variable
    // `hidden` or a sensitive output by a different route.
    let text = indoc! {r#"
        #- inner/main.tf
        variable "hidden" { sensitive = true }
        #- outer/main.tf
        variable "plain" {}
        module "inner" {
          source = "../inner"
          hidden = var.plain.word
        }
        #- a/main.tf
        variable "stage" { default = "prod" }
        variable "given" { default = "hunter2" }
        locals {
          aliased  = "hunter2"
          alias    = local.aliased
          piece    = "hunter2"
          entry    = "hunter2"
          config   = { word = "hunter2", size = "small" }
          by_stage = { prod = "hunter2" }
          by_key   = { x = { word = "hunter2", size = "large" } }
          exported = "hunter2"
          cycle    = local.cycle.more
          is_on    = true
        }
        resource "x_y" "a" { name = "shop-${var.stage}" }
        module "direct" {
          source = "../inner"
          hidden = local.is_on ? local.alias : lookup(local.by_stage, var.stage, local.cycle)
        }
        module "built" {
          source = "../inner"
          hidden = jsonencode({ a = local.entry, b = "${var.stage}:${local.piece}", c = var.given })
        }
        module "nested" {
          source = "../outer"
          plain  = local.config
        }
        module "repeated" {
          source   = "../inner"
          for_each = local.by_key
          hidden   = each.value.word
        }
        output "o" {
          sensitive = true
          value     = local.exported
        }
        #- a/.terraform.lock.hcl
        #- unit/terragrunt.hcl
        terraform { source = "../outer" }
        locals { text = "hunter2" }
        inputs = { plain = { word = local.text, size = "medium" } }
    "#};
    assert_hides_secret(text);
    assert_hovers_contain(
        text,
        &[
            // The values around the secrets stay visible.
            ("name = ", "\"shop-prod\" in a"),
            ("config ", r#"{ size = "small", word = sensitive } in a"#),
            ("by_key ", r#"size = "large""#),
            ("is_on ", "true in a"),
            ("inputs", r#"size = "medium""#),
        ],
    );
}

#[test]
fn hover_hides_values_that_flow_into_an_argument_the_provider_marks_sensitive() {
    // The providers mark an SSM parameter's `value`, Helm's `set_sensitive` and a connection string
    // as sensitive. `command` and `headers` are recognized by their wording.
    let text = indoc! {r#"
        #- a/main.tf
        variable "word" {}
        variable "stage" {}
        locals {
          copy    = aws_ssm_parameter.literal.value
          command = ["--password", "hunter2"]
          headers = { Authorization = "hunter2", jwt_key = "hunter2" }
          logins  = { db = "hunter2" }
        }
        resource "aws_s3_bucket" "b" { bucket = "shop-${var.stage}" }
        resource "aws_ssm_parameter" "literal" { value = "hunter2" }
        resource "helm_release" "r" { set_sensitive = [{ name = "a", value = "hunter2" }] }
        resource "azurerm_linux_web_app" "w" {
          dynamic "connection_string" {
            for_each = local.logins
            content { value = connection_string.value }
          }
        }
        module "word" {
          source = "../m"
          text   = var.word
        }
        module "stage" {
          source = "../m"
          text   = var.stage
        }
        #- a/terraform.tfvars
        word  = "hunter2"
        stage = "dev"
        #- m/main.tf
        variable "text" {}
        resource "aws_ssm_parameter" "p" { value = var.text }
    "#};
    assert_hides_secret(text);
    // `var.stage` is also passed to an SSM parameter's `value`, but the bucket name that is built
    // from it stays visible.
    assert_hovers_contain(text, &[("bucket =", "shop-dev"), ("copy", "sensitive")]);
}
