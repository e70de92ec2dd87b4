//! Tests the walkthroughs in `docs/guide` by following them with OpenTofu, one code block at a
//! time:
//!
//! - The leading `hcl` blocks are files, named by a comment on their first line. Their stacks are
//!   applied first.
//! - A later `hcl` block is text that the named file must contain at that point.
//! - A `diff` block is an edit. If it is introduced by "quick fix **TITLE**", that fix must make
//!   the same edit.
//! - An `sh` block contains one command per line. A trailing comment must appear in the command's
//!   output.
//! - A `text` block is the expected output of the last command. If it shows an error or a warning,
//!   the command must fail.
//!
//! Stacks with AWS resources use the provider block from `start.md`. At the end, every stack's plan
//! must be empty.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::sync::LazyLock;

use gantrycd_support::example::Example;
use gantrycd_support::manual::{self, CodeBlock};
use gantrycd_support::programs::Tool;
use regex::Regex;

use crate::tools::provider::cloud::Cloud;
use crate::tools::provider::fixes::apply_edits;
use crate::tools::provider::{check, items, text};

/// How many emulated AWS accounts a page needs. With two, each stack has its own.
const ONE_ACCOUNT: usize = 1;
const TWO_ACCOUNTS: usize = 2;

#[test]
#[ignore = "needs OpenTofu, the AWS provider and moto"]
fn steps_to_resolve_a_duplicate_work_as_written() {
    let page = read_section("duplicates", "## Resolve a duplicate");
    let (steps, _) = page.split_once("### If no stack keeps it").unwrap();
    follow(steps, ONE_ACCOUNT);
}

#[test]
#[ignore = "needs OpenTofu, the AWS provider and moto"]
fn steps_to_resolve_a_duplicate_of_one_resource_instance_do_not_destroy_the_object() {
    assert_owner_is_unharmed("One instance of a block", "live/orders");
}

#[test]
#[ignore = "needs OpenTofu, the AWS provider and moto"]
fn steps_to_resolve_a_duplicate_in_a_shared_module_do_not_destroy_the_object() {
    assert_owner_is_unharmed("Inside a shared module", "live/api");
}

#[test]
#[ignore = "needs OpenTofu, the AWS provider and moto"]
fn steps_to_resolve_a_duplicate_between_workspaces_work_as_written() {
    let section = read_section("duplicates", "### Between workspaces");
    follow_in_workspaces(&section, ONE_ACCOUNT, &["dev", "prod"]);
}

#[test]
#[ignore = "needs OpenTofu, the AWS provider and moto"]
fn steps_to_keep_cloud_emulators_apart_with_realm_tags_work_as_written() {
    let section = read_section("duplicates", "## Keep emulators apart");
    follow(&section, TWO_ACCOUNTS);
}

#[test]
#[ignore = "needs OpenTofu, the AWS provider and moto"]
fn steps_to_move_a_resource_work_as_written() {
    let section = read_section("changes", "## Move a resource to another stack");
    follow(&section, ONE_ACCOUNT);
}

#[test]
#[ignore = "needs OpenTofu, the AWS provider and moto"]
fn steps_to_replace_a_shared_object_work_as_written() {
    let section = read_section("changes", "## Replace an object that others use");
    follow(&section, ONE_ACCOUNT);
}

#[test]
#[ignore = "needs OpenTofu, the AWS provider and moto"]
fn steps_to_retire_an_output_work_as_written() {
    follow(&read_section("changes", "## Retire an output"), ONE_ACCOUNT);
}

/// The CI workflows on the same page are tested by `packaging::recipes`.
#[test]
#[ignore = "needs OpenTofu, the AWS provider and moto"]
fn steps_to_fix_a_failing_pull_request_work_as_written() {
    follow(&read_section("ci", "### When the check fails"), ONE_ACCOUNT);
}

/// Follows a section of `duplicates.md`, in which the stack `owner` keeps the shared
/// object. The steps may not edit or reapply that stack, so its final empty plan proves that its
/// objects and their attached policies survived.
fn assert_owner_is_unharmed(heading: &str, owner: &str) {
    let section = read_section("duplicates", &format!("### {heading}"));
    // Only the block that creates the owner's file names it, so no later block edits it.
    assert_eq!(section.matches(&format!("# {owner}/")).count(), 1);
    assert!(!section.contains(&format!("-chdir={owner} apply")));
    follow(&section, ONE_ACCOUNT);
}

fn read_page(name: &str) -> String {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("docs/guide/{name}.md"));
    fs::read_to_string(path).unwrap()
}

fn read_section(page: &str, heading: &str) -> String {
    manual::section(&read_page(page), heading).to_owned()
}

/// Follows a page against `cloud_count` emulated AWS accounts.
fn follow(page: &str, cloud_count: usize) {
    follow_in_workspaces(page, cloud_count, &[]);
}

/// Follows a page whose stacks start out applied in each of the Terraform `workspaces`, or in
/// `default` if there are none.
fn follow_in_workspaces(page: &str, cloud_count: usize, workspaces: &[&str]) {
    let mut blocks = manual::code_blocks(page).peekable();
    let mut repository = GuideRepository {
        files: Example::empty(),
        stacks: Vec::new(),
        clouds: Vec::from_iter((0..cloud_count).map(|_| Cloud::start(Tool::OpenTofu))),
    };
    while let Some(block) = blocks.next_if(|block| block.language == "hcl") {
        repository.add_files(&block);
    }
    let has_several_states = repository.stacks.len() + workspaces.len() > 1;
    let has_steps = blocks.peek().is_some();
    assert!(has_several_states && has_steps);
    repository.apply_and_commit(workspaces);
    while let Some(block) = blocks.next() {
        match block.language {
            "diff" => repository.edit(&block),
            "hcl" => {
                let (path, expected) = split_header(&block);
                let file = repository.files.read(path);
                assert!(file.contains(expected), "{path}:\n{file}");
            }
            "sh" => {
                let output = blocks.next_if(|block| block.language == "text");
                let mut lines = block.code.lines();
                let last = lines.next_back().unwrap();
                lines.for_each(|line| repository.run(line, ""));
                repository.run(last, output.map_or("", |block| block.code));
            }
            language => panic!("this block of {language} is not tested:\n{}", block.code),
        }
    }
    for stack in &repository.stacks {
        repository.run(&format!("tofu -chdir={stack} plan -detailed-exitcode"), "");
    }
}

/// Splits a code block into the path in its leading comment and the remaining lines.
fn split_header<'a>(block: &CodeBlock<'a>) -> (&'a str, &'a str) {
    let (header, rest) = block.code.split_once('\n').unwrap();
    (header.strip_prefix("# ").unwrap(), rest)
}

/// The Git repository that a reader of the page would be working in.
struct GuideRepository {
    files: Example,
    /// The stacks in page order, which puts each one before the stacks that depend on it.
    stacks: Vec<String>,
    /// Either one emulated account that all stacks share, or one per stack.
    clouds: Vec<Cloud>,
}

impl GuideRepository {
    /// Writes an `hcl` block to each file in its header, which is `# PATH` or `# PATH and PATH`.
    fn add_files(&mut self, block: &CodeBlock) {
        let (paths, code) = split_header(block);
        for path in paths.split(" and ") {
            self.files.write(path, code);
            if let Some(stack) = path.strip_suffix("/main.tf")
                && !stack.starts_with("modules/")
            {
                self.stacks.push(stack.to_owned());
                if code.contains("\"aws_") {
                    let page = read_page("start");
                    let provider = manual::code_blocks(&page).find(|it| it.language == "hcl");
                    let path = format!("{stack}/provider.tf");
                    self.files.write(&path, provider.unwrap().code);
                }
            }
        }
    }

    fn cloud(&self, stack: &str) -> &Cloud {
        let position = self.stacks.iter().position(|it| it == stack).unwrap();
        &self.clouds[position % self.clouds.len()]
    }

    fn apply_and_commit(&self, workspaces: &[&str]) {
        for stack in &self.stacks {
            let apply = || self.cloud(stack).apply(&self.files.path(stack));
            if workspaces.is_empty() {
                apply();
            }
            for name in workspaces {
                self.run(&format!("tofu -chdir={stack} workspace new {name}"), "");
                apply();
            }
        }
        self.files.write(".gitignore", ".terraform\n*.tfstate*\n");
        for command in [
            "git init",
            "git add -A",
            "git -c user.name=a -c user.email=a commit -m a",
            "git update-ref refs/remotes/origin/main HEAD",
        ] {
            self.run(command, "");
        }
    }

    /// Applies a `diff` block, using the quick fix that its introduction names, if any.
    fn edit(&self, block: &CodeBlock) {
        static FIX: LazyLock<Regex> =
            LazyLock::new(|| Regex::new(r"quick fix \*\*(.+?)\*\*").unwrap());
        let (path, diff) = split_header(block);
        // The old text is the diff without its `+` lines, and the new text is the diff without its
        // `-` lines.
        let [old, new] = ['+', '-'].map(|other_side| {
            let lines = diff.lines().filter(|line| !line.starts_with(other_side));
            String::from_iter(lines.flat_map(|line| [line.get(1..).unwrap_or(""), "\n"]))
        });
        let file = self.files.read(path);
        assert_eq!(file.matches(&old).count(), 1, "{diff}\n{file}");
        let edited = file.replace(&old, &new);
        let Some(title) = FIX.captures(block.introduction) else {
            return self.files.write(path, edited);
        };
        let findings = check(self.files.root(), &[]);
        let mut fixes = findings.iter().flat_map(|finding| items(&finding["fixes"]));
        let fix = fixes.find(|fix| text(&fix["title"]) == &title[1]);
        apply_edits(&self.files, fix.expect(&title[0]));
        assert_eq!(self.files.read(path), edited);
    }

    /// Runs one line of an `sh` block. The output must contain both `expected` and the line's
    /// trailing comment.
    fn run(&self, line: &str, expected: &str) {
        let (command, comment) = line.split_once(" # ").unwrap_or((line, ""));
        let words = Vec::from_iter(command.split_whitespace().map(|it| it.trim_matches('\'')));
        let output = self.command(words[0], &words[1..]).output().unwrap();
        let printed = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        println!("$ {line}\n{printed}"); // Only shown if the test fails.
        assert!(printed.contains(comment), "{comment}");
        assert!(printed.contains(expected), "{expected}");
        let must_fail = expected.starts_with("error[") || expected.starts_with("warning[");
        assert_eq!(output.status.code(), Some(must_fail.into()));
    }

    /// Builds a command from the page. A `tofu` command uses its stack's emulated account.
    fn command(&self, program: &str, arguments: &[&str]) -> Command {
        if program == "tofu" {
            let stack = arguments[0].strip_prefix("-chdir=").unwrap();
            let mut command = self.cloud(stack).command(self.files.root(), arguments);
            command.env("TF_CLI_ARGS_apply", "-auto-approve");
            return command;
        }
        let mut command = Command::new(match program {
            "gantrycd-ls" => env!("CARGO_BIN_EXE_gantrycd-ls"),
            other => other,
        });
        let (tool, path) = (Tool::OpenTofu.search_path(), std::env::var("PATH").unwrap());
        command
            .args(arguments)
            .current_dir(self.files.root())
            .env_clear()
            .env("PATH", format!("{}:{path}", tool.display()))
            .env("GANTRYCD_LS_NO_CACHE", "1");
        command
    }
}
