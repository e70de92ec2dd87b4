//! Tests how `refresh` reads state from HCP Terraform's API, using a mock that real Terraform and
//! OpenTofu also accept. `STACK@NAME` is a stack's workspace `NAME`.
//!
//! A `FreshClone` is an uninitialized repository on a machine without `terraform` or `tofu`, whose
//! requests all go to the mock behind a `Gateway`. `clone.message` runs `refresh --all --force`
//! with the given environment variables, and returns the only stack's result.

use gantrycd_support::mock::state;
use gantrycd_support::programs::with_each_tool;
use indoc::formatdoc;
use serde_json::{Value, json};

use super::gateway::{Gateway, Request, respond};
use super::{FreshClone, without_serials};

const HOST: &str = "my-app.cloud.test";

/// The variable with the API token for [`HOST`]. `__` stands for a hyphen, and `_` for a dot.
const TOKEN: (&str, &str) = ("TF_TOKEN_my__app_cloud_test", "mine");

/// Each workspace's name, the value of its `team` tag (empty if it has no tag), and its project.
/// A workspace's index is also the serial of its state.
///
/// `empty` has no state, and the token can't read that of `hidden`. The download of `plain`
/// redirects to an `http://` URL, and that of `signed` points straight to another host.
const WORKSPACES: [(&str, &str, &str); 8] = [
    ("solo", "", "main"),
    ("app-dev", "web", "main"),
    ("app-prod", "web", "live"),
    ("my-app-db", "data", "live"),
    ("empty", "", "main"),
    ("hidden", "", "main"),
    ("plain", "", "main"),
    ("signed", "", "main"),
];

/// Returns the API's description of one of the [`WORKSPACES`].
fn workspace((name, team, _): &(&str, &str, &str)) -> Value {
    let tags = Vec::from_iter((!team.is_empty()).then_some("team"));
    let version = (*name != "empty").then(|| json!({ "type": "state-versions", "id": name }));
    json!({
        "type": "workspaces", "id": format!("ws-{name}"),
        "attributes": { "name": name, "tag-names": tags, "terraform-version": "latest" },
        "relationships": { "current-state-version": { "data": version } },
    })
}

/// Lists the workspaces that match the request's filters, one per page.
fn list_workspaces(request: &Request) -> Value {
    // A filter that the request omits matches everything.
    let matches = |field: &str, value: &str| ["", value].contains(&&*request.field(field));
    let matching = WORKSPACES.iter().filter(|(name, team, project)| {
        name.contains(&request.field("search[name]"))
            && matches("search[tags]", if team.is_empty() { "" } else { "team" })
            && matches("filter[tagged][0][value]", team)
            && matches("filter[project][id]", &format!("prj-{project}"))
    });
    let all = Vec::from_iter(matching.map(workspace));
    let page: usize = request.field("page[number]").parse().unwrap_or(1);
    let next = (page < all.len()).then_some(page + 1);
    let pagination = json!({ "current-page": page, "next-page": next, "total-pages": all.len() });
    json!({ "data": Vec::from_iter(all.get(page - 1)), "meta": { "pagination": pagination } })
}

/// Mocks the API on [`HOST`], and the host `archive.cloud.test` that stores the state files.
fn answer(request: &Request) -> Vec<u8> {
    let position = |name: &str| WORKSPACES.iter().position(|it| it.0 == name);
    let url = request.host_and_path();
    let data = match Vec::from_iter(url.split('/'))[..] {
        // Service discovery. Any host other than `HOST` claims that its API is somewhere else.
        [host, ".well-known", "terraform.json"] => {
            let foreign = "https://other.cloud.test/api/v2/";
            let api = if host == HOST { "/api/v2/" } else { foreign };
            return respond("200", json!({ "tfe.v2": api, "tfe.v2.1": api }));
        }
        ["archive.cloud.test", name] => {
            return respond("200", state(name, position(name).unwrap() as u64));
        }
        _ if request.bearer() != TOKEN.1 => return respond("401", ""),
        [HOST, "download", name] => {
            let scheme = if name == "plain" { "http" } else { "https" };
            return respond(
                &format!("302\nLocation: {scheme}://archive.cloud.test/{name}"),
                "",
            );
        }
        [HOST, "api", "v2", "ping"] => Value::Null,
        [.., "acme", "entitlement-set"] => {
            json!({ "type": "entitlement-sets", "id": "e", "attributes": { "operations": true } })
        }
        [.., "acme", "projects"] => {
            json!([{ "type": "projects", "id": "prj-live", "attributes": { "name": "live" } }])
        }
        [.., "acme", "workspaces"] => return respond("200", list_workspaces(request)),
        [.., "acme", "workspaces", name] if position(name).is_some() => {
            workspace(&WORKSPACES[position(name).unwrap()])
        }
        [.., id, "current-state-version"] if !["ws-empty", "ws-hidden"].contains(&id) => {
            let url = match &id["ws-".len()..] {
                "signed" => "https://archive.cloud.test/signed".to_owned(),
                name => format!("https://{HOST}/download/{name}"),
            };
            let attributes = json!({ "hosted-state-download-url": url });
            json!({ "type": "state-versions", "id": "s", "attributes": attributes })
        }
        _ => return respond("404", ""),
    };
    let pagination = json!({ "current-page": 1, "total-pages": 1 });
    let document = json!({ "data": data, "meta": { "pagination": pagination } });
    respond("200\nTFP-API-Version: 2.6", document)
}

/// Writes a stack with a `cloud` or `backend "remote"` block. `workspaces` is the body of its
/// `workspaces` block.
fn add_stack(clone: &FreshClone, stack: &str, block: &str, workspaces: &str) {
    let block = formatdoc! {r#"
        {block} {{
          hostname = "{HOST}"
          organization = "acme"
          workspaces {{
            {workspaces}
          }}
        }}
    "#};
    clone.add_stack(stack, &block);
}

const REMOTE: &str = r#"backend "remote""#;

/// The ways to select several workspaces. Each has a stack name, a block type and the body of the
/// `workspaces` block.
const SELECTIONS: [(&str, &str, &str); 4] = [
    ("prefix", REMOTE, r#"prefix = "app-""#),
    ("project", "cloud", "tags = [\"team\"]\nproject = \"live\""),
    ("tags", "cloud", r#"tags = ["team"]"#),
    ("values", "cloud", r#"tags = { team = "data" }"#),
];

#[test]
fn hcp_workspaces_selected_by_name_prefix_or_tags_are_fetched_with_get_requests_only() {
    let gateway = Gateway::start(answer);
    let clone = FreshClone::new(&gateway);
    for (stack, block, workspaces) in SELECTIONS {
        add_stack(&clone, stack, block, workspaces);
    }
    // These stacks each select the workspace of the same name. `gone` doesn't exist.
    for (block, name) in [
        ("cloud", "solo"),
        ("cloud", "empty"),
        (REMOTE, "gone"),
        (REMOTE, "hidden"),
    ] {
        add_stack(&clone, name, block, &format!(r#"name = "{name}""#));
    }
    add_stack(&clone, "none", "cloud", r#"tags = ["other"]"#);
    // This stack takes its whole configuration from the environment.
    clone.add_stack("variable", "cloud {}");
    let variables = [
        TOKEN,
        ("TF_CLOUD_HOSTNAME", HOST),
        ("TF_CLOUD_ORGANIZATION", "acme"),
        ("TF_WORKSPACE", "signed"),
    ];
    assert_eq!(
        clone.refresh("--all --init", &variables).stack_messages(),
        [
            "empty: no state yet",
            "gone: organization `acme` has no workspace `gone`, or your token can't access it",
            "hidden: your token doesn't have permission to read the state of workspace `hidden`",
            "none: its backend lists no workspaces",
            "prefix@dev: 1 resource, serial 1",
            "prefix@prod: 1 resource, serial 2",
            "project@app-prod: 1 resource, serial 2",
            "project@my-app-db: 1 resource, serial 3",
            "solo: 1 resource, serial 0",
            "tags@app-dev: 1 resource, serial 1",
            "tags@app-prod: 1 resource, serial 2",
            "tags@my-app-db: 1 resource, serial 3",
            "values@my-app-db: 1 resource, serial 3",
            "variable@signed: 1 resource, serial 7",
        ]
    );
    assert_eq!(
        clone.refresh("values@solo", &variables).stack_messages(),
        ["values@solo: there is no workspace `solo` in values: the backend has `my-app-db`"]
    );
    assert_eq!(gateway.take_posts(), [""; 0]);
    // The scan fails if a secret from the state was cached.
    let scanned_files = crate::refresh::scan_for_secrets(clone.files.root());
    assert!(scanned_files > 10);
}

#[test]
#[ignore = "needs OpenTofu and Terraform"]
fn refresh_finds_the_same_workspaces_as_terraform_workspace_list() {
    with_each_tool(|tool| {
        let gateway = Gateway::start(answer);
        let clone = FreshClone::new(&gateway);
        // This covers every selection except `values`, whose tags are a map.
        for (stack, block, workspaces) in &SELECTIONS[..3] {
            add_stack(&clone, stack, block, workspaces);
            let before_init = without_serials(&clone.refresh(stack, &[TOKEN]));
            let selected = if *block == REMOTE { "prod" } else { "app-prod" };
            clone.run_tool(tool, stack, "init", &[TOKEN, ("TF_WORKSPACE", selected)]);
            let mut list = tool.command(&clone.files.path(stack));
            list.args(["workspace", "list"]).envs(gateway.variables());
            let list = gantrycd_support::tools::run(list.envs([TOKEN]));
            let names = list.split_whitespace().filter(|name| *name != "*");
            let expected = Vec::from_iter(names.map(|name| format!("{stack}@{name}: 1 resource")));
            assert_eq!(before_init, expected);
            // The result is the same now that `init` has recorded the backend.
            assert_eq!(without_serials(&clone.refresh(stack, &[TOKEN])), expected);
        }
    });
}

#[test]
fn hcp_terraform_token_is_never_sent_to_another_host() {
    let gateway = Gateway::start(answer);
    let clone = FreshClone::new(&gateway);
    for name in ["solo", "signed", "plain"] {
        add_stack(&clone, name, "cloud", &format!(r#"name = "{name}""#));
    }
    // Copy the stack `solo` twice, with the hostnames `other.cloud.test` and `relay.cloud.test`.
    // There is no token for the first. There is one for the second, but its API is on another host.
    for host in ["other", "relay"] {
        let text = clone.files.read("solo/main.tf").replace("my-app", host);
        clone.files.write(&format!("{host}/main.tf"), text);
    }
    let run = clone.refresh("--all", &[TOKEN, ("TF_TOKEN_relay_cloud_test", "relayed")]);
    // The messages are sorted by stack: `other`, `plain`, `relay`, `signed` and `solo`.
    let messages = without_serials(&run);
    assert!(messages[0].starts_with("other: no token was found for other.cloud.test"));
    assert_eq!(
        messages[1],
        format!("plain: {HOST} pointed to a URL that doesn't use `https://`")
    );
    assert!(run.err.contains(
        "relay: the backend wasn't read directly, because its API is on a different host"
    ));
    assert_eq!(messages[3..], ["signed: 1 resource", "solo: 1 resource"]);
    let requests = gateway.take_requests();
    // Each request to another host is listed with its `Authorization` header, which must be empty.
    let elsewhere = requests.iter().filter(|it| it.header("host") != HOST);
    let mut elsewhere =
        Vec::from_iter(elsewhere.map(|it| it.host_and_path() + it.header("authorization")));
    elsewhere.sort();
    assert_eq!(
        elsewhere,
        [
            "archive.cloud.test/signed",
            "archive.cloud.test/solo",
            "relay.cloud.test/.well-known/terraform.json"
        ]
    );
}

#[test]
fn token_is_read_from_terraform_and_opentofu_cli_configuration() {
    let gateway = Gateway::start(answer);
    let clone = FreshClone::new(&gateway);
    add_stack(&clone, "a", "cloud", r#"name = "solo""#);
    let block = |token: &str| {
        formatdoc! {r#"
            credentials "other.test" {{ token = "x" }}
            credentials "{HOST}" {{
              token = "{token}"
            }}
        "#}
    };
    let from_login = json!({ "credentials": { HOST: { "token": TOKEN.1 } } }).to_string();
    let settings = clone.home.path("settings").display().to_string();
    let fetched = "a: 1 resource, serial 0";
    for (file, text) in [
        (".terraformrc", block(TOKEN.1)),
        (".tofurc", block(TOKEN.1)),
        (".terraform.d/credentials.tfrc.json", from_login.clone()),
        (
            "settings/opentofu/credentials.tfrc.json",
            from_login.clone(),
        ),
    ] {
        clone.home.write(file, text);
        assert_eq!(
            clone.message(&[("XDG_CONFIG_HOME", &settings)]),
            fetched,
            "{file}"
        );
        clone.home.remove(file);
    }
    // An outdated token in `.terraformrc` is overridden by the environment variable and by the file
    // from `terraform login`, unless `TF_CLI_CONFIG_FILE` selects `.terraformrc` alone.
    clone.home.write(".terraformrc", block("old"));
    let refused = format!("a: {HOST} returned 401 Unauthorized: log in again");
    assert_eq!(clone.message(&[]), refused);
    assert_eq!(clone.message(&[TOKEN]), fetched);
    clone
        .home
        .write(".terraform.d/credentials.tfrc.json", from_login);
    assert_eq!(clone.message(&[]), fetched);
    assert_eq!(
        clone.message(&[("TF_CLI_CONFIG_FILE", "~/.terraformrc")]),
        refused
    );
}

#[test]
fn unchanged_state_version_is_not_downloaded_again() {
    let gateway = Gateway::start(answer);
    let clone = FreshClone::new(&gateway);
    // Fetching `solo` again needs no download. Switching to `signed` does, although the mock gives
    // both the same state version ID.
    for (name, is_downloaded) in [("solo", true), ("solo", false), ("signed", true)] {
        add_stack(&clone, "a", "cloud", &format!(r#"name = "{name}""#));
        assert_eq!(clone.refresh("a", &[TOKEN]).code, Some(0));
        let requests = gateway.take_requests();
        assert_eq!(
            requests
                .iter()
                .any(|it| it.host_and_path().starts_with("archive.")),
            is_downloaded
        );
    }
}
