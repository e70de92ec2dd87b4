//! The summary of `check` lists *gaps*, things that it couldn't check, and suggests a remedy for
//! each. This tests that every remedy works.
//!
//! The only test, at the end of the file, runs the five `fix_…` functions. Each of their scenarios
//! opens a project with a gap, and has a simulated [`User`] follow the advice, which must shrink
//! the gap. The test then verifies that no remedy in the table of reasons was left out.
//!
//! In the strings below, `#- PATH` starts a new file. It can directly follow a placeholder, as in
//! `{BUCKET}#- b/main.tf`, because those values end with a newline. `user.import` caches state for
//! a stack, and `a@dev` is the Terraform workspace `dev` of stack `a`.

use std::path::Path;
use std::process::{Command, Stdio};

use gantrycd_support::example::Example;
use gantrycd_support::mock::StateBucket;
use gantrycd_support::programs::Tool;
use gantrycd_support::terraform::write_files;
use gantrycd_support::{states, tools};
use indoc::{formatdoc, indoc};
use regex::Regex;
use serde_json::{Value, json};

/// A provider whose region is known, but whose account isn't.
const AWS_REGION: &str = "provider \"aws\" { region = \"eu-west-1\" }\n";
/// A provider whose region and account are both known.
const AWS_ACCOUNT: &str = indoc! {r#"
    provider "aws" {
      region = "eu-west-1"
      allowed_account_ids = ["111122223333"]
    }
"#};
/// A resource that can only be identified if its account and region are known.
const QUEUE: &str = "resource \"aws_sqs_queue\" \"q\" { name = \"jobs\" }\n";
/// A resource that its name alone identifies.
const BUCKET: &str = "resource \"aws_s3_bucket\" \"b\" { bucket = \"logs\" }\n";
/// A resource that can only be identified if its cluster is known.
const NAMESPACE: &str = indoc! {r#"
    resource "kubernetes_namespace" "n" {
      metadata { name = "shop" }
    }
"#};

/// A simulated user who runs `check` and follows the advice in its summary.
struct User {
    files: Example,
    home: Example,
    /// A mock S3 backend, with state for the key `a` and for workspace `prod` of the key `w`.
    bucket: StateBucket,
    /// Extra options for `check`.
    options: &'static str,
    /// The gap messages whose advice the user has followed so far.
    followed: Vec<String>,
}

impl User {
    fn new() -> Self {
        let state = states::bucket("arn:aws:s3:::logs", 1).to_string();
        Self {
            files: Example::empty(),
            home: Example::empty(),
            bucket: StateBucket::start(vec![("a", state.clone()), ("env:/prod/w", state)]),
            options: "",
            followed: Vec::new(),
        }
    }

    /// Switches to a new project that contains `files`.
    fn open(&mut self, files: &str) {
        (self.files, self.options) = (Example::empty(), "");
        self.write(&format!("#- gantrycd.hcl\n{files}"));
    }

    /// Switches to a new project with the stack `a`, whose state hasn't been fetched. `blocks` is
    /// its `main.tf`, optionally followed by more files.
    fn open_stack(&mut self, blocks: &str) {
        self.open(&formatdoc! {"
            #- a/backend.tf
            {}#- a/main.tf
            {blocks}", self.bucket.backend("a")});
    }

    fn write(&self, files: &str) {
        write_files(self.files.root(), files);
    }

    /// Runs a shell script in the project, and returns its output.
    fn shell(&self, script: &str) -> String {
        let binary = Path::new(env!("CARGO_BIN_EXE_gantrycd-ls"));
        let [own, tool] = [binary.parent().unwrap(), &Tool::Terraform.search_path()]
            .map(|directory| directory.display().to_string());
        let mut command = Command::new("sh");
        command
            .args(["-ec", script])
            .current_dir(self.files.root())
            .stdin(Stdio::null())
            .env_clear()
            .env("PATH", format!("{own}:{tool}:/usr/local/bin:/usr/bin:/bin"))
            .env("HOME", self.home.root())
            .env("GIT_ALLOW_PROTOCOL", "file")
            .env("AWS_EC2_METADATA_DISABLED", "true")
            .env("CHECKPOINT_DISABLE", "1");
        tools::run(&mut command)
    }

    /// Runs `check`, and returns the gaps in its summary.
    fn gaps(&self) -> Vec<Value> {
        let check = format!(
            "gantrycd-ls check --format json --fail-on never {}",
            self.options
        );
        let mut report: Value = self.shell(&check).parse().unwrap();
        serde_json::from_value(report["summary"]["coverage"]["gaps"].take()).unwrap()
    }

    /// Finds the gap whose message contains `advice`, calls `step` with that message, and asserts
    /// that the gaps with the same reason have shrunk.
    #[track_caller]
    fn follow(&mut self, advice: &str, step: impl FnOnce(&mut Self, &str)) {
        let before = self.gaps();
        let message = |gap: &Value| gap["message"].as_str().unwrap().to_owned();
        let Some(gap) = before.iter().find(|gap| message(gap).contains(advice)) else {
            panic!("no gap has the advice {advice:?}: {before:#?}");
        };
        step(self, &message(gap));
        // A gap shrinks by disappearing, or by covering fewer resources or stacks.
        let size = |gaps: &[Value]| -> u64 {
            let same_reason = gaps.iter().filter(|it| it["reason"] == gap["reason"]);
            let sizes =
                same_reason.map(|it| ["resources", "stacks"].map(|key| it[key].as_u64().unwrap()));
            sizes
                .map(|[resources, stacks]| 1 + resources + stacks)
                .sum()
        };
        let after = self.gaps();
        assert!(
            size(&after) < size(&before),
            "{before:#?} became {after:#?}"
        );
        self.followed.push(message(gap));
    }

    /// Follows the advice to run the command that begins with `start`, using `a` for the
    /// placeholder `STACK`.
    #[track_caller]
    fn run_command(&mut self, start: &str) {
        self.follow(&format!("`{start}"), |user, message| {
            user.shell(&find_code_span(message, start).replace("STACK", "a"));
        });
    }

    /// Follows the advice to paste the settings that begin with `start` into `gantrycd.hcl`.
    #[track_caller]
    fn paste_settings(&mut self, start: &str) {
        self.follow(&format!("`{start}"), |user, message| {
            user.files
                .write("gantrycd.hcl", find_code_span(message, start));
        });
    }

    /// Follows `advice` by writing `files`.
    #[track_caller]
    fn follow_by_writing(&mut self, advice: &str, files: &str) {
        self.follow(advice, |user, _| user.write(files));
    }

    fn import(&self, stack: &str, state: &Value) {
        self.home.write("state.json", state.to_string());
        self.shell(&format!("gantrycd-ls import-state {stack} ~/state.json"));
    }

    /// Creates a Git repository in the home directory, and returns its URL.
    fn publish(&self, name: &str, files: &str) -> String {
        write_files(&self.home.path(name), files);
        self.shell(&format!("cd ~/{name}; {COMMIT}"));
        format!("file://{}", self.home.path(name).display())
    }
}

/// A shell script that commits everything, creating the repository if necessary.
const COMMIT: &str =
    "git init -q; git add -A; git -c user.name=test -c user.email=test@example.test commit -qm all";

/// Returns the text between backticks in `message` that begins with `start`.
fn find_code_span<'a>(message: &'a str, start: &str) -> &'a str {
    let mut spans = message.split('`').skip(1).step_by(2);
    spans.find(|span| span.starts_with(start)).unwrap()
}

/// Returns a state that contains the bucket of [`BUCKET`].
fn logs_state() -> Value {
    states::bucket("arn:aws:s3:::logs", 1)
}

/// Follows the remedies for missing, outdated or unusable state.
fn fix_missing_state(user: &mut User) {
    // The state has never been fetched.
    user.open_stack(BUCKET);
    user.run_command("gantrycd-ls refresh --all");

    // The cached state looks like that of an older release, which didn't record the IDs that
    // resources refer to (`mentions`).
    let path = ".gantrycd/state/a.json";
    let mut cached: Value = user.files.read(path).parse().unwrap();
    cached["checksum"].take();
    (cached["facts"].as_array_mut().unwrap()).retain(|fact| fact != "mentions");
    user.files.write(path, cached.to_string());
    user.run_command("gantrycd-ls refresh --changed");

    // The stack was deleted, but its cached state remains.
    user.shell("rm -r a");
    user.run_command("gantrycd-ls refresh --force");

    // The stack only has state in a Terraform workspace other than `default`.
    let backend = user.bucket.backend("w");
    user.open(&format!(
        "#- a/main.tf\n{backend}locals {{ name = terraform.workspace }}\n"
    ));
    user.run_command("gantrycd-ls refresh --all --all-workspaces");

    // The configuration depends on the Terraform workspace, but no workspaces are listed.
    let queue = QUEUE.replace("\"jobs\"", "var.names[terraform.workspace]");
    user.open_stack(&formatdoc! {r#"
        {AWS_ACCOUNT}{queue}variable "names" {{}}
        #- a/prod.tfvars
        names = {{ prod = "jobs" }}
    "#});
    user.run_command("gantrycd-ls init");

    // The backend's `bucket` is in a separate file, which `gantrycd-ls init` finds.
    // `partial` is an `s3` backend block without that argument.
    let partial = user.bucket.backend("a").replace(r#"bucket = "states""#, "");
    user.open(&formatdoc! {r#"
        #- a/main.tf
        {partial}#- a/backend.hcl
        bucket = "states"
    "#});
    user.follow("to find out where the state", |user, message| {
        user.shell(find_code_span(message, "gantrycd-ls init"));
        user.run_command("gantrycd-ls refresh --all");
    });

    // No file sets the backend's `bucket`, so the user has to fill it in.
    user.open(&format!("#- a/main.tf\n{partial}"));
    user.follow("each stack's `-backend-config` options", |user, message| {
        let block = find_code_span(message, r#"stack "a""#);
        user.files
            .write("gantrycd.hcl", block.replace("BUCKET", "states"));
        user.run_command("gantrycd-ls refresh --all");
    });

    // The state uses the provider addresses of Terraform 0.12.
    user.open_stack(BUCKET);
    let mut legacy = logs_state();
    legacy["resources"][0]["provider"] = "provider.aws".into();
    user.import("a", &legacy);
    user.follow("Terraform 0.13", |user, _| {
        user.import("a", &states::bucket("arn:aws:s3:::logs", 2))
    });

    // Atmos generates the backend configuration, so state has to be imported.
    user.open(&formatdoc! {"
        #- atmos.yaml
        #- a/main.tf
        {BUCKET}"});
    user.follow("Atmos", |user, _| user.import("a@dev", &logs_state()));
    // The same advice applies to a workspace that is declared but has no state yet.
    user.write("#- gantrycd.hcl\nstack \"a@prod\" {}\n");
    user.follow("Atmos", |user, _| user.import("a@prod", &logs_state()));

    // The stack has no backend, and only state can identify a VPC.
    let network = "resource \"aws_vpc\" \"v\" {}\n";
    user.open(&format!("#- a/main.tf\n{AWS_REGION}{network}"));
    user.follow("already deployed", |user, _| {
        user.import("a", &logs_state())
    });

    // Declaring the account is enough for the queue, but the VPC still needs state.
    user.open(&format!("#- a/main.tf\n{AWS_REGION}{QUEUE}{network}"));
    user.paste_settings(r#"stack "a""#);
    user.follow(": import each stack's state", |user, _| {
        user.import("a", &logs_state())
    });

    // The last commit deleted a stack whose state was never fetched.
    user.open_stack(&format!(
        "{AWS_REGION}{network}#- b/main.tf\n{AWS_REGION}{QUEUE}"
    ));
    user.shell(&format!("{COMMIT}; git rm -qr a; {COMMIT}"));
    user.options = "--since HEAD~1";
    user.follow("check out the older revision", |user, message| {
        let refresh = find_code_span(message, "refresh");
        user.shell(&format!(
            "git checkout -q HEAD~1; gantrycd-ls {refresh}; git checkout -q -"
        ));
    });

    // If stacks need different remedies, they are suggested one after the other.
    user.open_stack(&format!("{BUCKET}#- b/main.tf\n{AWS_REGION}{QUEUE}"));
    user.run_command("gantrycd-ls refresh --all");
    user.paste_settings(r#"stack "b""#);
}

/// Follows the remedies for modules and files that are missing, unreadable or not part of a stack.
fn fix_missing_files(user: &mut User) {
    // The remote module `lib` is missing. So is `logs`, whose path leads into the copy of `lib` in
    // `.terraform`, which only `terraform get` creates.
    let url = user.publish(
        "lib",
        &formatdoc! {"
            #- main.tf
            #- bucket/main.tf
            {BUCKET}"},
    );
    user.open_stack(&formatdoc! {r#"
        module "lib" {{ source = "git::{url}" }}
        module "logs" {{ source = "./.terraform/modules/lib/bucket" }}
    "#});
    user.run_command("gantrycd-ls refresh --modules");
    user.follow("`terraform get`", |user, _| {
        user.shell("cd a; terraform get || terraform get");
    });

    // A local module's path is misspelled.
    let call = |source| format!("module \"m\" {{ source = \"{source}\" }}\n");
    user.open_stack(&format!("{}#- m/main.tf\n{BUCKET}", call("../n")));
    user.follow_by_writing(
        "verify the module's `source`",
        &format!("#- a/main.tf\n{}", call("../m")),
    );

    // A local module is outside the workspace, which its parent directory contains.
    user.open(&format!(
        "#- m/main.tf\n{BUCKET}#- shop/a/main.tf\n{}{}",
        user.bucket.backend("a"),
        call("../../m")
    ));
    user.shell(&format!("rm gantrycd.hcl; cd shop; {COMMIT}"));
    let status = user.shell("cd shop; gantrycd-ls status 2>&1");
    assert!(status.contains("run the same command in `..`"), "{status}");
    assert!(
        user.gaps()
            .iter()
            .all(|it| it["reason"] != "module-not-found")
    );

    // A file has a syntax error.
    user.open_stack("resource \"aws_s3_bucket\" \"b\" {\n");
    user.follow("fix the problems", |user, message| {
        let command = find_code_span(message, "gantrycd-ls check");
        assert!(
            user.shell(&format!("{command} --fail-on never"))
                .contains("--> a/main.tf")
        );
        user.files.write("a/main.tf", BUCKET);
    });

    // `b` has resources, but no backend or provider that would mark it as a stack.
    user.open_stack(&format!("{BUCKET}#- b/main.tf\n{QUEUE}"));
    user.run_command("gantrycd-ls init");
    // With a required variable, `b` could also be a module, so the user has to decide.
    user.open_stack(&formatdoc! {r#"
        {BUCKET}#- b/main.tf
        variable "name" {{}}
        {QUEUE}"#});
    user.follow("if you apply one", |user, message| {
        let block = find_code_span(message, "stack ");
        user.files
            .write("gantrycd.hcl", block.replace("DIRECTORY", "b"));
    });

    // Simulate `git-crypt unlock`, which replaces the file with its plain text.
    user.open_stack("\0GITCRYPT\0");
    user.follow_by_writing("git-crypt unlock", &format!("#- a/main.tf\n{BUCKET}"));

    // A sparse checkout hides `b`.
    user.open_stack(&format!("{BUCKET}#- b/main.tf\n{AWS_REGION}{QUEUE}"));
    user.shell(&format!("{COMMIT}; git sparse-checkout set a"));
    user.run_command("git sparse-checkout disable");

    // A submodule isn't checked out.
    user.shell(&format!(
        "git submodule -q add {url} team; git submodule -q deinit -f team"
    ));
    user.run_command("git submodule update");
}

/// Follows the remedies for Terragrunt units that can't be fully evaluated.
fn fix_terragrunt_units(user: &mut User) {
    let open = |user: &mut User, unit: &str| {
        user.open(&formatdoc! {"
            #- m/main.tf
            {BUCKET}#- a/terragrunt.hcl
            {unit}"});
    };
    // The source depends on an environment variable.
    open(user, "terraform { source = \"../${get_env(\"KIND\")}\" }\n");
    user.follow_by_writing(
        "environment = { KIND",
        "#- gantrycd.hcl\nenvironment = { KIND = \"m\" }\n",
    );

    // A hook might write configuration files.
    open(
        user,
        indoc! {r#"
            terraform {
              source = "../m"
              before_hook "lint" {
                commands = ["apply"]
                execute = ["./lint.sh"]
              }
            }
        "#},
    );
    user.follow_by_writing(
        "`harmless_hooks`",
        "#- gantrycd.hcl\nharmless_hooks = [\"lint\"]\n",
    );

    // Only running a command would reveal the download directory.
    let source = "terraform { source = \"git::file:///absent?ref=v1\" }\n";
    open(
        user,
        &format!("download_dir = run_cmd(\"mktemp\")\n{source}"),
    );
    user.follow_by_writing(
        "TG_DOWNLOAD_DIR",
        indoc! {r#"
            #- gantrycd.hcl
            environment = { TG_DOWNLOAD_DIR = "copies" }
        "#},
    );

    // Terragrunt refuses to generate `main.tf`, because the module already has one.
    let unit = |rule| {
        formatdoc! {r#"
            terraform {{ source = "../m" }}
            generate "main" {{
              path = "main.tf"
              if_exists = "{rule}"
              contents = ""
            }}
        "#}
    };
    open(user, &unit("error"));
    user.follow_by_writing(
        "Terragrunt refuses",
        &format!("#- a/terragrunt.hcl\n{}", unit("skip")),
    );
}

/// Follows the remedies for an unknown account, region, zone or cluster.
fn fix_unknown_scopes(user: &mut User) {
    // The account is unknown.
    user.open_stack(&format!("{AWS_REGION}{QUEUE}"));
    user.paste_settings(r#"stack "a""#);

    // One `stack` block covers all Terraform workspaces of a directory.
    user.open_stack(&format!("{AWS_REGION}{QUEUE}"));
    for stack in ["a", "a@sandbox"] {
        user.import(
            stack,
            &json!({ "version": 4, "serial": 1, "lineage": stack, "resources": [] }),
        );
    }
    user.paste_settings(r#"stack "{a,a@*}""#);
    assert_eq!(user.gaps(), [Value::Null; 0]);

    // The provider names a profile instead of an account.
    user.open_stack(&formatdoc! {r#"
        provider "aws" {{
          region = "eu-west-1"
          profile = "shop"
        }}
        {QUEUE}"#});
    user.run_command("gantrycd-ls init");

    // The account is known, but the region isn't.
    user.open_stack(QUEUE);
    user.write("#- gantrycd.hcl\nscopes = { aws = \"111122223333\" }\n");
    user.follow_by_writing("the `region`", &format!("#- a/provider.tf\n{AWS_REGION}"));

    // A Google Cloud instance also needs a zone.
    let google = |zone| {
        formatdoc! {r#"
            #- a/provider.tf
            provider "google" {{
              project = "shop-prod"
              {zone}
            }}
        "#}
    };
    user.open_stack(&formatdoc! {r#"
        resource "google_compute_instance" "i" {{ name = "web" }}
        {}"#, google("")});
    user.follow_by_writing("the `zone`", &google(r#"zone = "europe-west1-b""#));

    // The provider block is in a child module.
    let call = "module \"m\" { source = \"../m\" }\n";
    user.open_stack(&format!("{call}#- m/main.tf\n{AWS_REGION}{QUEUE}"));
    user.paste_settings(r#"stack "a""#);

    // The child module's provider selects its own credentials, so the account has to be set there.
    let provider_with_profile = indoc! {r#"
        provider "aws" {
          region = "eu-west-1"
          profile = "other"
        }
    "#};
    user.open_stack(&format!(
        "{call}#- m/main.tf\n{provider_with_profile}{QUEUE}"
    ));
    user.follow_by_writing(
        "`allowed_account_ids`",
        &format!("#- m/main.tf\n{AWS_ACCOUNT}{QUEUE}"),
    );

    // The cluster is unknown.
    user.open_stack(NAMESPACE);
    user.paste_settings(r#"stack "a""#);

    // A child module selects the cluster with a kubeconfig file.
    user.open_stack(&formatdoc! {r#"
        {call}#- m/main.tf
        provider "kubernetes" {{ config_path = "c" }}
        {NAMESPACE}"#});
    let provider = "provider \"kubernetes\" { host = \"https://k8s.example.com\" }\n";
    user.follow_by_writing(
        "in the root module",
        &formatdoc! {"
            #- a/provider.tf
            {provider}#- m/main.tf
            {NAMESPACE}"},
    );
}

/// Follows the remedies for values that are unknown or sensitive.
fn fix_unknown_values(user: &mut User) {
    // The region comes from a variable that has no value.
    let settings = "#- gantrycd.hcl\nvariables = { v = \"eu-west-1\" }\n";
    let provider = AWS_ACCOUNT.replace("\"eu-west-1\"", "var.v");
    user.open_stack(&format!("variable \"v\" {{}}\n{provider}{QUEUE}"));
    user.follow_by_writing("set `var_files` or `variables`", settings);

    // The value is in a variable file that Terraform doesn't load by itself, which
    // `gantrycd-ls init` adds to a new `gantrycd.hcl`.
    user.open_stack(&formatdoc! {r#"
        variable "v" {{}}
        {provider}{QUEUE}#- a/common.tfvars
        v = "eu-west-1"
    "#});
    user.files.remove("gantrycd.hcl");
    user.run_command("gantrycd-ls init");

    // In `var_files`, `*` stands for the workspace name, so this refers to a missing file.
    user.write(indoc! {r#"
        #- gantrycd.hcl
        stack "a" { var_files = ["*.tfvars"] }
    "#});
    user.follow_by_writing(
        "create a/default.tfvars",
        indoc! {r#"
            #- gantrycd.hcl
            stack "a" { var_files = ["common.tfvars"] }
        "#},
    );

    // HCP Terraform usually sets variables itself, so their defaults can't be relied on.
    user.open(&formatdoc! {r#"
        #- a/main.tf
        terraform {{
          cloud {{}}
        }}
        variable "v" {{ default = "eu-west-1" }}
        variable "other" {{ default = 1 }}
        {provider}{QUEUE}"#});
    user.follow_by_writing("may be overridden (var.v)", settings);

    // The bucket's name is `uuid()`, which can't be evaluated, but a saved plan shows it.
    user.open_stack(&BUCKET.replace("\"logs\"", "uuid()"));
    user.import("a", &logs_state());
    user.follow(": check a saved plan", |user, _| {
        let values = json!({ "arn": "arn:aws:s3:::logs", "bucket": "logs" });
        let resource = json!({
            "address": "aws_s3_bucket.b", "mode": "managed", "type": "aws_s3_bucket", "name": "b",
            "provider_name": "registry.terraform.io/hashicorp/aws", "values": values,
            "change": { "actions": ["no-op"], "before": values, "after": values },
        });
        let plan = json!({
            "format_version": "1.2", "planned_values": {}, "resource_changes": [resource],
            "prior_state": { "values": { "root_module": { "resources": [resource] } } },
        });
        user.home.write("plan.json", plan.to_string());
        user.options = "--plan a=$HOME/plan.json";
    });

    let empty_state =
        |lineage| json!({ "version": 4, "serial": 1, "lineage": lineage, "resources": [] });
    // Creates stack `a` from `owner` and `state`, and a downstream stack `b` from `blocks`.
    let open_two_stacks = |user: &mut User, owner: &str, state: &Value, blocks: &str| {
        let backend = user.bucket.backend("b");
        user.open_stack(&format!(
            "{owner}#- b/main.tf\n{backend}variable \"v\" {{}}\n{blocks}"
        ));
        user.import("a", state);
        user.import("b", &empty_state("b"));
    };
    // An unknown policy in `b` might refer to the bucket of `a`.
    let policy = "resource \"aws_iam_role_policy\" \"p\" { policy = var.v }\n";
    open_two_stacks(user, "", &logs_state(), policy);
    user.follow_by_writing(
        "set the value in the configuration",
        "#- b/terraform.tfvars\nv = \"{}\"\n",
    );

    // Builds a state whose only resource is `resource_type.r`.
    let state_with_instance = |lineage, resource_type, instance| {
        let mut state = empty_state(lineage);
        state["resources"] = json!([{
            "mode": "managed", "type": resource_type, "name": "r", "instances": [instance],
            "provider": r#"provider["registry.terraform.io/hashicorp/aws"]"#,
        }]);
        state
    };
    // A bucket policy in `b` refers to the bucket `logs` of `a`, but in a sensitive attribute.
    let policy = format!("{AWS_ACCOUNT}resource \"aws_s3_bucket_policy\" \"r\" {{}}\n");
    let mut instance = json!({ "attributes": { "bucket": "logs" } });
    instance["sensitive_attributes"] = json!([[{ "type": "get_attr", "value": "bucket" }]]);
    let mut logs = logs_state();
    logs["resources"][0]["instances"][0]["attributes"]["bucket"] = "logs".into();
    open_two_stacks(user, "", &logs, &policy);
    user.import(
        "b",
        &state_with_instance("b", "aws_s3_bucket_policy", instance.clone()),
    );
    // After an apply with `nonsensitive()`, the state no longer marks the attribute as sensitive.
    user.follow("`nonsensitive()`", |user, _| {
        instance["sensitive_attributes"] = json!([]);
        user.import(
            "b",
            &state_with_instance("b", "aws_s3_bucket_policy", instance),
        );
    });

    // `a` removes the key `old` from an output, and `b` looks up an unknown key in it.
    let mut state = empty_state("a");
    state["outputs"] = json!({ "ids": { "value": { "old": 1, "kept": 1 } } });
    let host = &user.bucket.0.host;
    let reader = formatdoc! {r#"
        data "terraform_remote_state" "a" {{
          backend = "s3"
          config = {{ bucket = "states", key = "a", endpoints = {{ s3 = "http://{host}" }} }}
        }}
        output "id" {{ value = data.terraform_remote_state.a.outputs.ids[var.v] }}
    "#};
    open_two_stacks(
        user,
        "output \"ids\" { value = { kept = 1 } }\n",
        &state,
        &reader,
    );
    user.follow_by_writing(
        "Unknown use of a changing output",
        "#- b/terraform.tfvars\nv = \"kept\"\n",
    );
}

/// Extracts the text of each remedy that is a constant, as in `const NAME: &str = "…";`.
fn read_remedies() -> Vec<String> {
    let sources = [
        include_str!("../../../src/views/report/gap_table.rs"),
        include_str!("../../../src/views/report/remedy.rs"),
    ];
    let source = sources.concat();
    // The second pattern matches a `\` that continues a string on the next line.
    let [constant, line_break] =
        [r#"(?s): &str =\s*"(.*?)";"#, r"\\\n\s*"].map(|pattern| Regex::new(pattern).unwrap());
    let remedies = Vec::from_iter(
        (constant.captures_iter(&source))
            .map(|found| line_break.replace_all(&found[1], "").replace("\\\"", "\"")),
    );
    // No constant may be missed by the pattern.
    assert_eq!(remedies.len(), source.matches("const ").count());
    remedies
}

#[test]
#[ignore = "needs Terraform"]
fn following_the_advice_in_the_check_summary_reduces_what_is_left_unchecked() {
    Tool::Terraform.require();
    let groups: [fn(&mut User); 5] = [
        fix_missing_state,
        fix_missing_files,
        fix_terragrunt_units,
        fix_unknown_scopes,
        fix_unknown_values,
    ];
    let threads = groups.map(|cases| {
        std::thread::spawn(move || {
            let mut user = User::new();
            cases(&mut user);
            user.followed
        })
    });
    let results = threads.map(|thread| thread.join());
    let followed = Vec::from_iter(results.into_iter().flat_map(Result::unwrap));
    let mut untested = read_remedies();
    untested.retain(|remedy| !followed.iter().any(|message| message.ends_with(remedy)));
    assert!(untested.is_empty(), "no case follows {untested:#?}");
}
