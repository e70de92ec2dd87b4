//! Tests for `--since`, which compares the working tree with a base revision. This file provides
//! the [`Repository`] fixture that the submodules share, and ends with a test of `affected
//! --since`.
//!
//! A typical test commits a few stacks with [`Repository::new`], edits them, and checks the edit
//! against `HEAD`. Stacks have no state until the test calls [`Repository::import_state`].

mod accepted;
mod assumed_scopes;
mod assumed_states;
mod bases;
mod behind;
mod brevity;
mod competing_owners;
mod defaults;
mod deployed;
mod destroyed_lists;
mod doubts;
mod duplicates;
mod early_apply;
mod edited_reads;
mod edited_users;
mod editor;
mod everyday_mistakes;
mod external_readers;
mod filters;
mod followed_advice;
mod foreign_edits;
mod generated_ids;
mod git;
mod google_and_azure;
mod limits;
mod links;
mod losses;
mod moved_stacks;
mod moves;
mod named_losses;
mod new_findings;
mod one_list;
mod renamed_moves;
mod replacements;
mod reports;
mod retirements;
mod root_stack;
mod safe_steps;
mod settings_block;
mod sole_owner;
mod some_states;
mod state_advice;
mod stores;
mod toggles;
mod touched;
mod two_clones;
mod unchecked_edits;
mod unknown_parts;
mod unknown_syntax;
mod unrelated_edits;
mod used_files;
mod weak_evidence;
mod work;
mod workspaces;

use std::cmp::Reverse;
use std::fs;
use std::ops::Deref;

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::TestEditor;
use gantrycd_support::tools::{self, is_sampled};
use indoc::{formatdoc, indoc};
use serde_json::Value;

use super::{Run, json, run, take_warning};

const TOPIC: &str = indoc! {r#"
    resource "aws_sns_topic" "sales" {
      name = "sales"
    }
"#};
/// A data source that reads [`TOPIC`].
const TOPIC_LOOKUP: &str = indoc! {r#"
    data "aws_sns_topic" "sales" {
      name = "sales"
    }
"#};
const BUCKET: &str = indoc! {r#"
    resource "aws_s3_bucket" "logs" {
      bucket = "shop-logs"
    }
"#};
const TOPIC_ARN: &str = "arn:aws:sns:eu-west-1:111122223333:sales";
/// An empty list of findings or diagnostics.
const NOTHING: [&str; 0] = [];

/// Editor ranges, as `[line, character, end_line, end_character]`.
const FILE_START: [u32; 4] = [0; 4];
const WHOLE_FILE: [u32; 4] = [0, 0, 99, 0];

/// A temporary Git repository.
struct Repository(Example);

impl Deref for Repository {
    type Target = Example;

    fn deref(&self) -> &Example {
        &self.0
    }
}

impl Repository {
    /// Creates a repository whose only commit contains these stacks, each given as its directory
    /// and the contents of its `main.tf`.
    fn new(stacks: &[(&str, &str)]) -> Self {
        let repository = Self(Example::empty());
        repository.git("init --initial-branch=main");
        repository.write(".gitignore", "*.tfstate\n.gantrycd\n");
        for (name, content) in stacks {
            repository.add_stack(name, content);
        }
        repository.commit();
        repository
    }

    fn git(&self, arguments: &str) -> String {
        gantrycd_support::git::run(self.root(), arguments)
    }

    fn commit(&self) {
        gantrycd_support::git::commit_all(self.root());
    }

    /// Writes `content` to the stack's `main.tf`. Its `setup.tf` declares an S3 backend whose key
    /// is the stack's name, and an AWS provider with a known account and region.
    fn add_stack(&self, name: &str, content: &str) {
        let setup = formatdoc! {r#"
            terraform {{
              backend "s3" {{
                bucket = "states"
                key    = "{name}"
                region = "eu-west-1"
              }}
            }}
            provider "aws" {{
              region              = "eu-west-1"
              allowed_account_ids = ["111122223333"]
            }}
        "#};
        self.write(&format!("{name}/setup.tf"), setup);
        self.write(&format!("{name}/main.tf"), content);
    }

    /// Replaces every occurrence of `old` in a file, which must contain at least one.
    fn edit(&self, file: &str, old: &str, new: &str) {
        let text = self.read(file);
        assert!(text.contains(old), "{file} lacks {old}");
        self.write(file, text.replace(old, new));
    }

    fn rename(&self, old: &str, new: &str) {
        fs::create_dir_all(self.path(new).parent().unwrap()).unwrap();
        fs::rename(self.path(old), self.path(new)).unwrap();
    }

    fn delete_directory(&self, name: &str) {
        fs::remove_dir_all(self.path(name)).unwrap();
    }

    /// Caches a state for `stack`, as if it had been applied. Each entry is a resource address with
    /// its attributes, or `output.NAME` with its value. The only module that an address may be in
    /// is `module.m`.
    fn import_state(&self, stack: &str, entries: &[(&str, Value)]) {
        let (outputs, resources): (Vec<_>, Vec<_>) =
            entries.iter().partition(|it| it.0.starts_with("output."));
        let outputs = outputs
            .iter()
            .map(|(address, value)| (&address["output.".len()..], json!({ "value": value })));
        let outputs = Value::from_iter(outputs);
        let resources = resources.iter().map(|(address, attributes)| {
            let (block, key) = address
                .trim_end_matches(']')
                .split_once('[')
                .unwrap_or((address, ""));
            // A managed resource is `TYPE.NAME`, and a data source is `data.TYPE.NAME`.
            let parts = Vec::from_iter(block.rsplit('.'));
            let (name, resource_type, is_data_source) = (parts[0], parts[1], parts.len() == 3);
            let provider = match resource_type.split('_').next() {
                Some("postgresql") => "cyrilgdn/postgresql",
                Some("google") => "hashicorp/google",
                Some("azurerm") => "hashicorp/azurerm",
                _ => "hashicorp/aws",
            };
            let mut instance = json!({ "attributes": attributes });
            if !key.is_empty() {
                instance["index_key"] = key.parse().unwrap();
            }
            json!({
                "mode": if is_data_source { "data" } else { "managed" },
                "type": resource_type, "name": name, "instances": [instance],
                "module": address.strip_prefix("module.m.").map(|_| "module.m"),
                "provider": format!(r#"provider["registry.terraform.io/{provider}"]"#),
            })
        });
        let resources = Vec::from_iter(resources);
        let state = json!({
            "version": 4, "serial": 1, "lineage": stack, "outputs": outputs, "resources": resources,
        });
        // Write the file outside the workspace, where a language server can't pick it up.
        let outside = Example::empty();
        outside.write("imported.tfstate", state.to_string());
        let file = outside.path("imported.tfstate");
        let imported = self.run(&format!("import-state {stack} {}", file.display()));
        assert_eq!(imported.code, Some(0), "{imported:?}");
    }

    /// Runs gantrycd-ls with space-separated arguments. In about one test in 15, a `check
    /// --since=…` that doesn't end in a fatal error (exit code 2) also asserts that the editor
    /// shows the same problems.
    fn run(&self, arguments: &str) -> Run {
        let arguments = Vec::from_iter(arguments.split(' '));
        let result = run(self.root(), &arguments);
        let revision = arguments.iter().find_map(|it| it.strip_prefix("--since="));
        // The test harness names each thread after its test.
        if let Some(revision) = revision
            && arguments[0] == "check"
            && result.code != Some(2)
            && is_sampled(std::thread::current().name().unwrap_or_default(), 15)
        {
            editor::assert_same_problems(self, revision);
        }
        result
    }

    /// Runs `check` with these options, and lists its findings as `SEVERITY CODE STACK`.
    fn findings(&self, options: &str) -> Vec<String> {
        let report = json(&self.run(format!("check --format=json {options}").trim_end()));
        let findings = report["findings"].as_array().unwrap().iter();
        let describe = |finding: &Value| {
            let fields = ["severity", "code", "stack"].map(|name| finding[name].as_str());
            Vec::from_iter(fields.into_iter().flatten()).join(" ")
        };
        findings.map(describe).collect()
    }

    /// Returns the text report of `check --since=HEAD`, and the text of all the editor's
    /// diagnostics.
    fn report_and_diagnostics(&self) -> [String; 2] {
        [
            self.run("check --since=HEAD").out,
            TestEditor::start(self.root()).all_problems().concat(),
        ]
    }

    /// Returns the titles of all code actions in a file, as a JSON array.
    fn action_titles(&self, file: &str) -> String {
        let actions = TestEditor::start(self.root()).code_actions(file, WHOLE_FILE, None);
        Value::from_iter(actions.iter().map(|it| it["title"].clone())).to_string()
    }

    /// Appends the `allow` comments that the text report suggests to the file that it names.
    #[track_caller]
    fn accept_from_report(&self) {
        let report = self.run("check --since=HEAD").out;
        let mut file = None;
        for line in report.lines().map(str::trim) {
            if line.contains("if this is intended") {
                file = line.rsplit('`').nth(1);
            } else if line.starts_with("# gantrycd-ls: allow") {
                let file = file.expect("the report names a file");
                self.write(file, format!("{}{line}\n", self.read(file)));
            }
        }
        assert!(file.is_some(), "{report}");
    }

    /// Takes the quick fix in `file` that writes an `allow` comment there, and saves the result.
    #[track_caller]
    fn accept_in_editor(&self, file: &str) {
        let mut editor = TestEditor::start(self.root());
        editor.open(file);
        let actions = editor.code_actions(file, WHOLE_FILE, None);
        let accepts = |it: &&Value| it["edit"].to_string().contains("gantrycd-ls: allow");
        let fix = actions.iter().find(accepts);
        let fix = fix.unwrap_or_else(|| panic!("no fix writes a comment: {actions:?}"));
        let edits = fix["edit"]["changes"][editor.uri(file)].as_array().unwrap();
        let range = [
            "/start/line",
            "/start/character",
            "/end/line",
            "/end/character",
        ];
        let mut edits = Vec::from_iter(edits.iter().map(|edit| {
            let number = |path| edit["range"].pointer(path).unwrap().as_u64().unwrap() as u32;
            (range.map(number), edit["newText"].as_str().unwrap())
        }));
        // Apply the edits from last to first, so that their ranges stay valid.
        edits.sort_by_key(|(range, _)| Reverse(*range));
        editor.edit(file, &edits);
        editor.save(file);
    }

    /// Replaces a stack's account ID with an AWS profile, which makes its account unknown.
    fn use_profile(&self, stack: &str, profile: &str) {
        self.edit(
            &format!("{stack}/setup.tf"),
            r#"allowed_account_ids = ["111122223333"]"#,
            &format!(r#"profile = "{profile}""#),
        );
    }

    /// Lists the findings that the uncommitted edits introduce. It leaves out `data-loss`, which
    /// most deletions would trigger and which has its own tests.
    fn new_findings(&self) -> Vec<String> {
        self.findings("--since=HEAD --exclude=data-loss")
    }
}

/// Returns the code of a stack that reads the output `id` from the state with this backend key.
fn remote_state(key: &str) -> String {
    formatdoc! {r#"
        data "terraform_remote_state" "other" {{
          backend = "s3"
          config  = {{ bucket = "states", key = "{key}", region = "eu-west-1" }}
        }}
        output "id" {{
          value = data.terraform_remote_state.other.outputs.id
        }}
    "#}
}

/// Asserts that `text` contains `wanted` and doesn't contain `unwanted`.
#[track_caller]
fn assert_contains_but_not(text: &str, wanted: &str, unwanted: &str) {
    assert!(text.contains(wanted) && !text.contains(unwanted), "{text}");
}

#[test]
fn affected_since_lists_changed_moved_new_and_deleted_stacks() {
    let stacks = [("a", TOPIC), ("b", BUCKET), ("c", TOPIC_LOOKUP), ("d", "")];
    let repository = Repository::new(&stacks);
    assert_eq!(repository.run("affected --since=HEAD").out, "");
    repository.edit("a/main.tf", r#"= "sales""#, r#"= "orders""#);
    repository.delete_directory("b");
    repository.rename("c", "moved/c");
    repository.add_stack("new", "");

    let listed = repository.run("affected --since=HEAD");
    assert_eq!(listed.out, "a\nb\nmoved/c\nnew\n");
    assert!(listed.err.contains("stack `b` was deleted"), "{listed:?}");
    // A path argument adds its stack, `d`, to those that changed. JSON lists deleted stacks apart.
    let report = json(&repository.run("affected --since=HEAD --format=json d/main.tf"));
    let names = report["stacks"].as_array().unwrap().iter();
    let names = Vec::from_iter(names.map(|stack| &stack["name"]));
    assert_eq!(names, ["a", "d", "moved/c", "new"]);
    assert_eq!(report["deleted_stacks"], json!(["b"]));
}
