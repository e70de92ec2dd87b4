//! Provides small read-only HTTP servers on the loopback interface, which stand in for remote state
//! backends. Also runs the real Terraform or OpenTofu, and gantrycd-ls, against them.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::thread;

use indoc::formatdoc;

use parking_lot::Mutex;

use super::paths;
use crate::example::Example;
use crate::programs::Tool;

/// A dummy token, without which Terraform and OpenTofu would ask Google's metadata server for one.
const GOOGLE_TOKEN: (&str, &str) = ("GOOGLE_OAUTH_ACCESS_TOKEN", "dummy");

/// An HTTP server that answers `GET` and `HEAD` requests. It rejects and records all others, so
/// that a test can assert that nothing tried to write.
pub struct ReadOnlyServer {
    /// The server's address, as `127.0.0.1:PORT`.
    pub host: String,
    writes: Arc<Mutex<Vec<String>>>,
}

impl ReadOnlyServer {
    /// Starts a server that calls `read(host, path, query)` for each request, with the path and
    /// query percent-decoded. `read` returns the response body, or `None` for a 404.
    pub fn start(
        read: impl Fn(&str, &str, &str) -> Option<String> + Send + Sync + 'static,
    ) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let server = Self {
            host: listener.local_addr().unwrap().to_string(),
            writes: Arc::default(),
        };
        let (read, writes) = (Arc::new(read), server.writes.clone());
        thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let (read, writes) = (read.clone(), writes.clone());
                thread::spawn(move || handle_request(&stream, &*read, &writes));
            }
        });
        server
    }

    /// Returns the requests rejected since the last call, as `METHOD TARGET`.
    pub fn take_writes(&self) -> Vec<String> {
        std::mem::take(&mut self.writes.lock())
    }
}

/// A read-only mock of an S3 bucket named `states`.
pub struct StateBucket(pub ReadOnlyServer);

impl StateBucket {
    /// Starts a bucket that serves and lists `objects`, given as `(key, contents)` pairs.
    pub fn start(objects: Vec<(&str, String)>) -> Self {
        let objects = objects
            .into_iter()
            .map(|(key, text)| (key.to_owned(), text));
        let objects: Vec<(String, String)> = objects.collect();
        Self(ReadOnlyServer::start(move |_, path, query| {
            let key = path.strip_prefix("/states")?.trim_start_matches('/');
            if !key.is_empty() {
                let (_, contents) = objects.iter().find(|(name, _)| name == key)?;
                return Some(contents.clone());
            }
            // A request without a key lists the bucket.
            let prefix = query.split('&').find_map(|it| it.strip_prefix("prefix="))?;
            let keys = objects.iter().filter(|(name, _)| name.starts_with(prefix));
            let keys = keys.map(|(name, _)| format!("<Contents><Key>{name}</Key></Contents>"));
            let keys = String::from_iter(keys);
            Some(format!("<ListBucketResult>{keys}</ListBucketResult>"))
        }))
    }

    /// Returns a `terraform` block whose backend stores its state under `key` in this bucket.
    pub fn backend(&self, key: &str) -> String {
        let host = &self.0.host;
        formatdoc! {r#"
            terraform {{
              backend "s3" {{
                bucket = "states"
                key = "{key}"
                region = "eu-west-1"
                endpoints = {{ s3 = "http://{host}" }}
                access_key = "dummy"
                secret_key = "dummy"
                use_path_style = true
                skip_credentials_validation = true
                skip_metadata_api_check = true
                skip_requesting_account_id = true
              }}
            }}
        "#}
    }
}

/// Handles one HTTP request. Returns `None` if it is malformed or the connection fails.
fn handle_request(
    mut stream: &TcpStream,
    read: &impl Fn(&str, &str, &str) -> Option<String>,
    writes: &Mutex<Vec<String>>,
) -> Option<()> {
    let (mut reader, mut head) = (BufReader::new(stream), String::new());
    // Read up to the blank line that ends the headers.
    while reader.read_line(&mut head).ok()? > "\r\n".len() {}
    let mut words = head.split(' ');
    let (method, target) = (words.next()?, words.next()?);
    let length = head
        .lines()
        .find_map(|it| it.strip_prefix("Content-Length: "));
    let mut body = vec![0; length.map_or(0, |it| it.parse().unwrap())];
    reader.read_exact(&mut body).ok()?;
    let target = percent_encoding::percent_decode_str(target).decode_utf8_lossy();
    let (path, query) = target.split_once('?').unwrap_or((&target, ""));
    let host = stream.local_addr().ok()?.to_string();
    let (status, body) = match read(&host, path, query) {
        _ if !["GET", "HEAD"].contains(&method) => {
            writes.lock().push(format!("{method} {target}"));
            (403, String::new())
        }
        Some(_) if method == "HEAD" => (200, String::new()),
        Some(body) => (200, body),
        // S3 clients recognize a missing object by this error code.
        None if method == "GET" && path.starts_with("/states/") => {
            (404, "<Error><Code>NoSuchKey</Code></Error>".to_owned())
        }
        None => (404, String::new()),
    };
    // Respond with 304 Not Modified if the client already has this version.
    let etag = format!("\"{}\"", crc32fast::hash(body.as_bytes()));
    let (status, body) = if head.contains(&etag) && head.contains("if-none-match") {
        (304, "")
    } else {
        (status, &*body)
    };
    // Clients ignore the reason phrase, `X`. `TFP-API-Version` lets this pass for HCP Terraform.
    let response = format!(
        "HTTP/1.1 {status} X\r\nContent-Type: application/json\r\nTFP-API-Version: 2.6\r\n\
         ETag: {etag}\r\nContent-Length: {}\r\nConnection: close\r\n\r\n{body}",
        body.len()
    );
    stream.write_all(response.as_bytes()).ok()
}

/// Returns a gantrycd-ls command with space-separated `arguments` and only `tool` on its `PATH`. It
/// can't see the user's credentials, and the tool reads its CLI configuration from `tool.tfrc` in
/// the workspace.
pub fn isolated_command(tool: Tool, example: &Example, arguments: &str) -> Command {
    let mut command = Command::new(paths::binary());
    command
        .current_dir(example.root())
        .args(arguments.split(' '))
        .stdin(Stdio::null())
        .env_clear()
        .env("HOME", paths::scratch())
        .env("PATH", tool.search_path())
        .env("TF_CLI_CONFIG_FILE", example.path("tool.tfrc"))
        .envs([GOOGLE_TOKEN, ("AWS_EC2_METADATA_DISABLED", "true")])
        .env("GANTRYCD_LS_NO_CACHE", "1");
    command
}

/// Runs `terraform init` or `tofu init` in `stack` as a CI pipeline would, selecting the Terraform
/// `workspace` through `TF_WORKSPACE`.
pub fn init(tool: Tool, example: &Example, stack: &str, workspace: &str) {
    let settings = example.path("tool.tfrc");
    let environment = [
        ("TF_CLI_CONFIG_FILE", settings.to_str().unwrap()),
        ("TF_WORKSPACE", workspace),
        GOOGLE_TOKEN,
    ];
    tool.run(
        &example.path(stack),
        &["init", "-input=false"],
        &environment,
    );
}

/// Returns a state file with a sensitive output and one `terraform_data` resource, which needs no
/// provider. `name` is both the lineage and the resource's ID.
pub fn state(name: &str, serial: u64) -> String {
    let state = serde_json::json!({
        "version": 4, "terraform_version": "1.5.0", "serial": serial, "lineage": name,
        "outputs": { "key": { "value": crate::states::SECRET, "type": "string", "sensitive": true } },
        "resources": [{
            "mode": "managed", "type": "terraform_data", "name": "d",
            "provider": r#"provider["terraform.io/builtin/terraform"]"#,
            "instances": [{ "schema_version": 0, "attributes": { "id": name } }],
        }],
    });
    state.to_string()
}
