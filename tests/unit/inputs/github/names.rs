//! Tests for deciding whether two names refer to the same GitHub environment.

use gantrycd_inputs::github::names::is_same_environment;

#[test]
fn environment_names_are_compared_ignoring_case_accents_and_trailing_spaces() {
    for same in ["production", "Production", "PRODUCTION  ", "pródüction"] {
        assert!(is_same_environment("production", same), "{same}");
    }
    for other in ["productions", " production", "pro duction", ""] {
        assert!(!is_same_environment("production", other), "{other}");
    }
}
