//! Tests the organization index's database roles, hidden repositories, and the handling of
//! untrusted strings from the index. The stacks of a repository published with `hidden = true` are
//! still compared, but users with the `reader` role mustn't learn their names. The checks
//! run in the repository `events`, whose stack `live/sales` manages the topic `sales`.

use gantrycd_support::example::Example;
use gantrycd_support::organization::{FIRST_COMMIT, Index, Repository, topic};
use gantrycd_support::postgres::psql;
use indoc::indoc;
use serde_json::json;

use crate::index::editor::{FIRST_BLOCK_LINE, IndexEditor};
use crate::index::{titles, with_topic};

#[test]
#[ignore = "needs PostgreSQL"]
fn each_database_role_has_only_the_privileges_it_needs() {
    let (index, events, _) = Index::with_two_repositories();
    let is_allowed = |user: &str, statement: &str| match psql(&index.url(user), statement) {
        Ok(_) => true,
        Err(error) if error.contains("permission denied") || error.contains("must be owner") => {
            false
        }
        Err(error) => panic!("{error}"),
    };
    let tables = [
        "repository",
        "stack",
        "resource_index",
        "resource_lookup",
        "resource_use",
        "located_stack",
        "current_stack",
    ];
    // Each statement is paired with who may run it, as `[reader, publisher, auditor]`. `table x` is
    // short for `select * from x`.
    //
    // Only publishers and auditors may read the tables above, which contain hidden names.
    let reads = tables.map(|table| (format!("table gantrycd_index.{table}"), [false, true, true]));
    let others = [
        // Everyone may read the two views that mask hidden names.
        ("table gantrycd_index.visible_resource", [true; 3]),
        ("table gantrycd_index.visible_state", [true; 3]),
        // Only publishers may change the data.
        (
            "delete from gantrycd_index.stack where false",
            [false, true, false],
        ),
        // No role may change the schema or its version.
        ("update gantrycd_index.version set version = 9", [false; 3]),
        ("alter table gantrycd_index.stack add x text", [false; 3]),
        ("create table gantrycd_index.x ()", [false; 3]),
    ];
    for (statement, expected) in reads
        .into_iter()
        .chain(others.map(|(it, roles)| (it.to_owned(), roles)))
    {
        let allowed = ["reader", "publisher", "auditor"].map(|user| is_allowed(user, &statement));
        assert_eq!(allowed, expected, "{statement}");
    }
    // The commands for publishers and auditors fail for a reader.
    for command in [
        &["publish"][..],
        &["index", "status"],
        &["index", "duplicates"],
        &["index", "forget", "a"],
    ] {
        let outcome = events.run(&index.url("reader"), command);
        assert!(
            outcome.code == 2 && outcome.stderr.contains("denied access"),
            "{outcome:?}"
        );
    }
}

/// Returns everything that the `reader` role gets to see about the topic `sales`: the output of
/// each command below, followed by the editor's diagnostics, code lenses and hover.
fn all_output(index: &Index, events: &Repository) -> Vec<String> {
    let commands: [&[&str]; _] = [
        &["check"],
        &["check", "--format", "json"],
        &["check", "--format", "sarif"],
        &["check", "--format", "markdown"],
        &["explain", "aws_sns_topic.sales"],
        &["explain", "aws_sns_topic.sales", "--format", "json"],
        &["graph", "--index", "--format", "json"],
        &["graph", "--index", "--format", "dot"],
        &["graph", "--index", "--format", "mermaid"],
        &["graph", "--index", "--format", "svg"],
        &["graph", "--index", "--format", "html"],
    ];
    let outputs = commands.map(|command| {
        let outcome = events.run(&index.url("reader"), command);
        assert!(outcome.code < 2 && outcome.stderr.is_empty(), "{outcome:?}");
        outcome.stdout
    });
    let mut editor = IndexEditor::start(events, &index.url("reader"), "live/sales/main.tf");
    let diagnostics = editor.expect_diagnostics();
    let in_editor = [
        json!(diagnostics).to_string(),
        json!(editor.lenses()).to_string(),
        editor.hover_line(FIRST_BLOCK_LINE),
    ];
    [&outputs[..], &in_editor].concat()
}

#[test]
#[ignore = "needs PostgreSQL"]
fn repository_published_as_hidden_reveals_its_contact_but_not_its_name() {
    let index = Index::new();
    let (events, vault) = (
        Repository::events(Example::empty()),
        with_topic("vault", "sales"),
    );
    vault.write(
        "gantrycd.hcl",
        indoc! {r#"
            index {
              hidden  = true
              contact = "keys-team"
            }
        "#},
    );
    index.publish(&vault, &[]);
    // Publishing from an old branch that lacks the setting must not expose the repository.
    vault.write(
        "gantrycd.hcl",
        indoc! {r#"
            index {
              contact = "keys-team"
            }
        "#},
    );
    index.publish(&vault, &[]);

    // Both repositories manage the topic. The finding reveals only a contact and a date.
    let report = index.check(&events, &[]);
    assert_eq!(
        titles(&report),
        [
            "information duplicate-elsewhere: This topic is also managed by a stack that \
             you may not see"
        ]
    );
    // `elsewhere` lists the blocks in other repositories. Drop its null fields and the date.
    let mut other_stack = report["findings"][0]["elsewhere"][0].clone();
    other_stack
        .as_object_mut()
        .unwrap()
        .retain(|name, value| !value.is_null() && name != "published_at");
    assert_eq!(other_stack, json!({ "contact": "keys-team" }));
    let commit = vault.git(&["rev-parse", "HEAD"]);
    for output in all_output(&index, &events) {
        assert!(
            output.contains("keys-team") || output.contains("may not see"),
            "{output}"
        );
        assert!(
            !output.contains("vault") && !output.contains(&commit),
            "{output}"
        );
    }
    // Querying the database directly doesn't reveal any names either.
    let visible = psql(
        &index.url("reader"),
        "table gantrycd_index.visible_resource",
    )
    .unwrap();
    assert!(
        !visible.contains("vault") && !visible.contains("sales"),
        "{visible}"
    );
    // A clone without state normally falls back on what its repository published. That doesn't work
    // for a hidden repository, so its stack still counts as having no state.
    assert_eq!(
        index.check(&vault.fresh_clone(), &[])["summary"]["stacks_without_state"],
        1
    );

    // Without a contact, the finding says whom to ask instead.
    index.sql("update repository set contact = null");
    assert!(
        index
            .check(&events, &[])
            .to_string()
            .contains("ask the index administrator")
    );
    // The repository only becomes visible after `index forget` and a new `publish`.
    vault.run(
        &index.url("publisher"),
        &["index", "forget", "github.com/acme/vault"],
    );
    index.publish(&vault, &[]);
    assert!(titles(&index.check(&events, &[]))[0].contains("github.com/acme/vault"));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn breaking_a_downstream_stack_is_reported_even_if_its_repository_is_published_as_hidden() {
    let (index, events, orders) = Index::with_two_repositories();
    orders.write(
        "gantrycd.hcl",
        indoc! {"
            index {
              hidden = true
            }
        "},
    );
    orders.commit(FIRST_COMMIT);
    index.publish(&orders, &[]);
    // Replace the topic and the output that `orders` reads with an unrelated block. Each of the two
    // removals is reported.
    events.write_blocks("live/sales", &topic("data", "other"));
    let titles = titles(&index.check(&events, &[]));
    assert!(
        titles.len() == 2 && titles.iter().all(|it| it.contains("may not see")),
        "{titles:?}"
    );
}

#[test]
#[ignore = "needs PostgreSQL"]
fn strings_from_the_index_cannot_inject_markup_links_or_terminal_escapes() {
    let index = Index::new();
    let events = Repository::events(Example::empty());
    index.publish(&with_topic("other", "sales"), &[]);
    // Plant a script link, terminal escapes, an overlong string, HTML, Markdown links and a GitHub
    // Actions command. The `insert` adds a kind of entry that only a future version would know.
    index.sql(
        "update repository set links = 'javascript:alert(1)', contact = E'\\x1b[31m' || repeat('x', 400);
         update stack set name = E'<img src=x> [a](command:b)\\n::error::c';
         update resource_index set address = E'\\x1b]0;title\\x07', path = '`](file:///etc)';
         insert into resource_use select identity_key, stack_id, 0, 1, 'later', null, '{\"kind\":\"new\"}' \
           from resource_index",
    );
    let outputs = all_output(&index, &events);
    for output in &outputs {
        let is_clean = !output.contains(['\x1b', '\x07']) && !output.contains("\\u001b");
        assert!(
            is_clean && !output.contains("javascript:") && !output.contains("\n::error"),
            "{output}"
        );
        // Strings from the index are truncated to 300 characters.
        assert!(!output.contains(&"x".repeat(301)), "{output}");
    }
    let [.., svg, html, _diagnostics, _lenses, hover] = &outputs[..] else {
        panic!("{outputs:?}");
    };
    assert!(!svg.contains("<img") && !html.contains("<img"));
    // Rendered as Markdown, the hover contains no links, images or HTML.
    let markup = pulldown_cmark::Parser::new(hover).filter(|event| {
        use pulldown_cmark::{Event, Tag};
        matches!(
            event,
            Event::Start(Tag::Link { .. } | Tag::Image { .. })
                | Event::InlineHtml(_)
                | Event::Html(_)
        )
    });
    assert_eq!(markup.count(), 0, "{hover}");
}
