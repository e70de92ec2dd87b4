//! Finds an installed Terraform provider, configures it with dummy credentials, and uses it to
//! validate and plan individual resources. Its requests go to a [`refusing_server`] on the loopback
//! interface, so it never reaches a cloud.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};
use prost::Message;
use serde_json::{Value as Json, json};

use crate::process::Process;
use crate::protocol::{
    Block, ConfigRequest, ConfigResponse, Diagnostic, DynamicValue, Method, PlanRequest,
    PlanResponse, Protocol, SchemaResponse,
};
use crate::refusing_server::{self, GUID};
use crate::value;

/// Fragments of the regions, projects and IDs in [`provider_block`]. None of the probe's made-up
/// argument values contains them, so a planned value that does must come from the provider block.
pub const PLACEMENTS: [&str; 4] = ["eu-west-1", "probe-project", "europe-west1", GUID];

/// A provider that `.ci/install-programs` has installed.
#[derive(Clone)]
pub struct Package {
    pub name: String,
    pub version: String,
    executable: PathBuf,
}

impl Package {
    /// Like [`Self::find_all`], but returns only the first version, and fails if there is none.
    pub fn find(programs: &Path, name: &str, lists: &[&str]) -> Result<Self> {
        let first = Self::find_all(programs, name, lists)?.into_iter().next();
        first.with_context(|| format!("{lists:?} in .ci pin no version of {name}"))
    }

    /// Finds the pinned versions of a provider in `programs`, the installation directory. `lists`
    /// names files in `.ci` with lines such as `terraform-provider-aws=VERSION`.
    pub fn find_all(programs: &Path, name: &str, lists: &[&str]) -> Result<Vec<Self>> {
        let package = format!("terraform-provider-{name}");
        let mut pins = String::new();
        for list in lists {
            pins += &fs::read_to_string(crate::in_repository(".ci").join(list))?;
        }
        pins.lines()
            .filter_map(|line| line.strip_prefix(&package)?.strip_prefix('='))
            .map(|version| Self::find_version(programs, name, version))
            .collect()
    }

    fn find_version(programs: &Path, name: &str, version: &str) -> Result<Self> {
        let home = programs.join(format!("terraform-provider-{name}-{version}"));
        let executable = find_file(&home.join("plugins"))
            .with_context(|| format!("{home:?} has no provider. Run .ci/install-programs"))?;
        Ok(Self {
            name: name.to_owned(),
            version: version.to_owned(),
            executable: std::path::absolute(executable)?,
        })
    }
}

/// Finds the first file under `path`, recursively, because the directories under `plugins` vary by
/// platform.
fn find_file(path: &Path) -> Option<PathBuf> {
    if path.is_file() {
        return Some(path.to_owned());
    }
    let mut entries = fs::read_dir(path).ok()?.flatten();
    entries.find_map(|entry| find_file(&entry.path()))
}

#[derive(Clone)]
pub struct Plan {
    /// The resource's planned attributes.
    pub state: Json,
    /// The paths that force replacement. For a change inside a set of blocks, this only names the
    /// set.
    pub replacing_paths: Vec<String>,
}

/// The error message with which a provider rejects a configuration.
pub type Refusal = String;

/// A configured provider, which is restarted whenever it crashes.
pub struct Provider {
    pub package: Package,
    /// The URL of the loopback server that receives the provider's requests.
    server: String,
    protocol: Protocol,
    schemas: SchemaResponse,
    /// The running process, or `None` after a crash.
    process: Option<Process>,
}

impl Provider {
    pub fn start(package: Package) -> Result<Self> {
        let server = refusing_server::start();
        let mut process = Process::start(&package.name, &package.executable, &server)?;
        let schemas = process.call(Method::GetSchema, ())?;
        configure(&mut process, &package.name, &schemas, &server)?;
        Ok(Self {
            package,
            server,
            protocol: process.protocol,
            schemas,
            process: Some(process),
        })
    }

    pub fn type_names(&self) -> Vec<String> {
        self.schemas.resources.keys().cloned().collect()
    }

    pub fn schema(&self, type_name: &str) -> Result<Option<Block>> {
        let schema = self.schemas.resources.get(type_name);
        schema.map(|it| self.protocol.decode_block(it)).transpose()
    }

    /// Validates a resource's configuration, and returns the errors.
    pub fn validate(&mut self, type_name: &str, config: &Json) -> Result<Vec<Diagnostic>> {
        let request = ConfigRequest {
            name: type_name.to_owned(),
            config: DynamicValue::from_json(config)?,
        };
        let mut response: ConfigResponse = self.call(Method::Validate, request)?;
        response.diagnostics.retain(Diagnostic::is_error);
        Ok(response.diagnostics)
    }

    /// Plans a change, or a creation if `prior` is null. Unlike `terraform plan`, this doesn't
    /// validate the configuration first. The inner error means that the provider rejected the plan.
    pub fn plan(
        &mut self,
        type_name: &str,
        schema: &Block,
        prior: &Json,
        config: &Json,
    ) -> Result<Result<Plan, Refusal>> {
        let request = PlanRequest {
            type_name: type_name.to_owned(),
            prior_state: DynamicValue::from_json(prior)?,
            proposed_state: DynamicValue::from_json(&schema.propose(prior, config))?,
            config: DynamicValue::from_json(config)?,
        };
        let response: PlanResponse = self.call(Method::Plan, request)?;
        if let Some(error) = response.diagnostics.iter().find(|it| it.is_error()) {
            return Ok(Err(error.text()));
        }
        let state = response.planned_state.to_json()?;
        // Like Terraform, ignore the paths whose values don't actually change.
        let paths = response.requires_replace.iter().map(|path| path.dotted());
        let paths = paths.filter(|path| value::all(prior, path) != value::all(&state, path));
        Ok(Ok(Plan {
            replacing_paths: paths.collect(),
            state,
        }))
    }

    /// Calls the provider, first restarting it if the previous call crashed it.
    fn call<Response: Message + Default + 'static>(
        &mut self,
        method: Method,
        request: impl Message + 'static,
    ) -> Result<Response> {
        let mut process = match self.process.take() {
            Some(process) => process,
            None => {
                let package = &self.package;
                let mut process = Process::start(&package.name, &package.executable, &self.server)?;
                configure(&mut process, &package.name, &self.schemas, &self.server)?;
                process
            }
        };
        let response = process.call(method, request)?;
        self.process = Some(process);
        Ok(response)
    }
}

/// Sends the dummy provider block, which a provider needs before it can plan.
fn configure(
    process: &mut Process,
    name: &str,
    schemas: &SchemaResponse,
    server: &str,
) -> Result<()> {
    let schema = process.protocol.decode_block(&schemas.provider)?;
    let mut config = schema.empty_value();
    for (argument, value) in provider_block(name, &schema, server)
        .as_object()
        .into_iter()
        .flatten()
    {
        config[argument] = value.clone();
    }
    let request = ConfigRequest {
        // In this request, the field holds the Terraform version that we pretend to be.
        name: "1.15.5".to_owned(),
        config: DynamicValue::from_json(&config)?,
    };
    let response: ConfigResponse = process.call(Method::Configure, request)?;
    match response.diagnostics.iter().find(|it| it.is_error()) {
        Some(error) => bail!("{name} refuses its provider block: {}", error.text()),
        None => Ok(()),
    }
}

/// Returns a dummy provider block, in which every endpoint points to the loopback `server`.
fn provider_block(name: &str, schema: &Block, server: &str) -> Json {
    match name {
        "aws" => json!({
            "region": "eu-west-1",
            "access_key": "test",
            "secret_key": "test",
            "max_retries": 1,
            "skip_credentials_validation": true,
            "skip_metadata_api_check": "true",
            "skip_requesting_account_id": true,
        }),
        "google" => json!({
            "project": "probe-project",
            "region": "europe-west1",
            "zone": "europe-west1-b",
        }),
        "azuread" => json!({ "tenant_id": GUID }),
        "datadog" => json!({ "api_url": server, "validate": false }),
        "github" => json!({ "base_url": format!("{server}/") }),
        "grafana" => json!({ "url": server, "auth": "test:test" }),
        "helm" => json!({}),
        "kubectl" => json!({ "host": server, "load_config_file": false }),
        "kubernetes" => json!({ "host": server }),
        "postgresql" => json!({
            "host": "127.0.0.1",
            "port": server.rsplit(':').next().and_then(|port| port.parse::<u16>().ok()),
            "expected_version": "15.0.0",
        }),
        "vault" => json!({
            "address": server,
            "token": "test",
            "skip_child_token": true,
            "vault_version_override": "2.0.1",
        }),
        // The only remaining provider is `azurerm`.
        _ => json!({
            "subscription_id": GUID,
            "tenant_id": GUID,
            "features": [schema.block("features").map(Block::empty_value)],
            // Version 4 has a different setting for this, and rejects using both.
            "skip_provider_registration":
                schema.attribute("resource_provider_registrations").is_none(),
        }),
    }
}
