//! Tests for deriving the identity of Google Cloud resources from their IDs and labels.
//!
//! Each line passed to `check_identities` is a resource instance in the state, where `.NAME=VALUE`
//! sets an attribute. After `=>` comes its identity or, if it has none, `REASON by RULE`: the
//! reason's code, and the name of the rule that gave it.

use gantrycd_support::fixture::{Fixture, check_identities};
use indoc::{formatdoc, indoc};

/// Stack `a` imports a network with the same ID as the one in stack `b`. Each case is an argument
/// for `a`'s provider block, and whether both stacks then manage the same object (a *duplicate*). A
/// universe is a separate Google cloud with its own domain, so an equal ID there is a different
/// object. In the fixture, `#- path` starts a file.
#[test]
fn import_through_another_universe_domain_or_an_emulator_is_not_a_duplicate() {
    let network = r#"resource "google_compute_network" "n" {}"#;
    for (argument, is_duplicate) in [
        ("", true),
        ("universe_domain = null", true),
        (r#"universe_domain = "googleapis.com""#, true),
        (
            r#"compute_custom_endpoint = "https://x.p.googleapis.com/v1/""#,
            true,
        ),
        (r#"universe_domain = "apis.test""#, false),
        // The variable has no value, so this may be any universe.
        ("universe_domain = var.domain", false),
        (r#"compute_custom_endpoint = "http://localhost:1/""#, false),
    ] {
        // The `resource` block is optional, because `-generate-config-out` can write it.
        for resource in [network, ""] {
            let fixture = Fixture::new(&formatdoc! {r#"
                #- a/main.tf
                terraform {{
                  backend "gcs" {{}}
                }}
                variable "domain" {{}}
                provider "google" {{
                  {argument}
                }}
                import {{
                  to = google_compute_network.n
                  id = "projects/acme-prod/global/networks/n"
                }}
                {resource}
                #- b/main.tf
                {network}
                #- b/terraform.tfstate
                google_compute_network.n .id=projects/acme-prod/global/networks/n
            "#});
            let duplicate_count = fixture.snapshot().duplicates().count();
            assert_eq!(duplicate_count > 0, is_duplicate, "{argument} {resource}");
        }
    }
}

#[test]
fn only_well_formed_ids_that_name_the_resource_itself_are_identities() {
    // An ID must start with a valid project, organization, folder or billing account. Otherwise it
    // is *unanchored*: it isn't known to name exactly one object.
    check_identities(indoc! {r#"
        google_pubsub_topic.x .id=projects/acme-prod/topics/Orders => projects/acme-prod/topics/Orders
        google_pubsub_topic.x .id=projects/42/topics/t             => projects/42/topics/t
        google_apigee_envgroup.x .id=organizations/acme-prod/e/g   => organizations/acme-prod/e/g
        google_logging_folder_sink.x .id=folders/7/sinks/s         => folders/7/sinks/s
    "#});
    // A billing account is three groups of six uppercase hexadecimal digits.
    check_identities(indoc! {r#"
        google_billing_budget.x .id=billingAccounts/01AB23-45CD67-89EF01/b => billingAccounts/01AB23-45CD67-89EF01/b
        google_billing_budget.x .id=billingAccounts/01ab23-45CD67-89EF01/b => unanchored-id by id
        google_billing_budget.x .id=billingAccounts/01AB23-45CD67/b => unanchored-id by id
    "#});
    // A folder is named by a number, and a bare `folders/7` only identifies the folder itself.
    check_identities(indoc! {r#"
        google_folder.x .id=folders/7                              => folders/7
        google_folder.x .id=folders/acme-prod                      => unanchored-id by id
        google_folder.x .id=projects/acme-prod                     => unanchored-id by id
        google_folder_iam_policy.x .id=folders/7                   => unanchored-id by id
    "#});
    // A project ID has 6 to 30 lowercase letters, digits and hyphens, starts with a letter and
    // doesn't end in a hyphen. A project number has no leading zero.
    check_identities(indoc! {r#"
        google_pubsub_topic.x .id=projects/short/topics/t          => unanchored-id by id
        google_pubsub_topic.x .id=projects/acme-prod-/topics/t     => unanchored-id by id
        google_pubsub_topic.x .id=projects/1acme-prod/topics/t     => unanchored-id by id
        google_pubsub_topic.x .id=projects/acme_prod/topics/t      => unanchored-id by id
        google_pubsub_topic.x .id=projects/042/topics/t            => unanchored-id by id
    "#});
    // No segment may be a wildcard (`-` or `*`), be empty, or contain a quote or a space (`␣`).
    check_identities(indoc! {r#"
        google_pubsub_topic.x .id=projects/-/topics/t              => unanchored-id by id
        google_pubsub_topic.x .id=projects/acme-prod/zones/-/t/t   => unanchored-id by id
        google_pubsub_topic.x .id=projects/acme-prod/zones//t/t    => unanchored-id by id
        google_pubsub_topic.x .id=projects/acme-prod/topics/       => unanchored-id by id
        google_pubsub_topic.x .id=projects/acme-prod/topics/*      => unanchored-id by id
        google_pubsub_topic.x .id=projects/acme-prod/topics/"t"    => unanchored-id by id
        google_pubsub_topic.x .id=projects/acme-prod/topics/a␣b    => unanchored-id by id
        google_pubsub_topic.x .id=                                 => no-id by id
    "#});
    // A bucket is identified by its `self_link`, which must have the standard form.
    check_identities(indoc! {r#"
        google_storage_bucket.x .self_link=https://storage.googleapis.com/b/logs        => unanchored-id by id
        google_storage_bucket.x .self_link=https://www.googleapis.com/storage/v1/b/a/o  => unanchored-id by id
    "#});
    // A `self_link` to a host outside `googleapis.com` means an emulator or another universe.
    check_identities(indoc! {r#"
        google_storage_bucket.x .self_link=http://localhost:4443/storage/v1/b/logs      => other-universe by other-universe
        google_compute_disk.x .id=projects/42/d/d .self_link=https://notgoogleapis.com/ => other-universe by other-universe
        google_compute_disk.x .id=projects/42/d/d .self_link=projects/42/d/d            => projects/42/d/d
    "#});
    // These types have a *foreign* ID, which several objects can share.
    check_identities(indoc! {r#"
        google_pubsub_topic_iam_member.x .id=projects/42/t/t                    => foreign-id by foreign-id
        google_folder_iam_audit_config.x .id=folders/7/audit_config/a           => foreign-id by foreign-id
        google_compute_backend_bucket_signed_url_key.x .id=projects/42/b/b      => foreign-id by foreign-id
        google_kms_secret_ciphertext.x .id=projects/42/k/k                      => foreign-id by foreign-id
        google_project_default_service_accounts.x .id=projects/42/a             => foreign-id by foreign-id
    "#});
}

/// The identity label overrides the ID, or opts out if it is `null`. The realm label tells apart
/// objects with equal IDs. `id=` and `realm=` set them on the resource, and `all-id=` and
/// `all-realm=` in the provider's default labels.
#[test]
fn identity_and_realm_labels_override_the_id_or_opt_out() {
    // A label's value can have at most 63 characters, and no dots.
    let longest = "r".repeat(63);
    check_identities(&formatdoc! {"
        google_pubsub_topic.x id=t realm=own all-realm=default => t in realm own
        google_pubsub_topic.x id=t realm={longest}             => t in realm {longest}
        google_pubsub_topic.x id=t realm={longest}r            => malformed-realm by realm
        google_pubsub_topic.x id=t realm=a.b                   => malformed-realm by realm
        google_pubsub_topic.x all-id=null                      => opted-out-by-tag by opt-out-tag
        google_pubsub_topic.x all-id=t                         => identity-in-default-tags by default-tags-id
        google_container_cluster.x id=c                        => c
        google_bigquery_job.x id=j .self_link=http://localhost => j
    "});
}
