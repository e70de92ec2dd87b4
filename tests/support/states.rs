//! Provides a state file that is full of secrets, to test that they never leak, and a local server
//! for Terraform's `http` backend.

use std::collections::HashMap;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex};
use std::thread;

use indoc::formatdoc;
use serde_json::{Value, json};

/// A secret that must not appear in any output.
pub const SECRET: &str = "not-a-real-secret";

/// Returns a state that contains the bucket `aws_s3_bucket.b` with this ARN.
///
/// [`SECRET`] appears in an output, in the bucket's other attributes, and in the ARN and tags of a
/// queue, which are marked as sensitive. Its suffix, such as `-2`, shows where a leak came from.
pub fn bucket(arn: &str, serial: u64) -> Value {
    json!({
        "version": 4, "terraform_version": "1.11.4", "serial": serial, "lineage": format!("of {arn}"),
        "outputs": { "password": { "value": format!("{SECRET}-1"), "type": "string", "sensitive": true } },
        "resources": [
            {
                "mode": "managed", "type": "aws_s3_bucket", "name": "b",
                "provider": r#"provider["registry.terraform.io/hashicorp/aws"]"#,
                "instances": [{
                    "schema_version": 0,
                    "attributes": {
                        "arn": arn, "policy": format!("{SECRET}-2"), "acl": null,
                        "tags": { "Name": format!("{SECRET}-3") },
                        "tags_all": { "Name": format!("{SECRET}-3") },
                        "nested": [{ "key": format!("{SECRET}-4") }],
                    },
                    "sensitive_attributes": [],
                    // This is the secret in Base64.
                    "private": "bm90LWEtcmVhbC1zZWNyZXQ=",
                }],
            },
            {
                "mode": "managed", "type": "aws_sqs_queue", "name": "q",
                "provider": r#"provider["registry.terraform.io/hashicorp/aws"]"#,
                "instances": [{
                    "schema_version": 0,
                    "attributes": {
                        "arn": format!("arn:aws:sqs:eu-west-1:111122223333:{SECRET}-5"),
                        "tags": { "gantrycd:resource-identity-realm": format!("{SECRET}-6") },
                        "tags_all": { "gantrycd:resource-identity-realm": format!("{SECRET}-6") },
                    },
                    "sensitive_attributes": [
                        [{ "type": "get_attr", "value": "arn" }],
                        [{ "type": "get_attr", "value": "tags" }],
                        [{ "type": "get_attr", "value": "tags_all" }],
                    ],
                }],
            },
        ],
    })
}

/// An in-memory server for the `http` backend, with locking and basic authentication.
pub struct StateServer {
    port: u16,
    storage: Arc<Mutex<Storage>>,
}

#[derive(Default)]
struct Storage {
    /// The contents of each state, by URL path.
    states: HashMap<String, Vec<u8>>,
    /// The lock information of each locked state, by URL path.
    locks: HashMap<String, Vec<u8>>,
    /// Each authorized request, as `METHOD PATH`.
    requests: Vec<String>,
}

/// A second password that a [`StateServer`] accepts, which looks like an HCL template.
pub const TEMPLATE_PASSWORD: &str = "a${b}%{c}$${d";

/// The `Authorization` headers for the user `user` with [`SECRET`] or [`TEMPLATE_PASSWORD`].
const AUTHORIZATIONS: [&str; 2] = [
    "Basic dXNlcjpub3QtYS1yZWFsLXNlY3JldA==",
    "Basic dXNlcjphJHtifSV7Y30kJHtk",
];

impl StateServer {
    pub fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let port = listener.local_addr().unwrap().port();
        let storage = Arc::<Mutex<Storage>>::default();
        let shared_storage = storage.clone();
        thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let storage = shared_storage.clone();
                thread::spawn(move || _ = handle_request(stream, &storage));
            }
        });
        Self { port, storage }
    }

    /// Returns the URL of the state called `name`.
    pub fn address(&self, name: &str) -> String {
        format!("http://127.0.0.1:{}/{name}", self.port)
    }

    /// Returns a `terraform` block whose backend uses the state called `name`. Pass
    /// [`Self::credentials`] in the environment to access it.
    pub fn backend(&self, name: &str) -> String {
        let port = self.port;
        formatdoc! {r#"
            terraform {{
              backend "http" {{
                address        = "http://127.0.0.1:{port}/{name}"
                lock_address   = "http://127.0.0.1:{port}/{name}"
                unlock_address = "http://127.0.0.1:{port}/{name}"
                retry_max      = 0
              }}
            }}
        "#}
    }

    /// Returns the environment variables that authenticate a client.
    pub fn credentials() -> [(&'static str, &'static str); 2] {
        [("TF_HTTP_USERNAME", "user"), ("TF_HTTP_PASSWORD", SECRET)]
    }

    /// Locks the state called `name`, as if someone else were running an apply.
    pub fn lock(&self, name: &str) {
        let lock = br#"{"ID":"1","Who":"alice"}"#.to_vec();
        self.storage
            .lock()
            .unwrap()
            .locks
            .insert(format!("/{name}"), lock);
    }

    /// Returns the authorized requests since the last call, as `METHOD PATH`.
    pub fn requests(&self) -> Vec<String> {
        std::mem::take(&mut self.storage.lock().unwrap().requests)
    }
}

/// Handles one HTTP request. Returns `None` if it is malformed or the connection fails.
fn handle_request(stream: TcpStream, storage: &Mutex<Storage>) -> Option<()> {
    let mut reader = BufReader::new(stream);
    let mut line = String::new();
    reader.read_line(&mut line).ok()?;
    let mut words = line.split_whitespace();
    let (method, path) = (words.next()?.to_owned(), words.next()?.to_owned());
    let path = path.split('?').next()?.to_owned();
    let (mut length, mut is_authorized) = (0, false);
    loop {
        let mut header = String::new();
        reader.read_line(&mut header).ok()?;
        let Some((name, value)) = header.trim_end().split_once(": ") else {
            break;
        };
        match name.to_lowercase().as_str() {
            "content-length" => length = value.parse().ok()?,
            "authorization" => is_authorized = AUTHORIZATIONS.contains(&value),
            _ => {} // No other header matters.
        }
    }
    let mut body = vec![0; length];
    reader.read_exact(&mut body).ok()?;
    let mut storage = storage.lock().unwrap();
    let (status, body) = match (&*method, is_authorized) {
        (_, false) => ("401 Unauthorized", Vec::new()),
        ("GET", _) => match storage.states.get(&path) {
            Some(state) => ("200 OK", state.clone()),
            None => ("404 Not Found", Vec::new()),
        },
        ("POST", _) => {
            storage.states.insert(path.clone(), body);
            ("200 OK", Vec::new())
        }
        ("LOCK", _) => match storage.locks.get(&path) {
            Some(lock) => ("423 Locked", lock.clone()),
            None => {
                storage.locks.insert(path.clone(), body);
                ("200 OK", Vec::new())
            }
        },
        ("UNLOCK", _) => {
            storage.locks.remove(&path);
            ("200 OK", Vec::new())
        }
        _ => ("405 Method Not Allowed", Vec::new()),
    };
    if is_authorized {
        storage.requests.push(format!("{method} {path}"));
    }
    drop(storage);
    let head = format!(
        "HTTP/1.1 {status}\r\nContent-Length: {}\r\nConnection: close\r\n\r\n",
        body.len()
    );
    let stream = reader.get_mut();
    stream.write_all(head.as_bytes()).ok()?;
    stream.write_all(&body).ok()
}
