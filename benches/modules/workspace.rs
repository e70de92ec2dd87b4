//! Generates the Git repositories of the module packages, a repository of stacks that call them,
//! and the files that `tofu init` would install.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::{fs, io};

use gantrycd_support::git;

pub const CALLS_PER_STACK: usize = 6;

/// The inputs of each package that have a default.
const OPTIONS: usize = 24;

const RESOURCES: &str = r#"data "aws_caller_identity" "current" {}

locals {
  name = "${var.team}-${var.name}"
  tags = merge(var.tags, { team = var.team, component = var.name })
}

resource "aws_sns_topic" "this" {
  name         = local.name
  display_name = var.option_0
  tags         = local.tags
}

resource "aws_sqs_queue" "this" {
  name                      = local.name
  message_retention_seconds = 86400
  tags                      = local.tags
}

resource "aws_sqs_queue" "dead_letters" {
  count = var.option_1 == "on" ? 1 : 0
  name  = "${local.name}-dead-letters"
  tags  = local.tags
}

resource "aws_sns_topic_subscription" "this" {
  topic_arn = aws_sns_topic.this.arn
  protocol  = "sqs"
  endpoint  = aws_sqs_queue.this.arn
}

data "aws_iam_policy_document" "access" {
  statement {
    actions   = ["sns:Publish", "sqs:ReceiveMessage", "sqs:DeleteMessage"]
    resources = [aws_sns_topic.this.arn, aws_sqs_queue.this.arn]
  }
}

resource "aws_iam_policy" "access" {
  name   = local.name
  policy = data.aws_iam_policy_document.access.json
  tags   = local.tags
}
"#;

const OUTPUTS: &str = r#"output "topic_arn" {
  description = "The ARN of the topic"
  value       = aws_sns_topic.this.arn
}

output "policy_arn" {
  description = "The policy for the users of the topic and the queue"
  value       = aws_iam_policy.access.arn
}
"#;

const VERSIONS: &str = r#"terraform {
  required_providers {
    aws = { source = "hashicorp/aws", version = ">= 5.0" }
  }
}
"#;

pub struct Written {
    /// The repository of the stacks. Its working tree renames the topic that another stack reads.
    pub workspace: PathBuf,
    /// The configuration files after `tofu init`, relative to the directory of the benchmark.
    pub installed_files: Vec<PathBuf>,
}

pub fn write_all(root: &Path, stacks: usize, packages: usize) -> io::Result<Written> {
    if root.exists() {
        fs::remove_dir_all(root)?;
    }
    let package_files = package_files();
    let package_directory = |package: usize| root.join(format!("packages/p{package}"));
    for package in 0..packages {
        let directory = package_directory(package);
        for (name, text) in &package_files {
            write(
                &directory.join(name),
                &format!("# Package {package}\n{text}"),
            )?;
        }
        commit(&directory);
    }
    let workspace = root.join("workspace");
    write(&workspace.join("gantrycd.hcl"), "")?;
    let mut installed_files = Vec::new();
    for stack in 0..stacks {
        let mut files = vec![("main.tf".to_owned(), main_file(stack))];
        for call in 0..CALLS_PER_STACK {
            let source = package_directory((stack * CALLS_PER_STACK + call) % packages);
            files.push((format!("call-{call}.tf"), call_file(&source, call)));
            let installed = PathBuf::from(format!("installed/{stack}/{call}"));
            fs::create_dir_all(root.join(&installed))?;
            for (name, _) in &package_files {
                // Links save disk space, and only make `cat` faster.
                fs::hard_link(source.join(name), root.join(&installed).join(name))?;
                installed_files.push(installed.join(name));
            }
        }
        for (name, text) in files {
            let path = PathBuf::from(format!("workspace/teams/team-{stack}/{name}"));
            write(&root.join(&path), &text)?;
            installed_files.push(path);
        }
    }
    let reader = "data \"aws_sns_topic\" \"events\" {\n  name = \"team-0-part-0\"\n}\n";
    write(&workspace.join("teams/team-1/reader.tf"), reader)?;
    commit(&workspace);
    let edited = workspace.join("teams/team-0/call-0.tf");
    write(
        &edited,
        &fs::read_to_string(&edited)?.replace("part-0", "renamed"),
    )?;
    Ok(Written {
        workspace,
        installed_files,
    })
}

fn package_files() -> [(&'static str, String); 4] {
    let mut variables = String::from(
        "variable \"team\" { type = string }\nvariable \"name\" { type = string }\n\
         variable \"tags\" { type = map(string) }\n",
    );
    for option in 0..OPTIONS {
        _ = write!(
            variables,
            "\nvariable \"option_{option}\" {{\n  description = \"Changes one setting of the topic \
             or of the queue. Most teams keep the default.\"\n  type        = string\n  \
             default     = \"off\"\n}}\n"
        );
    }
    [
        ("main.tf", RESOURCES.to_owned()),
        ("outputs.tf", OUTPUTS.to_owned()),
        ("variables.tf", variables),
        ("versions.tf", VERSIONS.to_owned()),
    ]
}

fn main_file(stack: usize) -> String {
    format!(
        r#"terraform {{
  backend "s3" {{
    bucket = "states"
    key    = "team-{stack}/terraform.tfstate"
    region = "eu-west-1"
  }}
}}

provider "aws" {{
  region              = "eu-west-1"
  allowed_account_ids = ["111122223333"]
}}

locals {{
  team = "team-{stack}"
}}
"#
    )
}

fn call_file(source: &Path, call: usize) -> String {
    let source = source.display();
    format!(
        r#"module "part_{call}" {{
  source = "git::file://{source}?ref=v1"

  team = local.team
  name = "part-{call}"
  tags = {{ environment = "production" }}
}}
"#
    )
}

fn write(path: &Path, text: &str) -> io::Result<()> {
    fs::create_dir_all(path.parent().unwrap_or(path))?;
    fs::write(path, text)
}

/// Makes a directory a repository with the tag `v1`.
fn commit(directory: &Path) {
    git::run(directory, "init");
    // A collection in the background would slow the measurement.
    git::run(directory, "config gc.auto 0");
    git::commit_all(directory);
    git::run(directory, "tag v1");
}
