//! Sets up an organization index (the database through which repositories see each other's stacks)
//! in a real PostgreSQL server, and Git repositories that publish to it.

use std::ops::Deref;
use std::process::Command;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, LazyLock};

use indoc::{formatdoc, indoc};
use serde_json::{Value, json};

use super::example::Example;
use super::postgres::Postgres;
use super::{git, test_editor, tools};

/// Environment variables that raise the database timeouts to an hour, so that the binary doesn't
/// give up on a busy machine.
pub const DATABASE_TIMEOUTS: [(&str, &str); 2] = [
    ("GANTRYCD_LS_TEST_CONNECT_MS", "3600000"),
    ("GANTRYCD_LS_TEST_ANSWER_MS", "3600000"),
];

/// A database that contains the index schema. Its users `publisher`, `reader` and `auditor` each
/// have the `gantrycd_*` role of the same name.
pub struct Index {
    pub postgres: Arc<Postgres>,
    pub database: String,
}

/// Returns a gantrycd-ls command that uses the index at `url`.
fn command_with_index(url: &str) -> Command {
    let mut command = test_editor::server();
    command
        .env("GANTRYCD_LS_INDEX", url)
        .envs(DATABASE_TIMEOUTS);
    command
}

/// Creates `database`, initializes the index in it, and creates the three users.
pub fn set_up(postgres: &Postgres, database: &str) {
    postgres.sql("postgres", &format!("create database {database}"));
    let mut init = command_with_index(&postgres.url("postgres", database));
    tools::run(init.args(["index", "init"]));
    let users = ["publisher", "reader", "auditor"];
    let users = users.map(|user| format!("create role {user} login in role gantrycd_{user};"));
    postgres.sql(database, &users.concat());
}

impl Index {
    /// Creates an empty index in its own database, on a server that all tests in the process share.
    #[expect(clippy::new_without_default, reason = "it starts a server")]
    pub fn new() -> Self {
        static COUNT: AtomicUsize = AtomicUsize::new(0);
        static POSTGRES: LazyLock<Arc<Postgres>> = LazyLock::new(|| {
            let postgres = Postgres::started();
            set_up(&postgres, "empty_index");
            Arc::new(postgres)
        });
        let postgres = POSTGRES.clone();
        let database = format!("index_{}", COUNT.fetch_add(1, Ordering::SeqCst));
        postgres.sql(
            "postgres",
            &format!("create database {database} template empty_index"),
        );
        Self { postgres, database }
    }

    /// Creates an index, and returns it with [`Repository::events`] and [`Repository::orders`],
    /// which have both published to it.
    pub fn with_two_repositories() -> (Self, Repository, Repository) {
        let index = Self::new();
        let (events, orders) = (Repository::events(Example::empty()), Repository::orders());
        index.publish(&events, &[]);
        index.publish(&orders, &[]);
        (index, events, orders)
    }

    /// Returns the connection URL for `login`, which is `USER` or `USER:PASSWORD`.
    pub fn url(&self, login: &str) -> String {
        self.postgres.url(login, &self.database)
    }

    /// Runs SQL as the superuser in the index's schema, and returns the resulting rows.
    pub fn sql(&self, statements: &str) -> String {
        let statements = format!("set search_path = gantrycd_index; {statements}");
        self.postgres.sql(&self.database, &statements)
    }

    /// Runs `gantrycd-ls publish` in `repository`, asserts that it succeeds without warnings, and
    /// returns its output.
    #[track_caller]
    pub fn publish(&self, repository: &Repository, arguments: &[&str]) -> String {
        let outcome = repository.run(&self.url("publisher"), &[&["publish"], arguments].concat());
        assert_eq!(
            (outcome.code, &*outcome.stderr),
            (0, ""),
            "{}",
            outcome.stdout
        );
        outcome.stdout
    }

    /// Runs `check` in `repository` as the user `reader`, and returns the JSON report.
    #[track_caller]
    pub fn check(&self, repository: &Repository, arguments: &[&str]) -> Value {
        let arguments = [&["check", "--require-index", "--format", "json"], arguments].concat();
        repository.run(&self.url("reader"), &arguments).json()
    }
}

/// The exit code and output of a finished command.
#[derive(Debug)]
pub struct Outcome {
    pub code: i32,
    pub stdout: String,
    pub stderr: String,
}

impl Outcome {
    /// Runs `command` to completion.
    pub fn new(command: &mut Command) -> Self {
        let output = command.output().unwrap();
        Self {
            code: output.status.code().unwrap(),
            stdout: String::from_utf8(output.stdout).unwrap(),
            stderr: String::from_utf8(output.stderr).unwrap(),
        }
    }

    #[track_caller]
    pub fn json(&self) -> Value {
        serde_json::from_str(&self.stdout).unwrap_or_else(|_| panic!("{self:?}"))
    }
}

/// A Git checkout in a temporary directory. Git ignores its state files.
pub struct Repository(Example);

impl Deref for Repository {
    type Target = Example;

    fn deref(&self) -> &Example {
        &self.0
    }
}

/// The Unix timestamp of a repository's first commit.
pub const FIRST_COMMIT: u64 = 1_700_000_000;

impl Repository {
    /// Turns the directory `files` into a repository with no commits, whose remote is
    /// `github.com/acme/{name}`.
    pub fn new(name: &str, files: Example) -> Self {
        let repository = Self(files);
        repository.write(".gitignore", "*.tfstate\n");
        repository.git(&["init", "-q"]);
        // The index normalizes this SSH URL, including the capital letter, to the name above.
        repository.git(&[
            "remote",
            "add",
            "origin",
            &format!("git@github.com:Acme/{name}.git"),
        ]);
        repository
    }

    /// Creates a repository with one committed stack, `live/{name}`. See [`Self::write_state`] for
    /// the format of `entries`.
    pub fn with_stack(name: &str, blocks: &str, entries: &[(&str, Value)]) -> Self {
        let repository = Self::new(name, Example::empty());
        repository.write_applied_stack(&format!("live/{name}"), blocks, entries);
        repository.commit(FIRST_COMMIT);
        repository
    }

    /// Creates the upstream repository by adding the stacks `live/alerts` and `live/sales` to
    /// `files`. Each stack manages an SNS topic, `alerts` or `sales`, on lines 7 to 9 of its
    /// `main.tf`, and has an output `arn` on line 10.
    pub fn events(files: Example) -> Self {
        let repository = Self::new("events", files);
        for name in ["alerts", "sales"] {
            let blocks = format!(
                "{}output \"arn\" {{ value = 1 }}\n",
                topic("resource", name)
            );
            let entries = [
                (&*format!("aws_sns_topic.{name}"), topic_attributes(name)),
                ("output.arn", json!(1)),
            ];
            repository.write_applied_stack(&format!("live/{name}"), &blocks, &entries);
        }
        repository.commit(FIRST_COMMIT);
        repository
    }

    /// Creates the downstream repository. Its stack `live/orders` reads the topic `sales` on line
    /// 7, the topic `alerts` on line 10, and the output of `live/sales` on line 17.
    pub fn orders() -> Self {
        let blocks = [
            &topic("data", "sales"),
            &topic("data", "alerts"),
            indoc! {r#"
                data "terraform_remote_state" "sales" {
                  backend = "s3"
                  config  = { bucket = "states", key = "live/sales", region = "eu-west-1" }
                }
                output "topic" { value = data.terraform_remote_state.sales.outputs.arn }
            "#},
        ];
        let entries = [
            ("data.aws_sns_topic.sales", topic_attributes("sales")),
            ("data.aws_sns_topic.alerts", topic_attributes("alerts")),
            ("data.terraform_remote_state.sales", json!({})),
        ];
        Self::with_stack("orders", &blocks.concat(), &entries)
    }

    /// Writes a stack's `main.tf` and its state.
    pub fn write_applied_stack(&self, stack: &str, blocks: &str, entries: &[(&str, Value)]) {
        self.write_blocks(stack, blocks);
        let (lineage, serial) = (stack, 1);
        self.write_state(stack, lineage, serial, entries);
    }

    /// Writes a stack's `main.tf`. It begins with an S3 backend, so `blocks` start on line 7.
    pub fn write_blocks(&self, stack: &str, blocks: &str) {
        self.stack(stack).s3_backend(stack).blocks(blocks).write();
    }

    /// Writes a stack's state. Each of `entries` is a resource address with its attributes, or
    /// `output.NAME` with its value.
    pub fn write_state(&self, stack: &str, lineage: &str, serial: u64, entries: &[(&str, Value)]) {
        let outputs = entries.iter().filter_map(|(address, value)| {
            Some((address.strip_prefix("output.")?, json!({ "value": value })))
        });
        let resources = entries
            .iter()
            .filter(|(address, _)| !address.starts_with("output."));
        let state = json!({
            "version": 4,
            "serial": serial,
            "lineage": lineage,
            "outputs": outputs.collect::<Value>(),
            "resources": resources.map(|(address, it)| resource(address, it)).collect::<Value>(),
        });
        self.write(&format!("{stack}/terraform.tfstate"), state.to_string());
    }

    /// Commits all files, with `time` as the commit's Unix timestamp.
    pub fn commit(&self, time: u64) {
        self.git(&["add", "-A"]);
        let mut git = git::command(self.root());
        git.env("GIT_COMMITTER_DATE", format!("{time} +0000"));
        tools::run(git.args(["commit", "-q", "--allow-empty", "-m", "Change"]));
    }

    /// Returns the GitHub permalink to a line at `HEAD`. `name` is the repository's name.
    pub fn link(&self, name: &str, path: &str, line: u32) -> String {
        let commit = self.git(&["rev-parse", "HEAD"]);
        format!("https://github.com/acme/{name}/blob/{commit}/{path}#L{line}")
    }

    /// Clones the repository, keeping the same remote. The clone has no state files.
    pub fn fresh_clone(&self) -> Self {
        let clone = Self(Example::empty());
        clone.git(&["clone", "-q", self.root().to_str().unwrap(), "."]);
        let origin = self.git(&["remote", "get-url", "origin"]);
        clone.git(&["remote", "set-url", "origin", &origin]);
        clone
    }

    /// Runs a Git command that must succeed, and returns its trimmed output.
    pub fn git(&self, arguments: &[&str]) -> String {
        tools::run(git::command(self.root()).args(arguments))
            .trim()
            .to_owned()
    }

    /// Returns a gantrycd-ls command that runs in this checkout against the index at `url`,
    /// isolated from the user's password file and cache.
    pub fn command(&self, url: &str) -> Command {
        let mut command = command_with_index(url);
        command.current_dir(self.root());
        command.env("PGPASSFILE", self.path(".git/pgpass"));
        command.env("XDG_CACHE_HOME", self.path(".git/cache"));
        command
    }

    /// Runs gantrycd-ls with `arguments` against the index at `url`.
    pub fn run(&self, url: &str, arguments: &[&str]) -> Outcome {
        Outcome::new(self.command(url).args(arguments))
    }
}

/// Returns the state's entry for a resource or data source with one instance.
fn resource(address: &str, attributes: &Value) -> Value {
    let data = address.strip_prefix("data.");
    let (resource_type, name) = data.unwrap_or(address).split_once('.').unwrap();
    let provider = resource_type.split('_').next().unwrap();
    json!({
        "mode": data.map_or("managed", |_| "data"),
        "type": resource_type,
        "name": name,
        "provider": format!(r#"provider["registry.terraform.io/hashicorp/{provider}"]"#),
        "instances": [{ "attributes": attributes }],
    })
}

/// Returns a three-line block for an SNS topic. `keyword` is `resource` or `data`.
pub fn topic(keyword: &str, name: &str) -> String {
    formatdoc! {r#"
        {keyword} "aws_sns_topic" "{name}" {{
          name = "{name}"
        }}
    "#}
}

pub fn topic_arn(name: &str) -> String {
    format!("arn:aws:sns:eu-west-1:111122223333:{name}")
}

/// Returns an SNS topic's attributes as they appear in the state.
pub fn topic_attributes(name: &str) -> Value {
    json!({ "arn": topic_arn(name), "name": name, "tags": {}, "tags_all": {} })
}
