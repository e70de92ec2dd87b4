//! Creates sibling Git repositories whose stacks have remote state that hasn't been fetched.

use indoc::indoc;

use super::example::Example;
use super::git;
use super::stack::ACCOUNT;

pub const TOPIC: &str = indoc! {r#"
    resource "aws_sns_topic" "events" {
      name = "events"
    }
"#};
pub const READER: &str = indoc! {r#"
    data "aws_sns_topic" "events" {
      name = "events"
    }
"#};

/// `shop` reads a topic of `platform`.
pub fn two_repositories() -> Example {
    let parent = Example::empty();
    for (name, stack, content) in [("platform", "events", TOPIC), ("shop", "orders", READER)] {
        add_stack(&parent, &format!("{name}/{stack}"), stack, content);
        git::run(&parent.path(name), "init --initial-branch=main");
        git::run(
            &parent.path(name),
            &format!("remote add origin https://git.example/acme/{name}"),
        );
        git::commit_all(&parent.path(name));
    }
    parent
}

/// The same with a clone and a worktree of `platform`.
pub fn with_second_checkouts() -> Example {
    let parent = two_repositories();
    git::run(parent.root(), "clone platform platform-clone");
    git::run(&parent.path("platform"), "worktree add ../fix");
    parent
}

/// Adds a stack like those of the two repositories.
pub fn add_stack(parent: &Example, directory: &str, key: &str, content: &str) {
    let setup = parent.stack(directory).s3_backend(key).aws_account(ACCOUNT);
    setup.in_setup_file().blocks(content).write();
}
