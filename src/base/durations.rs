//! Pauses and timeouts that tests replace, so that they neither wait nor depend on the machine's load.

use std::time::Duration;

/// Returns `default`, unless the variable `GANTRYCD_LS_TEST_{name}_MS` has a number of milliseconds.
pub fn adjustable(name: &str, default: Duration) -> Duration {
    let text = std::env::var(format!("GANTRYCD_LS_TEST_{name}_MS")).unwrap_or_default();
    text.parse().map_or(default, Duration::from_millis)
}
