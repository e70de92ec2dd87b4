//! Lets the xtask commands that run real Terraform or OpenTofu install the public
//! `terraform-aws-modules` without network access.
//!
//! `GANTRYCD_MODULE_CLONES` names a directory of Git clones of those modules, and Git's `insteadOf`
//! setting redirects each download there.

use std::env;

use gantrycd_support::programs::Tool;

use crate::tools::provider::cloud::Cloud;

const PUBLIC_MODULES: &str = "https://github.com/terraform-aws-modules/";

/// Starts an emulated AWS account, with `tool` (Terraform or OpenTofu) set up to install the public
/// modules from the clones.
pub fn start_cloud(tool: Tool) -> Cloud {
    let environment = git_environment();
    let mut cloud = Cloud::start(tool);
    cloud.environment = environment;
    cloud
}

/// Returns the environment variables that make Git fetch the public modules from the clones and
/// refuse every remote URL.
pub fn git_environment() -> Vec<(&'static str, String)> {
    let directory = env::var("GANTRYCD_MODULE_CLONES").expect("set GANTRYCD_MODULE_CLONES");
    vec![
        ("PATH", env::var("PATH").unwrap()),
        ("GIT_ALLOW_PROTOCOL", "file".to_owned()),
        ("GIT_CONFIG_COUNT", "1".to_owned()),
        (
            "GIT_CONFIG_KEY_0",
            format!("url.file://{directory}/.insteadOf"),
        ),
        ("GIT_CONFIG_VALUE_0", PUBLIC_MODULES.to_owned()),
    ]
}
