//! The names of the rows of a stack, for workspace symbols. With them, a search unpacks no row.
//!
//! In the editor, a user can find a bucket by `aws_s3_bucket.logs`, by its ARN or by its realm.

use gantrycd_inputs::project::RowId;

use super::Stack;

pub struct IndexedName {
    /// In lower case.
    pub text: Box<str>,
    pub kind: IndexedNameKind,
    /// `None` for the name of the stack.
    pub row: Option<RowId>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum IndexedNameKind {
    Stack,
    Address,
    Id,
    Realm,
}

/// The name of a stack. Then, for each row: its address, and its recorded and planned claim.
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
