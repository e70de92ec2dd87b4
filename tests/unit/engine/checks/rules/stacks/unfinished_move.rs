//! Shared fixtures and assertions for `unfinished-move`, which reports a resource block that was
//! moved to another stack without `removed` and `import` blocks to hand over its object. Most cases
//! move resources from stack `a` to stack `b`. A *row* is a resource instance in the state, written
//! as one line.

mod destinations;
mod findings;
mod fix;
mod imports;
mod losses;

use gantrycd_checks as checks;
use gantrycd_checks::Finding;
use gantrycd_support::fixture::{Fixture, run_without_data_loss};
use indoc::{formatdoc, indoc};

const AWS: &str = indoc! {r#"
    provider "aws" {
      region              = "eu-west-1"
      allowed_account_ids = ["111122223333"]
    }
"#};

const TABLE: &str = r#"resource "aws_dynamodb_table" "orders" { name = "orders" }"#;
const TABLE_ROW: &str = "aws_dynamodb_table.orders .id=orders .name=orders \
                         arn=arn:aws:dynamodb:eu-west-1:111122223333:table/orders";
const KEY: &str = r#"resource "aws_kms_key" "main" {}"#;
const KEY_ROW: &str = "aws_kms_key.main .key_usage=ENCRYPT_DECRYPT \
                       .id=1234abcd-12ab-34cd-56ef-1234567890ab \
                       arn=arn:aws:kms:eu-west-1:111122223333:key/1234abcd-12ab-34cd-56ef-1234567890ab";
const VPC: &str = indoc! {r#"
    resource "aws_vpc" "main" { cidr_block = "10.0.0.0/16" }
    resource "aws_route_table" "main" { vpc_id = aws_vpc.main.id }"#};
/// The two rows for [`VPC`], one per line.
const VPC_ROWS: &str = "aws_vpc.main .id=vpc-0123456789abcdef0 .cidr_block=10.0.0.0/16 \
    arn=arn:aws:ec2:eu-west-1:111122223333:vpc/vpc-0123456789abcdef0\n\
    aws_route_table.main .id=rtb-0123456789abcdef0 .vpc_id=vpc-0123456789abcdef0 \
    arn=arn:aws:ec2:eu-west-1:111122223333:route-table/rtb-0123456789abcdef0";

/// Returns an applied stack in a known AWS account, with `blocks` in its configuration and `rows`
/// in its state.
fn stack(name: &str, blocks: &[&str], rows: &[&str]) -> String {
    let (blocks, rows) = (blocks.join("\n"), rows.join("\n"));
    formatdoc! {"
        #- {name}/main.tf
        {AWS}{blocks}
        #- {name}/terraform.tfstate
        output.x
        {rows}
    "}
}

/// Returns two stacks after `blocks` were cut from `a` and pasted into `b`. Their `rows` are still
/// in the state of `a`.
fn pasted(blocks: &[&str], rows: &[&str]) -> String {
    stack("a", &[], rows) + &stack("b", blocks, &[])
}

/// Returns a `removed` block that drops `address` from the state without destroying its object.
fn forget(address: &str) -> String {
    checks::internals::removed_block(address)
}

fn import(address: &str, id: &str) -> String {
    formatdoc! {r#"
        import {{
          to = {address}
          id = "{id}"
        }}"#}
}

/// Describes each finding as `SEVERITY in STACK: TITLE`.
fn summarize(findings: &[Finding]) -> Vec<String> {
    let lines = findings.iter().map(|it| {
        format!(
            "{} in {}: {}",
            it.severity.as_str(),
            it.stack_name().unwrap_or_default(),
            it.text.title
        )
    });
    lines.collect()
}

/// Asserts that there is one finding for each entry in `expected`, and that its
/// [summary](summarize) starts with that entry. Returns the full messages, concatenated.
#[track_caller]
fn assert_findings(text: &str, expected: &[&str]) -> String {
    let mut messages = String::new();
    for fixture in [Fixture::new(text), Fixture::noisy(text)] {
        for snapshot in [fixture.snapshot(), fixture.cached_snapshot()] {
            let findings = run_without_data_loss(&snapshot, &Default::default());
            let found = summarize(&findings);
            let fits = found.len() == expected.len()
                && found
                    .iter()
                    .zip(expected)
                    .all(|(line, start)| line.starts_with(start));
            assert!(fits, "{found:#?}\n{text}");
            messages = findings.iter().map(Finding::message).collect();
        }
    }
    messages
}
