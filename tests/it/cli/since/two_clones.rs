//! Simulates two people who edit, apply and merge in random order, each with their own clone and
//! language server. A running server must agree with a freshly started one, and its fixes must not
//! undo work in the *tip*, the latest commit of `origin/main`.

use std::collections::BTreeSet;

use gantrycd_support::random::Random;
use gantrycd_support::test_editor::{FileEvents, TestEditor};
use indoc::formatdoc;
use regex::Regex;

use super::*;

const STACKS: [&str; 3] = ["a", "b", "c"];

/// A block's keyword (`resource` or `data`) and the name of its bucket.
type Block = (String, String);

/// Reads back the blocks that [`render`] wrote.
fn parse(text: &str) -> Vec<Block> {
    let headers = text.lines().filter_map(|line| {
        line.strip_suffix("\" {")?
            .split_once(" \"aws_s3_bucket\" \"")
    });
    Vec::from_iter(headers.map(|(keyword, name)| (keyword.to_owned(), name.to_owned())))
}

fn render(blocks: &[Block]) -> String {
    let texts = blocks.iter().map(|(keyword, name)| {
        formatdoc! {r#"
            {keyword} "aws_s3_bucket" "{name}" {{
              bucket = "{name}"
            }}
        "#}
    });
    Vec::from_iter(texts).join("\n")
}

fn file(stack: usize) -> String {
    format!("{}/main.tf", STACKS[stack])
}

struct Person {
    clone: Repository,
    editor: TestEditor,
    /// The blocks in each stack's editor buffer, which may be unsaved.
    documents: [Vec<Block>; 3],
}

impl Person {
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

    fn read_commit(&self, commit: &str) -> [Vec<Block>; 3] {
        [0, 1, 2].map(|stack| parse(&self.clone.git(&format!("show {commit}:{}", file(stack)))))
    }

    /// Returns each stack's blocks at the merge base and at `origin/main`.
    fn read_base_and_tip(&self) -> [[Vec<Block>; 3]; 2] {
        let base = self.clone.git("merge-base HEAD origin/main");
        [base.trim(), "origin/main"].map(|it| self.read_commit(it))
    }

    /// Adds, deletes or moves a block.
    fn edit(&mut self, random: &mut Random) {
        let source = &mut self.documents[random.below(3)];
        let new = (
            random.pick(&["resource", "data"]).to_owned(),
            format!("shop-{}", random.below(6)),
        );
        let added = match random.below(4) {
            0 | 1 if !source.is_empty() => {
                Some(source.remove(random.below(source.len()))).filter(|_| random.below(3) > 0)
            }
            _ => Some(new),
        };
        let target = &mut self.documents[random.below(3)];
        if let Some(block) = added.filter(|it| !target.contains(it)) {
            target.insert(random.below(target.len() + 1), block);
        }
        open_all(&mut self.editor, &self.documents);
    }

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
        self.clone
            .git("merge --no-ff --no-commit --strategy=ours origin/main");
        for ((own, base), tip) in self.documents.iter_mut().zip(base).zip(tip) {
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
    fn store_state(&mut self, stack: usize, blocks: &[Block]) {
        let addresses = Vec::from_iter(blocks.iter().map(|(keyword, name)| {
            format!("{keyword}.aws_s3_bucket.{name}").replace("resource.", "")
        }));
        let rows = addresses.iter().zip(blocks).map(|(address, (_, name))| {
            (
                &**address,
                json!({ "arn": format!("arn:aws:s3:::{name}"), "bucket": name, "id": name }),
            )
        });
        self.clone
            .import_state(STACKS[stack], &Vec::from_iter(rows));
        self.editor
            .report_files(&[&format!(".gantrycd/state/{}.json", STACKS[stack])]);
    }

    /// Asserts that a freshly started server shows the same diagnostics, and returns them.
    fn assert_equals_new_server(&mut self) -> Vec<String> {
        let mut fresh = TestEditor::start(self.clone.root());
        open_all(&mut fresh, &self.documents);
        let expected = fresh.all_problems();
        self.editor.advance(editor::BRANCH_POLL);
        assert_eq!(self.editor.all_problems(), expected);
        expected
    }

    /// Asserts that no quick fix imports or forgets a bucket that was only changed in the tip and
    /// is deployed that way. Returns the number of such buckets.
    fn assert_no_fix_undoes_the_tip(&mut self, deployed: &[Vec<Block>; 3]) -> usize {
        let [base, tip] = self.read_base_and_tip();
        let changed = &list_differences(&base, &tip) - &list_differences(&base, &self.documents);
        let settled = &changed - &list_differences(&tip, deployed);
        let refactoring = Regex::new(r"(?:from|to) += aws_s3_bucket\.(shop-\d)").unwrap();
        for stack in STACKS.into_iter().filter(|_| !settled.is_empty()) {
            for name in ["main", "setup"] {
                let fixes = self.editor.code_actions(
                    &format!("{stack}/{name}.tf"),
                    WHOLE_FILE,
                    Some(&["quickfix"]),
                );
                let text = json!(fixes).to_string();
                for name in refactoring.captures_iter(&text) {
                    // A fix may still resolve a duplicate that exists in the tip.
                    let owners = tip
                        .iter()
                        .flatten()
                        .filter(|it| it.0 == "resource" && it.1 == name[1]);
                    assert!(!settled.contains(&name[1]) || owners.count() > 1, "{text}");
                }
            }
        }
        settled.len()
    }
}

fn open_all(editor: &mut TestEditor, documents: &[Vec<Block>; 3]) {
    for (stack, blocks) in documents.iter().enumerate() {
        editor.open_with(&file(stack), &render(blocks));
    }
}

/// Returns the names of the buckets whose blocks differ between two versions.
fn list_differences(old: &[Vec<Block>; 3], new: &[Vec<Block>; 3]) -> BTreeSet<String> {
    let pairs = old.iter().zip(new);
    let blocks = pairs.flat_map(|(old, new)| &BTreeSet::from_iter(old) ^ &BTreeSet::from_iter(new));
    blocks.map(|(_, name)| name.clone()).collect()
}

#[test]
fn running_server_matches_a_fresh_one_and_its_fixes_never_undo_merged_work() {
    let (mut behind_findings, mut guarded_buckets) = (0, 0);
    for seed in 0..tools::full_or(2, 1) {
        let random = &mut Random(seed);
        let mut deployed = [0, 1, 2].map(|it| vec![("resource".to_owned(), format!("shop-{it}"))]);
        let texts = deployed.each_ref().map(|it| render(it));
        let origin = Repository::new(&[0, 1, 2].map(|it| (STACKS[it], &*texts[it])));
        origin.git("config receive.denyCurrentBranch ignore");
        let mut people = [(); 2].map(|()| Person::new(&origin));
        for step in 0..tools::full_or(30, 8) {
            let who = random.below(2);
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
            // `apply` deploys one stack from an unmerged branch, and `release` deploys all of
            // `main`.
            let applied = match action {
                "apply" => vec![random.below(3)],
                "release" => vec![0, 1, 2],
                _ => Vec::new(),
            };
            for stack in applied {
                deployed[stack].clone_from(&people[who].documents[stack]);
                people
                    .iter_mut()
                    .for_each(|it| it.store_state(stack, &deployed[stack]));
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
                guarded_buckets += person.assert_no_fix_undoes_the_tip(&deployed);
            }
        }
    }
    // Make sure that the random steps reached the situations under test.
    assert!(
        behind_findings > 0 && guarded_buckets > 0,
        "{behind_findings} {guarded_buckets}"
    );
}
