use gantrycd_inputs::github::names::is_same_environment;

#[test]
fn environments_can_differ_in_case_accents_and_trailing_spaces() {
    for same in ["production", "Production", "PRODUCTION  ", "pródüction"] {
        assert!(is_same_environment("production", same), "{same}");
    }
    for other in ["productions", " production", "pro duction", ""] {
        assert!(!is_same_environment("production", other), "{other}");
    }
}
