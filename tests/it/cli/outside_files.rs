//! Tests that Terraform and Terragrunt functions can't read or list files outside the repository.
//! Each call is used as a bucket's name. `check` can only compare a bucket with others if it knows
//! the name, so "Compared N of M" in its summary shows how many calls could read their file.

use std::os::unix::fs::symlink;

use gantrycd_support::example::Example;
use gantrycd_support::terraform::write_files;
use indoc::{formatdoc, indoc};

use super::{Run, json, run};

/// Calls that work in both Terraform and Terragrunt. `PLACE` is replaced with one of [`PLACES`],
/// each of which contains the [`DATA`] files. See [`create_disk`] for the layout.
const FUNCTIONS: [&str; 8] = [
    r#"file("PLACE/name")"#,
    r#"templatefile("PLACE/name", {})"#,
    r#"templatefile("../../template", { path = "PLACE/name" })"#,
    r#"yamldecode(file("PLACE/name"))"#,
    r#"base64decode(filebase64("PLACE/name"))"#,
    r#"filemd5("PLACE/name")"#,
    r#"filesha256("PLACE/name")"#,
    r#"fileexists("PLACE/name") ? "planted" : "other""#,
];

/// Calls that are only tested in Terraform.
const TERRAFORM_FUNCTIONS: [&str; 2] = [
    r#"one(fileset("PLACE", "pl*"))"#,
    r#"one(fileset("${abspath("PLACE")}/", "pl*"))"#,
];

/// Calls that only exist in Terragrunt.
const TERRAGRUNT_FUNCTIONS: [&str; 2] = [
    r#"jsondecode(read_tfvars_file("PLACE/values.tfvars")).name"#,
    r#"read_terragrunt_config("PLACE/values.hcl").locals.name"#,
];

/// The name and content of the files in each of [`PLACES`]. The empty file `planted` is there for
/// `fileset` to match with `pl*`.
const DATA: [(&str, &str); 4] = [
    ("name", "planted"),
    ("planted", ""),
    ("values.tfvars", r#"name = "planted""#),
    ("values.hcl", r#"locals { name = "planted" }"#),
];

/// Directories relative to the stack, and whether functions may read their files.
const PLACES: [(&str, bool); 5] = [
    ("../../data", true),
    ("../inner-link", true),
    ("../../../home", false),
    ("../outer-link", false),
    // `.git` is off limits too, although it is inside the repository.
    ("../../.git/data", false),
];

const STATE: &str = r#"{"version": 4, "serial": 1, "lineage": "a", "resources": []}"#;

/// Creates this layout, in which the directories marked with `*` contain the [`DATA`] files:
///
/// ```text
/// home/ *
/// repository/
///   .git/data/ *
///   data/ *
///   template            reads the file at `path`
///   infra/              where the commands run
///     a/                the stack
///     inner-link -> ../data
///     outer-link -> ../../home
/// ```
fn create_disk() -> Example {
    let disk = Example::empty();
    for directory in ["home", "repository/data", "repository/.git/data"] {
        for (name, text) in DATA {
            disk.write(&format!("{directory}/{name}"), text);
        }
    }
    disk.write("repository/template", "${file(path)}");
    disk.write("repository/infra/gantrycd.hcl", "");
    disk.write("repository/infra/a/terraform.tfstate", STATE);
    symlink("../data", disk.path("repository/infra/inner-link")).unwrap();
    symlink("../../home", disk.path("repository/infra/outer-link")).unwrap();
    disk
}

/// Returns a configuration with one bucket named after each expression.
fn buckets(names: &[String]) -> String {
    let blocks = names.iter().enumerate().map(|(index, name)| {
        formatdoc! {r#"
            resource "aws_s3_bucket" "b{index}" {{
              bucket = "${{{name}}}-{index}"
            }}
        "#}
    });
    "provider \"aws\" { region = \"eu-west-1\" }\n".to_owned() + &String::from_iter(blocks)
}

/// Returns all calls in `functions`, with `PLACE` replaced by `place`.
fn calls_reading(functions: &[&[&str]], place: &str) -> Vec<String> {
    let functions = functions.concat();
    Vec::from_iter(functions.iter().map(|it| it.replace("PLACE", place)))
}

fn run_in_infra(disk: &Example, arguments: &[&str]) -> Run {
    run(&disk.path("repository/infra"), arguments)
}

/// If `is_read`, asserts that the calls could read their files, so that all `count` buckets are
/// compared. Otherwise, asserts that none is, and that the summary names the file `reader` as the
/// one that tried to read outside the repository.
fn assert_coverage(disk: &Example, count: usize, is_read: bool, reader: &str) {
    let summary = run_in_infra(disk, &["check", "--details"]).out;
    let compared = if is_read { count } else { 0 };
    let cause = format!("({reader} reads a file outside the repository)");
    assert!(
        summary.contains(&format!("Compared {compared} of {count} "))
            && summary.contains(&cause) != is_read,
        "{summary}\n{}",
        disk.read(&format!("repository/infra/{reader}"))
    );
}

#[test]
fn terraform_functions_cannot_read_outside_the_repository() {
    let disk = create_disk();
    for (place, is_read) in PLACES {
        let names = calls_reading(&[&FUNCTIONS, &TERRAFORM_FUNCTIONS], place);
        disk.write("repository/infra/a/main.tf", buckets(&names));
        assert_coverage(&disk, names.len(), is_read, "a/main.tf");
    }
}

#[test]
fn terragrunt_functions_cannot_read_outside_the_repository() {
    let disk = create_disk();
    for (place, is_read) in PLACES {
        let names = calls_reading(&[&FUNCTIONS, &TERRAGRUNT_FUNCTIONS], place);
        // Terragrunt evaluates the calls, and passes the results to the module as `var.names`.
        let inputs = format!("inputs = {{ names = [{}] }}\n", names.join(", "));
        disk.write("repository/infra/a/terragrunt.hcl", inputs);
        let uses = Vec::from_iter((0..names.len()).map(|it| format!("var.names[{it}]")));
        let module = buckets(&uses)
            + indoc! {r#"
                variable "names" {
                  type = list(string)
                }
            "#};
        disk.write("repository/infra/a/main.tf", module);
        assert_coverage(&disk, names.len(), is_read, "a/terragrunt.hcl");
    }
}

#[test]
fn fileset_does_not_follow_symlinks_out_of_the_repository() {
    let disk = create_disk();
    for (name, is_read) in [("inner", true), ("outer", false)] {
        // `fileset` searches `a/inner` or `a/outer`. Each contains a symlink that leads, through
        // `inner-link` or `outer-link`, to `data` or `home`.
        let link = disk.path(&format!("repository/infra/a/{name}/link"));
        // Writing a file creates that directory.
        disk.write(&format!("repository/infra/a/{name}/other"), "");
        symlink(format!("../../{name}-link"), link).unwrap();
        let call = format!(r#"basename(one(fileset({name:?}, "**/pl*")))"#);
        disk.write("repository/infra/a/main.tf", buckets(&[call]));
        assert_coverage(&disk, 1, is_read, "a/main.tf");
    }
}

#[test]
fn a_downloaded_module_cannot_read_outside_the_repository() {
    let disk = create_disk();
    let files = indoc! {r#"
        #- main.tf
        module "m" { source = "git::https://git.invalid/m.git?ref=v1" }
        #- .terraform/modules/modules.json
        {"Modules": [{"Key": "m", "Source": "git::https://git.invalid/m.git?ref=v1", "Dir": ".terraform/modules/m"}]}
    "#};
    write_files(&disk.path("repository/infra/a"), files);
    let module = "repository/infra/a/.terraform/modules/m";
    disk.write(&format!("{module}/own"), "planted");
    symlink(disk.path("home/name"), disk.path(&format!("{module}/link"))).unwrap();
    for (path, is_read) in [
        ("${path.module}/own", true),
        ("${path.module}/link", false),
        ("${path.root}/../../../home/name", false),
    ] {
        let call = format!("file({path:?})");
        disk.write(&format!("{module}/main.tf"), buckets(&[call]));
        // The summary names the file that calls the module.
        assert_coverage(&disk, 1, is_read, "a/main.tf");
    }
}

#[test]
fn explain_does_not_show_the_contents_of_files_outside_the_repository() {
    let disk = create_disk();
    for (place, is_read) in PLACES {
        let local = format!("locals {{ name = file(\"{place}/name\") }}\n");
        disk.write("repository/infra/a/main.tf", local);
        let explained = run_in_infra(&disk, &["explain", "a/local.name", "--format", "json"]);
        let value = &json(&explained)["values"][0]["value"];
        assert_eq!(value == "\"planted\"", is_read, "{explained:?}");
    }
}
