//! A TLS-capable proxy on loopback that intercepts the requests for every host, so that none of
//! them reaches a real service.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::path::PathBuf;
use std::sync::Arc;
use std::thread;

use gantrycd_support::paths;
use parking_lot::Mutex;
use percent_encoding::percent_decode_str;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::{ServerConfig, ServerConnection, StreamOwned};

/// The PKCS #8 header of the Ed25519 key for `certificates/host.pem`. The key itself is 32 zero
/// bytes, since it protects nothing.
const KEY_HEADER: &[u8] = b"\x30\x2e\x02\x01\x00\x30\x05\x06\x03\x2b\x65\x70\x04\x22\x04\x20";

/// An HTTP request that the gateway has intercepted.
#[derive(Clone, Debug)]
pub struct Request {
    pub method: String,
    /// The path and the query, as sent.
    target: String,
    /// The headers, with lowercase names.
    headers: BTreeMap<String, String>,
    pub body: Vec<u8>,
}

impl Request {
    /// Parses a request, or returns `None` if the connection closes first.
    fn read(stream: impl Read) -> Option<Self> {
        let (mut reader, mut head) = (BufReader::new(stream), String::new());
        // Read up to the blank line that ends the headers.
        while reader.read_line(&mut head).ok()? > "\r\n".len() {}
        let mut words = head.split(' ');
        let headers = head.lines().filter_map(|line| line.split_once(": "));
        let headers = headers.map(|(name, value)| (name.to_lowercase(), value.to_owned()));
        let mut request = Self {
            method: words.next()?.to_owned(),
            target: words.next()?.to_owned(),
            headers: headers.collect(),
            body: Vec::new(),
        };
        request.body = vec![0; request.header("content-length").parse().unwrap_or(0)];
        reader.read_exact(&mut request.body).ok()?;
        // Store a chunked body as a plain one, so that `forward` can send it on.
        if request.headers.remove("transfer-encoding").is_some() {
            request.body = read_chunks(reader)?;
            let length = request.body.len().to_string();
            request.headers.insert("content-length".into(), length);
        }
        Some(request)
    }

    /// Returns the value of a header, or `""` if it is missing.
    pub fn header(&self, name: &str) -> &str {
        self.headers.get(name).map_or("", |value| value)
    }

    /// Returns the host and the percent-decoded path, such as `login.cloud.test/token`.
    pub fn host_and_path(&self) -> String {
        let path = self.target.split('?').next().unwrap();
        format!("{}{}", self.header("host"), decode(path))
    }

    /// Returns a parameter from the query string or a form body, or `""` if it is missing.
    pub fn field(&self, name: &str) -> String {
        let body = String::from_utf8_lossy(&self.body);
        let fields = self.target.split(['?', '&']).chain(body.split('&'));
        let mut fields = fields.filter_map(|field| field.split_once('='));
        let field = fields.find(|field| decode(field.0) == name);
        field.map(|field| decode(field.1)).unwrap_or_default()
    }

    /// Returns the bearer token in the `Authorization` header.
    pub fn bearer(&self) -> &str {
        self.header("authorization").trim_start_matches("Bearer ")
    }

    /// Sends the request to a plain HTTP server at `address`, and returns the raw response.
    pub fn forward(&self, address: &str) -> Vec<u8> {
        let mut head = format!("{} {} HTTP/1.1\r\n", self.method, self.target);
        for (name, value) in self.headers.iter().filter(|it| it.0 != "connection") {
            head += &format!("{name}: {value}\r\n");
        }
        head += "connection: close\r\n\r\n";
        let (mut server, mut response) = (TcpStream::connect(address).unwrap(), Vec::new());
        server
            .write_all(&[head.as_bytes(), &self.body].concat())
            .unwrap();
        server.read_to_end(&mut response).unwrap();
        response
    }
}

/// Reads a body with chunked transfer encoding.
fn read_chunks(mut reader: impl BufRead) -> Option<Vec<u8>> {
    let mut body = Vec::new();
    loop {
        let line = reader.by_ref().lines().next()?.ok()?;
        let length = usize::from_str_radix(&line, 16).ok()?;
        let mut chunk = vec![0; length + "\r\n".len()];
        reader.read_exact(&mut chunk).ok()?;
        if length == 0 {
            return Some(body);
        }
        body.extend(&chunk[..length]);
    }
}

fn decode(text: &str) -> String {
    percent_decode_str(text).decode_utf8_lossy().into_owned()
}

/// Builds a raw HTTP response. `status` is the status code, optionally followed by headers on lines
/// of their own, as in `"302\nLocation: /other"`. The reason phrase is always `X`.
pub fn respond(status: &str, body: impl ToString) -> Vec<u8> {
    let (code, headers) = status.split_at(3);
    let body = body.to_string();
    let response = format!(
        "HTTP/1.1 {code} X{}\r\nContent-Type: application/json\r\nContent-Length: {}\r\n\
         Connection: close\r\n\r\n{body}",
        headers.replace('\n', "\r\n"),
        body.len()
    );
    response.into_bytes()
}

/// The proxy, which records every request.
pub struct Gateway {
    address: String,
    requests: Arc<Mutex<Vec<Request>>>,
}

impl Gateway {
    /// Starts a proxy that calls `answer` to get the raw response to each request.
    pub fn start(answer: impl Fn(&Request) -> Vec<u8> + Send + Sync + 'static) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let gateway = Self {
            address: listener.local_addr().unwrap().to_string(),
            requests: Arc::default(),
        };
        let tls = configure_tls();
        let requests = gateway.requests.clone();
        let answer = Arc::new(move |request: &Request| {
            requests.lock().push(request.clone());
            answer(request)
        });
        thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let (tls, answer) = (tls.clone(), answer.clone());
                thread::spawn(move || serve(stream, tls, &*answer));
            }
        });
        gateway
    }

    /// Returns the environment variables that make a client use and trust this proxy.
    pub fn variables(&self) -> [(&str, String); 3] {
        let proxy = format!("http://{}", self.address);
        let authority = authority_file().display().to_string();
        [
            ("HTTP_PROXY", proxy.clone()),
            ("HTTPS_PROXY", proxy),
            ("SSL_CERT_FILE", authority),
        ]
    }

    /// Takes the requests received since the last call.
    pub fn take_requests(&self) -> Vec<Request> {
        std::mem::take(&mut self.requests.lock())
    }

    /// Takes all recorded requests, and returns the host and path of those that weren't a `GET`.
    pub fn take_posts(&self) -> Vec<String> {
        let requests = self.take_requests().into_iter();
        let posts = requests.filter(|request| request.method != "GET");
        posts.map(|request| request.host_and_path()).collect()
    }
}

/// Handles one connection, which carries either a plain request or a TLS tunnel with one request.
fn serve(
    mut stream: TcpStream,
    tls: Arc<ServerConfig>,
    answer: &impl Fn(&Request) -> Vec<u8>,
) -> Option<()> {
    let request = Request::read(&stream)?;
    if request.method != "CONNECT" {
        return stream.write_all(&answer(&request)).ok();
    }
    stream.write_all(b"HTTP/1.1 200 OK\r\n\r\n").ok()?;
    let mut stream = StreamOwned::new(ServerConnection::new(tls).ok()?, stream);
    let response = answer(&Request::read(&mut stream)?);
    stream.write_all(&response).ok()?;
    stream.conn.send_close_notify();
    stream.flush().ok()
}

/// Returns the path of the CA certificate that clients must trust.
pub fn authority_file() -> PathBuf {
    paths::repository().join("tests/it/refresh/direct/certificates/authority.pem")
}

/// Builds the TLS configuration, which presents the same test certificate for every host.
fn configure_tls() -> Arc<ServerConfig> {
    let certificate =
        CertificateDer::from_pem_slice(include_bytes!("certificates/host.pem")).unwrap();
    let key = PrivateKeyDer::Pkcs8([KEY_HEADER, &[0; 32]].concat().into());
    #[allow(deprecated)] // uses ring, like `src/base/https.rs`
    let config = ServerConfig::builder().with_no_client_auth();
    Arc::new(config.with_single_cert(vec![certificate], key).unwrap())
}
