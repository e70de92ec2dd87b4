use gantrycd_inputs::settings::compile_glob;

#[test]
fn two_stars_before_an_environment_cross_directories() {
    let glob = compile_glob("src/**@dev").unwrap();
    assert!(glob.is_match("src/x@dev") && glob.is_match("src/x/y@dev"));
    assert!(!glob.is_match("src/x/y@prod") && !glob.is_match("other/x@dev"));
}
