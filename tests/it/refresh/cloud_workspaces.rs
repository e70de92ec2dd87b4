//! Tests for refreshing HCP Terraform workspaces, using real Terraform and OpenTofu and a mock API.
//!
//! If a directory `DIR` can use several workspaces, each is a stack of its own, called `DIR@NAME`.
//! Each workspace's state has a different serial, which shows whose state a stack received.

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
struct CloudRepository {
    tool: Tool,
    files: Example,
    server: ReadOnlyServer,
}

impl CloudRepository {
    fn start(tool: Tool) -> Self {
        let (files, server) = (Example::empty(), ReadOnlyServer::start(read_api));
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
        // `tool.tfrc` is the CLI configuration file of Terraform or OpenTofu.
        files.write("tool.tfrc", settings);
        files.write("gantrycd.hcl", "");
        Self {
            tool,
            files,
            server,
        }
    }

    /// Forces `refresh` to run `state pull` instead of calling the API itself, by adding a CLI
    /// setting in a syntax that only Terraform and OpenTofu can read.
    fn force_state_pull(&self) {
        let settings = self.files.read("tool.tfrc") + "\"disable_checkpoint\" = true\n";
        self.files.write("tool.tfrc", settings);
    }

    /// Writes a stack whose `block` (`cloud` or `backend "remote"`) contains the HCL `workspaces`,
    /// and runs `terraform init` there with the workspace `selected`.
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
        self.files.write(&format!("{stack}/main.tf"), text);
        init(self.tool, &self.files, stack, selected);
    }

    /// Runs `refresh` with `TF_WORKSPACE` set to `tf_workspace`, and asserts that it wrote nothing
    /// to the API.
    fn refresh(&self, arguments: &str, tf_workspace: Option<&str>) -> Run {
        let mut command = isolated_command(self.tool, &self.files, &format!("refresh {arguments}"));
        let run = run_binary(command.envs(tf_workspace.map(|name| ("TF_WORKSPACE", name))));
        assert_eq!(self.server.take_writes(), [""; 0], "{arguments}");
        run
    }
}

#[test]
#[ignore = "needs OpenTofu and Terraform"]
fn each_workspace_matching_tags_or_a_prefix_is_cached_once_as_its_own_stack() {
    with_each_tool(|tool| {
        let repository = CloudRepository::start(tool);
        let remote = r#"backend "remote""#;
        // The stacks `one` and `two` select the workspaces with the tag of the same name.
        repository.add_stack("one", "cloud", r#"workspaces { tags = ["one"] }"#, "solo");
        repository.add_stack(
            "two",
            "cloud",
            r#"workspaces { tags = ["two"] }"#,
            "app-dev",
        );
        repository.add_stack("prefix", remote, r#"workspaces { prefix = "app-" }"#, "dev");
        let check = || {
            run_binary(&mut isolated_command(
                tool,
                &repository.files,
                "check --require-states",
            ))
        };
        // Exit code 2 means that some state hasn't been fetched.
        assert_eq!(check().code, Some(2));
        // The result is the same whether `refresh` calls the API itself or runs `state pull`. The
        // second and third runs start with cached state.
        for (arguments, uses_state_pull) in [
            ("--all", false),
            ("--all", true),
            ("--all --all-workspaces", true),
        ] {
            if uses_state_pull {
                repository.force_state_pull();
            }
            assert_eq!(
                repository.refresh(arguments, None).stack_messages(),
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

        // Import state under the bare name `one`. If it has the same lineage as `one@solo`, it is a
        // second copy whose resources would look like duplicates, so `refresh` deletes it. State
        // with another lineage is kept, with a note.
        for (lineage, is_kept) in [("solo", false), ("other", true)] {
            let files = &repository.files;
            files.write("old.json", state(lineage, 0));
            run_binary(&mut isolated_command(
                tool,
                files,
                "import-state one old.json",
            ));
            let path = files.path(".gantrycd/state/one.json");
            assert!(path.exists());
            let run = repository.refresh("one", None);
            let has_note = run
                .err
                .contains("the cached state of stack `one` is still in use");
            assert_eq!((path.exists(), has_note), (is_kept, is_kept), "{run:?}");
        }
    });
}

#[test]
#[ignore = "needs OpenTofu and Terraform"]
fn single_named_workspace_is_fetched_without_a_stack_name_suffix_and_never_recreated() {
    with_each_tool(|tool| {
        let repository = CloudRepository::start(tool);
        repository.force_state_pull();
        let named = r#"workspaces { name = "solo" }"#;
        repository.add_stack("cloud", "cloud", named, "solo");
        repository.add_stack("remote", r#"backend "remote""#, named, "default");
        // The name in the configuration takes precedence over `TF_WORKSPACE=other`.
        for arguments in ["--all", "--all --all-workspaces"] {
            assert_eq!(
                repository
                    .refresh(arguments, Some("other"))
                    .stack_messages(),
                [
                    "cloud: 1 resource, serial 0",
                    "remote: 1 resource, serial 0"
                ]
            );
        }
        // Pretend that the stack was initialized with a workspace that has since been deleted.
        // `refresh` must fail instead of recreating it.
        for file in ["main.tf", ".terraform/terraform.tfstate"] {
            let path = format!("cloud/{file}");
            let text = repository.files.read(&path).replace("solo", "gone");
            repository.files.write(&path, text);
        }
        repository
            .files
            .write("cloud/.terraform/environment", "gone");
        let gone = repository.refresh("cloud", None);
        assert!(gone.err.contains("failed to find workspace"), "{gone:?}");
    });
}

#[test]
#[ignore = "needs OpenTofu and Terraform"]
fn refresh_asks_for_a_workspace_name_if_the_cloud_block_has_none() {
    with_each_tool(|tool| {
        let repository = CloudRepository::start(tool);
        repository.force_state_pull();
        repository.add_stack("a", "cloud", "", "solo");
        let needs_workspace = |name: &str| {
            format!(
                "{name}: its `cloud` block doesn't specify a workspace: run `gantrycd-ls refresh \
                 {name}@NAME`"
            )
        };
        assert_eq!(
            repository.refresh("a", None).stack_messages(),
            [needs_workspace("a")]
        );
        for (arguments, tf_workspace) in [
            // The workspace can be named by `TF_WORKSPACE` or by an option.
            ("a", Some("solo")),
            ("a --workspace solo", None),
            // Once `a@solo` is cached, it no longer needs to be named.
            ("--all", None),
            ("--all --all-workspaces", None),
        ] {
            assert_eq!(
                repository.refresh(arguments, tf_workspace).stack_messages(),
                ["a@solo: 1 resource, serial 0"],
                "{arguments}"
            );
        }
        assert_eq!(repository.refresh("a@misspelt", None).code, Some(1));

        // `TF_WORKSPACE` is ignored if two directories need it, since both would receive the same
        // state.
        repository
            .files
            .write("b/main.tf", repository.files.read("a/main.tf"));
        assert_eq!(
            repository.refresh("--all", Some("solo")).stack_messages(),
            [
                "a@solo: 1 resource, serial 0".to_owned(),
                needs_workspace("b")
            ]
        );
    });
}
