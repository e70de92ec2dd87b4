//! Tests which edits to the `terraform` block are listed as not checked.

use indoc::indoc;

use super::unchecked_edits::list_unchecked;
use super::*;

const OUTPUT: &str = "output \"id\" { value = \"x\" }\n";
const ENCRYPTION: &str = indoc! {r#"
    variable "passphrase" {}
    terraform {
      encryption {
        key_provider "pbkdf2" "k" { passphrase = var.passphrase }
        method "aes_gcm" "m" { keys = key_provider.pbkdf2.k }
        state { method = method.aes_gcm.m }
      }
    }
"#};

/// Commits stack `b`, which reads the state of `a`, and stack `c`, which is unrelated.
fn with_reader() -> Repository {
    Repository::new(&[("a", OUTPUT), ("b", &remote_state("a")), ("c", "")])
}

#[track_caller]
fn assert_listed(repository: &Repository, setting: &str) {
    let lines = list_unchecked(repository).concat();
    assert!(lines.contains(&format!("`terraform.{setting}`")), "{lines}");
}

#[test]
fn editing_encryption_is_listed_on_both_sides_of_a_remote_state() {
    for file in ["a/encryption.tf", "b/encryption.tf"] {
        let repository = with_reader();
        repository.write(file, ENCRYPTION);
        assert_listed(&repository, "encryption");
        repository.commit();
        repository.edit(file, "var.passphrase", "\"${var.passphrase}-2\"");
        assert_listed(&repository, "encryption");
        repository.remove(file);
        assert_listed(&repository, "encryption");
    }
}

#[test]
fn unfamiliar_setting_or_backend_argument_is_listed() {
    let repository = with_reader();
    repository.write("c/store.tf", "terraform {\n  future_setting {}\n}\n");
    assert_listed(&repository, "future_setting");
    repository.edit(
        "a/setup.tf",
        "    key ",
        "    sse_customer_key = \"k\"\n    key ",
    );
    assert_listed(&repository, "backend");
}

#[test]
fn edits_that_cannot_affect_another_stack_are_not_listed() {
    let repository = with_reader();
    repository.write("a/encryption.tf", ENCRYPTION);
    repository.commit();
    repository.rename("a/encryption.tf", "a/security.tf");
    repository.write(
        "a/versions.tf",
        "terraform {\n  required_version = \">= 1.10\"\n}\n",
    );
    repository.edit(
        "a/setup.tf",
        "    key ",
        "    use_lockfile = true\n    key ",
    );
    repository.write("c/encryption.tf", ENCRYPTION);
    assert_eq!(list_unchecked(&repository), NOTHING);
}
