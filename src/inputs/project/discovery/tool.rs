//! Finds out whether OpenTofu or Terraform applies a stack, from files of the repository.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_base::files;

use crate::project::loading::manifest::allows_only_older;
use crate::project::loading::schemas::LockedProvider;
use crate::settings::Tool;

const LOCK_FILE: &str = ".terraform.lock.hcl";

/// The names of version files. In one directory, the first one counts.
const VERSION_FILES: [(&str, Tool, &str); 2] = [
    (
        ".opentofu-version",
        Tool::Tofu,
        "`.opentofu-version` requires",
    ),
    (
        ".terraform-version",
        Tool::Terraform,
        "`.terraform-version` requires",
    ),
];

/// The programs that apply a stack, as far as its [files](tool_files) name them.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Toolchain {
    /// `None` if only `PATH` decides.
    pub tool: Option<StackTool>,
    pub(crate) providers: Arc<[LockedProvider]>,
}

/// The tool that applies a stack.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct StackTool {
    pub tool: Tool,
    /// The major and minor version, if a version file names them.
    version: Option<(u32, u32)>,
}

impl StackTool {
    /// The tool of the setting, else of a version file, else of the lock file. `None` if only `PATH`
    /// decides.
    pub(crate) fn find(setting: Option<Tool>, root: &Path, directory: &Path) -> Option<Self> {
        let tool = setting
            .or_else(|| Some(version_file_tool(root, directory)?.0))
            .or_else(|| lock_file_tool(directory))?;
        let version = read_version(tool, root, directory);
        Some(Self { tool, version })
    }

    /// Whether it accepts `removed` blocks with `destroy = false`.
    pub fn can_forget(self) -> bool {
        !self.is_older_than(first_forgetting_version(self.tool))
    }

    /// Whether `required_version` allows a version that accepts such blocks.
    pub fn may_forget_with(tool: Option<Self>, required_version: &str) -> bool {
        let (major, minor) = first_forgetting_version(tool.map_or(Tool::Terraform, |it| it.tool));
        !allows_only_older(required_version, &format!("{major}.{minor}.0"))
    }

    /// Whether it moves the resources of a module call that gains or loses `count`. `None` if this is
    /// unknown for its version.
    pub fn moves_counted_modules(self) -> Option<bool> {
        match self.tool {
            Tool::Terraform => Some(false),
            Tool::Tofu => (!self.is_older_than((1, 11))).then_some(true),
        }
    }

    pub(crate) fn is_older_than(self, version: (u32, u32)) -> bool {
        self.version.is_some_and(|own| own < version)
    }
}

fn first_forgetting_version(tool: Tool) -> (u32, u32) {
    match tool {
        Tool::Terraform => (1, 7),
        Tool::Tofu => (1, 10),
    }
}

/// The version in the nearest version file of a tool. `None` for a text such as `latest`.
fn read_version(tool: Tool, root: &Path, directory: &Path) -> Option<(u32, u32)> {
    let (name, ..) = VERSION_FILES.iter().find(|file| file.1 == tool)?;
    let read = |directory: &Path| files::read_text(&directory.join(name)).ok();
    let text = directories_in(root, directory).find_map(read)?;
    let mut numbers = text.trim().trim_start_matches('v').split('.');
    Some((numbers.next()?.parse().ok()?, numbers.next()?.parse().ok()?))
}

/// The files that decide which tool applies the stack in a directory, if they exist.
pub(crate) fn tool_files(root: &Path, directory: &Path) -> Vec<PathBuf> {
    let version_files = directories_in(root, directory)
        .flat_map(|directory| VERSION_FILES.map(|(name, ..)| directory.join(name)));
    version_files.chain([directory.join(LOCK_FILE)]).collect()
}

/// The directory and those above it in the workspace.
fn directories_in<'a>(root: &'a Path, directory: &'a Path) -> impl Iterator<Item = &'a Path> {
    directory
        .ancestors()
        .take_while(move |it| it.starts_with(root))
}

/// The tool of the nearest version file, in the stack's directory or above it in the workspace,
/// and the reason for it.
pub fn version_file_tool(root: &Path, directory: &Path) -> Option<(Tool, &'static str)> {
    directories_in(root, directory).find_map(|directory| {
        let (_, tool, reason) = VERSION_FILES
            .iter()
            .find(|(name, ..)| directory.join(name).is_file())?;
        Some((*tool, *reason))
    })
}

/// The tool that wrote the lock file, according to the registry of the providers.
pub fn lock_file_tool(directory: &Path) -> Option<Tool> {
    let lock = files::read_text(&directory.join(LOCK_FILE)).ok()?;
    let has_registry = |registry: &str| {
        let provider = format!("provider \"{registry}/");
        lock.lines().any(|line| line.starts_with(&provider))
    };
    if has_registry("registry.opentofu.org") {
        return Some(Tool::Tofu);
    }
    has_registry("registry.terraform.io").then_some(Tool::Terraform)
}
