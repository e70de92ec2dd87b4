//! Tests connecting to the organization index's database, including TLS, passwords, a connection
//! pooler and unresponsive servers. `Repository::command` and `Repository::run` start gantrycd-ls
//! with the given database URL in `GANTRYCD_LS_INDEX`, where an empty URL means no index.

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
    // Runs `check`, and returns its error output, which is empty if it could connect.
    let error =
        |command: &mut Command| Outcome::new(command.args(["check", "--require-index"])).stderr;
    let connect_to = |host: &str, options: &str| {
        web.command(&format!(
            "postgres://reader@{host}:{}/tls?{options}",
            postgres.port
        ))
    };
    let with_root = format!("sslrootcert={}", root.display());
    for mode in ["sslmode=verify-full", "sslmode=require"] {
        assert_eq!(
            error(&mut connect_to("localhost", &format!("{mode}&{with_root}"))),
            ""
        );
        // The certificate is only valid for `localhost`.
        assert!(
            error(&mut connect_to("127.0.0.1", &format!("{mode}&{with_root}")))
                .contains("not valid for name")
        );
        // Without `sslrootcert`, its issuer isn't trusted.
        assert!(error(&mut connect_to("localhost", mode)).contains("UnknownIssuer"));
    }
    // On Linux, `SSL_CERT_FILE` overrides the system's root certificates.
    if cfg!(target_os = "linux") {
        assert_eq!(
            error(connect_to("localhost", "sslmode=require").env("SSL_CERT_FILE", &root)),
            ""
        );
    }
    // The root certificate's file must exist.
    assert!(
        error(&mut connect_to(
            "localhost",
            "sslmode=require&sslrootcert=none.pem"
        ))
        .contains("`sslrootcert`")
    );
    // `prefer` is rejected, because it wouldn't verify the certificate.
    assert!(error(&mut connect_to("localhost", "sslmode=prefer")).contains("`sslmode` must be"));
    // There is no fallback to an unencrypted connection.
    let url = without_tls.url("reader") + "?sslmode=require";
    assert!(error(&mut web.command(&url)).contains("server does not support TLS"));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn password_sources_are_tried_in_order_without_leaking_the_password() {
    let (index, events, _) = Index::with_two_repositories();
    index.sql(&format!(
        "create role guarded login password '{PASSWORD}' in role gantrycd_reader"
    ));
    // Runs `check` as `login` (`USER` or `USER:PASSWORD`), with `env_password` in the environment.
    // Returns the index status from its report, which is `answered` if the login succeeded.
    let status = |login: &str, env_password: &str| {
        let mut command = events.command(&index.url(login));
        let command = command.env("GANTRYCD_LS_INDEX_PASSWORD", env_password);
        let outcome = Outcome::new(command.args(["check", "--format", "json", "--stats"]));
        assert!(!format!("{outcome:?}").contains(PASSWORD), "{outcome:?}");
        outcome.json()["summary"]["index"]["state"].clone()
    };
    let (right, wrong) = (
        format!("guarded:{PASSWORD}"),
        format!("guarded:{PASSWORD}-2"),
    );
    // The role `guarded` can't log in without a password.
    assert_eq!(status("guarded", ""), "denied");
    // A password in the URL takes precedence over the environment.
    assert_eq!(status(&right, "wrong"), "answered");
    assert_eq!(status(&wrong, PASSWORD), "denied");
    assert_eq!(status("guarded", PASSWORD), "answered");
    // `Repository::command` points `PGPASSFILE` at this password file.
    events.write(".git/pgpass", format!("127.0.0.1:*:*:guarded:{PASSWORD}\n"));
    // The password file is ignored if other users can read it.
    for (mode, expected) in [(0o644, "denied"), (0o600, "answered")] {
        fs::set_permissions(events.path(".git/pgpass"), fs::Permissions::from_mode(mode)).unwrap();
        assert_eq!(status("guarded", ""), expected);
    }
    // The environment takes precedence over the password file.
    assert_eq!(status("guarded", "wrong"), "denied");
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
    // An unescaped slash after the password makes the URL invalid.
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
    // The `--record` file includes the settings changes, yet no file contains the password: `grep`
    // finds nothing and exits with 1.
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
        // `PGPASSFILE` proves that other variables are inherited.
        assert!(environment.contains("PGPASSFILE") && !environment.contains("GANTRYCD_LS_INDEX"));
    }
}

/// If `gantrycd.hcl` could set the URL, a repository's author could choose where the user's
/// password is sent.
#[test]
fn database_url_set_in_gantrycd_hcl_is_rejected_and_never_contacted() {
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
    // `workspace-file` is the code for a mistake in `gantrycd.hcl`.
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
    assert!(listener.accept().is_err(), "the server was contacted");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn unavailable_index_is_a_warning_by_default_and_an_error_with_require_index() {
    let index = Index::new();
    let web = with_topic("web", "a");
    // This port accepts connections, but never responds.
    let unresponsive = TcpListener::bind("127.0.0.1:0").unwrap();
    let on_port = |port| format!("postgres://reader@127.0.0.1:{port}/a");
    let mut check = web.command(&on_port(unresponsive.local_addr().unwrap().port()));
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
    // A Markdown report also mentions the failure. Here, the database `typo` doesn't exist.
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
    // With `--require-index`, every kind of failure exits with 2.
    for (url, reason) in [
        // The database `postgres` exists, but contains no index.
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
    // Both repositories manage the topic `a`, so `check` finds one duplicate.
    assert_eq!(titles(&report.json()).len(), 1);
}
