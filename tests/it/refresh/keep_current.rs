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
    FIRST_POLL_DELAY, POLL_INTERVAL, QUESTION, SLOW_POLL_INTERVAL, assert_no_message, choose,
    refresh, take_message,
};

/// After this long without an edit or a request, the server considers the user to be away.
const AWAY_AFTER: Duration = Duration::from_secs(10 * 60);

// The request paths for listing workspaces and for downloading the state of each stack.
const LIST: &str = "/states";
const A: &str = "/states/a";
const B: &str = "/states/b";

/// The stacks `a` and `b` with state in one mock S3 bucket, and a home directory in which the
/// user's answer survives server restarts.
struct Fixture {
    world: World,
    bucket: StateBucket,
    /// The path of each request.
    requests: Arc<Mutex<Vec<String>>>,
    /// The serial of every state in the bucket.
    serial: Arc<Mutex<u64>>,
}

impl Fixture {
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

    /// Starts a language server, and advances its clock to the first prompt or background poll.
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
        editor.advance(FIRST_POLL_DELAY);
        editor
    }

    fn start(&self) -> TestEditor {
        self.start_with(json!(null))
    }

    /// Starts a first session, and clicks the button `title` on its prompt.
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

    /// Takes the paths requested since the last call, sorted.
    fn take_requests(&self) -> Vec<String> {
        let mut paths = std::mem::take(&mut *self.requests.lock());
        paths.sort();
        paths
    }

    #[track_caller]
    fn assert_serial(&self, stack: &str, serial: u64) {
        let stored = std::fs::read_to_string(self.world.cached_path(stack)).unwrap();
        assert!(
            stored.contains(&format!("\"serial\":{serial}}}")),
            "{stored}"
        );
    }

    /// Opens a file, waits for ten poll intervals, and asserts that nothing was fetched or shown.
    #[track_caller]
    fn assert_no_request(&self, mut editor: TestEditor) {
        editor.open("a/main.tf");
        editor.advance(10 * POLL_INTERVAL);
        assert_no_message(&mut editor);
        assert_eq!(self.take_requests(), [""; 0]);
    }
}

#[test]
fn nothing_is_fetched_without_the_users_consent() {
    let fixture = Fixture::new();
    fixture.assert_no_request(fixture.start_with(json!({ "trusted": false })));
    // A dismissed prompt is shown again in the next session.
    let mut editor = fixture.start();
    take_message(&mut editor);
    editor.answer_question(QUESTION, Value::Null);
    fixture.assert_no_request(editor);
    fixture.answer("Not for this repository");
    assert_eq!(fixture.take_requests(), [""; 0]);
    fixture.assert_no_request(fixture.start());
}

#[test]
fn fetch_once_does_not_enable_background_polling() {
    let fixture = Fixture::new();
    fixture.answer("Fetch once");
    fixture.assert_serial("b", 1);
    fixture.assert_no_request(fixture.start());
}

#[test]
fn all_state_is_fetched_at_startup_and_open_stacks_are_polled_more_often() {
    let fixture = Fixture::new();
    fixture.answer("Fetch and keep current");
    *fixture.serial.lock() = 2;
    let mut editor = fixture.start();
    fixture.assert_serial("a", 2);
    fixture.assert_serial("b", 2);
    assert_eq!(fixture.take_requests(), [LIST, A, B]);
    editor.open("a/main.tf");
    for serial in [3, 4] {
        *fixture.serial.lock() = serial;
        editor.advance(POLL_INTERVAL);
        assert_eq!(fixture.take_requests(), [LIST, A]);
        fixture.assert_serial("a", serial);
    }
    // Two intervals have passed, so this stops one interval before `b` is due.
    editor.advance(SLOW_POLL_INTERVAL - 3 * POLL_INTERVAL);
    fixture.assert_serial("b", 2);
    editor.advance(POLL_INTERVAL);
    fixture.assert_serial("b", 4);

    // Polling stops while the user is away, and resumes after any request.
    editor.advance(AWAY_AFTER - SLOW_POLL_INTERVAL);
    fixture.take_requests();
    editor.advance(10 * POLL_INTERVAL);
    assert_eq!(fixture.take_requests(), [""; 0]);
    editor.hover("a/main.tf", 0, 0);
    editor.advance(POLL_INTERVAL);
    assert_eq!(fixture.take_requests(), [LIST, A, B]);
}

#[test]
fn polling_skips_new_buckets_new_credentials_and_backends_that_need_tofu() {
    let fixture = Fixture::new();
    fixture.answer("Fetch and keep current");
    let (workspace, backend) = (&fixture.world.workspace, fixture.bucket.backend("b"));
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
    let mut editor = fixture.start();
    for stack in ["a", "b", "c", "d"] {
        editor.open(&format!("{stack}/main.tf"));
    }
    assert_eq!(fixture.take_requests(), [LIST, A]);
    for serial in [2, 3] {
        *fixture.serial.lock() = serial;
        editor.advance(POLL_INTERVAL);
        assert_eq!(fixture.take_requests(), [LIST, A]);
        fixture.assert_serial("a", serial);
    }
    assert!(fixture.world.take_calls().is_empty());

    let status = editor.status();
    assert_eq!(status["notKeptCurrent"]["stacks"], 3);
    refresh(&mut editor, status["refresh"].clone());
    assert!(fixture.take_requests().contains(&"/stranger/b".to_owned()));
}
