//! The names of the outputs of a state. Their values may be secrets, so they are skipped.

use arcstr::ArcStr;
use serde::de::{IgnoredAny, MapAccess, SeqAccess};

use super::json::{Field, FromJson, Key};

/// The keys of `outputs` in a state, or the list `outputs` of an inventory.
#[derive(Default)]
pub(super) struct OutputNames(Vec<ArcStr>);

impl OutputNames {
    pub(crate) fn into_sorted(mut self) -> Box<[ArcStr]> {
        self.0.sort_unstable();
        self.0.dedup();
        self.0.into()
    }
}

impl FromJson for OutputNames {
    fn from_object<'de, A: MapAccess<'de>>(mut object: A) -> Result<Option<Self>, A::Error> {
        let mut names = Vec::new();
        while let Some((Key(name), IgnoredAny)) = object.next_entry()? {
            names.push(name.into());
        }
        Ok(Some(Self(names)))
    }

    fn from_list<'de, A: SeqAccess<'de>>(list: A) -> Result<Option<Self>, A::Error> {
        let entries = Vec::<Field<ArcStr>>::from_list(list)?.into_iter().flatten();
        Ok(entries.map(Field::get).collect::<Option<_>>().map(Self))
    }
}

#[cfg(test)]
mod tests {
    use super::super::read;

    fn names(json: &str) -> Option<String> {
        Some(read(json.as_bytes()).unwrap().outputs?.join(" "))
    }

    #[test]
    fn states_and_inventories_have_sorted_names() {
        for json in [
            r#"{"version": 4, "outputs": {"b": {"value": {"c": 1}}, "a": {"value": 2}}}"#,
            r#"{"format_version": "1.0", "values": {"outputs": {"b": {}, "\u0061": {}}}}"#,
            r#"{"version": 1, "resources": [], "outputs": ["b", "a", "b"]}"#,
        ] {
            assert_eq!(names(json).as_deref(), Some("a b"), "{json}");
        }
    }

    #[test]
    fn a_state_without_the_key_has_no_outputs() {
        for json in [r#"{"version": 4}"#, r#"{"format_version": "1.0"}"#] {
            assert_eq!(names(json).as_deref(), Some(""), "{json}");
        }
    }

    #[test]
    fn names_are_unknown_if_the_file_does_not_prove_them() {
        for json in [
            r#"{"version": 1, "resources": []}"#,
            r#"{"version": 1, "resources": [], "outputs": ["a", 7]}"#,
            r#"{"version": 4, "outputs": 7}"#,
            r#"{"format_version": "1.2", "prior_state": {"values": {"outputs": {"a": {}}}}}"#,
        ] {
            assert_eq!(names(json), None, "{json}");
        }
    }
}
