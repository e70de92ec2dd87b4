//! Tests for the editor's prompt for permission to fetch state, and for the background fetches that
//! then keep the state current.

use std::sync::Arc;
use std::time::Duration;

use gantrycd_support::mock::{ReadOnlyServer, StateBucket, state};
use gantrycd_support::test_editor::{FileEvents, TestEditor};
use indoc::indoc;
use parking_lot::Mutex;
use serde_json::{Value, json};

use super::World;
use super::editor_steps::{
    FIRST_ROUND, QUESTION, ROUND, UNWATCHED_ROUND, assert_no_message, choose, refresh, take_message,
};

/// After this long without an edit or a request, the user counts as away.
const AWAY_AFTER: Duration = Duration::from_secs(10 * 60);

/// The paths of the list of workspaces, and of both states.
const LIST: &str = "/states";
const A: &str = "/states/a";
const B: &str = "/states/b";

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
            log.lock().push(path.trim_end_matches('/').to_owned());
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

    /// Also lets the time of the first round pass.
    fn start_with(&self, settings: Value) -> TestEditor {
        let capabilities = json!({
            "window": { "showMessage": {} },
            "experimental": { "gantrycd": { "status": true } },
        });
        let home = self.world.outside.root();
        let mut editor = TestEditor::builder(self.world.workspace.root())
            .env("PATH", self.world.path())
            .env("HOME", home)
            .env("XDG_STATE_HOME", home)
            .env("AWS_EC2_METADATA_DISABLED", "true")
            .capabilities(capabilities)
            .settings(settings)
            .file_events(FileEvents::Manual)
            .start();
        editor.advance(FIRST_ROUND);
        editor
    }

    fn start(&self) -> TestEditor {
        self.start_with(json!(null))
    }

    /// Answers the question of a first session.
    fn answer(&self, title: &str) {
        let mut editor = self.start();
        let question = choose(&mut editor, title);
        assert!(question.starts_with("gantrycd: 2 stacks have no cached state."));
        if title.starts_with("Fetch") {
            assert_eq!(
                take_message(&mut editor),
                "gantrycd: 2 of 2 stacks refreshed"
            );
            assert_eq!(self.take_requests(), [LIST, A, B]);
        }
    }

    /// The sorted paths since the last call.
    fn take_requests(&self) -> Vec<String> {
        let mut paths = std::mem::take(&mut *self.requests.lock());
        paths.sort();
        paths
    }

    #[track_caller]
    fn assert_serial(&self, stack: &str, serial: u64) {
        let stored = std::fs::read_to_string(self.world.inventory(stack)).unwrap();
        assert!(
            stored.contains(&format!("\"serial\":{serial}}}")),
            "{stored}"
        );
    }

    /// Lets the time of ten rounds pass, with an open file.
    #[track_caller]
    fn assert_no_request(&self, mut editor: TestEditor) {
        editor.open("a/main.tf");
        editor.advance(10 * ROUND);
        assert_no_message(&mut editor);
        assert_eq!(self.take_requests(), [""; 0]);
    }
}

#[test]
fn nothing_is_fetched_without_the_answer_of_this_user() {
    let day = Day::new();
    day.assert_no_request(day.start_with(json!({ "trusted": false })));
    // A closed question comes again.
    let mut editor = day.start();
    take_message(&mut editor);
    editor.answer_question(QUESTION, Value::Null);
    day.assert_no_request(editor);
    day.answer("Not for this repository");
    assert_eq!(day.take_requests(), [""; 0]);
    day.assert_no_request(day.start());
}

#[test]
fn one_fetch_is_not_repeated() {
    let day = Day::new();
    day.answer("Fetch once");
    day.assert_serial("b", 1);
    day.assert_no_request(day.start());
}

#[test]
fn all_states_are_fetched_at_the_start_and_later_those_of_open_files() {
    let day = Day::new();
    day.answer("Fetch and keep current");
    *day.serial.lock() = 2;
    let mut editor = day.start();
    day.assert_serial("a", 2);
    day.assert_serial("b", 2);
    assert_eq!(day.take_requests(), [LIST, A, B]);
    editor.open("a/main.tf");
    for serial in [3, 4] {
        *day.serial.lock() = serial;
        editor.advance(ROUND);
        assert_eq!(day.take_requests(), [LIST, A]);
        day.assert_serial("a", serial);
    }
    editor.advance(UNWATCHED_ROUND - 3 * ROUND);
    day.assert_serial("b", 2);
    editor.advance(ROUND);
    day.assert_serial("b", 4);

    // The rounds stop while the user is away.
    editor.advance(AWAY_AFTER - UNWATCHED_ROUND);
    day.take_requests();
    editor.advance(10 * ROUND);
    assert_eq!(day.take_requests(), [""; 0]);
    editor.hover("a/main.tf", 0, 0);
    editor.advance(ROUND);
    assert_eq!(day.take_requests(), [LIST, A, B]);
}

#[test]
fn a_new_address_a_new_login_and_a_backend_for_the_tool_wait_for_the_user() {
    let day = Day::new();
    day.answer("Fetch and keep current");
    let (workspace, backend) = (&day.world.workspace, day.bucket.backend("b"));
    workspace.write(
        "b/main.tf",
        backend.replace(r#"access_key = "dummy""#, r#"access_key = "other""#),
    );
    workspace.write("c/main.tf", backend.replace("\"states\"", "\"stranger\""));
    workspace.write(
        "d/main.tf",
        indoc! {r#"
            terraform {
              backend "consul" {
                path = "d"
              }
            }
        "#},
    );
    let mut editor = day.start();
    for stack in ["a", "b", "c", "d"] {
        editor.open(&format!("{stack}/main.tf"));
    }
    assert_eq!(day.take_requests(), [LIST, A]);
    for serial in [2, 3] {
        *day.serial.lock() = serial;
        editor.advance(ROUND);
        assert_eq!(day.take_requests(), [LIST, A]);
        day.assert_serial("a", serial);
    }
    assert!(day.world.take_calls().is_empty());

    let status = editor.status();
    assert_eq!(status["notKeptCurrent"]["stacks"], 3);
    refresh(&mut editor, status["refresh"].clone());
    assert!(day.take_requests().contains(&"/stranger/b".to_owned()));
}
