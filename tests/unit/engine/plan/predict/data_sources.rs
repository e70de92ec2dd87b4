//! Tests when a data source makes its stack depend on the stack that manages the object, which we
//! call the *owner*.
//!
//! In most tests, stack `web` reads a load balancer that stack `net` owns, and `LB` stands for its
//! ARN. A dependency exists `Always`, only `UntilApply`, or only `AfterApply`.
//!
//! In a fixture, `#- path` starts a file, and each line of a state is a resource address followed
//! by its attributes:
//!
//! - `realm=` sets the realm tag, which keeps equal IDs apart.
//! - `id=` sets the identity tag, which replaces the ARN as the ID. With `null`, the resource *opts
//!   out* of being matched with others.
//! - `all-realm=` and `all-id=` set the same tags through the provider's `default_tags`.
//! - `untaggable` means that the state records no tags.

use gantrycd_analysis::Snapshot;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

const LB: &str = "arn:aws:elasticloadbalancing:eu-west-1:111122223333:loadbalancer/app/web/1";

/// Formats each dependency as `STACK/DATA_SOURCE > STACK/RESOURCE TIMING`.
fn dependency_lines(snapshot: &Snapshot) -> Vec<String> {
    let name = |row| format!("{}/{}", snapshot.stack(row).name, snapshot.address(row));
    let dependencies = snapshot.dependencies();
    dependencies
        .map(|found| {
            format!(
                "{} > {} {:?}",
                name(found.reader.row().unwrap()),
                name(found.owner.row().unwrap()),
                found.timing
            )
        })
        .collect()
}

fn dependencies(text: &str) -> Vec<String> {
    dependency_lines(&Fixture::new(text).snapshot())
}

/// Returns the dependencies in a fixture where `net` manages the load balancer. `files` contains
/// the other files, and `owner_tags` the load balancer's tags in the state.
fn dependencies_on_net(files: &str, owner_tags: &str) -> Vec<String> {
    let text = formatdoc! {r#"
        #- net/terraform.tfstate
        aws_lb.web arn={LB} {owner_tags}
        #- web/backend.tf
        terraform {{
          backend "s3" {{}}
        }}
        {}
    "#, files.replace("LB", LB)};
    dependencies(&text)
}

const NO_DEPENDENCY: [&str; 0] = [];
/// The dependency that a new data source in `web` creates.
const NEW_DEPENDENCY: &str = "web/data.aws_lb.web > net/aws_lb.web AfterApply";

/// Returns a provider block that sets the default tag `gantrycd:KEY` to the expression `value`.
fn default_tags(key: &str, value: &str) -> String {
    formatdoc! {r#"
        provider "aws" {{
          default_tags {{
            tags = {{ "gantrycd:{key}" = {value} }}
          }}
        }}
    "#}
}

#[test]
fn unapplied_data_source_with_a_known_arn_depends_on_the_stack_that_manages_the_object() {
    for files in [
        indoc! {r#"
            #- web/main.tf
            data "aws_lb" "web" {
              arn = "LB"
            }"#},
        indoc! {r#"
            #- web/main.tf
            locals {
              lb = "LB"
            }
            data "aws_lb" "web" {
              arn = local.lb
            }"#},
        indoc! {r#"
            #- web/main.tf
            variable "lb" {
              default = "LB"
            }
            data "aws_lb" "web" {
              arn = var.lb
            }"#},
        indoc! {r#"
            #- web/main.tf
            variable "lb" {}
            data "aws_lb" "web" {
              arn = var.lb
            }
            #- web/terraform.tfvars
            lb = "LB""#},
        indoc! {r#"
            #- web/main.tf.json
            {"data": {"aws_lb": {"web": {"arn": "LB"}}}}"#},
        // The stack has state, but the data source isn't in it yet.
        indoc! {r#"
            #- web/main.tf
            data "aws_lb" "web" {
              arn = "LB"
            }
            #- web/terraform.tfstate
            aws_s3_bucket.b arn=arn:aws:s3:::b"#},
    ] {
        assert_eq!(dependencies_on_net(files, ""), [NEW_DEPENDENCY], "{files}");
    }
}

#[test]
fn dependencies_are_found_per_instance_with_count_and_for_each() {
    let found = dependencies_on_net(
        indoc! {r#"
            #- web/main.tf
            module "m" {
              source   = "../m"
              for_each = toset(["a", "b"])
              arn      = each.key == "a" ? "LB" : "LB2"
            }
            data "aws_lb" "counted" {
              count = 2
              arn   = ["LB", "LB2"][count.index]
            }
            data "aws_lb" "none" {
              count = 0
              arn   = "LB"
            }
            data "aws_lb" "some" {
              count = var.some
              arn   = "LB"
            }
            variable "some" {}
            #- m/main.tf
            variable "arn" {}
            data "aws_lb" "web" {
              arn = var.arn
            }
        "#},
        "",
    );
    // `LB2` is an ARN that no stack manages, and `none` and `some` may have no instances.
    assert_eq!(
        found,
        [
            "web/data.aws_lb.counted[0] > net/aws_lb.web AfterApply",
            r#"web/module.m["a"].data.aws_lb.web > net/aws_lb.web AfterApply"#,
        ]
    );
}

#[test]
fn data_source_creates_no_dependency_unless_it_certainly_reads_an_object_of_another_stack() {
    let data = |body: &str| {
        formatdoc! {r#"
            #- web/main.tf
            data "aws_lb" "web" {{
              {body}
            }}
        "#}
    };
    for files in [
        // The data source has no known, valid and non-sensitive `arn`.
        data(r#"name = "LB""#),
        data("arn = var.lb"),
        data("arn = null"),
        data(r#"arn = """#),
        data(r#"arn = "web""#),
        data("arn = aws_lb.own.arn"),
        data(r#"arn = sensitive("LB")"#),
        // The data source opts out.
        data(r#"arn = "LB" # gantrycd:resource-identity: ignore=true"#),
        data("arn  = \"LB\"\n  tags = { \"gantrycd:resource-identity\" = \"null\" }"),
        // Its tags declare another ID, or are unknown.
        data("arn  = \"LB\"\n  tags = { \"gantrycd:resource-identity\" = \"x\" }"),
        data("arn  = \"LB\"\n  tags = var.tags"),
        // The provider's default tags opt out, are unknown, or contain a malformed realm.
        data(r#"arn = "LB""#) + &default_tags("resource-identity", "\"null\""),
        data(r#"arn = "LB""#) + &default_tags("resource-identity", "var.x"),
        data(r#"arn = "LB""#) + &default_tags("resource-identity-realm", "var.x"),
        data(r#"arn = "LB""#) + &default_tags("resource-identity-realm", "\"not a realm\""),
        // The data source has the alias type `aws_alb`, whereas the resource is an `aws_lb`.
        data(r#"arn = "LB""#).replace("aws_lb", "aws_alb"),
        // This ARN has an extra digit, so no stack manages it.
        data(r#"arn = "LB0""#),
        // The provider isn't the official AWS provider.
        data(r#"arn = "LB""#)
            + indoc! {r#"
                terraform {
                  required_providers {
                    aws = { source = "acme/aws" }
                  }
                }
            "#},
        data("arn = \"LB\"\n  provider = google"),
        // A syntax error.
        data("arn = \"LB\"\n  count = ("),
    ] {
        assert_eq!(dependencies_on_net(&files, ""), NO_DEPENDENCY, "{files}");
    }
    // The `arn` of this type names the registered bucket, not the resource itself.
    let bucket_arn = "arn:aws:s3:::lake";
    assert!(
        dependencies(&formatdoc! {r#"
            #- a/terraform.tfstate
            aws_lakeformation_resource.r arn={bucket_arn}
            #- b/main.tf
            terraform {{
              backend "s3" {{}}
            }}
            data "aws_lakeformation_resource" "r" {{
              arn = "{bucket_arn}"
            }}
        "#})
        .is_empty()
    );
    // A stack doesn't depend on itself.
    let own = formatdoc! {r#"
        #- a/main.tf
        resource "aws_lb" "web" {{}}
        data "aws_lb" "web" {{
          arn = "{LB}"
        }}
    "#};
    let state = format!("#- a/terraform.tfstate\naws_lb.web arn={LB}\n");
    assert!(dependencies(&[&*own, &state].concat()).is_empty());
    // Move the data source alone to `b`, which has neither a backend nor state, and so may never be
    // applied.
    let elsewhere = own.replace(r#"resource "aws_lb" "web" {}"#, "");
    let elsewhere = elsewhere.replace("a/main.tf", "b/main.tf");
    assert!(dependencies(&[&*elsewhere, &state].concat()).is_empty());
}

#[test]
fn reading_a_resource_that_is_ignored_or_about_to_be_deleted_creates_no_dependency() {
    let data = indoc! {r#"
        #- web/main.tf
        data "aws_lb" "web" {
          arn = "LB"
        }
    "#};
    // The owner's tags in the state opt out.
    assert_eq!(dependencies_on_net(data, "id=null"), NO_DEPENDENCY);
    assert_eq!(dependencies_on_net(data, "all-id=null"), NO_DEPENDENCY);
    // The owner has an ignore comment.
    let ignored = indoc! {r#"
        #- net/main.tf
        # gantrycd:resource-identity: ignore=true
        resource "aws_lb" "web" {}
    "#};
    assert_eq!(
        dependencies_on_net(&format!("{data}{ignored}"), ""),
        NO_DEPENDENCY
    );
    // The next apply of `net` adds an opt-out tag, or deletes the load balancer.
    let with_owner = |it: &str| format!("{data}#- net/main.tf\n{it}");
    let opt_out = default_tags("resource-identity", "\"null\"");
    let opted_out = with_owner(&format!("{opt_out}resource \"aws_lb\" \"web\" {{}}\n"));
    assert_eq!(dependencies_on_net(&opted_out, ""), NO_DEPENDENCY);
    assert_eq!(
        dependencies_on_net(&with_owner("locals {}\n"), ""),
        NO_DEPENDENCY
    );
}

#[test]
fn new_data_source_only_depends_on_a_resource_in_the_same_realm() {
    let data = indoc! {r#"
        #- web/main.tf
        data "aws_lb" "web" {
          arn = "LB"
        }
    "#};
    let live = default_tags("resource-identity-realm", "\"live\"");
    // The data source is assumed to read from the realm in its provider's `default_tags`, here
    // `live`.
    let with_owner_tags = |tags: &str| {
        let files = format!("{data}{live}");
        dependencies_on_net(&files, tags)
    };
    assert_eq!(with_owner_tags("all-realm=live"), [NEW_DEPENDENCY]);
    assert_eq!(with_owner_tags("realm=live"), [NEW_DEPENDENCY]);
    assert_eq!(with_owner_tags("all-realm=other"), NO_DEPENDENCY);
    assert_eq!(with_owner_tags(""), NO_DEPENDENCY);
    assert_eq!(dependencies_on_net(data, "all-realm=live"), NO_DEPENDENCY);
    // Give the data source its own realm tag, `mine`. Its tags filter the lookup, so they take
    // precedence over `default_tags`.
    let own = data.replace(
        "arn =",
        "tags = { \"gantrycd:resource-identity-realm\" = \"mine\" }\n  arn =",
    );
    assert_eq!(
        dependencies_on_net(&format!("{own}{live}"), "realm=mine"),
        [NEW_DEPENDENCY]
    );
    assert_eq!(
        dependencies_on_net(&format!("{own}{live}"), "realm=live"),
        NO_DEPENDENCY
    );
    // If the provider also ignores all `gantrycd:` tags, the data source never sees the realm.
    let ignoring = live.replace(
        "  default_tags",
        "  ignore_tags {\n    key_prefixes = [\"gantrycd:\"]\n  }\n  default_tags",
    );
    assert_eq!(
        dependencies_on_net(&format!("{data}{ignoring}"), "realm=live"),
        NO_DEPENDENCY
    );
    // Not every type of data source exposes tags. Without evidence that `aws_sfn_activity` does,
    // the new data source `a` can't be assumed to see the realm `live`.
    let with_state_of_b = |state: &str| {
        dependencies(&formatdoc! {r#"
            #- a/terraform.tfstate
            aws_sfn_activity.a arn=arn:aws:states:eu-west-1:111122223333:activity:a realm=live
            #- b/terraform.tfstate
            {state}
            #- b/main.tf
            {live}data "aws_sfn_activity" "a" {{
              arn = "arn:aws:states:eu-west-1:111122223333:activity:a"
            }}
            data "aws_sfn_activity" "b" {{}}
        "#})
    };
    let b = "data.aws_sfn_activity.b arn=arn:aws:states:eu-west-1:111122223333:activity:b";
    assert!(with_state_of_b(&format!("{b} untaggable")).is_empty());
    assert!(with_state_of_b("").is_empty());
    // The data source `b` has tag attributes in the state, which is that evidence.
    assert_eq!(with_state_of_b(b).len(), 1);
}

#[test]
fn data_source_takes_its_realm_from_the_provider_configuration_it_uses() {
    let live = indoc! {r#"
        provider "aws" {
          alias = "live"
          default_tags {
            tags = { "gantrycd:resource-identity-realm" = "live" }
          }
        }
    "#};
    let aliased = |provider: &str| {
        formatdoc! {r#"
            #- web/main.tf
            {live}data "aws_lb" "web" {{
              arn = "LB"
              {provider}
            }}
        "#}
    };
    let by_alias = aliased("provider = aws.live");
    assert_eq!(
        dependencies_on_net(&by_alias, "realm=live"),
        [NEW_DEPENDENCY]
    );
    assert_eq!(dependencies_on_net(&by_alias, ""), NO_DEPENDENCY);
    assert_eq!(
        dependencies_on_net(&aliased(""), "realm=live"),
        NO_DEPENDENCY
    );
    assert_eq!(dependencies_on_net(&aliased(""), ""), [NEW_DEPENDENCY]);

    let mapped = |providers: &str| {
        formatdoc! {r#"
            #- web/main.tf
            {live}module "m" {{
              source = "../m"
              {providers}
            }}
            #- m/main.tf
            data "aws_lb" "web" {{
              arn = "LB"
            }}
        "#}
    };
    let expected = NEW_DEPENDENCY.replace("web/data", "web/module.m.data");
    let by_map = mapped("providers = { aws = aws.live }");
    assert_eq!(dependencies_on_net(&by_map, "realm=live"), [&*expected]);
    assert_eq!(dependencies_on_net(&by_map, ""), NO_DEPENDENCY);
    assert_eq!(dependencies_on_net(&mapped(""), ""), [&*expected]);
    assert_eq!(
        dependencies_on_net(&mapped(""), "realm=live"),
        NO_DEPENDENCY
    );
}

/// Returns the dependencies in a fixture where the data source is already in the state of `web`.
/// `last_read` is the ARN that it read, followed by any tags. The other arguments are the contents
/// of the two stacks' files.
fn dependencies_of_web(
    web_config: &str,
    last_read: &str,
    net_config: &str,
    net_state: &str,
) -> Vec<String> {
    let web_config = web_config.replace("LB", LB);
    let (last_read, net_state) = (last_read.replace("LB", LB), net_state.replace("LB", LB));
    // If `net` has no configuration, only its state is used.
    let net_file = match net_config {
        "" => String::new(),
        blocks => format!("#- net/main.tf\n{blocks}\n"),
    };
    dependencies(&formatdoc! {"
        {net_file}#- net/terraform.tfstate
        {net_state}
        #- web/main.tf
        {web_config}
        #- web/terraform.tfstate
        data.aws_lb.web arn={last_read}
    "})
}

#[test]
fn existing_dependency_remains_unless_the_data_source_is_removed_or_retargeted() {
    let net_config = indoc! {r#"
        resource "aws_lb" "web" {}
        resource "aws_lb" "other" {}
    "#};
    let net_state = "aws_lb.web arn=LB\naws_lb.other arn=LB-other";
    // Returns each dependency as the name of a load balancer in `net` and a timing, when the data
    // source that last read `web` has this body.
    let dependencies_with = |body: &str| {
        let data = formatdoc! {r#"
            data "aws_lb" "web" {{
              {body}
            }}"#};
        let found = dependencies_of_web(&data, "LB", net_config, net_state);
        let short = |it: &String| it.replace("web/data.aws_lb.web > net/aws_lb.", "");
        found.iter().map(short).collect::<Vec<_>>()
    };
    assert_eq!(dependencies_with(""), ["web Always"]);
    assert_eq!(dependencies_with(r#"arn = "LB""#), ["web Always"]);
    // Only a known `arn` proves that it reads another object.
    assert_eq!(dependencies_with(r#"name = "other""#), ["web Always"]);
    assert_eq!(dependencies_with("arn = var.lb"), ["web Always"]);
    assert_eq!(
        dependencies_with(r#"arn = "LB-other""#),
        ["other AfterApply", "web UntilApply"]
    );
    assert_eq!(
        dependencies_with(r#"arn = "LB-unowned""#),
        ["web UntilApply"]
    );
    assert_eq!(dependencies_with("count = 0"), ["web UntilApply"]);
    // Some data sources accept a prefix of an ARN, or `x.x.x` for the latest version, so these may
    // still refer to the same object. So may a value that isn't an ARN.
    let prefix = LB.strip_suffix("/1").unwrap();
    assert_eq!(
        dependencies_with(&format!(r#"arn = "{prefix}""#)),
        ["web Always"]
    );
    assert_eq!(
        dependencies_with(r#"arn = "arn:aws:imagebuilder:eu-west-1:111122223333:image/i/x.x.x""#),
        ["web Always"]
    );
    assert_eq!(dependencies_with(r#"arn = "web""#), ["web Always"]);
    // The data source now reads `other`, but in an unknown realm, so no new dependency starts.
    let unknown = default_tags("resource-identity-realm", "var.x");
    let data = formatdoc! {r#"
        {unknown}data "aws_lb" "web" {{
          arn = "LB-other"
        }}"#};
    assert_eq!(
        dependencies_of_web(&data, "LB", net_config, net_state),
        ["web/data.aws_lb.web > net/aws_lb.web UntilApply"]
    );
    // The data source is deleted.
    assert_eq!(
        dependencies_of_web("locals {}", "LB", net_config, net_state),
        ["web/data.aws_lb.web > net/aws_lb.web UntilApply"]
    );
    // The state is stronger evidence than a default.
    let default = indoc! {r#"
        variable "lb" {
          default = "LB-other"
        }
        data "aws_lb" "web" {
          arn = var.lb
        }"#};
    assert_eq!(
        dependencies_of_web(default, "LB", net_config, net_state),
        ["web/data.aws_lb.web > net/aws_lb.web Always"]
    );
}

#[test]
fn dependency_timing_reflects_pending_changes_to_the_upstream_resource() {
    let data = r#"data "aws_lb" "web" {}"#;
    let dependencies_with = |last_read: &str, net_config: &str, net_state: &str| {
        dependencies_of_web(data, last_read, net_config, net_state)
    };
    let expected = |when: &str| format!("web/data.aws_lb.web > net/aws_lb.web {when}");
    let owner = |tags: &str| {
        formatdoc! {r#"
            resource "aws_lb" "web" {{
              tags = {tags}
            }}"#}
    };
    let realm = r#"{ "gantrycd:resource-identity-realm" = "new" }"#;
    let opt_out = r#"{ "gantrycd:resource-identity" = "null" }"#;
    let declared = r#"{ "gantrycd:resource-identity" = "web" }"#;
    // The owner gains a realm tag or an identity tag, which changes its identity. The data source
    // will read the new tag and still match, unless it doesn't record tags.
    for tags in [realm, declared] {
        let found = dependencies_with("LB", &owner(tags), "aws_lb.web arn=LB");
        assert_eq!(found, [expected("Always")], "{tags}");
        let found = dependencies_with("LB untaggable", &owner(tags), "aws_lb.web arn=LB");
        assert_eq!(found, [expected("UntilApply")], "{tags}");
    }
    // The owner opts out, or is deleted.
    assert_eq!(
        dependencies_with("LB", &owner(opt_out), "aws_lb.web arn=LB"),
        [expected("UntilApply")]
    );
    assert_eq!(
        dependencies_with("LB", "locals {}", "aws_lb.web arn=LB"),
        [expected("UntilApply")]
    );
    // A resource that will be imported can be an owner.
    let import = indoc! {r#"
        import {
          to = aws_lb.web
          id = "LB"
        }
        resource "aws_lb" "web" {}
    "#}
    .replace("LB", LB);
    let found = dependencies_with("LB", &import, "aws_s3_bucket.b arn=arn:aws:s3:::b");
    assert_eq!(found, [expected("AfterApply")]);
    // A deposed and a current object at one address are one owner.
    let twice = "aws_lb.web arn=LB deposed=abcd1234\naws_lb.web arn=LB";
    assert_eq!(
        dependencies_with("LB", r#"resource "aws_lb" "web" {}"#, twice),
        [expected("Always")]
    );
}

#[test]
fn data_source_in_state_matches_only_a_resource_with_the_same_id_and_realm() {
    let data = r#"data "aws_lb" "web" {}"#;
    // Each case is what the data source read, the state of `net`, and the number of dependencies.
    for (last_read, net_state, count) in [
        ("LB realm=live", "aws_lb.web arn=LB all-realm=live", 1),
        ("LB realm=live", "aws_lb.web arn=LB realm=live", 1),
        ("LB", "aws_lb.web arn=LB realm=live", 0),
        ("LB realm=live", "aws_lb.web arn=LB", 0),
        ("LB realm=live", "aws_lb.web arn=LB realm=Live", 0),
        ("LB id=null", "aws_lb.web arn=LB", 0),
        ("LB id=web", "aws_lb.web arn=LB id=web", 1),
        ("LB id=web", "aws_lb.web arn=LB", 0),
        ("LB", "aws_lb.web arn=LB all-id=null", 0),
        // A malformed realm matches nothing, not even itself.
        ("LB realm=no!", "aws_lb.web arn=LB realm=no!", 0),
    ] {
        let found = dependencies_of_web(data, last_read, "", net_state);
        assert_eq!(found.len(), count, "{last_read}; {net_state}: {found:?}");
    }
}

#[test]
fn new_data_source_depends_on_an_object_without_managing_it() {
    let text = formatdoc! {r#"
        #- net/terraform.tfstate
        aws_lb.web arn={LB}
        #- web/main.tf
        terraform {{
          backend "s3" {{}}
        }}
        data "aws_lb" "web" {{
          arn = "{LB}"
        }}
    "#};
    let snapshot = Fixture::new(&text).snapshot();
    let [net, web] = [0, 1].map(|at| snapshot.stacks.plan_at(at).id);
    let [dependency] = snapshot.dependencies_of(web) else {
        panic!("expected exactly one dependency")
    };
    let (owner, reader) = (
        dependency.owner.row().unwrap(),
        dependency.reader.row().unwrap(),
    );
    assert_eq!(
        gantrycd_claims::dependencies_on(&snapshot.claims, owner),
        [*dependency]
    );
    assert_eq!(snapshot.dependencies_of(net), []);

    // The data source manages no object before or after the apply, and hasn't read one yet.
    let row = snapshot.row(reader);
    assert!(
        row.recorded_claim().is_none() && row.lookup.is_none() && row.planned_claim().is_none()
    );
    // It will read the load balancer, and it has a location at which to show the dependency.
    assert_eq!(&*row.planned_lookup().unwrap().id, LB);
    assert!(snapshot.location(reader).is_some());
}
