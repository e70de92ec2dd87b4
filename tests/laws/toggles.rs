//! Rewrites a test workspace's edit so that it switches blocks off, for example with `count = 0`,
//! instead of deleting them. Terraform destroys the same objects either way, so `listed_law.rs`
//! requires that `check --since` still reports the rewritten edit, or says that it wasn't checked.
//!
//! An [`Edit`] has the edited files on disk, and their earlier contents in `base_files`.

use std::fs;
use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_base::files::FileVersion;
use gantrycd_base::text::Source;
use gantrycd_inputs::config::ConfigFile;
use indoc::formatdoc;

use crate::case::{append, list_files};
use crate::edit::Edit;

/// A way to switch a block off.
#[derive(Clone, Copy, Debug)]
pub enum Toggle {
    /// `count = var.create ? 1 : 0`, where the new variable defaults to false.
    Count,
    /// Like `Count`, but the variable has no default, so only the CI pipeline knows its value.
    UnknownCount,
    /// A `for_each` that is empty by default, with a `moved` block that points to one of its keys.
    ForEach,
    /// The block moves into a module that is off by default, with a `moved` block that says so.
    OptionalModule,
}

/// A resource or module call that the edit deletes from a root module.
struct DeletedBlock {
    address: String,
    text: String,
}

impl Toggle {
    pub const ALL: [Self; 4] = [
        Self::Count,
        Self::UnknownCount,
        Self::ForEach,
        Self::OptionalModule,
    ];

    /// Restores each block that `edit` deletes, but switched off in this way. Returns `None` if
    /// there is no such block. `complete` is the analysis of another copy of the workspace, which
    /// shows where the root modules are.
    pub fn apply(self, edit: Edit, complete: &Snapshot) -> Option<Edit> {
        let mut has_toggle = false;
        for (path, version) in &edit.base_files {
            let directory = path.parent()?;
            let name = directory.strip_prefix(edit.fixture.path("")).ok()?;
            let mut stacks = complete.stacks.iter_lazy();
            // Terragrunt units are left alone.
            let is_root_module = stacks.any(|it| {
                it.unit.is_none()
                    && it.module().is_some()
                    && *it.directory == complete.root.join(name)
            });
            if let FileVersion::Content(old) = version
                && is_root_module
                && path.extension() == Some("tf".as_ref())
            {
                for block in list_deleted_blocks(path, old) {
                    self.write(directory, &block);
                    has_toggle = true;
                }
            }
        }
        let mut edit = has_toggle.then_some(edit)?;
        // Record that the files written above didn't exist before the edit.
        for path in list_files(&edit.fixture.path("")) {
            if path.ends_with("toggled.tf") || path.ends_with("toggle.tf") {
                edit.base_files.insert(path, FileVersion::Missing);
            }
        }
        Some(edit)
    }

    /// Restores a deleted block in switched-off form. The block goes in `toggled.tf`, and the
    /// variable that controls it in `toggle.tf`.
    fn write(self, directory: &Path, DeletedBlock { address, text }: &DeletedBlock) {
        const COUNT: &str = "count = var.create ? 1 : 0";
        // Returns the deleted block with `argument` added at the top.
        let block_with = |argument: &str| {
            let (header, body) = text.split_once('{').unwrap();
            let body = body.strip_suffix('}').unwrap();
            formatdoc! {"
                {header}{{
                {argument}
                {body}
                }}
            "}
        };
        let moved_to = |to: String| {
            formatdoc! {"
                moved {{
                  from = {address}
                  to = {to}
                }}
            "}
        };
        // `switch` becomes `toggle.tf`, and `code` is added to `toggled.tf`.
        let mut switch = "variable \"create\" { default = false }\n".to_owned();
        let code = match self {
            Self::Count => block_with(COUNT),
            Self::UnknownCount => {
                switch = "variable \"create\" {}\n".to_owned();
                block_with(COUNT)
            }
            Self::ForEach => {
                switch = "variable \"create\" { default = {} }\n".to_owned();
                block_with("for_each = var.create") + &moved_to(format!(r#"{address}["main"]"#))
            }
            Self::OptionalModule => {
                switch += &formatdoc! {r#"
                    module "optional" {{
                      source = "./optional"
                      {COUNT}
                    }}
                "#};
                // The block moves one directory down, so adjust its relative paths.
                let moved_block = block_with("")
                    .replace("\"./", "\".././")
                    .replace("\"../", "\"../../");
                append(&directory.join("optional/toggled.tf"), &moved_block);
                moved_to(format!("module.optional[0].{address}"))
            }
        };
        fs::write(directory.join("toggle.tf"), switch).unwrap();
        append(&directory.join("toggled.tf"), &code);
    }
}

/// Lists the resources and module calls in `old`, the earlier contents of `path`, that no `.tf`
/// file in its directory mentions any longer. Blocks that already use `count` or `for_each` are
/// skipped.
fn list_deleted_blocks(path: &Path, old: &[u8]) -> Vec<DeletedBlock> {
    let file = ConfigFile::parse(path.into(), Source::new(&String::from_utf8_lossy(old)));
    let siblings = fs::read_dir(path.parent().unwrap()).unwrap();
    let code: String = siblings
        .map(|entry| entry.unwrap().path())
        .filter(|path| path.extension() == Some("tf".as_ref()))
        .map(|path| fs::read_to_string(path).unwrap_or_default())
        .collect();
    let blocks = file.blocks().filter_map(|block| {
        let labels = Vec::from_iter(block.labels.iter().map(|it| it.text));
        let address = match block.keyword {
            "resource" => labels.join("."),
            "module" => format!("module.{}", labels.first()?),
            _ => return None,
        };
        // A block isn't deleted if its header (`resource "TYPE" "NAME"`) is still in some file, or
        // if its address is, for example in a `moved` or `removed` block.
        let header = format!(r#"{} "{}""#, block.keyword, labels.join("\" \""));
        let is_repeated = ["count", "for_each"]
            .iter()
            .any(|name| file.body(block.id).attribute(name).is_some());
        let text = file.source().slice(block.span).trim_end().to_owned();
        (!is_repeated && !code.contains(&header) && !code.contains(&address))
            .then_some(DeletedBlock { address, text })
    });
    blocks.collect()
}
