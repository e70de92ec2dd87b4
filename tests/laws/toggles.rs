//! Rewrites a case's edit so that it switches blocks off, for example with `count = 0`, instead of
//! deleting them. Terraform destroys the same objects either way, so the `toggle` invariant in
//! `listed_law.rs` requires that the rewritten edit doesn't pass silently.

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
    /// A `for_each` that is empty by default, with a `moved` block to one of its keys.
    ForEach,
    /// A `moved` block into a module that is off by default.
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

    /// Returns the rewritten edit, or `None` if it deletes no block with a single instance. `whole`
    /// is the analysis of the complete case, which shows where the root modules are.
    pub fn apply(self, edit: Edit, whole: &Snapshot) -> Option<Edit> {
        let mut has_toggle = false;
        for (path, version) in &edit.older {
            let directory = path.parent()?;
            let name = directory.strip_prefix(edit.fixture.path("")).ok()?;
            let mut stacks = whole.stacks.iter_lazy();
            let is_root = stacks.any(|it| {
                it.unit.is_none() && it.module().is_some() && *it.directory == whole.root.join(name)
            });
            if let FileVersion::Content(old) = version
                && is_root
                && path.extension() == Some("tf".as_ref())
            {
                for block in list_deleted_blocks(path, old) {
                    self.write(directory, &block);
                    has_toggle = true;
                }
            }
        }
        let mut edit = has_toggle.then_some(edit)?;
        for path in list_files(&edit.fixture.path("")) {
            if path.ends_with("toggled.tf") || path.ends_with("toggle.tf") {
                edit.older.insert(path, FileVersion::Missing);
            }
        }
        Some(edit)
    }

    /// Restores a deleted block in switched-off form. The block goes in `toggled.tf`, and the
    /// variable that controls it in `toggle.tf`.
    fn write(self, directory: &Path, DeletedBlock { address, text }: &DeletedBlock) {
        const COUNT: &str = "count = var.create ? 1 : 0";
        let with = |argument: &str| {
            let (header, body) = text.split_once('{').unwrap();
            let body = body.strip_suffix('}').unwrap();
            formatdoc! {"
                {header}{{
                {argument}
                {body}
                }}
            "}
        };
        let moved = |to: String| {
            formatdoc! {"
                moved {{
                  from = {address}
                  to = {to}
                }}
            "}
        };
        let mut variable = "variable \"create\" { default = false }\n".to_owned();
        let code = match self {
            Self::Count => with(COUNT),
            Self::UnknownCount => {
                variable = "variable \"create\" {}\n".to_owned();
                with(COUNT)
            }
            Self::ForEach => {
                variable = "variable \"create\" { default = {} }\n".to_owned();
                with("for_each = var.create") + &moved(format!(r#"{address}["main"]"#))
            }
            Self::OptionalModule => {
                variable += &formatdoc! {r#"
                    module "optional" {{
                      source = "./optional"
                      {COUNT}
                    }}
                "#};
                // The block moves one directory down, so adjust its relative paths.
                let inner = with("")
                    .replace("\"./", "\".././")
                    .replace("\"../", "\"../../");
                append(&directory.join("optional/toggled.tf"), &inner);
                moved(format!("module.optional[0].{address}"))
            }
        };
        fs::write(directory.join("toggle.tf"), variable).unwrap();
        append(&directory.join("toggled.tf"), &code);
    }
}

/// Lists the blocks in `old` that no file in the directory of `path` mentions any longer.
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
