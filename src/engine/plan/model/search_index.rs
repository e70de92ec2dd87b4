//! Lists the names that the editor's workspace symbol search can match in a stack.
//!
//! A user can find a bucket by its address (`aws_s3_bucket.logs`), its ARN or its realm.
//! [Rows](gantrycd_identity::StateRow) are stored in a packed form, so this index saves each search
//! from unpacking them.

use gantrycd_inputs::project::RowId;

use super::Stack;

pub struct IndexedName {
    /// The name in lowercase.
    pub text: Box<str>,
    pub kind: IndexedNameKind,
    /// The resource instance with this name, or `None` for the stack's own name.
    pub row: Option<RowId>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum IndexedNameKind {
    Stack,
    Address,
    Id,
    Realm,
}

/// Lists the stack's name, followed by each resource instance's address and the IDs and realms of
/// its current and predicted identities.
pub(super) fn list_names(stack: &Stack) -> Box<[IndexedName]> {
    let mut names = Vec::new();
    let mut add = |row, kind, name: &str| {
        let text = name.to_ascii_lowercase().into();
        names.push(IndexedName { text, kind, row });
    };
    add(None, IndexedNameKind::Stack, &stack.name);
    for (id, row) in stack.temporary().rows.unpack_all().iter_enumerated() {
        add(Some(id), IndexedNameKind::Address, &row.address.to_string());
        let recorded = row.recorded_claim();
        let planned = row
            .predicted_claim()
            .filter(|claim| Some(*claim) != recorded);
        for identity in recorded.into_iter().chain(planned) {
            add(Some(id), IndexedNameKind::Id, &identity.id);
            if let Some(realm) = &identity.realm {
                add(Some(id), IndexedNameKind::Realm, realm.as_str());
            }
        }
    }
    names.into()
}
