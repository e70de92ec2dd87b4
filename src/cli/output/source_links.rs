//! Links to the lines of the commit that is checked out.

use std::path::Path;

use crate::engine::analysis::Snapshot;
use crate::inputs::published::links;
use crate::network::elsewhere::IndexedCheckout;

pub(super) struct SourceLinks {
    checkout: IndexedCheckout,
    template: String,
    commit: String,
}

impl SourceLinks {
    /// `None` without a commit, or if the web pages of the repository are unknown.
    pub(super) fn find(snapshot: &Snapshot) -> Option<Self> {
        let checkout = IndexedCheckout::find(&snapshot.root);
        let setting = snapshot.settings().index.links.clone();
        Some(Self {
            template: setting
                .or_else(|| links::default_template(&checkout.repository(snapshot)?))?,
            commit: checkout.commit()?.id,
            checkout,
        })
    }

    /// `None` for a file that Git does not track.
    pub(super) fn url(&self, path: &Path, line: u32) -> Option<String> {
        let relative = self
            .checkout
            .is_tracked(path)
            .then(|| self.checkout.relative(path))?;
        links::fill(&self.template, &self.commit, &relative, line)
    }
}
