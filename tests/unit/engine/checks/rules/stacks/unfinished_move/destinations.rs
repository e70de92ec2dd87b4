//! Tests how `unfinished-move` works out which new resource in another stack corresponds to an
//! object whose block was deleted.
//!
//! `stack(name, blocks, rows)` builds a stack in AWS account 111122223333, where each *row* is a
//! resource in its state: an address followed by attributes. `pasted(blocks, rows)` builds stack
//! `a` with only the rows and stack `b` with only the blocks, as after a cut and paste. Constants
//! such as `KEY` and `KEY_ROW` are a resource's block and its row.
//!
//! `assert_findings` expects a prefix of `SEVERITY in STACK: TITLE` for each finding, and returns
//! the messages. `finish` applies the "Finish the move" fix, asserts that it works, and returns the
//! edited files. `assert_refused` expects part of the reason why there's no fix.

use gantrycd_analysis::stack_moves;
use gantrycd_support::fixture::Fixture;
use indoc::indoc;

use super::fix::{assert_refused, finish, finish_first_move};
use super::{KEY, KEY_ROW, VPC, VPC_ROWS, assert_findings, import, pasted, stack};

#[test]
fn identical_moves_in_several_environments_are_paired_by_their_stack_names() {
    // In each environment `eN`, a KMS key moves from `eN/app` to `db/eN`. All the keys look alike,
    // so only the stack names can pair them. This must also work with 70 environments, although the
    // analysis considers at most 64 possible origins for a resource.
    for count in [3, 70] {
        let text = String::from_iter((0..count).map(|n| {
            // Give each key its own ID.
            let row = KEY_ROW.replace("1234abcd", &format!("{n:08}"));
            stack(&format!("e{n}/app"), &[], &[&row]) + &stack(&format!("db/e{n}"), &[KEY], &[])
        }));
        let fixture = Fixture::new(&text);
        let snapshot = fixture.snapshot();
        assert_eq!(stack_moves(&snapshot).len(), count);
        for found in stack_moves(&snapshot) {
            assert_eq!(
                found.from.name().strip_suffix("/app"),
                found.to.name().strip_prefix("db/")
            );
        }
        // The pairing is unambiguous, so the fix is available.
        assert!(finish_first_move(&snapshot).is_ok());
    }
}

#[test]
fn move_with_two_possible_destinations_is_reported_for_the_nearer_one_without_a_fix() {
    // A key leaves `prod/app`, and could have moved to `dev/db` or to its sibling `prod/db`.
    let text = |block: &str| {
        stack("prod/app", &[], &[KEY_ROW])
            + &stack("dev/db", &[KEY], &[])
            + &stack("prod/db", &[block], &[])
    };
    assert_findings(&text(KEY), &["warning in prod/app", "warning in prod/db"]);
    assert_refused(
        &text(KEY),
        "one of the resources could just as well have moved to or from stack `dev/db`",
    );
    // Suppressing the finding in the nearest stack makes the other one the destination.
    let allowed = text(&format!("# gantrycd-ls: allow unfinished-move\n{KEY}"));
    assert_findings(&allowed, &["warning in dev/db", "warning in prod/app"]);
}

#[test]
fn for_each_keys_from_a_remote_output_identify_the_moved_instances() {
    let blocks = indoc! {r#"
        data "terraform_remote_state" "c" {
          backend = "local"
          config  = { path = "../c/terraform.tfstate" }
        }
        resource "aws_iam_role" "team" {
          for_each = data.terraform_remote_state.c.outputs.teams
          name     = each.key
        }"#};
    let row = r#"aws_iam_role.team["red"] arn=arn:aws:iam::111122223333:role/red .name=red"#;
    // Stack `c` provides the output, whose only key is `key`.
    let text = |key: &str| {
        let output = format!(r#"output "teams" {{ value = {{ {key} = 1 }} }}"#);
        pasted(&[blocks], &[row])
            + &stack(
                "c",
                &[&output],
                &[&format!(r#"output.teams={{"{key}":1}}"#)],
            )
    };
    assert!(finish(&text("red")).contains(r#"to = aws_iam_role.team["red"]"#));
    // The role `red` has no counterpart in `b`, so the user is referred to the manual procedure.
    assert_refused(
        &text("blue"),
        gantrycd_checks::steps::Recipe::MoveByHand.name(),
    );
}

#[test]
fn import_id_with_a_region_suffix_is_matched_to_its_object() {
    let text = |id: &str| {
        // Stack `b` imports the VPC `id`. `VPC` has two lines: the VPC's block and a route table's.
        let import = import("aws_vpc.main", &format!("{id}@eu-west-1"));
        let vpc_without_route_table = VPC.lines().next().unwrap();
        stack("a", &[VPC], &[VPC_ROWS]) + &stack("b", &[vpc_without_route_table, &import], &[])
    };
    // This is the VPC that `a` still manages, so importing it creates a duplicate.
    assert_findings(
        &text("vpc-0123456789abcdef0"),
        &["error in a", "error in b"],
    );
    // This is an unrelated VPC.
    assert_findings(&text("vpc-0123456789abcdef1"), &[]);
}
