//! Generates the blocks that the simulated pull requests edit, along with their consumers in other
//! stacks. These are part of a settled workspace, which models a repository in daily use.

use std::path::Path;
use std::{fs, io};

use serde_json::{Value, json};

use super::stack::{Stack, is_emulator};
use super::state::Resource;
use super::writer::{Block, Writer};

/// These stacks have a topic, a parameter and an output for others.
pub const OWNERS: [usize; 4] = [1, 2, 3, 4];
/// These read the topic of the first owner.
pub const CONSUMERS: [usize; 2] = [9, 13];
/// This stack and each twentieth after it read the parameter of the first owner, and the outputs of all.
pub const READER: usize = 17;
/// Each third stack calls it.
pub const MODULE: &str = "modules/alerts/main.tf";

pub const TOPIC: &str =
    "resource \"aws_sns_topic\" \"events\" {\n  name = \"${local.name}-events\"\n}\n\n";

pub fn calls_module(stack: usize) -> bool {
    stack.is_multiple_of(3) && !is_emulator(stack)
}

pub(super) fn write_module(root: &Path) -> io::Result<()> {
    fs::create_dir_all(root.join(MODULE).with_file_name(""))?;
    let text = "variable \"name\" {}\n\nresource \"aws_sns_topic\" \"this\" {\n  name = \
                \"${var.name}-alerts\"\n  tags = { Module = \"shared\" }\n}\n";
    fs::write(root.join(MODULE), text)
}

fn topic(stack: &Stack, label: &str) -> Value {
    let name = format!("{}-{label}", stack.prefix);
    let arn = format!("arn:aws:sns:eu-west-1:{}:{name}", stack.account);
    json!({ "id": arn, "arn": arn, "name": name, "tags": {} })
}

fn parameter(stack: &Stack) -> Value {
    let name = format!("/{}/zones", stack.prefix);
    let arn = format!("arn:aws:ssm:eu-west-1:{}:parameter{name}", stack.account);
    json!({ "id": name, "arn": arn, "name": name, "type": "String", "value": "a,b" })
}

fn managed(resource_type: &'static str, label: &str, attributes: Value) -> Resource {
    let mut resource = Resource::data(resource_type, label, attributes);
    resource.mode = "managed";
    resource
}

impl Writer {
    /// All these blocks are in `main.tf`.
    pub(super) fn daily_use(&mut self) {
        let (index, owner) = (self.stack.index, Stack::new(OWNERS[0]));
        if is_emulator(index) {
            return;
        }
        let mut text = "resource \"aws_sns_topic\" \"own\" {\n  name         = \
                        \"${local.name}-own\"\n  display_name = \"Before\"\n}\n\n"
            .to_owned();
        self.row(managed("aws_sns_topic", "own", topic(&self.stack, "own")));
        if OWNERS.contains(&index) {
            text += &self.offers();
        }
        if CONSUMERS.contains(&index) {
            let topic = topic(&owner, "events");
            text += &format!(
                "data \"aws_sns_topic\" \"events\" {{\n  name = {}\n}}\n\n",
                topic["name"]
            );
            self.row(Resource::data("aws_sns_topic", "events", topic));
        }
        if index % 20 == READER {
            text += &self.reads(&owner);
        }
        if calls_module(index) {
            text += "module \"alerts\" {\n  source = \"../../../modules/alerts\"\n  name   = \
                     local.name\n}\n\n";
            let mut row = managed("aws_sns_topic", "this", topic(&self.stack, "alerts"));
            row.module = Some("module.alerts".into());
            self.row(row);
        }
        self.files[0].push(Block::plain(text));
    }

    fn offers(&mut self) -> String {
        self.row(managed(
            "aws_sns_topic",
            "events",
            topic(&self.stack, "events"),
        ));
        self.row(managed(
            "aws_ssm_parameter",
            "zones",
            parameter(&self.stack),
        ));
        self.outputs.insert(
            "ports".into(),
            json!({ "value": "80,443", "type": "string" }),
        );
        TOPIC.to_owned()
            + "resource \"aws_ssm_parameter\" \"zones\" {\n  name  = \"/${local.name}/zones\"\n  \
               type  = \"String\"\n  value = \"a,b\"\n}\n\noutput \"ports\" {\n  value = \
               \"80,443\"\n}\n\n"
    }

    fn reads(&mut self, owner: &Stack) -> String {
        let mut text = format!(
            "data \"aws_ssm_parameter\" \"zones\" {{\n  name = {}\n}}\n\n\
             locals {{\n  zone = split(\",\", data.aws_ssm_parameter.zones.value)[1]\n}}\n\n",
            parameter(owner)["name"]
        );
        self.row(Resource::data(
            "aws_ssm_parameter",
            "zones",
            parameter(owner),
        ));
        for number in OWNERS {
            let directory = Stack::new(number).directory;
            text += &format!(
                "data \"terraform_remote_state\" \"s{number}\" {{\n  backend = \"local\"\n  \
                 config  = {{ path = \"../../../{directory}/terraform.tfstate\" }}\n}}\n\nlocals \
                 {{\n  port_{number} = split(\",\", \
                 data.terraform_remote_state.s{number}.outputs.ports)[1]\n}}\n\n"
            );
        }
        text
    }
}
