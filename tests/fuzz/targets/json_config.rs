//! Fuzzes the parser for `.tf.json` and `.tfvars.json` files. Every span (a byte range) must be a
//! valid slice of the source, and any object that `serde_json` accepts must parse without errors.

use std::path::Path;

use gantrycd_inputs::config::Module;

use super::spans::assert_file_spans;
use super::{Target, parse_file};

pub const TARGET: Target = Target {
    name: "json_config",
    check,
    // All the seed inputs are in `fuzz/seeds/json_config`.
    fixtures: Vec::new,
};

fn check(input: &[u8]) {
    let is_json_object = serde_json::from_slice::<serde_json::Map<_, _>>(input).is_ok();
    for path in ["/stack/main.tf.json", "/stack/terraform.tfvars.json"] {
        let Some(file) = parse_file(path, input) else {
            return;
        };
        assert_file_spans(&file);
        if is_json_object {
            assert_eq!(file.syntax_errors(), []);
        }
        // Building a module from the file must not panic.
        Module::new(Path::new("/stack").into(), vec![file], None);
    }
}
