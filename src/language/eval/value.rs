//! Values and where each of them was written.
//!
//! Values are cheap to clone: everything that can be large is shared.

use std::cell::RefCell;
use std::hash::{Hash, Hasher};
use std::mem;
use std::ops::{BitOr, BitOrAssign};
use std::path::Path;
use std::sync::Arc;

use compact_str::CompactString;
use gantrycd_base::files::path_text;
use gantrycd_base::text::Span;
use serde::{Deserialize, Deserializer, Serialize};
use unicode_normalization::{IsNormalized, UnicodeNormalization, is_nfc_quick};

use super::children::Children;
use super::composition::Composition;
use super::convert::{convert, to_bool};
use super::hashed_keys::HashedEntries;
use super::number::Number;
use super::types::Type;
use super::unconverted::Unconverted;

/// The result of an expression.
#[derive(Clone, PartialEq, Hash, Debug)]
pub struct Value {
    /// The value without its marks.
    pub data: ValueData,
    /// The marks of the value itself. Its elements can have more.
    pub marks: Marks,
    /// Where it was written.
    pub origin: Option<ValueOrigin>,
}

/// Marks of a value, which pass to every value computed from it.
#[derive(Clone, Copy, PartialEq, Hash, Default, Debug)]
pub struct Marks(u64);

impl Marks {
    /// Terraform hides the value.
    pub const SENSITIVE: Self = Self(1);

    /// The value depends on a root variable whose value is unknown.
    pub const UNKNOWN_INPUT: Self = Self(2);

    /// Returns the mark of a value that depends on the unknown reference with this number. Only the
    /// first 62 have a mark.
    pub fn unknown_reference(number: usize) -> Self {
        Self(4_u64.checked_shl(number as u32).unwrap_or(0))
    }

    /// Whether Terraform hides the value.
    pub fn is_sensitive(self) -> bool {
        self.only_sensitive() != Self::default()
    }

    /// Drops the marks of unknown references and inputs.
    pub(super) fn only_sensitive(self) -> Self {
        Self(self.0 & Self::SENSITIVE.0)
    }

    /// Keeps only the marks of unknown references and inputs.
    pub(super) fn only_references(self) -> Self {
        Self(self.0 & !Self::SENSITIVE.0)
    }

    pub fn has_unknown_input(self) -> bool {
        self.0 & Self::UNKNOWN_INPUT.0 != 0
    }

    /// Whether the value depends on an unknown reference that has a mark.
    pub fn has_references(self) -> bool {
        self.0 & !(Self::SENSITIVE.0 | Self::UNKNOWN_INPUT.0) != 0
    }

    /// The numbers of the unknown references that the value depends on.
    pub fn reference_numbers(self) -> impl Iterator<Item = usize> {
        (0..62).filter(move |number| self.0 & Self::unknown_reference(*number).0 != 0)
    }
}

impl BitOr for Marks {
    type Output = Self;

    fn bitor(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }
}

impl BitOrAssign for Marks {
    fn bitor_assign(&mut self, other: Self) {
        *self = *self | other;
    }
}

impl FromIterator<Marks> for Marks {
    fn from_iter<T: IntoIterator<Item = Marks>>(marks: T) -> Self {
        marks.into_iter().fold(Self::default(), BitOr::bitor)
    }
}

/// A value without its marks.
#[derive(Clone, PartialEq, Hash, Debug)]
pub enum ValueData {
    /// `null` of some type.
    Null(Type),
    /// `true` or `false`
    Bool(bool),
    /// A number.
    Number(Number),
    /// A text in Unicode normalization form C.
    Text(Arc<str>),
    /// `[a, b]`
    Tuple(Children<Value>),
    /// Elements of one type.
    List(Type, Children<Value>),
    /// Distinct elements of one type, in Terraform's order.
    Set(Type, Children<Value>),
    /// Entries of one type, sorted by key.
    Map(Type, Children<ValueEntry>),
    /// `{ a = b }`, sorted by key.
    Object(Children<ValueEntry>),
    /// An object or a map of which only a part is known.
    Partial(Arc<PartialObject>),
    /// A value that is not known. Its type can be known.
    Unknown(Type),
}

/// The known part of a value that is an object or a map.
#[derive(Clone, PartialEq, Hash, Debug)]
pub struct PartialObject {
    /// Entries that certainly exist, sorted by key. Their values can be unknown.
    pub(crate) entries: Children<ValueEntry>,
    /// Other keys that may exist, sorted.
    pub(crate) possible_keys: Arc<[Arc<str>]>,
    /// Whether there may be keys that are in neither list.
    pub(crate) may_have_more: bool,
    /// All entries, if only the hashes of their keys are known. Both lists are then empty.
    pub(super) hashed_entries: Option<HashedEntries>,
}

impl PartialObject {
    /// Whether the entries are complete.
    pub fn all_keys_known(&self) -> bool {
        !self.may_have_more && self.possible_keys.is_empty()
    }

    /// A value with other entries and the same uncertainty.
    pub(super) fn with_entries(&self, entries: Children<ValueEntry>) -> ValueData {
        ValueData::Partial(Arc::new(Self {
            entries,
            possible_keys: self.possible_keys.clone(),
            may_have_more: self.may_have_more,
            hashed_entries: self.hashed_entries.clone(),
        }))
    }
}

/// One entry of an object or a map.
#[derive(Clone, PartialEq, Hash, Debug)]
pub struct ValueEntry {
    /// The key.
    pub key: Arc<str>,
    /// Where the key was written.
    pub key_location: Option<Location>,
    /// The value.
    pub value: Value,
}

/// A range of text in a file.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Location {
    /// The file.
    #[serde(deserialize_with = "read_shared_path")]
    pub path: Arc<Path>,
    /// The range in bytes.
    pub span: Span,
}

/// Deserializes a path, and shares it with the previous one if they are equal. Consecutive
/// locations in the cache mostly have one file. A copy of its path for each would take a twelfth of
/// the memory.
fn read_shared_path<'de, D: Deserializer<'de>>(input: D) -> Result<Arc<Path>, D::Error> {
    thread_local!(static LAST: RefCell<Arc<Path>> = RefCell::new(Path::new("").into()));
    let path = Box::<Path>::deserialize(input)?;
    Ok(LAST.with_borrow_mut(|last| {
        if last.as_os_str() != path.as_os_str() {
            *last = path.into();
        }
        last.clone()
    }))
}

impl Location {
    /// A span of a file.
    pub fn new(path: &Arc<Path>, span: Span) -> Self {
        Self {
            path: path.clone(),
            span,
        }
    }
}

/// Where a value was written, and the references that led to it.
#[derive(Clone, PartialEq, Debug)]
pub struct ValueOrigin {
    /// The literal, without quotes unless it is empty, or the expression that computed the value.
    pub location: Location,
    /// The last reference that the value passed through.
    pub last_reference: Option<Arc<ReferenceStep>>,
    /// Whether an expression computed the value, so that it is written nowhere.
    pub is_computed: bool,
    /// The pieces of a text that may be code, if the [`Scope`](super::Scope) asks for them.
    pub composition: Option<Arc<Composition>>,
    /// The written value, if only its conversion to an unknown type has made it unknown.
    pub unconverted: Option<Unconverted>,
}

/// Leaves out earlier references and pieces, which can be too many for a recursion.
impl Hash for ValueOrigin {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        let reference = self.last_reference.as_ref().map(|step| &step.location);
        (
            &self.location,
            reference,
            self.is_computed,
            self.unconverted,
        )
            .hash(hasher);
    }
}

/// A reference that a value passed through.
#[derive(PartialEq, Debug)]
pub struct ReferenceStep {
    /// The reference as written: `local.tags`, `var.realm`.
    pub reference: CompactString,
    /// Where it was written.
    pub location: Location,
    /// The reference that the value passed through before.
    pub previous: Option<Arc<ReferenceStep>>,
}

impl Drop for ReferenceStep {
    /// Uses a loop, because a chain of references can be too long for recursion.
    fn drop(&mut self) {
        let mut previous = self.previous.take();
        while let Some(mut step) = previous.and_then(Arc::into_inner) {
            previous = step.previous.take();
        }
    }
}

/// The result of looking up a key.
#[derive(Clone, Copy, Debug)]
pub enum KeyLookup<'a> {
    /// The key exists.
    Entry(&'a ValueEntry),
    /// The key does not exist.
    Absent,
    /// The key may exist.
    Unknown,
}

impl ValueOrigin {
    /// The origin of a literal.
    pub fn literal(location: Location) -> Self {
        Self {
            location,
            last_reference: None,
            is_computed: false,
            composition: None,
            unconverted: None,
        }
    }

    /// The origin of a value that the text at `location` only leads to.
    pub fn computed(location: Location) -> Self {
        Self {
            is_computed: true,
            ..Self::literal(location)
        }
    }

    /// The references that the value passed through, the last one first.
    pub fn references(&self) -> impl Iterator<Item = &ReferenceStep> {
        std::iter::successors(self.last_reference.as_deref(), |it| it.previous.as_deref())
    }
}

impl From<ValueData> for Value {
    fn from(data: ValueData) -> Self {
        Self {
            data,
            marks: Marks::default(),
            origin: None,
        }
    }
}

impl From<Number> for Value {
    fn from(number: Number) -> Self {
        ValueData::Number(number).into()
    }
}

impl Value {
    /// A value of unknown type.
    pub fn unknown() -> Self {
        Self::unknown_of(Type::Unknown)
    }

    /// An unknown value of this type.
    pub fn unknown_of(ty: Type) -> Self {
        ValueData::Unknown(ty).into()
    }

    /// `null`
    pub fn null(ty: Type) -> Self {
        ValueData::Null(ty).into()
    }

    /// A text, normalized as Terraform does.
    pub fn text(text: &str) -> Self {
        ValueData::Text(normalize_text(text)).into()
    }

    /// A path as Terraform and Terragrunt write it, with `/` on every system. Unknown if it is not UTF-8.
    pub fn path(path: &Path) -> Self {
        match path.to_str() {
            Some(_) => Self::text(&path_text(path)),
            None => Self::unknown(),
        }
    }

    /// `true` or `false`
    pub fn bool(value: bool) -> Self {
        ValueData::Bool(value).into()
    }

    /// A whole number.
    pub fn integer(value: i64) -> Self {
        Number::integer(value).into()
    }

    /// `[a, b]`
    pub fn tuple(elements: impl Into<Vec<Value>>) -> Self {
        ValueData::Tuple(Children::from(elements.into())).into()
    }

    /// A list of texts.
    pub fn texts<'a>(texts: impl IntoIterator<Item = &'a str>) -> Self {
        ValueData::List(Type::Text, texts.into_iter().map(Value::text).collect()).into()
    }

    /// An object with entries in any order. The last of several entries with one key counts.
    pub fn object(entries: Vec<ValueEntry>) -> Self {
        ValueData::Object(sort_entries(entries)).into()
    }

    /// An object or a map with these entries and perhaps more.
    pub fn partial(entries: Vec<ValueEntry>, may_have_more: bool) -> Self {
        ValueData::Partial(Arc::new(PartialObject {
            entries: sort_entries(entries),
            possible_keys: Arc::default(),
            may_have_more,
            hashed_entries: None,
        }))
        .into()
    }

    /// Adds the entries of `defaults` that an object lacks. Any other value stays as it is.
    pub fn with_default_entries(self, defaults: &Self) -> Self {
        let ValueData::Object(own) = &self.data else {
            return self;
        };
        let entries = [defaults.entries(), &own[..]].concat();
        if defaults.is_known() {
            Self::object(entries)
        } else {
            Self::partial(entries, true)
        }
    }

    /// The same value with another origin.
    pub fn with_origin(self, origin: ValueOrigin) -> Self {
        Self {
            origin: Some(origin),
            ..self
        }
    }

    /// Other data with the same marks.
    pub(super) fn with_data(&self, data: ValueData) -> Self {
        Self {
            data,
            marks: self.marks,
            origin: self.origin.clone(),
        }
    }

    /// The same value, but nothing in it is sensitive.
    pub fn to_nonsensitive(&self) -> Self {
        self.map_all(&mut |value| Value {
            marks: value.marks.only_references(),
            ..value
        })
    }

    /// The same value with more marks.
    pub fn with_marks(self, marks: Marks) -> Self {
        Self {
            marks: self.marks | marks,
            ..self
        }
    }

    /// Whether Terraform hides it.
    pub fn is_sensitive(&self) -> bool {
        self.marks.is_sensitive()
    }

    /// Whether it is `null`.
    pub fn is_null(&self) -> bool {
        matches!(self.data, ValueData::Null(_))
    }

    /// Whether it is certainly a text, a number or a bool. It can be unknown.
    pub fn is_primitive(&self) -> bool {
        match &self.data {
            ValueData::Bool(_) | ValueData::Number(_) | ValueData::Text(_) => true,
            ValueData::Unknown(ty) => ty.is_primitive(),
            _ => false,
        }
    }

    /// Whether it certainly has elements or keys, perhaps none. It can be unknown.
    pub fn is_collection(&self) -> bool {
        let may_be_null = matches!(
            self.data,
            ValueData::Null(_) | ValueData::Unknown(Type::Unknown | Type::Any)
        );
        !may_be_null && !self.is_primitive()
    }

    /// Whether it is known. Its elements can still be unknown.
    pub fn is_known(&self) -> bool {
        !matches!(self.data, ValueData::Unknown(_) | ValueData::Partial(_))
    }

    /// Whether it and everything in it is known.
    pub fn is_wholly_known(&self) -> bool {
        !self.contents().has_unknown
    }

    /// Whether it is a set whose elements may turn out to be equal, so that it has fewer.
    pub(super) fn is_uncertain_set(&self) -> bool {
        matches!(self.data, ValueData::Set(..)) && self.child_count() > 1 && !self.is_wholly_known()
    }

    /// The marks of it and of everything in it.
    pub fn all_marks(&self) -> Marks {
        self.contents().marks
    }

    /// The marks of its unknown parts, and of the values around them. A known part can have the marks of an
    /// unknown value too, for example of the object that it was selected from.
    pub fn marks_of_unknown_parts(&self) -> Marks {
        if self.is_wholly_known() {
            return Marks::default();
        }
        let inner = self.children().map(Value::marks_of_unknown_parts);
        inner.collect::<Marks>() | self.marks
    }

    /// Replaces its unknown parts with those of `other`, another source for the same value. Secrets stay
    /// hidden.
    pub fn completed_by(&self, other: &Self) -> Self {
        if matches!(self.data, ValueData::Unknown(_)) && other.is_known() {
            return other.clone().with_marks(self.marks);
        }
        let has_same_length = self.elements().len() == other.elements().len();
        let mut elements = other.elements().iter().filter(|_| has_same_length);
        let mut entries = self.entries().iter().map(|it| other.entry_value(&it.key));
        self.with_data(self.map_children(&mut |child| {
            match entries.next().unwrap_or_else(|| elements.next()) {
                Some(other) => child.completed_by(other),
                None => child.clone(),
            }
        }))
    }

    /// Its known texts, at any depth.
    pub fn list_texts(&self) -> Vec<&str> {
        let inner = self.children().flat_map(Value::list_texts);
        self.as_text().into_iter().chain(inner).collect()
    }

    /// The elements, or the values of the entries.
    pub fn children(&self) -> impl Iterator<Item = &Value> {
        let values = self.entries().iter().map(|entry| &entry.value);
        self.elements().iter().chain(values)
    }

    /// The location of its text, or else that of its first element.
    pub fn first_location(&self) -> Option<&Location> {
        let own = self.origin.as_ref().map(|origin| &origin.location);
        own.or_else(|| self.children().find_map(Self::first_location))
    }

    /// The elements of a tuple, a list or a set.
    pub fn elements(&self) -> &[Value] {
        self.element_list().map_or(&[], |elements| elements)
    }

    /// The known entries of an object or a map.
    pub fn entries(&self) -> &[ValueEntry] {
        self.entry_list().map_or(&[], |entries| entries)
    }

    /// Looks up a key. Values other than objects and maps have no keys.
    pub fn get(&self, key: &str) -> KeyLookup<'_> {
        if let Some(position) = self.entry_list().and_then(|it| it.position_of(key)) {
            return KeyLookup::Entry(&self.entries()[position]);
        }
        let may_exist = match &self.data {
            ValueData::Partial(partial) => {
                if let Some(entries) = &partial.hashed_entries {
                    return entries.get(key);
                }
                let mut possible_keys = partial.possible_keys.iter();
                partial.may_have_more || possible_keys.any(|possible| **possible == *key)
            }
            ValueData::Unknown(ty @ Type::Object(_)) => ty.attribute(key).is_some(),
            ValueData::Unknown(_) => true,
            _ => false,
        };
        if may_exist {
            KeyLookup::Unknown
        } else {
            KeyLookup::Absent
        }
    }

    /// The value of a key that certainly exists.
    pub fn entry_value(&self, key: &str) -> Option<&Value> {
        match self.get(key) {
            KeyLookup::Entry(entry) => Some(&entry.value),
            KeyLookup::Absent | KeyLookup::Unknown => None,
        }
    }

    /// The text, if it is one.
    pub fn as_text(&self) -> Option<&str> {
        match &self.data {
            ValueData::Text(text) => Some(text),
            _ => None,
        }
    }

    /// The value as a text, converted if necessary. `None` if it is sensitive.
    pub fn to_visible_text(&self) -> Option<Arc<str>> {
        if let ValueData::Text(text) = &self.data {
            return (!self.is_sensitive()).then(|| text.clone());
        }
        match convert(self, &Type::Text).ok()?.data {
            ValueData::Text(text) if !self.is_sensitive() => Some(text),
            _ => None,
        }
    }

    /// The value as a `bool`, converted from text if necessary.
    pub fn as_bool(&self) -> Option<bool> {
        to_bool(self).ok()?
    }

    /// The value as a whole number, converted from text if necessary.
    pub fn as_integer(&self) -> Option<i64> {
        match &self.data {
            ValueData::Number(number) => number.as_integer(),
            ValueData::Text(text) => text.parse().ok(),
            _ => self.to_unconverted()?.as_integer(),
        }
    }

    /// Its type.
    pub fn ty(&self) -> Type {
        match &self.data {
            ValueData::Null(ty) | ValueData::Unknown(ty) => ty.clone(),
            ValueData::Bool(_) => Type::Bool,
            ValueData::Number(_) => Type::Number,
            ValueData::Text(_) => Type::Text,
            ValueData::Tuple(elements) => Type::Tuple(elements.iter().map(Value::ty).collect()),
            ValueData::List(element, _) => Type::list(element.clone()),
            ValueData::Set(element, _) => Type::set(element.clone()),
            ValueData::Map(element, _) => Type::map(element.clone()),
            ValueData::Object(entries) => {
                let types = entries.iter();
                Type::Object(
                    types
                        .map(|entry| (entry.key.clone(), entry.value.ty()))
                        .collect(),
                )
            }
            ValueData::Partial(_) => Type::Unknown,
        }
    }

    /// Applies `change` to everything in the value, then to the value itself.
    pub fn map_all(&self, change: &mut dyn FnMut(Value) -> Value) -> Value {
        let data = self.map_children(&mut |child| child.map_all(change));
        change(self.with_data(data))
    }

    /// The same data with `change` applied to each element and each entry's value.
    pub(super) fn map_children(&self, change: &mut dyn FnMut(&Value) -> Value) -> ValueData {
        let entries = self.entries().iter();
        match &self.data {
            ValueData::Tuple(elements) => ValueData::Tuple(elements.iter().map(change).collect()),
            ValueData::List(ty, elements) => {
                ValueData::List(ty.clone(), elements.iter().map(change).collect())
            }
            ValueData::Set(ty, elements) => {
                ValueData::Set(ty.clone(), elements.iter().map(change).collect())
            }
            ValueData::Map(ty, _) => {
                let entries = entries.map(|entry| entry.with_value(change(&entry.value)));
                ValueData::Map(ty.clone(), entries.collect())
            }
            ValueData::Object(_) => {
                let entries = entries.map(|entry| entry.with_value(change(&entry.value)));
                ValueData::Object(entries.collect())
            }
            ValueData::Partial(partial) => {
                let entries = entries.map(|entry| entry.with_value(change(&entry.value)));
                partial.with_entries(entries.collect())
            }
            data => data.clone(),
        }
    }

    /// Like [`Hash`], but a value that is only written elsewhere gives the same hash.
    pub fn hash_without_locations(&self, hasher: &mut impl Hasher) {
        let unconverted = self.origin.as_ref().and_then(|origin| origin.unconverted);
        (
            mem::discriminant(&self.data),
            self.marks,
            unconverted,
            self.child_count(),
        )
            .hash(hasher);
        match &self.data {
            ValueData::Tuple(_) | ValueData::Object(_) => {}
            ValueData::List(ty, _) | ValueData::Set(ty, _) | ValueData::Map(ty, _) => {
                ty.hash(hasher)
            }
            ValueData::Partial(partial) => partial.with_entries(Children::default()).hash(hasher),
            plain => plain.hash(hasher),
        }
        for entry in self.entries() {
            entry.key.hash(hasher);
        }
        for child in self.children() {
            child.hash_without_locations(hasher);
        }
    }

    /// Removes the marks at all levels. Returns the plain value and the removed marks.
    pub(crate) fn split_marks(&self) -> (Value, Marks) {
        let marks = self.all_marks();
        if marks == Marks::default() {
            return (self.clone(), marks);
        }
        let mut strip = |value: Value| Value {
            marks: Marks::default(),
            ..value
        };
        (self.map_all(&mut strip), marks)
    }
}

impl ValueEntry {
    /// An entry whose key is written nowhere.
    pub fn new(key: &str, value: Value) -> Self {
        Self {
            key: normalize_text(key),
            key_location: None,
            value,
        }
    }

    /// The same key with another value.
    pub fn with_value(&self, value: Value) -> Self {
        Self {
            key: self.key.clone(),
            key_location: self.key_location.clone(),
            value,
        }
    }

    /// The key as a value.
    pub(super) fn key_value(&self) -> Value {
        Value {
            data: ValueData::Text(self.key.clone()),
            marks: Marks::default(),
            origin: self.key_location.clone().map(ValueOrigin::literal),
        }
    }
}

/// Sorts entries by key and keeps the last one of each key.
fn sort_entries(mut entries: Vec<ValueEntry>) -> Children<ValueEntry> {
    if !entries.is_sorted_by(|a, b| a.key < b.key) {
        entries.reverse();
        entries.sort_by(|a, b| a.key.cmp(&b.key));
        entries.dedup_by(|a, b| a.key == b.key);
    }
    entries.into()
}

/// Normalizes a text to NFC, as Terraform does. See
/// <https://github.com/zclconf/go-cty/blob/v1.16.0/cty/value_init.go#L99>.
fn normalize_text(text: &str) -> Arc<str> {
    if text.is_ascii() || is_nfc_quick(text.chars()) == IsNormalized::Yes {
        return text.into();
    }
    text.nfc().collect::<String>().into()
}
