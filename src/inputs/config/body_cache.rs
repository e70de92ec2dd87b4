//! Parsed bodies of a file. A syntax tree needs about twenty times the memory of its text, so bodies
//! are parsed on demand and dropped after the analysis.

use std::sync::Arc;

use gantrycd_language::syntax::Body;
use parking_lot::Mutex;

/// Bodies by the index of their block.
#[derive(Default, Debug)]
pub(super) struct BodyCache(Mutex<Vec<Option<Arc<Body>>>>);

impl BodyCache {
    pub(super) fn get(&self, index: usize) -> Option<Arc<Body>> {
        self.0.lock().get(index).cloned().flatten()
    }

    /// Like [`Self::get`], without a new reference. It holds the lock during `read`.
    pub(super) fn read<T>(&self, index: usize, read: impl FnOnce(&Body) -> T) -> Option<T> {
        self.0.lock().get(index)?.as_deref().map(read)
    }

    /// Returns the cached body if another thread was faster.
    pub(super) fn insert(&self, index: usize, body: Body) -> Arc<Body> {
        let mut bodies = self.0.lock();
        if bodies.len() <= index {
            bodies.resize(index + 1, None);
        }
        bodies[index].get_or_insert_with(|| body.into()).clone()
    }

    pub(super) fn clear(&self) {
        *self.0.lock() = Vec::new();
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;
    use std::sync::Arc;

    use gantrycd_base::text::Source;

    use crate::config::ConfigFile;

    fn file(name: &str, text: &str) -> ConfigFile {
        ConfigFile::parse(Path::new(name).into(), Source::new(text))
    }

    #[test]
    fn dropped_bodies_are_parsed_again() {
        for (name, text) in [
            ("a.tf", "locals {\n  a = 1\n}\nlocals {\n  a = 1\n}\n"),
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
    fn uncached_bodies_are_dropped() {
        let file = file("a.tf", "locals {\n  a = 1\n}\n");
        let gone = Arc::downgrade(&file.parse_body_uncached(file.block_ids().next().unwrap()));
        assert!(gone.upgrade().is_none());
    }
}
