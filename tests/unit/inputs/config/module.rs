use std::path::Path;
use std::sync::Arc;

use gantrycd_base::text::Source;
use gantrycd_identity::Mode;
use gantrycd_inputs::config::{ConfigFile, Module, is_override};
use indoc::indoc;

fn module(files: &[(&str, &str)]) -> Module {
    let read = |(name, text): &(&str, &str)| {
        let path = Path::new("/stack").join(name);
        Arc::new(ConfigFile::parse(path.into(), Source::new(text)))
    };
    let files = files.iter().map(read).collect();
    Module::new(Path::new("/stack").into(), files, None)
}

#[test]
fn override_files_are_recognised_by_name() {
    for name in [
        "override.tf",
        "override.tf.json",
        "override.tofu",
        "x_override.tf",
        "x.y_override.tf",
        "_override.tofu.json",
    ] {
        assert!(is_override(name), "{name}");
    }
    for name in [
        "main.tf",
        "overrides.tf",
        "override.x.tf",
        "x_override.y.tf",
        "my-override.tf",
        "override_x.tf.json",
    ] {
        assert!(!is_override(name), "{name}");
    }
}

#[test]
fn a_default_provider_configuration_needs_no_block_to_override() {
    let module = module(&[
        (
            "main.tf",
            indoc! {r#"
                provider "aws" {
                  alias = "a"
                }
            "#},
        ),
        (
            "override.tf",
            indoc! {r#"
                provider "aws" {
                  region = "r"
                }
                provider "aws" {
                  alias = "b"
                }
            "#},
        ),
    ]);
    let count = |alias| {
        let providers = module.providers_for_source("registry.terraform.io/hashicorp/aws", alias);
        providers.unwrap().len()
    };
    assert_eq!(count(None), 1);
    assert_eq!(count(Some("a")), 1);
    // Terraform refuses it
    assert_eq!(count(Some("b")), 0);
}

#[test]
fn nested_blocks_replace_those_of_their_kind_dynamic_or_not() {
    let module = module(&[
        (
            "main.tf",
            indoc! {r#"
                resource "x" "a" {
                  tag {
                    key = 1
                  }
                  dynamic "tag" {
                  }
                  dynamic "rule" {
                  }
                  other {
                  }
                }
            "#},
        ),
        (
            "a_override.tf",
            indoc! {r#"
                resource "x" "a" {
                  tag {
                    key = 2
                  }
                  tag {
                    key = 3
                  }
                  rule {
                  }
                }
            "#},
        ),
    ]);
    let resource = module.resource(Mode::Managed, "x", "a").unwrap();
    assert_eq!(resource.blocks("tag").len(), 2);
    assert_eq!(resource.dynamic_blocks("tag").len(), 0);
    assert_eq!(resource.blocks("rule").len(), 1);
    assert_eq!(resource.dynamic_blocks("rule").len(), 0);
    assert_eq!(resource.blocks("other").len(), 1);
}
