//! Tests that imports and new data sources are matched with the stack that manages their object,
//! even if they use a short ID such as `subnet-…` instead of the ARN.

use gantrycd_analysis::Analyzer;
use gantrycd_base::text::Source;
use gantrycd_checks as checks;
use gantrycd_claims::Harm;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

const SUBNET: &str = "subnet-0123456789abcdef0";
const SUBNET_ARN: &str = "arn:aws:ec2:eu-west-1:111122223333:subnet/subnet-0123456789abcdef0";
const KEY: &str = "1234abcd-12ab-34cd-56ef-1234567890ab";
const ACCOUNT: &str = r#"allowed_account_ids = ["111122223333"]"#;

/// Builds a fixture in which `a` has an object in its state and the configuration `owner`. Stack
/// `b` was never applied, and has the blocks in `user` and the extra provider argument `provider`.
///
/// `TYPE` stands for the object's resource type throughout.
fn workspace(
    (resource_type, arn): (&str, &str),
    owner: &str,
    provider: &str,
    user: &str,
) -> String {
    formatdoc! {r#"
        #- a/main.tf
        {owner}
        #- a/terraform.tfstate
        TYPE.x arn={arn}
        #- m/main.tf
        variable "ids" {{}}
        resource "TYPE" "x" {{
          for_each = var.ids
        }}
        #- b/main.tf
        terraform {{
          backend "s3" {{}}
        }}
        provider "aws" {{
          region = "eu-west-1"
          {provider}
        }}
        {user}
    "#}
    .replace("TYPE", resource_type)
}

/// Returns the worst reported effect in each of three cases: `a` keeps the object, destroys it, or
/// forgets it with a `removed` block. `object` is a resource type and an ARN.
fn worst_effects(object: (&str, &str), provider: &str, user: &str) -> [Option<Harm>; 3] {
    let removed = indoc! {"
        removed {
          from = TYPE.x
          lifecycle {
            destroy = false
          }
        }"};
    [r#"resource "TYPE" "x" {}"#, "locals {}", removed].map(|owner| {
        let snapshot = Fixture::new(&workspace(object, owner, provider, user)).snapshot();
        let findings = checks::run(&snapshot, &Default::default());
        findings.iter().for_each(|it| _ = it.fixes(&snapshot));
        assert_eq!(
            findings
                .iter()
                .all(|it| it.severity < checks::Severity::Warning),
            findings.iter().all(|it| it.harm().is_none())
        );
        findings.iter().filter_map(|it| it.harm()).max()
    })
}

/// Returns blocks that import `id` into a resource of the module at `source`.
fn import(id: &str, source: &str) -> String {
    formatdoc! {r#"
        locals {{ ids = {{ one = "{id}" }} }}
        module "m" {{
          source = "{source}"
          ids = local.ids
        }}
        import {{
          for_each = local.ids
          to = module.m.TYPE.x[each.key]
          id = each.value
        }}"#}
}

#[test]
fn import_is_matched_with_the_owning_stack_by_any_form_of_id() {
    let key = format!("arn:aws:kms:eu-west-1:111122223333:key/{KEY}");
    for (object, id, provider) in [
        (("aws_subnet", SUBNET_ARN), SUBNET, ""),
        (("aws_s3_bucket", "arn:aws:s3:::logs"), "logs", ""),
        (
            ("aws_iam_role", "arn:aws:iam::111122223333:role/run"),
            "run",
            ACCOUNT,
        ),
        (
            ("aws_route53_zone", "arn:aws:route53:::hostedzone/Z1"),
            "Z1",
            "",
        ),
        (("aws_kms_key", &key), KEY, ACCOUNT),
        (("aws_kms_key", &key), &key, ""),
    ] {
        for source in ["../m", "acme/net/aws"] {
            assert_eq!(
                worst_effects(object, provider, &import(id, source)),
                [Some(Harm::TakesOver), Some(Harm::Destroys), None],
                "{id} {source}"
            );
        }
    }
}

#[test]
fn import_is_not_reported_if_opted_out_or_possibly_of_another_object() {
    let (subnet, role) = (
        ("aws_subnet", SUBNET_ARN),
        ("aws_iam_role", "arn:aws:iam::111122223333:role/run"),
    );
    let in_root = |body| {
        formatdoc! {r#"
            resource "TYPE" "y" {{
              {body}
            }}
            import {{
              to = TYPE.y
              id = "{SUBNET}"
            }}"#}
    };
    let with_providers = import("run", "acme/net/aws")
        .replace("ids = local.ids\n}", "providers = { aws = aws.other }\n}");
    for (object, provider, user) in [
        (subnet, "", import("subnet-0000000000000000f", "../m")),
        (
            subnet,
            "",
            import(SUBNET, "../m").replace("module.m.", "module.other."),
        ),
        (
            subnet,
            "",
            in_root("# gantrycd:resource-identity: ignore=true"),
        ),
        (
            subnet,
            "",
            in_root(r#"tags = { "gantrycd:resource-identity" = "null" }"#),
        ),
        (role, "", import("run", "../m")),
        (
            role,
            r#"allowed_account_ids = ["444455556666"]"#,
            import("run", "../m"),
        ),
        (role, ACCOUNT, with_providers),
    ] {
        assert_eq!(
            worst_effects(object, provider, &user),
            [None; 3],
            "{provider} {user}"
        );
    }
}

#[test]
fn destroying_an_object_breaks_a_new_data_source_that_uses_its_short_id() {
    let subnet = ("aws_subnet", SUBNET_ARN);
    let data = |body: &str| {
        formatdoc! {r#"
            data "TYPE" "x" {{
              id = "{SUBNET}"
              {body}
            }}"#}
    };
    assert_eq!(
        worst_effects(subnet, "", &data("")),
        [None, Some(Harm::Breaks), None]
    );
    assert_eq!(worst_effects(subnet, "", &data("count = 0")), [None; 3]);
    let edited = data("")
        + indoc! {"

            #- b/terraform.tfstate
            data.TYPE.x arn=arn:aws:ec2:eu-west-1:111122223333:subnet/subnet-0000000000000000f"};
    assert_eq!(
        worst_effects(subnet, "", &edited),
        [None, Some(Harm::Breaks), None]
    );
}

#[test]
fn import_conflict_is_updated_when_either_stack_is_edited() {
    let (owner, user) = (r#"resource "TYPE" "x" {}"#, import(SUBNET, "../m"));
    let fixture = Fixture::new(&workspace(("aws_subnet", SUBNET_ARN), owner, "", &user));
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let mut harm_after = |path: &str, text: &str| {
        workspace.open_document(&fixture.path(path), Source::new(text));
        let (snapshot, _) = analyzer.update(&mut workspace);
        let duplicate = snapshot.duplicates().next();
        duplicate.and_then(|it| it.harm())
    };
    assert_eq!(
        harm_after("b/notes.tf", "# a comment\n"),
        Some(Harm::TakesOver)
    );
    assert_eq!(harm_after("a/main.tf", "locals {}\n"), Some(Harm::Destroys));
    assert_eq!(
        harm_after("b/notes.tf", "locals {}\n"),
        Some(Harm::Destroys)
    );
    assert_eq!(
        harm_after(
            "b/main.tf",
            indoc! {r#"
                terraform {
                  backend "s3" {}
                }
            "#}
        ),
        None
    );
}
