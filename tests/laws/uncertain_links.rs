//! Rewrites a test workspace for the invariants in `owner_laws.rs`, so that it is harder to tell
//! which stack owns the object that a consumer refers to.
//!
//! An [`Edit`] has the edited files on disk, and their earlier contents in `base_files`. Each
//! function returns `None` if it doesn't apply to the workspace.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use gantrycd_base::files::FileVersion;
use gantrycd_base::text::Source;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::project::StackId;
use indoc::{formatdoc, indoc};
use regex::Regex;

use crate::case::{append, list_files};
use crate::deployed_laws::Pair;
use crate::edit::{Edit, declare_without_scope, is_code};
use crate::views::{ACCOUNT, to_other_account};

/// Matches an argument or tag that names an object, up to its closing quote.
pub static NAME: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"(\b(?:name|Name|bucket)\s*=\s*")([\w/.-]+)""#).unwrap());

/// Lists the directories of the root modules, leaving out Terragrunt units.
fn list_root_modules(edit: &Edit) -> BTreeSet<PathBuf> {
    let snapshot = edit.fixture.snapshot();
    let stacks = snapshot.stacks.iter_lazy();
    stacks
        .filter(|it| it.unit.is_none() && it.module().is_some())
        .map(|it| edit.fixture.path(&snapshot.relative(&it.directory)))
        .collect()
}

/// Returns a root module's directory, unless other stacks are in it or below it.
fn find_own_directory(edit: &Edit, stack: StackId) -> Option<PathBuf> {
    let directory = edit.fixture.path(stack.name());
    let roots = list_root_modules(edit);
    let below = roots.iter().filter(|it| it.starts_with(&directory));
    (stack.name() != "." && below.eq([&directory])).then_some(directory)
}

/// Whether `gantrycd.hcl` sets an AWS account.
fn sets_account(edit: &Edit) -> bool {
    fs::read_to_string(edit.fixture.path("gantrycd.hcl")).is_ok_and(|it| it.contains("aws ="))
}

/// Replaces each top-level block for which `rewrite` returns a new text. It receives the block's
/// keyword and text.
pub fn rewrite_blocks(
    path: &Path,
    text: &str,
    rewrite: impl Fn(&str, &str) -> Option<String>,
) -> String {
    let file = ConfigFile::parse(path.into(), Source::new(text));
    let mut text = text.to_owned();
    for block in Vec::from_iter(file.blocks()).iter().rev() {
        if let Some(new) = rewrite(block.keyword, &text[block.span.range()]) {
            text.replace_range(block.span.range(), &new);
        }
    }
    text
}

/// Replaces the names in all resources and data sources, as in `Regex::replace_all`.
fn replace_names(path: &Path, text: &str, replacement: &str) -> String {
    rewrite_blocks(path, text, |keyword, block| {
        let has_object = ["resource", "data", "module"].contains(&keyword)
            && !block.contains("terraform_remote_state")
            && !block.contains("filter");
        has_object.then(|| NAME.replace_all(block, replacement).into_owned())
    })
}

/// Appends a variable without a value to each name, so that `"jobs"` becomes
/// `"jobs${var.name_suffix}"`. The state still fits, since the value may be empty.
pub fn with_unknown_names(mut edit: Edit) -> Option<Edit> {
    let roots = list_root_modules(&edit);
    edit.rewrite_code(|path, text| match path.parent() {
        Some(directory) if roots.contains(directory) => {
            replace_names(path, text, r#"$1$2$${var.name_suffix}""#)
        }
        _ => text.to_owned(),
    });
    for directory in &roots {
        append(
            &directory.join("name_suffix.tf"),
            "variable \"name_suffix\" {}\n",
        );
    }
    (!roots.is_empty()).then_some(edit)
}

/// Gives each root module a backend file per environment, with a naming scheme that only `init`
/// recognizes. There is only one environment if two would collide, for example in one project.
pub fn add_environments(mut edit: Edit) -> Option<Edit> {
    let roots = list_root_modules(&edit);
    let files = list_files(&edit.fixture.path("")).into_iter();
    let code = String::from_iter(files.flat_map(fs::read_to_string));
    if roots.is_empty() || code.contains("backend") {
        return None;
    }
    let mut environments = vec!["prod"];
    if code.contains(r#"provider "aws""#) && !code.contains("bucket") && !sets_account(&edit) {
        edit.rewrite_code(|_, text| ACCOUNT.replace_all(text, "").into_owned());
        environments.push("dev");
    }
    for directory in &roots {
        let name = directory.file_name()?.display();
        append(
            &directory.join("backend.tf"),
            "terraform {\n  backend \"s3\" {}\n}\n",
        );
        for environment in &environments {
            append(
                &directory.join(format!("backends/{environment}.{name}.tfbackend")),
                &formatdoc! {r#"
                    bucket = "states-{environment}"
                    key    = "{name}.tfstate"
                    region = "eu-west-1"
                "#},
            );
        }
    }
    Some(edit)
}

/// Adds two copies of the owner's base revision, both named after the consumer. One gives its
/// objects other names, and the other uses other credentials. The edit also gains a module call.
pub fn add_bystanders(mut edit: Edit, (owner, consumer): Pair) -> Option<Edit> {
    let directory = find_own_directory(&edit, owner)?;
    find_own_directory(&edit, consumer)?;
    let mut code = String::new();
    for path in BTreeSet::from_iter(
        list_files(&directory)
            .into_iter()
            .chain(edit.base_files.keys().cloned()),
    ) {
        if is_code(&path) && path.parent() == Some(&directory) {
            code += &match edit.base_files.get(&path) {
                Some(FileVersion::Content(bytes)) => String::from_utf8_lossy(bytes).into_owned(),
                Some(_) => continue,
                None => fs::read_to_string(&path).ok()?,
            };
        }
    }
    let path = Path::new("main.tf");
    // Only the owner's own resources can be renamed, and the copies must not share its state.
    let code = rewrite_blocks(path, &code, |keyword, _| {
        ["terraform", "module", "import"]
            .contains(&keyword)
            .then(String::new)
    });
    let renamed = rewrite_blocks(path, &code, |keyword, block| {
        (keyword == "resource").then(|| rename_or_drop(block))
    });
    let mut copies = vec![("worker", renamed)];
    if code.contains(r#"provider "aws""#) {
        // A generated ID is unique, so the copy can't refer to the same VPC.
        let code = code.replace("\"vpc-", "\"vpc-0");
        copies.push(("partner", to_other_account(&code)));
    }
    for (suffix, code) in copies {
        let name = format!("{}-{suffix}", consumer.name());
        append(&edit.fixture.path(&name).join(path), &code);
        let declaration = match suffix {
            "partner" if sets_account(&edit) => {
                format!("\nstack {name:?} {{ scopes = {{ aws = \"909022223333\" }} }}\n")
            }
            _ => declare_without_scope(&name),
        };
        append(&edit.fixture.path("gantrycd.hcl"), &declaration);
    }
    let call = directory.join("alerts.tf");
    append(
        &call,
        indoc! {r#"
            module "unrelated_alerts" {
              source = "git::https://shop.example/alerts"
            }
        "#},
    );
    edit.base_files.insert(call, FileVersion::Missing);
    Some(edit)
}

/// Prefixes the names in a resource. One that has no such name is dropped, because it would remain
/// a true copy.
fn rename_or_drop(block: &str) -> String {
    static START: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r#"\b(name|Name|bucket|creation_token)\s*=\s*""#).unwrap());
    if START.is_match(block) {
        START.replace_all(block, "${0}unrelated-").into_owned()
    } else {
        String::new()
    }
}

/// Deletes every resource, module call and output in a stack's root module.
pub fn delete_blocks(mut edit: Edit, stack: StackId) -> Option<Edit> {
    let directory = find_own_directory(&edit, stack)?;
    for path in list_files(&directory) {
        if is_code(&path) && path.parent() == Some(&directory) {
            let old = fs::read_to_string(&path).ok()?;
            let new = rewrite_blocks(&path, &old, |keyword, _| {
                ["resource", "module", "output", "import", "moved"]
                    .contains(&keyword)
                    .then(String::new)
            });
            edit.set_versions(&path, &old, &new);
        }
    }
    Some(edit)
}

pub fn delete_directory(mut edit: Edit, stack: StackId) -> Option<Edit> {
    let directory = find_own_directory(&edit, stack)?;
    for path in list_files(&directory) {
        let old = FileVersion::Content(fs::read(&path).ok()?.into());
        edit.base_files.insert(path, old);
    }
    fs::remove_dir_all(directory).unwrap();
    Some(edit)
}
