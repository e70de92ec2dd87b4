//! Tests that rewriting a configuration without changing its meaning changes neither its findings
//! nor its coverage gaps (things that couldn't be checked). There is one invariant for each
//! rewrite:
//!
//! - `unrelated` adds unrelated code.
//! - `local` moves values into locals.
//! - `module` passes values through a module.
//! - `unknown` puts values in an object that also has an unknown value.
//! - `input` wraps resources in modules.
//!
//! For example, `local` requires that `name = "orders"` and `name = local.moved1` are treated alike
//! if that local is `"orders"`. Each rewrite is applied to a whole workspace.
//!
//! An invariant runs on each *case* (a test workspace in `tests/data/cases`), and returns that
//! case's violations, or `None` if it doesn't apply. The five `pub` functions are the invariants. A
//! *plain* stack is one with its own root module and no Terragrunt.

use std::fs;
use std::path::Path;
use std::sync::LazyLock;

use gantrycd_base::text::Span;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_language::syntax::{Attribute, Body};
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};
use regex::Regex;
use serde_json::json;

use super::case::{append, list_plain_stacks, parse_files, read_state};
use super::case_run::CaseRun;
use super::law::Violations;
use super::recordings::children;
use super::verdict::Verdict;

/// Arguments and blocks that the rewrites leave in place, mostly because Terraform reads them
/// before evaluating any expressions.
const STATIC_NAMES: [&str; 10] = [
    "alias",
    "depends_on",
    "description",
    "dynamic",
    "lifecycle",
    "provider",
    "providers",
    "sensitive",
    "source",
    "version",
];

/// Matches the references that are only valid inside their own block.
static BLOCK_LOCAL_REFERENCE: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"\b(each|count|self)\.").unwrap());

/// Lists the arguments in `body` and its nested blocks whose values would mean the same elsewhere
/// in the module.
fn list_movable_arguments<'a>(file: &ConfigFile, body: &'a Body) -> Vec<&'a Attribute> {
    let mut arguments = Vec::from_iter(body.attributes.iter().filter(|argument| {
        !STATIC_NAMES.contains(&&*argument.name.text)
            && !BLOCK_LOCAL_REFERENCE.is_match(file.source().slice(argument.value.span))
    }));
    for block in &body.blocks {
        if !STATIC_NAMES.contains(&&*block.keyword.text) {
            arguments.extend(list_movable_arguments(file, &block.body));
        }
    }
    arguments
}

/// Returns the text of `excerpt` with `edits` applied. All spans are relative to the start of the
/// file.
fn replace_spans(file: &ConfigFile, excerpt: Span, mut edits: Vec<(Span, String)>) -> String {
    let (mut text, start) = (
        file.source().slice(excerpt).to_owned(),
        excerpt.range().start,
    );
    edits.sort();
    for (span, new) in edits.iter().rev() {
        text.replace_range(span.range().start - start..span.range().end - start, new);
    }
    text
}

/// Applies `edits` to a file on disk.
fn edit_file(file: &ConfigFile, edits: Vec<(Span, String)>) {
    let whole = Span::new(0, file.source().text().len());
    fs::write(&file.path, replace_spans(file, whole, edits)).unwrap();
}

/// An argument whose value is about to be moved out of its block.
struct MovedValue<'a> {
    directory: &'a Path,
    /// The argument's name.
    argument: &'a str,
    /// A unique name for the new local or module call.
    name: String,
    /// The source text of the value.
    text: &'a str,
}

/// Moves every movable value in a case out of its block, and lists how the results change. `define`
/// returns the new block that holds the value, and the expression that refers to it.
fn move_values(case: &CaseRun, define: fn(MovedValue) -> [String; 2]) -> Violations {
    let (fixture, mut count) = (case.write_without_plans(), 0);
    for file in parse_files(&fixture) {
        let (mut edits, mut definitions) = (Vec::new(), String::new());
        for block in &file.whole_body().blocks {
            if !["resource", "data", "provider", "module", "output"].contains(&&*block.keyword.text)
            {
                continue;
            }
            for argument in list_movable_arguments(&file, &block.body) {
                count += 1;
                let [definition, reference] = define(MovedValue {
                    directory: file.path.parent().unwrap(),
                    argument: &argument.name.text,
                    name: format!("moved{count}"),
                    text: file.source().slice(argument.value.span),
                });
                definitions += &format!("\n{definition}\n");
                edits.push((argument.value.span, reference));
            }
        }
        edit_file(&file, edits);
        append(&file.path, &definitions);
    }
    (count > 0).then(|| compare_with_original(case, &fixture))
}

/// Lists the findings and gaps that differ between the original case and `edited`.
fn compare_with_original(case: &CaseRun, edited: &Fixture) -> Vec<String> {
    case.verdict_without_plans()
        .compare(&Verdict::new(&edited.snapshot()))
}

/// `unrelated`: adds comments, unused locals, and unrelated resources and variable files.
pub fn unrelated_code_does_not_change_the_results(case: &CaseRun) -> Violations {
    // `noisy` adds the comments, the locals and an unrelated resource in the state.
    let fixture = Fixture::noisy(&case.files);
    let snapshot = fixture.snapshot();
    for stack in list_plain_stacks(&snapshot) {
        let blocks = indoc! {r#"
            variable "unrelated" {}
            resource "terraform_data" "added" {
              input = var.unrelated
            }
        "#};
        fs::write(stack.directory.join("zz_added.tf"), blocks).unwrap();
        fs::write(
            stack.directory.join("unrelated.auto.tfvars"),
            "unrelated = 1\n",
        )
        .unwrap();
    }
    append(&fixture.path("unrelated/other.tfvars"), "undeclared = 1\n");
    Some(compare_with_original(case, &fixture))
}

/// `local`: moves each argument's value into a local.
pub fn moving_values_into_locals_does_not_change_the_results(case: &CaseRun) -> Violations {
    move_values(case, |MovedValue { name, text, .. }| {
        [
            formatdoc! {"
                locals {{
                  {name} = {text}
                }}"},
            format!("local.{name}"),
        ]
    })
}

/// `module`: passes each argument's value through a module, from an input to an output.
pub fn passing_values_through_a_module_does_not_change_the_results(case: &CaseRun) -> Violations {
    move_values(case, |value| {
        let MovedValue {
            directory,
            name,
            text,
            ..
        } = value;
        let module = directory.join("passing/main.tf");
        if !module.exists() {
            append(
                &module,
                indoc! {r#"
                    variable "given" {}
                    output "passed" { value = var.given }
                "#},
            );
        }
        [
            formatdoc! {r#"
                module "{name}" {{
                  source = "./passing"
                  given = {text}
                }}"#},
            format!("module.{name}.passed"),
        ]
    })
}

/// `unknown`: puts each argument's value in an object next to `timestamp()`, which is unknown until
/// apply. Maps of environment variables also get an unknown entry of their own.
pub fn unknown_sibling_value_does_not_change_the_results(case: &CaseRun) -> Violations {
    move_values(case, |value| {
        let MovedValue {
            argument,
            name,
            text,
            ..
        } = value;
        // These two arguments hold environment variables. Insert the entry after the map's `{`.
        let text = match (argument, text.strip_prefix('{')) {
            ("variables" | "app_settings", Some(rest)) => {
                format!("{{\nBUILT = timestamp()\n{rest}")
            }
            _ => text.to_owned(),
        };
        [
            formatdoc! {"
                locals {{
                  {name} = {{
                    built = timestamp()
                    known = {text}
                  }}
                }}"},
            format!("local.{name}.known"),
        ]
    })
}

/// Moves each resource in `file` into a module of its own, and returns their types and names.
///
/// Skips resources that use meta-arguments or dynamic blocks, and those referenced anywhere in
/// `code`, which is the text of all the stack's files.
fn wrap_resources(file: &ConfigFile, code: &str) -> Vec<[String; 2]> {
    let (mut edits, mut wrapped) = (Vec::new(), Vec::new());
    // Each new module needs the file's provider requirements, but not its backend.
    let requirements = file.blocks().filter(|block| block.keyword == "terraform");
    let requirements = String::from_iter(
        requirements
            .map(|it| format!("{}\n", file.source().slice(it.span)))
            .filter(|it| !it.contains("backend")),
    );
    // A resource with an ignore comment stays too, because the comment wouldn't move with it.
    for block in file
        .blocks()
        .filter(|block| block.keyword == "resource" && !block.is_opted_out)
    {
        let ((_, resource_type, name), body) = (block.resource().unwrap(), file.body(block.id));
        let text = file.source().slice(block.span);
        let uses_meta_arguments = ["count", "for_each", "provider", "depends_on"]
            .iter()
            .any(|it| body.attribute(it).is_some())
            || text.contains("dynamic ")
            || text.contains("replace_triggered_by");
        if uses_meta_arguments || code.contains(&format!("{resource_type}.{name}")) {
            continue;
        }
        let module = format!("{resource_type}_{name}");
        // Each argument becomes a variable in the new module, an input in the module call, and a
        // reference in the resource.
        let mut variables = requirements.clone();
        let mut inputs = String::new();
        let mut references = Vec::new();
        for (number, path) in body.argument_paths().iter().enumerate() {
            if path.blocks.iter().all(|it| it.keyword.text != "lifecycle") {
                variables += &format!("variable \"given{number}\" {{}}\n");
                inputs += &format!(
                    "given{number} = {}\n",
                    file.source().slice(path.expression.span)
                );
                references.push((path.expression.span, format!("var.given{number}")));
            }
        }
        let resource = replace_spans(file, block.span, references);
        append(
            &file.path.with_file_name(&module).join("main.tf"),
            &format!("{variables}{resource}\n"),
        );
        edits.push((
            block.span,
            formatdoc! {r#"
                module "{module}" {{
                source = "./{module}"
                {inputs}}}"#},
        ));
        wrapped.push([resource_type, name].map(str::to_owned));
    }
    edit_file(file, edits);
    wrapped
}

/// `input`: wraps each resource in a module that receives its arguments as inputs, and updates its
/// address in the state to match.
pub fn wrapping_resources_in_modules_does_not_change_the_results(case: &CaseRun) -> Violations {
    let (fixture, mut count) = (case.write_without_plans(), 0);
    let (snapshot, files) = (fixture.snapshot(), parse_files(&fixture));
    // Skip stacks that share their directory, since the other stacks' states wouldn't match.
    for stack in list_plain_stacks(&snapshot).filter(|stack| !stack.has_siblings()) {
        let Some(mut state) = read_state(stack) else {
            continue;
        };
        let stack_files = files
            .iter()
            .filter(|file| file.path.parent() == Some(&stack.directory));
        let code = String::from_iter(stack_files.clone().map(|file| file.source().text()));
        for [resource_type, name] in stack_files.flat_map(|file| wrap_resources(file, &code)) {
            count += 1;
            // Move the resource into its new module in the state too.
            for resource in children(&mut state["resources"]) {
                let address = ["module", "mode", "type", "name"]
                    .map(|key| resource[key].as_str().unwrap_or_default());
                // An empty module address means the root module.
                if address == ["", "managed", &resource_type, &name] {
                    resource["module"] = json!(format!("module.{resource_type}_{name}"));
                }
            }
        }
        fs::write(&stack.local_state().unwrap().path, state.to_string()).unwrap();
    }
    (count > 0).then(|| compare_with_original(case, &fixture))
}
