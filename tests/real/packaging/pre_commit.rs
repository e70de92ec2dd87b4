//! Tests that the pre-commit hook's list of file types is complete.

use regex::Regex;

use crate::packaging::read;

#[test]
fn pre_commit_hook_matches_every_file_type_that_is_analyzed() {
    let hook = read(".pre-commit-hooks.yaml");
    let pattern = hook
        .lines()
        .find_map(|it| it.trim().strip_prefix("files: '")?.strip_suffix('\''));
    let pattern = Regex::new(pattern.expect("the hook has a pattern")).unwrap();
    for name in [
        "live/web/main.tf",
        "live/web/main.tofu",
        "live/web/main.tf.json",
        "live/web/main.tofu.json",
        "live/web/terraform.tfvars",
        "live/web/a.auto.tfvars.json",
        "live/web/prod.tfbackend",
        "live/web/terraform.tfstate",
        "live/web/.terraform.lock.hcl",
        "gantrycd.hcl",
    ] {
        assert!(pattern.is_match(name), "{name}");
    }
    assert!(!pattern.is_match("package.json"));
}
