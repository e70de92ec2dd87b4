//! Parses the entries of a plan on other threads, while the reader continues.

use std::sync::{Arc, OnceLock};

const BATCH_SIZE: usize = 64 * 1024;

/// The texts of several entries.
#[derive(Default)]
pub(super) struct EntryBatch {
    bytes: Vec<u8>,
    /// For each entry, its offset in the plan and its range in `bytes`.
    entries: Vec<(usize, std::ops::Range<usize>)>,
}

impl EntryBatch {
    /// The offset in the plan and the text of each entry.
    pub(super) fn entries(&self) -> impl ExactSizeIterator<Item = (usize, &[u8])> {
        self.entries
            .iter()
            .map(|(offset, range)| (*offset, &self.bytes[range.clone()]))
    }
}

/// Collects entries, and parses each full batch.
pub(super) struct BatchQueue<T> {
    parse: Arc<dyn Fn(&EntryBatch) -> T + Send + Sync>,
    batch: EntryBatch,
    results: Vec<Arc<OnceLock<T>>>,
}

impl<T: Send + Sync + 'static> BatchQueue<T> {
    pub(super) fn new(parse: impl Fn(&EntryBatch) -> T + Send + Sync + 'static) -> Self {
        Self {
            parse: Arc::new(parse),
            batch: EntryBatch::default(),
            results: Vec::new(),
        }
    }

    pub(super) fn push(&mut self, scope: &rayon::Scope, offset: usize, text: &[u8]) {
        if self.batch.bytes.len() + text.len() > BATCH_SIZE {
            self.start_batch(scope);
        }
        let start = self.batch.bytes.len();
        self.batch.bytes.extend_from_slice(text);
        self.batch.entries.push((offset, start..start + text.len()));
    }

    fn start_batch(&mut self, scope: &rayon::Scope) {
        let batch = std::mem::take(&mut self.batch);
        self.batch.bytes.reserve(BATCH_SIZE);
        let result = Arc::new(OnceLock::new());
        self.results.push(result.clone());
        // Each unfinished batch holds `parse`. If many wait, the reader helps, which bounds the memory.
        if Arc::strong_count(&self.parse) > 2 * rayon::current_num_threads() {
            _ = result.set((self.parse)(&batch));
        } else {
            let parse = self.parse.clone();
            scope.spawn(move |_| _ = result.set(parse(&batch)));
        }
    }

    /// The result of each batch, in order. The scope must have ended.
    pub(super) fn finish(self) -> impl Iterator<Item = T> {
        let last = (self.parse)(&self.batch);
        let results = self.results.into_iter().map(Arc::into_inner);
        let results = results.map(|it| {
            it.and_then(OnceLock::into_inner)
                .expect("the scope has ended")
        });
        results.chain([last])
    }
}
