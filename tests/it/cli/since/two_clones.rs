//! Simulates two people who edit, apply and merge in random order, each with their own clone and
//! language server. The three stacks only contain buckets and data sources that read them.
//!
//! The only test is at the end of this file. After every step, it asserts two things per person.
//! Their long-running language server shows the same diagnostics as a freshly started one, and none
//! of its quick fixes would undo a colleague's work in the *tip*, the latest commit of
//! `origin/main`.

use std::collections::BTreeSet;

use gantrycd_support::random::Random;
use gantrycd_support::test_editor::{FileEvents, TestEditor};
use indoc::formatdoc;
use regex::Regex;

use super::*;

const STACKS: [&str; 3] = ["a", "b", "c"];

/// A block that manages or reads a bucket.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Block {
    /// Either `resource` or `data`.
    keyword: String,
    /// The name of both the block and its bucket.
    name: String,
}

impl Block {
    fn new(keyword: &str, name: &str) -> Self {
        Self {
            keyword: keyword.to_owned(),
            name: name.to_owned(),
        }
    }
}

/// The blocks in each of the [`STACKS`].
type Configuration = [Vec<Block>; 3];

/// Reads back the blocks that [`render`] wrote.
fn parse(text: &str) -> Vec<Block> {
    let headers = text.lines().filter_map(|line| {
        line.strip_suffix("\" {")?
            .split_once(" \"aws_s3_bucket\" \"")
    });
    Vec::from_iter(headers.map(|(keyword, name)| Block::new(keyword, name)))
}

fn render(blocks: &[Block]) -> String {
    let texts = blocks.iter().map(|Block { keyword, name }| {
        formatdoc! {r#"
            {keyword} "aws_s3_bucket" "{name}" {{
              bucket = "{name}"
            }}
        "#}
    });
    Vec::from_iter(texts).join("\n")
}

/// Returns the path of the `main.tf` of the stack at this index in [`STACKS`].
fn file(stack: usize) -> String {
    format!("{}/main.tf", STACKS[stack])
}

struct Person {
    clone: Repository,
    editor: TestEditor,
    /// The blocks in each stack's editor buffer, which may be unsaved.
    documents: Configuration,
}

impl Person {
    /// Clones `origin`, and starts a language server on a new branch.
    fn new(origin: &Repository) -> Self {
        let clone = git::clone(origin, "--quiet");
        clone.git("checkout -b change");
        let mut person = Self {
            editor: TestEditor::builder(clone.root())
                .file_events(FileEvents::Manual)
                .start(),
            clone,
            documents: Default::default(),
        };
        person.documents = person.read_commit("HEAD");
        person
    }

    fn read_commit(&self, commit: &str) -> Configuration {
        [0, 1, 2].map(|stack| parse(&self.clone.git(&format!("show {commit}:{}", file(stack)))))
    }

    /// Returns each stack's blocks at the merge base and at `origin/main`.
    fn read_base_and_tip(&self) -> [Configuration; 2] {
        let base = self.clone.git("merge-base HEAD origin/main");
        [base.trim(), "origin/main"].map(|it| self.read_commit(it))
    }

    /// Adds, deletes or moves a block in the editor, without saving.
    fn edit(&mut self, random: &mut Random) {
        let source = &mut self.documents[random.below(3)];
        let new = Block::new(
            random.pick(&["resource", "data"]),
            &format!("shop-{}", random.below(6)),
        );
        // The block to insert into a random stack, if any.
        let added = match random.below(4) {
            // Half of the edits remove a block, and two in three of those paste it back somewhere.
            0 | 1 if !source.is_empty() => {
                let removed = source.remove(random.below(source.len()));
                let is_move = random.below(3) > 0;
                is_move.then_some(removed)
            }
            _ => Some(new),
        };
        let target = &mut self.documents[random.below(3)];
        if let Some(block) = added.filter(|it| !target.contains(it)) {
            target.insert(random.below(target.len() + 1), block);
        }
        open_all(&mut self.editor, &self.documents);
    }

    /// Saves every editor buffer, and commits.
    fn commit(&mut self) {
        open_all(&mut self.editor, &self.documents);
        for stack in 0..STACKS.len() {
            self.editor.save(&file(stack));
        }
        self.clone.commit();
    }

    /// Merges `origin/main`, resolving conflicts by keeping the work of both sides.
    fn merge(&mut self) {
        self.commit();
        self.clone.git("fetch");
        let [base, tip] = self.read_base_and_tip();
        // Git only records the merge. The loop below merges the blocks themselves.
        self.clone
            .git("merge --no-ff --no-commit --strategy=ours origin/main");
        for ((own, base), tip) in self.documents.iter_mut().zip(base).zip(tip) {
            // Drop the blocks that the tip deleted, and append those that it added.
            own.retain(|it| tip.contains(it) || !base.contains(it));
            let added = Vec::from_iter(
                tip.into_iter()
                    .filter(|it| !base.contains(it) && !own.contains(it)),
            );
            own.extend(added);
        }
        self.commit();
    }

    /// Caches a state with these blocks, and notifies the server.
    fn cache_state(&mut self, stack: usize, blocks: &[Block]) {
        // Only a data source's address starts with its keyword.
        let addresses = Vec::from_iter(blocks.iter().map(|Block { keyword, name }| {
            format!("{keyword}.aws_s3_bucket.{name}").replace("resource.", "")
        }));
        let resources = addresses
            .iter()
            .zip(blocks)
            .map(|(address, Block { name, .. })| {
                (
                    &**address,
                    json!({ "arn": format!("arn:aws:s3:::{name}"), "bucket": name, "id": name }),
                )
            });
        self.clone
            .import_state(STACKS[stack], &Vec::from_iter(resources));
        self.editor
            .report_files(&[&format!(".gantrycd/state/{}.json", STACKS[stack])]);
    }

    /// Asserts that a freshly started server shows the same diagnostics, and returns them.
    fn assert_equals_new_server(&mut self) -> Vec<String> {
        let mut fresh = TestEditor::start(self.clone.root());
        open_all(&mut fresh, &self.documents);
        let expected = fresh.all_problems();
        // Advance the clock, so that the running server notices if a branch has moved.
        self.editor.advance(editor::BRANCH_POLL);
        assert_eq!(self.editor.all_problems(), expected);
        expected
    }

    /// Finds the buckets that a colleague has changed, merged and deployed, and that this person
    /// hasn't touched. Asserts that no quick fix writes an `import`, `moved` or `removed` block for
    /// one of them, and returns how many there are.
    fn assert_no_fix_undoes_the_tip(&mut self, deployed: &Configuration) -> usize {
        let [base, tip] = self.read_base_and_tip();
        let changed_only_in_tip =
            &list_differences(&base, &tip) - &list_differences(&base, &self.documents);
        // Leave out the changes that haven't been deployed yet.
        let protected = &changed_only_in_tip - &list_differences(&tip, deployed);
        let fix_target = Regex::new(r"(?:from|to) += aws_s3_bucket\.(shop-\d)").unwrap();
        for stack in STACKS.into_iter().filter(|_| !protected.is_empty()) {
            for file in ["main.tf", "setup.tf"] {
                let fixes = self.editor.code_actions(
                    &format!("{stack}/{file}"),
                    WHOLE_FILE,
                    Some(&["quickfix"]),
                );
                let text = json!(fixes).to_string();
                for found in fix_target.captures_iter(&text) {
                    let bucket = &found[1];
                    // A fix may still resolve a duplicate that exists in the tip.
                    let owners = tip
                        .iter()
                        .flatten()
                        .filter(|it| it.keyword == "resource" && it.name == bucket);
                    assert!(!protected.contains(bucket) || owners.count() > 1, "{text}");
                }
            }
        }
        protected.len()
    }
}

/// Sets each stack's editor buffer to its blocks in `documents`.
fn open_all(editor: &mut TestEditor, documents: &Configuration) {
    for (stack, blocks) in documents.iter().enumerate() {
        editor.open_with(&file(stack), &render(blocks));
    }
}

/// Returns the names of the buckets whose blocks differ between two versions.
fn list_differences(old: &Configuration, new: &Configuration) -> BTreeSet<String> {
    let pairs = old.iter().zip(new);
    let blocks = pairs.flat_map(|(old, new)| &BTreeSet::from_iter(old) ^ &BTreeSet::from_iter(new));
    blocks.map(|block| block.name.clone()).collect()
}

#[test]
fn random_edits_and_merges_never_cause_stale_diagnostics_or_fixes_that_undo_merged_work() {
    let (mut behind_findings, mut protected_buckets) = (0, 0);
    // `full_or` picks its first argument if the slow tests are enabled.
    for seed in 0..tools::full_or(2, 1) {
        let random = &mut Random(seed);
        // The blocks that each stack last applied. At first, each stack manages one bucket.
        let mut deployed = [0, 1, 2].map(|it| vec![Block::new("resource", &format!("shop-{it}"))]);
        let texts = deployed.each_ref().map(|it| render(it));
        let origin = Repository::new(&[0, 1, 2].map(|it| (STACKS[it], &*texts[it])));
        // Allow pushes to the branch that `origin` has checked out.
        origin.git("config receive.denyCurrentBranch ignore");
        let mut people = [(); 2].map(|()| Person::new(&origin));
        for step in 0..tools::full_or(30, 8) {
            let who = random.below(2);
            // Every step makes a random edit, followed by one of these actions:
            // - `type` leaves the edit unsaved.
            // - `commit` commits it.
            // - `apply` commits it, and deploys one stack from the unmerged branch.
            // - `merge` commits it, and merges `origin/main` into the branch.
            // - `push` merges, and pushes the result to `main`.
            // - `release` pushes, and deploys every stack. It's listed twice to make it likelier.
            let action = random.pick(&[
                "type", "commit", "apply", "merge", "push", "release", "release",
            ]);
            println!("seed {seed}, step {step}: {who} {action}");
            let person = &mut people[who];
            person.edit(random);
            match action {
                "type" => {}
                "commit" | "apply" => person.commit(),
                _ => person.merge(),
            }
            if matches!(action, "push" | "release") {
                person.clone.git("push origin HEAD:main");
            }
            let applied = match action {
                "apply" => vec![random.below(3)],
                "release" => vec![0, 1, 2],
                _ => Vec::new(),
            };
            for stack in applied {
                deployed[stack].clone_from(&people[who].documents[stack]);
                people
                    .iter_mut()
                    .for_each(|it| it.cache_state(stack, &deployed[stack]));
            }
            for person in &mut people {
                if random.below(3) > 0 {
                    person.clone.git("fetch");
                }
                behind_findings += person
                    .assert_equals_new_server()
                    .concat()
                    .matches("branch-behind")
                    .count();
                protected_buckets += person.assert_no_fix_undoes_the_tip(&deployed);
            }
        }
    }
    // Make sure that the random steps reached the situations under test: a branch that is behind
    // the tip, and a colleague's work that a fix could have undone.
    assert!(
        behind_findings > 0 && protected_buckets > 0,
        "{behind_findings} {protected_buckets}"
    );
}
