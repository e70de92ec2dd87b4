//! Tests for reading `.terraform/modules/modules.json`, the manifest in which `terraform init`
//! lists the modules that it installed. An installed module is only used if it still matches the
//! call's `source` and `version`.

use std::path::PathBuf;

use gantrycd_inputs::internals::{InstalledModule, satisfies};
use gantrycd_plan::IdentityAfter;
use gantrycd_support::fixture::Fixture;
use indoc::formatdoc;

/// The call requests version 2.0.0 of a module that adds a realm tag to an existing queue. A realm
/// is part of an identity, so a predicted change to the queue's identity shows that the installed
/// module was used. In the fixture, `#- path` starts a file.
#[test]
fn installed_module_is_used_only_while_the_manifest_has_the_requested_version() {
    let manifest = |version| {
        format!(
            r#"{{"Modules": [{{"Key": "m", "Source": "registry.terraform.io/acme/m/aws", "Version": "{version}", "Dir": ".terraform/modules/m"}}]}}"#
        )
    };
    let path = "a/.terraform/modules/modules.json";
    let fixture = Fixture::new(&formatdoc! {r#"
        #- a/main.tf
        module "m" {{
          source  = "acme/m/aws"
          version = "2.0.0"
        }}
        #- {path}
        {}
        #- a/.terraform/modules/m/main.tf
        resource "aws_sqs_queue" "q" {{
          tags = {{ "gantrycd:resource-identity-realm" = "r" }}
        }}
        #- a/terraform.tfstate
        module.m.aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q
    "#, manifest("1.0.0")});
    let mut workspace = fixture.workspace();
    for (version, is_used) in [("1.0.0", false), ("2.0.0", true), ("2.0.10", false)] {
        std::fs::write(fixture.path(path), manifest(version)).unwrap();
        workspace.reload();
        let snapshot = gantrycd_analysis::analyze(&mut workspace);
        let planned = &snapshot.stacks.plan_at(0).rows[0].change.identity_after;
        assert_eq!(
            matches!(planned, IdentityAfter::Changed(_)),
            is_used,
            "{version}"
        );
    }
}

/// Each case is a constraint, a version, and whether the version satisfies it. `None` means that
/// one of them can't be parsed, which includes pre-releases.
#[test]
fn version_constraints_accept_only_matching_versions() {
    for (constraint, version, expected) in [
        ("5.1.0", "5.1.0", Some(true)),
        ("5.1.0", "5.1.1", Some(false)),
        ("= 5.1", "5.1.0", Some(true)),
        ("v5.1.0", "5.1.0", Some(true)),
        ("~> 5.0", "5.9.3", Some(true)),
        ("~> 5.0", "6.0.0", Some(false)),
        ("~> 5.1.2", "5.1.9", Some(true)),
        ("~> 5.1.2", "5.1.1", Some(false)),
        ("~> 5.1.2", "5.2.0", Some(false)),
        // `~>` lets the rightmost number increase, which here is the major version.
        ("~> 5", "6.0.0", Some(true)),
        (">= 4.0, < 5.0", "4.9.9", Some(true)),
        (">= 4.0, < 5.0", "5.0.0", Some(false)),
        (">=4,!=4.2.0", "4.2.0", Some(false)),
        ("> 4.0", "4.0.0", Some(false)),
        ("<= 4.0", "4.0.0", Some(true)),
        (">= 5.0.0-beta1", "5.0.0", None),
        ("5.0.0", "5.0.0-rc1", None),
        ("latest", "5.0.0", None),
        ("", "5.0.0", None),
        ("^5.0", "5.0.0", None),
    ] {
        assert_eq!(
            satisfies(constraint, version),
            expected,
            "{constraint} {version}"
        );
    }
}

/// Each case is the source in the module call, the source in the manifest, and whether they match.
#[test]
fn module_source_matches_the_normalized_source_that_init_records() {
    let vpc = "registry.terraform.io/terraform-aws-modules/vpc/aws";
    let git = "git::https://github.com/acme/modules.git//vpc?ref=v1.2.0";
    for (written, installed, expected) in [
        ("terraform-aws-modules/vpc/aws", vpc, true),
        (
            "registry.terraform.io/terraform-aws-modules/vpc/aws",
            vpc,
            true,
        ),
        ("terraform-aws-modules/rds/aws", vpc, false),
        ("acme/vpc/aws", vpc, false),
        ("terraform-aws-modules/vpc/aws//modules/x", vpc, false),
        (git, git, true),
        ("github.com/acme/modules//vpc?ref=v1.2.0", git, true),
        ("github.com/acme/modules/vpc?ref=v1.2.0", git, true),
        (
            "git::https://github.com/acme/modules//vpc?ref=v1.2.0",
            git,
            true,
        ),
        ("github.com/acme/modules//./vpc/?ref=v1.2.0", git, true),
        ("github.com/acme/modules//vpc?ref=v1.3.0", git, false),
        ("github.com/acme/modules//vpc", git, false),
        ("github.com/acme/modules//rds?ref=v1.2.0", git, false),
        (
            "git@github.com:acme/modules.git?ref=v1",
            "git::ssh://git@github.com/acme/modules.git?ref=v1",
            true,
        ),
        (
            "git::ssh://git@example.com/modules.git?depth=1&ref=v1",
            "git::ssh://git@example.com/modules.git?depth=1&ref=v2",
            false,
        ),
        (
            "s3::https://s3-eu-west-1.amazonaws.com/acme/vpc.zip",
            "s3::https://s3-eu-west-1.amazonaws.com/acme/vpc.zip",
            true,
        ),
        // Terraform moves the bucket name from the host into the path.
        (
            "acme.s3-eu-west-1.amazonaws.com/vpc.zip",
            "s3::https://s3-eu-west-1.amazonaws.com/acme/vpc.zip",
            true,
        ),
        (
            "https://example.com/vpc-1.2.zip",
            "https://example.com/vpc-1.1.zip",
            false,
        ),
        ("terraform-aws-modules/vpc/aws", "./vpc", false),
        // Percent-encoding has several spellings, so such a source is assumed to match.
        (
            "github.com/acme/a%20b?ref=v1",
            "git::https://github.com/acme/a b.git?ref=v1",
            true,
        ),
    ] {
        // Only registry modules have a version.
        let version = installed
            .starts_with("registry")
            .then(|| "1.0.0".to_owned());
        let module = InstalledModule {
            directory: PathBuf::new(),
            installed_at: None,
            source: Some(installed.to_owned()),
            version,
        };
        let is_outdated = module.is_outdated_for(Some(written), None);
        assert_eq!(is_outdated, !expected, "{written} {installed}");
    }
}
