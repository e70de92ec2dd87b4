//! A loopback HTTP server that stops a real provider from reaching its cloud.
//!
//! Planning without a refresh only needs an access token and, for DynamoDB, a table description, so
//! the server fakes both. It also acts as the proxy for all other requests, and refuses them.
//!
//! The tasks in `tests/xtask/recorders` include this file too.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::thread;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::{Value as Json, json};

/// The dummy value for every Azure subscription, tenant and client ID.
pub const GUID: &str = "11111111-1111-1111-1111-111111111111";

/// Starts the server on a background thread, and returns its URL.
pub fn start() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    thread::spawn(move || listener.incoming().flatten().for_each(answer));
    url
}

/// Returns the environment variables that send all of a provider's requests to the server at `url`.
pub fn environment(url: &str) -> [(&'static str, &str); 11] {
    [
        ("HTTP_PROXY", url),
        ("HTTPS_PROXY", url),
        ("AWS_EC2_METADATA_DISABLED", "true"),
        ("AWS_ENDPOINT_URL_DYNAMODB", url),
        ("GOOGLE_OAUTH_ACCESS_TOKEN", "test"),
        ("GCE_METADATA_HOST", url.trim_start_matches("http://")),
        // Make Azure ask this server for a managed identity (MSI) token.
        ("ARM_USE_CLI", "false"),
        ("ARM_USE_MSI", "true"),
        ("ARM_MSI_ENDPOINT", url),
        ("ARM_PROVIDER_ENHANCED_VALIDATION", "false"),
        ("ARM_RESOURCE_PROVIDER_REGISTRATIONS", "none"),
    ]
}

/// Handles one request. A `GET` for a plain path is addressed to this server, so it is assumed to
/// ask for a token. A proxied request names a host instead.
fn answer(mut stream: TcpStream) {
    let head = read_request(&stream);
    // DynamoDB requests name their operation in a header, as in `DynamoDB_20120810.DescribeTable`.
    let (status, body) = if head.first().is_some_and(|line| line.starts_with("get /")) {
        ("200 OK", token().to_string())
    } else if head.iter().any(|line| line.ends_with(".describetable")) {
        ("200 OK", json!({ "Table": {} }).to_string())
    } else {
        ("403 Forbidden", String::new())
    };
    let length = body.len();
    _ = write!(
        stream,
        "HTTP/1.1 {status}\r\nContent-Length: {length}\r\nConnection: close\r\n\r\n{body}"
    );
}

/// Reads a request, and returns its request line and headers in lowercase.
fn read_request(stream: &TcpStream) -> Vec<String> {
    let mut reader = BufReader::new(stream);
    let lines = reader.by_ref().lines().map_while(Result::ok);
    let lines = lines.take_while(|line| !line.is_empty());
    let head: Vec<_> = lines.map(|line| line.to_lowercase()).collect();
    // Closing with an unread body would reset the connection before the provider reads the
    // response.
    let length = head
        .iter()
        .find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
    _ = io::copy(&mut reader.take(length.unwrap_or(0)), &mut io::sink());
    head
}

/// Builds an unsigned Azure access token. The provider reads the caller's IDs from it without
/// verifying it.
fn token() -> Json {
    let claims = json!({ "oid": GUID, "tid": GUID, "appid": GUID });
    // A JWT is `HEADER.CLAIMS.SIGNATURE`, and `e30` is `{}` in Base64.
    let token = format!("e30.{}.e30", URL_SAFE_NO_PAD.encode(claims.to_string()));
    json!({ "access_token": token, "token_type": "Bearer", "expires_in": 3600 })
}
