//! Calls the organization index client directly instead of through the binary, so that tests can
//! publish thousands of times in seconds.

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
        let connection = IndexConnection::open(&server, Duration::from_secs(600));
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
        let published = self.connection.publish(&publisher, stacks, |_, _| {});
        self.runtime.block_on(published).unwrap();
    }
}

/// Returns the key under which the index stores the SQS queue with this ID.
pub fn queue_key(id: &str) -> IndexKey {
    IndexKey::for_object("aws_sqs_queue", None, id)
}

/// Builds a stack that manages an SQS queue for each of `ids`. The state's `serial` is also used as
/// every queue's line number, which shows which version of the stack a row came from.
pub fn stack_with_queues(
    name: &str,
    serial: u32,
    ids: impl IntoIterator<Item = String>,
) -> StackToPublish {
    let rows = ids
        .into_iter()
        .enumerate()
        .map(|(number, id)| RowToPublish {
            key: queue_key(&id),
            details: RowDetails::plain(false),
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
