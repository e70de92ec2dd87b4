//! Compares the language server's response time after a keystroke with and without an organization
//! index.

use std::time::{Duration, Instant};

use gantrycd_support::organization::Repository;
use gantrycd_support::postgres_proxy::PostgresProxy;
use gantrycd_support::test_editor::{FileEvents, TestEditor};
use serde_json::json;

use crate::database::{CLAIMS_PER_STACK, Database, NAME, object_id};
use crate::lookup::median;

const FILE: &str = "live/web/main.tf";

/// Long enough for a query to start and to time out.
const TYPING: Duration = Duration::from_secs(12);

/// Each tenth object of the stack is a duplicate in the index.
fn create_repository() -> Repository {
    let addresses = Vec::from_iter((0..CLAIMS_PER_STACK).map(|it| format!("aws_sqs_queue.q{it}")));
    let rows = addresses.iter().enumerate().map(|(number, address)| {
        let suffix = if number % 10 == 0 { "" } else { "-own" };
        (&**address, json!({ "arn": object_id(number) + suffix }))
    });
    let blocks =
        (0..CLAIMS_PER_STACK).map(|it| format!("resource \"aws_sqs_queue\" \"q{it}\" {{}}\n"));
    Repository::with_stack("web", &String::from_iter(blocks), &Vec::from_iter(rows))
}

/// Types into a comment in all editors by turns, so that each has the same load on the machine.
pub fn compare_typing(database: &Database) {
    let proxy = PostgresProxy::start(database.postgres.port, 0);
    let silent = format!("postgres://reader@127.0.0.1:{}/{NAME}", proxy.port);
    let urls = [String::new(), silent, database.url("reader")];
    let repositories = urls.each_ref().map(|_| create_repository());
    let mut editors = Vec::from_iter(urls.iter().zip(&repositories).map(|(url, repository)| {
        let mut editor = TestEditor::builder(repository.root())
            .command(repository.command(url))
            .file_events(FileEvents::RealWatcher)
            .real_clock()
            .start();
        editor.open_with(FILE, &format!("# \n{}", repository.read(FILE)));
        (editor, Vec::new())
    }));
    let start = Instant::now();
    while start.elapsed() < TYPING {
        for (editor, durations) in &mut editors {
            editor.edit(FILE, &[([0, 2, 0, 2], "a")]);
            let pressed = editor.connection.sent_at;
            editor.hover(FILE, 7, 1).expect("a resource has a hover");
            durations.push(pressed.elapsed());
            while editor.read_message(Duration::ZERO) {}
        }
    }
    let medians = Vec::from_iter(editors.iter_mut().map(|(_, durations)| median(durations)));
    let ratio = |at: usize| medians[at].div_duration_f64(medians[0]);
    println!(
        "a key press and a hover: median {:.1?} without an index; ratio {:.2} if it never answers, \
         {:.2} with {} duplicates from it",
        medians[0],
        ratio(1),
        ratio(2),
        CLAIMS_PER_STACK / 10
    );
    assert!(proxy.round_trips() > 0, "the editor has asked");
}
