//! Replays an editor session captured with `--record`, so that a bug can be reproduced without the
//! editor.
//!
//! The recorded client messages are sent to a new in-process server over in-memory pipes, and
//! everything the server sends back is printed.

use std::io::{self, Write as _};
use std::path::Path;
use std::time::Duration;

use serde_json::Value;
use tokio::io::{AsyncWrite, AsyncWriteExt as _, BufReader, duplex};
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use crate::protocol::codec;
use crate::protocol::log::{LogOptions, RecordedContent, RecordedMessage, SessionLog};
use crate::runtime::settle::{SettleParams, settle};
use crate::runtime::{IS_TEST, tasks};
use crate::transport;

/// How long the server must stay silent before we assume that it has answered everything.
const QUIET_PERIOD: Duration = Duration::from_secs(1);

/// Replays the recording in `file`, printing each of the server's messages as a line of JSON.
/// Pauses between recorded messages are capped at `longest_pause`.
///
/// # Errors
/// Fails if the file can't be read or isn't a recording.
pub(crate) async fn replay(file: &Path, longest_pause: Duration) -> io::Result<()> {
    let text = std::fs::read_to_string(file)
        .map_err(|error| io::Error::other(format!("{}: {error}", file.display())))?;
    let lines = text.lines().enumerate().map(|(at, line)| {
        serde_json::from_str(line).map_err(|error| {
            let file = file.display();
            let line = at + 1;
            io::Error::other(format!(
                "{file}: line {line} was not written by `--record`: {error}"
            ))
        })
    });
    let recorded = lines.collect::<Result<Vec<RecordedMessage>, _>>()?;
    let log = SessionLog::new(&LogOptions::default())?;

    let (to_server, from_client) = duplex(1 << 16);
    let (to_client, from_server) = duplex(1 << 16);
    let server_activity = watch::Sender::new(());
    let activity = server_activity.subscribe();
    let print = async {
        let mut from_server = BufReader::new(from_server);
        let mut reader = codec::MessageReader::new(&mut from_server);
        while let Ok(message) = reader.read_message().await {
            server_activity.send_replace(());
            if let Ok(message) = message
                && writeln!(io::stdout(), "{message}").is_err()
            {
                break;
            }
        }
    };
    let serve = tasks::count_while_awake(Box::pin(transport::serve(from_client, to_client, log)));
    let send = send_recording(recorded, to_server, activity, longest_pause);
    // When one of these futures finishes, its pipes close, which ends the others too.
    _ = tokio::join!(serve, print, send);
    Ok(())
}

async fn send_recording(
    recorded: Vec<RecordedMessage>,
    mut to_server: impl AsyncWrite + Unpin,
    mut activity: watch::Receiver<()>,
    longest_pause: Duration,
) -> io::Result<()> {
    let mut replayed_ms = 0;
    for RecordedMessage {
        elapsed_ms,
        content,
    } in recorded
    {
        let pause = Duration::from_millis(elapsed_ms.saturating_sub(replayed_ms));
        replayed_ms = replayed_ms.max(elapsed_ms);
        sleep(pause.min(longest_pause)).await;
        let body = match content {
            RecordedContent::Message(mut message) => {
                if message["method"] == "shutdown" || message["method"] == "exit" {
                    wait_until_quiet(&mut activity).await;
                }
                if message["method"] == "initialize" {
                    // Don't tie the server's lifetime to the process ID of the recorded editor.
                    message["params"]["processId"] = Value::Null;
                }
                message.to_string()
            }
            RecordedContent::Undecodable(body) => body,
        };
        let framed = format!("Content-Length: {}\r\n\r\n{body}", body.len());
        to_server.write_all(framed.as_bytes()).await?;
    }
    wait_until_quiet(&mut activity).await;
    Ok(())
}

async fn wait_until_quiet(activity: &mut watch::Receiver<()>) {
    if *IS_TEST {
        settle(SettleParams::default()).await;
    } else {
        while let Ok(Ok(())) = timeout(QUIET_PERIOD, activity.changed()).await {}
    }
}
