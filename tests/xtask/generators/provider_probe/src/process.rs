//! Starts a Terraform provider's executable and calls it over gRPC, without Terraform itself.
//!
//! The provider runs in debug mode, so that pressing Ctrl-C in the probe's terminal stops it too. A
//! provider that has no debug mode starts with the usual plugin handshake, as it would for
//! Terraform.

use std::fs::{self, File};
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use anyhow::{Context, Result, bail};
use prost::Message;
use serde_json::Value as Json;
use tempfile::TempDir;
use tokio::runtime::{self, Runtime};
use tonic::client::Grpc;
use tonic::transport::{Channel, Endpoint};
use tonic::{Request, Status};
use tonic_prost::ProstCodec;

use crate::protocol::{Method, Protocol};
use crate::refusing_server;

/// The time limit for one call. It is long enough that only a hung provider reaches it, so that
/// results don't depend on how busy the machine is.
const TIMEOUT: Duration = Duration::from_secs(120);

/// Environment variables that stop a provider from spending most of its time on logging and garbage
/// collection.
const TUNING: [(&str, &str); 8] = [
    ("GOGC", "400"),
    ("GOMAXPROCS", "1"),
    ("TF_LOG", "off"),
    ("TF_LOG_SDK", "off"),
    ("TF_LOG_SDK_FRAMEWORK", "off"),
    ("TF_LOG_SDK_HELPER_SCHEMA", "off"),
    ("TF_LOG_SDK_MUX", "off"),
    ("TF_LOG_SDK_PROTO", "off"),
];

/// The environment variables that Terraform sets for every plugin. The cookie is a public constant
/// of the protocol, not a secret.
const HANDSHAKE: [(&str, &str); 2] = [
    ("PLUGIN_PROTOCOL_VERSIONS", "5,6"),
    (
        "TF_PLUGIN_MAGIC_COOKIE",
        "d602bf8f470bc67ca7faa0386276bbdd4330efaf76d1a219cb4d6991ca9872b2",
    ),
];

/// A running provider, which is killed when this is dropped.
pub struct Process {
    pub protocol: Protocol,
    client: Grpc<Channel>,
    runtime: Runtime,
    _child: KillOnDrop,
    home: TempDir,
}

struct KillOnDrop(Child);

impl Drop for KillOnDrop {
    fn drop(&mut self) {
        _ = self.0.kill();
        _ = self.0.wait();
    }
}

impl Process {
    /// Starts a provider with its HTTP requests redirected to `server`, the URL of a
    /// [`refusing_server`]. It runs with an empty home directory and a clean environment, so that
    /// it can't find real credentials.
    pub fn start(name: &str, executable: &Path, server: &str) -> Result<Self> {
        let home = tempfile::tempdir()?;
        let debug_flag = match name {
            "azurerm" => "-debuggable",
            _ => "-debug",
        };
        let child = Command::new(executable)
            .arg(debug_flag)
            .current_dir(&home)
            .env_clear()
            .envs([("HOME", home.path()), ("TMPDIR", home.path())])
            .envs(refusing_server::environment(server))
            .envs(TUNING)
            .envs(HANDSHAKE)
            .env(format!("TF_LOG_PROVIDER_{}", name.to_uppercase()), "off")
            .stdout(Stdio::piped())
            .stderr(File::create(home.path().join("stderr"))?)
            .spawn();
        let mut child = KillOnDrop(child.with_context(|| format!("cannot start {executable:?}"))?);
        let (protocol, socket) =
            read_address(&mut child.0).context("the provider printed no address")?;
        let runtime = runtime::Builder::new_current_thread()
            .enable_all()
            .build()?;
        let endpoint = Endpoint::from_shared(format!("unix://{socket}"))?.timeout(TIMEOUT);
        let channel = runtime.block_on(endpoint.connect())?;
        Ok(Self {
            protocol,
            client: Grpc::new(channel).max_decoding_message_size(usize::MAX),
            runtime,
            _child: child,
            home,
        })
    }

    /// Makes one blocking gRPC call. If the provider crashes, the error includes its Go panic.
    pub fn call<Response: Message + Default + 'static>(
        &mut self,
        method: Method,
        request: impl Message + 'static,
    ) -> Result<Response> {
        let path = self.protocol.path(method).try_into()?;
        let response = self.runtime.block_on(async {
            let readiness = self.client.ready().await;
            readiness.map_err(|error| Status::from_error(error.into()))?;
            let codec = ProstCodec::default();
            self.client.unary(Request::new(request), path, codec).await
        });
        match response {
            Ok(response) => Ok(response.into_inner()),
            Err(status) => bail!(
                "{method:?} failed: {}. {}",
                status.message(),
                self.panic_summary()
            ),
        }
    }

    /// Summarizes the provider's panic, if any: the message and the first stack frames in the
    /// provider's own code.
    fn panic_summary(&self) -> String {
        let log = fs::read_to_string(self.home.path().join("stderr")).unwrap_or_default();
        let lines = log.lines().skip_while(|line| !line.starts_with("panic"));
        let lines = lines.filter(|line| line.starts_with("panic") || line.contains("/service"));
        Vec::from_iter(lines.take(3)).join(" ")
    }
}

/// Reads the provider's output until it announces its protocol version and socket path.
fn read_address(child: &mut Child) -> Option<(Protocol, String)> {
    let lines = BufReader::new(child.stdout.as_mut()?).lines();
    let mut lines = lines.map_while(Result::ok);
    lines.find_map(|line| parse_debug_line(&line).or_else(|| parse_handshake(&line)))
}

/// Parses the line that a provider prints in debug mode:
/// `TF_REATTACH_PROVIDERS='{"NAME": {"ProtocolVersion": 5, "Addr": {"String": "SOCKET"}}}'`.
fn parse_debug_line(line: &str) -> Option<(Protocol, String)> {
    let (_, quoted) = line.split_once("TF_REATTACH_PROVIDERS='")?;
    let providers: Json = serde_json::from_str(quoted.split('\'').next()?).ok()?;
    let provider = providers.as_object()?.values().next()?;
    let protocol = Protocol::parse(&provider["ProtocolVersion"].to_string())?;
    Some((protocol, provider["Addr"]["String"].as_str()?.to_owned()))
}

/// Parses the plugin handshake, such as `1|5|unix|SOCKET|grpc|`.
fn parse_handshake(line: &str) -> Option<(Protocol, String)> {
    match Vec::from_iter(line.split('|'))[..] {
        [_, version, "unix", socket, ..] => Some((Protocol::parse(version)?, socket.to_owned())),
        _ => None,
    }
}
