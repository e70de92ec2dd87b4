//! Tests for the language server's prompt for permission to fetch state, and for the background
//! polling that then keeps the state current.
//!
//! State comes from a mock S3 bucket that logs each request. The language server's clock only moves
//! in `editor.advance`.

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

/// After this long without an edit or a request, the language server considers the user to be away.
const AWAY_AFTER: Duration = Duration::from_secs(10 * 60);

/// The path of the S3 request that lists the bucket to find Terraform workspaces.
const LIST_BUCKET: &str = "/states";
/// The paths of the S3 requests that download the state of stacks `a` and `b`.
const GET_A: &str = "/states/a";
const GET_B: &str = "/states/b";

/// The stacks `a` and `b` with state in one mock S3 bucket, and a home directory in which the
/// user's answer survives server restarts.
struct Fixture {
    world: World,
    bucket: StateBucket,
    /// The path of each request that the bucket has received.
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

    /// Starts a first session, and clicks the button `title` on its prompt. For a "Fetch" button,
    /// also asserts that both stacks were fetched.
    fn answer_prompt(&self, title: &str) {
        let mut editor = self.start();
        let prompt = choose(&mut editor, title);
        assert!(prompt.starts_with("gantrycd: 2 stacks have no cached state."));
        if title.starts_with("Fetch") {
            assert_eq!(
                take_message(&mut editor),
                "gantrycd: 2 of 2 stacks refreshed"
            );
            assert_eq!(self.take_requests(), [LIST_BUCKET, GET_A, GET_B]);
        }
    }

    /// Takes the paths requested since the last call, sorted.
    fn take_requests(&self) -> Vec<String> {
        let mut paths = std::mem::take(&mut *self.requests.lock());
        paths.sort();
        paths
    }

    #[track_caller]
    fn assert_cached_serial(&self, stack: &str, serial: u64) {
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
fn no_state_is_fetched_without_consent() {
    let fixture = Fixture::new();
    // In a project that the editor doesn't trust, there isn't even a prompt.
    fixture.assert_no_request(fixture.start_with(json!({ "trusted": false })));
    // A dismissed prompt is shown again in the next session.
    let mut editor = fixture.start();
    take_message(&mut editor);
    editor.answer_question(QUESTION, Value::Null);
    fixture.assert_no_request(editor);
    // A refusal is remembered, so the session after it shows no prompt.
    fixture.answer_prompt("Not for this repository");
    assert_eq!(fixture.take_requests(), [""; 0]);
    fixture.assert_no_request(fixture.start());
}

#[test]
fn choosing_fetch_once_in_the_prompt_does_not_enable_background_state_polling() {
    let fixture = Fixture::new();
    fixture.answer_prompt("Fetch once");
    fixture.assert_cached_serial("b", 1);
    fixture.assert_no_request(fixture.start());
}

#[test]
fn all_state_is_fetched_at_startup_and_open_stacks_are_polled_more_often() {
    let fixture = Fixture::new();
    fixture.answer_prompt("Fetch and keep current");
    *fixture.serial.lock() = 2;
    let mut editor = fixture.start();
    fixture.assert_cached_serial("a", 2);
    fixture.assert_cached_serial("b", 2);
    assert_eq!(fixture.take_requests(), [LIST_BUCKET, GET_A, GET_B]);

    // Only `a` is open, so only `a` is polled at the short interval.
    editor.open("a/main.tf");
    for serial in [3, 4] {
        *fixture.serial.lock() = serial;
        editor.advance(POLL_INTERVAL);
        assert_eq!(fixture.take_requests(), [LIST_BUCKET, GET_A]);
        fixture.assert_cached_serial("a", serial);
    }
    // `b` is due after `SLOW_POLL_INTERVAL`. Two short intervals have passed already, so this stops
    // one short interval before that.
    editor.advance(SLOW_POLL_INTERVAL - 3 * POLL_INTERVAL);
    fixture.assert_cached_serial("b", 2);
    editor.advance(POLL_INTERVAL);
    fixture.assert_cached_serial("b", 4);

    // Polling stops while the user is away, and resumes after an LSP request such as a hover.
    editor.advance(AWAY_AFTER - SLOW_POLL_INTERVAL);
    fixture.take_requests();
    editor.advance(10 * POLL_INTERVAL);
    assert_eq!(fixture.take_requests(), [""; 0]);
    editor.hover("a/main.tf", 0, 0);
    editor.advance(POLL_INTERVAL);
    assert_eq!(fixture.take_requests(), [LIST_BUCKET, GET_A, GET_B]);
}

#[test]
fn background_state_polling_skips_backends_that_the_user_has_not_consented_to() {
    let fixture = Fixture::new();
    fixture.answer_prompt("Fetch and keep current");
    // The consent only covers the backends as they were. Now `b` uses other credentials, `c` uses
    // another bucket, and `d` can only be read by running `tofu`, so only `a` is polled.
    let (workspace, backend) = (&fixture.world.workspace, fixture.bucket.backend("b"));
    workspace.write(
        "b/main.tf",
        backend.replace(r#"access_key = "dummy""#, r#"access_key = "other""#),
    );
    // `c` has the key `b`, but in the S3 bucket `stranger` instead of `states`.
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
    assert_eq!(fixture.take_requests(), [LIST_BUCKET, GET_A]);
    for serial in [2, 3] {
        *fixture.serial.lock() = serial;
        editor.advance(POLL_INTERVAL);
        assert_eq!(fixture.take_requests(), [LIST_BUCKET, GET_A]);
        fixture.assert_cached_serial("a", serial);
    }
    assert!(fixture.world.take_calls().is_empty(), "`tofu` ran");

    // The status counts the skipped stacks, and provides the command argument with which the user
    // can fetch them explicitly.
    let status = editor.status();
    assert_eq!(status["notKeptCurrent"]["stacks"], 3);
    refresh(&mut editor, status["refresh"].clone());
    assert!(fixture.take_requests().contains(&"/stranger/b".to_owned()));
}
