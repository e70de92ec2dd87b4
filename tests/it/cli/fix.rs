//! Tests that `check --fix` applies safe fixes, such as correcting a typo in one of gantrycd's
//! comments or tags, and changes nothing else. It exits with 1 if any warnings or errors remain.

use std::fs;

use gantrycd_support::example::Example;
use indoc::{formatdoc, indoc};

use super::{Run, json, run};

/// An ignore comment with `.` instead of `:`, which `--fix` corrects to [`CORRECT_IGNORE`].
const MISSPELLED_IGNORE: &str = "# gantrycd.resource-identity: ignore=true\n";
const CORRECT_IGNORE: &str = "# gantrycd:resource-identity: ignore=true\n";
const VPC: &str = "resource \"aws_vpc\" \"v\" {}\n";

/// Returns the line that `--fix` prints after correcting a [`MISSPELLED_IGNORE`] in `path`.
fn fixed_message(path: &str) -> String {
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
    // There is no safe fix for this, because `maybe` could mean either value.
    let ambiguous_ignore = "# gantrycd:resource-identity: ignore=maybe\n";
    example.write(
        "a/main.tf",
        format!("{MISSPELLED_IGNORE}{VPC}{MISSPELLED_IGNORE}"),
    );
    example.write("b/main.tf", format!("{ambiguous_ignore}{VPC}"));
    let done = fix(&example, &[]);
    assert_eq!(done.code, Some(1));
    let twice = fixed_message("a/main.tf") + &fixed_message("a/main.tf");
    assert_eq!(done.err, twice);
    let fixed = format!("{CORRECT_IGNORE}{VPC}{CORRECT_IGNORE}");
    assert_eq!(example.read("a/main.tf"), fixed);
    assert_eq!(
        example.read("b/main.tf"),
        format!("{ambiguous_ignore}{VPC}")
    );
    assert_eq!(read_files(&example).len(), 2, "no temporary files");
    // The comment in `b` is still malformed. The last one in `a` is now correct, which reveals that
    // it isn't above a block.
    let has_warning = |code: &str| done.out.contains(&format!("warning[{code}]"));
    assert!(
        has_warning("malformed-ignore") && has_warning("misplaced-ignore"),
        "{}",
        done.out
    );

    // A second run has nothing left to fix.
    let before = read_files(&example);
    let again = fix(&example, &["--format", "json"]);
    assert_eq!((again.code, again.err.as_str()), (Some(1), ""));
    assert_eq!(json(&again)["summary"]["warnings"], 2);
    assert_eq!(read_files(&example), before);
}

#[test]
fn a_fixed_workspace_has_no_findings() {
    let example = Example::empty();
    example.write("main.tf", format!("{MISSPELLED_IGNORE}{VPC}"));
    let done = fix(&example, &["--format", "json"]);
    assert_eq!(
        (done.code, &*done.err),
        (Some(0), &*fixed_message("main.tf"))
    );
    assert_eq!(json(&done)["findings"], serde_json::json!([]));
    // `--quiet` applies the fix without printing anything.
    example.write("main.tf", format!("{MISSPELLED_IGNORE}{VPC}"));
    let done = fix(&example, &["--quiet"]);
    assert_eq!(
        (done.code, done.out, done.err),
        (Some(0), String::new(), String::new())
    );
    assert_eq!(example.read("main.tf"), format!("{CORRECT_IGNORE}{VPC}"));
}

#[test]
fn findings_that_are_filtered_out_are_not_fixed() {
    let example = Example::empty();
    example.write("gantrycd.hcl", "");
    for stack in ["a", "b"] {
        example.write(
            &format!("{stack}/main.tf"),
            format!("{MISSPELLED_IGNORE}{VPC}"),
        );
    }
    let before = read_files(&example);
    for flags in [["--exclude", "malformed-ignore"], ["--only", "syntax"]] {
        let done = fix(&example, &flags);
        assert_eq!((done.code, done.err.as_str()), (Some(0), ""));
        assert_eq!(read_files(&example), before);
    }
    // A path argument filters the fixes too.
    let done = fix(&example, &["b"]);
    assert_eq!((done.code, done.err), (Some(0), fixed_message("b/main.tf")));
    assert_eq!(
        example.read("a/main.tf"),
        format!("{MISSPELLED_IGNORE}{VPC}")
    );
}

#[test]
fn unsafe_fixes_are_not_applied() {
    // The example workspace has duplicates, whose fixes need a person's decision.
    let example = Example::copy();
    let before = read_files(&example);
    let done = fix(&example, &[]);
    assert_eq!((done.code, done.err.as_str()), (Some(1), ""));
    assert_eq!(read_files(&example), before);
}

#[test]
fn fixes_preserve_the_bom_line_endings_and_invalid_utf_8() {
    let example = Example::empty();
    // A byte order mark and an invalid byte precede the comment. After it come Windows line
    // endings, more invalid bytes, and a valid `é`.
    let file_with = |comment: &str| {
        let rest = b"\r\n# caf\xe9 \xff\r\nresource \"aws_vpc\" \"\xc3\xa9\" {}\r\n\r\n".to_vec();
        [b"\xef\xbb\xbf# \xe9 ", comment.as_bytes(), &rest].concat()
    };
    example.write(
        "main.tf",
        file_with("gantrycd:resource-identity ignore=OFF # why"),
    );
    let done = fix(&example, &[]);
    assert_eq!(done.code, Some(0), "{done:?}");
    let expected = file_with("gantrycd:resource-identity: ignore=false # why");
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
    example.write("shared/common.tf", format!("{MISSPELLED_IGNORE}{VPC}"));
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
    // The file is fixed once, and the usual message ends with "in both stacks that use it".
    let everywhere = " in both stacks that use it\n";
    let message = fixed_message("shared/common.tf").replace('\n', everywhere);
    assert_eq!(done.err, message);
    assert_eq!(
        example.read("shared/common.tf"),
        format!("{CORRECT_IGNORE}{VPC}")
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
        example.write(file, MISSPELLED_IGNORE);
    }
    let path = example.path("b.tf");
    let mut permissions = fs::metadata(&path).unwrap().permissions();
    permissions.set_readonly(true);
    fs::set_permissions(&path, permissions).unwrap();
    let done = fix(&example, &["--only", "malformed-ignore"]);
    assert_eq!(done.code, Some(2));
    let error = "error: b.tf: not fixed: the file is read-only\n";
    assert_eq!(
        done.err,
        fixed_message("a.tf") + &fixed_message("c.tf") + error
    );
    assert_eq!(example.read("b.tf"), MISSPELLED_IGNORE);
    for file in ["a.tf", "c.tf"] {
        assert_eq!(example.read(file), CORRECT_IGNORE);
    }
    assert!(
        done.out.starts_with("warning[malformed-ignore]"),
        "{}",
        done.out
    );
    assert_eq!(read_files(&example).len(), 3, "no temporary files");
}

#[test]
fn installed_modules_are_never_changed() {
    let example = Example::empty();
    let manifest = r#"{"Modules":[{"Key":"m","Source":"x","Dir":".terraform/modules/m"}]}"#;
    example.write(".terraform/modules/modules.json", manifest);
    example.write(
        ".terraform/modules/m/main.tf",
        format!("{MISSPELLED_IGNORE}{VPC}"),
    );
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
    let expected_code = if cfg!(unix) { 1 } else { 0 };
    assert_eq!((done.code, done.err.as_str()), (Some(expected_code), ""));
    assert_eq!(read_files(&example), before);
}

#[test]
fn fixing_a_typo_in_gantrycd_hcl_takes_effect_before_other_files_are_fixed() {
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
    // The unquoted `null` would be fixed too, but its check, `bare-null`, is now turned off.
    assert_eq!(example.read("main.tf"), tags);
}

/// The mistakes are the ignore comment, an unquoted `null`, and `relam` in a tag's key.
#[test]
fn misspelled_comments_and_tags_are_fixed_in_one_run() {
    let example = Example::empty();
    example.write(
        "main.tf",
        formatdoc! {r#"
            {MISSPELLED_IGNORE}{VPC}resource "aws_vpc" "w" {{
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
            {CORRECT_IGNORE}{VPC}resource "aws_vpc" "w" {{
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
    elsewhere.write("shared.tf", format!("{MISSPELLED_IGNORE}{VPC}"));
    std::os::unix::fs::symlink(elsewhere.path("shared.tf"), example.path("main.tf")).unwrap();
    let done = fix(&example, &[]);
    assert_eq!(done.code, Some(1), "{done:?}");
    assert_eq!(
        elsewhere.read("shared.tf"),
        format!("{MISSPELLED_IGNORE}{VPC}")
    );
}
