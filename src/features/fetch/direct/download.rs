//! Interprets a backend's response to a state download, and parses the body. This is shared by all
//! backends that we read directly.
//!
//! To avoid downloading unchanged state, we track its *version*, which changes on every write: an
//! ETag, a Cloud Storage generation, or an HCP Terraform state version ID.

use std::collections::BTreeMap;
use std::io::{self, Read};
use std::sync::Arc;

use gantrycd_base::cache::Digest;
use gantrycd_base::pool::run_in_pool;
use gantrycd_inputs::state::{self, FileFault, ReadError, State, StateFormat};
use parking_lot::Mutex;
use ureq::http::StatusCode;

use crate::pull::{FailureKind, FetchFailure};

use super::client::run_detached;
use super::response::ServiceResponse;
use super::{DirectError, DirectResult, ServiceClient};

/// The most state we buffer before parsing. Parsing from memory is several times faster, but larger
/// state is parsed as it streams in.
const MAX_BUFFERED_BYTES: usize = 8 << 20;

/// A pool of idle download buffers. Reusing them within a run avoids page faults.
#[derive(Clone, Default)]
pub(crate) struct BodyBuffers(Arc<Mutex<Vec<Vec<u8>>>>);

/// The backend's response to a conditional request for a workspace's state.
pub(super) enum StateDownload {
    /// The workspace has no state.
    Missing,
    /// The state's version matches the cached one.
    Unchanged,
    /// The body is ready to be read. Includes the state's version if the service reported one.
    Started(Box<ServiceResponse>, Option<String>),
}

impl StateDownload {
    /// Interprets a response as unchanged state (304) or the start of a download. `header` is the
    /// name of the response header that contains the version.
    pub(super) async fn from_response(
        response: ServiceResponse,
        header: &str,
    ) -> DirectResult<Self> {
        if response.status() == StatusCode::NOT_MODIFIED {
            return Ok(Self::Unchanged);
        }
        let version = response.header(header).and_then(parse_version);
        Ok(Self::Started(
            response.require_success().await?.into(),
            version,
        ))
    }
}

/// Strips the quotes from a version. Returns `None` for an empty value or a weak ETag (`W/"…"`).
fn parse_version(text: &str) -> Option<String> {
    let version = text.trim_matches('"');
    (!version.is_empty() && !version.contains('"')).then(|| version.to_owned())
}

/// The names returned by listing a bucket or container, each with its state's version if known.
#[derive(Default)]
pub(super) struct ListedVersions(BTreeMap<String, Option<String>>);

impl ListedVersions {
    pub(super) fn insert(&mut self, name: String, version: &str) {
        self.0.insert(name, parse_version(version));
    }

    pub(super) fn names(&self) -> impl Iterator<Item = &str> {
        self.0.keys().map(String::as_str)
    }

    /// Caches the listing for `location`, so that later downloads can skip unchanged state.
    pub(super) async fn remember(self, client: &ServiceClient, location: Digest) {
        _ = client
            .cached(location.to_hex(), async { Ok(Arc::new(self)) })
            .await;
    }

    pub(super) async fn recall(client: &ServiceClient, location: Digest) -> Option<Arc<Self>> {
        client.find_cached(&location.to_hex()).await
    }

    /// Whether the listing shows that the state called `name` is still at version `known`.
    pub(super) fn confirms(&self, name: &str, known: Option<&str>) -> bool {
        known.is_some()
            && self
                .0
                .get(name)
                .is_some_and(|version| version.as_deref() == known)
    }
}

pub(super) enum StateBody {
    Whole(Box<State>),
    /// The connection broke or the body was blank, so a retry may succeed.
    CutOff(DirectError),
}

pub(super) async fn read_body(
    response: ServiceResponse,
    buffers: BodyBuffers,
) -> DirectResult<StateBody> {
    let host = response.host().to_owned();
    let length = response
        .header("content-length")
        .and_then(|text| text.parse().ok());
    let read = run_detached(move || {
        let mut body = WatchedReader {
            inner: response.into_reader(),
            has_failed: false,
            first_byte: None,
        };
        let mut buffer = buffers.0.lock().pop().unwrap_or_default();
        let parsed = parse_state(&mut body, length.unwrap_or(0), &mut buffer);
        buffers.0.lock().push(buffer);
        (parsed, body.has_failed, body.first_byte)
    });
    let (parsed, has_failed, first_byte) = read.await?;
    // An HTML page, probably from a proxy, doesn't tell us whether the cached state is outdated.
    if first_byte == Some(b'<') {
        let message =
            format!("{host} returned a web page instead of state: check your network and proxy");
        return Err(DirectError::failed(FailureKind::Unreadable, message));
    }
    // The service only sends a body when its version differs from ours, so the cached state is
    // outdated even if we can't read the new one.
    let damaged = |message| {
        DirectError::Failed(
            FetchFailure::new(FailureKind::Unreadable, message).invalidating_cached_state(),
        )
    };
    match parsed {
        _ if has_failed => {
            let message = format!("the state download from {host} was interrupted");
            Ok(StateBody::CutOff(damaged(message)))
        }
        Ok(state) => Ok(StateBody::Whole(state.into())),
        // Missing state has its own status code, so an empty body may be a truncated download that
        // had no `Content-Length`.
        Err(ReadError::Empty) => {
            let message = format!(
                "{host} returned an empty state file: try again. If the file in the backend really \
                 is empty, restore an earlier version of it"
            );
            Ok(StateBody::CutOff(damaged(message)))
        }
        Err(ReadError::FileFault(FileFault::Encrypted)) => Err(DirectError::Encrypted),
        // Fall back to Terraform or OpenTofu, which upgrades old formats as it reads them.
        Err(ReadError::FileFault(FileFault::OldFormat(version))) => Err(DirectError::unsupported(
            format!("the state uses the old format version {version}"),
        )),
        Err(ReadError::FileFault(problem)) => Err(damaged(format!(
            "{host} didn't return valid state: {problem}"
        ))),
    }
}

fn parse_state(
    mut body: impl Read,
    expected_length: usize,
    buffer: &mut Vec<u8>,
) -> Result<State, ReadError> {
    let start = read_start(&mut body, expected_length, buffer)?;
    if start.len() == MAX_BUFFERED_BYTES {
        return state::read_stream(start.chain(body));
    }
    let state = run_in_pool(|| state::read(start))?;
    if state.format == StateFormat::Inventory {
        return Err(FileFault::NotAState.into());
    }
    Ok(state)
}

/// Reads up to [`MAX_BUFFERED_BYTES`] of the body into `buffer`. Unlike `read_to_end`, this doesn't
/// zero a reused buffer again.
fn read_start(
    mut body: impl Read,
    expected_length: usize,
    buffer: &mut Vec<u8>,
) -> io::Result<&[u8]> {
    const MIN_GROWTH: usize = 16 << 10;
    let mut length = 0;
    while length < MAX_BUFFERED_BYTES {
        if length == buffer.len() {
            let wanted = expected_length.max(length).saturating_add(MIN_GROWTH);
            buffer.resize(wanted.min(MAX_BUFFERED_BYTES), 0);
        }
        match body.read(&mut buffer[length..]) {
            Ok(0) => break,
            Ok(count) => length += count,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
    Ok(&buffer[..length])
}

/// A reader that records I/O errors, so that a broken connection can be told apart from invalid
/// content.
struct WatchedReader<R> {
    inner: R,
    has_failed: bool,
    /// The first visible ASCII character in the body.
    first_byte: Option<u8>,
}

impl<R: Read> Read for WatchedReader<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = self.inner.read(buffer);
        if self.first_byte.is_none()
            && let Ok(count) = read
        {
            self.first_byte = buffer[..count].iter().copied().find(u8::is_ascii_graphic);
        }
        read.inspect_err(|error| self.has_failed |= error.kind() != io::ErrorKind::Interrupted)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_used_buffer_gives_only_the_new_body() {
        let mut buffer = Vec::new();
        let lengths = [
            (50_000, 0),
            (7, 50_000),
            (0, 0),
            (MAX_BUFFERED_BYTES + 1, usize::MAX),
        ];
        for (byte, (length, announced)) in (1..).zip(lengths) {
            let body = vec![byte; length];
            let start = read_start(&body[..], announced, &mut buffer).unwrap();
            assert!(start == &body[..length.min(MAX_BUFFERED_BYTES)], "{length}");
        }
    }
}
