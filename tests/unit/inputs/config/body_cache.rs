//! Tests for a file's cache of parsed block bodies, which can be emptied to save memory. A weak
//! pointer shows whether a body has been freed.

use std::path::Path;
use std::sync::Arc;

use gantrycd_base::text::Source;
use gantrycd_inputs::config::ConfigFile;
use indoc::indoc;

fn file(name: &str, text: &str) -> ConfigFile {
    ConfigFile::parse(Path::new(name).into(), Source::new(text))
}

#[test]
fn dropped_bodies_are_parsed_again() {
    for (name, text) in [
        (
            "a.tf",
            indoc! {"
                locals {
                  a = 1
                }
                locals {
                  a = 1
                }
            "},
        ),
        ("a.tf.json", r#"{"locals": [{"a": 1}, {"a": 1}]}"#),
    ] {
        let file = file(name, text);
        let read = || file.block_ids().map(|id| file.body(id));
        let first: Vec<_> = read().collect();
        let same = read().zip(&first).all(|(a, b)| Arc::ptr_eq(&a, b));
        assert!(same, "{name}: bodies are parsed once");
        let gone = Arc::downgrade(&first[0]);
        file.drop_bodies();
        assert!(gone.upgrade().is_some(), "{name}: it is still in use");
        drop(first);
        assert!(gone.upgrade().is_none(), "{name}");
        for body in read() {
            assert!(body.attribute("a").is_some(), "{name}");
        }
    }
    for (name, text) in [("a.tfvars", "a = 1\n"), ("a.tfvars.json", r#"{"a": 1}"#)] {
        let file = file(name, text);
        let gone = Arc::downgrade(&file.top_level());
        file.drop_bodies();
        assert!(gone.upgrade().is_none(), "{name}");
        assert!(file.top_level().attribute("a").is_some(), "{name}");
    }
}

#[test]
fn parse_body_uncached_does_not_keep_the_body() {
    let text = indoc! {"
        locals {
          a = 1
        }
    "};
    let file = file("a.tf", text);
    let gone = Arc::downgrade(&file.parse_body_uncached(file.block_ids().next().unwrap()));
    assert!(gone.upgrade().is_none());
}
