//! Tests for merging override files, such as `override.tf`, into a module's other files.

use std::path::Path;
use std::sync::Arc;

use gantrycd_base::text::Source;
use gantrycd_identity::Mode;
use gantrycd_inputs::config::{ConfigFile, Module, is_override};
use indoc::indoc;

/// Builds a module from pairs of file name and content.
fn module(files: &[(&str, &str)]) -> Module {
    let read = |(name, text): &(&str, &str)| {
        let path = Path::new("/stack").join(name);
        Arc::new(ConfigFile::parse(path.into(), Source::new(text)))
    };
    let files = files.iter().map(read).collect();
    Module::new(Path::new("/stack").into(), files, None)
}

#[test]
fn override_files_are_recognized_by_name() {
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
fn override_file_can_add_a_default_provider_but_not_an_aliased_one() {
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
    // Terraform rejects an override for an alias that no other file declares.
    assert_eq!(count(Some("b")), 0);
}

#[test]
fn override_replaces_both_static_and_dynamic_nested_blocks_of_the_same_type() {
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
