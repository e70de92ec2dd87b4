//! Parsed bodies of a file. A syntax tree needs about twenty times the memory of its text, so bodies
//! are parsed on demand and dropped after the analysis.

use std::sync::Arc;

use gantrycd_language::syntax::{Body, HclFile};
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

    /// Empties the cache of `old`. Returns a cache for the edited text `new`, with the bodies of the
    /// unchanged blocks. Moving their spans is much faster than parsing them.
    pub(super) fn take_unchanged(&self, old: &HclFile, new: &HclFile) -> Self {
        let mut bodies = std::mem::take(&mut *self.0.lock());
        let mut take = |old_index: usize, new_index: usize| {
            let from = old.well_formed_block_span(old_index)?;
            let to = new.well_formed_block_span(new_index)?;
            let is_same = old.source().slice(from) == new.source().slice(to);
            let mut body = bodies
                .get_mut(old_index)?
                .take_if(|body| is_same && is_valid(body))?;
            if from != to {
                let shift = |offset: u32| offset - from.start + to.start;
                Arc::make_mut(&mut body)
                    .remap_spans(&|span| (shift(span.start)..shift(span.end)).into());
            }
            Some(body)
        };
        // A block before the edit keeps its index. A block after it keeps its distance from the end.
        let from_end = |index: usize| (index + old.item_count()).checked_sub(new.item_count());
        let unchanged = (0..new.item_count())
            .map(|index| take(index, index).or_else(|| take(from_end(index)?, index)));
        Self(Mutex::new(unchanged.collect()))
    }

    pub(super) fn clear(&self) {
        *self.0.lock() = Vec::new();
    }
}

fn is_valid(body: &Body) -> bool {
    body.errors.is_empty() && body.blocks.iter().all(|block| is_valid(&block.body))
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

    const BLOCKS: &str = r#"locals {
  a = [for k, v in var.m : "${k}-%{if v}x%{endif}" if !v[0].b[*].c]
}
resource "t" "n" {
  dynamic "tag" { # comment
    content { key = f({ a = 1, (b) = 2 }) }
  }
}
broken {
  nested { a = + }
}
last { a = 1 }
"#;

    #[test]
    fn after_any_edit_bodies_equal_freshly_parsed_ones() {
        let bodies = |file: &ConfigFile| {
            format!(
                "{:?}",
                Vec::from_iter(file.block_ids().map(|id| file.body(id)))
            )
        };
        for at in 0..BLOCKS.len() {
            for (inserted, deleted) in [("", 1), (" ", 0), ("\"", 0), ("}", 1), ("\nnew {}\n", 0)] {
                let old = file("a.tf", BLOCKS);
                bodies(&old);
                let text = [&BLOCKS[..at], inserted, &BLOCKS[at + deleted..]].concat();
                assert_eq!(
                    bodies(&old.edited(Source::new(&text))),
                    bodies(&file("a.tf", &text)),
                    "{text}"
                );
            }
        }
    }

    #[test]
    fn an_edit_keeps_the_bodies_of_other_valid_blocks() {
        let old = file("a.tf", BLOCKS);
        old.block_ids().for_each(|id| _ = old.body(id));
        let new = old.edited(Source::new(&BLOCKS.replace("resource", "new {}\nresource")));
        let is_cached = |id| Arc::strong_count(&new.parse_body_uncached(id)) > 1;
        let cached: Vec<_> = new.block_ids().map(is_cached).collect();
        assert_eq!(cached, [true, false, true, false, true]);
    }

    #[test]
    fn uncached_bodies_are_dropped() {
        let file = file("a.tf", "locals {\n  a = 1\n}\n");
        let gone = Arc::downgrade(&file.parse_body_uncached(file.block_ids().next().unwrap()));
        assert!(gone.upgrade().is_none());
    }
}
