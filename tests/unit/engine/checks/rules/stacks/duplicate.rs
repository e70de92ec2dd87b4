//! Tests *duplicates*, which are objects that several resources manage: when one is detected, what
//! its findings say about the next apply, and which fixes they offer. Most tests edit stack `a`,
//! which shares an object with stack `owner`.
//!
//! In the fixtures, `'` stands for `"`, `#- path` starts a file, `$0` is the cursor, and `^^^`
//! marks an expected finding with part of its message. A configuration can contain `#- path` lines
//! to add further files. A state has one line per resource: its address, then its ARN and flags
//! such as `tainted`. A *note* is a finding with the severity `information`.

mod keep_fix;
mod read_fix;
mod server_tests;

use gantrycd_analysis::Analyzer;
use gantrycd_base::text::Source;
use gantrycd_checks::Finding;
use gantrycd_claims::RowRef;
use gantrycd_support::fixture::{
    Fixture, actions, check, check_action, check_without_data_loss, run_without_data_loss,
};
use indoc::{formatdoc, indoc};
use serde_json::json;

/// A stack that manages a bucket, a queue, a role and a parameter.
const OWNER: &str = indoc! {"
    #- owner/terraform.tfstate
    aws_s3_bucket.shop arn=arn:aws:s3:::shop
    aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:shop
    aws_iam_role.shop arn=arn:aws:iam::111122223333:role/shop
    aws_ssm_parameter.p arn=arn:aws:ssm:eu-west-1:111122223333:parameter/shop
"};
/// The state line that makes stack `a` manage the same bucket as `owner`.
const BUCKET: &str = "aws_s3_bucket.b arn=arn:aws:s3:::shop";
/// The state line of an unrelated resource, which reveals the stack's account.
const VPC: &str = "aws_vpc.v arn=arn:aws:ec2:eu-west-1:111122223333:vpc/v";
const PROVIDER: &str = indoc! {"
    provider 'aws' {
      region = 'eu-west-1'
    }
"};
const BACKEND: &str = indoc! {"
    terraform {
      backend 's3' {}
    }
"};
/// Drops the bucket from the state without destroying it.
const REMOVED: &str = indoc! {"
    removed {
      from = aws_s3_bucket.b
      lifecycle {
        destroy = false
      }
    }
"};

/// The finding when applying `a` destroys the shared bucket.
const DESTROYS: &str = "error: The next apply destroys a bucket managed by stack `owner`";
/// The start of the finding when the next apply safely ends the duplicate.
const RESOLVES: &str = "information: This bucket is also managed by stack `owner` until";

/// Returns [`OWNER`] and stack `a`, which has the configuration `main` and `state` in its state.
fn with_owner(main: &str, state: &str) -> String {
    formatdoc! {"
        {OWNER}
        #- a/terraform.tfstate
        {state}
        #- a/main.tf
        {main}"}
    .replace('\'', "\"")
}

/// Returns a resource block for `address`, which has the form `TYPE.NAME`.
fn resource(address: &str, body: &str) -> String {
    let labels = address.replace('.', "' '");
    formatdoc! {"
        resource '{labels}' {{
          {body}
        }}
    "}
}

/// Returns the resource block for [`BUCKET`].
fn bucket(body: &str) -> String {
    resource("aws_s3_bucket.b", body)
}

fn findings(fixture: &Fixture) -> Vec<Finding> {
    run_without_data_loss(&fixture.snapshot(), &Default::default())
}

/// Describes the findings for [`with_owner`], with one `SEVERITY: TITLE` line each.
fn finding_titles(main: &str, state: &str) -> String {
    let describe =
        |finding: &Finding| format!("{}: {}", finding.severity.as_str(), finding.text.title);
    let findings = findings(&Fixture::new(&with_owner(main, state)));
    findings.iter().map(describe).collect::<Vec<_>>().join("\n")
}

#[test]
fn deleting_the_block_of_a_shared_bucket_is_reported_in_both_stacks() {
    check_without_data_loss(indoc! {r#"
        #- a/main.tf
        terraform {
          backend "s3" {}
          ^^^^^^^^^^^^ error duplicate-identity: The next apply destroys a bucket managed by stacks `b` and `c`: stack `a` destroys `aws_s3_bucket.b`, because it is no longer in the configuration.
        }
        #- a/terraform.tfstate
        aws_s3_bucket.b arn=arn:aws:s3:::shop
        #- b/main.tf
        resource "aws_s3_bucket" "b" {}
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ error duplicate-identity: Applying stack `a` destroys
        #- b/terraform.tfstate
        aws_s3_bucket.b arn=arn:aws:s3:::shop
        #- c/terraform.tfstate
        aws_s3_bucket.b arn=arn:aws:s3:::shop
    "#});
}

/// Returns stack `a`, which has the bucket `logs` in its state but no block for it, and stack `b`,
/// which has a new block for it. `in_a` and `in_b` are added to their configurations.
fn handed_over_bucket(in_a: &str, in_b: &str) -> String {
    let block = bucket("bucket = 'logs'");
    with_owner(
        &formatdoc! {"
            {in_a}#- b/terraform.tfstate
            {VPC}
            #- b/main.tf
            {block}{in_b}"},
        &BUCKET.replace("shop", "logs"),
    )
}

#[test]
fn deleting_a_bucket_that_another_stack_imports_is_reported_until_a_removed_block_keeps_it() {
    let import = indoc! {"
        import {
          to = aws_s3_bucket.b
          id = 'logs'
        }
    "};
    let found = findings(&Fixture::new(&handed_over_bucket("", import)));
    assert_eq!(
        found[0].message(),
        "The next apply destroys a bucket managed by stack `b`: stack `a` destroys \
         `aws_s3_bucket.b`, because it is no longer in the configuration. \
         Note: `aws_s3_bucket.b` in stack `a` manages the same object as `aws_s3_bucket.b` in \
         stack `b`: `arn:aws:s3:::logs` (`aws_s3_bucket`, no realm). \
         Help: to keep the object but stop managing it in stack `a`, use a `removed` block with \
         `lifecycle { destroy = false }` for `aws_s3_bucket.b`."
    );
    assert_eq!(
        found[0].text.related[0].message,
        "`aws_s3_bucket.b` in stack `b` imports it too"
    );
    assert_eq!(
        found[1].text.title,
        "Applying stack `a` destroys this bucket"
    );

    // The fix adds a `removed` block, after which the stacks only need the right apply order.
    check_action(
        &handed_over_bucket("$0locals {}\n", import),
        "Keep the object",
        &formatdoc! {"
            locals {{}}

            {REMOVED}"},
    );
    let found = findings(&Fixture::new(&handed_over_bucket(REMOVED, import)));
    let titles = Vec::from_iter(found.iter().map(|finding| &finding.text.title));
    assert_eq!(titles, ["Apply stack `b` first: it imports this bucket"]);
    // Without the import, `b` creates a new bucket after `a` has destroyed the old one.
    let found = findings(&Fixture::new(&handed_over_bucket("", "")));
    let titles = Vec::from_iter(found.iter().map(|finding| &finding.text.title));
    assert_eq!(
        titles,
        ["Stack `a` destroys a bucket, and stack `b` creates an empty one"; 2]
    );
}

#[test]
fn name_from_a_variable_default_is_not_a_duplicate_if_a_tfvars_file_sets_the_variable() {
    let stack = bucket("bucket = var.name")
        + indoc! {"
            variable 'name' {
              default = 'shop'
            }
            terraform {
              backend 's3' {
                bucket = 'b'
                key = 'k'
              }
            }
        "};
    let files = formatdoc! {"
        {OWNER}
        #- a/main.tf
        {stack}
        #- values/a.tfvars
        other = 1
    "};
    let fixture = Fixture::new(&files.replace('\'', "\""));
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    // The default `shop` makes the bucket a duplicate, until a variable file may override it.
    assert_eq!(analyzer.update(&mut workspace).0.duplicate_count(), 1);
    workspace.open_document(&fixture.path("values/a.tfvars"), Source::new("name = 1\n"));
    assert_eq!(analyzer.update(&mut workspace).0.duplicate_count(), 0);
}

#[test]
fn deleting_one_of_two_blocks_for_a_bucket_is_reported_at_the_remaining_block() {
    check_without_data_loss(indoc! {r#"
        #- main.tf
        locals {}
        resource "aws_s3_bucket" "b" {}
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ warning duplicate-in-stack: The next apply destroys this bucket
        #- terraform.tfstate
        aws_s3_bucket.b arn=arn:aws:s3:::shop
        aws_s3_bucket.deleted arn=arn:aws:s3:::shop
    "#});
}

#[test]
fn destruction_is_reported_even_if_no_fix_can_keep_the_object() {
    let reference = indoc! {"
        output 'o' {
          value = aws_s3_bucket.b[*].id
        }
    "};
    // Each case is the configuration of `a`, and the bucket's line in its state.
    for (main, instance) in [
        // The state has the instance `y`, which `for_each` no longer lists. A `removed` block can't
        // name a single instance.
        (
            bucket("for_each = toset(['x'])"),
            BUCKET.replace(".b", ".b['y']"),
        ),
        // The fix would delete a block that an output or import still refers to.
        (bucket("count = 0") + reference, BUCKET.into()),
        (
            bucket("count = 0")
                + indoc! {"
                    import {
                      to = aws_s3_bucket.b[0]
                    }
                "},
            BUCKET.into(),
        ),
        // The bucket is replaced at the same address.
        (bucket("bucket = 'other'"), BUCKET.into()),
        // The configuration is generated by CDKTF, for a version without `removed` blocks.
        (
            indoc! {"
                #- .terraform-version
                1.6.6
                #- a/cdk.tf.json
                {'//': {'metadata': {}}}"}
            .into(),
            BUCKET.into(),
        ),
        // Tainted and deposed objects are destroyed whatever the configuration says.
        (bucket("bucket = 'shop'"), format!("{BUCKET} tainted")),
        (bucket(""), format!("{BUCKET} deposed=abcd1234")),
        // These versions can't remove a resource without destroying it.
        ("#- .terraform-version\n1.6.6\n".into(), BUCKET.into()),
        ("#- .opentofu-version\n1.9.1\n".into(), BUCKET.into()),
    ] {
        assert_eq!(finding_titles(&main, &instance), DESTROYS, "{main}");
    }
}

#[test]
fn duplicate_that_the_next_apply_safely_resolves_is_only_a_note() {
    // Each case is the configuration of `a`, and whose apply the title says is pending.
    for (main, pending) in [
        (REMOVED.to_owned(), "stack `a` is"),
        // An identity tag declares that this is a different object.
        (
            bucket("tags = { 'gantrycd:resource-identity' = 'own' }"),
            "stack `a` is",
        ),
        // Both stacks delete the bucket, so neither loses anything that it needs.
        ("#- owner/main.tf\n".into(), "2 stacks are"),
    ] {
        let expected = format!("{RESOLVES} {pending} applied");
        assert_eq!(finding_titles(&main, BUCKET), expected, "{main}");
    }
}

#[test]
fn duplicate_is_not_reported_as_resolved_if_its_removal_is_uncertain_or_would_fail() {
    for (main, severity, note) in [
        // Whether the instance stays depends on a variable without a value.
        (
            bucket("count = var.v") + "variable 'v' {}\n",
            "error",
            "they overwrite",
        ),
        // The plan fails before anything is destroyed.
        (
            bucket("count = 0\n  lifecycle { prevent_destroy = true }"),
            "information",
            "`prevent_destroy`",
        ),
    ] {
        let found = &findings(&Fixture::new(&with_owner(&main, BUCKET)))[0];
        assert_eq!(found.severity.as_str(), severity);
        assert_eq!(
            found.text.title,
            "This bucket is also managed by stack `owner`"
        );
        assert!(found.message().contains(note), "{found:?}");
    }
}

#[test]
fn renaming_an_iam_user_that_another_stack_manages_is_an_error() {
    let instance = "aws_iam_user.u arn=arn:aws:iam::111122223333:user/ci";
    let main = resource("aws_iam_user.u", "name = 'deploy'")
        + &format!("#- b/terraform.tfstate\n{instance}\n");
    assert_eq!(
        finding_titles(&main, instance),
        "error: The next apply renames a user managed by stack `b`"
    );
}

#[test]
fn shared_bucket_is_not_reported_as_destroyed_if_the_edit_may_never_take_effect() {
    let default = indoc! {"
        variable 'v' {
          default = 0
        }
    "};
    for (main, instance) in [
        // A pipeline may override the variable's default.
        (
            bucket("bucket = 'shop${var.v}'") + default,
            BUCKET.to_owned(),
        ),
        (bucket("count = var.v") + default, BUCKET.into()),
        // The new name is never applied.
        (
            bucket("bucket = 'other'\n  lifecycle { ignore_changes = [bucket] }"),
            BUCKET.into(),
        ),
        // These blocks are half typed: a misspelled keyword, no name, and no `to`.
        (bucket("").replace("resource", "resourc"), BUCKET.into()),
        (bucket("").replace(" 'b'", ""), BUCKET.into()),
        (
            indoc! {"
                moved {
                  from = aws_s3_bucket.b
                }
            "}
            .into(),
            BUCKET.into(),
        ),
    ] {
        let expected = "error: This bucket is also managed by stack `owner`";
        assert_eq!(finding_titles(&main, &instance), expected, "{main}");
    }
}

#[test]
fn quick_fix_prevents_destroying_a_shared_bucket_by_adding_a_removed_block() {
    let in_module = format!("module.m['k'].{BUCKET}");
    let without_destroy = indoc! {"
        removed {
          from = aws_s3_bucket.b
        }
        #- .terraform-version
        1.7.0
    "};
    // Each case is the configuration before the fix, the bucket's state line, and the result.
    for (before, instance, after) in [
        // The resource block was deleted, from a file with or without other blocks.
        (String::new(), BUCKET, REMOVED.to_owned()),
        (
            "locals {}".into(),
            BUCKET,
            formatdoc! {"
                locals {{}}

                {REMOVED}"},
        ),
        // The module call was deleted.
        (
            String::new(),
            &in_module,
            REMOVED.replace("aws_s3_bucket.b", "module.m"),
        ),
        // The fix replaces a disabled resource, and corrects `destroy = true`.
        (bucket("count = 0"), BUCKET, REMOVED.into()),
        (REMOVED.replace("false", "true"), BUCKET, REMOVED.into()),
        // The fix adds the missing `lifecycle` block, after a blank line.
        (
            without_destroy.into(),
            BUCKET,
            REMOVED.replace("  life", "\n  life"),
        ),
    ] {
        // Each file starts with the line `# first`, so that it has a line ending for the fix to
        // copy. The cursor goes where the finding is: on the block if it starts with `resource` or
        // `removed` (hence "re"), or else on the first line.
        let first = if before.starts_with("re") {
            "# first\n$0"
        } else {
            "$0# first\n\n"
        };
        let after = first.replace("$0", "") + &after;
        check_action(
            &with_owner(&format!("{first}{before}"), instance),
            "Keep the object",
            &after,
        );
    }
}

#[test]
fn new_resource_that_duplicates_an_object_is_reported_before_its_first_apply() {
    // Depending on the type, creating an object that already exists either fails or adopts it.
    let fails = |noun: &str| {
        format!("error: The next apply fails: stack `owner` already manages this {noun}")
    };
    let adopts =
        |noun: &str| format!("error: The next apply takes over this {noun} from stack `owner`");
    let named = |address: &str, more: &str| resource(address, &format!("name = 'shop'\n  {more}"));
    let role = indoc! {"
        provider 'aws' {
          assume_role {
            role_arn = 'arn:aws:iam::111122223333:role/x'
          }
        }
    "};
    // Each case is the configuration and state of `a`, and the expected finding.
    for (main, state, expected) in [
        // A bucket's ARN only depends on its name.
        (bucket("bucket = 'shop'") + BACKEND, "", fails("bucket")),
        (
            bucket("bucket = var.v")
                + indoc! {"
                    variable 'v' {
                      default = 'shop'
                    }
                "},
            VPC,
            // A pipeline may override the default.
            fails("bucket").replace("error", "warning"),
        ),
        (
            bucket("bucket = 'shop'"),
            "aws_s3_bucket.b arn=arn:aws:s3:::old",
            fails("bucket"),
        ),
        // A role's ARN needs the account, which comes from the state or from `assume_role`.
        (named("aws_iam_role.r", ""), VPC, fails("role")),
        (
            named("aws_iam_role.r", "") + role + BACKEND,
            "",
            fails("role"),
        ),
        // A queue's ARN also needs the region, which comes from the provider or the resource.
        (
            named("aws_sqs_queue.q", "") + PROVIDER,
            VPC,
            adopts("queue"),
        ),
        (
            named("aws_sqs_queue.q", "region = 'eu-west-1'"),
            VPC,
            adopts("queue"),
        ),
        (
            named("aws_ssm_parameter.p", "") + PROVIDER,
            VPC,
            fails("parameter"),
        ),
        (
            named("aws_ssm_parameter.p", "overwrite = true") + PROVIDER,
            VPC,
            adopts("parameter"),
        ),
    ] {
        assert_eq!(finding_titles(&main, state), expected, "{main}");
    }
}

/// The note for a role that has the same name as the owner's, but whose account is unknown.
const UNKNOWN_SCOPE: &str = "information: This role has the same name as one in stack `owner`";

/// A directory with neither a state nor a remote backend may be a scratch folder that is never
/// deployed.
#[test]
fn a_duplicate_without_a_state_or_a_remote_backend_is_a_note() {
    for setup in [PROVIDER, &BACKEND.replace("s3", "local")] {
        assert_eq!(
            finding_titles(&(bucket("bucket = 'shop'") + setup), ""),
            "information: This bucket is also declared in stack `owner`"
        );
    }
}

#[test]
fn new_resource_with_an_uncertain_arn_is_not_reported_as_a_duplicate() {
    let role = |more: &str| resource("aws_iam_role.r", &format!("name = 'shop'\n  {more}"));
    let two_accounts = format!("{VPC}\naws_vpc.w arn=arn:aws:ec2:eu-west-1:444455556666:vpc/w");
    let alias = resource("aws_vpc.v", "")
        + indoc! {"
            provider 'aws' {
              alias = 'other'
            }
        "};
    let default = bucket("bucket = var.v")
        + indoc! {"
            variable 'v' {
              default = 'shop'
            }
        "};
    let with_backend = bucket("bucket = 'new'")
        + indoc! {"
            terraform {
              backend 's3' {
                bucket = 'b'
                key = 'k'
              }
            }
        "};
    for (main, state) in [
        // The name is sensitive, or the bucket may be disabled.
        (bucket("bucket = sensitive('shop')"), VPC),
        (bucket("bucket = 'shop'\n  count = var.unknown"), VPC),
        // The region is unknown.
        (resource("aws_sqs_queue.q", "name = 'shop'"), VPC),
        // The account is unknown or ambiguous.
        (role("") + BACKEND, ""),
        (role(""), &two_accounts),
        // The path is part of the ARN.
        (role("path = var.unknown"), VPC),
        // The state only reveals the account of the default provider.
        (role("provider = aws.other") + &alias, VPC),
        // A subscription's ARN contains its topic's account, which may not be the stack's.
        (
            role(""),
            "aws_sns_topic_subscription.s arn=arn:aws:sns:eu-west-1:111122223333:t:1",
        ),
        // The provider may be talking to an emulator.
        (
            role("")
                + indoc! {"
                    provider 'aws' {
                      endpoints {
                        iam = 'https://example.com'
                      }
                    }
                "},
            VPC,
        ),
        // Stacks with a partial backend or HCP Terraform usually override their defaults.
        (default.clone() + BACKEND, ""),
        (
            default.clone()
                + indoc! {"
                    terraform {
                      cloud {
                        organization = 'o'
                        workspaces { name = 'w' }
                      }
                    }
                "},
            "",
        ),
        // The state shows that the variable has another value.
        (
            default + &resource("aws_s3_bucket.logs", "bucket = '${var.v}-logs'"),
            "aws_s3_bucket.logs arn=arn:aws:s3:::blog-logs",
        ),
        // Two directories with the same backend are copies of one stack.
        (format!("{with_backend}#- copy/main.tf\n{with_backend}"), ""),
    ] {
        let found = finding_titles(&main, state);
        // At most, a note points out that two roles have the same name.
        assert!(found.is_empty() || found == UNKNOWN_SCOPE, "{main}{found}");
    }
}

#[test]
fn each_module_instance_uses_the_region_of_its_provider_instance() {
    let count_findings = |regions: &str| {
        let queue = resource("aws_sqs_queue.q", "name = 'shop'");
        let main = formatdoc! {"
            provider 'aws' {{
              alias = 'in'
              for_each = toset({regions})
              region = each.key
              allowed_account_ids = ['111122223333']
            }}
            module 'm' {{
              source = '../m'
              for_each = toset({regions})
              providers = {{ aws = aws.in[each.key] }}
            }}
            #- m/main.tf
            {queue}"};
        finding_titles(&main, VPC).lines().count()
    };
    // The owner's queue is in `eu-west-1`.
    assert_eq!(count_findings("['us-east-1', 'eu-west-1']"), 1);
    assert_eq!(count_findings("['us-east-1', 'eu-west-2']"), 0);
}

#[test]
fn account_inferred_from_a_resource_is_discarded_when_that_resource_switches_provider() {
    let role = resource("aws_iam_role.r", "name = 'shop'");
    let vpc = resource("aws_vpc.v", "");
    let main = formatdoc! {"
        {role}
        provider 'aws' {{
          alias = 'other'
        }}
        module 'm' {{
          source = '../m'
        }}
        #- m/main.tf
        {vpc}"};
    let fixture = Fixture::new(&with_owner(&main, &format!("module.m.{VPC}")));
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    assert_eq!(analyzer.update(&mut workspace).0.duplicate_count(), 1);
    // The VPC was the only evidence for the account of the default provider, which the role uses.
    let edited = Source::new(indoc! {r#"
        resource "aws_vpc" "v" {
          provider = aws.other
        }
    "#});
    workspace.open_document(&fixture.path("m/main.tf"), edited);
    assert_eq!(analyzer.update(&mut workspace).0.duplicate_count(), 0);
}

#[test]
fn import_id_from_a_variable_default_is_not_trusted_in_a_named_workspace() {
    let main = indoc! {"
        variable 'id' { default = 'arn:aws:s3:::shop' }
        import {
          to = aws_s3_bucket.b
          id = var.id
        }
    "};
    // Each case is the directory of the state, and the number of instances that the import adds. A
    // named workspace such as `dev` may override the default, so the import is skipped there.
    for (directory, expected) in [("a", 1), ("a/terraform.tfstate.d/dev", 0)] {
        let files = format!("{OWNER}#- a/main.tf\n{main}#- {directory}/terraform.tfstate\n{VPC}\n");
        let snapshot = Fixture::new(&files.replace('\'', "\"")).snapshot();
        let stack = snapshot
            .stacks
            .plan_all()
            .find(|it| it.state.is_some())
            .unwrap();
        // `rows` lists all of the stack's resource instances, and `records` those in its state.
        let instances_not_in_state = stack.rows.len() - stack.records().len();
        assert_eq!(instances_not_in_state, expected, "{directory}");
    }
}

#[test]
fn only_the_arguments_that_locate_a_state_decide_whether_stacks_share_it() {
    let stack = |name: &str, arguments: &str| {
        let backend = formatdoc! {"
            terraform {{
              backend 's3' {{
                bucket = 'b'
                {arguments}
              }}
            }}
        "};
        let state = gantrycd_support::fixture::state_json("same", BUCKET);
        let block = bucket("");
        formatdoc! {"
            #- {name}/main.tf
            {backend}{block}
            #- {name}/terraform.tfstate
            {state}
        "}
        .replace('\'', "\"")
    };
    // Each case is the backend arguments of `b`, and the number of duplicates. With the same `key`,
    // both directories are one stack, so its bucket isn't a duplicate.
    for (arguments, expected) in [("key = 'a'\n    encrypt = true", 0), ("key = 'b'", 1)] {
        let snapshot = Fixture::new(&(stack("a", "key = 'a'") + &stack("b", arguments))).snapshot();
        assert_eq!(snapshot.duplicate_count(), expected, "{arguments}");
    }
}

#[test]
fn copy_of_a_stacks_own_state_or_code_is_not_reported_as_a_duplicate() {
    let main = bucket("bucket = 'shop'") + BACKEND;
    let empty = "{'version': 4, 'serial': 1, 'lineage': 'empty', 'resources': []}";
    for more in [
        // A downloaded copy of its state.
        format!("#- a/downloaded.tfstate\n{BUCKET}"),
        // A backend configuration file next to a local state.
        formatdoc! {"
            #- a/terraform.tfstate
            {BUCKET}
            #- a/prod.tfbackend
            key = 'k'"},
        // A second Terraform workspace, while the default one is empty.
        formatdoc! {"
            #- a/terraform.tfstate
            {empty}
            #- a/terraform.tfstate.d/prod/terraform.tfstate
            {BUCKET}"},
        // A root module that calls the stack as a module.
        formatdoc! {"
            #- caller/main.tf
            {BACKEND}
            module 'a' {{
              source = '../a'
            }}"},
        // A Git worktree of the same repository.
        formatdoc! {"
            #- worktree/a/main.tf
            {main}
            #- worktree/.git
            gitdir: ../.git/worktrees/w"},
    ] {
        check(&format!("#- a/main.tf\n{main}{more}\n").replace('\'', "\""));
    }
}

#[test]
fn stacks_with_one_state_are_reported_as_shared_state_instead_of_duplicates() {
    let main = bucket("bucket = 'shop'")
        + indoc! {"
            terraform {
              backend 'local' { path = '../s.tfstate' }
            }
        "};
    // The same bucket, but at the address `aws_s3_bucket.c`.
    let renamed = main.replace("'b'", "'c'");
    let files = formatdoc! {"
        #- a/main.tf
        {main}
        #- b/main.tf
        {renamed}
        #- s.tfstate
        {BUCKET}
    "};
    let found = findings(&Fixture::new(&files.replace('\'', "\"")));
    assert_eq!(
        Vec::from_iter(found.iter().map(|finding| finding.code)),
        ["shared-state"; 2]
    );
}

#[test]
fn deleting_a_default_vpc_block_is_not_reported_as_a_destruction() {
    // We can't predict what deleting an `aws_default_vpc` does, so this stays a plain duplicate.
    let instance = VPC.replace("aws_vpc", "aws_default_vpc");
    assert_eq!(
        finding_titles(&format!("#- b/terraform.tfstate\n{instance}\n"), &instance),
        "error: This VPC is also managed by stack `b`"
    );
}

#[test]
fn bucket_that_is_new_in_two_stacks_is_reported_in_both() {
    let stack = bucket("bucket = 'new'") + BACKEND;
    let title = |other| format!("This bucket is also declared in stack `{other}`");
    assert_eq!(
        finding_titles(&format!("{stack}#- b/main.tf\n{stack}"), ""),
        format!("error: {}\nerror: {}", title("b"), title("a"))
    );
}

/// A *realm* is a tag that separates objects with the same ID. Both stacks change theirs from
/// `blue` to `green`, so the bucket is a duplicate both before and after the apply.
#[test]
fn duplicate_is_reported_once_per_stack_if_both_stacks_switch_to_the_same_realm() {
    let stack = |name: &str| {
        formatdoc! {r#"
            #- {name}/main.tf
            resource "aws_s3_bucket" "b" {{
            ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ error duplicate-identity: (`aws_s3_bucket`, realm `green`). Note: they overwrite
              tags = {{ "gantrycd:resource-identity-realm" = "green" }}
            }}
            #- {name}/terraform.tfstate
            {BUCKET} realm=blue
        "#}
    };
    check(&(stack("a") + &stack("b")));
}

#[test]
fn fix_does_not_write_the_removed_block_into_a_generated_file() {
    let main = formatdoc! {"
        locals {{}}
        #- a/backend.tf
        # generated, do not edit
        {BACKEND}"};
    let fixture = Fixture::new(&with_owner(&main, BUCKET));
    let snapshot = fixture.snapshot();
    // Build the "Keep the object" fix for the bucket, the first resource in the first stack.
    let fix = gantrycd_checks::internals::keep_fix(
        &snapshot,
        RowRef {
            stack: snapshot.stacks.plan_at(0).id,
            row: 0.into(),
        },
    )
    .unwrap();
    assert_eq!(*fix.edits[0].location.path, fixture.path("a/main.tf"));
}

#[test]
fn default_provider_does_not_take_its_account_from_the_state_if_an_alias_uses_that_account() {
    let findings = |account: &str| {
        let other = formatdoc! {"
            provider 'aws' {{
              alias = 'x'
              allowed_account_ids = ['{account}']
            }}
        "};
        let main =
            other + &resource("aws_vpc.v", "") + &resource("aws_iam_role.r", "name = 'shop'");
        finding_titles(&main, VPC)
    };
    // The VPC in the state reveals the default provider's account, unless it could have been
    // created through the alias.
    let with_inferred_account = findings("444455556666");
    assert!(
        with_inferred_account.starts_with("error") && with_inferred_account.lines().count() == 1,
        "{with_inferred_account}"
    );
    assert_eq!(findings("111122223333"), UNKNOWN_SCOPE);
}

#[test]
fn fix_that_sets_a_realm_tag_is_offered_only_if_the_provider_points_to_an_emulator() {
    let is_offered = |more: &str| {
        let main = format!("$0{}{more}", bucket("bucket = 'shop'"));
        actions(&with_owner(&main, BUCKET))
            .iter()
            .any(|it| it.starts_with("Set the realm"))
    };
    assert!(!is_offered(PROVIDER));
    assert!(is_offered(indoc! {"
        provider 'aws' {
          endpoints {
            s3 = 'http://localhost:4566'
          }
        }
    "}));
}

#[test]
fn identity_tag_is_ignored_once_a_fetched_schema_says_the_type_is_untaggable() {
    let provider = "registry.terraform.io/hashicorp/aws";
    let main = resource(
        "aws_sqs_queue.q",
        "count = 2\n  tags = { 'gantrycd:resource-identity' = 'x' }",
    ) + &formatdoc! {"
        #- a/.terraform.lock.hcl
        provider '{provider}' {{
          version = '1.0.0'
        }}
    "};
    let fixture = Fixture::new(&with_owner(&main, VPC));
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    // Both instances have the same identity tag, so they appear to be one object.
    assert_eq!(analyzer.update(&mut workspace).0.duplicate_count(), 1);

    // Cache a provider schema in which queues have no tags.
    let resources = json!({ "aws_sqs_queue": { "tags": "none", "arn": true } });
    let schema = json!({ "version": 1, "provider": provider, "provider_version": "1.0.0", "resources": resources });
    let directory = fixture.path(&format!(".gantrycd/schemas/{provider}"));
    std::fs::create_dir_all(&directory).unwrap();
    std::fs::write(directory.join("1.0.0.json"), schema.to_string()).unwrap();
    workspace.reload();
    assert_eq!(analyzer.update(&mut workspace).0.duplicate_count(), 0);
}

#[test]
fn findings_are_updated_when_a_fileset_or_the_tool_version_file_changes() {
    // The bucket's instance only exists while the file `buckets/y` does.
    let listed = bucket("for_each = fileset('.', 'buckets/*')") + "#- a/buckets/x\n";
    // A version file selects Terraform, which doesn't read the `.tofu` file with the bucket.
    let only_in_tofu = format!("#- a/bucket.tofu\n{}", bucket(""));
    // The last column is the number of resources whose next apply destroys the bucket: before
    // `new_file` exists, while it exists, and after it has been deleted again.
    for (main, instance, new_file, expected) in [
        (
            listed,
            BUCKET.replace(".b", ".b['buckets/y']"),
            "a/buckets/y",
            [1, 0, 1],
        ),
        (only_in_tofu, BUCKET.into(), ".terraform-version", [0, 1, 0]),
    ] {
        let fixture = Fixture::new(&with_owner(&main, &instance));
        let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
        let mut count_destroyers = || {
            workspace.reload();
            let (snapshot, _) = analyzer.update(&mut workspace);
            // Make sure that the next change gets a later modification time.
            std::thread::sleep(std::time::Duration::from_millis(20));
            // A conflict is one-sided if particular resources cause it, here by destroying the
            // bucket.
            snapshot
                .duplicates()
                .flat_map(|it| it.one_sided_conflicts())
                .map(|it| it.causes.len())
                .sum::<usize>()
        };
        let before = count_destroyers();
        std::fs::write(fixture.path(new_file), "").unwrap();
        let with_file = count_destroyers();
        std::fs::remove_file(fixture.path(new_file)).unwrap();
        assert_eq!([before, with_file, count_destroyers()], expected, "{main}");
    }
}

#[test]
fn creating_a_duplicate_is_predicted_to_fail_only_if_the_state_shows_the_resource_is_new() {
    let text = indoc! {r#"
        #- old/main.tf
        terraform {
          backend "http" { address = "https://states.example/old" }
        }
        provider "aws" { allowed_account_ids = ["111122223333"] }
        resource "aws_iam_policy" "p" { name = "uploads" }
        #- new/main.tf
        terraform {
          backend "http" { address = "https://states.example/new" }
        }
        provider "aws" { allowed_account_ids = ["111122223333"] }
        resource "aws_iam_policy" "p" { name = "uploads" }
        import {
          to = aws_iam_policy.p
          id = "arn:aws:iam::111122223333:policy/uploads"
        }
    "#};
    // Without its state, `old` may already manage the policy. With a state that lacks the policy,
    // `old` would try to create it and fail.
    for (state, fails) in [
        ("", false),
        ("#- old/terraform.tfstate\naws_vpc.other\n", true),
    ] {
        let snapshot = Fixture::new(&[text, state].concat()).snapshot();
        let findings = run_without_data_loss(&snapshot, &Default::default());
        let titles = Vec::from_iter(findings.iter().map(|it| &it.text.title));
        assert_eq!(titles.len(), 2, "{titles:?}");
        assert_eq!(
            titles.iter().any(|it| it.contains("fails")),
            fails,
            "{titles:?}"
        );
    }
}
