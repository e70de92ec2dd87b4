//! Runs `terraform plan` offline with the real Azure and Google providers, for which we have no
//! emulator.

#[path = "../generators/provider_probe/src/refusing_server.rs"]
mod refusing_server;

use std::path::Path;

use gantrycd_support::programs::{self, Tool};
use serde_json::Value as Json;

/// Plans a stack against its state file without refreshing, and returns the plan as JSON.
/// `provider` is `azurerm` or `google`.
pub fn plan_offline(stack: &Path, provider: &str) -> Json {
    let package = format!("terraform-provider-{provider}");
    programs::require(&[&package]);
    // This local server hands out a fake Azure token, and refuses the requests meant for the cloud.
    let server = refusing_server::start();
    let environment = refusing_server::environment(&server);
    let run = |arguments: &[&str]| Tool::Terraform.run(stack, arguments, &environment);
    let plugins = programs::directory(&package).join("plugins");
    run(&["init", &format!("-plugin-dir={}", plugins.display())]);
    run(&["plan", "-no-color", "-refresh=false", "-out=plan.bin"]);
    serde_json::from_slice(&run(&["show", "-json", "plan.bin"])).unwrap()
}
