//! Tests for how the walk over a workspace's files handles I/O errors and special files.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::ErrorKind;
use std::path::PathBuf;

use gantrycd_inputs::internals::{Listing, Walk, WorkspaceLayout, check_entry};

#[test]
fn permission_error_is_recorded_but_a_deleted_directory_is_ignored() {
    // Builds an I/O error wrapped the way the `ignore` crate's directory walker reports it.
    let walk_error = |kind: ErrorKind, path: &str| ignore::Error::WithDepth {
        depth: 1,
        err: Box::new(ignore::Error::WithPath {
            path: path.into(),
            err: Box::new(ignore::Error::Io(kind.into())),
        }),
    };
    let mut unreadable = BTreeMap::new();
    for (kind, path) in [
        (ErrorKind::PermissionDenied, "/shop/.gantrycd/state"),
        (ErrorKind::NotFound, "/shop/removed"),
    ] {
        // The entry is skipped in both cases.
        assert!(check_entry(Err(walk_error(kind, path)), &mut unreadable).is_none());
    }
    let reason = "permission denied".to_owned();
    let expected = BTreeMap::from([(PathBuf::from("/shop/.gantrycd/state"), reason)]);
    assert_eq!(unreadable, expected);
}

#[test]
fn sockets_named_like_configuration_or_state_are_skipped() {
    let root = tempfile::tempdir().unwrap();
    let names = ["x.tf", "x.tfstate", "x.json"];
    let sockets: Vec<_> = names
        .iter()
        .map(|name| std::os::unix::net::UnixListener::bind(root.path().join(name)))
        .collect();
    assert!(sockets.iter().all(Result::is_ok));
    fs::write(root.path().join("main.tf"), "").unwrap();
    let layout = WorkspaceLayout::default();
    let listing = Listing::new(root.path(), &layout, Walk::new(root.path(), &layout));
    assert_eq!(
        listing.config_files,
        BTreeSet::from([root.path().join("main.tf")])
    );
    assert!(listing.states.is_empty());
}
