//! Tests what `check` finds across repositories through the organization index: with state, in a
//! fresh clone, and with a saved plan.
//!
//! In `Index::with_two_repositories`, the repository `events` manages the topics `sales` and
//! `alerts`. The repository `orders` reads them on lines 7 and 10, and an output of `live/sales` on
//! line 17. `with_topic(name, topic)` creates a repository whose stack `live/{name}` manages that
//! topic.
//!
//! `titles` formats findings as `SEVERITY CODE: TITLE`, and a finding's `elsewhere` field lists the
//! blocks involved in other repositories.

use gantrycd_support::organization::{Index, Repository, topic, topic_attributes};
use indoc::{formatdoc, indoc};
use serde_json::{Value, json};

use crate::index::{NO_FINDINGS, titles, with_topic};

/// How findings refer to the stack in the repository `orders`.
const ORDERS: &str = "stack `live/orders in github.com/acme/orders`";
/// The output of `live/sales`, for edits that should keep it.
const OUTPUT: &str = "output \"arn\" { value = 1 }\n";

/// Replaces a stack's blocks and returns the report from `check`. Also asserts that the same edit
/// has the same findings in a fresh clone, which has no state and uses what was published instead.
#[track_caller]
fn check_edit(index: &Index, repository: &Repository, stack: &str, blocks: &str) -> Value {
    let clone = repository.fresh_clone();
    let [report, clone_report] = [repository, &clone].map(|checkout| {
        checkout.write_blocks(stack, blocks);
        index.check(checkout, &[])
    });
    assert_eq!(titles(&clone_report), titles(&report), "in a fresh clone");
    assert_eq!(clone_report["summary"]["stacks_without_state"], 0);
    report
}

#[test]
#[ignore = "needs PostgreSQL"]
fn removing_a_topic_that_another_repository_reads_is_reported_unless_the_topic_survives() {
    let (index, events, orders) = Index::with_two_repositories();
    // Checks `live/sales` with its topic replaced by `blocks`.
    let check =
        |blocks: &str| check_edit(&index, &events, "live/sales", &[blocks, OUTPUT].concat());
    assert_eq!(titles(&check(&topic("resource", "sales"))), NO_FINDINGS);

    // Delete the topic.
    let report = check("");
    let expected = [format!(
        "warning breaks-reader: The next apply destroys a topic that {ORDERS} reads"
    )];
    assert_eq!(titles(&report), expected);
    let (finding, link) = (
        &report["findings"][0],
        orders.link("orders", "live/orders/main.tf", 7),
    );
    let reader = &finding["elsewhere"][0];
    assert_eq!(
        json!([
            reader["repository"],
            reader["stack"],
            reader["address"],
            reader["url"]
        ]),
        json!([
            "github.com/acme/orders",
            "live/orders",
            "data.aws_sns_topic.sales",
            link
        ])
    );
    // `harm` is the effect on the other stack. `related` is empty, because it only lists locations
    // in this repository.
    assert_eq!(
        (&finding["harm"], &finding["related"]),
        (&json!("breaks"), &json!([]))
    );
    assert_eq!(report["summary"]["index"]["state"], "answered");
    let text = events.run(&index.url("reader"), &["check"]);
    assert!(text.code == 1 && text.stdout.contains(&link), "{text:?}");
    // Nothing is reported when checking only another stack, or without the index.
    assert_eq!(titles(&index.check(&events, &["live/alerts"])), NO_FINDINGS);
    assert_eq!(events.run("", &["check"]).code, 0);

    // Changing the `name` argument from `sales` to `sold` destroys the topic too.
    let renamed = topic("resource", "sales").replace(r#"= "sales""#, r#"= "sold""#);
    assert_eq!(titles(&check(&renamed)), expected);
    // Forgetting the topic leaves it in place for the consumer.
    let forgotten = indoc! {"
        removed {
          from = aws_sns_topic.sales
          lifecycle {
            destroy = false
          }
        }
    "};
    assert_eq!(titles(&check(forgotten)), NO_FINDINGS);
    // Under another resource name, the topic is recreated and the consumer still finds it.
    let created_again = indoc! {r#"
        resource "aws_sns_topic" "new" {
          name = "sales"
        }
    "#};
    assert_eq!(titles(&check(created_again)), NO_FINDINGS);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn plan_that_deletes_a_topic_another_repository_reads_is_reported_without_state() {
    let (index, events, orders) = Index::with_two_repositories();
    let clone = events.fresh_clone();
    // Checks a plan that performs `actions` on the topic, leaving it with the attributes `after`.
    let check = |actions: Value, after: Value| {
        let resource = |key: &str, value: Value| {
            json!({
                "address": "aws_sns_topic.sales", "mode": "managed", "type": "aws_sns_topic",
                "name": "sales", "provider_name": "registry.terraform.io/hashicorp/aws", key: value,
            })
        };
        let before = topic_attributes("sales");
        let plan = json!({
            "format_version": "1.2",
            "planned_values": {},
            "prior_state": { "values": { "root_module": { "resources": [resource("values", before.clone())] } } },
            "resource_changes": [resource("change", json!({ "actions": actions, "before": before, "after": after }))],
        });
        clone.write(".git/plan.json", plan.to_string());
        index.check(&clone, &["--plan", "live/sales=.git/plan.json"])
    };
    assert_eq!(
        titles(&check(json!(["no-op"]), topic_attributes("sales"))),
        NO_FINDINGS
    );
    let report = check(json!(["delete"]), json!(null));
    assert_eq!(
        titles(&report),
        [format!(
            "warning breaks-reader: The next apply destroys a topic that {ORDERS} reads"
        )]
    );
    let link = orders.link("orders", "live/orders/main.tf", 7);
    assert_eq!(report["findings"][0]["elsewhere"][0]["url"], link);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn removing_a_consumed_output_and_reading_a_missing_one_are_both_reported() {
    let (index, events, orders) = Index::with_two_repositories();
    // Keep only the topic, which removes the output.
    let report = check_edit(&index, &events, "live/sales", &topic("resource", "sales"));
    assert_eq!(
        titles(&report),
        [format!(
            "warning breaks-reader: The next apply breaks {ORDERS} by removing the output `arn`"
        )]
    );
    let link = orders.link("orders", "live/orders/main.tf", 17);
    assert_eq!(report["findings"][0]["elsewhere"][0]["url"], link);
    // Restore it, and remove the output of `live/alerts` instead, which nothing reads.
    events.write_blocks("live/sales", &(topic("resource", "sales") + OUTPUT));
    let unread = check_edit(&index, &events, "live/alerts", &topic("resource", "alerts"));
    assert_eq!(titles(&unread), NO_FINDINGS);

    // Now edit the consumer. Skip its six lines of backend, which `check_edit` writes again.
    let blocks = orders
        .read("live/orders/main.tf")
        .split_inclusive('\n')
        .skip(6)
        .collect::<String>();
    // Checks the consumer with its reference to the output replaced by `expression`.
    let check = |expression: &str| {
        let blocks = blocks.replace("data.terraform_remote_state.sales.outputs.arn", expression);
        titles(&check_edit(&index, &orders, "live/orders", &blocks))
    };
    let outputs = "data.terraform_remote_state.sales.outputs";
    assert_eq!(check(&format!("{outputs}.arn")), NO_FINDINGS);
    assert_eq!(check(&format!("try({outputs}.name, 1)")), NO_FINDINGS);
    assert_eq!(
        check(&format!("{outputs}.name")),
        [
            "warning missing-output: Stack `live/sales in github.com/acme/events` has no output \
             named `name`"
        ]
    );
}

#[test]
#[ignore = "needs PostgreSQL"]
fn duplicate_across_repositories_is_a_note_unless_the_next_apply_destroys_or_takes_it_over() {
    let index = Index::new();
    let (web, orders) = (with_topic("web", "sales"), with_topic("orders", "sales"));
    // Both manage the same topic, which only shows once `orders` has published it.
    index.publish(&web, &[]);
    assert_eq!(titles(&index.check(&web, &[])), NO_FINDINGS);
    index.publish(&orders, &[]);
    let check = |blocks: &str| check_edit(&index, &web, "live/web", blocks);

    let report = check(&topic("resource", "sales"));
    assert_eq!(
        titles(&report),
        [format!(
            "information duplicate-elsewhere: This topic is also managed by {ORDERS}"
        )]
    );
    let fix = &report["findings"][0]["fixes"][0]["title"];
    assert_eq!(
        *fix,
        format!("Replace with a data source, and keep it in {ORDERS}")
    );
    // A baseline suppresses the existing duplicate.
    let baseline = ".git/baseline.json";
    let written = web.run(
        &index.url("reader"),
        &["check", "--write-baseline", baseline],
    );
    assert_eq!(written.code, 0);
    let with_baseline = || titles(&index.check(&web, &["--baseline", baseline]));
    assert_eq!(with_baseline(), NO_FINDINGS);

    // A baseline that contains the duplicate doesn't suppress its destruction.
    let loss = [format!(
        "warning duplicate-elsewhere: The next apply destroys a topic managed by {ORDERS}"
    )];
    assert_eq!(titles(&check("")), loss);
    assert_eq!(with_baseline(), loss);
    // The ignore comment suppresses the duplicate.
    let ignored = format!(
        "# gantrycd:resource-identity: ignore=true\n{}",
        topic("resource", "sales")
    );
    assert_eq!(titles(&check(&ignored)), NO_FINDINGS);

    // A third repository, which so far only manages the topic `own`, adds the topic `sales`. The
    // finding lists both of the stacks that already manage it.
    let other = with_topic("other", "own");
    index.publish(&other, &[]);
    let blocks = topic("resource", "own") + &topic("resource", "sales");
    let report = check_edit(&index, &other, "live/other", &blocks);
    assert_eq!(
        titles(&report),
        [format!(
            "warning duplicate-elsewhere: The next apply takes over this topic from {ORDERS}"
        )]
    );
    assert_eq!(
        report["findings"][0]["elsewhere"].as_array().unwrap().len(),
        2
    );
}

#[test]
#[ignore = "needs PostgreSQL"]
fn finding_between_stacks_of_one_repository_is_the_same_with_and_without_the_index() {
    let (index, events, _) = Index::with_two_repositories();
    // Add a consumer of the topic `sales` to the same repository, and then delete the topic.
    let applied = ("data.aws_sns_topic.sales", topic_attributes("sales"));
    events.write_applied_stack("live/mail", &topic("data", "sales"), &[applied]);
    let later = 2_000_000_000;
    events.commit(later);
    index.publish(&events, &[]);
    let report = check_edit(&index, &events, "live/sales", OUTPUT);
    let mut without_index = events.run("", &["check", "--format", "json"]).json();
    // The finding about `live/mail` is the same without the index. Only its `group` field may
    // differ, because that also counts the affected stacks in other repositories.
    without_index["findings"][0]["group"] = report["findings"][0]["group"].clone();
    assert_eq!(without_index["findings"], json!([report["findings"][0]]));
    assert_eq!(
        titles(&report),
        [
            "error breaks-reader: The next apply destroys a topic that stack `live/mail` reads"
                .to_owned(),
            format!("warning breaks-reader: The next apply destroys a topic that {ORDERS} reads")
        ]
    );
    // In a fresh clone, `live/mail` has no state, and only `live/sales` is checked. Both findings
    // remain, until deleting the data source in `live/mail` resolves the first.
    let clone = events.fresh_clone();
    clone.write_blocks("live/sales", OUTPUT);
    assert_eq!(
        titles(&index.check(&clone, &["live/sales"])),
        titles(&report)
    );
    clone.write_blocks("live/mail", "");
    assert_eq!(
        titles(&index.check(&clone, &["live/sales"])),
        titles(&report)[1..]
    );
}

#[test]
#[ignore = "needs PostgreSQL"]
fn recreating_an_object_under_the_same_name_does_not_break_lookups_by_name() {
    let index = Index::new();
    let group = |keyword: &str, label: &str, name: &str| {
        formatdoc! {r#"
            {keyword} "aws_security_group" "{label}" {{
              name = "{name}"
            }}
        "#}
    };
    // A security group's ARN doesn't contain its name, and the name isn't published in plain text.
    let arn = "arn:aws:ec2:eu-west-1:111122223333:security-group/sg-1";
    let attributes = json!({ "arn": arn, "name": "not-in-the-id" });
    let applied = |address| [(address, attributes.clone())];
    let owner = Repository::with_stack(
        "network",
        &group("resource", "a", "not-in-the-id"),
        &applied("aws_security_group.a"),
    );
    let reader = Repository::with_stack(
        "orders",
        &group("data", "a", "not-in-the-id"),
        &applied("data.aws_security_group.a"),
    );
    index.publish(&owner, &[]);
    index.publish(&reader, &[]);
    assert!(
        !index
            .sql("table visible_resource")
            .contains("not-in-the-id")
    );
    // Renaming the resource from `a` to `b` destroys the group and creates a new one. The lookup
    // only keeps working if the new group's `name` argument is the same as before.
    let check = |name| {
        titles(&check_edit(
            &index,
            &owner,
            "live/network",
            &group("resource", "b", name),
        ))
    };
    assert_eq!(check("not-in-the-id"), NO_FINDINGS);
    assert_eq!(check("other").len(), 1);
}

/// `orders` manages a bucket's notification configuration. A bucket has only one, so a second
/// resource would overwrite it (`same-slot`). `orders` also has a record in a DNS zone that
/// `network` manages, and can't do without that zone (`destroys-parent`).
#[test]
#[ignore = "needs PostgreSQL"]
fn overwriting_a_bucket_notification_or_deleting_a_dns_zone_is_reported_across_repositories() {
    let index = Index::new();
    let notification = |bucket: &str| {
        formatdoc! {r#"
            resource "aws_s3_bucket_notification" "n" {{
              bucket = "{bucket}"
            }}
        "#}
    };
    let zone = "resource \"aws_route53_zone\" \"shop\" {}\n";
    let applied_zone = (
        "aws_route53_zone.shop",
        json!({ "arn": "arn:aws:route53:::hostedzone/Z1" }),
    );
    let network = Repository::with_stack("network", zone, std::slice::from_ref(&applied_zone));
    let applied_notification = (
        "aws_s3_bucket_notification.n",
        json!({ "bucket": "uploads" }),
    );
    let orders = Repository::with_stack(
        "orders",
        &(notification("uploads") + "resource \"aws_route53_record\" \"www\" {}\n"),
        &[
            applied_notification.clone(),
            ("aws_route53_record.www", json!({ "zone_id": "Z1" })),
        ],
    );
    index.publish(&network, &[]);
    index.publish(&orders, &[]);
    let check = |blocks: &str| titles(&check_edit(&index, &network, "live/network", blocks));
    // Adding a notification to `network` only conflicts if it's for the same bucket.
    assert_eq!(check(&(notification("other") + zone)), NO_FINDINGS);
    assert_eq!(
        check(&(notification("uploads") + zone)),
        [format!(
            "warning same-slot: The next apply takes over this setting from {ORDERS}"
        )]
    );
    // Delete the zone.
    let parent = check("");
    assert!(
        parent.len() == 1
            && parent[0].starts_with("warning destroys-parent:")
            && parent[0].ends_with(&format!("{ORDERS} needs")),
        "{parent:?}"
    );

    // Once both stacks have applied the notification, the conflict is only a note.
    network.write_blocks("live/network", &(notification("uploads") + zone));
    network.write_state(
        "live/network",
        "live/network",
        2,
        &[applied_zone, applied_notification],
    );
    index.publish(&network, &[]);
    assert_eq!(
        check(&(notification("uploads") + zone)),
        [format!(
            "information same-slot: This setting is also managed by {ORDERS}"
        )]
    );
    // Deleting it from `network` would also remove it for `orders`.
    assert_eq!(
        check(zone),
        [format!(
            "warning same-slot: The next apply destroys a setting managed by {ORDERS}"
        )]
    );
}

/// A `google_project_iam_binding` lists all the members of a role, so applying it removes any that
/// another stack added with `google_project_iam_member`.
#[test]
#[ignore = "needs PostgreSQL"]
fn iam_binding_that_removes_a_member_added_by_another_repository_is_reported_in_both() {
    let index = Index::new();
    let grant = |kind: &str, argument: &str| {
        formatdoc! {r#"
            resource "google_project_iam_{kind}" "sql" {{
              project = "shop"
              role = "roles/sql"
              {argument}
            }}
        "#}
    };
    let binding = |members: &str| grant("binding", &format!("members = [{members}]"));
    let member = |name: &str| grant("member", &format!("member = {name}"));
    let (dba, team) = (
        "\"group:dba@shop.example\"",
        "\"group:orders@shop.example\"",
    );
    let attributes = json!({ "project": "shop", "role": "roles/sql" });
    // The repository `access` manages the binding, and `orders` adds a member to the same role.
    let access = Repository::with_stack(
        "access",
        &binding(dba),
        &[("google_project_iam_binding.sql", attributes)],
    );
    index.publish(&access, &[]);

    let orders = with_topic("orders", "own");
    index.publish(&orders, &[]);
    let check_orders = |blocks: String| {
        titles(&check_edit(
            &index,
            &orders,
            "live/orders",
            &(topic("resource", "own") + &blocks),
        ))
    };
    let removes = "exclusive-list: Every apply of stack `live/access in github.com/acme/access` \
                   removes this grant";
    // The binding lists `dba` but not `team`.
    assert_eq!(check_orders(member(dba)), NO_FINDINGS);
    assert_eq!(check_orders(member(team)), [format!("warning {removes}")]);
    // Once the member has been applied, the conflict is only a note on its side.
    let applied =
        json!({ "project": "shop", "role": "roles/sql", "member": team.trim_matches('"') });
    orders.write_state(
        "live/orders",
        "live/orders",
        2,
        &[("google_project_iam_member.sql", applied)],
    );
    index.publish(&orders, &[]);
    assert_eq!(
        check_orders(member(team)),
        [format!("information {removes}")]
    );

    // On the binding's side, it's a warning until the binding lists `team` too.
    let check_binding = |members: &str| {
        titles(&check_edit(
            &index,
            &access,
            "live/access",
            &binding(members),
        ))
    };
    assert_eq!(
        check_binding(dba),
        [format!(
            "warning exclusive-list: The next apply removes a grant managed by {ORDERS}"
        )]
    );
    assert_eq!(check_binding(&format!("{dba}, {team}")), NO_FINDINGS);
    // The members' email addresses aren't published.
    assert!(!index.sql("table visible_resource").contains("shop.example"));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_finding_says_how_old_the_published_state_is() {
    let index = Index::new();
    let web = with_topic("web", "sales");
    index.publish(&with_topic("orders", "sales"), &[]);
    index.sql("update stack set published_at = now() - interval '9 days'");
    // The message only mentions `max_age_days` if the state, which is 9 days old, exceeds it.
    for (days, is_too_old) in [(7, true), (10, false)] {
        web.write(
            "gantrycd.hcl",
            formatdoc! {"
                states {{
                  max_age_days = {days}
                }}
            "},
        );
        let report = index.check(&web, &[]);
        let message = report["findings"][0]["message"].as_str().unwrap();
        assert!(message.contains("was published 9 days ago"), "{message}");
        assert_eq!(message.contains("max_age_days"), is_too_old, "{message}");
        assert_eq!(report["findings"][0]["severity"], "information");
    }
}
