//! Tests for refreshing HCP Terraform workspaces, using real Terraform and OpenTofu and a mock API.
//! The stack for workspace `NAME` of the directory `DIR` is called `DIR@NAME`.

use gantrycd_support::example::Example;
use gantrycd_support::mock::{ReadOnlyServer, init, isolated_command, state};
use gantrycd_support::programs::{Tool, with_each_tool};
use indoc::formatdoc;
use serde_json::{Value, json};

use crate::refresh::{Run, run_binary};

/// The name and tag of each workspace. A workspace's index is also the serial of its state.
const WORKSPACES: [(&str, &str); 3] = [("solo", "one"), ("app-dev", "two"), ("app-prod", "two")];

fn workspace_json((name, tag): &(&str, &str)) -> Value {
    let attributes = json!({ "name": name, "tag-names": [tag], "terraform-version": "latest" });
    json!({ "type": "workspaces", "id": name, "attributes": attributes })
}

/// Answers a `GET` request to the mock HCP Terraform API. `None` means "not found".
fn read_api(host: &str, path: &str, query: &str) -> Option<String> {
    let position = |name: &str| WORKSPACES.iter().position(|it| it.0 == name);
    let data = match Vec::from_iter(path.split('/').skip(1))[..] {
        ["api", "ping"] => Value::Null,
        ["api", "organizations", "acme", "entitlement-set"] => {
            json!({ "type": "entitlement-sets", "id": "e", "attributes": { "operations": true } })
        }
        ["api", "organizations", "acme", "workspaces"] => {
            let tag = query
                .split('&')
                .find_map(|it| it.strip_prefix("search[tags]="));
            let matching = WORKSPACES
                .iter()
                .filter(|it| tag.is_none_or(|tag| tag == it.1));
            matching.map(workspace_json).collect()
        }
        ["api", "organizations", "acme", "workspaces", name] => {
            workspace_json(&WORKSPACES[position(name)?])
        }
        ["api", "workspaces", name, "current-state-version"] => {
            let url = format!("http://{host}/states/{name}");
            let attributes = json!({ "hosted-state-download-url": url });
            json!({ "type": "state-versions", "id": "s", "attributes": attributes })
        }
        ["states", name] => return Some(state(name, position(name)? as u64)),
        _ => return None,
    };
    let pagination = json!({ "current-page": 1, "total-pages": 1 });
    Some(json!({ "data": data, "meta": { "pagination": pagination } }).to_string())
}

/// A repository whose stacks store their state in the mock API.
struct Service {
    tool: Tool,
    world: Example,
    server: ReadOnlyServer,
}

impl Service {
    fn start(tool: Tool) -> Self {
        let (world, server) = (Example::empty(), ReadOnlyServer::start(read_api));
        let host = &server.host;
        // Bypass service discovery, which requires TLS.
        let settings = formatdoc! {r#"
            host "{host}" {{
              services = {{
                "tfe.v2" = "http://{host}/api/"
                "tfe.v2.1" = "http://{host}/api/"
              }}
            }}
        "#};
        world.write("tool.tfrc", settings);
        world.write("gantrycd.hcl", "");
        Self {
            tool,
            world,
            server,
        }
    }

    /// Forces `refresh` to run `state pull` instead of calling the API itself, by adding a CLI
    /// setting in a syntax that only Terraform and OpenTofu can read.
    fn force_state_pull(&self) {
        let settings = self.world.read("tool.tfrc") + "\"disable_checkpoint\" = true\n";
        self.world.write("tool.tfrc", settings);
    }

    /// Writes a stack with a `cloud` or `backend "remote"` block that contains `workspaces`, and
    /// initializes it with the workspace `selected`.
    fn add_stack(&self, stack: &str, block: &str, workspaces: &str, selected: &str) {
        let text = formatdoc! {r#"
            terraform {{
              {block} {{
                hostname = "{}"
                organization = "acme"
                token = "dummy"
                {workspaces}
              }}
            }}
        "#, self.server.host};
        self.world.write(&format!("{stack}/main.tf"), text);
        init(self.tool, &self.world, stack, selected);
    }

    /// Runs `refresh` with `TF_WORKSPACE` set to `variable`, and asserts that it wrote nothing to
    /// the API.
    fn refresh(&self, arguments: &str, variable: Option<&str>) -> Run {
        let mut command = isolated_command(self.tool, &self.world, &format!("refresh {arguments}"));
        let run = run_binary(command.envs(variable.map(|name| ("TF_WORKSPACE", name))));
        assert_eq!(self.server.take_writes(), [""; 0], "{arguments}");
        run
    }
}

#[test]
#[ignore = "needs OpenTofu and Terraform"]
fn tags_or_prefix_fetch_every_matching_workspace_as_its_own_stack() {
    with_each_tool(|tool| {
        let service = Service::start(tool);
        let remote = r#"backend "remote""#;
        service.add_stack("one", "cloud", r#"workspaces { tags = ["one"] }"#, "solo");
        service.add_stack(
            "two",
            "cloud",
            r#"workspaces { tags = ["two"] }"#,
            "app-dev",
        );
        service.add_stack("prefix", remote, r#"workspaces { prefix = "app-" }"#, "dev");
        let check = || {
            run_binary(&mut isolated_command(
                tool,
                &service.world,
                "check --require-states",
            ))
        };
        assert_eq!(check().code, Some(2));
        // The second and third runs start with cached state.
        for (arguments, uses_state_pull) in [
            ("--all", false),
            ("--all", true),
            ("--all --all-workspaces", true),
        ] {
            if uses_state_pull {
                service.force_state_pull();
            }
            assert_eq!(
                service.refresh(arguments, None).stack_messages(),
                [
                    "one@solo: 1 resource, serial 0",
                    "prefix@dev: 1 resource, serial 1",
                    "prefix@prod: 1 resource, serial 2",
                    "two@app-dev: 1 resource, serial 1",
                    "two@app-prod: 1 resource, serial 2",
                ],
                "{arguments}"
            );
        }
        assert!(!check().err.contains("no readable state"));

        // State imported under the plain stack name is deleted only if the same lineage has been
        // fetched under a workspace's name.
        for (lineage, stays) in [("solo", false), ("other", true)] {
            let world = &service.world;
            world.write("old.json", state(lineage, 0));
            run_binary(&mut isolated_command(
                tool,
                world,
                "import-state one old.json",
            ));
            let path = world.path(".gantrycd/state/one.json");
            assert!(path.exists());
            let run = service.refresh("one", None);
            let has_note = run
                .err
                .contains("the cached state of stack `one` is still in use");
            assert_eq!((path.exists(), has_note), (stays, stays), "{run:?}");
        }
    });
}

#[test]
#[ignore = "needs OpenTofu and Terraform"]
fn workspace_selected_by_name_is_cached_under_the_plain_stack_name() {
    with_each_tool(|tool| {
        let service = Service::start(tool);
        service.force_state_pull();
        let named = r#"workspaces { name = "solo" }"#;
        service.add_stack("cloud", "cloud", named, "solo");
        service.add_stack("remote", r#"backend "remote""#, named, "default");
        for arguments in ["--all", "--all --all-workspaces"] {
            assert_eq!(
                service.refresh(arguments, Some("other")).stack_messages(),
                [
                    "cloud: 1 resource, serial 0",
                    "remote: 1 resource, serial 0"
                ]
            );
        }
        // A workspace that was deleted after `init` isn't recreated.
        for file in ["main.tf", ".terraform/terraform.tfstate"] {
            let path = format!("cloud/{file}");
            let text = service.world.read(&path).replace("solo", "gone");
            service.world.write(&path, text);
        }
        service.world.write("cloud/.terraform/environment", "gone");
        let gone = service.refresh("cloud", None);
        assert!(gone.err.contains("failed to find workspace"), "{gone:?}");
    });
}

#[test]
#[ignore = "needs OpenTofu and Terraform"]
fn cloud_block_without_workspaces_requires_an_explicit_workspace() {
    with_each_tool(|tool| {
        let service = Service::start(tool);
        service.force_state_pull();
        service.add_stack("a", "cloud", "", "solo");
        let unnamed = |name: &str| {
            format!(
                "{name}: its `cloud` block doesn't specify a workspace: run `gantrycd-ls refresh \
                 {name}@NAME`"
            )
        };
        assert_eq!(service.refresh("a", None).stack_messages(), [unnamed("a")]);
        for (arguments, variable) in [
            ("a", Some("solo")),
            ("a --workspace solo", None),
            ("--all", None),
            ("--all --all-workspaces", None),
        ] {
            assert_eq!(
                service.refresh(arguments, variable).stack_messages(),
                ["a@solo: 1 resource, serial 0"],
                "{arguments}"
            );
        }
        assert_eq!(service.refresh("a@misspelt", None).code, Some(1));

        // `TF_WORKSPACE` is ignored if two directories need it, since both would receive the same
        // state.
        service
            .world
            .write("b/main.tf", service.world.read("a/main.tf"));
        assert_eq!(
            service.refresh("--all", Some("solo")).stack_messages(),
            ["a@solo: 1 resource, serial 0".to_owned(), unnamed("b")]
        );
    });
}
