//! Tests that after random edits, an incrementally updated workspace produces the same results as a
//! freshly opened one, and that each update reports what it changed.
//!
//! The edits are made to a copy of `tests/example`, which has several stacks with local state, such
//! as `live/web`, and shared modules.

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

/// The number of random edits with `GANTRYCD_SLOW_TESTS=1`. A quick run makes 10, with one seed.
const EDITS_PER_SEED: usize = 120;

#[test]
fn incremental_update_matches_a_fresh_analysis_after_random_edits() {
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
    open_documents: BTreeMap<PathBuf, String>,
    workspace: Workspace,
    analyzer: Analyzer,
    /// The snapshot before the latest edit.
    previous: Snapshot,
}

impl EditSession {
    fn new(seed: u64) -> Self {
        let example = Example::copy();
        // Add two more kinds of input to edit: a variable file, and a file that `file()` reads.
        example.write("live/web/local.auto.tfvars", "unused = 1\n");
        example.write("live/web/realm.txt", "from-a-file");
        let queue = indoc! {r#"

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
        example.write("live/web/artifacts.tf", web + queue);
        let mut workspace = open_workspace(example.root());
        let mut analyzer = Analyzer::default();
        let previous = analyzer.update(&mut workspace).0;
        Self {
            seed,
            random: Random(seed),
            example,
            open_documents: BTreeMap::new(),
            workspace,
            analyzer,
            previous,
        }
    }

    /// Makes random edits, and compares the snapshot with a fresh analysis after each one.
    fn run(mut self) {
        for step in 0..full_or(EDITS_PER_SEED, 10) {
            let edit = self.make_random_edit();
            let (snapshot, diff) = self.analyzer.update(&mut self.workspace);
            let mut fresh = open_workspace(self.example.root());
            for (path, text) in &self.open_documents {
                fresh.open_document(path, Source::new(text));
            }
            let fresh = analyze(&mut fresh);
            let context = format!("seed {}, step {step}: {edit}", self.seed);
            assert_eq!(dump(&snapshot), dump(&fresh), "{context}");
            self.assert_diff_is_complete(&snapshot, &diff, &context);
            self.previous = snapshot;
        }
    }

    /// Checks that `diff` accounts for every difference between the previous snapshot and
    /// `current`.
    fn assert_diff_is_complete(&self, current: &Snapshot, diff: &SnapshotDiff, context: &str) {
        let names = |snapshot: &Snapshot| {
            snapshot
                .stacks
                .plan_all()
                .map(|it| it.name.clone())
                .collect::<Vec<_>>()
        };
        assert_eq!(
            diff.stack_list_changed,
            names(&self.previous) != names(current),
            "{context}"
        );
        if diff.stack_list_changed {
            return;
        }
        // The diff lists exactly the stacks that were planned again.
        for (old, new) in self
            .previous
            .stacks
            .plan_all()
            .zip(current.stacks.plan_all())
        {
            let same = old.is_same_plan(new);
            assert_eq!(
                same,
                !diff.stacks.contains(&new.id),
                "{context}: {}",
                new.name
            );
        }
        // If the duplicates have changed, the diff must list an object that stacks share.
        let duplicates = |snapshot: &Snapshot| -> BTreeSet<String> {
            snapshot.duplicates().map(|it| format!("{it:?}")).collect()
        };
        let (old, new) = (duplicates(&self.previous), duplicates(current));
        if old != new {
            assert!(!diff.shared.is_empty(), "{context}");
        }
        // Dependencies between stacks can only change if some stack was planned again.
        let edges = |snapshot: &Snapshot| snapshot.dependencies().copied().collect::<Vec<_>>();
        assert!(
            !diff.stacks.is_empty() || edges(&self.previous) == edges(current),
            "{context}"
        );
    }

    /// Makes one random change to the workspace, and describes it for failure messages.
    fn make_random_edit(&mut self) -> String {
        let files = list_files(self.example.root());
        let configuration: Vec<_> = files.iter().filter(|it| is_configuration(it)).collect();
        let states: Vec<_> = files.iter().filter(|it| is_state(it)).collect();
        let path = configuration[self.random.below(configuration.len())].clone();
        let name = path
            .strip_prefix(self.example.root())
            .unwrap()
            .display()
            .to_string();
        // Typing is the most common edit, with 6 chances in 13.
        match self.random.below(13) {
            0..=5 => {
                let text = self.open_documents.get(&path).cloned();
                let text = text.unwrap_or_else(|| fs::read_to_string(&path).unwrap());
                let text = mutate_text(&mut self.random, &text);
                self.workspace.open_document(&path, Source::new(&text));
                self.open_documents.insert(path, text);
                format!("typing in {name}")
            }
            6 => {
                let Some(path) = self.open_documents.keys().next().cloned() else {
                    return "nothing".into();
                };
                let text = self.open_documents.remove(&path).unwrap();
                let saves_first = self.random.below(2) == 0;
                if saves_first {
                    self.write(&path, &text);
                }
                self.workspace.close_document(&path);
                format!("closing {}", path.display())
            }
            7 => {
                let text = fs::read_to_string(&path).unwrap();
                let text = mutate_text(&mut self.random, &text);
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
            // Overwrite one state file with another, so that two stacks manage the same objects.
            10 if !states.is_empty() => {
                let from = states[self.random.below(states.len())].clone();
                let to = states[self.random.below(states.len())].clone();
                let text = fs::read_to_string(from).unwrap();
                if self.random.below(4) == 0 {
                    // Truncate the state first. That step isn't compared, because an updated
                    // workspace keeps the last readable state, which a fresh one has never seen.
                    self.write(&to, &text[..text.len() / 2]);
                    self.previous = self.analyzer.update(&mut self.workspace).0;
                }
                // Sometimes change one value, so that the copy differs from the original.
                let text = match self.random.below(3) {
                    0 => text.replacen("localstack", "other", 1),
                    _ => text,
                };
                self.write(&to, &text);
                format!("replacing the state {}", to.display())
            }
            11 => {
                // A workspace variable, a stack variable, a syntax error, and no settings.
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
                "rewriting gantrycd.hcl".into()
            }
            _ => {
                let realm = format!("realm-{}", self.random.below(5));
                self.write(&self.example.path("live/web/realm.txt"), &realm);
                "rewriting realm.txt".into()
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

/// Renders a snapshot's stacks, duplicates, dependencies and files as text, so that two snapshots
/// can be compared.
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

/// Renders a stack's resource instances (*rows*), resource blocks and provider blocks. The values
/// needn't be readable, since the text is only compared.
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
        let details = (
            &it.claim,
            &it.change,
            &it.lookup,
            &it.extras.moved_to,
            it.resource_id,
        );
        let (location, group) = (snapshot.location(row), snapshot.duplicate_of(row));
        let address = snapshot.address(row);
        _ = writeln!(
            out,
            "  {address} {details:?} {refactoring:?} {location:?} {group:?}"
        );
        _ = writeln!(
            out,
            "    {:?}",
            gantrycd_claims::dependencies_on(&snapshot.claims, row)
        );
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
fn mutate_text(random: &mut Random, text: &str) -> String {
    let lines: Vec<&str> = text.split_inclusive('\n').collect();
    let at = random.below(lines.len().max(1));
    let mut lines: Vec<String> = lines.into_iter().map(Into::into).collect();
    // These affect identities, modules, dependencies and backends. The last three upset the syntax
    // or shift the lines.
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
        // The example has realms such as `localstack-alice`, so this can change an identity.
        2 if at < lines.len() => lines[at] = lines[at].replace("localstack", "live"),
        _ => lines.insert(at.min(lines.len()), snippet.into()),
    }
    lines.concat()
}
