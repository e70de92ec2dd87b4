//! Rewrites a case's edit so that it depends on a value that only the CI pipeline knows. The
//! analysis may then be unable to tell what the edit does, and the `listed` invariant requires it
//! to say so instead of passing silently.
//!
//! In each function, `whole` is the analysis of the original case.

use std::fs;
use std::path::PathBuf;
use std::sync::LazyLock;

use gantrycd_analysis::Snapshot;
use gantrycd_base::files::FileVersion;
use regex::Regex;

use crate::case::append;
use crate::edit::Edit;

/// An argument with a literal value, split into the text before it, the value and the rest.
static LITERAL: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"^(.*=\s*)("[^"$]*"|\d+|true|false)([\s}]*)$"#).unwrap());

/// Both versions of an edited file in a root module.
struct EditedFile {
    path: PathBuf,
    old: String,
    new: String,
}

/// Moves each edited literal into `passed.tfvars`, a variable file that no setting mentions, so
/// that the edit changes that file instead. Returns `None` if the edit can't be rewritten this way.
pub fn with_unassigned_var_file(mut edit: Edit, whole: &Snapshot) -> Option<Edit> {
    let file = find_edited_file(&edit, whole)?;
    let (mut variables, mut old, mut new) = (String::new(), String::new(), String::new());
    let code = file.replace_literals(|before, after| {
        let name = format!("passed_{}", variables.lines().count());
        variables += &format!("variable \"{name}\" {{}}\n");
        old += &format!("{name} = {before}\n");
        new += &format!("{name} = {after}\n");
        format!("var.{name}")
    })?;
    fs::write(&file.path, code + &variables).unwrap();
    edit.older.remove(&file.path);
    edit.set_versions(&file.path.with_file_name("passed.tfvars"), &old, &new);
    Some(edit)
}

/// Rewrites the edit so that it only changes a condition on a variable without a value.
///
/// Changing `"a"` to `"b"` becomes changing `"prod"` to `"dev"` in
/// `var.pipeline_stage == "prod" ? "a" : "b"`, and a deleted resource gets a `count` with the same
/// condition. Returns `None` for any other kind of edit.
pub fn with_unknown_condition(mut edit: Edit, whole: &Snapshot) -> Option<Edit> {
    const CONDITION: &str = r#"var.pipeline_stage == "prod""#;
    let file = find_edited_file(&edit, whole)?;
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
fn find_edited_file(edit: &Edit, whole: &Snapshot) -> Option<EditedFile> {
    edit.older.iter().find_map(|(path, version)| {
        let FileVersion::Content(old) = version else {
            return None;
        };
        let directory = whole
            .root
            .join(path.parent()?.strip_prefix(edit.fixture.path("")).ok()?);
        let is_root = whole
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
            if new.starts_with(char::is_alphabetic) {
                allows_variables = !new.starts_with("terraform") && !new.starts_with("variable");
            }
            if old == new {
                code += new;
            } else {
                let (old, new) = (LITERAL.captures(old)?, LITERAL.captures(new)?);
                let is_static = ["source", "version", "destroy"]
                    .iter()
                    .any(|it| new[1].trim().starts_with(it));
                if old[1] != new[1] || !allows_variables || is_static {
                    return None;
                }
                code.extend([&new[1], &replace(&old[2], &new[2]), &new[3]]);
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
