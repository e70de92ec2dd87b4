//! Tests for recognizing the backend arguments that may contain a secret.

use gantrycd_inputs::config::is_backend_secret;

#[test]
fn credentials_are_recognized_by_argument_name_or_value() {
    for (name, value) in [
        ("access_key", "x"),
        ("client_key", "x"),
        ("credentials", "{}"),
        ("http_auth", "a:b"),
        ("sas_token", "x"),
        // An HTTP server may accept a token as the user name, or in any query parameter.
        ("address", "https://token@states.example/a"),
        ("address", "https://states.example/a?sig=x"),
        ("conn_str", "postgres://me:a/b@db.example/states"),
        ("conn_str", "postgres://db.example/states?password=a/b"),
        ("conn_str", "host=db.example password = x"),
    ] {
        assert!(is_backend_secret(name, value), "{name} = {value}");
    }
    for (name, value) in [
        // These only resemble secrets. `key` is the path of the state, for example.
        ("key", "secrets/terraform.tfstate"),
        ("key", "team=secrets/terraform.tfstate"),
        ("secret_suffix", "app"),
        ("shared_credentials_file", "~/.aws/ci"),
        ("address", "https://states.example/tokens"),
        // A database user without a password isn't a secret.
        (
            "conn_str",
            "postgres://me@db.example/states?sslmode=disable",
        ),
    ] {
        assert!(!is_backend_secret(name, value), "{name} = {value}");
    }
}
