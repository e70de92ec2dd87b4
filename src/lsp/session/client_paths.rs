//! Gives a file one path, although links give it several URIs.
//!
//! That path is the real one, but starts as the client spells its folder. If a file is open by several
//! URIs, the text with the latest edit counts, and all of them get its findings.

use std::collections::HashMap;
use std::path::{Path, PathBuf};

use gantrycd_base::files::{resolve_directories, resolve_links};
use gantrycd_inputs::project::{find_root, is_editable};
use tower_lsp::ls_types::Uri;

use crate::protocol::uri::path_of;
use crate::session::Session;
use crate::session::document::Document;

#[derive(Default)]
pub(crate) struct ClientPaths {
    /// The real path and the client's path of the root of each folder. The first match counts.
    roots: Vec<(PathBuf, PathBuf)>,
    /// The path of each open document, by the client's path. It stays if a link changes.
    open: HashMap<PathBuf, PathBuf>,
    /// The open documents whose texts do not count, each with its path.
    inactive: Vec<(PathBuf, Document)>,
}

impl ClientPaths {
    /// Returns the path of the folder.
    pub(crate) fn add_folder(&mut self, uri: &Uri) -> Option<PathBuf> {
        let folder = path_of(uri)?;
        let root = find_root(&folder);
        self.roots.push((resolve_links(&root), root));
        Some(self.respell(resolve_links(&folder)))
    }

    fn respell(&self, real: PathBuf) -> PathBuf {
        let spelled = self.roots.iter().find_map(|(root, spelled)| {
            Some(
                spelled
                    .iter()
                    .chain(real.strip_prefix(root).ok()?)
                    .collect(),
            )
        });
        spelled.unwrap_or(real)
    }

    /// Converts a path of the client to the path by which the analysis knows the file. A link to a
    /// file keeps its name, because it belongs to the module of its own directory.
    fn resolve(&self, written: PathBuf) -> PathBuf {
        match self.open.get(&written) {
            Some(known) => known.clone(),
            // The workspace knows a downloaded module by its path through any link.
            None if !is_editable(&written) => written,
            None => self.respell(resolve_directories(&written)),
        }
    }

    fn find_inactive(&self, uri: &Uri) -> Option<usize> {
        self.inactive
            .iter()
            .position(|(_, it)| is_same_spelling(&it.uri, uri))
    }
}

/// Whether two URIs have the same path. Clients escape the characters of one path in different
/// ways.
pub(crate) fn is_same_spelling(a: &Uri, b: &Uri) -> bool {
    a == b || path_of(a) == path_of(b)
}

impl Session {
    /// The path by which the analysis knows a file.
    pub(crate) fn path_of(&self, uri: &Uri) -> Option<PathBuf> {
        Some(self.client_paths.lock().resolve(path_of(uri)?))
    }

    /// Converts a real path to the path by which the analysis knows the file.
    pub(crate) fn respell(&self, real: &Path) -> PathBuf {
        self.client_paths.lock().respell(real.to_owned())
    }

    /// Records a document that the client opens. Returns its path, and the document that counts there.
    pub(crate) fn add_spelling(&self, new: Document) -> Option<(PathBuf, Document)> {
        let path = self.activate(&new.uri)?;
        let active = self.documents.get(&*path).map(|it| it.clone());
        let mut client_paths = self.client_paths.lock();
        client_paths.open.insert(path_of(&new.uri)?, path.clone());
        match active.filter(|it| !is_same_spelling(&it.uri, &new.uri)) {
            Some(active) => {
                client_paths.inactive.push((path.clone(), new));
                Some((path, active))
            }
            None => Some((path, new)),
        }
    }

    /// Makes the text of a URI count. Returns its path.
    pub(crate) fn activate(&self, uri: &Uri) -> Option<PathBuf> {
        let path = self.path_of(uri)?;
        let mut client_paths = self.client_paths.lock();
        if let Some(position) = client_paths.find_inactive(uri) {
            let (_, document) = client_paths.inactive.remove(position);
            let previous = self.documents.insert(path.as_path().into(), document);
            client_paths
                .inactive
                .extend(previous.map(|it| (path.clone(), it)));
        }
        Some(path)
    }

    /// Forgets a document that the client closes. Returns its path, and the document that counts next.
    pub(crate) fn remove_spelling(&self, uri: &Uri) -> Option<(PathBuf, Option<Document>)> {
        let path = self.activate(uri)?;
        let mut client_paths = self.client_paths.lock();
        client_paths.open.remove(&path_of(uri)?);
        let next = client_paths
            .inactive
            .iter()
            .rposition(|(it, _)| *it == path);
        Some((
            path,
            next.map(|position| client_paths.inactive.remove(position).1),
        ))
    }

    /// The URIs by which a file is open, besides that of the text that counts.
    pub(crate) fn further_uris(&self, path: &Path) -> Vec<Uri> {
        let client_paths = self.client_paths.lock();
        let documents = client_paths.inactive.iter().filter(|(it, _)| it == path);
        documents.map(|(_, it)| it.uri.clone()).collect()
    }

    /// Whether the text of a URI differs from the one that counts.
    pub(crate) fn has_other_text(&self, path: &Path, uri: &Uri) -> bool {
        let client_paths = self.client_paths.lock();
        client_paths.find_inactive(uri).is_some_and(|position| {
            let (_, own) = &client_paths.inactive[position];
            self.documents
                .get(path)
                .is_some_and(|it| !it.source.is_same(&own.source))
        })
    }
}
