//! Tests for the globs that match stack names in settings. A stack name may end in `@ENVIRONMENT`.

use gantrycd_inputs::settings::compile_glob;

#[test]
fn stack_glob_with_a_double_star_before_the_at_sign_matches_nested_directories() {
    let glob = compile_glob("src/**@dev").unwrap();
    assert!(glob.is_match("src/x@dev") && glob.is_match("src/x/y@dev"));
    assert!(!glob.is_match("src/x/y@prod") && !glob.is_match("other/x@dev"));
}
