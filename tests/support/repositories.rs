//! Creates sibling Git repositories whose stacks have remote state that hasn't been fetched, for
//! tests in which a dependency crosses repositories.

use indoc::indoc;

use super::example::Example;
use super::git;
use super::stack::ACCOUNT;

/// The topic that stack `platform/events` manages.
pub const TOPIC: &str = indoc! {r#"
    resource "aws_sns_topic" "events" {
      name = "events"
    }
"#};
/// The data source through which stack `shop/orders` reads that topic.
pub const READER: &str = indoc! {r#"
    data "aws_sns_topic" "events" {
      name = "events"
    }
"#};

/// Creates a directory with the repositories `platform` and `shop`, in which `shop` reads a topic
/// that `platform` manages.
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

/// Like [`two_repositories`], but with two more checkouts of `platform`: the clone `platform-clone`
/// and the worktree `fix`.
pub fn with_second_checkouts() -> Example {
    let parent = two_repositories();
    git::run(parent.root(), "clone platform platform-clone");
    git::run(&parent.path("platform"), "worktree add ../fix");
    parent
}

/// Adds a stack with `content` in its `main.tf`. Its `setup.tf` has an S3 backend with this `key`,
/// and a provider for the account that all these stacks share.
pub fn add_stack(parent: &Example, directory: &str, key: &str, content: &str) {
    let setup = parent.stack(directory).s3_backend(key).aws_account(ACCOUNT);
    setup.in_setup_file().blocks(content).write();
}
