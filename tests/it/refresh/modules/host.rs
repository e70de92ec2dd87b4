//! A mock module registry and archive server on loopback.

use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::{TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread;

use parking_lot::Mutex;
use serde_json::json;

/// Serves the files in a directory over HTTP. Each `NAME-VERSION.tgz` is also published as a
/// version of the registry module `acme/NAME/aws`, whose files are in the archive's `top`
/// directory.
pub struct PackageHost {
    /// `127.0.0.1:PORT`
    pub host: String,
    downloads: Arc<Mutex<Vec<String>>>,
}

impl PackageHost {
    pub fn start(directory: PathBuf) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let server = Self {
            host: listener.local_addr().unwrap().to_string(),
            downloads: Arc::default(),
        };
        let downloads = server.downloads.clone();
        thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                respond(&stream, &directory, &downloads);
            }
        });
        server
    }

    /// Returns a CLI configuration that makes this server the default registry of Terraform and
    /// OpenTofu.
    pub fn cli_config(&self) -> String {
        let services = format!(
            r#"services = {{ "modules.v1" = "http://{}/v1/" }}"#,
            self.host
        );
        ["registry.opentofu.org", "registry.terraform.io"]
            .map(|name| format!("host \"{name}\" {{ {services} }}\n"))
            .concat()
    }

    /// Takes the names of the files downloaded since the last call, sorted.
    pub fn take_downloads(&self) -> Vec<String> {
        let mut downloads = std::mem::take(&mut *self.downloads.lock());
        downloads.sort();
        downloads
    }
}

/// Responds to one request, either for the module registry protocol or for a file. Returns `None`
/// if the request is malformed or I/O fails.
fn respond(mut stream: &TcpStream, directory: &Path, downloads: &Mutex<Vec<String>>) -> Option<()> {
    let (mut reader, mut head) = (BufReader::new(stream), String::new());
    // Read the request line and headers, up to the blank line that ends them.
    while reader.read_line(&mut head).ok()? > "\r\n".len() {}
    // A `HEAD` request receives no body, and isn't logged as a download.
    let is_get = head.starts_with("GET");
    // The request line has the form `GET /PATH?QUERY HTTP/1.1`.
    let path = head.split([' ', '?']).nth(1)?;
    let (mut status, mut header, mut body) = (200, String::new(), Vec::new());
    match Vec::from_iter(path.split('/').skip(1))[..] {
        // The registry lists one version for each archive of the module.
        ["v1", "acme", name, "aws", "versions"] => {
            let versions = fs::read_dir(directory).ok()?.flatten().filter_map(|file| {
                let file = file.file_name().into_string().ok()?;
                let version = file.strip_prefix(name)?.strip_prefix('-')?;
                Some(json!({ "version": version.strip_suffix(".tgz")? }))
            });
            let listing = json!({ "modules": [{ "versions": Vec::from_iter(versions) }] });
            body = listing.to_string().into();
        }
        // The registry doesn't serve a module itself, but names its location in a header.
        ["v1", "acme", name, "aws", version, "download"] => {
            let host = stream.local_addr().ok()?;
            status = 204;
            header = format!("X-Terraform-Get: http://{host}/{name}-{version}.tgz//top\r\n");
        }
        [file] if directory.join(file).is_file() => {
            body = fs::read(directory.join(file)).ok()?;
            if is_get {
                downloads.lock().push(file.to_owned());
            }
        }
        _ => status = 404,
    }
    let length = body.len();
    // Clients ignore the reason phrase, so it is always `X`.
    let response = format!(
        "HTTP/1.1 {status} X\r\n{header}Content-Length: {length}\r\nConnection: close\r\n\r\n"
    );
    stream.write_all(response.as_bytes()).ok()?;
    stream.write_all(if is_get { &body } else { &[] }).ok()
}
