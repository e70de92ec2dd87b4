//! Maps the client's URIs to a single path per file, even if symbolic links make the file reachable
//! in several ways. Otherwise, an open document could fail to match the `.tf` file that the
//! analysis loaded.
//!
//! That path has its directory links resolved, except that the workspace root keeps the client's
//! spelling. If a file is open under several URIs (*spellings*), the most recently edited document
//! is *active*: its text is analyzed, and the resulting findings are sent to all of them.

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
    /// The resolved path and the client's path for each folder's workspace root. The first match
    /// wins.
    roots: Vec<(PathBuf, PathBuf)>,
    /// Maps each open document's client path to its analysis path. An entry stays the same even if
    /// a link changes while the document is open.
    open: HashMap<PathBuf, PathBuf>,
    /// Open documents whose text isn't analyzed because the same file is active under another URI,
    /// each with its analysis path.
    inactive: Vec<(PathBuf, Document)>,
}

impl ClientPaths {
    /// Registers a workspace folder, and returns the path that the analysis uses for it.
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

    /// Converts a path from the client to the path that the analysis uses. A link to a file isn't
    /// followed, because Terraform treats it as part of the module in the link's own directory.
    fn resolve(&self, written: PathBuf) -> PathBuf {
        match self.open.get(&written) {
            Some(known) => known.clone(),
            // The workspace refers to downloaded modules by their paths without resolving links.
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

/// Whether two URIs have the same path, without resolving links. Clients differ in how they escape
/// a path.
pub(crate) fn is_same_spelling(a: &Uri, b: &Uri) -> bool {
    a == b || path_of(a) == path_of(b)
}

impl Session {
    /// Converts a URI to the path that the analysis uses for the file.
    pub(crate) fn path_of(&self, uri: &Uri) -> Option<PathBuf> {
        Some(self.client_paths.lock().resolve(path_of(uri)?))
    }

    /// Converts a path whose links are resolved to the path that the analysis uses for the file.
    pub(crate) fn respell(&self, real: &Path) -> PathBuf {
        self.client_paths.lock().respell(real.to_owned())
    }

    /// Registers a document that the client has opened. Returns its path and the active document
    /// for that path, which is the existing one if the file is already open under another URI.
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

    /// Makes the document at `uri` the active one for its file, and returns the file's path.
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

    /// Unregisters a document that the client has closed. Returns its path and, if the file is
    /// still open under another URI, the document that becomes active.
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

    /// Lists the URIs under which a file is open, other than the active one.
    pub(crate) fn inactive_uris(&self, path: &Path) -> Vec<Uri> {
        let client_paths = self.client_paths.lock();
        let documents = client_paths.inactive.iter().filter(|(it, _)| it == path);
        documents.map(|(_, it)| it.uri.clone()).collect()
    }

    /// Whether the document at `uri` is inactive and its text differs from the active document's.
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
