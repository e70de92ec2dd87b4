//! Tests that `check --fix` applies safe fixes and changes nothing else.

use std::fs;

use gantrycd_support::example::Example;
use indoc::{formatdoc, indoc};

use super::{Run, json, run};

/// An ignore comment with `.` instead of `:`, which `--fix` corrects to [`WELL_FORMED`].
const NEAR_MISS: &str = "# gantrycd.resource-identity: ignore=true\n";
const WELL_FORMED: &str = "# gantrycd:resource-identity: ignore=true\n";
const VPC: &str = "resource \"aws_vpc\" \"v\" {}\n";

/// Returns the line that `--fix` prints after correcting a [`NEAR_MISS`] in `path`.
fn message(path: &str) -> String {
    format!("fixed: {path}: Write `gantrycd:resource-identity: ignore=true`\n")
}

fn fix(example: &Example, arguments: &[&str]) -> Run {
    run(example.root(), &[&["check", "--fix"], arguments].concat())
}

/// Returns every file with its content and every symlink with its target, sorted by path.
fn read_files(example: &Example) -> Vec<(String, Vec<u8>)> {
    let mut found = Vec::new();
    let mut directories = vec![example.root().to_owned()];
    while let Some(directory) = directories.pop() {
        for entry in fs::read_dir(directory).unwrap() {
            let path = entry.unwrap().path();
            let name = path.strip_prefix(example.root()).unwrap();
            let name = name.display().to_string();
            match fs::symlink_metadata(&path).unwrap().file_type() {
                it if it.is_dir() => directories.push(path),
                it if it.is_symlink() => {
                    let target = fs::read_link(&path).unwrap();
                    found.push((name, target.display().to_string().into()));
                }
                _ => found.push((name, fs::read(path).unwrap())),
            }
        }
    }
    found.sort();
    found
}

#[test]
fn safe_fixes_are_applied_and_other_findings_are_reported() {
    let example = Example::empty();
    let unclear = "# gantrycd:resource-identity: ignore=maybe\n";
    example.write("a/main.tf", format!("{NEAR_MISS}{VPC}{NEAR_MISS}"));
    example.write("b/main.tf", format!("{unclear}{VPC}"));
    let done = fix(&example, &[]);
    assert_eq!(done.code, Some(1));
    let twice = message("a/main.tf") + &message("a/main.tf");
    assert_eq!(done.err, twice);
    let fixed = format!("{WELL_FORMED}{VPC}{WELL_FORMED}");
    assert_eq!(example.read("a/main.tf"), fixed);
    assert_eq!(example.read("b/main.tf"), format!("{unclear}{VPC}"));
    assert_eq!(read_files(&example).len(), 2, "no temporary files");
    // The last comment isn't above a block, which is reported now that it is well-formed.
    let code = |it: &str| done.out.contains(&format!("warning[{it}]"));
    assert!(
        code("malformed-ignore") && code("misplaced-ignore"),
        "{}",
        done.out
    );

    let before = read_files(&example);
    let again = fix(&example, &["--format", "json"]);
    assert_eq!((again.code, again.err.as_str()), (Some(1), ""));
    assert_eq!(json(&again)["summary"]["warnings"], 2);
    assert_eq!(read_files(&example), before);
}

#[test]
fn a_fixed_workspace_has_no_findings() {
    let example = Example::empty();
    example.write("main.tf", format!("{NEAR_MISS}{VPC}"));
    let done = fix(&example, &["--format", "json"]);
    assert_eq!((done.code, &*done.err), (Some(0), &*message("main.tf")));
    assert_eq!(json(&done)["findings"], serde_json::json!([]));
    // `--quiet` applies the fix without printing anything.
    example.write("main.tf", format!("{NEAR_MISS}{VPC}"));
    let done = fix(&example, &["--quiet"]);
    assert_eq!(
        (done.code, done.out, done.err),
        (Some(0), String::new(), String::new())
    );
    assert_eq!(example.read("main.tf"), format!("{WELL_FORMED}{VPC}"));
}

#[test]
fn findings_that_are_filtered_out_are_not_fixed() {
    let example = Example::empty();
    example.write("gantrycd.hcl", "");
    for stack in ["a", "b"] {
        example.write(&format!("{stack}/main.tf"), format!("{NEAR_MISS}{VPC}"));
    }
    let before = read_files(&example);
    for flags in [["--exclude", "malformed-ignore"], ["--only", "syntax"]] {
        let done = fix(&example, &flags);
        assert_eq!((done.code, done.err.as_str()), (Some(0), ""));
        assert_eq!(read_files(&example), before);
    }
    let done = fix(&example, &["b"]);
    assert_eq!((done.code, done.err), (Some(0), message("b/main.tf")));
    assert_eq!(example.read("a/main.tf"), format!("{NEAR_MISS}{VPC}"));
}

#[test]
fn unsafe_fixes_are_not_applied() {
    let example = Example::copy();
    let before = read_files(&example);
    let done = fix(&example, &[]);
    assert_eq!((done.code, done.err.as_str()), (Some(1), ""));
    assert_eq!(read_files(&example), before);
}

#[test]
fn fixes_preserve_the_bom_line_endings_and_invalid_utf_8() {
    let example = Example::empty();
    let with = |comment: &str| {
        let rest = b"\r\n# caf\xe9 \xff\r\nresource \"aws_vpc\" \"\xc3\xa9\" {}\r\n\r\n".to_vec();
        [b"\xef\xbb\xbf# \xe9 ", comment.as_bytes(), &rest].concat()
    };
    example.write(
        "main.tf",
        with("gantrycd:resource-identity ignore=OFF # why"),
    );
    let done = fix(&example, &[]);
    assert_eq!(done.code, Some(0), "{done:?}");
    let expected = with("gantrycd:resource-identity: ignore=false # why");
    let found = fs::read(example.path("main.tf")).unwrap();
    assert_eq!(
        found.escape_ascii().to_string(),
        expected.escape_ascii().to_string()
    );
}

#[cfg(unix)]
#[test]
fn fixes_preserve_permissions_and_symlinks() {
    use std::os::unix::fs::{PermissionsExt, symlink};

    let example = Example::empty();
    example.write("shared/common.tf", format!("{NEAR_MISS}{VPC}"));
    fs::set_permissions(
        example.path("shared/common.tf"),
        PermissionsExt::from_mode(0o640),
    )
    .unwrap();
    for stack in ["a", "b"] {
        fs::create_dir(example.path(stack)).unwrap();
        symlink(
            "../shared/common.tf",
            example.path(&format!("{stack}/common.tf")),
        )
        .unwrap();
    }
    let done = fix(&example, &[]);
    assert_eq!(done.code, Some(0), "{done:?}");
    // A file with several links is only reported once.
    let everywhere = " in both stacks that use it\n";
    let message = message("shared/common.tf").replace('\n', everywhere);
    assert_eq!(done.err, message);
    assert_eq!(
        example.read("shared/common.tf"),
        format!("{WELL_FORMED}{VPC}")
    );
    let mode = fs::metadata(example.path("shared/common.tf"))
        .unwrap()
        .permissions()
        .mode();
    assert_eq!(mode & 0o777, 0o640);
    for stack in ["a", "b"] {
        let link = fs::read_link(example.path(&format!("{stack}/common.tf"))).unwrap();
        assert_eq!(link.to_str(), Some("../shared/common.tf"));
    }
}

#[test]
fn a_read_only_file_does_not_stop_other_fixes() {
    let example = Example::empty();
    for file in ["a.tf", "b.tf", "c.tf"] {
        example.write(file, NEAR_MISS);
    }
    let path = example.path("b.tf");
    let mut permissions = fs::metadata(&path).unwrap().permissions();
    permissions.set_readonly(true);
    fs::set_permissions(&path, permissions).unwrap();
    let done = fix(&example, &["--only", "malformed-ignore"]);
    assert_eq!(done.code, Some(2));
    let error = "error: b.tf: not fixed: the file is read-only\n";
    assert_eq!(done.err, message("a.tf") + &message("c.tf") + error);
    assert_eq!(example.read("b.tf"), NEAR_MISS);
    for file in ["a.tf", "c.tf"] {
        assert_eq!(example.read(file), WELL_FORMED);
    }
    assert!(
        done.out.starts_with("warning[malformed-ignore]"),
        "{}",
        done.out
    );
    assert_eq!(read_files(&example).len(), 3);
}

#[test]
fn installed_modules_are_never_changed() {
    let example = Example::empty();
    let manifest = r#"{"Modules":[{"Key":"m","Source":"x","Dir":".terraform/modules/m"}]}"#;
    example.write(".terraform/modules/modules.json", manifest);
    example.write(".terraform/modules/m/main.tf", format!("{NEAR_MISS}{VPC}"));
    example.write(
        "main.tf",
        indoc! {r#"
            module "m" {
              source = "x"
            }
        "#},
    );
    #[cfg(unix)]
    std::os::unix::fs::symlink(".terraform/modules/m/main.tf", example.path("linked.tf")).unwrap();
    let before = read_files(&example);
    // On Unix, the symlink exposes the typo, which is reported but still not fixed.
    let done = fix(&example, &[]);
    assert_eq!(
        (done.code, done.err.as_str()),
        (Some(i32::from(cfg!(unix))), "")
    );
    assert_eq!(read_files(&example), before);
}

#[test]
fn gantrycd_hcl_is_fixed_first_and_its_settings_apply() {
    let example = Example::empty();
    let tags = indoc! {r#"
        resource "aws_vpc" "v" {
          tags = { "gantrycd:resource-identity" = null }
        }
    "#};
    example.write("main.tf", tags);
    example.write(
        "gantrycd.hcl",
        indoc! {r#"
            checks {
              bare-null = "of"
            }
        "#},
    );
    let done = fix(&example, &[]);
    assert_eq!(done.code, Some(0), "{done:?}");
    assert_eq!(
        example.read("gantrycd.hcl"),
        indoc! {r#"
            checks {
              bare-null = "off"
            }
        "#}
    );
    assert_eq!(example.read("main.tf"), tags);
}

#[test]
fn all_kinds_of_safe_fixes_are_applied() {
    let example = Example::empty();
    example.write(
        "main.tf",
        formatdoc! {r#"
            {NEAR_MISS}{VPC}resource "aws_vpc" "w" {{
              tags = {{ "gantrycd:resource-identity" = null }}
            }}
            resource "aws_vpc" "x" {{
              tags = {{ "gantrycd:resource-identity-relam" = "r" }}
            }}
        "#},
    );
    let done = fix(&example, &[]);
    assert_eq!(done.code, Some(0), "{done:?}");
    assert_eq!(
        example.read("main.tf"),
        formatdoc! {r#"
            {WELL_FORMED}{VPC}resource "aws_vpc" "w" {{
              tags = {{ "gantrycd:resource-identity" = "null" }}
            }}
            resource "aws_vpc" "x" {{
              tags = {{ "gantrycd:resource-identity-realm" = "r" }}
            }}
        "#}
    );
}

#[cfg(unix)]
#[test]
fn symlink_targets_outside_the_workspace_are_not_changed() {
    let (example, elsewhere) = (Example::empty(), Example::empty());
    elsewhere.write("shared.tf", format!("{NEAR_MISS}{VPC}"));
    std::os::unix::fs::symlink(elsewhere.path("shared.tf"), example.path("main.tf")).unwrap();
    let done = fix(&example, &[]);
    assert_eq!(done.code, Some(1), "{done:?}");
    assert_eq!(elsewhere.read("shared.tf"), format!("{NEAR_MISS}{VPC}"));
}
