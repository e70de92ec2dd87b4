//! Tests how the `scopes` setting affects comparisons through the organization index. A scope says
//! which AWS account a provider uses. An account ID means the same in every repository, whereas a
//! label such as `prod` only has a meaning within one.

use gantrycd_support::organization::{Index, Repository};
use serde_json::json;

use crate::index::titles;

/// An account has only one password policy, so two of these conflict if their scopes match.
const PASSWORD_POLICY: &str = "resource \"aws_iam_account_password_policy\" \"p\" {}\n";

#[test]
#[ignore = "needs PostgreSQL"]
fn scope_matches_across_repositories_if_it_is_an_account_id_but_not_if_it_is_a_label() {
    let (label, account_id) = ("prod", "111122223333");
    for (scope, finding_count) in [(label, 0), (account_id, 1)] {
        let index = Index::new();
        // `owner` has applied the policy, and `other` is about to.
        let applied = ("aws_iam_account_password_policy.p", json!({ "id": "iam" }));
        let owner = Repository::with_stack("owner", PASSWORD_POLICY, &[applied]);
        let other = Repository::with_stack("other", PASSWORD_POLICY, &[]);
        for repository in [&owner, &other] {
            let settings = format!("scopes = {{ aws = \"{scope}\" }}\n");
            repository.write("gantrycd.hcl", settings);
        }
        index.publish(&owner, &[]);
        let found = titles(&index.check(&other, &[]));
        assert_eq!(found.len(), finding_count, "{found:?}");
    }
}
