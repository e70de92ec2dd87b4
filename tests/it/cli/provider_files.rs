//! Tests for *provider files*, JSON files in which users define the conflict rules for a private
//! provider.
//!
//! `read_incident` creates a workspace from a file in `tests/data/cases/incidents`. In
//! `private-provider.txt`, the stacks `live/shop` and `live/web` both declare the feature switch
//! `flags_switch.checkout`, and only `live/shop` has applied it. `rules/flags.json` has one rule,
//! `{"type": "flags_switch", "role": "slot", "key": ["name"], …}`. It means that two switches with
//! the same `name` conflict, which `check` reports under the code `same-slot`.

use gantrycd_support::example::Example;
use indoc::indoc;

use super::incidents::read_incident;
use super::run;

const RULES: &str = "rules/flags.json";
const STATE: &str = "live/shop/terraform.tfstate";
const CACHED_STATE: &str = ".gantrycd/state/live/shop.json";

/// Replaces `old`, which must be present, with `new` in `file`.
fn edit(workspace: &Example, file: &str, old: &str, new: &str) {
    assert!(workspace.read(file).contains(old), "{file}");
    workspace.write(file, workspace.read(file).replace(old, new));
}

/// Runs a command, and returns its standard output followed by its standard error.
fn output(workspace: &Example, arguments: &str) -> String {
    let result = run(workspace.root(), &Vec::from_iter(arguments.split(' ')));
    result.out + &result.err
}

/// Replaces the local state of `live/shop` with cached state, which only keeps the attributes that
/// the rules need at this point.
fn import_state(workspace: &Example) {
    workspace.write(
        "live/shop/backend.tf",
        indoc! {r#"
            terraform {
              backend "http" {
                address = "https://states.example/shop"
              }
            }
        "#},
    );
    output(workspace, &format!("import-state live/shop {STATE}"));
    workspace.remove(STATE);
}

#[test]
fn state_value_compared_by_a_custom_provider_rule_is_never_printed_or_cached() {
    let (workspace, _) = read_incident("private-provider.txt");
    // In the switch's state, replace the attribute `enabled` with a secret `token`.
    edit(
        &workspace,
        STATE,
        "\"enabled\":true",
        r#""token":"planted""#,
    );
    // Give `live/web` the same switch and token. Changing the start of the `lineage` makes it a
    // separate state instead of a copy.
    workspace.write(
        "live/web/terraform.tfstate",
        workspace.read(STATE).replace("32583117", "0"),
    );
    // Make the secret token the key by which switches are compared.
    edit(&workspace, RULES, r#"["name"]"#, r#"["token"]"#);
    import_state(&workspace);
    assert!(output(&workspace, "check").contains("[same-slot]"));
    assert!(!workspace.read(CACHED_STATE).contains("planted"));
    for command in ["check", "explain flags_switch.checkout", "graph", "export"] {
        let text =
            output(&workspace, command) + &output(&workspace, &format!("{command} --format json"));
        assert!(
            text.contains("live/shop") && !text.contains("planted"),
            "{command}: {text}"
        );
    }
}

#[test]
fn cached_state_must_be_refreshed_when_a_custom_provider_rule_compares_a_new_attribute() {
    let (workspace, _) = read_incident("private-provider.txt");
    import_state(&workspace);
    assert!(output(&workspace, "check").contains("[same-slot]"));
    // Make the rule compare `enabled` too, where `, =false` means that it defaults to `false`, the
    // value in `live/web`. In `live/shop` it is `true` but wasn't cached, so falling back to the
    // default would invent a conflict.
    edit(
        &workspace,
        RULES,
        r#"["name"]"#,
        r#"["name", "enabled, =false"]"#,
    );
    assert!(!output(&workspace, "check").contains("[same-slot]"));
    let status = output(&workspace, "status");
    assert!(
        status.contains("different provider rules") && status.contains("gantrycd-ls refresh"),
        "{status}"
    );
}

#[test]
fn a_missing_or_unreadable_file_of_custom_provider_rules_fails_the_check() {
    // In this variant, the stacks use different flag servers, so there is no conflict.
    let (workspace, _) = read_incident("private-provider-quiet.txt");
    let expect_failure = |title: &str| {
        let checked = run(workspace.root(), &["check"]);
        let start = format!("error[workspace-file]: {title}");
        assert!(checked.out.contains(&start), "{checked:?}");
        assert_eq!(checked.code, Some(1));
    };
    assert_eq!(run(workspace.root(), &["check"]).code, Some(0));
    // This is how a file encrypted by git-crypt starts.
    workspace.write(RULES, b"\0GITCRYPT\0");
    expect_failure("The provider file `rules/flags.json` cannot be read");
    workspace.remove(RULES);
    expect_failure(r#"There is no provider file "rules/*.json""#);
    assert!(output(&workspace, "status").contains("no provider file matches"));
}

#[test]
fn text_in_a_custom_provider_rule_cannot_inject_terminal_or_ci_commands() {
    let (workspace, _) = read_incident("private-provider.txt");
    // Add a `note` to the rule, just before its `role` key. Findings show this text, which has JSON
    // escapes, a terminal escape sequence and a GitHub Actions command.
    let note = r#""note": "Ask \"caf\u00e9\" \u001b[2J\n::error::x", "role""#;
    workspace.write(RULES, workspace.read(RULES).replacen("\"role\"", note, 1));
    let text = output(&workspace, "check");
    assert!(text.contains(r#"Ask "café""#), "{text}");
    assert!(!text.contains('\u{1b}'), "{text}");
    assert!(
        !text.lines().any(|it| it.trim().starts_with("::")),
        "{text}"
    );
}
