//! Tests that after random edits, an incrementally updated workspace produces the same results as a
//! freshly opened one.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_analysis::{Analyzer, Snapshot, SnapshotDiff, analyze};
use gantrycd_base::text::Source;
use gantrycd_claims::RowRef;
use gantrycd_identity::IdentityRegistry;
use gantrycd_inputs::project::Workspace;
use gantrycd_plan::Stack;
use gantrycd_support::example::Example;
use gantrycd_support::random::Random;
use gantrycd_support::tools::full_or;
use indoc::indoc;

/// The number of random edits per seed when the slow tests are enabled.
const STEPS: usize = 120;

#[test]
fn incremental_results_equal_those_of_a_new_analysis() {
    for seed in 1..=full_or(3, 1) {
        EditSession::new(seed).run();
    }
}

/// A copy of the example workspace that is edited at random and updated incrementally.
struct EditSession {
    seed: u64,
    random: Random,
    example: Example,
    /// The unsaved content of each open document.
    open: BTreeMap<PathBuf, String>,
    workspace: Workspace,
    analyzer: Analyzer,
    /// The snapshot before the latest edit.
    before: Snapshot,
}

impl EditSession {
    fn new(seed: u64) -> Self {
        let example = Example::copy();
        example.write("live/web/local.auto.tfvars", "unused = 1\n");
        example.write("live/web/realm.txt", "from-a-file");
        let reads = indoc! {r#"

            locals {
              realm_of_file = file("realm.txt")
            }
            resource "aws_sqs_queue" "of_file" {
              tags = {
                "gantrycd:resource-identity"       = "of-file"
                "gantrycd:resource-identity-realm" = local.realm_of_file
              }
            }
        "#};
        let web = example.read("live/web/artifacts.tf");
        example.write("live/web/artifacts.tf", web + reads);
        let mut workspace = open_workspace(example.root());
        let mut analyzer = Analyzer::default();
        let before = analyzer.update(&mut workspace).0;
        Self {
            seed,
            random: Random(seed),
            example,
            open: BTreeMap::new(),
            workspace,
            analyzer,
            before,
        }
    }

    /// Makes random edits, and compares the snapshot with a fresh analysis after each one.
    fn run(mut self) {
        for step in 0..full_or(STEPS, 10) {
            let edit = self.edit();
            let (snapshot, change) = self.analyzer.update(&mut self.workspace);
            let mut fresh = open_workspace(self.example.root());
            for (path, text) in &self.open {
                fresh.open_document(path, Source::new(text));
            }
            let fresh = analyze(&mut fresh);
            let context = format!("seed {}, step {step}: {edit}", self.seed);
            assert_eq!(dump(&snapshot), dump(&fresh), "{context}");
            self.compare(&snapshot, &change, &context);
            self.before = snapshot;
        }
    }

    /// Checks that `change` accounts for every difference between the previous snapshot and `now`.
    fn compare(&self, now: &Snapshot, change: &SnapshotDiff, context: &str) {
        let names = |of: &Snapshot| {
            of.stacks
                .plan_all()
                .map(|it| it.name.clone())
                .collect::<Vec<_>>()
        };
        assert_eq!(
            change.stack_list_changed,
            names(&self.before) != names(now),
            "{context}"
        );
        if change.stack_list_changed {
            return;
        }
        for (old, new) in self.before.stacks.plan_all().zip(now.stacks.plan_all()) {
            let same = old.is_same_plan(new);
            assert_eq!(
                same,
                !change.stacks.contains(&new.id),
                "{context}: {}",
                new.name
            );
        }
        let groups = |of: &Snapshot| -> BTreeSet<String> {
            of.duplicates().map(|it| format!("{it:?}")).collect()
        };
        let (old, new) = (groups(&self.before), groups(now));
        if old != new {
            assert!(!change.shared.is_empty(), "{context}");
        }
        let edges = |of: &Snapshot| of.dependencies().copied().collect::<Vec<_>>();
        assert!(
            !change.stacks.is_empty() || edges(&self.before) == edges(now),
            "{context}"
        );
    }

    /// Makes one random change to the workspace, and describes it for failure messages.
    fn edit(&mut self) -> String {
        let files = list_files(self.example.root());
        let configuration: Vec<_> = files.iter().filter(|it| is_configuration(it)).collect();
        let states: Vec<_> = files.iter().filter(|it| is_state(it)).collect();
        let path = configuration[self.random.below(configuration.len())].clone();
        let name = path
            .strip_prefix(self.example.root())
            .unwrap()
            .display()
            .to_string();
        match self.random.below(13) {
            0..=5 => {
                let text = self.open.get(&path).cloned();
                let text = text.unwrap_or_else(|| fs::read_to_string(&path).unwrap());
                let text = edit_randomly(&mut self.random, &text);
                self.workspace.open_document(&path, Source::new(&text));
                self.open.insert(path, text);
                format!("typing in {name}")
            }
            6 => {
                let Some(path) = self.open.keys().next().cloned() else {
                    return "nothing".into();
                };
                let text = self.open.remove(&path).unwrap();
                if self.random.below(2) == 0 {
                    self.write(&path, &text);
                }
                self.workspace.close_document(&path);
                format!("closing {}", path.display())
            }
            7 => {
                let text = fs::read_to_string(&path).unwrap();
                let text = edit_randomly(&mut self.random, &text);
                self.write(&path, &text);
                format!("writing {name}")
            }
            8 => {
                fs::remove_file(&path).unwrap();
                self.workspace.reload_paths(&BTreeSet::from([path]));
                format!("removing {name}")
            }
            9 => {
                let directory = path.parent().unwrap().to_path_buf();
                let to = directory.with_file_name("moved");
                if directory == *self.example.root() || to.exists() {
                    return "nothing".into();
                }
                fs::rename(&directory, &to).unwrap();
                self.workspace
                    .reload_paths(&BTreeSet::from([directory, to]));
                format!("moving the directory of {name}")
            }
            10 if !states.is_empty() => {
                let from = states[self.random.below(states.len())].clone();
                let to = states[self.random.below(states.len())].clone();
                let text = fs::read_to_string(from).unwrap();
                if self.random.below(4) == 0 {
                    // Truncate the state first. That step isn't compared, because an updated
                    // workspace keeps the last readable state, which a fresh one has never seen.
                    self.write(&to, &text[..text.len() / 2]);
                    self.before = self.analyzer.update(&mut self.workspace).0;
                }
                let text = match self.random.below(3) {
                    0 => text.replacen("emulator", "other", 1),
                    _ => text,
                };
                self.write(&to, &text);
                format!("another state in {}", to.display())
            }
            11 => {
                let settings = [
                    "variables = { realm = \"of-settings\" }\n",
                    indoc! {r#"
                        stack "live/web" {
                          variables = { realm = "a b" }
                        }
                    "#},
                    "checks {\n",
                    "",
                ];
                let settings = settings[self.random.below(settings.len())];
                self.write(&self.example.path("gantrycd.hcl"), settings);
                "another workspace file".into()
            }
            _ => {
                let realm = format!("realm-{}", self.random.below(5));
                self.write(&self.example.path("live/web/realm.txt"), &realm);
                "another file that is read by an expression".into()
            }
        }
    }

    /// Writes a file and tells the workspace, unless the file's directory has been moved away.
    fn write(&mut self, path: &Path, text: &str) {
        if path.parent().is_some_and(Path::is_dir) {
            fs::write(path, text).unwrap();
            self.workspace
                .reload_paths(&BTreeSet::from([path.to_path_buf()]));
        }
    }
}

fn open_workspace(root: &Path) -> Workspace {
    Workspace::open(root, Arc::new(IdentityRegistry::built_in()))
}

/// Lists all files under `root`, sorted.
fn list_files(root: &Path) -> Vec<PathBuf> {
    let mut all = Vec::new();
    for entry in fs::read_dir(root).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            all.extend(list_files(&path))
        } else {
            all.push(path)
        }
    }
    all.sort();
    all
}

fn is_configuration(path: &Path) -> bool {
    path.extension()
        .is_some_and(|it| ["tf", "tfvars"].iter().any(|known| it == *known))
}

fn is_state(path: &Path) -> bool {
    path.extension().is_some_and(|it| it == "tfstate")
}

/// Renders a snapshot as text, so that two can be compared.
fn dump(snapshot: &Snapshot) -> String {
    let mut out = String::new();
    for stack in snapshot.stacks.plan_all() {
        dump_stack(&mut out, snapshot, stack);
    }
    for group in snapshot.duplicates() {
        _ = writeln!(out, "{group:?}");
    }
    for edge in snapshot.dependencies() {
        _ = writeln!(out, "{edge:?}");
    }
    let mut files = Vec::from_iter(snapshot.editable_files());
    files.sort_by_key(|file| &file.path);
    for file in files {
        _ = writeln!(
            out,
            "{} {:?}",
            file.path.display(),
            snapshot.nodes_of_file(file)
        );
        for block in file.blocks() {
            _ = writeln!(out, "  {:?}", snapshot.rows_of(file, block.id));
        }
    }
    out
}

fn dump_stack(out: &mut String, snapshot: &Snapshot, stack: &Stack) {
    _ = writeln!(
        out,
        "{} {:?} {:?}",
        stack.name, stack.completeness, stack.unreadable
    );
    for (row, it) in stack.rows.unpack_all().iter_enumerated() {
        let row = RowRef {
            stack: stack.id,
            row,
        };
        let refactoring = it
            .extras
            .refactoring_block
            .as_ref()
            .map(|it| it.block().header);
        let claims = (
            &it.claim,
            &it.change,
            &it.lookup,
            &it.extras.moved_to,
            it.resource_id,
        );
        let (place, group) = (snapshot.location(row), snapshot.duplicate_of(row));
        let address = snapshot.address(row);
        _ = writeln!(
            out,
            "  {address} {claims:?} {refactoring:?} {place:?} {group:?}"
        );
        _ = writeln!(out, "    {:?}", snapshot.dependencies_on(row));
    }
    for it in &stack.resource_configs {
        let provider_block = it.provider.block.as_ref().map(|it| it.block().header);
        _ = writeln!(
            out,
            "  {:?} {:?} {:?} {:?}",
            it.resource_id, it.own_tags, it.provider.default_tags, provider_block
        );
    }
    for it in &stack.provider_configs {
        _ = writeln!(out, "  {:?} {:?}", it.block.block().header, it.default_tags);
    }
}

/// Returns `text` with one random line deleted, shortened or changed, or with a snippet inserted.
fn edit_randomly(random: &mut Random, text: &str) -> String {
    let lines: Vec<&str> = text.split_inclusive('\n').collect();
    let at = random.below(lines.len().max(1));
    let mut lines: Vec<String> = lines.into_iter().map(Into::into).collect();
    let snippets = [
        "# gantrycd:resource-identity: ignore=true\n",
        "  \"gantrycd:resource-identity-realm\" = \"typed\"\n",
        indoc! {r#"
            resource "aws_sqs_queue" "typed" {
              count = 2
              tags = { "gantrycd:resource-identity" = "typed" }
            }
        "#},
        indoc! {r#"
            module "typed" {
              source = "../../modules/queue"
            }
        "#},
        indoc! {r#"
            data "aws_security_group" "typed" {
              count = 2
              arn   = "arn:aws:ec2:eu-west-1:111122223333:security-group/sg-0a8848b3d129e9b4f"
            }
        "#},
        indoc! {r#"
            data "aws_security_group" "web" {
              arn = "arn:aws:ec2:eu-west-1:111122223333:security-group/sg-0a8848b3d129e9b40"
            }
        "#},
        indoc! {r#"
            terraform {
              backend "local" {
                path = "../other.tfstate"
              }
            }
        "#},
        "{\n",
        "\"",
        "\n",
    ];
    let snippet = snippets[random.below(snippets.len())];
    match random.below(4) {
        0 if at < lines.len() => _ = lines.remove(at),
        1 if at < lines.len() => _ = lines[at].pop(),
        2 if at < lines.len() => lines[at] = lines[at].replace("emulator", "live"),
        _ => lines.insert(at.min(lines.len()), snippet.into()),
    }
    lines.concat()
}
