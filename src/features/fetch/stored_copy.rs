//! Reuses a stack's cached state (its *inventory*) when the backend reports that the state hasn't
//! changed, so that only the timestamp needs updating.
//!
//! An inventory also depends on our own version, the identity settings and which resources are
//! opted out. It is only reusable if a digest of those inputs still matches.

use std::fs::File;
use std::io::BufReader;
use std::time::SystemTime;

use gantrycd_analysis::Snapshot;
use gantrycd_base::cache::{Digest, DigestBuilder, program_digest};
use gantrycd_inputs::state::{InventoryHeader, SourceVersion};

use super::inventories::not_written;
use super::pull::FetchOutcome;
use super::store;
use super::targets::FetchTarget;

/// Computes a digest of everything besides the state itself that affects an inventory's contents.
pub(super) fn digest_inputs(snapshot: &Snapshot, target: &FetchTarget, location: Digest) -> String {
    let mut digest = DigestBuilder::default();
    digest.add((program_digest(), location, &target.name));
    digest.add(target.stored_address().map(|address| address.digest));
    digest.add(format!("{:?}", snapshot.settings().identity));
    for node in target.stack.tree.iter().flat_map(|tree| tree.nodes()) {
        let blocks = node
            .module
            .resources()
            .iter()
            .map(|resource| resource.base());
        for block in blocks.filter(|block| block.is_opted_out()) {
            let header = block.file.source().slice(block.header_location().span);
            digest.add((
                node.caller.as_ref().map(|(caller, _)| caller),
                &node.name,
                header,
            ));
        }
    }
    digest.build().to_hex()
}

/// An intact inventory that this run would reproduce exactly, provided that the state hasn't
/// changed.
pub(super) struct ReusableCopy {
    /// The inventory, held open so that we never update the timestamp of a file that a concurrent
    /// run has put in its place.
    file: File,
    header: InventoryHeader,
    pub(super) version: String,
}

impl ReusableCopy {
    /// Opens a target's cached state, if it is complete and was written with the same `inputs`, as
    /// computed by [`digest_inputs`].
    pub(super) fn open(snapshot: &Snapshot, target: &FetchTarget, inputs: &str) -> Option<Self> {
        let path = store::inventory_path(&snapshot.root, &target.name);
        let file = store::open_inventory(&snapshot.root, &path)?;
        let loaded = target
            .stack
            .state
            .as_ref()
            .and_then(|it| it.file.header_digest);
        let header = InventoryHeader::read_again(BufReader::new(&file), loaded)?;
        let SourceVersion { id, inputs: stored } = header.source_version.clone()?;
        (stored == inputs && header.state.missing_facts.is_empty()).then_some(Self {
            file,
            header,
            version: id,
        })
    }

    /// Updates the inventory's timestamp to record that it is still current.
    pub(super) fn renew(self, snapshot: &Snapshot, target: &FetchTarget) -> FetchOutcome {
        if let Err(error) = InventoryHeader::renew(&self.file, SystemTime::now()) {
            return not_written(snapshot, target, &error).into();
        }
        FetchOutcome::Fetched {
            path: store::inventory_path(&snapshot.root, &target.name),
            serial: self.header.state.serial,
            lineage: self.header.state.lineage.map(String::from),
            rows: self.header.row_count,
            is_unchanged: true,
        }
    }
}
