//! Reads the user's Terraform and OpenTofu CLI configuration (`.terraformrc`, `.tofurc` and so on).
//!
//! To download state from HCP Terraform without running either program, we need the API token that
//! `terraform login` saved for the host, and any `host` block that overrides service discovery.

use std::path::PathBuf;

use serde_json::Value as Json;

use super::arguments::{BackendArguments, user_directory, variable};
use super::{DirectError, DirectResult};

/// The parsed CLI configuration. Doesn't implement `Debug`, because it contains tokens.
pub(super) struct CliConfig {
    /// The contents of each file. Later files override earlier ones.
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

    /// Returns the user's token for exactly this host. A `TF_TOKEN_*` environment variable takes
    /// precedence over a `credentials` block.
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

    /// Returns the `services` map from the host's `host` block, which replaces service discovery.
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

/// Decodes the host name from a token variable: `TF_TOKEN_my__host_example_com` is for
/// `my-host.example.com`.
fn variable_host(name: &str) -> Option<String> {
    let host = name.strip_prefix("TF_TOKEN_")?;
    Some(host.replace("__", "-").replace('_', "."))
}

/// Lists the default configuration files of both Terraform and OpenTofu, because a direct read
/// doesn't run either of them. The files may not exist.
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
