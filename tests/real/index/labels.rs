//! Tests that an account ID in `scopes` matches across repositories, whereas a label doesn't.

use gantrycd_support::organization::{Index, Repository};
use serde_json::json;

use crate::index::titles;

const SETTING: &str = "resource \"aws_iam_account_password_policy\" \"p\" {}\n";

#[test]
#[ignore = "needs PostgreSQL"]
fn repositories_meet_in_an_account_but_not_in_a_label() {
    for (scope, expected) in [("prod", 0), ("111122223333", 1)] {
        let index = Index::new();
        let row = ("aws_iam_account_password_policy.p", json!({ "id": "iam" }));
        let owner = Repository::with_stack("owner", SETTING, &[row]);
        let other = Repository::with_stack("other", SETTING, &[]);
        for repository in [&owner, &other] {
            let settings = format!("scopes = {{ aws = \"{scope}\" }}\n");
            repository.write("gantrycd.hcl", settings);
        }
        index.publish(&owner, &[]);
        let found = titles(&index.check(&other, &[]));
        assert_eq!(found.len(), expected, "{found:?}");
    }
}
