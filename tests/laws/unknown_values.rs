//! Rewrites a test workspace's edit so that it depends on a value that only the CI pipeline knows.
//! The analysis may then be unable to tell what the edit does, and `listed_law.rs` requires it to
//! say so instead of passing silently.
//!
//! An [`Edit`] has the edited files on disk, and their earlier contents in `base_files`. In each
//! function, `complete` is the analysis of the original workspace.

use std::fs;
use std::path::PathBuf;
use std::sync::LazyLock;

use gantrycd_analysis::Snapshot;
use gantrycd_base::files::FileVersion;
use regex::Regex;

use crate::case::append;
use crate::edit::Edit;

/// Matches a line that sets an argument to a literal. For `size = 3 }`, it captures `size = `, `3`
/// and ` }`.
static LITERAL: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"^(.*=\s*)("[^"$]*"|\d+|true|false)([\s}]*)$"#).unwrap());

/// Both versions of an edited file in a root module.
struct EditedFile {
    path: PathBuf,
    old: String,
    new: String,
}

/// Replaces each edited literal with a variable, and puts its old and new values in the two
/// versions of `passed.tfvars`. Nothing in `gantrycd.hcl` says which stack uses that file, as if
/// the pipeline passed it with `-var-file`. Returns `None` if the edit can't be rewritten this way.
pub fn with_unassigned_var_file(mut edit: Edit, complete: &Snapshot) -> Option<Edit> {
    let file = find_edited_file(&edit, complete)?;
    // The variable declarations, and the old and new contents of `passed.tfvars`.
    let (mut variables, mut old, mut new) = (String::new(), String::new(), String::new());
    let code = file.replace_literals(|before, after| {
        let name = format!("passed_{}", variables.lines().count());
        variables += &format!("variable \"{name}\" {{}}\n");
        old += &format!("{name} = {before}\n");
        new += &format!("{name} = {after}\n");
        format!("var.{name}")
    })?;
    fs::write(&file.path, code + &variables).unwrap();
    // The `.tf` file is now the same in both revisions.
    edit.base_files.remove(&file.path);
    edit.set_versions(&file.path.with_file_name("passed.tfvars"), &old, &new);
    Some(edit)
}

/// Rewrites the edit so that it only changes a condition on a variable without a value.
///
/// For example, an edit from `name = "a"` to `name = "b"` becomes:
///
/// - Before: `name = var.pipeline_stage == "prod" ? "a" : "b"`
/// - After: `name = var.pipeline_stage == "dev" ? "a" : "b"`
///
/// A deleted resource is kept instead, with a `count` whose condition changes in the same way.
/// Returns `None` for any other kind of edit.
pub fn with_unknown_condition(mut edit: Edit, complete: &Snapshot) -> Option<Edit> {
    const CONDITION: &str = r#"var.pipeline_stage == "prod""#;
    let file = find_edited_file(&edit, complete)?;
    let old = file
        .replace_literals(|before, after| format!("{CONDITION} ? {before} : {after}"))
        .or_else(|| file.add_to_deleted_resources(&format!("count = {CONDITION} ? 1 : 0")))?;
    let new = old.replace(CONDITION, &CONDITION.replace("prod", "dev"));
    edit.set_versions(&file.path, &old, &new);
    append(
        &file.path.with_file_name("pipeline_stage.tf"),
        "variable \"pipeline_stage\" {}\n",
    );
    Some(edit)
}

/// Returns the first `.tf` file that the edit modifies in a stack's own directory.
fn find_edited_file(edit: &Edit, complete: &Snapshot) -> Option<EditedFile> {
    edit.base_files.iter().find_map(|(path, version)| {
        let FileVersion::Content(old) = version else {
            return None;
        };
        let directory = complete
            .root
            .join(path.parent()?.strip_prefix(edit.fixture.path("")).ok()?);
        let is_root = complete
            .stacks
            .iter_lazy()
            .any(|it| *it.directory == directory);
        let file = EditedFile {
            path: path.clone(),
            old: String::from_utf8(old.to_vec()).ok()?,
            new: fs::read_to_string(path).ok()?,
        };
        (is_root && path.extension()? == "tf").then_some(file)
    })
}

impl EditedFile {
    /// Returns the file's text with each edited literal replaced by `replace(old, new)`, or `None`
    /// if the file has any other kind of edit.
    fn replace_literals(&self, mut replace: impl FnMut(&str, &str) -> String) -> Option<String> {
        if self.old.lines().count() != self.new.lines().count() {
            return None;
        }
        let mut code = String::new();
        let mut allows_variables = false;
        for (old, new) in self.old.lines().zip(self.new.lines()) {
            // An unindented line starts a block, and two kinds of block can't refer to variables.
            if new.starts_with(char::is_alphabetic) {
                allows_variables = !new.starts_with("terraform") && !new.starts_with("variable");
            }
            if old == new {
                code += new;
            } else {
                let (_, [old_prefix, old_value, _]) = LITERAL.captures(old)?.extract();
                let (_, [prefix, new_value, suffix]) = LITERAL.captures(new)?.extract();
                // Terraform requires these arguments to be literals.
                let is_static = ["source", "version", "destroy"]
                    .iter()
                    .any(|it| prefix.trim().starts_with(it));
                if old_prefix != prefix || !allows_variables || is_static {
                    return None;
                }
                code.extend([prefix, replace(old_value, new_value).as_str(), suffix]);
            }
            code.push('\n');
        }
        Some(code)
    }

    /// Returns the old text with `argument` added to each resource that the edit deletes. Returns
    /// `None` if the edit does anything else, or if the file already uses `count` or `for_each`.
    fn add_to_deleted_resources(&self, argument: &str) -> Option<String> {
        let is_deleted = |line: &&str| {
            line.starts_with("resource") && line.ends_with('{') && !self.new.contains(line)
        };
        let mut code = self.old.clone();
        for header in self.old.lines().filter(is_deleted) {
            code = code.replace(header, &format!("{header}\n  {argument}"));
        }
        let only_deletes = self.new.lines().all(|line| self.old.contains(line));
        let is_repeated = self.old.contains(" count ") || self.old.contains(" for_each ");
        (code != self.old && only_deletes && !is_repeated).then_some(code)
    }
}
