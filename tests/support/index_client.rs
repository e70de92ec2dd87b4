//! Publishes stacks to the organization index, the PostgreSQL database through which repositories
//! see each other's stacks. This calls the client library instead of running `gantrycd-ls publish`,
//! so that tests can publish thousands of times in seconds.

use std::time::{Duration, UNIX_EPOCH};

use gantrycd_inputs::published::{IndexKey, PublishedObject, RowDetails};
use gantrycd_organization_index::client::{
    Commit, IndexConnection, IndexServer, PublishSource, RowToPublish, StackToPublish,
};
use tokio::runtime::{Builder, Runtime};

/// A blocking connection to the index, with its own single-threaded runtime.
pub struct IndexClient {
    pub runtime: Runtime,
    pub connection: IndexConnection,
}

impl IndexClient {
    pub fn open(url: &str) -> Self {
        let server = IndexServer::parse(url).unwrap().unwrap();
        let runtime = Builder::new_current_thread().enable_all().build().unwrap();
        // Skip the schema check, so that callers only count the round trips of their own queries.
        let connection = IndexConnection::open_unchecked(&server, Duration::from_secs(600));
        Self {
            connection: runtime.block_on(connection).unwrap(),
            runtime,
        }
    }

    /// Publishes `stacks` for `repository`. `commit` serves as both the commit's ID and its Unix
    /// timestamp, so a higher number is a newer commit.
    pub fn publish(&self, repository: &str, commit: u64, stacks: &[StackToPublish]) {
        let publisher = PublishSource {
            repository: repository.to_owned(),
            contact: None,
            links: None,
            is_hidden: false,
            instance: String::new(),
            commit: Commit {
                id: commit.to_string(),
                time: UNIX_EPOCH + Duration::from_secs(commit),
            },
        };
        // The callback reports the outcome for each stack, which these tests don't need.
        let published = self.connection.publish(&publisher, stacks, |_, _| {});
        self.runtime.block_on(published).unwrap();
    }
}

/// Returns the key under which the index stores the SQS queue with this ID.
pub fn queue_key(id: &str) -> IndexKey {
    let realm = None;
    IndexKey::for_object("aws_sqs_queue", realm, id)
}

/// Builds a stack that manages an SQS queue for each of `ids`.
///
/// The state's `serial` doubles as the line number of every queue, so that a test which reads a
/// queue back can tell which version of the stack published it.
pub fn stack_with_queues(
    name: &str,
    serial: u32,
    ids: impl IntoIterator<Item = String>,
) -> StackToPublish {
    let is_lookup = false;
    let rows = ids
        .into_iter()
        .enumerate()
        .map(|(number, id)| RowToPublish {
            key: queue_key(&id),
            details: RowDetails::plain(is_lookup),
            object: Some(PublishedObject {
                id: id.into(),
                realm: None,
                resource_type: "aws_sqs_queue".into(),
            }),
            address: format!("aws_sqs_queue.this[{number}]"),
            position: Some((format!("{name}/main.tf"), serial)),
        });
    StackToPublish {
        name: name.to_owned(),
        state_key: IndexKey::new([name]),
        serial: serial.into(),
        read_at: UNIX_EPOCH,
        rows: rows.collect(),
    }
}
