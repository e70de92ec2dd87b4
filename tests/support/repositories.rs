//! Git repositories side by side. Their stacks have remote states, which are not fetched.

use std::process::Command;

use super::example::Example;
use super::tools;

pub const TOPIC: &str = "resource \"aws_sns_topic\" \"events\" {\n  name = \"events\"\n}\n";
pub const READER: &str = "data \"aws_sns_topic\" \"events\" {\n  name = \"events\"\n}\n";

/// `shop` reads a topic of `platform`.
pub fn two_repositories() -> Example {
    let parent = Example::empty();
    for (name, stack, content) in [("platform", "events", TOPIC), ("shop", "orders", READER)] {
        write_stack(&parent, &format!("{name}/{stack}"), stack, content);
        git(&parent, name, "init --initial-branch=main");
        git(
            &parent,
            name,
            &format!("remote add origin https://git.example/acme/{name}"),
        );
        commit(&parent, name);
    }
    parent
}

/// The same with a clone and a worktree of `platform`.
pub fn with_second_checkouts() -> Example {
    let parent = two_repositories();
    git(&parent, ".", "clone platform platform-clone");
    git(&parent, "platform", "worktree add ../fix");
    parent
}

pub fn write_stack(parent: &Example, directory: &str, key: &str, content: &str) {
    let setup = format!(
        "terraform {{\n  backend \"s3\" {{\n    bucket = \"states\"\n    key = {key:?}\n  }}\n}}\n\
         provider \"aws\" {{\n  region = \"eu-west-1\"\n  allowed_account_ids = [\"111122223333\"]\n}}\n"
    );
    parent.write(&format!("{directory}/setup.tf"), setup);
    parent.write(&format!("{directory}/main.tf"), content);
}

pub fn commit(parent: &Example, repository: &str) {
    git(parent, repository, "add --all");
    git(parent, repository, "commit --message=change");
}

pub fn git(parent: &Example, directory: &str, arguments: &str) {
    let mut command = Command::new("git");
    command.args(["-c", "user.name=test", "-c", "user.email=test@example.com"]);
    tools::run(
        command
            .args(arguments.split(' '))
            .current_dir(parent.path(directory)),
    );
}
