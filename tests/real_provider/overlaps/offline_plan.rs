//! Plans with the real providers for Azure and Google, which have no emulator here.
//!
//! A plan without a refresh needs only a token. A server on the loopback interface hands it out. It
//! is also the proxy for all other requests, and refuses them.

use std::io::{BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::thread;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::{Value as Json, json};

use crate::support::programs::{self, Tool};

const GUID: &str = "11111111-1111-1111-1111-111111111111";

/// The plan of a stack against its state file.
pub fn plan_offline(stack: &Path, provider: &str) -> Json {
    let package = format!("terraform-provider-{provider}");
    assert!(programs::can_test("a plan without a cloud", &[&package]));
    let server = start_token_server();
    let environment = [
        ("HTTP_PROXY", &*server),
        ("HTTPS_PROXY", &server),
        ("GOOGLE_OAUTH_ACCESS_TOKEN", "test"),
        ("GCE_METADATA_HOST", server.trim_start_matches("http://")),
        ("ARM_USE_CLI", "false"),
        ("ARM_USE_MSI", "true"),
        ("ARM_MSI_ENDPOINT", &server),
        ("ARM_PROVIDER_ENHANCED_VALIDATION", "false"),
        ("ARM_RESOURCE_PROVIDER_REGISTRATIONS", "none"),
    ];
    let run = |arguments: &[&str]| Tool::Terraform.run(stack, arguments, &environment);
    let plugins = programs::directory(&package).join("plugins");
    run(&["init", &format!("-plugin-dir={}", plugins.display())]);
    run(&["plan", "-no-color", "-refresh=false", "-out=plan.bin"]);
    serde_json::from_slice(&run(&["show", "-json", "plan.bin"])).unwrap()
}

/// Returns its URL.
fn start_token_server() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    thread::spawn(move || listener.incoming().flatten().for_each(answer));
    url
}

fn answer(mut stream: TcpStream) {
    let lines = BufReader::new(&stream).lines().map_while(Result::ok);
    let head: Vec<_> = lines.take_while(|line| !line.is_empty()).collect();
    let is_for_token = head.first().is_some_and(|line| line.starts_with("GET /"));
    let (status, body) = if is_for_token {
        ("200 OK", token().to_string())
    } else {
        ("403 Forbidden", String::new())
    };
    let length = body.len();
    _ = write!(
        stream,
        "HTTP/1.1 {status}\r\nContent-Length: {length}\r\nConnection: close\r\n\r\n{body}"
    );
}

/// The provider reads the ids of the caller from the token, and does not verify it.
fn token() -> Json {
    let claims = json!({ "oid": GUID, "tid": GUID, "appid": GUID });
    let token = format!("e30.{}.e30", URL_SAFE_NO_PAD.encode(claims.to_string()));
    json!({ "access_token": token, "token_type": "Bearer", "expires_in": 3600 })
}
