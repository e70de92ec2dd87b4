//! Scores how well new resources match objects in the state and pairs up the best matches, in order
//! to detect renames and moves.
//!
//! ```hcl
//! # `aws_subnet.a` is in the state with the range 10.0.1.0/24, but its block has been deleted.
//! resource "aws_subnet" "public" { cidr_block = "10.0.1.0/24" }
//! resource "aws_subnet" "private" { cidr_block = "10.0.2.0/24" }
//! ```
//!
//! A new subnet has no ID yet, so we compare its arguments. `public` has the CIDR range recorded in
//! the state, which few objects share, whereas `private` is certainly a different subnet.

use gantrycd_base::limits::Limit;
use gantrycd_identity::mention::{NameForm, OwnName};
use gantrycd_identity::naming::{GENERATED_DIGITS, id_has_name, is_name_argument};
use gantrycd_identity::overlap::OverlapType;
use gantrycd_identity::replacement::ArgumentChange;
use gantrycd_identity::search::{NAME_TAG, TextHash};
use gantrycd_identity::{Address, ResourceType, StateRow};
use gantrycd_language::eval::Value;
use ipnet::IpNet;

use crate::evaluation::Evaluations;
use crate::predict::{NameProof, compare_id};

/// The evidence that a new resource or module instance is the same as an old one. Values are
/// compared field by field, and a greater value is a better match.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Similarity {
    /// Whether an argument matches the object's name in the state.
    pub(super) is_named: bool,
    /// Whether a value that few objects share matches, such as a name prefix, a CIDR range or the
    /// `Name` tag.
    has_rare_value: bool,
    equal_arguments: usize,
    has_same_label: bool,
    has_same_key: bool,
    /// Whether a name is unknown, in which case the apply may replace the object even after it is
    /// moved.
    pub(super) has_unknown_name: bool,
}

impl Similarity {
    pub(super) fn from_addresses(has_same_label: bool, has_same_key: bool) -> Self {
        Self {
            has_same_label,
            has_same_key,
            ..Self::default()
        }
    }

    pub(super) fn named() -> Self {
        Self {
            is_named: true,
            ..Self::default()
        }
    }

    /// Whether an unrelated object of the same type would be unlikely to match this well.
    pub(super) fn is_distinct(&self) -> bool {
        self.is_named || self.has_rare_value
    }

    /// Merges in the evidence from a resource's arguments, leaving the label and key evidence
    /// unchanged.
    pub(super) fn add(&mut self, other: Self) {
        self.is_named |= other.is_named;
        self.has_rare_value |= other.has_rare_value;
        self.equal_arguments += other.equal_arguments;
        self.has_unknown_name |= other.has_unknown_name;
    }
}

/// Rates how well a new resource's arguments match an object in the state. Returns `None` if a name
/// or another identifying argument is certain to differ, or if a difference forces replacement.
pub(super) fn compare_arguments(
    evaluations: &Evaluations,
    row: &StateRow,
    new: &Address,
) -> Option<Similarity> {
    let likely = evaluations.with_defaults;
    let certain = evaluations.without_defaults;
    let Some((block, certain_block)) = likely.resource_at(new).zip(certain.resource_at(new)) else {
        return Some(Similarity {
            has_unknown_name: true,
            ..Similarity::default()
        });
    };
    let resource = || Some(certain_block.clone());
    let id_change = compare_id(certain, row, NameProof::KnownParts, resource).change();
    let mut replacing = certain.compare_arguments(&certain_block, row);
    if id_change.is_some() || replacing.any(|it| it.change == ArgumentChange::Replaces) {
        return None;
    }
    let mut similarity = Similarity::default();
    for compared in likely.compare_arguments(&block, row) {
        similarity.equal_arguments += usize::from(compared.is_confirmed);
        similarity.has_rare_value |=
            compared.is_confirmed && is_ip_range(&likely.argument_at(&block, compared.path));
    }
    let known = ResourceType::find(&new.resource_type);
    let names = known.recorded_names(row);
    for (argument, recorded) in known.recorded_arguments(row) {
        let is_name = is_name_argument(
            &new.resource_type,
            argument.rsplit('.').next().unwrap_or(argument),
        );
        let prefix = format!("{argument}_prefix");
        let has_prefix = is_name && likely.argument_at(&block, argument).is_null();
        let source = if has_prefix { &prefix } else { argument };
        let in_id = names.iter().find(|name| name.argument == argument);
        let fits = |text: &str| match recorded {
            // A database's ID contains its name in lowercase, so the ID can confirm a name but not
            // rule one out.
            None if !has_prefix && in_id.is_some_and(|it| id_has_name(it.text, text)) => Some(true),
            Some(recorded) if has_prefix => Some(recorded.starts_with(text)),
            Some(recorded) => Some(id_has_name(recorded, text) || id_has_name(text, recorded)),
            None if has_prefix => None,
            None => OverlapType::find(&new.resource_type)?.has_hashed_value(
                &row.attributes,
                argument,
                text,
            ),
        };
        let value = likely.argument_at(&block, source);
        let is_certain = certain.argument_at(&certain_block, source).is_known();
        match value
            .to_visible_text()
            .filter(|text| !text.is_empty())
            .and_then(|text| fits(&text))
        {
            Some(true) if is_name && !has_prefix => similarity.is_named = true,
            Some(true) => {
                similarity.equal_arguments += 1;
                similarity.has_rare_value |= is_ip_range(&value)
                    || has_prefix && recorded.is_some_and(|name| is_generated_from(name, &value));
            }
            Some(false) if is_certain => return None,
            Some(false) => similarity.has_unknown_name = true,
            None => similarity.has_unknown_name |= is_name && (!is_certain || value.is_sensitive()),
        }
    }
    if !known.loses_nothing() {
        similarity.has_rare_value |= has_name_tag(row, &likely.argument(&block, "tags"));
    }
    if names.is_empty() && !known.loses_nothing() {
        // No rule extracts the name of such an object, but the row stores a hash of it.
        let old = row.own_names();
        let mut paths: Vec<_> = old.iter().map(|name| &*name.path).collect();
        paths.retain(|path| !block.block.may_ignore_path(path));
        let (new, _) = certain.read_names(&certain_block, &paths);
        similarity.has_rare_value |= compare_names(&old, &new)?;
    }
    Some(similarity)
}

/// Whether two objects share a name that is more distinctive than `main` or `default`. Returns
/// `None` if any of their names differ.
pub(super) fn compare_names(old: &[OwnName], new: &[OwnName]) -> Option<bool> {
    let is_proven = |name: &&OwnName| !matches!(name.form, NameForm::Guessed { .. });
    let mut is_named = false;
    for new in new.iter().filter(is_proven) {
        match old.iter().filter(is_proven).find(|it| it.path == new.path) {
            Some(old) if old.id != new.id => return None,
            Some(_) => is_named |= new.form != NameForm::Common,
            None => {}
        }
    }
    Some(is_named)
}

/// Whether `tags` contains the same `Name` tag as the object in the state.
fn has_name_tag(row: &StateRow, tags: &Value) -> bool {
    let Some(name) = tags.entry_value(NAME_TAG).and_then(Value::as_text) else {
        return false;
    };
    let wanted = (TextHash::for_tag(NAME_TAG), TextHash::new(name));
    row.attributes
        .properties
        .as_deref()
        .into_iter()
        .flatten()
        .any(|property| (property.name, property.value) == wanted)
}

fn is_ip_range(value: &Value) -> bool {
    let first = value.elements().first().unwrap_or(value);
    let range = first.as_text().and_then(|text| text.parse::<IpNet>().ok());
    // `0.0.0.0/0` can appear in any route or rule, so it doesn't identify anything.
    range.is_some_and(|range| range.prefix_len() > 0)
}

/// Whether the provider generated `name` from `prefix`. The suffix has to be checked too, because a
/// hand-written name can also start with `logs-`.
fn is_generated_from(name: &str, prefix: &Value) -> bool {
    let suffix = prefix.as_text().and_then(|text| name.strip_prefix(text));
    suffix.is_some_and(|it| {
        it.len() >= GENERATED_DIGITS && it.bytes().all(|it| it.is_ascii_hexdigit())
    })
}

/// The result of searching for the new item that corresponds to an old one.
pub(super) enum Pairing<'n, New> {
    None,
    One(&'n New, Similarity),
    Unknown,
}

/// Pairs each old item with a new one, provided that each is the other's single best match. The
/// result has one entry per old item.
pub(super) fn pair<'n, Old, New>(
    evaluations: &Evaluations,
    old: &[Old],
    new: &'n [New],
    compare: impl Fn(&Old, &New) -> Option<Similarity>,
) -> Vec<Pairing<'n, New>> {
    if !Limit::ResourcePairs.allows(old.len().saturating_mul(new.len())) {
        evaluations
            .with_defaults
            .report_stack_limit(Limit::ResourcePairs);
        return old.iter().map(|_| Pairing::Unknown).collect();
    }
    let compare_all = |old| new.iter().map(|new| compare(old, new)).collect::<Vec<_>>();
    let table: Vec<_> = old.iter().map(compare_all).collect();
    let choose = |row: &Vec<Option<Similarity>>| {
        let best = row
            .iter()
            .enumerate()
            .max_by_key(|(_, similarity)| **similarity);
        let Some((column, &Some(best))) = best else {
            return Pairing::None;
        };
        let others = table.iter().map(|other| other[column]);
        let ties = others
            .clone()
            .chain(row.iter().copied())
            .filter(|other| *other == Some(best));
        // The pair itself appears in `ties` twice: once for its row of the table and once for its
        // column.
        if others.max() > Some(Some(best)) {
            Pairing::None
        } else if best.has_unknown_name || ties.count() > 2 {
            Pairing::Unknown
        } else {
            Pairing::One(&new[column], best)
        }
    };
    table.iter().map(choose).collect()
}
