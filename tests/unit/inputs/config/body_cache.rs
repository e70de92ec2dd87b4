//! Tests for a file's cache of parsed block bodies, which can be emptied to save memory. A weak
//! pointer shows whether a body has been freed.

use std::path::Path;
use std::sync::Arc;

use gantrycd_base::text::Source;
use gantrycd_inputs::config::ConfigFile;
use indoc::indoc;

fn parse(name: &str, text: &str) -> ConfigFile {
    ConfigFile::parse(Path::new(name).into(), Source::new(text))
}

#[test]
fn block_body_evicted_from_the_cache_is_freed_and_parsed_again_on_demand() {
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
        let file = parse(name, text);
        let bodies = || file.block_ids().map(|id| file.body(id));
        let held_bodies: Vec<_> = bodies().collect();
        let is_reused = bodies().zip(&held_bodies).all(|(a, b)| Arc::ptr_eq(&a, b));
        assert!(is_reused, "{name}: bodies are parsed once");
        let weak = Arc::downgrade(&held_bodies[0]);
        file.drop_bodies();
        assert!(weak.upgrade().is_some(), "{name}: it is still in use");
        drop(held_bodies);
        assert!(weak.upgrade().is_none(), "{name}");
        for body in bodies() {
            assert!(body.attribute("a").is_some(), "{name}");
        }
    }
    // A variable file has no blocks, so its top-level body is what gets cached.
    for (name, text) in [("a.tfvars", "a = 1\n"), ("a.tfvars.json", r#"{"a": 1}"#)] {
        let file = parse(name, text);
        let weak = Arc::downgrade(&file.top_level());
        file.drop_bodies();
        assert!(weak.upgrade().is_none(), "{name}");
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
    let file = parse("a.tf", text);
    let weak = Arc::downgrade(&file.parse_body_uncached(file.block_ids().next().unwrap()));
    assert!(weak.upgrade().is_none());
}
