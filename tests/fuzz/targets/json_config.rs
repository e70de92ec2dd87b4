//! Fuzzes the parser for `.tf.json` and `.tfvars.json` files. All spans must be valid, and any JSON
//! object must parse without syntax errors.

use std::path::Path;

use gantrycd_inputs::config::Module;

use super::spans::assert_file;
use super::{Target, parse_file};

pub const TARGET: Target = Target {
    name: "json_config",
    check,
    fixtures: Vec::new,
};

fn check(input: &[u8]) {
    let object = serde_json::from_slice::<serde_json::Map<_, _>>(input);
    for path in ["/stack/main.tf.json", "/stack/terraform.tfvars.json"] {
        let Some(file) = parse_file(path, input) else {
            return;
        };
        assert_file(&file);
        if object.is_ok() {
            assert_eq!(file.syntax_errors(), []);
        }
        // Building a module from the file must not panic.
        Module::new(Path::new("/stack").into(), vec![file], None);
    }
}
