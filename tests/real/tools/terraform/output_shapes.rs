//! Tests changes to the shape of an output, such as a renamed key. Stack `net` (the *owner*)
//! declares the outputs, and the real plan of stack `app` (the *reader*) shows which changes are
//! breaking.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::process::Command;

use Verdict::{Breaks, BreaksByPlan, Passes, Unproven};
use gantrycd_support::programs::{Tool, with_each_tool};
use gantrycd_support::terraform::write_files;
use indoc::{formatdoc, indoc};
use serde_json::Value as Json;

#[derive(Clone, Copy, PartialEq)]
enum Verdict {
    /// The reader's plan starts to fail, and the configuration is enough to tell.
    Breaks,
    /// The reader's plan starts to fail, but it takes the owner's plan to tell.
    BreaksByPlan,
    /// The reader's plan starts to fail because of the value rather than its shape, so nothing is
    /// reported.
    Unproven,
    /// The reader's plan still works after the change, or was already failing before it.
    Passes,
}

// Each pair is an output's value before and after the change.
const OBJECT: [&str; 2] = ["{ name = 't' }", "{ table_name = 't' }"];
const MAP: [&str; 2] = ["tomap({ a = 'x', b = 'y' })", "tomap({ a = 'x' })"];
const NESTED: [&str; 2] = ["{ a = { id = 'x' } }", "{ a = { arn = 'x' } }"];
const EMPTIED: [&str; 2] = ["tolist(['x'])", "slice(tolist(['x']), 0, 0)"];
const SHORTER: [&str; 2] = ["['x', 'y']", "['x']"];
const LIST_TO_MAP: [&str; 2] = ["['x']", "{ a = 'x' }"];
const LIST_TO_SET: [&str; 2] = ["tolist(['x'])", "toset(['x'])"];
const SET_TO_LIST: [&str; 2] = ["toset(['x'])", "tolist(['x'])"];
const TEXT_TO_LIST: [&str; 2] = ["'x'", "['x']"];
const WITH_NEW_ID: [&str; 2] = [
    "{ name = 't', ids = toset(['x']) }",
    "{ id = terraform_data.new.id, ids = toset([terraform_data.new.id]) }",
];

/// Each case is `([old value, new value], usage, verdict)`, with `'` for `"` and `OUT` for the
/// output.
///
/// The usage is an expression, the body of a resource, or `TYPE <- EXPRESSION`, which passes the
/// expression to a module variable of that type.
#[rustfmt::skip]
const CASES: &[([&str; 2], &str, Verdict)] = &[
    (OBJECT, "OUT.name", Breaks),
    (OBJECT, "OUT['name']", Breaks),
    (OBJECT, "lookup(OUT, 'name')", Breaks),
    (OBJECT, "true ? OUT.name : 'x'", Breaks),
    (OBJECT, "OUT.table_name", Passes),
    (OBJECT, "OUT.never", Passes),
    (OBJECT, "OUT", Passes),
    (OBJECT, "try(OUT.name, OUT.table_name)", Passes),
    (OBJECT, "can(OUT.name) ? OUT.name : 'x'", Passes),
    (OBJECT, "lookup(OUT, 'name', 'x')", Passes),
    (OBJECT, "contains(keys(OUT), 'name') ? OUT.name : 'x'", Passes),
    (OBJECT, "false ? OUT.name : 'x'", Passes),
    (OBJECT, "merge({ name = 'x' }, OUT).name", Passes),
    (OBJECT, "object({ name = string }) <- OUT", Breaks),
    (OBJECT, "object({ name = optional(string) }) <- OUT", Passes),
    (OBJECT, "map(string) <- OUT", Passes),
    (OBJECT, "count = 0\ninput = OUT.name", Passes),
    (OBJECT, "count = can(OUT.name) ? 1 : 0\ninput = OUT.name", Passes),
    (MAP, "OUT['b']", Breaks),
    (MAP, "OUT['a']", Passes),
    (MAP, "for_each = toset(['a', 'b'])\ninput = OUT[each.key]", Breaks),
    (MAP, "for_each = toset(['a'])\ninput = OUT[each.key]", Passes),
    (MAP, "for_each = OUT\ninput = OUT[each.key]", Passes),
    (NESTED, "for_each = OUT\ninput = each.value.id", Breaks),
    (NESTED, "for_each = OUT\ninput = each.value.arn", Passes),
    (NESTED, "[for entry in OUT : entry.id]", Breaks),
    (NESTED, "[for entry in OUT : entry.id if can(entry.id)]", Passes),
    (NESTED, "map(object({ id = string })) <- OUT", Breaks),
    (NESTED, "map(object({ id = optional(string) })) <- OUT", Passes),
    (EMPTIED, "OUT[0]", Breaks),
    (EMPTIED, "element(OUT, 0)", Breaks),
    (EMPTIED, "one(OUT)", Passes),
    (EMPTIED, "length(OUT) > 0 ? OUT[0] : null", Passes),
    (EMPTIED, "list(string) <- OUT", Passes),
    (SHORTER, "OUT[1]", Breaks),
    (SHORTER, "element(OUT, 1)", Passes),
    (SHORTER, "count = 2\ninput = OUT[count.index]", Breaks),
    (SHORTER, "count = length(OUT)\ninput = OUT[count.index]", Passes),
    (LIST_TO_MAP, "OUT[0]", Breaks),
    (LIST_TO_MAP, "join(',', OUT)", Breaks),
    (LIST_TO_MAP, "list(string) <- OUT", Breaks),
    (LIST_TO_MAP, "[for text in OUT : upper(text)]", Passes),
    (LIST_TO_MAP, "for_each = OUT", Passes),
    (LIST_TO_SET, "OUT[0]", Breaks),
    (LIST_TO_SET, "tolist(OUT)[0]", Passes),
    (LIST_TO_SET, "list(string) <- OUT", Passes),
    (SET_TO_LIST, "for_each = toset(OUT)", Passes),
    (TEXT_TO_LIST, "'id-${OUT}'", Breaks),
    (TEXT_TO_LIST, "string <- OUT", Breaks),
    (TEXT_TO_LIST, "list(string) <- [OUT]", Breaks),
    (TEXT_TO_LIST, "list(string) <- OUT", Passes),
    (TEXT_TO_LIST, "list(string) <- flatten([OUT])", Passes),
    (TEXT_TO_LIST, "any <- OUT", Passes),
    (["1", "'1'"], "number <- OUT", Passes),
    (["'1'", "'x'"], "number <- OUT", Unproven),
    (["{ a = { b = 1 } }", "{ a = null }"], "OUT.a.b", Breaks),
    (["{ a = 1 }", "{ a = 1, b = [] }"], "OUT.a", Passes),
    (["{ a = 1 }", "{ a = 1, b = [] }"], "map(number) <- OUT", Breaks),
    (["{ a = 1 }", "var.empty"], "OUT.a", BreaksByPlan),
    (["['x']", "var.empty"], "OUT[0]", BreaksByPlan),
    (WITH_NEW_ID, "OUT.name", Breaks),
    (WITH_NEW_ID, "OUT.id", Passes),
    (WITH_NEW_ID, "for_each = OUT.ids", Passes),
];

fn name(case: usize) -> String {
    format!("case{case:02}")
}

fn cases_with(verdicts: &[Verdict]) -> BTreeSet<String> {
    let cases = (0..CASES.len()).filter(|case| verdicts.contains(&CASES[*case].2));
    cases.map(name).collect()
}

/// Writes one output per case, with the old values if `version` is 0 and the new ones if it is 1.
fn write_owner(root: &Path, version: usize) {
    let mut text = "#- net/main.tf\nvariable 'empty' { default = {} }\n".to_owned();
    text += ["", "resource 'terraform_data' 'new' {}\n"][version];
    for (case, (values, ..)) in CASES.iter().enumerate() {
        text += &format!(
            "output '{}' {{ value = {} }}\n",
            name(case),
            values[version]
        );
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
        config = { path = '../net/terraform.tfstate' }
        }
    "}
    .to_owned();
    for (case, (_, reader, _)) in CASES.iter().enumerate() {
        let name = name(case);
        let reader = reader.replace("OUT", &format!("local.{name}"));
        text += &formatdoc! {"
            #- app/{name}.tf
            locals {{ {name} = data.terraform_remote_state.net.outputs.{name} }}
        "};
        text += &match reader.split_once(" <- ") {
            Some((ty, input)) => formatdoc! {"
                module '{name}' {{
                source = './{name}'
                x = {input}
                }}
                #- app/{name}/main.tf
                variable 'x' {{ type = {ty} }}
            "},
            None if reader.starts_with("count") || reader.starts_with("for_each") => {
                formatdoc! {"
                    resource 'terraform_data' '{name}' {{
                    {reader}
                    }}
                "}
            }
            None => format!("output '{name}' {{ value = {reader} }}\n"),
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
        write_owner(root, 0);
        write_reader(root);
        tool.run(&owner, &["apply", "-auto-approve"], &[]);
        tool.run(&reader, &["init"], &[]);
        let failing_before = failing_cases(tool, &reader);
        assert_eq!(reported_cases(root, &[]), BTreeSet::new());

        write_owner(root, 1);
        tool.run(&owner, &["plan", "-out=plan"], &[]);
        let plan = tool.run(&owner, &["show", "-json", "plan"], &[]);
        fs::write(root.join("net.plan"), plan).unwrap();
        let predicted = reported_cases(root, &[]);
        let planned = reported_cases(root, &["--plan", "net=net.plan"]);

        tool.run(&owner, &["apply", "plan"], &[]);
        let broken = &failing_cases(tool, &reader) - &failing_before;
        assert_eq!(broken, cases_with(&[Breaks, BreaksByPlan, Unproven]));
        assert_eq!(predicted, cases_with(&[Breaks]));
        assert_eq!(planned, cases_with(&[Breaks, BreaksByPlan]));
    });
}
