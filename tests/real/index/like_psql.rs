//! Tests that when gantrycd-ls connects to the organization index, it handles certificates,
//! connection URLs and environment variables the way the real `psql` does. Most cases try both
//! programs and expect the same result. The rest cover deliberate differences: gantrycd-ls is more
//! careful about where it sends a password, leaves certificates to rustls, and has its own
//! connection timeout.

use std::fs;
use std::io;
use std::net::{TcpListener, TcpStream};
use std::os::unix::fs::PermissionsExt as _;
use std::process::Command;
use std::thread;
use std::time::Duration;

use gantrycd_support::organization::{Index, Outcome, Repository, set_up};
use gantrycd_support::postgres::Postgres;
use gantrycd_support::tools;
use serde_json::json;

use crate::index::editor::IndexEditor;
use crate::index::with_topic;

const PASSWORD: &str = "not-a-real-password";

/// A shell script that creates the certificates for these tests.
///
/// The table in the first test says what is special about each one.
///
/// `sign NAME ISSUER HOST [EXTENSION]…` writes `NAME.crt` with its chain. All certificates share
/// one key, except for `other`, `forger` and `p521`. Without an extension, OpenSSL 3.0 writes a
/// version 1 certificate, which is what you get by following the PostgreSQL manual.
const CERTIFICATES: &str = r#"
openssl genpkey -algorithm RSA -out data/server.key 2>/dev/null
chmod 600 data/server.key
new='-newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes'
openssl req -x509 -key data/server.key -subj /CN=localhost -out self.crt
openssl req -x509 -key data/server.key -subj /CN=root -out root.crt
openssl req -x509 $new -subj /CN=localhost -keyout other.key -out other.crt
openssl req -x509 $new -subj /CN=root -keyout forger.key -out forger.crt
sign() {
  name=$1 issuer=$2 host=$3 key=data/server.key; shift 3
  printf '%s\n' "$@" > extensions
  [ -e $issuer.key ] && key=$issuer.key
  openssl req -new -key data/server.key -subj /CN=$host | openssl x509 -req -days ${days:-9} \
    -CA $issuer.crt -CAkey $key ${1:+-extfile extensions} -out $name.crt
  case $issuer in root|forger) ;; *) cat $issuer.crt >> $name.crt ;; esac
}
localhost_name=subjectAltName=DNS:localhost
sign plain root localhost
sign common root localhost basicConstraints=CA:false
sign named root db.example $localhost_name
sign elsewhere root localhost subjectAltName=DNS:db.example
sign client root localhost $localhost_name extendedKeyUsage=clientAuth
sign forged forger localhost $localhost_name
sign middle root middle basicConstraints=CA:true
sign bymiddle middle localhost $localhost_name
sign leaf root leaf basicConstraints=CA:false
sign byleaf leaf localhost $localhost_name
days=-1; sign expired root localhost $localhost_name
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:secp521r1 -nodes -subj /CN=localhost \
  -keyout p521.key -out p521.crt
chmod 600 p521.key
cp self.crt data/server.crt
"#;

/// A PostgreSQL server with TLS, and a repository to run `check` in. The user `reader` needs no
/// password, `guarded` authenticates with SCRAM, and `clear` sends its password in plain text.
struct TlsServer {
    postgres: Postgres,
    web: Repository,
}

impl TlsServer {
    fn start() -> Self {
        tools::require(&["openssl"]);
        let mut postgres = Postgres::create(&["ssl=on"]);
        tools::run(postgres.command("sh").args(["-ec", CERTIFICATES]));
        let rules = fs::read_to_string(postgres.path("data/pg_hba.conf")).unwrap();
        let rules = format!("host all clear 127.0.0.1/32 password\n{rules}");
        fs::write(postgres.path("data/pg_hba.conf"), rules).unwrap();
        postgres.start();
        set_up(&postgres, "tls");
        for user in ["guarded", "clear"] {
            let role =
                format!("create role {user} login password '{PASSWORD}' in role gantrycd_reader");
            postgres.sql("tls", &role);
        }
        let web = with_topic("web", "a");
        Self { postgres, web }
    }

    /// Changes a PostgreSQL setting, and waits until it takes effect.
    fn set(&self, setting: &str, value: &str) {
        let sql = |statement: &str| self.postgres.sql("tls", statement);
        sql(&format!(
            "alter system set {setting} = '{value}'; select pg_reload_conf()"
        ));
        tools::wait_until("the setting is loaded", || {
            sql(&format!("show {setting}")) == value
        });
    }

    /// Makes the server present one of the [`CERTIFICATES`].
    fn present(&self, certificate: &str) {
        self.set("ssl_cert_file", &format!("../{certificate}.crt"));
    }

    /// Returns whether `psql` and gantrycd-ls can connect, in that order. `login` is `USER@HOST`.
    /// In `query` and `variables`, `~` stands for the directory that contains the certificates.
    fn connects(&self, login: &str, query: &str, variables: &[(&str, &str)]) -> [bool; 2] {
        let expand = |text: &str| text.replace('~', self.postgres.path("").to_str().unwrap());
        let url = format!(
            "postgres://{login}:{}/tls?{}",
            self.postgres.port,
            expand(query)
        );
        let mut psql = Command::new(tools::postgresql().unwrap().join("psql"));
        psql.args(["-Xw", "-c", "select", &url]);
        let mut check = self.web.command(&url);
        check.args(["check", "--require-index"]);
        [psql, check].map(|mut command| {
            command.env("HOME", self.web.path(".git"));
            command.env("PGPASSFILE", self.web.path(".git/pgpass"));
            command.envs(variables.iter().map(|(name, value)| (name, expand(value))));
            Outcome::new(&mut command).code == 0
        })
    }
}

#[test]
#[ignore = "needs PostgreSQL and OpenSSL"]
fn server_certificate_must_satisfy_rustls_or_be_in_the_ca_file() {
    // Whether `psql` and gantrycd-ls connect, in that order.
    const BOTH: [bool; 2] = [true, true];
    const NEITHER: [bool; 2] = [false, false];
    const ONLY_PSQL: [bool; 2] = [true, false];
    const ONLY_GANTRYCD: [bool; 2] = [false, true];
    let server = TlsServer::start();
    // The columns are the server's certificate, the host to connect to, `sslmode`, the certificate
    // to trust, and who connects.
    #[rustfmt::skip]
    let cases = [
        // A self-signed certificate for `localhost`. `other` is an unrelated one with the same
        // name, and `root` has the same key.
        ("self", "localhost", "verify-full", "self", BOTH),
        ("self", "127.0.0.1", "verify-full", "self", ONLY_GANTRYCD),
        ("self", "127.0.0.1", "verify-ca", "self", BOTH),
        ("self", "127.0.0.1", "require", "self", BOTH),
        ("self", "localhost", "require", "other", NEITHER),
        ("self", "localhost", "verify-ca", "root", NEITHER),
        // A version 1 certificate, signed by `root`.
        ("plain", "localhost", "verify-full", "root", ONLY_PSQL),
        ("plain", "localhost", "verify-ca", "root", ONLY_PSQL),
        ("plain", "localhost", "verify-full", "plain", NEITHER),
        // A version 3 certificate with the host only in its common name.
        ("common", "localhost", "verify-full", "root", ONLY_PSQL),
        ("common", "localhost", "verify-ca", "root", BOTH),
        ("common", "localhost", "verify-full", "common", ONLY_GANTRYCD),
        // The host is a subject alternative name (SAN).
        ("named", "localhost", "verify-full", "root", BOTH),
        ("named", "127.0.0.1", "verify-full", "root", NEITHER),
        // Signed by an intermediate CA.
        ("bymiddle", "localhost", "verify-full", "root", BOTH),
        ("bymiddle", "localhost", "verify-ca", "root", BOTH),
        // The SAN is another host, which overrides the common name. The file `missing` doesn't
        // exist.
        ("elsewhere", "localhost", "verify-full", "root", NEITHER),
        ("elsewhere", "localhost", "verify-ca", "root", BOTH),
        ("elsewhere", "localhost", "require", "root", BOTH),
        ("elsewhere", "localhost", "require", "other", NEITHER),
        ("elsewhere", "localhost", "verify-ca", "missing", NEITHER),
        // Only valid for client authentication.
        ("client", "localhost", "verify-ca", "root", NEITHER),
        // Signed by a CA with the same name as `root`, but another key.
        ("forged", "localhost", "verify-ca", "root", NEITHER),
        ("forged", "localhost", "verify-full", "root", NEITHER),
        // Expired, which only goes unnoticed if the certificate itself is trusted.
        ("expired", "localhost", "verify-ca", "root", NEITHER),
        ("expired", "localhost", "verify-full", "expired", ONLY_GANTRYCD),
        // Signed by a certificate that isn't a CA. The server sends that one too, but trusting a
        // certificate from the chain doesn't excuse the wrong hostname.
        ("byleaf", "localhost", "verify-ca", "root", NEITHER),
        ("byleaf", "127.0.0.1", "verify-full", "leaf", NEITHER),
    ];
    let mut mismatches = Vec::new();
    // Group the cases by the server's certificate, so that each is only loaded once.
    for group in cases.chunk_by(|a, b| a.0 == b.0) {
        server.present(group[0].0);
        for case @ (_, host, mode, root, expected) in group {
            let query = format!("sslmode={mode}&sslrootcert=~{root}.crt");
            let result = server.connects(&format!("guarded:{PASSWORD}@{host}"), &query, &[]);
            if result != *expected {
                mismatches.push((case, result));
            }
        }
    }
    assert!(mismatches.is_empty(), "{mismatches:?}");

    // A certificate from the CA file works on a system without any root certificates.
    server.present("self");
    let no_system_roots = [("SSL_CERT_FILE", "/dev/null"), ("SSL_CERT_DIR", "~none")];
    let query = "sslmode=verify-full&sslrootcert=~self.crt";
    assert_eq!(
        server.connects("reader@localhost", query, &no_system_roots),
        BOTH
    );
    // TLS 1.2 is supported.
    server.set("ssl_max_protocol_version", "TLSv1.2");
    assert_eq!(server.connects("reader@localhost", query, &[]), BOTH);

    // Returns the error output of `check` when it trusts the certificate `root`.
    let error = |root: &str| {
        let url = format!(
            "postgres://reader@localhost:{}/tls?sslmode=require&sslrootcert={}",
            server.postgres.port,
            server.postgres.path(&format!("{root}.crt")).display()
        );
        Outcome::new(server.web.command(&url).arg("check")).stderr
    };
    // The error explains how to replace a certificate whose form rustls rejects.
    for certificate in ["plain", "common", "self"] {
        server.present(certificate);
        let error = error("root");
        assert!(error.contains("reissue it"), "{certificate}: {error}");
    }

    // P-521 keys aren't supported, which has to produce a clear error.
    server.set("ssl_max_protocol_version", "TLSv1.3");
    server.set("ssl_key_file", "../p521.key");
    server.present("p521");
    let error = error("p521");
    assert!(error.contains("failed the TLS handshake"), "{error}");
}

#[test]
#[ignore = "needs PostgreSQL and OpenSSL"]
fn url_parameters_and_environment_variables_work_like_in_psql() {
    let server = TlsServer::start();
    // This certificate is for `localhost`, and is signed by `root`.
    server.present("named");
    let (root, password) = (("PGSSLROOTCERT", "~root.crt"), ("PGPASSWORD", PASSWORD));
    // This makes `root` one of the system's root certificates.
    let system = ("SSL_CERT_FILE", "~root.crt");
    // The columns are the user, the URL's query, the environment, and whether connecting succeeds.
    #[rustfmt::skip]
    let cases: [(_, _, &[_], _); _] = [
        // `PGSSLROOTCERT` provides the CA file, but the URL overrides it. `verify-ca` doesn't trust
        // the system's root certificates.
        ("reader", "sslmode=verify-full", &[root], true),
        ("reader", "sslmode=verify-ca", &[root], true),
        ("reader", "sslmode=verify-ca", &[system], false),
        ("reader", "sslmode=verify-ca&sslrootcert=~other.crt", &[root, system], false),
        // The timeout must be a number.
        ("guarded", "connect_timeout=300", &[password], true),
        ("guarded", "connect_timeout=soon", &[password], false),
        // `PGPASSWORD` provides the password, but the URL overrides it.
        ("guarded", "", &[("PGPASSWORD", "wrong")], false),
        ("guarded:wrong", "", &[password], false),
        // Requiring channel binding only works with both TLS and SCRAM.
        ("guarded", "sslmode=require&channel_binding=require", &[root, password], true),
        ("guarded", "channel_binding=require", &[root, password], true),
        ("guarded", "sslmode=disable&channel_binding=require", &[password], false),
        ("clear", "sslmode=require&channel_binding=require", &[root, password], false),
        ("clear", "sslmode=require&channel_binding=prefer", &[root, password], true),
        ("reader", "sslmode=require&channel_binding=require", &[root], false),
        // `always` isn't a valid value.
        ("reader", "channel_binding=always", &[], false),
    ];
    for (user, query, variables, expected) in cases {
        let result = server.connects(&format!("{user}@localhost"), query, variables);
        assert_eq!(result, [expected; 2], "{user} {query} {variables:?}");
    }

    // `sslrootcert=system` needs `psql` 16 or later, so only gantrycd-ls is checked. On Linux,
    // `SSL_CERT_FILE` overrides the system's root certificates.
    let connects_with_system_roots =
        |login, variables| server.connects(login, "sslrootcert=system", variables)[1];
    let (with_system, with_root) = ([system], [root]);
    assert_eq!(
        connects_with_system_roots("reader@localhost", &with_system),
        cfg!(target_os = "linux")
    );
    // The hostname is verified, `PGSSLROOTCERT` is ignored, and a weaker `sslmode` is rejected.
    assert!(!connects_with_system_roots(
        "reader@127.0.0.1",
        &with_system
    ));
    assert!(!connects_with_system_roots("reader@localhost", &with_root));
    let weak = "sslmode=require&sslrootcert=system";
    assert!(!server.connects("reader@localhost", weak, &with_system)[1]);

    // Unlike `psql`, gantrycd-ls won't log in to a server that hasn't proven its identity. In the
    // first case there is no CA file, and in the others the hostname doesn't match and the login
    // doesn't use SCRAM.
    for (login, variables) in [
        ("clear@localhost", &[password][..]),
        ("clear@127.0.0.1", &[password, root]),
        ("reader@127.0.0.1", &[password, root]),
    ] {
        assert_eq!(
            server.connects(login, "sslmode=require", variables),
            [true, false]
        );
    }

    // The CA file defaults to `$HOME/.postgresql/root.crt`, and `connects` sets `HOME` to `.git`.
    let certificate = fs::read(server.postgres.path("root.crt")).unwrap();
    server.web.write(".git/.postgresql/root.crt", certificate);
    assert_eq!(
        server.connects("reader@localhost", "sslmode=verify-ca", &[]),
        [true; 2]
    );

    // `psql` ignores the password file when `PGPASSWORD` is set. gantrycd-ls connects if either one
    // is right, because `PGPASSWORD` may be meant for a `pg` backend.
    for (in_file, variable, psql_connects) in
        [("wrong", PASSWORD, true), (PASSWORD, "wrong", false)]
    {
        server
            .web
            .write(".git/pgpass", format!("*:*:*:*:{in_file}\n"));
        let private = fs::Permissions::from_mode(0o600);
        fs::set_permissions(server.web.path(".git/pgpass"), private).unwrap();
        let result = server.connects("guarded@localhost", "", &[("PGPASSWORD", variable)]);
        assert_eq!(result, [psql_connects, true]);
    }
}

/// Some editors load settings from the repository, whose author could otherwise steal the password.
#[test]
#[ignore = "needs PostgreSQL"]
fn pgpassword_is_never_sent_to_a_server_configured_in_the_editor() {
    let index = Index::new();
    let web = with_topic("web", "a");
    index.sql(&format!(
        "create role editing login password '{PASSWORD}' in role gantrycd_reader"
    ));
    let url = index.url("editing");
    // The columns are the URL in `GANTRYCD_LS_INDEX`, the URL in the editor's setting, and the
    // connection status that the editor reports. The login is denied if the URL comes from the
    // setting, because `PGPASSWORD` is withheld.
    for (variable, setting, state) in [("", json!(url), "denied"), (&url, json!(null), "answered")]
    {
        let mut command = web.command(variable);
        command.env("PGPASSWORD", PASSWORD);
        let settings = json!({ "index": { "server": setting } });
        IndexEditor::start_with(command, &web, settings, "live/web/main.tf").expect_state(state);
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn check_with_require_index_waits_for_a_server_that_is_slow_to_connect() {
    let index = Index::new();
    let (web, listener) = (
        with_topic("web", "a"),
        TcpListener::bind("127.0.0.1:0").unwrap(),
    );
    let url = format!(
        "postgres://reader@{}/{}",
        listener.local_addr().unwrap(),
        index.database
    );
    let port = index.postgres.port;
    // Forward one connection to PostgreSQL, but only after the default timeout of 3 seconds has
    // passed.
    thread::spawn(move || {
        let (client, _) = listener.accept().unwrap();
        thread::sleep(Duration::from_secs(4));
        let server = TcpStream::connect(("127.0.0.1", port)).unwrap();
        thread::scope(|scope| {
            scope.spawn(|| io::copy(&mut &client, &mut &server));
            _ = io::copy(&mut &server, &mut &client);
        });
    });
    let check = |url: &str| {
        let mut command = web.command(url);
        // Use the real connection timeout instead of the long one for tests.
        command.env_remove("GANTRYCD_LS_TEST_CONNECT_MS");
        Outcome::new(command.args(["check", "--require-index"]))
    };
    let outcome = check(&url);
    assert_eq!(outcome.code, 0, "{outcome:?}");
    // An explicit `connect_timeout` still applies.
    let unresponsive = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!(
        "postgres://a@{}/a?connect_timeout=1",
        unresponsive.local_addr().unwrap()
    );
    assert!(check(&url).stderr.contains("waited 1 s"));
}
