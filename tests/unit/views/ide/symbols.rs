//! Tests for the workspace symbol search, which finds resources by ID, address or realm, and stacks
//! by name.
//!
//! In a fixture, `#- PATH` starts a file, and each line of a state file is a resource instance. Its
//! ID is the ARN from `arn=`, unless `id=` overrides it with a tag. `realm=` sets the tag that
//! tells apart objects with equal IDs.

mod search;

use gantrycd_support::fixture::{Fixture, describe_targets};
use gantrycd_views::ide::symbols;
use gantrycd_views::ide::{FoundSymbol, NavigationTarget};
use indoc::indoc;

/// Stack `live/account` manages a role that `live/web` reads, and its topic's realm `later` hasn't
/// been applied yet. Stack `old/only` is a state file without configuration.
const WORKSPACE: &str = indoc! {r#"
    #- live/account/main.tf
    terraform {
      backend "s3" {}
    }
    resource "aws_iam_role" "deploy" {}
    resource "aws_sns_topic" "alerts" {
      tags = { "gantrycd:resource-identity-realm" = "later" }
    }
    #- live/account/terraform.tfstate
    aws_iam_role.deploy arn=arn:aws:iam::111122223333:role/Shop-Deploy
    aws_sns_topic.alerts arn=arn:aws:sns:eu-west-1:111122223333:alerts
    #- live/web/main.tf
    data "aws_iam_role" "deploy" {}
    module "m" {
      source = "../../m"
    }
    #- live/web/terraform.tfstate
    data.aws_iam_role.deploy arn=arn:aws:iam::111122223333:role/Shop-Deploy
    module.m["a"].aws_s3_bucket.deployed arn=arn:aws:s3:::assets.deploy realm=blue
    #- m/main.tf
    resource "aws_s3_bucket" "deployed" {}
    #- old/only.tfstate
    aws_sqs_queue.declared id=The-Queue
    data.aws_vpc.nobodys arn=arn:aws:ec2:eu-west-1:111122223333:vpc/v
"#};

/// Formats each result as `NAME | CONTAINER | PATH:LINE`, best match first. A resource's container
/// is its stack and ID, and a stack has none, shown as `-`.
fn found_symbols(query: &str) -> Vec<String> {
    let fixture = Fixture::new(WORKSPACE);
    let snapshot = fixture.snapshot();
    let is_cancelled = || false;
    let symbols = symbols(&snapshot, query, &is_cancelled);
    assert!(symbols.is_sorted_by_key(|it| it.rank), "{symbols:#?}");
    let describe = |symbol: &FoundSymbol| {
        let target = NavigationTarget::new(&snapshot, symbol.location.clone());
        let location = describe_targets(&snapshot, &[target]).remove(0);
        let location = location.split(' ').next().unwrap();
        let container = symbol.container.as_deref().unwrap_or("-");
        format!("{} | {container} | {location}", symbol.name)
    };
    symbols.iter().map(describe).collect()
}

/// The names of the found symbols, in order.
fn names(query: &str) -> Vec<String> {
    let all = found_symbols(query).into_iter();
    let name = |line: String| line.split(" | ").next().unwrap().to_owned();
    all.map(name).collect()
}

const ROLE: &str = "aws_iam_role.deploy | live/account: \
                    arn:aws:iam::111122223333:role/Shop-Deploy | live/account/main.tf:4";
const READER: &str = "data.aws_iam_role.deploy | live/web: reads \
                      arn:aws:iam::111122223333:role/Shop-Deploy | live/web/main.tf:1";
const BUCKET: &str = r#"module.m["a"].aws_s3_bucket.deployed"#;

#[test]
fn search_for_a_full_arn_finds_the_resource_and_then_the_data_sources_that_read_it() {
    let arn = "arn:aws:iam::111122223333:role/Shop-Deploy";
    assert_eq!(found_symbols(arn), [ROLE, READER]);
    assert_eq!(found_symbols(&format!(" \"{arn}\"\n")), [ROLE, READER]);
    // Data sources are only found by the exact ID, while resources are found in any letter case.
    assert_eq!(found_symbols(&arn.to_uppercase()), [ROLE]);
    // An ID tag is found too, and so is an ARN that only a data source has.
    assert_eq!(names("The-Queue"), ["aws_sqs_queue.declared"]);
    let vpc = "arn:aws:ec2:eu-west-1:111122223333:vpc/v";
    assert_eq!(names(vpc), ["data.aws_vpc.nobodys"]);
}

#[test]
fn search_for_part_of_an_arn_finds_the_resource() {
    for part in ["role/shop", "Shop-Deploy", "hop-dep", "iam::111122223333"] {
        assert_eq!(found_symbols(part), [ROLE], "{part}");
    }
    assert_eq!(found_symbols("role/other"), [""; 0]);
}

#[test]
fn better_matches_are_listed_first() {
    // All three contain a word that starts with the query, so shorter names come first.
    assert_eq!(
        names("deploy"),
        ["aws_iam_role.deploy", "data.aws_iam_role.deploy", BUCKET,]
    );
    // A whole address or a prefix beats a match in the middle of a name.
    assert_eq!(names("aws_iam_role.deploy")[0], "aws_iam_role.deploy");
    assert_eq!(names("aws_s")[0], "aws_sns_topic.alerts");
    // Among prefixes, too, the shorter name wins.
    assert_eq!(names("live")[..2], ["live/web", "live/account"]);
}

#[test]
fn address_prefixed_with_its_stack_finds_the_resource() {
    for query in [
        "live/account/aws_iam_role.deploy",
        "account/aws_iam",
        "Live/Account/aws_iam_role",
    ] {
        assert_eq!(found_symbols(query), [ROLE], "{query}");
    }
    assert_eq!(
        names("live/web/"),
        ["data.aws_iam_role.deploy", BUCKET],
        "everything in the stack"
    );
    // The stack must be given in whole path segments, and the address from its start.
    for query in [
        "count/aws_iam",
        "web/aws_iam",
        "/aws_iam",
        "live/account/iam",
    ] {
        assert_eq!(found_symbols(query), [""; 0], "{query}");
    }
}

#[test]
fn search_for_a_realm_finds_the_resources_in_it_now_or_after_the_next_apply() {
    assert_eq!(names("blue"), [BUCKET]);
    assert_eq!(names("later"), ["aws_sns_topic.alerts"]);
}

#[test]
fn search_for_a_stack_name_leads_to_its_backend_block() {
    let account = "live/account | - | live/account/main.tf:2";
    assert_eq!(found_symbols("live/account"), [account]);
    assert_eq!(found_symbols("account"), [account]);
    assert_eq!(
        found_symbols("old/only"),
        ["old/only | - | old/only.tfstate"]
    );
    // An empty query finds all stacks.
    assert_eq!(names(""), ["live/account", "live/web", "old/only"]);
}

#[test]
fn resource_without_configuration_is_located_at_its_state_file() {
    let queue = "aws_sqs_queue.declared | old/only: The-Queue | old/only.tfstate";
    assert_eq!(found_symbols("declared"), [queue]);
}

#[test]
fn short_query_matches_only_prefixes() {
    // A query of one or two characters only matches the start of a name. Three addresses start with
    // `aws_`.
    assert_eq!(names("aw").len(), 3);
    // `ar` is the start of these resources' ARNs.
    let arns = [BUCKET, "aws_sns_topic.alerts", "aws_iam_role.deploy"];
    assert_eq!(names("ar"), arns, "the shortest ARN comes first");
    // `oy` is only the end of `deploy`, and no name contains a NUL byte.
    assert_eq!(names("oy"), [""; 0]);
    assert_eq!(names("a\0"), [""; 0]);
}

#[test]
fn search_reflects_an_unsaved_edit_to_a_realm() {
    let fixture = Fixture::new(WORKSPACE);
    let mut workspace = fixture.workspace();
    let count_matches = |workspace: &mut gantrycd_inputs::project::Workspace, query: &str| {
        symbols(&gantrycd_analysis::analyze(workspace), query, &|| false).len()
    };
    assert_eq!(count_matches(&mut workspace, "sooner"), 0);
    let path = fixture.path("live/account/main.tf");
    let text = std::fs::read_to_string(&path).unwrap();
    let text = text.replace("later", "sooner");
    workspace.open_document(&path, gantrycd_base::text::Source::new(&text));
    assert_eq!(count_matches(&mut workspace, "sooner"), 1);
    assert_eq!(count_matches(&mut workspace, "later"), 0);
}
