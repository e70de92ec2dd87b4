//! Tests `index init`, `index status`, `index duplicates`, `explain` and `graph --index` against a
//! real organization index. In `Index::with_two_repositories`, the repository `events` manages the
//! topics `sales` and `alerts`, and `orders` reads both, as well as an output of `live/sales`.
//! `with_topic(name, topic)` creates a repository whose one stack manages that topic.

use std::collections::BTreeSet;

use gantrycd_support::example::Example;
use gantrycd_support::organization::{
    FIRST_COMMIT, Index, Repository, topic_arn, topic_attributes,
};
use gantrycd_support::random::Random;
use indoc::{formatdoc, indoc};
use serde_json::{Value, json};

use crate::index::with_topic;

#[test]
#[ignore = "needs PostgreSQL"]
fn index_init_is_idempotent_and_can_print_working_sql() {
    let index = Index::new();
    let web = with_topic("web", "a");
    let init = |database: &str| {
        web.run(
            &index.postgres.url("postgres", database),
            &["index", "init"],
        )
    };
    // `Index::new` has already run `index init`, so running it again changes nothing.
    assert!(
        init(&index.database)
            .stdout
            .ends_with(" already has version 2 of the index\n")
    );
    // An index from a future version is refused.
    index.sql("update version set version = 3");
    assert!(
        init(&index.database)
            .stderr
            .contains("needs a newer gantrycd-ls")
    );

    // `--print` outputs the SQL instead of running it. Run only its schema part in a new database,
    // because this PostgreSQL server already has the roles.
    let script = web.run("", &["index", "init", "--print"]).stdout;
    let (roles, schema) = script.split_once("begin;").unwrap();
    assert_eq!(roles.matches("create role").count(), 3);
    index.postgres.sql("postgres", "create database printed");
    index.postgres.sql("printed", &format!("begin;{schema}"));
    assert!(init("printed").stdout.contains("already has"));
    assert_eq!(
        web.run(&index.postgres.url("publisher", "printed"), &["publish"])
            .code,
        0
    );
}

#[test]
#[ignore = "needs PostgreSQL"]
fn status_and_duplicates_commands_show_hidden_repositories_to_the_auditor_role() {
    let (index, events, _) = Index::with_two_repositories();
    let web = with_topic("web", "sales");
    web.write(
        "gantrycd.hcl",
        indoc! {r#"
            index {
              hidden = true
              links = "https://git.example/{relative}?at={commit}#{line}"
            }
        "#},
    );
    // `--instance` tells apart several deployments of one stack.
    index.publish(&web, &["--instance", "blue"]);
    index.sql("update stack set published_at = now() - interval '3 days'");
    let audit = |command| {
        events
            .run(&index.url("auditor"), &["index", command])
            .stdout
    };
    // Skip the part before the colon, which identifies the database.
    let status = audit("status");
    assert_eq!(
        status.split_once(": ").unwrap().1,
        indoc! {"
            version 2, 4 stacks in 3 repositories

            github.com/acme/events
              live/alerts  published 3 days ago
              live/sales   published 3 days ago

            github.com/acme/orders
              live/orders  published 3 days ago

            github.com/acme/web (hidden)
              live/web (blue)  published 3 days ago
        "}
    );
    // `events` and `web` both manage the topic `sales`. In each, it is on line 7, after the
    // backend.
    let arn = topic_arn("sales");
    let link = events.link("events", "live/sales/main.tf", 7);
    let commit = web.git(&["rev-parse", "HEAD"]);
    let expected = formatdoc! {"
        {arn} (aws_sns_topic, no realm)
          `aws_sns_topic.sales` in stack `live/sales in github.com/acme/events` (published 3 days ago) {link}
          `aws_sns_topic.sales` in stack `live/web (blue) in github.com/acme/web` (published 3 days ago) https://git.example/live/web/main.tf?at={commit}#7

        1 duplicate
    "};
    assert_eq!(audit("duplicates"), expected);
}

/// Publishes each directory of one workspace as its own repository, so that `export` can find the
/// same duplicates without the index. `GANTRYCD_REPOSITORIES` sets the number of repositories.
#[test]
#[ignore = "needs PostgreSQL"]
fn index_duplicates_command_finds_the_same_duplicates_as_a_local_export_of_all_repositories() {
    let index = Index::new();
    let count = std::env::var("GANTRYCD_REPOSITORIES").map_or(30, |it| it.parse().unwrap());
    let (all, seed) = (Repository::new("all", Example::empty()), 29);
    let mut random = Random(seed);
    all.commit(FIRST_COMMIT);
    let addresses = [
        "aws_sns_topic.a",
        "aws_sns_topic.b",
        "aws_sqs_queue.c",
        "data.aws_sns_topic.d",
    ];
    for number in 0..count {
        let resources = addresses.iter().enumerate().map(|(position, address)| {
            // Names are drawn from a small range, so that repositories sometimes manage the same
            // topic. Topic `a` always gets an even number and `b` an odd one, so that they never
            // collide within one state.
            let mut attributes =
                topic_attributes(&format!("t{}", random.below(count) * 2 + position % 2));
            // A third of the objects get a realm tag, and only collide within that realm.
            if random.below(3) == 0 {
                let tags = json!({ "gantrycd:resource-identity-realm": random.pick(&["a", "b"]) });
                (attributes["tags"], attributes["tags_all"]) = (tags.clone(), tags);
            }
            (*address, attributes)
        });
        let name = format!("r{number}");
        // The arguments after the stack are the state's lineage and serial.
        all.write_state(
            &format!("{name}/stack"),
            &name,
            1,
            &Vec::from_iter(resources),
        );
        all.write(
            &format!("{name}/gantrycd.hcl"),
            formatdoc! {r#"
                index {{
                  repository = "{name}"
                }}
            "#},
        );
        index.publish(&all, &["-C", &name]);
    }
    // Describes each duplicate by its identity and the blocks that manage it (its `claims`).
    let duplicates = |document: Value| -> BTreeSet<String> {
        let describe = |it: &Value| {
            let claims = it["claims"].as_array().unwrap().iter();
            let claims =
                BTreeSet::from_iter(claims.map(|it| format!("{} {}", it["stack"], it["address"])));
            format!(
                "{} {} {} {claims:?}",
                it["cloud_identity_id"], it["cloud_identity_realm"], it["type"]
            )
        };
        document["duplicates"]
            .as_array()
            .unwrap()
            .iter()
            .map(describe)
            .collect()
    };
    let exported = duplicates(all.run("", &["export", "--format", "json"]).json());
    let listed = all.run(
        &index.url("auditor"),
        &["index", "duplicates", "--format", "json"],
    );
    assert_eq!(duplicates(listed.json()), exported);
    // Make sure that there were enough duplicates for the comparison to mean something.
    assert!(exported.len() > count / 5, "{exported:?}");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn explain_finds_the_stack_that_manages_an_arn_from_any_directory() {
    let (index, events, orders) = Index::with_two_repositories();
    let owner_line = format!(
        "  owned by `aws_sns_topic.sales` in stack `live/sales in github.com/acme/events` \
         (published less than a minute ago) {}\n",
        events.link("events", "live/sales/main.tf", 7)
    );
    let (arn, empty) = (
        topic_arn("sales"),
        Repository::new("empty", Example::empty()),
    );
    let explain = |checkout: &Repository, subject: &str| {
        checkout.run(&index.url("reader"), &["explain", subject])
    };
    // It works without stacks, in an unrelated repository, and in a consumer with or without state.
    for checkout in [
        &empty,
        &with_topic("web", "a"),
        &orders,
        &orders.fresh_clone(),
    ] {
        let outcome = explain(checkout, &arn);
        assert!(
            outcome.code == 0 && outcome.stdout.contains(&owner_line),
            "{outcome:?}"
        );
    }
    // A data source's address works as well as the ARN.
    assert!(
        explain(&orders.fresh_clone(), "data.aws_sns_topic.sales")
            .stdout
            .ends_with(&owner_line)
    );
    // An ARN that no stack manages fails.
    assert_eq!(explain(&orders, &topic_arn("none")).code, 1);
    // The JSON lists both the owner and the consumer.
    let document = empty
        .run(&index.url("reader"), &["explain", &arn, "--format", "json"])
        .json();
    let stacks = document["elsewhere"].as_array().unwrap().iter();
    assert_eq!(
        stacks
            .map(|it| json!([it["relation"], it["stack"]]))
            .collect::<Value>(),
        json!([["owner", "live/sales"], ["reader", "live/orders"]])
    );
}

#[test]
#[ignore = "needs PostgreSQL"]
fn graph_includes_upstream_and_downstream_stacks_from_other_repositories() {
    let (index, events, orders) = Index::with_two_repositories();
    // Two hidden repositories also manage the topic `alerts`. Graphs merge them into one node,
    // which names only their contact, `keys`: `hidden stacks: ask keys`.
    for name in ["one", "two"] {
        let hidden = with_topic(name, "alerts");
        hidden.write(
            "gantrycd.hcl",
            indoc! {r#"
                index {
                  hidden = true
                  contact = "keys"
                }
            "#},
        );
        index.publish(&hidden, &[]);
    }
    let graph = |checkout: &Repository, arguments: &[&str]| {
        checkout.run(
            &index.url("reader"),
            &[&["graph", "--format"], arguments].concat(),
        )
    };
    // Describes each dependency as `CONSUMER reads OBJECT_COUNT of OWNER`, each duplicate as
    // `[STACK,STACK]`, and each data source without a known owner as `unowned`.
    let edges = |checkout: &Repository, arguments: &[&str]| {
        let graph = graph(checkout, &[&["json"], arguments].concat()).json();
        let reads = graph["dependencies"].as_array().unwrap().iter();
        let reads = reads.map(|it| {
            format!(
                "{} reads {} of {}",
                it["reader"],
                it["objects"].as_array().unwrap().len(),
                it["owner"]
            )
        });
        let duplicates = graph["duplicate_lines"]
            .as_array()
            .unwrap()
            .iter()
            .map(|it| it["stacks"].to_string());
        let unowned = graph["readers_without_owner"]
            .as_array()
            .unwrap()
            .iter()
            .map(|_| "unowned".to_owned());
        Vec::from_iter(
            reads
                .chain(duplicates)
                .chain(unowned)
                .map(|line| line.replace('"', "")),
        )
    };
    // The consumer appears with and without local state. From `live/sales`, it reads both the topic
    // and the output.
    let reader = "live/orders in github.com/acme/orders";
    for checkout in [&events, &events.fresh_clone()] {
        assert_eq!(
            edges(checkout, &["--index"]),
            [
                format!("{reader} reads 1 of live/alerts"),
                format!("{reader} reads 2 of live/sales"),
                "[hidden stacks: ask keys,live/alerts]".to_owned()
            ]
        );
    }
    assert_eq!(
        edges(&events, &["--index", "--stack", "live/sales"]),
        [format!("{reader} reads 2 of live/sales")]
    );
    // From `orders`, the owners are only known with `--index`. The hidden node counts two objects,
    // one `alerts` topic for each hidden repository.
    assert_eq!(edges(&orders, &[]), ["unowned"]);
    assert_eq!(
        edges(&orders, &["--index"]),
        [
            "live/orders reads 2 of hidden stacks: ask keys",
            "live/orders reads 1 of live/alerts in github.com/acme/events",
            "live/orders reads 2 of live/sales in github.com/acme/events"
        ]
    );
    // Every format links to the consumer's file. Strip the line number from the expected link,
    // since any line will do.
    let link = orders.link("orders", "live/orders/main.tf", 7);
    for format in ["dot", "mermaid", "svg", "html"] {
        let outcome = graph(&events, &[format, "--index"]);
        assert!(
            outcome.stdout.contains(link.trim_end_matches('7')),
            "{outcome:?}"
        );
    }
}
