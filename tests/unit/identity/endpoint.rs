//! Tests for recognizing provider endpoints on the local machine or a private network, which
//! suggest an emulator such as LocalStack.

use gantrycd_identity::internals::{host, is_local};

#[test]
fn only_loopback_private_and_internal_hosts_are_local() {
    for local in [
        "http://localhost:4566",
        "http://127.0.0.1:4566/x",
        "https://user:secret@10.0.0.7",
        "http://192.168.1.1",
        "http://172.16.0.1",
        "http://169.254.1.1",
        "http://[::1]:4566",
        "http://[fd00::1]",
        // A name without a dot, or with an internal suffix, isn't on the public internet.
        "http://localstack:4566",
        "http://MinIO.local",
        "https://s3.internal:9000",
        "http://s3.localhost",
        "localhost:4566",
    ] {
        assert!(is_local(&host(local)), "{local}");
    }
    for public in [
        "https://s3.eu-west-1.amazonaws.com",
        "https://8.8.8.8",
        // The private range ends at 172.31.255.255.
        "https://172.32.0.1",
        "https://[2001:db8::1]",
        // These only resemble a local or private host.
        "https://localhost.example.com",
        "https://vpce-1.s3.eu-west-1.vpce.amazonaws.com",
        "https://s3.example.com/http://localhost",
        // These have no usable host.
        "",
        "http://",
        "1",
    ] {
        assert!(!is_local(&host(public)), "{public}");
    }
}
