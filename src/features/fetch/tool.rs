//! Chooses whether to run `tofu` or `terraform` for a stack.
//!
//! The `tool` setting takes precedence, followed by a version file such as `.terraform-version`,
//! the lock file, and finally the order of `PATH`.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use gantrycd_base::programs::{find_program_in, search_directories};
use gantrycd_inputs::project::{lock_file_tool, version_file_tool};
use gantrycd_inputs::settings::Tool;

pub(super) struct InstalledTools {
    /// The Terraform and OpenTofu executables found, in `PATH` order.
    programs: Vec<(Tool, PathBuf)>,
}

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum MissingTool {
    /// A specific tool is required but not installed. The string says what requires it.
    #[error("{1} `{tool}`, which is not on the PATH", tool = .0.as_str())]
    Required(Tool, &'static str),
    #[error("neither `tofu` nor `terraform` is on the PATH")]
    Any,
}

impl InstalledTools {
    pub(super) fn from_environment() -> Self {
        Self::from_path(&std::env::var_os("PATH").unwrap_or_default())
    }

    fn from_path(path: &OsStr) -> Self {
        let mut programs = Vec::new();
        for directory in search_directories(path) {
            for tool in [Tool::Tofu, Tool::Terraform] {
                programs.extend(find_tool_in(&directory, tool).map(|program| (tool, program)));
            }
        }
        Self { programs }
    }

    fn find(&self, tool: Tool) -> Option<(Tool, &Path)> {
        let (_, program) = self
            .programs
            .iter()
            .find(|(installed, _)| *installed == tool)?;
        Some((tool, program))
    }

    /// Chooses the tool for the stack in `directory`. `setting` is the user's `tool` setting, if
    /// any.
    pub(super) fn select(
        &self,
        root: &Path,
        directory: &Path,
        setting: Option<Tool>,
    ) -> Result<(Tool, &Path), MissingTool> {
        let required = setting.map(|tool| (tool, "the `tool` setting requires"));
        if let Some((tool, reason)) = required.or_else(|| version_file_tool(root, directory)) {
            return self.find(tool).ok_or(MissingTool::Required(tool, reason));
        }
        // Prefer the tool that wrote the lock file, but don't require it, since either can read the
        // state.
        let locked = lock_file_tool(directory).and_then(|tool| self.find(tool));
        locked.or_else(|| self.first()).ok_or(MissingTool::Any)
    }

    /// Returns the first tool found on the `PATH`.
    pub(super) fn first(&self) -> Option<(Tool, &Path)> {
        let (tool, program) = self.programs.first()?;
        Some((*tool, program))
    }
}

/// Finds a tool's executable in a directory. The `setup-terraform` and `setup-opentofu` GitHub
/// actions rename it to `NAME-bin` and install a wrapper under the original name. We bypass the
/// wrapper, because it would copy the state into the step's outputs.
fn find_tool_in(directory: &Path, tool: Tool) -> Option<PathBuf> {
    let name = tool.as_str();
    let wrapped = find_program_in(directory, &format!("{name}-bin"));
    // The wrapper has no extension, even on Windows.
    let wrapped = wrapped.filter(|_| directory.join(name).is_file());
    wrapped.or_else(|| find_program_in(directory, name))
}

#[cfg(all(test, unix))]
mod tests {
    use std::fs;
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;

    struct ToolFixture(tempfile::TempDir);

    impl ToolFixture {
        fn new(programs: &[&str], files: &[(&str, &str)]) -> Self {
            let disk = Self(tempfile::tempdir().unwrap());
            for program in programs {
                disk.write(program, "");
                let executable = fs::Permissions::from_mode(0o755);
                fs::set_permissions(disk.0.path().join(program), executable).unwrap();
            }
            for (file, text) in files {
                disk.write(file, text);
            }
            disk
        }

        fn write(&self, file: &str, text: &str) {
            let path = self.0.path().join(file);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }

        fn tool(&self, set: Option<Tool>) -> Result<String, String> {
            let root = self.0.path().join("w");
            let path =
                std::env::join_paths(["first", "second"].map(|name| self.0.path().join(name)));
            let tools = InstalledTools::from_path(&path.unwrap());
            let found = tools.select(&root, &root.join("live/a"), set);
            let relative = |path: &Path| {
                path.strip_prefix(self.0.path())
                    .unwrap()
                    .display()
                    .to_string()
            };
            found
                .map(|(_, program)| relative(program))
                .map_err(|it| it.to_string())
        }
    }

    const BOTH: [&str; 2] = ["first/terraform", "second/tofu"];

    #[test]
    fn settings_win_over_files_and_files_over_path() {
        let lock = "provider \"registry.opentofu.org/hashicorp/aws\" {\n}\n";
        let files = [
            ("w/.terraform-version", "1.11.4\n"),
            ("w/live/a/.terraform.lock.hcl", lock),
        ];
        let all = ToolFixture::new(&BOTH, &files);
        assert_eq!(all.tool(Some(Tool::Tofu)).unwrap(), "second/tofu");
        assert_eq!(all.tool(None).unwrap(), "first/terraform");
        all.write("w/live/.opentofu-version", "1.8.0\n");
        assert_eq!(
            all.tool(None).unwrap(),
            "second/tofu",
            "the nearest version file counts"
        );
        assert_eq!(
            ToolFixture::new(&BOTH, &files[1..]).tool(None).unwrap(),
            "second/tofu"
        );
        assert_eq!(
            ToolFixture::new(&BOTH, &[]).tool(None).unwrap(),
            "first/terraform"
        );
        let both = ToolFixture::new(&["first/terraform", "first/tofu"], &[]);
        assert_eq!(both.tool(None).unwrap(), "first/tofu");
    }

    #[test]
    fn a_required_tool_that_is_not_installed_is_missing() {
        let disk = ToolFixture::new(&["first/tofu"], &[("w/.terraform-version", "")]);
        assert_eq!(
            disk.tool(None).unwrap_err(),
            "`.terraform-version` requires `terraform`, which is not on the PATH"
        );
        assert_eq!(
            disk.tool(Some(Tool::Terraform)).unwrap_err(),
            "the `tool` setting requires `terraform`, which is not on the PATH"
        );
        let lock = "provider \"registry.terraform.io/hashicorp/aws\" {\n}\n";
        let only_locked =
            ToolFixture::new(&["first/tofu"], &[("w/live/a/.terraform.lock.hcl", lock)]);
        assert_eq!(only_locked.tool(None).unwrap(), "first/tofu");
        assert_eq!(
            ToolFixture::new(&[], &[("first/tofu", "no program")])
                .tool(None)
                .unwrap_err(),
            "neither `tofu` nor `terraform` is on the PATH"
        );
    }

    #[test]
    fn programs_in_the_workspace_are_never_run() {
        let disk = ToolFixture::new(&["w/live/a/tofu", "w/live/a/bin/tofu"], &[]);
        for path in [".", "", "bin", "live/a"] {
            let found = InstalledTools::from_path(OsStr::new(path)).programs;
            assert!(found.is_empty(), "{path}");
        }
        drop(disk);
    }
}
