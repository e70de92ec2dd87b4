//! Tests how `unfinished-move` pairs removed objects with new resources in other stacks. Each
//! object moves to at most one destination, and each new resource comes from at most one origin.
//! `stack` takes a name, the configuration and the state. `finish` applies the "Finish the move"
//! fix and returns the edited text, and `assert_refused` checks why the fix isn't offered.

use gantrycd_analysis::stack_moves;
use gantrycd_support::fixture::Fixture;
use indoc::indoc;

use super::fix::{assert_refused, finish, finish_first_move};
use super::{KEY, KEY_ROW, VPC, VPC_ROWS, assert_findings, import, pasted, stack};

#[test]
fn moves_are_paired_within_each_environment() {
    // 70 exceeds the limit of 64 possible origins, so they have to be narrowed down by name.
    for count in [3, 70] {
        let text = String::from_iter((0..count).map(|at| {
            let row = KEY_ROW.replace("1234abcd", &format!("{at:08}"));
            stack(&format!("e{at}/app"), &[], &[&row]) + &stack(&format!("db/e{at}"), &[KEY], &[])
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
        assert!(finish_first_move(&snapshot).is_ok());
    }
}

#[test]
fn nearest_of_two_possible_destinations_is_reported_without_a_fix() {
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
    assert_refused(
        &text("blue"),
        gantrycd_checks::steps::Recipe::MoveByHand.name(),
    );
}

#[test]
fn import_id_with_a_region_suffix_is_matched_to_its_object() {
    let text = |id: &str| {
        let import = import("aws_vpc.main", &format!("{id}@eu-west-1"));
        stack("a", &[VPC], &[VPC_ROWS]) + &stack("b", &[VPC.lines().next().unwrap(), &import], &[])
    };
    assert_findings(
        &text("vpc-0123456789abcdef0"),
        &["error in a", "error in b"],
    );
    assert_findings(&text("vpc-0123456789abcdef1"), &[]);
}
