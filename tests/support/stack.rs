//! A builder that writes a stack's files into a test workspace.
//!
//! ```ignore
//! workspace.stack("live/a").s3_backend("a").aws_account(ACCOUNT).blocks(TOPIC).write();
//! ```

use indoc::formatdoc;
use serde_json::{Value, json};

use crate::example::Example;

pub const ACCOUNT: &str = "111122223333";

#[must_use]
pub struct StackBuilder<'a> {
    workspace: &'a Example,
    directory: &'a str,
    /// The blocks for `main.tf`, in the order of the calls.
    main: String,
    setup: Option<String>,
    resources: Option<Vec<Value>>,
}

impl Example {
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
    pub fn blocks(mut self, text: &str) -> Self {
        self.main += text;
        self
    }

    /// Each argument is one line, such as `key = "a"`.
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

    pub fn s3_backend(self, key: &str) -> Self {
        self.backend("s3", &[r#"bucket = "states""#, &format!("key = {key:?}")])
    }

    pub fn aws_provider(self, arguments: &[&str]) -> Self {
        let body = arguments.join("\n  ");
        self.blocks(&formatdoc! {r#"
            provider "aws" {{
              {body}
            }}
        "#})
    }

    /// Adds a provider whose account and region are known without a state.
    pub fn aws_account(self, account: &str) -> Self {
        let allowed = format!("allowed_account_ids = [{account:?}]");
        self.aws_provider(&[r#"region = "eu-west-1""#, &allowed])
    }

    /// Puts the blocks so far into `setup.tf`.
    pub fn in_setup_file(mut self) -> Self {
        self.setup = Some(std::mem::take(&mut self.main));
        self
    }

    /// Adds a local state. [`aws_resource`] makes its resources.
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

/// A resource of a state, with one instance. The address is `TYPE.NAME` or `data.TYPE.NAME`.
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
