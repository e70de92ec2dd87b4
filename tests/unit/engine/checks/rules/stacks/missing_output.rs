//! Tests for `missing-output`, which reports that stack `app` reads an output that stack `net`
//! doesn't declare. If the output is still in the state of `net`, that stack also gets a
//! `breaks-reader` finding. The basic forms of reference are tested against real plans, in
//! `tests/real/tools/terraform/outputs.txt`.
//!
//! In the fixtures, `#- path` starts a file and `$0` is the cursor. A state has one line per entry:
//! `output.NAME` for an output, or a resource's address and ARN.

use gantrycd_analysis::Analyzer;
use gantrycd_base::text::Source;
use gantrycd_checks as checks;
use gantrycd_checks::CheckRunner;
use gantrycd_inputs::settings::Settings;
use gantrycd_support::fixture;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

/// Stack `net`, which only declares the output `vpc_id`.
const OWNER: &str = indoc! {r#"
    #- net/main.tf
    terraform {
      backend "local" {}
    }
    output "vpc_id" { value = 1 }
"#};

/// Makes the outputs of `net` available as `local.net`.
const REMOTE_STATE: &str = indoc! {r#"
    data "terraform_remote_state" "net" {
      backend = "local"
      config  = { path = "../net/terraform.tfstate" }
    }
    locals { net = data.terraform_remote_state.net.outputs }
"#};

/// Reads the output `old`, which `net` doesn't declare.
const READ: &str = "output \"o\" { value = local.net.old }\n";
/// A state for `net` that still contains outputs that are no longer declared.
const STATE: &str = indoc! {"
    #- net/terraform.tfstate
    output.old
    output.unread
"};
const MISSING: &str = "Stack `net` has no output named `old`";

/// Returns the stacks `net` and `app`, with `reader` as `app/main.tf`, followed by the files in
/// `more`.
fn stacks(reader: &str, more: &str) -> String {
    formatdoc! {r#"
        {OWNER}
        #- app/source.tf
        terraform {{
          backend "local" {{}}
        }}
        {REMOTE_STATE}
        #- app/main.tf
        {reader}
        {more}"#}
}

/// Returns the titles of the `missing-output` and `breaks-reader` findings.
fn titles(text: &str) -> Vec<String> {
    let mut findings = checks::run(&Fixture::new(text).snapshot(), &Settings::default());
    findings.retain(|finding| ["missing-output", "breaks-reader"].contains(&finding.code));
    findings
        .into_iter()
        .map(|finding| finding.text.title)
        .collect()
}

#[test]
fn comments_inside_a_type_or_reference_do_not_hide_a_missing_output() {
    let typed = indoc! {r#"
        module "m" {
          source = "../m"
          net = local.net
        }
        #- m/main.tf
        variable "net" {
          type = map( # nothing is optional
          any)
        }
        output "o" { value = var.net.old }"#};
    let spaced = indoc! {r#"
        #- app/other.tf
        output "o" { value = local /* shared */ .net.old }"#};
    for reader in [typed, spaced] {
        assert_eq!(titles(&stacks(reader, "")), [MISSING], "{reader}");
    }
}

#[test]
fn output_name_from_a_variable_default_is_not_checked_if_the_state_shows_another_value() {
    let reader = indoc! {r#"
        variable "name" { default = "old" }
        output "o" { value = local.net[var.name] }
        resource "aws_s3_bucket" "b" { bucket = var.name }"#};
    // The bucket's name in the state shows whether the stack really uses the default.
    for (bucket, expected) in [("old", &[MISSING][..]), ("other", &[])] {
        let state = format!("#- app/terraform.tfstate\naws_s3_bucket.b arn=arn:aws:s3:::{bucket}");
        assert_eq!(titles(&stacks(reader, &state)), expected, "{bucket}");
    }
}

#[test]
fn removed_output_that_is_still_in_the_state_is_reported_in_both_stacks() {
    assert_eq!(
        titles(&stacks(READ, STATE)),
        [
            "The next apply of stack `net` removes the output `old`",
            "The next apply breaks stack `app` by removing the output `old`"
        ]
    );
    // If the output isn't in the state either, only `app` has a finding.
    assert_eq!(
        titles(&stacks(READ, "#- net/terraform.tfstate\noutput.vpc_id\n")),
        [MISSING]
    );
    // A read with a fallback doesn't fail.
    assert!(titles(&stacks("locals { a = try(local.net.old, 1) }", STATE)).is_empty());
}

#[test]
fn output_is_not_reported_missing_if_the_upstream_stack_is_partly_unreadable() {
    for file in [
        // A file with a syntax error or a misspelled keyword may declare the output.
        "#- net/x.tf.json\n{\n",
        "#- net/x.tf\noutput \"ol\n",
        "#- net/x.tf\noutpu \"old\" {}\n",
        // So may a Terragrunt module whose source is unknown.
        indoc! {r#"
            #- net/terragrunt.hcl
            terraform { source = get_env("S") }
        "#},
    ] {
        assert!(
            titles(&stacks(READ, &[file, STATE].concat())).is_empty(),
            "{file}"
        );
    }
    // Only the state of `net` is available, without any configuration.
    assert!(titles(&stacks(READ, STATE).replace(OWNER, "")).is_empty());
}

#[test]
fn reading_the_stacks_own_state_or_an_ignored_data_source_is_not_reported() {
    // Here the data source and the read are part of `net` itself.
    assert!(titles(&[OWNER, REMOTE_STATE, READ, STATE].concat()).is_empty());
    // Here an ignore comment is inserted above the data source in `app`.
    let comment = "# gantrycd:resource-identity: ignore=true\ndata \"";
    assert!(titles(&stacks(READ, STATE).replace("data \"", comment)).is_empty());
}

#[test]
fn output_is_not_reported_missing_if_any_writer_of_the_state_declares_it() {
    let second_writer = indoc! {r#"
        #- other/main.tf
        terraform {
          backend "local" { path = "../net/terraform.tfstate" }
        }
    "#};
    assert_eq!(titles(&stacks(READ, second_writer)), [MISSING]);
    assert!(
        titles(&stacks(
            READ,
            &[second_writer, "output \"old\" { value = 1 }\n"].concat()
        ))
        .is_empty()
    );
}

#[test]
fn conditional_reference_to_an_output_is_not_reported_if_a_tfvars_file_may_disable_it() {
    let reader = indoc! {r#"
        variable "on" { default = true }
        locals { a = var.on ? local.net.old : 1 }"#};
    assert_eq!(titles(&stacks(reader, "")), [MISSING]);
    assert!(titles(&stacks(reader, "#- prod.tfvars\non = false\n")).is_empty());
}

#[test]
fn reference_to_a_missing_output_is_reported_only_if_terraform_certainly_evaluates_it() {
    let provider = "provider \"aws\" { region = local.net.old }\n";
    let dynamic = indoc! {r#"
        resource "aws_lb" "l" {
          dynamic "logs" {
            for_each = EACH
            content { name = local.net.old }
          }
        }"#};
    // Each case is a configuration and its number of findings. A provider block is only evaluated
    // if a resource uses it.
    for (reader, count) in [
        (provider.to_owned(), 0),
        (format!(r#"{provider}resource "aws_vpc" "v" {{}}"#), 1),
        // The content of a dynamic block is only certain to be evaluated if `for_each` is known and
        // not empty.
        (dynamic.replace("EACH", "[1]"), 1),
        (dynamic.replace("EACH", "[]"), 0),
        (dynamic.replace("EACH", "local.net.vpc_id"), 0),
        // The outputs reach the content through the iterator.
        (
            dynamic
                .replace("local.net", "logs.value")
                .replace("EACH", "[local.net]"),
            1,
        ),
        // A finding would reveal the sensitive name.
        (
            r#"locals { a = local.net[sensitive("old")] }"#.to_owned(),
            0,
        ),
    ] {
        assert_eq!(titles(&stacks(&reader, "")).len(), count, "{reader}");
    }
}

#[test]
fn tfe_outputs_matches_a_workspace_only_on_the_same_host_and_organization() {
    // Each case is an argument of the provider, an argument of the data source, and the number of
    // stacks that the data source matches.
    for (provider, argument, count) in [
        // The organization can come from either block, but the data source takes precedence.
        ("", r#"organization = "shop""#, 1),
        (r#"organization = "shop""#, "", 1),
        (r#"organization = "shop""#, r#"organization = "other""#, 0),
        // The host is different or unknown.
        (
            r#"hostname = "tfe.example.com""#,
            r#"organization = "shop""#,
            0,
        ),
        ("hostname = var.unknown", r#"organization = "shop""#, 0),
        // The organization is unknown.
        ("", "", 0),
    ] {
        let text = formatdoc! {r#"
            #- net/main.tf
            terraform {{
              cloud {{
                organization = "shop"
                workspaces {{ name = "net" }}
              }}
            }}
            #- app/main.tf
            provider "tfe" {{ {provider} }}
            data "tfe_outputs" "net" {{
              workspace = "net"
              {argument}
            }}
            locals {{ a = [data.tfe_outputs.net.values.old, data.tfe_outputs.net.nonsensitive_values.old] }}
        "#};
        // A match produces one finding for `values` and one for `nonsensitive_values`.
        assert_eq!(titles(&text), [MISSING; 2].repeat(count), "{text}");
        assert_eq!(Fixture::new(&text).snapshot().dependencies().count(), count);
    }
}

#[test]
fn analysis_terminates_despite_cyclic_locals_and_deeply_nested_loops() {
    // 500 locals that refer to each other in a cycle, and 12 nested loops of 6 elements each.
    let chain: String = (0..500)
        .map(|at| format!("l{at} = true ? local.l{} : local.net\n", at + 1))
        .collect();
    let loops = format!(
        "{}local.net.vpc_id{}",
        "[for a in [1, 2, 3, 4, 5, 6] : ".repeat(12),
        "]".repeat(12)
    );
    let reader = formatdoc! {"
        locals {{
          {chain}l500 = local.l0
          loops = {loops}
        }}
        {READ}"};
    assert_eq!(titles(&stacks(&reader, "")), [MISSING]);
}

#[test]
fn misspelled_output_name_only_offers_a_suppression_fix() {
    for reference in [".NAME", r#"["NAME"]"#] {
        let line = format!("locals {{ a = local.net{reference} }}");
        let before = stacks(&line.replace("NAME", "vp$0cid"), "");
        assert_eq!(
            fixture::actions(&before),
            ["Suppress missing-output here with a comment"]
        );
    }
}

#[test]
fn rename_fix_is_not_offered_for_a_computed_name_or_a_read_of_several_states() {
    let reads_two_states = indoc! {r#"
        data "terraform_remote_state" "all" {
          for_each = toset(["net", "other"])
          backend  = "local"
          config   = { path = "../${each.key}/terraform.tfstate" }
        }
        locals { a = [for state in data.terraform_remote_state.all : state.outputs.o$0ld] }"#};
    // The fix is only offered in the second case, whose `for_each` is reduced to `net` alone.
    for (reader, has_fix) in [
        (reads_two_states, false),
        (&reads_two_states.replace(r#", "other""#, ""), true),
        (r#"locals { a = local.net[lower("O$0LD")] }"#, false),
    ] {
        // `net` renames its output from `old` to `old_id`, so the fix would update the reference.
        let actions = fixture::actions(&stacks(reader, STATE).replace("vpc_id", "old_id"));
        assert_eq!(
            actions.iter().any(|title| title.contains("old_id")),
            has_fix,
            "{reader}"
        );
    }
}

#[test]
fn incremental_results_match_a_fresh_analysis_after_every_edit() {
    let calls = indoc! {r#"
        module "m" {
          source = "../m"
          net = local.net
        }
        module "n" { source = "../n" }
    "#};
    // Each edit is a file and its new text. Between them, they read the missing output directly,
    // through a module's input or output, in a condition and in a provider, and declare it.
    let edits = [
        ("app/main.tf", format!("{calls}{READ}")),
        (
            "app/main.tf",
            format!("{calls}locals {{ a = module.n.out.old }}\n"),
        ),
        (
            "app/main.tf",
            format!("{calls}locals {{ a = module.n.out ? local.net.old : 1 }}\n"),
        ),
        (
            "app/main.tf",
            format!("{calls}provider \"aws\" {{ region = local.net.old }}\n"),
        ),
        (
            "m/main.tf",
            "variable \"net\" {}\nlocals { a = var.net.old }\n".to_owned(),
        ),
        (
            "m/main.tf",
            "variable \"net\" {}\nresource \"aws_vpc\" \"v\" {}\n".to_owned(),
        ),
        (
            "n/main.tf",
            format!("{REMOTE_STATE}output \"out\" {{ value = local.net }}\n"),
        ),
        ("n/main.tf", "output \"out\" { value = true }\n".to_owned()),
        ("n/main.tf", "output \"out\" { value = false }\n".to_owned()),
        ("net/more.tf", "output \"old\" { value = 1 }\n".to_owned()),
        ("net/more.tf", String::new()),
    ];
    let fixture = Fixture::new(&stacks(
        calls,
        &formatdoc! {"
            {STATE}
            #- m/main.tf
            #- n/main.tf
            #- net/more.tf
        "},
    ));
    let (mut workspace, mut analyzer, settings) = (
        fixture.workspace(),
        Analyzer::default(),
        Settings::default(),
    );
    let mut findings = CheckRunner::new(&analyzer.update(&mut workspace).0, &settings);
    let mut steps_with_findings = 0;
    // Apply every ordered pair of edits, one after the other.
    let pairs = edits.iter().flat_map(|first_edit| {
        edits
            .iter()
            .flat_map(move |second_edit| [first_edit, second_edit])
    });
    for (step, (path, text)) in pairs.enumerate() {
        std::fs::write(fixture.path(path), text).unwrap();
        workspace.open_document(&fixture.path(path), Source::new(text));
        let (snapshot, diff) = analyzer.update(&mut workspace);
        findings.update_single_stack(&snapshot, &diff, &settings);
        findings.update_cross_stack(&snapshot);
        let found: Vec<_> = findings.by_file().all().cloned().collect();
        assert_eq!(found, checks::run(&snapshot, &settings), "step {step}");
        for fresh in fixture.snapshot().stacks.plan_all() {
            let updated = snapshot.stacks.plan(fresh.id);
            // The outputs that each stack reads and declares must match too.
            assert_eq!(updated.output_reads, fresh.output_reads, "step {step}");
            assert_eq!(updated.outputs, fresh.outputs, "step {step}");
        }
        steps_with_findings += usize::from(!found.is_empty());
    }
    // Make sure that the comparison wasn't trivial.
    assert!(steps_with_findings > 20);
}
