//! Benchmarks `check` on 11,000 Terragrunt units. It reports the time relative to running `cat` on
//! their files, and the peak memory.
//!
//! In one workspace, all modules are remote. In the other they are local, so each unit also has a
//! generated provider and resources to plan. The benchmark fails if a result is wrong.

#[allow(dead_code, reason = "another benchmark uses all of it")]
#[path = "growth/meter.rs"]
mod meter;

use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};
use std::time::{Duration, Instant};
use std::{fs, io};

use serde_json::Value;

const TIME_GOAL: f64 = 10.0;
const MEGABYTES_GOAL: f64 = 300.0;
const UNITS_PER_ENVIRONMENT: usize = 50;
const ENVIRONMENTS_PER_ACCOUNT: usize = 10;
const MODULES: usize = 25;

const ROOT: &str = r#"locals {
  account = read_terragrunt_config(find_in_parent_folders("account.hcl")).locals
  env     = read_terragrunt_config(find_in_parent_folders("env.hcl")).locals
}

remote_state {
  backend  = "s3"
  generate = { path = "backend.tf", if_exists = "overwrite_terragrunt" }
  config = {
    bucket = "states-${local.account.id}"
    key    = "${path_relative_to_include()}/terraform.tfstate"
    region = local.env.region
  }
}

generate "provider" {
  path      = "provider.tf"
  if_exists = "overwrite_terragrunt"
  contents  = <<-EOF
    provider "aws" {
      region              = "${local.env.region}"
      allowed_account_ids = ["${local.account.id}"]
    }
  EOF
}

inputs = { environment = local.env.name }
"#;

const MODULE: &str = r#"variable "name" { type = string }
variable "environment" { type = string }
variable "network" { type = string }
variable "tags" { type = map(string) }

resource "aws_s3_bucket" "this" {
  bucket = "${var.environment}-${var.name}"
  tags   = var.tags
}

output "id" { value = aws_s3_bucket.this.id }
"#;

fn main() -> io::Result<ExitCode> {
    if let Some(result) = meter::run_as_meter() {
        return result;
    }
    // `cargo test` runs it without `--bench`, only to see that it works.
    let is_bench = std::env::args().any(|it| it == "--bench");
    let (units, rounds) = if is_bench { (11_000, 7) } else { (100, 1) };
    for (name, is_local) in [("remote", false), ("local", true)] {
        let root = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("units-{name}"));
        let files = write_workspace(&root, units, is_local)?;
        println!("{units} units with {name} modules, {} files", files.len());
        measure(&root, &files, rounds, |report| {
            check_answer(report, units, is_local)
        })?;
    }
    Ok(ExitCode::SUCCESS)
}

/// Returns the files, relative to `root`.
fn write_workspace(root: &Path, units: usize, is_local: bool) -> io::Result<Vec<PathBuf>> {
    if root.exists() {
        fs::remove_dir_all(root)?;
    }
    let mut files = Vec::new();
    let mut write = |path: String, text: &str| {
        let absolute = root.join(&path);
        files.push(path.into());
        fs::create_dir_all(absolute.parent().unwrap_or(root))?;
        fs::write(absolute, text)
    };
    write("gantrycd.hcl".into(), "")?;
    write("root.hcl".into(), ROOT)?;
    for module in (0..MODULES).filter(|_| is_local) {
        write(format!("modules/m{module}/main.tf"), MODULE)?;
    }
    for unit in 0..units {
        let (environment, number) = (unit / UNITS_PER_ENVIRONMENT, unit % UNITS_PER_ENVIRONMENT);
        let account = environment / ENVIRONMENTS_PER_ACCOUNT;
        let directory = format!("live/account-{account}/env-{environment}");
        if unit % (UNITS_PER_ENVIRONMENT * ENVIRONMENTS_PER_ACCOUNT) == 0 {
            let text = format!("locals {{\n  id = \"{}\"\n}}\n", 111_122_223_000 + account);
            write(format!("live/account-{account}/account.hcl"), &text)?;
        }
        if number == 0 {
            let text = format!(
                "locals {{\n  name   = \"env-{environment}\"\n  region = \"eu-west-1\"\n}}\n"
            );
            write(format!("{directory}/env.hcl"), &text)?;
        }
        let source = match number % MODULES {
            module if is_local => format!("../../../../modules/m{module}"),
            module => format!("git::https://git.example.com/modules.git//m{module}?ref=v1.0.0"),
        };
        // The last unit repeats the name of the one before it.
        let name = number - usize::from(unit + 1 == units);
        write(
            format!("{directory}/unit-{number}/terragrunt.hcl"),
            &unit_text(&source, name, number > 0),
        )?;
    }
    Ok(files)
}

fn unit_text(source: &str, name: usize, is_reader: bool) -> String {
    let (dependency, network) = if is_reader {
        let block = "dependency \"network\" {\n  config_path = \"../unit-0\"\n}\n";
        (block, "dependency.network.outputs.id")
    } else {
        ("", "\"none\"")
    };
    format!(
        r#"include "root" {{
  path = find_in_parent_folders("root.hcl")
}}

terraform {{
  source = "{source}"
}}

{dependency}
inputs = {{
  name    = "unit-{name}"
  network = {network}
  tags = {{
    Team      = "shop"
    ManagedBy = "terragrunt"
  }}
}}
"#
    )
}

fn check_answer(report: &Value, units: usize, is_local: bool) {
    assert_eq!(report["summary"]["stacks"], units);
    let findings = report["findings"].as_array().into_iter().flatten();
    let codes = Vec::from_iter(findings.map(|finding| &finding["code"]));
    // The two units with one name have different modules, and each block gets a finding.
    let count = if is_local { 2 } else { 0 };
    assert_eq!(codes, vec!["duplicate-identity"; count]);
}

fn measure(
    root: &Path,
    files: &[PathBuf],
    rounds: usize,
    check: impl Fn(&Value),
) -> io::Result<()> {
    let product = Path::new(env!("CARGO_BIN_EXE_gantrycd-ls"));
    let arguments = ["check", "--format", "json"];
    let (output, cost) = meter::measure(product, |mut command| {
        command.args(arguments).current_dir(root).output()
    })?;
    check(&serde_json::from_slice(&output?.stdout)?);

    let mut commands = [Command::new("cat"), Command::new(product)];
    commands[0].args(files);
    commands[1].args(arguments).env("GANTRYCD_LS_NO_CACHE", "1");
    let mut best = [Duration::MAX; 2];
    for _ in 0..rounds {
        for (command, best) in commands.iter_mut().zip(&mut best) {
            let start = Instant::now();
            command.current_dir(root).stdout(Stdio::null()).status()?;
            *best = start.elapsed().min(*best);
        }
    }
    let [cat, checked] = best;
    let ratio = checked.as_secs_f64() / cat.as_secs_f64();
    println!("  {cat:>9.1?}  cat");
    println!("  {checked:>9.1?}  check: {ratio:.1} times that (goal: {TIME_GOAL})");
    println!(
        "  {:>6.0} MB  peak memory (goal: {MEGABYTES_GOAL})",
        cost.megabytes
    );
    Ok(())
}
