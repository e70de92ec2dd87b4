//! A PostgreSQL proxy that counts round trips, and can stop forwarding them to simulate an
//! unresponsive server.

use std::io::{self, Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;

pub struct PostgresProxy {
    pub port: u16,
    round_trips: Arc<AtomicUsize>,
}

impl PostgresProxy {
    /// Starts a proxy for the server on `server_port`. It forwards logins and the first `limit`
    /// round trips, after which clients wait forever.
    pub fn start(server_port: u16, limit: usize) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let proxy = Self {
            port: listener.local_addr().unwrap().port(),
            round_trips: Arc::default(),
        };
        let round_trips = proxy.round_trips.clone();
        thread::spawn(move || {
            for client in listener.incoming().flatten() {
                let round_trips = round_trips.clone();
                let server = TcpStream::connect(("127.0.0.1", server_port)).unwrap();
                thread::spawn(move || {
                    _ = relay(&client, &server, &round_trips, limit);
                    _ = server.shutdown(Shutdown::Both);
                });
            }
        });
        proxy
    }

    /// Returns how many round trips all clients have started, not counting logins.
    pub fn round_trips(&self) -> usize {
        self.round_trips.load(Ordering::SeqCst)
    }
}

/// Forwards one client's messages to the server, a round trip at a time. Responses are copied back
/// unchanged.
fn relay(
    mut client: &TcpStream,
    mut server: &TcpStream,
    round_trips: &AtomicUsize,
    limit: usize,
) -> io::Result<()> {
    client.set_nodelay(true)?;
    server.set_nodelay(true)?;
    let (mut from_server, mut to_client) = (server.try_clone()?, client.try_clone()?);
    thread::spawn(move || io::copy(&mut from_server, &mut to_client));
    // The startup message is the only one without a tag byte.
    server.write_all(&read_with_length(client)?)?;
    let mut pending = Vec::new();
    loop {
        let mut tag = [0];
        client.read_exact(&mut tag)?;
        pending.extend(tag.into_iter().chain(read_with_length(client)?));
        // `S` (Sync) and `Q` (Query) make the client wait for a response, and `p` is an
        // authentication message. Anything else is buffered until one of those arrives.
        let should_forward = match &tag {
            b"S" | b"Q" => round_trips.fetch_add(1, Ordering::SeqCst) < limit,
            b"p" => true,
            _ => false,
        };
        if should_forward {
            server.write_all(&std::mem::take(&mut pending))?;
        }
    }
}

/// Reads a message that starts with a four-byte length, which includes those four bytes.
fn read_with_length(mut stream: &TcpStream) -> io::Result<Vec<u8>> {
    let mut length = [0; 4];
    stream.read_exact(&mut length)?;
    let mut message = length.to_vec();
    message.resize(u32::from_be_bytes(length) as usize, 0);
    stream.read_exact(&mut message[4..])?;
    Ok(message)
}
