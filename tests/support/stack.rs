//! A builder that writes a stack's files into a test workspace.
//!
//! ```ignore
//! workspace.stack("live/a").s3_backend("a").aws_account(ACCOUNT).blocks(TOPIC).write();
//! ```

use indoc::formatdoc;
use serde_json::{Value, json};

use crate::example::Example;

/// The AWS account ID that most tests use.
pub const ACCOUNT: &str = "111122223333";

/// Collects a stack's blocks and state. Nothing is saved until you call [`Self::write`].
#[must_use]
pub struct StackBuilder<'a> {
    workspace: &'a Example,
    directory: &'a str,
    /// The blocks for `main.tf`, in the order they were added.
    main: String,
    /// The contents of `setup.tf`, if there is one.
    setup: Option<String>,
    /// The resources in `terraform.tfstate`, or `None` for a stack without a state file.
    resources: Option<Vec<Value>>,
}

impl Example {
    /// Starts building a stack in `directory`, relative to the workspace root.
    pub fn stack<'a>(&'a self, directory: &'a str) -> StackBuilder<'a> {
        StackBuilder {
            workspace: self,
            directory,
            main: String::new(),
            setup: None,
            resources: None,
        }
    }
}

impl StackBuilder<'_> {
    /// Appends HCL to `main.tf`.
    pub fn blocks(mut self, text: &str) -> Self {
        self.main += text;
        self
    }

    /// Adds a backend of the given kind. Each of `arguments` is one line, such as `key = "a"`.
    pub fn backend(self, kind: &str, arguments: &[&str]) -> Self {
        let body = arguments.join("\n    ");
        self.blocks(&formatdoc! {"
            terraform {{
              backend {kind:?} {{
                {body}
              }}
            }}
        "})
    }

    /// Adds a backend that stores the state under `key` in the S3 bucket `states`.
    pub fn s3_backend(self, key: &str) -> Self {
        self.backend("s3", &[r#"bucket = "states""#, &format!("key = {key:?}")])
    }

    /// Adds an AWS provider block. Each of `arguments` is one line.
    pub fn aws_provider(self, arguments: &[&str]) -> Self {
        let body = arguments.join("\n  ");
        self.blocks(&formatdoc! {r#"
            provider "aws" {{
              {body}
            }}
        "#})
    }

    /// Adds an AWS provider whose account and region are known even without state.
    pub fn aws_account(self, account: &str) -> Self {
        let allowed = format!("allowed_account_ids = [{account:?}]");
        self.aws_provider(&[r#"region = "eu-west-1""#, &allowed])
    }

    /// Moves the blocks added so far to `setup.tf`, so that `main.tf` contains only the later ones.
    pub fn in_setup_file(mut self) -> Self {
        self.setup = Some(std::mem::take(&mut self.main));
        self
    }

    /// Adds a local state file with these resources, which you can build with [`aws_resource`].
    pub fn state(mut self, resources: impl IntoIterator<Item = Value>) -> Self {
        self.resources = Some(resources.into_iter().collect());
        self
    }

    pub fn write(self) {
        let write = |name: &str, text: String| {
            self.workspace
                .write(&format!("{}/{name}", self.directory), text);
        };
        write("main.tf", self.main);
        if let Some(setup) = self.setup {
            write("setup.tf", setup);
        }
        if let Some(resources) = self.resources {
            let state = json!({
                "version": 4, "terraform_version": "1.11.5", "serial": 1, "lineage": self.directory,
                "outputs": {}, "resources": resources,
            });
            write("terraform.tfstate", state.to_string());
        }
    }
}

/// Returns the state's entry for an AWS resource with one instance. `address` is `TYPE.NAME` or
/// `data.TYPE.NAME`.
pub fn aws_resource(address: &str, attributes: Value) -> Value {
    let (mode, rest) = match address.strip_prefix("data.") {
        Some(rest) => ("data", rest),
        None => ("managed", address),
    };
    let (resource_type, name) = rest.split_once('.').unwrap();
    json!({
        "mode": mode, "type": resource_type, "name": name,
        "provider": r#"provider["registry.terraform.io/hashicorp/aws"]"#,
        "instances": [{ "attributes": attributes }],
    })
}
