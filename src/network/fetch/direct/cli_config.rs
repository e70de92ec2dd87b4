//! The user's settings for `terraform` and `tofu`: the token and the services of a host.

use std::path::PathBuf;

use serde_json::Value as Json;

use super::arguments::{BackendArguments, user_directory, variable};
use super::{DirectError, DirectResult};

/// It has no `Debug`, because it contains tokens.
pub(super) struct CliConfig {
    /// The content of each file. A later file overrides an earlier one.
    files: Vec<Json>,
}

impl CliConfig {
    pub(super) fn read(arguments: &BackendArguments) -> DirectResult<Self> {
        let paths = match variable(&["TF_CLI_CONFIG_FILE", "TERRAFORM_CONFIG"]) {
            Some(path) => vec![arguments.path(&path)],
            None => default_paths(),
        };
        let mut files = Vec::new();
        for path in paths {
            let Ok(text) = gantrycd_base::files::read_text(&path) else {
                continue;
            };
            let file = serde_json::from_str(&text).or_else(|_| hcl::from_str(&text));
            let invalid =
                |_| DirectError::unsupported(format!("{} cannot be read", path.display()));
            files.push(file.map_err(invalid)?);
        }
        Ok(Self { files })
    }

    /// The token that the user has for exactly this host.
    pub(super) fn token(&self, host: &str) -> Option<String> {
        let from_variable = std::env::vars_os().find_map(|(name, value)| {
            let is_for_host = variable_host(name.to_str()?)?.eq_ignore_ascii_case(host);
            if is_for_host {
                value.into_string().ok()
            } else {
                None
            }
        });
        let token = from_variable.filter(|token| !token.is_empty());
        token.or_else(|| {
            Some(
                self.block("credentials", host)?["token"]
                    .as_str()?
                    .to_owned(),
            )
        })
    }

    /// The `services` of a `host` block, which replace the discovery.
    pub(super) fn services(&self, host: &str) -> Option<&Json> {
        self.block("host", host)?.get("services")
    }

    fn block(&self, keyword: &str, host: &str) -> Option<&Json> {
        let files = self.files.iter().rev();
        let mut blocks = files.filter_map(|it| it[keyword].as_object()).flatten();
        let (_, block) = blocks.find(|(label, _)| label.eq_ignore_ascii_case(host))?;
        Some(block)
    }
}

/// The host in the name of a variable such as `TF_TOKEN_my__host_example_com`.
fn variable_host(name: &str) -> Option<String> {
    let host = name.strip_prefix("TF_TOKEN_")?;
    Some(host.replace("__", "-").replace('_', "."))
}

/// The files of both tools, because a stack may need neither of them.
fn default_paths() -> Vec<PathBuf> {
    let [terraform, tofu, directory] = if cfg!(windows) {
        ["terraform.rc", "tofu.rc", "terraform.d"]
    } else {
        [".terraformrc", ".tofurc", ".terraform.d"]
    };
    let mut paths = Vec::new();
    let mut directories = Vec::new();
    if let Some(settings) = variable(&["XDG_CONFIG_HOME"]).map(PathBuf::from) {
        paths.push(settings.join("opentofu/tofurc"));
        directories.push(settings.join("opentofu"));
    }
    if let Some(home) = user_directory() {
        paths.extend([home.join(terraform), home.join(tofu)]);
        directories.push(home.join(directory));
    }
    for directory in directories {
        let entries = directory.read_dir().into_iter().flatten().flatten();
        let mut files: Vec<_> = entries.map(|entry| entry.path()).collect();
        files.retain(|path| {
            let name = path.to_string_lossy();
            name.ends_with(".tfrc") || name.ends_with(".tfrc.json")
        });
        files.sort();
        paths.extend(files);
    }
    paths
}
