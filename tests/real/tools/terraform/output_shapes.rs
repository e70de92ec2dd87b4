//! Tests that a change to the shape of an output, such as a renamed key, is reported only if it
//! breaks a downstream stack.
//!
//! Stack `net` (the *owner*) declares one output per case, and stack `app` (the *reader*) uses each
//! of them. The test changes all outputs and runs `check`, with and without the owner's plan. It
//! then applies the change, and finds out from the reader's real plan what broke.
//!
//! Throughout the HCL in this file, `'` stands for `"`.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::process::Command;

use Verdict::{Breaks, BreaksSeenOnlyInPlan, BreaksUnreported, Passes};
use gantrycd_support::programs::{Tool, with_each_tool};
use gantrycd_support::terraform::write_files;
use indoc::{formatdoc, indoc};
use serde_json::Value as Json;

/// What is expected for a case.
#[derive(Clone, Copy, PartialEq)]
enum Verdict {
    /// The reader's plan starts to fail, and the configuration is enough to tell.
    Breaks,
    /// The reader's plan starts to fail, but it takes the owner's plan to tell.
    BreaksSeenOnlyInPlan,
    /// The reader's plan starts to fail because of the value rather than its shape, so nothing is
    /// reported.
    BreaksUnreported,
    /// The reader's plan still works after the change, or was already failing before it.
    Passes,
}

// Each pair is an output's value before and after the change.
const RENAMED_KEY: [&str; 2] = ["{ name = 't' }", "{ table_name = 't' }"];
const DROPPED_KEY: [&str; 2] = ["tomap({ a = 'x', b = 'y' })", "tomap({ a = 'x' })"];
const RENAMED_NESTED_KEY: [&str; 2] = ["{ a = { id = 'x' } }", "{ a = { arn = 'x' } }"];
const EMPTIED: [&str; 2] = ["tolist(['x'])", "slice(tolist(['x']), 0, 0)"];
const SHORTER: [&str; 2] = ["['x', 'y']", "['x']"];
const LIST_TO_MAP: [&str; 2] = ["['x']", "{ a = 'x' }"];
const LIST_TO_SET: [&str; 2] = ["tolist(['x'])", "toset(['x'])"];
const SET_TO_LIST: [&str; 2] = ["toset(['x'])", "tolist(['x'])"];
const STRING_TO_LIST: [&str; 2] = ["'x'", "['x']"];
/// The new value contains IDs that aren't known until the owner is applied.
const WITH_NEW_ID: [&str; 2] = [
    "{ name = 't', ids = toset(['x']) }",
    "{ id = terraform_data.new.id, ids = toset([terraform_data.new.id]) }",
];

/// Each case is `([old value, new value], usage, verdict)`. The usage is how the reader uses the
/// output, which is written as `OUT`. It is one of:
///
/// - An expression.
/// - The body of a resource, if it starts with `count` or `for_each`.
/// - `TYPE <- EXPRESSION`, which passes the expression to a module variable of that type.
#[rustfmt::skip]
const CASES: &[([&str; 2], &str, Verdict)] = &[
    (RENAMED_KEY, "OUT.name", Breaks),
    (RENAMED_KEY, "OUT['name']", Breaks),
    (RENAMED_KEY, "lookup(OUT, 'name')", Breaks),
    (RENAMED_KEY, "true ? OUT.name : 'x'", Breaks),
    // These two already fail before the change.
    (RENAMED_KEY, "OUT.table_name", Passes),
    (RENAMED_KEY, "OUT.never", Passes),
    // These don't need the old key, or fall back if it is missing.
    (RENAMED_KEY, "OUT", Passes),
    (RENAMED_KEY, "try(OUT.name, OUT.table_name)", Passes),
    (RENAMED_KEY, "can(OUT.name) ? OUT.name : 'x'", Passes),
    (RENAMED_KEY, "lookup(OUT, 'name', 'x')", Passes),
    (RENAMED_KEY, "contains(keys(OUT), 'name') ? OUT.name : 'x'", Passes),
    (RENAMED_KEY, "false ? OUT.name : 'x'", Passes),
    (RENAMED_KEY, "merge({ name = 'x' }, OUT).name", Passes),
    // Only a required attribute in a type constraint needs the key.
    (RENAMED_KEY, "object({ name = string }) <- OUT", Breaks),
    (RENAMED_KEY, "object({ name = optional(string) }) <- OUT", Passes),
    (RENAMED_KEY, "map(string) <- OUT", Passes),
    // A resource without instances never evaluates its arguments.
    (RENAMED_KEY, "count = 0\ninput = OUT.name", Passes),
    (RENAMED_KEY, "count = can(OUT.name) ? 1 : 0\ninput = OUT.name", Passes),
    // A key that is gone only breaks the usages that ask for it.
    (DROPPED_KEY, "OUT['b']", Breaks),
    (DROPPED_KEY, "OUT['a']", Passes),
    (DROPPED_KEY, "for_each = toset(['a', 'b'])\ninput = OUT[each.key]", Breaks),
    (DROPPED_KEY, "for_each = toset(['a'])\ninput = OUT[each.key]", Passes),
    (DROPPED_KEY, "for_each = OUT\ninput = OUT[each.key]", Passes),
    (RENAMED_NESTED_KEY, "for_each = OUT\ninput = each.value.id", Breaks),
    (RENAMED_NESTED_KEY, "for_each = OUT\ninput = each.value.arn", Passes),
    (RENAMED_NESTED_KEY, "[for entry in OUT : entry.id]", Breaks),
    (RENAMED_NESTED_KEY, "[for entry in OUT : entry.id if can(entry.id)]", Passes),
    (RENAMED_NESTED_KEY, "map(object({ id = string })) <- OUT", Breaks),
    (RENAMED_NESTED_KEY, "map(object({ id = optional(string) })) <- OUT", Passes),
    // An index fails once the element is gone, or the value is no longer a list.
    (EMPTIED, "OUT[0]", Breaks),
    (EMPTIED, "element(OUT, 0)", Breaks),
    (EMPTIED, "one(OUT)", Passes),
    (EMPTIED, "length(OUT) > 0 ? OUT[0] : null", Passes),
    (EMPTIED, "list(string) <- OUT", Passes),
    (SHORTER, "OUT[1]", Breaks),
    // `element` wraps around.
    (SHORTER, "element(OUT, 1)", Passes),
    (SHORTER, "count = 2\ninput = OUT[count.index]", Breaks),
    (SHORTER, "count = length(OUT)\ninput = OUT[count.index]", Passes),
    (LIST_TO_MAP, "OUT[0]", Breaks),
    (LIST_TO_MAP, "join(',', OUT)", Breaks),
    (LIST_TO_MAP, "list(string) <- OUT", Breaks),
    (LIST_TO_MAP, "[for text in OUT : upper(text)]", Passes),
    // `for_each` rejects the old list, so this already fails before the change.
    (LIST_TO_MAP, "for_each = OUT", Passes),
    (LIST_TO_SET, "OUT[0]", Breaks),
    (LIST_TO_SET, "tolist(OUT)[0]", Passes),
    (LIST_TO_SET, "list(string) <- OUT", Passes),
    (SET_TO_LIST, "for_each = toset(OUT)", Passes),
    (STRING_TO_LIST, "'id-${OUT}'", Breaks),
    (STRING_TO_LIST, "string <- OUT", Breaks),
    (STRING_TO_LIST, "list(string) <- [OUT]", Breaks),
    (STRING_TO_LIST, "list(string) <- OUT", Passes),
    (STRING_TO_LIST, "list(string) <- flatten([OUT])", Passes),
    (STRING_TO_LIST, "any <- OUT", Passes),
    // A string converts to a number only if it contains one.
    (["1", "'1'"], "number <- OUT", Passes),
    (["'1'", "'x'"], "number <- OUT", BreaksUnreported),
    (["{ a = { b = 1 } }", "{ a = null }"], "OUT.a.b", Breaks),
    // A new key only matters if the whole value must convert to a type.
    (["{ a = 1 }", "{ a = 1, b = [] }"], "OUT.a", Passes),
    (["{ a = 1 }", "{ a = 1, b = [] }"], "map(number) <- OUT", Breaks),
    // `var.empty` defaults to `{}`, but only the plan shows which value it really has.
    (["{ a = 1 }", "var.empty"], "OUT.a", BreaksSeenOnlyInPlan),
    (["['x']", "var.empty"], "OUT[0]", BreaksSeenOnlyInPlan),
    // A missing key is found even if other parts of the new value are unknown.
    (WITH_NEW_ID, "OUT.name", Breaks),
    (WITH_NEW_ID, "OUT.id", Passes),
    (WITH_NEW_ID, "for_each = OUT.ids", Passes),
];

/// Returns the name of a case's output and file. All names have the same length.
fn name(case: usize) -> String {
    format!("case{case:02}")
}

fn cases_with(verdicts: &[Verdict]) -> BTreeSet<String> {
    let cases = (0..CASES.len()).filter(|case| verdicts.contains(&CASES[*case].2));
    cases.map(name).collect()
}

/// Whether the outputs have their old or their new values.
#[derive(Clone, Copy, PartialEq)]
enum Version {
    Old,
    New,
}

/// Writes the upstream stack, with one output per case.
fn write_owner(root: &Path, version: Version) {
    let mut text = "#- net/main.tf\nvariable 'empty' { default = {} }\n".to_owned();
    if version == Version::New {
        text += "resource 'terraform_data' 'new' {}\n";
    }
    for (case, ([old, new], ..)) in CASES.iter().enumerate() {
        let value = if version == Version::Old { old } else { new };
        text += &format!("output '{}' {{ value = {value} }}\n", name(case));
    }
    write_files(root, &text.replace('\'', "\""));
}

/// Writes the downstream stack. Each case gets its own file, so that errors can be traced to it,
/// and reads its output through a local.
fn write_reader(root: &Path) {
    let mut text = indoc! {"
        #- app/main.tf
        terraform {
          backend 'local' {}
        }
        data 'terraform_remote_state' 'net' {
          backend = 'local'
          config  = { path = '../net/terraform.tfstate' }
        }
    "}
    .to_owned();
    for (case, (_, usage, _)) in CASES.iter().enumerate() {
        let name = name(case);
        let usage = usage.replace("OUT", &format!("local.{name}"));
        text += &formatdoc! {"
            #- app/{name}.tf
            locals {{ {name} = data.terraform_remote_state.net.outputs.{name} }}
        "};
        text += &match usage.split_once(" <- ") {
            Some((ty, input)) => formatdoc! {"
                module '{name}' {{
                  source = './{name}'
                  x      = {input}
                }}
                #- app/{name}/main.tf
                variable 'x' {{ type = {ty} }}
            "},
            None if usage.starts_with("count") || usage.starts_with("for_each") => {
                formatdoc! {"
                    resource 'terraform_data' '{name}' {{
                      {usage}
                    }}
                "}
            }
            None => format!("output '{name}' {{ value = {usage} }}\n"),
        };
    }
    write_files(root, &text.replace('\'', "\""));
}

/// Returns the cases that cause an error in the reader's real plan.
fn failing_cases(tool: Tool, reader: &Path) -> BTreeSet<String> {
    let log = tool.command(reader).args(["plan", "-json"]).output();
    let log = String::from_utf8(log.unwrap().stdout).unwrap();
    let messages = log.lines().map(|line| line.parse::<Json>().unwrap());
    let errors = messages.filter(|message| message["diagnostic"]["severity"] == "error");
    let files = errors.map(|error| error["diagnostic"]["range"]["filename"].clone());
    // The path of each file starts with the name of its case.
    files
        .map(|file| file.as_str().unwrap()[..name(0).len()].to_owned())
        .collect()
}

/// Returns the cases whose output `check` reports as a breaking change.
fn reported_cases(root: &Path, arguments: &[&str]) -> BTreeSet<String> {
    let mut check = Command::new(env!("CARGO_BIN_EXE_gantrycd-ls"));
    check.current_dir(root).env("GANTRYCD_LS_NO_CACHE", "1");
    let output = check.args(["check", "--format", "json"]).args(arguments);
    let report: Json = serde_json::from_slice(&output.output().unwrap().stdout).unwrap();
    let findings = report["findings"].as_array().unwrap().iter();
    let names = findings.map(|finding| {
        assert_eq!(finding["code"], "breaks-reader", "{finding}");
        assert_eq!(finding["severity"], "error", "{finding}");
        let address = finding["address"].as_str().unwrap();
        address.strip_prefix("output.").unwrap().to_owned()
    });
    names.collect()
}

#[test]
#[ignore = "needs OpenTofu and Terraform"]
fn output_shape_change_is_reported_only_if_it_breaks_the_real_downstream_plan() {
    with_each_tool(|tool| {
        let directory = tempfile::tempdir().unwrap();
        let root = directory.path();
        let [owner, reader] = ["net", "app"].map(|stack| root.join(stack));
        fs::write(root.join("gantrycd.hcl"), "").unwrap();
        write_owner(root, Version::Old);
        write_reader(root);
        tool.run(&owner, &["apply", "-auto-approve"], &[]);
        tool.run(&reader, &["init"], &[]);
        let failing_before = failing_cases(tool, &reader);
        assert_eq!(reported_cases(root, &[]), BTreeSet::new());

        write_owner(root, Version::New);
        tool.run(&owner, &["plan", "-out=plan"], &[]);
        let plan = tool.run(&owner, &["show", "-json", "plan"], &[]);
        fs::write(root.join("net.plan"), plan).unwrap();
        let reported_without_plan = reported_cases(root, &[]);
        let reported_with_plan = reported_cases(root, &["--plan", "net=net.plan"]);

        tool.run(&owner, &["apply", "plan"], &[]);
        // The real plan must confirm the verdicts, and `check` must match them.
        let broken = &failing_cases(tool, &reader) - &failing_before;
        assert_eq!(
            broken,
            cases_with(&[Breaks, BreaksSeenOnlyInPlan, BreaksUnreported])
        );
        assert_eq!(reported_without_plan, cases_with(&[Breaks]));
        assert_eq!(
            reported_with_plan,
            cases_with(&[Breaks, BreaksSeenOnlyInPlan])
        );
    });
}
