//! The question of the editor, and the fetches that keep the states current.

use std::sync::Arc;

use gantrycd_support::client::{self, Client};
use gantrycd_support::mock::{ReadOnlyServer, StateBucket, state};
use gantrycd_support::tools::wait_until;
use parking_lot::Mutex;
use serde_json::{Value, json};

use super::World;

const QUESTION: &str = "window/showMessageRequest";

/// A workspace with the stacks `a` and `b` in one bucket, and a user.
struct Day {
    world: World,
    bucket: StateBucket,
    /// The path of each request.
    requests: Arc<Mutex<Vec<String>>>,
    serial: Arc<Mutex<u64>>,
}

impl Day {
    fn new() -> Self {
        let (requests, serial) = (
            Arc::<Mutex<Vec<String>>>::default(),
            Arc::new(Mutex::new(1)),
        );
        let (log, current) = (requests.clone(), serial.clone());
        let bucket = StateBucket(ReadOnlyServer::start(move |_, path, _| {
            log.lock().push(path.to_owned());
            match path.trim_matches('/').split_once('/') {
                Some((_, key)) => Some(state(key, *current.lock())),
                None => Some("<ListBucketResult></ListBucketResult>".to_owned()),
            }
        }));
        let world = World::new(&[]);
        for stack in ["a", "b"] {
            world
                .workspace
                .write(&format!("{stack}/main.tf"), bucket.backend(stack));
        }
        Self {
            world,
            bucket,
            requests,
            serial,
        }
    }

    fn start_with(&self, variables: &[(&str, &str)], settings: Value) -> Client {
        let mut server = client::server();
        let outside = &self.world.outside;
        server
            .env("PATH", self.world.path())
            .envs([("HOME", outside.root()), ("XDG_STATE_HOME", outside.root())])
            .envs([
                ("AWS_EC2_METADATA_DISABLED", "true"),
                ("GANTRYCD_LS_TEST_ROUND_MS", "1"),
            ])
            .envs(variables.iter().copied());
        let mut client = Client::run(&mut server, self.world.workspace.root());
        let capabilities = json!({
            "window": { "showMessage": {} },
            "experimental": { "gantrycd": { "status": true } },
        });
        client.initialize_with(&[""], capabilities, settings);
        client.notify("initialized", json!({}));
        client
    }

    fn start(&self) -> Client {
        self.start_with(&[], json!(null))
    }

    /// Answers the question of a first session.
    fn answer(&self, title: &str) {
        let mut client = self.start();
        let question = client.answer_request_with(QUESTION, json!({ "title": title }));
        assert!(
            question["message"]
                .as_str()
                .unwrap()
                .starts_with("gantrycd: 2 stacks have remote states.")
        );
        let answers = self.world.outside.path("gantrycd-ls/repositories");
        let is_stored =
            |file: std::fs::DirEntry| file.path().extension().is_some_and(|it| it == "json");
        wait_until("the answer is stored", || {
            answers
                .read_dir()
                .is_ok_and(|it| it.flatten().any(is_stored))
        });
        if title.starts_with("Fetch") {
            let is_message =
                |it: &Value| it["method"] == "window/showMessage" || it["method"] == QUESTION;
            let summary = client.receive("the summary", is_message);
            assert_eq!(
                summary["params"]["message"],
                "gantrycd: 2 of 2 stacks refreshed"
            );
        }
    }

    fn wait_for_serial(&self, stack: &str, serial: u64) {
        *self.serial.lock() = serial;
        let path = format!(".gantrycd/state/{stack}.json");
        let has_serial = || {
            self.world
                .workspace
                .read(&path)
                .contains(&format!("\"serial\":{serial}}}"))
        };
        wait_until("the state is current", has_serial);
    }

    /// Lets the server run for several rounds. A slow machine can only hide a fault, never invent one.
    fn assert_no_request(&self, mut client: Client) {
        self.requests.lock().clear();
        client.open("a/main.tf");
        client.all_diagnostics();
        while let Some(message) = client.next(std::time::Duration::from_millis(1500)) {
            assert_ne!(message["method"], QUESTION);
        }
        assert_eq!(*self.requests.lock(), [""; 0]);
    }
}

#[test]
fn nothing_is_fetched_without_the_answer_of_this_user() {
    let day = Day::new();
    day.assert_no_request(day.start_with(&[], json!({ "trusted": false })));
    // A closed question comes again.
    let mut client = day.start();
    client.answer_request(QUESTION);
    day.assert_no_request(client);
    day.answer("Not for this repository");
    assert_eq!(*day.requests.lock(), [""; 0]);
    day.assert_no_request(day.start());
}

#[test]
fn one_fetch_is_not_repeated() {
    let day = Day::new();
    day.answer("Fetch once");
    day.wait_for_serial("b", 1);
    day.assert_no_request(day.start());
}

#[test]
fn all_states_are_fetched_at_the_start_and_later_those_of_open_files() {
    let day = Day::new();
    day.answer("Fetch and keep current");
    *day.serial.lock() = 2;
    let mut client = day.start();
    day.wait_for_serial("a", 2);
    day.wait_for_serial("b", 2);
    client.open("a/main.tf");
    day.wait_for_serial("a", 3);
    day.wait_for_serial("a", 4);
    day.wait_for_serial("b", 2);
    drop(client);
    day.assert_no_request(day.start_with(&[("GANTRYCD_LS_TEST_AWAY_MS", "0")], json!(null)));
}

#[test]
fn a_new_address_a_new_login_and_a_backend_for_the_tool_wait_for_the_user() {
    let day = Day::new();
    day.answer("Fetch and keep current");
    let (workspace, backend) = (&day.world.workspace, day.bucket.backend("b"));
    workspace.write(
        "b/main.tf",
        backend.replace("access_key = \"dummy\"", "access_key = \"other\""),
    );
    workspace.write("c/main.tf", backend.replace("\"states\"", "\"stranger\""));
    workspace.write(
        "d/main.tf",
        "terraform {\n  backend \"consul\" {\n    path = \"d\"\n  }\n}\n",
    );
    day.requests.lock().clear();
    let mut client = day.start();
    for stack in ["a", "b", "c", "d"] {
        client.open(&format!("{stack}/main.tf"));
    }
    let status = client.receive("a status", |it| {
        it["params"]["notKeptCurrent"]["stacks"] == 3
    });
    day.wait_for_serial("a", 2);
    day.wait_for_serial("a", 3);
    let is_known = |path: &String| ["/states/a", "/states", "/states/"].contains(&path.as_str());
    assert!(
        day.requests.lock().iter().all(is_known),
        "{:?}",
        day.requests.lock()
    );
    assert!(day.world.take_calls().is_empty());

    let command =
        json!({ "command": "gantrycd.refresh", "arguments": [status["params"]["refresh"]] });
    client.send_request("workspace/executeCommand", command);
    wait_until("the new address is read", || {
        day.requests.lock().contains(&"/stranger/b".to_owned())
    });
}
