//! Records the ARNs that the real AWS provider assigns to the resources in `arn_forms.tf`, which
//! has a sample for each ARN format. A test compares them with the ARNs that gantrycd-ls predicts.

use gantrycd_support::example::Example;
use gantrycd_support::programs::Tool;
use gantrycd_support::terraform;
use regex::Regex;

use crate::tools::provider::arn_forms::{RECORDING, RESOURCES};
use crate::tools::provider::cloud::{self, Cloud};
use crate::tools::provider::{managed_objects, read_state};

/// Applies the sample resources against moto, an AWS emulator, and records each one's ARN by
/// address.
pub fn record_the_arns() {
    let workspace = Example::empty();
    workspace.write("main.tf", RESOURCES);
    // moto doesn't support some of the requests that follow a creation, mostly for tags. Those
    // errors are harmless, because the state still contains the tainted object's ARN.
    let log = Cloud::start(Tool::Terraform).attempt(workspace.root(), "apply", &["-auto-approve"]);
    for error in cloud::errors(&log) {
        println!("{}: {}", error["address"], error["summary"]);
    }
    let mut arns = managed_objects(&read_state(&workspace, "."));
    // Resources named `base` only exist so that the samples can refer to them.
    arns.retain(|address, _| !address.contains(".base"));
    // Mask generated IDs, so that the recording is the same on every run. These are long
    // hexadecimal IDs, and the six characters that Secrets Manager appends to a secret's name.
    let random_id = Regex::new("[0-9a-f-]{16,}|(-secret-).{6}$").unwrap();
    for arn in arns.values_mut() {
        *arn = random_id.replace_all(arn, "${1}random").into_owned();
    }
    terraform::write_recorded(RECORDING, &arns);
}
