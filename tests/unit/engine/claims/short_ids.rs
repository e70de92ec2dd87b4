//! Tests that imports and new data sources are matched with the stack that manages their object,
//! even if they use a short ID such as `subnet-…` instead of the ARN.
//!
//! Stack `a` manages the object, and stack `b` imports or reads it. The tests assert the `Harm`,
//! which is the effect of one stack's next apply on the other. In a fixture, `#- path` starts a
//! file.

use gantrycd_analysis::Analyzer;
use gantrycd_base::text::Source;
use gantrycd_checks as checks;
use gantrycd_claims::Harm;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

const SUBNET: &str = "subnet-0123456789abcdef0";
const SUBNET_ARN: &str = "arn:aws:ec2:eu-west-1:111122223333:subnet/subnet-0123456789abcdef0";
const KMS_KEY_ID: &str = "1234abcd-12ab-34cd-56ef-1234567890ab";
/// A provider argument that puts `b` in the object's account.
const SAME_ACCOUNT: &str = r#"allowed_account_ids = ["111122223333"]"#;

/// Builds a fixture in which stack `a` has the blocks in `owner`, and the object in its state.
/// Stack `b` was never applied, and has the blocks in `consumer` and the extra provider argument
/// `provider`. `m` is a module that `b` can import into.
///
/// `TYPE` stands for the object's resource type throughout.
fn workspace(
    (resource_type, arn): (&str, &str),
    owner: &str,
    provider: &str,
    consumer: &str,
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
        {consumer}
    "#}
    .replace("TYPE", resource_type)
}

/// Returns the worst reported effect in three cases, in this order: `a` keeps the object, destroys
/// it, or forgets it with a `removed` block. `object` is a resource type and an ARN, and the other
/// parameters are as in [`workspace`].
fn worst_harms(object: (&str, &str), provider: &str, consumer: &str) -> [Option<Harm>; 3] {
    let forgets = indoc! {"
        removed {
          from = TYPE.x
          lifecycle {
            destroy = false
          }
        }"};
    let (keeps, destroys) = (r#"resource "TYPE" "x" {}"#, "locals {}");
    [keeps, destroys, forgets].map(|owner| {
        let snapshot = Fixture::new(&workspace(object, owner, provider, consumer)).snapshot();
        let findings = checks::run(&snapshot, &Default::default());
        // Computing the quick fixes must not panic.
        findings.iter().for_each(|it| _ = it.fixes(&snapshot));
        // There is a warning or an error exactly when a stack is harmed.
        let has_warning = findings
            .iter()
            .any(|it| it.severity >= checks::Severity::Warning);
        let has_harm = findings.iter().any(|it| it.harm().is_some());
        assert_eq!(has_warning, has_harm);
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
fn importing_an_object_of_another_stack_is_reported_whether_by_arn_short_id_or_name() {
    let key = format!("arn:aws:kms:eu-west-1:111122223333:key/{KMS_KEY_ID}");
    // Each case is the object, the import ID and a provider argument. A role name or key ID only
    // identifies the object if the account is known.
    for (object, id, provider) in [
        (("aws_subnet", SUBNET_ARN), SUBNET, ""),
        (("aws_s3_bucket", "arn:aws:s3:::logs"), "logs", ""),
        (
            ("aws_iam_role", "arn:aws:iam::111122223333:role/run"),
            "run",
            SAME_ACCOUNT,
        ),
        (
            ("aws_route53_zone", "arn:aws:route53:::hostedzone/Z1"),
            "Z1",
            "",
        ),
        (("aws_kms_key", &key), KMS_KEY_ID, SAME_ACCOUNT),
        (("aws_kms_key", &key), &key, ""),
    ] {
        // The target is in a local module, or in a registry module that isn't installed.
        for source in ["../m", "acme/net/aws"] {
            assert_eq!(
                worst_harms(object, provider, &import(id, source)),
                [Some(Harm::TakesOver), Some(Harm::Destroys), None],
                "{id} {source}"
            );
        }
    }
}

#[test]
fn import_is_not_reported_if_it_opts_out_or_may_refer_to_a_different_object() {
    let (subnet, role) = (
        ("aws_subnet", SUBNET_ARN),
        ("aws_iam_role", "arn:aws:iam::111122223333:role/run"),
    );
    let import_into_root = |body| {
        formatdoc! {r#"
            resource "TYPE" "y" {{
              {body}
            }}
            import {{
              to = TYPE.y
              id = "{SUBNET}"
            }}"#}
    };
    // The module call passes `providers = { aws = aws.other }` instead of `ids`.
    let through_other_provider = import("run", "acme/net/aws")
        .replace("ids = local.ids\n}", "providers = { aws = aws.other }\n}");
    for (object, provider, consumer) in [
        // The ID belongs to another subnet.
        (subnet, "", import("subnet-0000000000000000f", "../m")),
        // The import targets `module.other`, which doesn't exist.
        (
            subnet,
            "",
            import(SUBNET, "../m").replace("module.m.", "module.other."),
        ),
        // The target opts out, with the ignore comment or with the identity tag.
        (
            subnet,
            "",
            import_into_root("# gantrycd:resource-identity: ignore=true"),
        ),
        (
            subnet,
            "",
            import_into_root(r#"tags = { "gantrycd:resource-identity" = "null" }"#),
        ),
        // The role may be in another account: the account of `b` is unknown, it is different, or
        // the module uses another provider configuration.
        (role, "", import("run", "../m")),
        (
            role,
            r#"allowed_account_ids = ["444455556666"]"#,
            import("run", "../m"),
        ),
        (role, SAME_ACCOUNT, through_other_provider),
    ] {
        assert_eq!(
            worst_harms(object, provider, &consumer),
            [None; 3],
            "{provider} {consumer}"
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
        worst_harms(subnet, "", &data("")),
        [None, Some(Harm::Breaks), None]
    );
    // A disabled data source reads nothing.
    assert_eq!(worst_harms(subnet, "", &data("count = 0")), [None; 3]);
    // An existing data source that read another subnet in the last apply breaks like a new one.
    let edited = data("")
        + indoc! {"

            #- b/terraform.tfstate
            data.TYPE.x arn=arn:aws:ec2:eu-west-1:111122223333:subnet/subnet-0000000000000000f"};
    assert_eq!(
        worst_harms(subnet, "", &edited),
        [None, Some(Harm::Breaks), None]
    );
}

#[test]
fn import_conflict_is_updated_when_either_stack_is_edited() {
    let (owner, consumer) = (r#"resource "TYPE" "x" {}"#, import(SUBNET, "../m"));
    let fixture = Fixture::new(&workspace(("aws_subnet", SUBNET_ARN), owner, "", &consumer));
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let mut harm_after = |path: &str, text: &str| {
        workspace.open_document(&fixture.path(path), Source::new(text));
        let (snapshot, _) = analyzer.update(&mut workspace);
        let duplicate = snapshot.duplicates().next();
        duplicate.and_then(|it| it.harm())
    };
    // An unrelated edit leaves `b` taking over the subnet of `a`.
    assert_eq!(
        harm_after("b/notes.tf", "# a comment\n"),
        Some(Harm::TakesOver)
    );
    // `a` deletes the subnet's block, and another unrelated edit changes nothing.
    assert_eq!(harm_after("a/main.tf", "locals {}\n"), Some(Harm::Destroys));
    assert_eq!(
        harm_after("b/notes.tf", "locals {}\n"),
        Some(Harm::Destroys)
    );
    // `b` deletes the import.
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
