//! Tests that `refresh` never caches the wrong state for a backend whose arguments come from
//! variables or the environment, or have changed since the last `terraform init`.
//!
//! Most tests use real Terraform or OpenTofu with a mock `http` backend. `clone` is the repository
//! that `refresh` runs in.

use gantrycd_support::example::Example;
use gantrycd_support::mock::{StateBucket, isolated_command, state};
use gantrycd_support::programs::{Tool, with_each_tool};
use gantrycd_support::states::{SECRET, StateServer, TEMPLATE_PASSWORD};
use indoc::{formatdoc, indoc};

use crate::refresh::real::push;
use crate::refresh::{World, run_binary};

/// What `refresh` reports for a stack whose state it fetched.
const FETCHED: &str = "1 resource, serial 1";

fn lineage(stack: &str) -> String {
    format!("lineage-of-{stack}")
}

/// Starts an `http` backend with state for the stacks `a` and `b`. Neither needs a provider, which
/// `terraform init` would download.
fn start_server(tool: Tool) -> StateServer {
    tool.require();
    let (pipeline, server) = (Example::empty(), StateServer::start());
    for name in ["a", "b"] {
        pipeline.write(&format!("{name}/main.tf"), server.backend(name));
        let state = serde_json::from_str(&state(&lineage(name), 1)).unwrap();
        push(tool, &pipeline, name, &state);
    }
    server
}

fn http_backend(arguments: &str) -> String {
    formatdoc! {r#"
        terraform {{
          backend "http" {{
            {arguments}
          }}
        }}
    "#}
}

/// Runs `gantrycd-ls refresh` with extra environment `variables`, and returns each stack's result.
fn refresh(
    tool: Tool,
    clone: &Example,
    arguments: &str,
    variables: &[(&str, &str)],
) -> Vec<String> {
    // An empty CLI configuration for Terraform or OpenTofu.
    clone.write("tool.tfrc", "");
    let mut command = isolated_command(tool, clone, &format!("refresh {arguments}"));
    command.envs(StateServer::credentials());
    run_binary(command.envs(variables.iter().copied())).stack_messages()
}

/// Runs the real `terraform init` or `tofu init` in a stack.
fn init(tool: Tool, clone: &Example, stack: &str, variables: &[(&str, &str)]) {
    let variables = [&StateServer::credentials()[..], variables].concat();
    tool.run(&clone.path(stack), &["init", "-input=false"], &variables);
}

/// Whether the state cached for `stack` is its own rather than the other stack's.
fn has_own_state(clone: &Example, stack: &str) -> bool {
    let cached = clone.read(&format!(".gantrycd/state/{stack}.json"));
    cached.contains(&lineage(stack))
}

#[test]
#[ignore = "needs OpenTofu and Terraform"]
fn state_selected_by_tf_http_address_is_never_cached_for_another_stack() {
    with_each_tool(|tool| {
        let (clone, server) = (Example::empty(), start_server(tool));
        // GitLab recommends an empty backend block, with the address in `TF_HTTP_ADDRESS`.
        for name in ["a", "b"] {
            clone.write(&format!("{name}/main.tf"), http_backend(""));
            init(
                tool,
                &clone,
                name,
                &[("TF_HTTP_ADDRESS", &server.address(name))],
            );
        }
        // The variable points to the state of `b`, but it would apply to both stacks.
        let variables = [("TF_HTTP_ADDRESS", &*server.address("b"))];
        for arguments in ["--all", "a b"] {
            let messages = refresh(tool, &clone, arguments, &variables);
            // Both stacks are refused, with the advice to set `backend_config` in `gantrycd.hcl`.
            assert_eq!(messages.len(), 2);
            assert!(messages.iter().all(|it| it.contains("`backend_config`")));
            assert!(!clone.path(".gantrycd/state").exists());
        }
        // Naming a single stack says which one the variable is meant for.
        assert_eq!(
            refresh(tool, &clone, "b", &variables),
            [format!("b: {FETCHED}")]
        );
        // Only `a` still lacks state, but it must not receive the state already cached for `b`.
        refresh(tool, &clone, "--changed", &variables);
        refresh(tool, &clone, "a", &variables);
        assert!(!clone.path(".gantrycd/state/a.json").exists());
        // `a` is also refused when the variable holds the address that the settings give to `b`.
        std::fs::remove_dir_all(clone.path(".gantrycd")).unwrap();
        let address = server.address("b");
        let settings = formatdoc! {r#"
            stack "b" {{
              backend_config = {{ address = {address:?} }}
            }}
        "#};
        clone.write("gantrycd.hcl", settings);
        refresh(tool, &clone, "--all", &variables);
        assert!(has_own_state(&clone, "b") && !clone.path(".gantrycd/state/a.json").exists());

        // Give every stack its own address. `{directory:-1}` is the last part of its path.
        let address = server.address("{directory:-1}");
        let settings = formatdoc! {r#"
            stack "*" {{
              backend_config = {{ address = {address:?} }}
            }}
        "#};
        clone.write("gantrycd.hcl", settings);
        refresh(tool, &clone, "--all", &variables);
        assert!(has_own_state(&clone, "a") && has_own_state(&clone, "b"));
    });
}

#[test]
fn backend_address_in_an_environment_variable_is_refused_if_several_stacks_would_use_it() {
    // Each case is a backend type, its environment variable, and the argument that the variable
    // sets.
    for (kind, variable, argument) in [
        ("http", "TF_HTTP_ADDRESS", "address"),
        ("pg", "PG_SCHEMA_NAME", "schema_name"),
    ] {
        // A repository with two stacks and a fake `tofu`.
        let world = World::new(&["a", "b"]);
        let backend = formatdoc! {r#"
            terraform {{
              backend "{kind}" {{}}
            }}
        "#};
        world.workspace.write("a/main.tf", &backend);
        world.workspace.write("b/main.tf", &backend);
        let count_refusals = |value: &str| {
            let mut command = world.command(&["refresh", "--all"]);
            let messages = run_binary(command.env(variable, value)).stack_messages();
            messages.iter().filter(|it| it.contains(variable)).count()
        };
        // Both stacks are refused, unless the variable is empty.
        assert_eq!([count_refusals("x"), count_refusals("")], [2, 0]);
        // Once `terraform init` has recorded an address for `b`, only `a` relies on the variable.
        let record =
            serde_json::json!({ "backend": { "type": kind, "config": { argument: "b" } } });
        world
            .workspace
            .write("b/.terraform/terraform.tfstate", record.to_string());
        assert_eq!(count_refusals("x"), 0);
    }
}

#[test]
#[ignore = "needs OpenTofu"]
fn state_is_fetched_if_the_backend_uses_locals_or_variables_with_known_values() {
    let tool = Tool::OpenTofu;
    let (clone, server) = (Example::empty(), start_server(tool));
    // The address of `a` comes from a local value, and that of `b` from a variable file.
    let local = formatdoc! {"
        locals {{
          server = {:?}
        }}
    ", server.address("")};
    clone.write(
        "a/main.tf",
        http_backend(r#"address = "${local.server}a""#) + &local,
    );
    clone.write(
        "b/main.tf",
        http_backend("address = var.url") + "variable \"url\" {}\n",
    );
    clone.write(
        "b/prod.tfvars",
        format!("url = {:?}\n", server.address("b")),
    );
    clone.write(
        "gantrycd.hcl",
        indoc! {r#"
            stack "b" {
              var_files = ["prod.tfvars"]
            }
        "#},
    );
    let expected = ["a", "b"].map(|name| format!("{name}: {FETCHED}"));
    assert_eq!(refresh(tool, &clone, "--all", &[]), expected);
    assert!(has_own_state(&clone, "a") && has_own_state(&clone, "b"));

    // The result is the same after the user has initialized `b`.
    init(
        tool,
        &clone,
        "b",
        &[("TF_CLI_ARGS_init", "-var-file=prod.tfvars")],
    );
    assert_eq!(refresh(tool, &clone, "--all", &[]), expected);
}

#[test]
#[ignore = "needs OpenTofu"]
fn refresh_fails_if_a_backend_variable_was_only_passed_to_tofu_init() {
    let tool = Tool::OpenTofu;
    let server = start_server(tool);
    let backend = http_backend(&format!(r#"address = "{}""#, server.address("${var.name}")));
    // The address depends on `var.name`, which only an option of `tofu init` sets to `a`.
    let variables = [("TF_CLI_ARGS_init", "-var=name=a")];
    // If the variable has a default, that selects the state of `b`, which must not be fetched
    // either.
    for default in ["", r#"default = "b""#] {
        let clone = Example::empty();
        clone.write(
            "a/main.tf",
            format!("{backend}variable \"name\" {{ {default} }}\n"),
        );
        init(tool, &clone, "a", &variables);
        for variables in [&variables[..], &[]] {
            // Another `tofu init` wouldn't help, so the message points to the `variables` setting.
            let message = refresh(tool, &clone, "a", variables).concat();
            assert!(message.contains("`variables`"), "{message}");
            assert!(!message.contains("run `tofu init`"), "{message}");
            assert!(!clone.path(".gantrycd/state").exists());
        }
        // Setting the variable in `gantrycd.hcl` fixes it.
        clone.write("gantrycd.hcl", "variables = { name = \"a\" }\n");
        refresh(tool, &clone, "a", &variables);
        assert!(has_own_state(&clone, "a"));
    }
}

#[test]
#[ignore = "needs OpenTofu"]
fn backend_edit_since_tofu_init_blocks_refresh_only_if_it_changes_the_state_location() {
    let tool = Tool::OpenTofu;
    tool.require();
    let bucket = StateBucket::start(["a", "b"].map(|key| (key, state(key, 1))).into());
    // An `s3` backend with `key = "a"` and `max_retries = 1`.
    let backend = bucket
        .backend("a")
        .replace(r#"key = "a""#, "key = \"a\"\nmax_retries = 1");
    let clone = Example::empty();
    clone.write("a/main.tf", &backend);
    init(tool, &clone, "a", &[("AWS_EC2_METADATA_DISABLED", "true")]);
    let endpoint = format!("http://{}", bucket.0.host);
    // The result is the same whether or not the environment confirms the backend's endpoint.
    for variables in [&[][..], &[("AWS_ENDPOINT_URL_S3", &*endpoint)]] {
        // Each case replaces `old` with `new` in the backend, and says whether state is still
        // fetched.
        for (old, new, is_fetched) in [
            // Adding two arguments, or changing or removing `max_retries`, leaves the state where
            // it is.
            (
                "max_retries",
                "use_lockfile = true\nencrypt = true\nmax_retries",
                true,
            ),
            ("max_retries = 1", "max_retries = 2", true),
            ("max_retries = 1", "", true),
            // It is now unclear whether the stack's state is at the old key or the new one.
            (r#"key = "a""#, r#"key = "b""#, false),
        ] {
            clone.write("a/main.tf", backend.replace(old, new));
            let message = refresh(tool, &clone, "a", variables).concat();
            assert_eq!(
                message.starts_with("a: 1 resource"),
                is_fetched,
                "{message}"
            );
        }
    }
}

#[test]
#[ignore = "needs OpenTofu"]
fn backend_password_comes_from_the_environment_in_a_fresh_clone() {
    let tool = Tool::OpenTofu;
    let server = start_server(tool);
    let address = server.address("a");
    // The backend's own password overrides the one that `refresh` puts in `TF_HTTP_PASSWORD`.
    for (password, declarations) in [
        ("var.token", r#"variable "token" {}"#),
        ("var.token", r#"variable "token" { default = "changeme" }"#),
        ("var.token", r#"variable "token" { sensitive = true }"#),
        (
            "local.token",
            "variable \"token\" {}\nlocals { token = var.token }",
        ),
    ] {
        let clone = Example::empty();
        let arguments = format!("address = \"{address}\"\npassword = {password}\nretry_max = 0");
        clone.write("a/main.tf", http_backend(&arguments) + declarations);
        let fetch = |token| refresh(tool, &clone, "a", &[("TF_VAR_token", token)]).concat();
        if !declarations.contains("default") {
            let unset = refresh(tool, &clone, "a", &[]).concat();
            assert!(unset.contains("`TF_VAR_NAME`"), "{unset}");
        }
        let refused = fetch("wrong-password");
        assert!(refused.contains("no credentials"), "{refused}");
        assert_eq!(fetch(SECRET), format!("a: {FETCHED}"), "{declarations}");
        let again = fetch(TEMPLATE_PASSWORD);
        assert!(again.contains(FETCHED), "{again}");
    }
}
