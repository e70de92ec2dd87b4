//! Tests for `unreadable-state`, which reports a state file that is corrupt, encrypted or too old,
//! and for which state is used instead.
//!
//! In a fixture, `#- path` starts a file, and `^^^ CODE: TEXT` marks an expected finding whose
//! message contains `TEXT`. Any unmarked finding fails the test. A state is either JSON or a
//! resource address, where `id=x` sets the tag that gives the resource the ID `x`.

use gantrycd_support::fixture::{Fixture, check};
use indoc::{formatdoc, indoc};

#[test]
fn corrupt_or_old_state_is_reported_at_the_backend_block_or_else_in_the_first_tf_file() {
    check(indoc! {r#"
        #- a/main.tf
        terraform {
          backend "local" {
          ^^^^^^^^^^^^^^^ unreadable-state: The state file `a/terraform.tfstate` for stack `a` cannot be read: state format 3 is too old: run `terraform apply -refresh-only` once to upgrade it. Note: the resources in stack `a` are unknown, so they aren't checked for duplicates.
          }
        }
        #- a/terraform.tfstate
        {"version": 3, "modules": []}
        #- b/z.tf
        #- b/main.tf
        # what b is
        ^^^^^^^^^^^ unreadable-state: The state file `b/terraform.tfstate` for stack `b` cannot be read
        #- b/terraform.tfstate
        {"version": 4, "serial"
    "#});
}

#[test]
fn corrupt_state_is_reported_in_the_state_file_if_the_stack_has_no_configuration() {
    let fixture = Fixture::new("#- a/terraform.tfstate\n{\"version\": 4,\n");
    let findings = gantrycd_checks::run(&fixture.snapshot(), &Default::default());
    assert_eq!(findings.len(), 1);
    assert!(findings[0].location.path.ends_with("a/terraform.tfstate"));
}

#[test]
fn last_readable_state_is_used_while_the_file_is_truncated() {
    let fixture = Fixture::new(indoc! {r#"
        #- a/main.tf
        resource "aws_vpc" "v" {}
        #- a/terraform.tfstate
        aws_vpc.v id=x
        #- b/terraform.tfstate
        aws_vpc.v id=x
    "#});
    let mut workspace = fixture.workspace();
    let state = fixture.path("a/terraform.tfstate");
    let whole = std::fs::read_to_string(&state).unwrap();
    std::fs::write(&state, &whole[..whole.len() / 2]).unwrap();
    workspace.reload();
    let mut analyzer = gantrycd_analysis::Analyzer::default();
    let (snapshot, _) = analyzer.update(&mut workspace);
    let findings = gantrycd_checks::run(&snapshot, &Default::default());
    let codes: Vec<_> = findings.iter().map(|it| it.code).collect();
    // The duplicate can only be found with the state from before the truncation.
    assert_eq!(codes, ["duplicate-identity", "unreadable-state"]);
    assert!(
        findings[1]
            .message()
            .contains("the last state that could be read"),
        "{}",
        findings[1].message()
    );
    // Once the file is whole again, only the duplicate remains.
    std::fs::write(&state, whole).unwrap();
    workspace.reload();
    let (snapshot, _) = analyzer.update(&mut workspace);
    let findings = gantrycd_checks::run(&snapshot, &Default::default());
    assert_eq!(findings.len(), 1);
}

#[test]
fn encrypted_state_is_not_reported_if_a_newer_readable_copy_exists() {
    let encrypted = r#"{"serial": 3, "lineage": "l", "meta": {}, "encrypted_data": "x", "encryption_version": "v0"}"#;
    // The output of `terraform show -json`.
    let shown = r#"{"format_version": "1.0", "values": {"root_module": {"resources": []}}}"#;
    let cached_state = |cached_at: u64| {
        format!(
            r#"{{"version": 1, "name": "a", "directory": "a", "workspace": "default", "cached_at": {cached_at}, "state": null, "resources": []}}"#
        )
    };
    // Each case is the path and contents of a readable state, and the end of the expected message,
    // if any. The cached states are dated far in the future and far in the past.
    for (copy_path, copy, expected) in [
        // This copy belongs to another directory.
        (
            "b/state.json",
            shown,
            Some("the resources in stack `a` are unknown, so they aren't checked for duplicates."),
        ),
        // A copy in the stack's directory, or a newer cached state, replaces the encrypted one.
        ("a/state.json", shown, None),
        (".gantrycd/state/a.json", &cached_state(4_000_000_000), None),
        // An older cached state is used too, but may be out of date.
        (
            ".gantrycd/state/a.json",
            &cached_state(1),
            Some("`.gantrycd/state/a.json` is used instead."),
        ),
    ] {
        let fixture = Fixture::new(&formatdoc! {"
            #- a/main.tf
            locals {{}}
            #- a/terraform.tfstate
            {encrypted}
            #- {copy_path}
            {copy}
        "});
        let findings = gantrycd_checks::run(&fixture.snapshot(), &Default::default());
        let messages: Vec<_> = findings.iter().map(|it| it.message()).collect();
        match expected {
            None => assert!(messages.is_empty(), "{messages:?}"),
            Some(ending) => {
                assert_eq!(messages.len(), 1, "{messages:?}");
                assert!(messages[0].ends_with(ending), "{messages:?}");
            }
        }
    }
}

#[test]
fn files_that_only_look_like_state_files_are_not_reported() {
    // An empty state, a backup, the backend metadata from `terraform init`, and a directory.
    let fixture = Fixture::new(indoc! {r#"
        #- a/main.tf
        locals {}
        #- a/terraform.tfstate
        #- a/x.tfstate.backup
        rubbish
        #- a/.terraform/terraform.tfstate
        {"version": 3}
    "#});
    std::fs::create_dir(fixture.path("a/named.tfstate")).unwrap();
    let findings = gantrycd_checks::run(&fixture.snapshot(), &Default::default());
    assert!(findings.is_empty(), "{findings:#?}");
}

/// Terraform writes `errored.tfstate` when it can't save the state to the backend.
#[test]
fn errored_tfstate_is_used_only_if_it_is_newer_and_has_the_same_lineage() {
    // Builds a state whose only resource has the ID `id`, which reveals which file was used.
    let state = |lineage: &str, serial: u32, id: &str| {
        format!(
            r#"{{"version": 4, "lineage": "{lineage}", "serial": {serial}, "resources": [{{"mode": "managed", "type": "aws_vpc", "name": "v", "provider": "provider[\"registry.terraform.io/hashicorp/aws\"]", "instances": [{{"attributes": {{"tags": {{"gantrycd:resource-identity": "{id}"}}}}}}]}}]}}"#
        )
    };
    let regular = state("l", 7, "old");
    // Each case is `errored.tfstate`, the ID in the state that is used, and the number of
    // unreadable states.
    for (errored, expected, unreadable) in [
        (state("l", 8, "new"), "new", 0),
        (state("l", 7, "new"), "old", 0),
        (state("l", 6, "new"), "old", 0),
        // A file with another lineage is reported as unusable.
        (state("other", 9, "new"), "old", 1),
    ] {
        let fixture = Fixture::new(&formatdoc! {"
            #- terraform.tfstate
            {regular}
            #- errored.tfstate
            {errored}
        "});
        let snapshot = fixture.snapshot();
        let [stack] = Vec::from_iter(snapshot.stacks.plan_all())[..] else {
            panic!("expected exactly one stack");
        };
        // The identity that the state records for the stack's only resource.
        let identity_in_state = stack.rows[0].recorded_claim().unwrap();
        assert_eq!(&*identity_in_state.id, expected);
        assert_eq!(stack.unreadable.len(), unreadable);
    }
}
