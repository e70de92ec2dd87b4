//! Tests for `breaks-reader` with data sources that search for objects by their tags or attributes.
//! Stack `a` owns the objects and stack `b` looks them up.
//!
//! In the fixtures, `#- path` starts a file, and `^^^` marks an expected finding with part of its
//! message. A state has one line per resource: its address, then `arn=…` or `.NAME=…` for an
//! attribute, `tag:KEY=…` for a tag, `all-tag:KEY=…` for one of the provider's default tags, and
//! `filter:NAME=…` for a filter that a data source was applied with.

use std::fs;

use gantrycd_analysis::Analyzer;
use gantrycd_checks as checks;
use gantrycd_checks::{CheckRunner, Finding, Severity};
use gantrycd_support::fixture::{Fixture, check};
use indoc::{formatdoc, indoc};
use serde_json::{Value, json};

const ARN_PREFIX: &str = "arn:aws:ec2:eu-west-1:111122223333";
const VPC: &str = "vpc-0123456789abcdef0";

fn findings(text: &str) -> Vec<Finding> {
    checks::run(&Fixture::new(text).snapshot(), &Default::default())
}

fn titles(text: &str) -> Vec<String> {
    findings(text).into_iter().map(|it| it.text.title).collect()
}

/// Returns the state line of a VPC, ending in `tags`, such as `tag:Name=main`.
fn vpc_state(address: &str, id: &str, tags: &str) -> String {
    format!("{address} arn={ARN_PREFIX}:vpc/{id} .id={id} .cidr_block=10.0.0.0/16 {tags}\n")
}

/// Returns a resource block for a VPC. The name `x` edits the VPC that is in the state, and any
/// other name declares a new one.
fn vpc(name: &str, body: &str) -> String {
    formatdoc! {r#"
        resource "aws_vpc" "{name}" {{
          {body}
        }}
    "#}
}

const TAGGED_MAIN: &str = r#"tags = { Name = "main" }"#;
const TAGGED_CORE: &str = r#"tags = { Name = "core" }"#;
/// The same search as [`TAGGED_MAIN`], written as a `filter` block.
const FILTER: &str = indoc! {r#"
    filter {
      name = "tag:Name"
      values = ["main"]
    }"#};
const NOT_FOUND: &str = "After the next apply, stack `b` can't find this VPC";
const DESTROYS: &str = "The next apply destroys a VPC that stack `b` reads";

/// Returns stack `a`, which has applied a VPC, and stack `b`, whose data source has found it. The
/// VPC has its own tag `Name = "main"`, and inherits `Env = "prod"` from the provider.
///
/// `owner` is the new configuration of `a`, and `search` is the body of the data source.
/// `applied_filter` is the filter that the state of `b` records for the data source, if any.
fn vpc_stacks(owner: &str, search: &str, applied_filter: &str) -> String {
    let data_state = vpc_state(
        "data.aws_vpc.x",
        VPC,
        &format!("tag:Name=main tag:Env=prod {applied_filter}"),
    );
    let resource_state = vpc_state("aws_vpc.x", VPC, "tag:Name=main all-tag:Env=prod");
    formatdoc! {r#"
        #- b/main.tf
        variable "unset" {{}}
        data "aws_vpc" "x" {{
          {search}
        }}
        #- b/terraform.tfstate
        {data_state}
        #- a/main.tf
        variable "unset" {{}}
        {owner}
        #- a/terraform.tfstate
        {resource_state}"#}
}

#[test]
fn retagging_a_looked_up_vpc_is_reported_at_its_resource_block() {
    let owner = indoc! {r#"
        resource "aws_vpc" "x" {
        ^^^^^^^^^^^^^^^^^^^^^^ warning breaks-reader: stack `a` changes the tag `Name` of `aws_vpc.x`
        tags = { Name = "core" }
        }"#};
    check(&vpc_stacks(owner, TAGGED_MAIN, ""));
}

#[test]
fn lookup_is_reported_if_its_object_is_destroyed_or_retagged() {
    let provider = indoc! {r#"
        provider "aws" {
          default_tags {
            tags = { Env = "dev" }
          }
        }
    "#};
    // Each case is the three arguments of `vpc_stacks`, and the expected title.
    for (owner, search, applied_filter, title) in [
        // The VPC is deleted, and no new one has its tag.
        (String::new(), TAGGED_MAIN, "", DESTROYS),
        (String::new(), FILTER, "filter:tag:Name=main", DESTROYS),
        (String::new(), r#"tags = { Name = "ma*" }"#, "", DESTROYS),
        (vpc("new", TAGGED_CORE), TAGGED_MAIN, "", DESTROYS),
        // The VPC remains, but its tag is changed or removed.
        (
            vpc("x", TAGGED_CORE),
            FILTER,
            "filter:tag:Name=main",
            NOT_FOUND,
        ),
        (vpc("x", ""), TAGGED_MAIN, "", NOT_FOUND),
        (
            vpc("x", "tags = { Name = null }"),
            TAGGED_MAIN,
            "",
            NOT_FOUND,
        ),
        // The state shows which value the unknown variable had.
        (
            vpc("x", TAGGED_CORE),
            "tags = { Name = var.unset }",
            "",
            NOT_FOUND,
        ),
        // The lookup relies on a default tag, which the provider changes.
        (
            vpc("x", TAGGED_MAIN) + provider,
            r#"tags = { Env = "prod" }"#,
            "",
            NOT_FOUND,
        ),
        // Changing the CIDR block forces replacement.
        (
            vpc("x", &format!("{TAGGED_MAIN}\ncidr_block = \"10.1.0.0/16\"")),
            r#"cidr_block = "10.0.0.0/16""#,
            "",
            DESTROYS,
        ),
        // Only changes to an unrelated tag are ignored.
        (
            vpc(
                "x",
                &formatdoc! {r#"
                    {TAGGED_CORE}
                    lifecycle {{
                      ignore_changes = [tags["Owner"]]
                    }}"#},
            ),
            TAGGED_MAIN,
            "",
            NOT_FOUND,
        ),
    ] {
        let found = findings(&vpc_stacks(&owner, search, applied_filter));
        let found = Vec::from_iter(found.iter().map(|it| (it.severity, &*it.text.title)));
        assert_eq!(found, [(Severity::Warning, title)], "{owner} {search}");
    }
}

#[test]
fn lookup_that_may_still_find_an_object_is_not_reported() {
    // Retags the VPC as `core`, but with `entry` as its `ignore_changes`.
    let ignoring = |entry| {
        vpc(
            "x",
            &formatdoc! {"
                {TAGGED_CORE}
                lifecycle {{
                  ignore_changes = {entry}
                }}"},
        )
    };
    let removed = indoc! {"
        removed {
          from = aws_vpc.x
          lifecycle {
            destroy = false
          }
        }"};
    let unknown_count = vpc("new", &format!("count = var.unset\n{TAGGED_MAIN}"));
    for owner in [
        // The VPC keeps its tag.
        vpc("x", TAGGED_MAIN),
        vpc("x", r#"tags = { Name = "main", Team = "net" }"#),
        // The tag's new value is unknown, or comes from a default that may be overridden.
        vpc("x", "tags = { Name = var.unset }"),
        vpc("x", "tags = var.unset"),
        vpc("x", r#"tags = merge({ Name = "core" }, var.unset)"#),
        vpc("x", "tags = { Name = var.name }") + r#"variable "name" { default = "core" }"#,
        // The provider now supplies the tag.
        vpc("x", "")
            + indoc! {r#"
                provider "aws" {
                  default_tags {
                    tags = { Name = "main" }
                  }
                }"#},
        // The edit to the tag is never applied.
        ignoring("[tags]"),
        ignoring(r#"[tags["Name"]]"#),
        ignoring("all"),
        // A new VPC has the tag, or may have it.
        vpc("new", TAGGED_MAIN),
        vpc("x", TAGGED_CORE) + &vpc("new", TAGGED_MAIN),
        vpc("new", "tags = { Name = var.unset }"),
        unknown_count,
        // The VPC leaves the state without being destroyed.
        removed.to_owned(),
    ] {
        assert_eq!(
            titles(&vpc_stacks(&owner, TAGGED_MAIN, "")),
            [""; 0],
            "{owner}"
        );
    }
    // The default tag may come from a generated provider block that we can't see.
    let by_default_tag = vpc_stacks(&vpc("x", TAGGED_MAIN), r#"tags = { Env = "prod" }"#, "");
    assert_eq!(titles(&by_default_tag), [""; 0]);
    // A wildcard can't be compared with the old tag, whose value isn't kept.
    let by_pattern = vpc_stacks(&vpc("x", TAGGED_CORE), r#"tags = { Name = "ma*" }"#, "");
    assert_eq!(titles(&by_pattern), [""; 0]);
}

#[test]
fn module_that_is_not_installed_only_lowers_a_broken_lookup_to_a_warning() {
    let owner = r#"module "vpc" { source = "acme/vpc/aws" }"#;
    let found = findings(&vpc_stacks(owner, TAGGED_MAIN, ""));
    let severities = Vec::from_iter(found.iter().map(|it| it.severity));
    assert_eq!(severities, [Severity::Warning]);
}

#[test]
fn lookup_that_no_longer_depends_on_the_destroyed_vpc_is_not_reported() {
    let other_filter = FILTER.replace("main", "other");
    // Each case is the body of the data source, and the filter that it was last applied with.
    for (search, applied_filter) in [
        // The criteria differ from those in the state, so the recorded result no longer applies.
        (r#"tags = { Name = "other" }"#, ""),
        (r#"tags = { Role = "main" }"#, ""),
        (r#"tags = { Env = "prod" }"#, "filter:tag:Name=main"),
        (&other_filter, "filter:tag:Name=main"),
        (&other_filter, ""),
        (r#"id = "vpc-0000000000000000f""#, ""),
        ("default = true", ""),
        // The lookup is disabled, falls back to an older match, or has an ignore comment.
        (&format!("{TAGGED_MAIN}\ncount = 0"), ""),
        (&format!("{TAGGED_MAIN}\nmost_recent = true"), ""),
        (
            &format!("{TAGGED_MAIN}\n# gantrycd:resource-identity: ignore=true"),
            "",
        ),
    ] {
        assert_eq!(
            titles(&vpc_stacks("", search, applied_filter)),
            [""; 0],
            "{search}"
        );
    }
}

#[test]
fn matching_vpc_in_a_third_stack_satisfies_the_lookup_only_in_the_same_account() {
    let kept = vpc_state("aws_vpc.y", "vpc-0000000000000000f", "tag:Name=main");
    let provider = indoc! {r#"
        provider "aws" {
          region = "eu-west-1"
          allowed_account_ids = ["111122223333"]
        }"#};
    let new = vpc("y", TAGGED_MAIN);
    // Stack `c` has a matching VPC in its state, or is about to create one.
    for other in [
        format!("#- c/terraform.tfstate\n{kept}"),
        formatdoc! {r#"
            #- c/main.tf
            terraform {{
              backend "s3" {{}}
            }}
            {provider}
            {new}"#},
    ] {
        assert_eq!(
            titles(&(vpc_stacks("", TAGGED_MAIN, "") + &other)),
            [""; 0],
            "{other}"
        );
        // In another account, the VPC in `c` doesn't help.
        let other = other.replace("111122223333", "444455556666");
        assert_eq!(
            titles(&(vpc_stacks("", TAGGED_MAIN, "") + &other)),
            [DESTROYS],
            "{other}"
        );
    }
}

#[test]
fn lookup_and_reference_by_id_to_one_object_share_a_finding() {
    let flow_log = format!("#- c/terraform.tfstate\naws_flow_log.f .vpc_id={VPC}\n");
    let found = findings(&(vpc_stacks("", TAGGED_MAIN, "") + &flow_log));
    let [finding] = &found[..] else {
        panic!("{found:?}")
    };
    assert_eq!(finding.severity, Severity::Warning);
    let message = finding.message();
    assert!(
        message.contains("looks it up") && message.contains("`vpc_id`"),
        "{message}"
    );
}

const SUBNETS: [&str; 3] = [
    "subnet-0000000000000000a",
    "subnet-0000000000000000b",
    "subnet-0000000000000000c",
];

/// Returns the state line of the subnet `SUBNETS[index]`, tagged with `tier`.
fn subnet_state(index: usize, tier: &str) -> String {
    let id = SUBNETS[index];
    format!(
        "aws_subnet.x[{index}] arn={ARN_PREFIX}:subnet/{id} .id={id} .vpc_id={VPC} tag:Tier={tier}\n"
    )
}

/// Returns stack `a`, which has applied three subnets, and stack `b`, which has listed the first
/// two by their tag `Tier = "app"`. `third` is the tier of the third subnet in the state, and
/// `tiers` is the list of tiers that `a` now configures.
fn subnet_stacks(tiers: &str, third: &str) -> String {
    let first_state = subnet_state(0, "app");
    let second_state = subnet_state(1, "app");
    let third_state = subnet_state(2, third);
    let first_id = SUBNETS[0];
    let second_id = SUBNETS[1];
    formatdoc! {r#"
        #- a/main.tf
        locals {{ tiers = {tiers} }}
        resource "aws_subnet" "x" {{
          count = length(local.tiers)
          tags  = {{ Tier = local.tiers[count.index] }}
        }}
        #- a/terraform.tfstate
        {first_state}{second_state}{third_state}
        #- b/terraform.tfstate
        data.aws_subnets.x .id=eu-west-1 .ids[]={first_id},{second_id} tag:Tier=app filter:vpc-id={VPC}
        #- b/main.tf
        variable "vpc" {{}}
        data "aws_subnets" "x" {{
          tags = {{ Tier = "app" }}
          filter {{
            name   = "vpc-id"
            values = [var.vpc]
          }}
        }}
    "#}
}

const EMPTIES: &str = "The next apply empties a list that stack `b` reads";

#[test]
fn subnet_list_lookup_is_reported_once_and_only_if_it_becomes_empty() {
    // Each case is the two arguments of `subnet_stacks`, and whether the list that `b` reads
    // becomes empty.
    for (tiers, third, is_emptied) in [
        // No subnet is left in the tier `app`.
        (r#"["web", "web", "db"]"#, "db", true),
        (r#"["web"]"#, "db", true),
        ("[]", "db", true),
        // At least one of the two subnets stays in the tier.
        (r#"["app", "app", "db"]"#, "db", false),
        (r#"["web", "app", "db"]"#, "db", false),
        (r#"["app"]"#, "db", false),
        // Another subnet joins the tier.
        (r#"["web", "web", "app"]"#, "db", false),
        (r#"["web", "web", "db", "app"]"#, "db", false),
        // `b` was last applied before the third subnet was created.
        (r#"["web", "web", "app"]"#, "app", false),
    ] {
        let expected: &[_] = if is_emptied { &[EMPTIES] } else { &[] };
        assert_eq!(
            titles(&subnet_stacks(tiers, third)),
            expected,
            "{tiers} {third}"
        );
    }
    // If the state puts the third subnet in another VPC, it fails the `vpc-id` filter, so the list
    // becomes empty after all.
    let in_other_vpc = subnet_stacks(r#"["web", "web", "app"]"#, "app").replace(
        &format!("{} .vpc_id={VPC}", SUBNETS[2]),
        &format!("{} .vpc_id=vpc-0000000000000000f", SUBNETS[2]),
    );
    assert_eq!(titles(&in_other_vpc), [EMPTIES]);
}

#[test]
fn tag_lookup_inside_an_uninstalled_module_is_checked_using_the_state() {
    let text = subnet_stacks(r#"["web", "web", "db"]"#, "db");
    // Empty `b/main.tf`, which is the last file, so that each case can append its own content. In
    // the state of `b`, move the data source into `module.m`.
    let (text, _) = text.split_once(r#"variable "vpc""#).unwrap();
    let text = text.replace("data.aws_subnets", "module.m.data.aws_subnets");
    let found = findings(&format!(
        "{text}module \"m\" {{ source = \"acme/web/aws\" }}\n"
    ));
    assert!(
        found[0].message().contains("`module.m` is not installed"),
        "{found:?}"
    );
    // Without the module call, the data source is deleted.
    assert_eq!(titles(&format!("{text}locals {{}}\n")), [""; 0]);
}

#[test]
fn aws_subnets_data_source_depends_on_each_subnet_that_it_found() {
    let snapshot = Fixture::new(&subnet_stacks(r#"["app", "app", "db"]"#, "db")).snapshot();
    let owners = snapshot.dependencies().map(|it| it.owner.row().unwrap());
    let owners = Vec::from_iter(owners);
    let addresses = Vec::from_iter(owners.iter().map(|it| snapshot.address(*it).to_string()));
    assert_eq!(addresses, ["aws_subnet.x[0]", "aws_subnet.x[1]"]);
    // The same dependency is found when starting from the first subnet.
    assert_eq!(
        gantrycd_claims::dependencies_on(&snapshot.claims, owners[0]).len(),
        1
    );
}

/// Returns the titles of the findings when a saved plan changes the VPC, which is in a module that
/// isn't installed. The arguments are the plan's `actions`, `after` and `after_unknown`.
fn titles_with_plan(actions: &[&str], after: Value, unknown: Value) -> Vec<String> {
    let tags = json!({ "Name": "main" });
    let arn = format!("{ARN_PREFIX}:vpc/{VPC}");
    let before = json!({ "id": VPC, "arn": arn, "tags": tags, "tags_all": tags });
    let resource = json!({
        "address": "module.m.aws_vpc.x", "mode": "managed", "type": "aws_vpc", "name": "x",
        "provider_name": "registry.terraform.io/hashicorp/aws", "values": before,
        "sensitive_values": { "tags": {}, "tags_all": {} },
        "change": { "actions": actions, "before": before, "after": after, "after_unknown": unknown },
    });
    let module = json!({ "address": "module.m", "resources": [resource] });
    let plan = json!({
        "format_version": "1.2", "planned_values": {}, "resource_changes": [resource],
        "prior_state": { "values": { "root_module": { "child_modules": [module] } } },
    });
    let text = vpc_stacks(r#"module "m" { source = "acme/vpc/aws" }"#, TAGGED_MAIN, "");
    // In the state of `a`, move the VPC into `module.m`.
    let text = text.replace("\naws_vpc.x", "\nmodule.m.aws_vpc.x");
    let snapshot = Fixture::new(&text).snapshot_with_plan("a", &plan);
    let findings = checks::run(&snapshot, &Default::default());
    findings.into_iter().map(|it| it.text.title).collect()
}

#[test]
fn tags_in_a_saved_plan_decide_whether_the_lookup_breaks() {
    let tagged = |name| json!({ "tags": { "Name": name }, "tags_all": { "Name": name } });
    let (update, replace) = (&["update"][..], &["delete", "create"][..]);
    let new_id = json!({ "id": true, "arn": true });
    // Each case is the three arguments of `titles_with_plan`, and the expected titles.
    for (actions, after, unknown, expected) in [
        // The tag is changed or removed.
        (update, tagged("core"), json!({}), &[NOT_FOUND][..]),
        (
            update,
            json!({ "tags": null }),
            json!({ "tags_all": true }),
            &[NOT_FOUND],
        ),
        // The tag is unchanged, or won't be known until the apply.
        (update, tagged("main"), json!({}), &[]),
        (
            update,
            json!({ "tags": {} }),
            json!({ "tags": { "Name": true }, "tags_all": true }),
            &[],
        ),
        // A replacement satisfies the lookup only if it has the same tag.
        (replace, tagged("main"), new_id.clone(), &[]),
        (replace, tagged("core"), new_id.clone(), &[DESTROYS]),
        (&["delete"], Value::Null, json!({}), &[DESTROYS]),
    ] {
        let case = format!("{actions:?} {after} {unknown}");
        assert_eq!(
            titles_with_plan(actions, after, unknown),
            expected,
            "{case}"
        );
    }
}

#[test]
fn finding_about_a_retagged_vpc_is_updated_when_the_configuration_or_the_state_changes() {
    let from_file = vpc("x", r#"tags = { Name = file("name.txt") }"#);
    let fixture = Fixture::new(&vpc_stacks(&vpc("x", TAGGED_MAIN), TAGGED_MAIN, ""));
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let settings = Default::default();
    let mut findings = CheckRunner::new(&analyzer.update(&mut workspace).0, &settings);
    let state = fs::read_to_string(fixture.path("b/terraform.tfstate")).unwrap();
    // Each step is the file to write, its text, and whether `b` is then told that it can't find the
    // VPC. The edits accumulate.
    for (file, text, is_reported) in [
        ("a/main.tf", &*vpc("x", TAGGED_CORE), true),
        // Nothing reads this file until the next step.
        ("a/name.txt", "main", true),
        ("a/main.tf", &from_file, false),
        ("a/name.txt", "another", true),
        // With an empty state, `b` has never found the VPC.
        ("b/terraform.tfstate", r#"{"version": 4}"#, false),
        ("b/terraform.tfstate", &state, true),
        ("a/main.tf", &vpc("x", TAGGED_MAIN), false),
    ] {
        fs::write(fixture.path(file), text).unwrap();
        workspace.reload();
        let (snapshot, diff) = analyzer.update(&mut workspace);
        findings.update_single_stack(&snapshot, &diff, &settings);
        findings.update_cross_stack(&snapshot);
        let mut found = findings.by_file().all();
        assert_eq!(
            found.any(|it| it.text.title == NOT_FOUND),
            is_reported,
            "{file}: {text}"
        );
    }
}
