//! Tests connecting to the organization index's database, including TLS, passwords, a connection
//! pooler and unresponsive servers.

use std::fs;
use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt as _;
use std::process::Command;

use gantrycd_support::organization::{Index, Outcome, set_up};
use gantrycd_support::postgres::{Postgres, free_port};
use gantrycd_support::server::Server;
use gantrycd_support::tools;
use indoc::{formatdoc, indoc};
use serde_json::json;

use crate::index::editor::IndexEditor;
use crate::index::{titles, with_topic};

const PASSWORD: &str = "not-a-real-password";

/// A shell script that creates the root certificate `root.pem`, and uses it to sign a server
/// certificate for `localhost`.
const CERTIFICATES: &str = indoc! {"
    key='-newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes'
    openssl req -x509 $key -subj /CN=root -keyout root.key -out root.pem
    openssl req -x509 $key -subj /CN=localhost -keyout data/server.key -out data/server.crt -CA root.pem -CAkey root.key -addext subjectAltName=DNS:localhost -addext basicConstraints=CA:false
"};

#[test]
#[ignore = "needs PostgreSQL and OpenSSL"]
fn tls_verifies_the_certificate_and_the_hostname() {
    tools::require(&["openssl"]);
    let without_tls = Index::new();
    let mut postgres = Postgres::create(&["ssl=on"]);
    tools::run(postgres.command("sh").args(["-ec", CERTIFICATES]));
    postgres.start();
    set_up(&postgres, "tls");
    let (web, root) = (with_topic("web", "a"), postgres.path("root.pem"));
    let error =
        |command: &mut Command| Outcome::new(command.args(["check", "--require-index"])).stderr;
    let check = |host: &str, options: &str| {
        web.command(&format!(
            "postgres://reader@{host}:{}/tls?{options}",
            postgres.port
        ))
    };
    let with_root = format!("sslrootcert={}", root.display());
    for mode in ["sslmode=verify-full", "sslmode=require"] {
        assert_eq!(
            error(&mut check("localhost", &format!("{mode}&{with_root}"))),
            ""
        );
        assert!(
            error(&mut check("127.0.0.1", &format!("{mode}&{with_root}")))
                .contains("not valid for name")
        );
        assert!(error(&mut check("localhost", mode)).contains("UnknownIssuer"));
    }
    // On Linux, `SSL_CERT_FILE` overrides the system's root certificates.
    if cfg!(target_os = "linux") {
        assert_eq!(
            error(check("localhost", "sslmode=require").env("SSL_CERT_FILE", &root)),
            ""
        );
    }
    assert!(
        error(&mut check(
            "localhost",
            "sslmode=require&sslrootcert=none.pem"
        ))
        .contains("`sslrootcert`")
    );
    assert!(error(&mut check("localhost", "sslmode=prefer")).contains("`sslmode` must be"));
    let url = without_tls.url("reader") + "?sslmode=require";
    assert!(error(&mut web.command(&url)).contains("server does not support TLS"));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn password_is_read_from_url_then_environment_then_pgpass_and_never_leaks() {
    let (index, events, _) = Index::with_two_repositories();
    index.sql(&format!(
        "create role guarded login password '{PASSWORD}' in role gantrycd_reader"
    ));
    // Runs `check` as `login` (`USER` or `USER:PASSWORD`), with `variable` as the password in the
    // environment, and returns the index status from its report.
    let state = |login: &str, variable: &str| {
        let mut command = events.command(&index.url(login));
        let command = command.env("GANTRYCD_LS_INDEX_PASSWORD", variable);
        let outcome = Outcome::new(command.args(["check", "--format", "json", "--stats"]));
        assert!(!format!("{outcome:?}").contains(PASSWORD), "{outcome:?}");
        outcome.json()["summary"]["index"]["state"].clone()
    };
    let (right, wrong) = (
        format!("guarded:{PASSWORD}"),
        format!("guarded:{PASSWORD}-2"),
    );
    assert_eq!(state("guarded", ""), "denied");
    assert_eq!(state(&right, "wrong"), "answered");
    assert_eq!(state(&wrong, PASSWORD), "denied");
    assert_eq!(state("guarded", PASSWORD), "answered");
    events.write(".git/pgpass", format!("127.0.0.1:*:*:guarded:{PASSWORD}\n"));
    // A password file that others can read is ignored.
    for (mode, expected) in [(0o644, "denied"), (0o600, "answered")] {
        fs::set_permissions(events.path(".git/pgpass"), fs::Permissions::from_mode(mode)).unwrap();
        assert_eq!(state("guarded", ""), expected);
    }
    assert_eq!(state("guarded", "wrong"), "denied");
    events.remove(".git/pgpass");

    // The language server must keep the password out of its messages, logs and recordings, even
    // when it complains about an invalid URL.
    let mut command = events.command("");
    command.args(["--log", ".git/lsp.log", "--record", ".git/lsp.json"]);
    let setting = |url: String| json!({ "index": { "server": url } });
    let mut editor = IndexEditor::start_with(
        command,
        &events,
        setting(index.url(&wrong)),
        "live/sales/main.tf",
    );
    editor.expect_state("denied");
    editor.configure(setting(index.url(&right)));
    editor.expect_state("answered");
    editor.configure(setting(index.url(&format!("{right}/2"))));
    let [warning] = editor.take_notices().try_into().unwrap();
    assert!(warning.starts_with("warning: "), "{warning}");
    assert!(
        warning.contains("is not valid") && !warning.contains(PASSWORD),
        "{warning}"
    );
    for message in editor.take_all() {
        assert!(!message.to_string().contains(PASSWORD), "{message}");
    }
    assert!(
        events
            .read(".git/lsp.json")
            .contains("didChangeConfiguration")
    );
    let search = Outcome::new(
        Command::new("grep")
            .args(["-rl", PASSWORD])
            .arg(events.root()),
    );
    assert_eq!((search.code, &*search.stdout), (1, ""));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn child_processes_do_not_inherit_the_index_url_or_password() {
    let index = Index::new();
    let web = with_topic("web", "a");
    // Replace both programs with scripts that record their environment.
    for program in ["git", "tofu"] {
        let (path, log) = (
            format!(".git/bin/{program}"),
            web.path(&format!(".git/{program}.env")),
        );
        web.write(
            &path,
            format!("#!/bin/sh\nexport -p > {}\nexit 1\n", log.display()),
        );
        fs::set_permissions(web.path(&path), fs::Permissions::from_mode(0o755)).unwrap();
    }
    for arguments in [&["check"][..], &["refresh", "--all"]] {
        let mut command = web.command(&index.url("reader"));
        command
            .env("PATH", web.path(".git/bin"))
            .env("GANTRYCD_LS_INDEX_PASSWORD", PASSWORD);
        Outcome::new(command.args(arguments));
    }
    for program in ["git", "tofu"] {
        let environment = web.read(&format!(".git/{program}.env"));
        assert!(environment.contains("PGPASSFILE") && !environment.contains("GANTRYCD_LS_INDEX"));
    }
}

#[test]
fn index_server_in_gantrycd_hcl_is_rejected_and_never_contacted() {
    let (web, listener) = (
        with_topic("web", "a"),
        TcpListener::bind("127.0.0.1:0").unwrap(),
    );
    let url = format!("postgres://reader@{}/a", listener.local_addr().unwrap());
    web.write(
        "gantrycd.hcl",
        formatdoc! {r#"
            index {{
              server = "{url}"
            }}
        "#},
    );
    let report = web.run("", &["check", "--format", "json"]).json();
    assert_eq!(report["findings"][0]["code"], "workspace-file");
    assert!(
        report["findings"][0]["message"]
            .as_str()
            .unwrap()
            .contains("set `GANTRYCD_LS_INDEX` instead")
    );
    assert_eq!(
        report["summary"]["index"],
        json!({ "state": "off", "answered_at": null })
    );
    listener.set_nonblocking(true).unwrap();
    assert!(listener.accept().is_err());
}

#[test]
#[ignore = "needs PostgreSQL"]
fn unavailable_index_is_a_warning_by_default_and_an_error_with_require_index() {
    let index = Index::new();
    let (web, silent) = (
        with_topic("web", "a"),
        TcpListener::bind("127.0.0.1:0").unwrap(),
    );
    let on_port = |port| format!("postgres://reader@127.0.0.1:{port}/a");
    let mut check = web.command(&on_port(silent.local_addr().unwrap().port()));
    // Use the real connection timeout instead of the long one for tests.
    check.env_remove("GANTRYCD_LS_TEST_CONNECT_MS");
    let outcome = Outcome::new(check.args(["check", "--format", "json"]));
    assert_eq!(
        (outcome.code, &*outcome.stderr),
        (
            0,
            "warning: 127.0.0.1 did not respond (waited 3 s), so other repositories were not \
             compared. Run the command again.\n"
        )
    );
    assert_eq!(
        outcome.json()["summary"]["index"],
        json!({ "state": "unreachable", "answered_at": null })
    );
    let summary = web.run(
        &index.postgres.url("reader", "typo"),
        &["check", "--format", "markdown"],
    );
    assert!(
        summary
            .stdout
            .contains("the organization index didn't respond"),
        "{summary:?}"
    );
    for (url, reason) in [
        (
            index.postgres.url("reader", "postgres"),
            "must run `gantrycd-ls index init`",
        ),
        (index.postgres.url("reader", "typo"), "does not exist"),
        ("mysql://a".to_owned(), "must start with postgres://"),
        (String::new(), "no index is configured"),
    ] {
        let outcome = web.run(&url, &["check", "--require-index"]);
        assert!(
            outcome.code == 2 && outcome.stderr.contains(reason),
            "{outcome:?}"
        );
    }
}

#[test]
#[ignore = "needs PostgreSQL and PgBouncer"]
fn publish_and_check_work_through_pgbouncer_in_transaction_mode() {
    tools::require(&["pgbouncer"]);
    let index = Index::new();
    let (postgres, port) = (&index.postgres, free_port());
    let postgres_port = postgres.port;
    let settings = formatdoc! {"
        [databases]
        * = host=127.0.0.1 port={postgres_port}
        [pgbouncer]
        listen_addr = 127.0.0.1
        listen_port = {port}
        unix_socket_dir =
        auth_type = trust
        auth_file = users.txt
        pool_mode = transaction
        server_reset_query = discard all
        server_reset_query_always = 1
    "};
    fs::write(postgres.path("pgbouncer.ini"), settings).unwrap();
    fs::write(
        postgres.path("users.txt"),
        "\"reader\" \"\"\n\"publisher\" \"\"\n",
    )
    .unwrap();
    let pooler = Server::start(
        postgres.command("pgbouncer").arg("pgbouncer.ini"),
        r"listening on (\S+)",
    );
    let url = |user| format!("postgres://{user}@{}/{}", pooler.address, index.database);
    let published = with_topic("orders", "a").run(&url("publisher"), &["publish", "--prune"]);
    assert_eq!(published.code, 0, "{published:?}");
    let report = with_topic("web", "a").run(&url("reader"), &["check", "--format", "json"]);
    assert_eq!(titles(&report.json()).len(), 1);
}
