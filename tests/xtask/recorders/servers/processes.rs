//! Starts empty Kubernetes, PostgreSQL and Vault servers on the loopback interface, for the
//! recorded Terraform runs to deploy to. An `Example` is a temporary directory, which is returned
//! along with the processes so that it lives as long as they do.

use std::any::Any;
use std::path::PathBuf;
use std::process::Command;

use gantrycd_support::example::Example;
use gantrycd_support::postgres::{Postgres, free_port};
use gantrycd_support::server::Server;
use gantrycd_support::{programs, tools};
use serde_json::json;

/// A server whose processes stop when this is dropped.
pub struct RunningServer {
    pub port: u16,
    _processes: Box<dyn Any>,
}

impl RunningServer {
    /// Starts a server on a free port. `kind` is `kubernetes`, `postgresql` or `vault`.
    pub fn start(kind: &str) -> Self {
        let port = free_port();
        let _processes: Box<dyn Any> = match kind {
            "kubernetes" => Box::new(start_kubernetes(port)),
            "postgresql" => Box::new(start_postgres(port)),
            "vault" => Box::new(start_vault(port)),
            _ => panic!("{kind} has no server"),
        };
        Self { port, _processes }
    }
}

/// Returns the directory where `.ci/install-programs` installs a package that is pinned in the
/// `versions` file next to this one.
pub fn package_directory(package: &str) -> PathBuf {
    let mut lines = include_str!("versions").lines();
    let line = lines.find(|line| line.starts_with(&format!("{package}=")));
    // All packages are installed side by side, in directories named `PACKAGE-VERSION`.
    programs::directory("terraform").with_file_name(line.unwrap().replace('=', "-"))
}

/// Runs `line`, a command line whose program comes from `package`, in `home`. Waits until its
/// output contains `ready`.
fn start_program(home: &Example, package: &str, line: &str, ready: &str) -> Server {
    let mut words = line.split_whitespace();
    let directory = package_directory(package).join("bin");
    let mut command = Command::new(directory.join(words.next().unwrap()));
    command.args(words).env_clear().current_dir(home.root());
    // `Server::start` expects a regex with one capture group.
    Server::start(&mut command, &format!("({ready})"))
}

fn start_postgres(port: u16) -> Postgres {
    let mut postgres = Postgres::create(&[]);
    postgres.port = port;
    postgres.start();
    postgres
}

fn start_vault(port: u16) -> (Server, Example) {
    let home = Example::empty();
    let line = format!(
        "vault server -dev -dev-no-store-token -dev-root-token-id=dummy
        -dev-listen-address=127.0.0.1:{port}"
    );
    (start_program(&home, "vault", &line, "Root Token"), home)
}

/// Starts a control plane without any nodes: etcd, the API server and the controller manager.
fn start_kubernetes(port: u16) -> ([Server; 3], Example) {
    let home = Example::empty();
    // The API server needs a key to sign service account tokens. The token file makes `dummy` an
    // administrator's token, and its columns are the token, user name, user ID and group.
    let key = tools::run(Command::new("openssl").args(["genrsa", "2048"]));
    home.write("key", key);
    home.write("tokens", "dummy,admin,1,system:masters\n");
    let url = format!("https://127.0.0.1:{port}");
    let kubeconfig = json!({
        "current-context": "c",
        "contexts": [{ "name": "c", "context": { "cluster": "c", "user": "c" } }],
        "clusters": [{ "name": "c", "cluster": { "server": url, "insecure-skip-tls-verify": true } }],
        "users": [{ "name": "c", "user": { "token": "dummy" } }],
    });
    home.write("kubeconfig", kubeconfig.to_string());

    let [client, peer] = [(); 2].map(|()| format!("http://127.0.0.1:{}", free_port()));
    let etcd = format!(
        "etcd --unsafe-no-fsync --listen-client-urls={client} --advertise-client-urls={client}
        --listen-peer-urls={peer} --initial-advertise-peer-urls={peer}
        --initial-cluster=default={peer}"
    );
    let api = format!(
        "kube-apiserver --etcd-servers={client} --secure-port={port} --bind-address=127.0.0.1
        --advertise-address=127.0.0.1 --endpoint-reconciler-type=none --cert-dir=certs
        --token-auth-file=tokens --service-cluster-ip-range=10.0.0.0/24
        --service-account-key-file=key --service-account-signing-key-file=key
        --service-account-issuer={url}
        --disable-admission-plugins=ServiceAccount,StorageObjectInUseProtection"
    );
    let controllers = "kube-controller-manager --kubeconfig=kubeconfig --leader-elect=false
        --secure-port=0 --flex-volume-plugin-dir=volumes
        --controllers=namespace,garbagecollector,serviceaccount,resourcequota,persistentvolume-binder";
    // The arguments for `start_program`, in the order in which the processes must start.
    let processes = [
        ("etcd", &*etcd, "ready to serve client requests"),
        ("kubernetes-server", &api, "all system priority classes"),
        ("kubernetes-server", controllers, "Caches are synced"),
    ];
    let start = |(package, line, ready)| start_program(&home, package, line, ready);
    (processes.map(start), home)
}
