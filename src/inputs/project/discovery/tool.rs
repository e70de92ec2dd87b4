//! Determines whether a stack is applied with Terraform or OpenTofu, and with which version. This
//! affects whether `.tofu` files are read and which features, such as `removed` blocks, are
//! available.
//!
//! Neither program is run. The answer comes from the settings, the nearest `.opentofu-version` or
//! `.terraform-version` file, or the registry named in `.terraform.lock.hcl`, in that order. If
//! there are none, the registry named in the state shows which of them wrote it.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_base::files;

use crate::project::loading::manifest::allows_only_older;
use crate::project::loading::schemas::LockedProvider;
use crate::settings::Tool;

const LOCK_FILE: &str = ".terraform.lock.hcl";

/// The supported version files, each with its tool and the wording used to explain the choice. If a
/// directory has both, the first wins.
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

/// The Terraform or OpenTofu release and the providers that apply a stack, as far as its
/// [files](tool_files) specify them.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Toolchain {
    /// The tool, or `None` if that depends only on `PATH`.
    pub tool: Option<StackTool>,
    pub(crate) providers: Arc<[LockedProvider]>,
}

/// The program that applies a stack, either Terraform or OpenTofu, and its version if known.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct StackTool {
    pub tool: Tool,
    /// The major and minor version, if a version file specifies them.
    version: Option<(u32, u32)>,
}

impl StackTool {
    /// Determines the tool from `setting`, falling back to a version file and then the lock file.
    /// Returns `None` if none of them says, which leaves it up to `PATH`.
    pub(crate) fn find(setting: Option<Tool>, root: &Path, directory: &Path) -> Option<Self> {
        let tool = setting
            .or_else(|| Some(version_file_tool(root, directory)?.0))
            .or_else(|| lock_file_tool(directory))?;
        let version = read_version(tool, root, directory);
        Some(Self { tool, version })
    }

    /// Infers the tool that wrote a state from the address of a provider in it.
    pub fn for_provider(address: &str) -> Option<Self> {
        Some(Self {
            tool: find_registry_tool(address)?,
            version: None,
        })
    }

    /// Whether this version supports `removed` blocks with `destroy = false`. An unknown version is
    /// assumed to support them.
    pub fn can_forget(self) -> bool {
        !self.is_older_than(first_forgetting_version(self.tool))
    }

    /// Whether a `required_version` constraint allows a version that supports `removed` blocks with
    /// `destroy = false`. Assumes Terraform if `tool` is `None`.
    pub fn constraint_allows_removed_without_destroy(
        tool: Option<Self>,
        required_version: &str,
    ) -> bool {
        let (major, minor) = first_forgetting_version(tool.map_or(Tool::Terraform, |it| it.tool));
        !allows_only_older(required_version, &format!("{major}.{minor}.0"))
    }

    /// Whether the tool automatically moves a module's resources when `count` is added to or
    /// removed from its call. Returns `None` if that's unknown for this version.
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

/// Reads the major and minor version from a tool's nearest version file. Returns `None` if there's
/// no such file, or if it contains something like `latest`.
fn read_version(tool: Tool, root: &Path, directory: &Path) -> Option<(u32, u32)> {
    let (name, ..) = VERSION_FILES.iter().find(|file| file.1 == tool)?;
    let read = |directory: &Path| files::read_text(&directory.join(name)).ok();
    let text = directories_in(root, directory).find_map(read)?;
    let mut numbers = text.trim().trim_start_matches('v').split('.');
    Some((numbers.next()?.parse().ok()?, numbers.next()?.parse().ok()?))
}

/// Returns the paths of the version files and lock file that would select the tool for a stack in
/// `directory`. The files needn't exist.
pub(crate) fn tool_files(root: &Path, directory: &Path) -> Vec<PathBuf> {
    let version_files = directories_in(root, directory)
        .flat_map(|directory| VERSION_FILES.map(|(name, ..)| directory.join(name)));
    version_files.chain([directory.join(LOCK_FILE)]).collect()
}

/// Yields `directory` and its ancestors, up to and including `root`.
fn directories_in<'a>(root: &'a Path, directory: &'a Path) -> impl Iterator<Item = &'a Path> {
    directory
        .ancestors()
        .take_while(move |it| it.starts_with(root))
}

/// Returns the tool selected by the nearest version file between `directory` and `root`, along with
/// a phrase that explains the choice.
pub fn version_file_tool(root: &Path, directory: &Path) -> Option<(Tool, &'static str)> {
    directories_in(root, directory).find_map(|directory| {
        let (_, tool, reason) = VERSION_FILES
            .iter()
            .find(|(name, ..)| directory.join(name).is_file())?;
        Some((*tool, *reason))
    })
}

/// Infers which tool wrote a directory's lock file from the registry host in its provider
/// addresses.
pub fn lock_file_tool(directory: &Path) -> Option<Tool> {
    let lock = files::read_text(&directory.join(LOCK_FILE)).ok()?;
    let providers = lock.lines().filter_map(|it| it.strip_prefix("provider \""));
    let tools: Vec<_> = providers.filter_map(find_registry_tool).collect();
    [Tool::Tofu, Tool::Terraform]
        .into_iter()
        .find(|it| tools.contains(it))
}

/// Returns the tool whose default registry a provider's address names.
fn find_registry_tool(provider: &str) -> Option<Tool> {
    match provider.split_once('/')?.0 {
        "registry.opentofu.org" => Some(Tool::Tofu),
        "registry.terraform.io" => Some(Tool::Terraform),
        _ => None,
    }
}
