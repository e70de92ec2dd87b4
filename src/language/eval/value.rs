//! The values that HCL expressions evaluate to.
//!
//! As in Terraform, a [`Value`] can be unknown or sensitive. It also records its origin: where it
//! was written, and which references it passed through. This lets a finding about a tag point at
//! the string in a `locals` block, for example. Objects can be partly known, so that one unknown
//! key doesn't hide the other entries.
//!
//! Values are cheap to clone, because anything that can be large is reference-counted.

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
use super::composition::TextPiece;
use super::convert::{convert, to_bool};
use super::hashed_keys::HashedEntries;
use super::known_parts::KnownParts;
use super::number::Number;
use super::types::Type;
use super::unconverted::Unconverted;

/// The result of evaluating an expression.
#[derive(Clone, PartialEq, Hash, Debug)]
pub struct Value {
    /// The content of the value, without its marks or origin.
    pub data: ValueData,
    /// The marks on the value itself. Nested values may have additional marks.
    pub marks: Marks,
    /// Where the value was written or computed.
    pub origin: Option<ValueOrigin>,
    /// What is known about the value if it is unknown or sensitive. See [`Self::to_partial_text`].
    pub known_parts: Option<Arc<KnownParts>>,
}

/// A set of flags that propagate from a value to the values computed from it. They record whether
/// the value is sensitive, and which unknown inputs and references it depends on.
#[derive(Clone, Copy, PartialEq, Hash, Default, Debug)]
pub struct Marks(u64);

impl Marks {
    /// The value is sensitive and must not be displayed.
    pub const SENSITIVE: Self = Self(1);

    /// The value depends on a root module variable whose value is unknown.
    pub const UNKNOWN_INPUT: Self = Self(2);

    /// The value comes from a file outside the repository. It is treated as sensitive, but the code
    /// can't undo that with `nonsensitive`.
    pub const EXTERNAL: Self = Self(4);

    const FIRST_REFERENCE: u64 = 8;

    /// Returns the mark for values that depend on the unknown reference with this number. There is
    /// only room for 61 references, so later ones produce an empty mark.
    pub fn unknown_reference(number: usize) -> Self {
        Self(Self::FIRST_REFERENCE.unbounded_shl(number as u32))
    }

    /// Whether the value must not be displayed.
    pub fn is_sensitive(self) -> bool {
        self.only_sensitive() != Self::default()
    }

    pub fn is_external(self) -> bool {
        self.0 & Self::EXTERNAL.0 != 0
    }

    /// Keeps only the marks that hide a value.
    pub(super) fn only_sensitive(self) -> Self {
        Self(self.0 & (Self::SENSITIVE.0 | Self::EXTERNAL.0))
    }

    pub(super) fn without(self, other: Self) -> Self {
        Self(self.0 & !other.0)
    }

    pub fn has_unknown_input(self) -> bool {
        self.0 & Self::UNKNOWN_INPUT.0 != 0
    }

    /// Whether the mark for any unknown reference is set.
    pub fn has_references(self) -> bool {
        self.0 >= Self::FIRST_REFERENCE
    }

    /// Iterates over the numbers of the unknown references whose marks are set.
    pub fn reference_numbers(self) -> impl Iterator<Item = usize> {
        (0..61).filter(move |number| self.0 & Self::unknown_reference(*number).0 != 0)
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

/// The content of a [`Value`], without its marks or origin.
#[derive(Clone, PartialEq, Hash, Debug)]
pub enum ValueData {
    /// A `null` of the given type.
    Null(Type),
    /// `true` or `false`
    Bool(bool),
    Number(Number),
    /// A string in Unicode normalization form C.
    Text(Arc<str>),
    /// `[a, b]`
    Tuple(Children<Value>),
    /// A list, with its element type.
    List(Type, Children<Value>),
    /// A set, with its element type. The elements are deduplicated and in Terraform's order.
    Set(Type, Children<Value>),
    /// A map, with its element type. The entries are sorted by key.
    Map(Type, Children<ValueEntry>),
    /// An object such as `{ a = b }`. The entries are sorted by key.
    Object(Children<ValueEntry>),
    /// An object or map that is only partly known.
    Partial(Arc<PartialObject>),
    /// An unknown value, whose type may still be known.
    Unknown(Type),
}

/// What is known about a partly known object or map.
#[derive(Clone, PartialEq, Hash, Debug)]
pub struct PartialObject {
    /// The entries that definitely exist, sorted by key. Their values may be unknown.
    pub(crate) entries: Children<ValueEntry>,
    /// Additional keys that may or may not exist, in sorted order.
    pub(crate) possible_keys: Arc<[Arc<str>]>,
    /// Whether there may be keys beyond those in `entries` and `possible_keys`.
    pub(crate) may_have_more: bool,
    /// All entries, if only the hashes of their keys are known. In that case, `entries` and
    /// `possible_keys` are empty.
    pub(super) hashed_entries: Option<HashedEntries>,
}

impl PartialObject {
    /// Whether `entries` lists every key of the object.
    pub fn all_keys_known(&self) -> bool {
        !self.may_have_more && self.possible_keys.is_empty()
    }

    /// Returns a partial object with different `entries`, but the same information about additional
    /// keys.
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
    pub key: Arc<str>,
    /// Where the key was written.
    pub key_location: Option<Location>,
    pub value: Value,
}

/// A byte range in a specific file.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Location {
    #[serde(deserialize_with = "read_shared_path")]
    pub path: Arc<Path>,
    pub span: Span,
}

/// Deserializes a path, reusing the previous path's allocation if they are equal. Consecutive
/// locations in the cache are usually in the same file, and a separate copy of the path for each
/// would account for about a twelfth of memory use.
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
    pub fn new(path: &Arc<Path>, span: Span) -> Self {
        Self {
            path: path.clone(),
            span,
        }
    }
}

/// Where a value was written, and the references it passed through on its way to the current
/// expression.
#[derive(Clone, PartialEq, Debug)]
pub struct ValueOrigin {
    /// The literal, or the expression that computed the value. A string literal's location excludes
    /// the quotes, unless the string is empty.
    pub location: Location,
    /// The most recent reference that the value passed through.
    pub last_reference: Option<Arc<ReferenceStep>>,
    /// Whether the value was computed by an expression instead of being written as a literal.
    pub is_computed: bool,
    /// The pieces of a string that may become generated code, with nested templates flattened.
    pub pieces: Option<Arc<Vec<TextPiece>>>,
    /// The original value, if it only became unknown by being converted to an unknown type.
    pub unconverted: Option<Unconverted>,
}

/// Skips earlier references and the pieces, which can be too long to hash recursively.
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

/// One link in the chain of references that a value passed through.
#[derive(PartialEq, Debug)]
pub struct ReferenceStep {
    /// The reference as written, such as `local.tags` or `var.realm`.
    pub reference: CompactString,
    /// Where the reference was written.
    pub location: Location,
    /// The reference that the value passed through before this one.
    pub previous: Option<Arc<ReferenceStep>>,
}

impl Drop for ReferenceStep {
    /// Drops the chain iteratively, because a long one could overflow the stack.
    fn drop(&mut self) {
        let mut previous = self.previous.take();
        while let Some(mut step) = previous.and_then(Arc::into_inner) {
            previous = step.previous.take();
        }
    }
}

/// The result of looking up a key in a value.
#[derive(Clone, Copy, Debug)]
pub enum KeyLookup<'a> {
    /// The key exists.
    Entry(&'a ValueEntry),
    /// The key does not exist.
    Absent,
    /// The key may or may not exist.
    Unknown,
}

impl ValueOrigin {
    /// Creates the origin of a literal written at `location`.
    pub fn literal(location: Location) -> Self {
        Self {
            location,
            last_reference: None,
            is_computed: false,
            pieces: None,
            unconverted: None,
        }
    }

    /// Creates the origin of a value computed by the expression at `location`.
    pub fn computed(location: Location) -> Self {
        Self {
            is_computed: true,
            ..Self::literal(location)
        }
    }

    /// Iterates over the references that the value passed through, most recent first.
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
            known_parts: None,
        }
    }
}

impl From<Number> for Value {
    fn from(number: Number) -> Self {
        ValueData::Number(number).into()
    }
}

impl Value {
    /// Creates an unknown value whose type is unknown too.
    pub fn unknown() -> Self {
        Self::unknown_of(Type::Unknown)
    }

    /// Creates an unknown value of type `ty`.
    pub fn unknown_of(ty: Type) -> Self {
        ValueData::Unknown(ty).into()
    }

    /// Creates a `null` of type `ty`.
    pub fn null(ty: Type) -> Self {
        ValueData::Null(ty).into()
    }

    /// Creates a string, applying the same Unicode normalization as Terraform.
    pub fn text(text: &str) -> Self {
        ValueData::Text(normalize_text(text)).into()
    }

    /// Creates a string from a path, with `/` as the separator on every platform, as Terraform and
    /// Terragrunt do. The value is unknown if the path isn't valid UTF-8.
    pub fn path(path: &Path) -> Self {
        match path.to_str() {
            Some(_) => Self::text(&path_text(path)),
            None => Self::unknown(),
        }
    }

    pub fn bool(value: bool) -> Self {
        ValueData::Bool(value).into()
    }

    pub fn integer(value: i64) -> Self {
        Number::integer(value).into()
    }

    pub fn tuple(elements: impl Into<Vec<Value>>) -> Self {
        ValueData::Tuple(Children::from(elements.into())).into()
    }

    /// Creates a `list(string)`.
    pub fn texts<'a>(texts: impl IntoIterator<Item = &'a str>) -> Self {
        ValueData::List(Type::Text, texts.into_iter().map(Value::text).collect()).into()
    }

    /// Creates an object from entries in any order. If a key is repeated, the last entry wins.
    pub fn object(entries: Vec<ValueEntry>) -> Self {
        ValueData::Object(sort_entries(entries)).into()
    }

    /// Creates a partly known object or map. `may_have_more` says whether it might have keys beyond
    /// `entries`.
    pub fn partial(entries: Vec<ValueEntry>, may_have_more: bool) -> Self {
        ValueData::Partial(Arc::new(PartialObject {
            entries: sort_entries(entries),
            possible_keys: Arc::default(),
            may_have_more,
            hashed_entries: None,
        }))
        .into()
    }

    /// Forgets the values of `keys` in an object or map, and whether they exist at all. Any other
    /// value becomes unknown.
    pub fn with_uncertain_keys(&self, keys: &[Box<str>]) -> Self {
        let (possible, may_have_more) = match &self.data {
            ValueData::Object(_) | ValueData::Map(..) => (&[][..], false),
            ValueData::Partial(it) if it.hashed_entries.is_none() => {
                (&it.possible_keys[..], it.may_have_more)
            }
            _ => return Self::unknown().with_marks(self.marks),
        };
        let mut possible_keys = possible.to_vec();
        possible_keys.extend(keys.iter().map(|key| Arc::from(&**key)));
        possible_keys.sort();
        possible_keys.dedup();
        let mut entries = self.entries().to_vec();
        entries.retain(|entry| !possible_keys.contains(&entry.key));
        let partial = PartialObject {
            entries: sort_entries(entries),
            possible_keys: possible_keys.into(),
            may_have_more,
            hashed_entries: None,
        };
        Self::from(ValueData::Partial(Arc::new(partial))).with_marks(self.marks)
    }

    /// Adds the entries of `defaults` that are missing from this object. Values other than objects
    /// are returned unchanged.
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

    /// Replaces the value's origin.
    pub fn with_origin(self, origin: ValueOrigin) -> Self {
        Self {
            origin: Some(origin),
            ..self
        }
    }

    /// Returns a value with different data, but the same marks and origin.
    pub(super) fn with_data(&self, data: ValueData) -> Self {
        Self {
            data,
            marks: self.marks,
            origin: self.origin.clone(),
            known_parts: self.known_parts.clone(),
        }
    }

    /// Returns a copy with the sensitive mark removed at every level.
    pub fn to_nonsensitive(&self) -> Self {
        self.without_marks(Marks::SENSITIVE)
    }

    /// Returns a copy with `marks` removed at every level.
    pub fn without_marks(&self, marks: Marks) -> Self {
        self.map_all(&mut |value| Value {
            marks: value.marks.without(marks),
            ..value
        })
    }

    /// Adds `marks` to the value's existing marks.
    pub fn with_marks(self, marks: Marks) -> Self {
        Self {
            marks: self.marks | marks,
            ..self
        }
    }

    /// Whether the value itself is marked as sensitive. Nested values aren't checked.
    pub fn is_sensitive(&self) -> bool {
        self.marks.is_sensitive()
    }

    pub fn is_null(&self) -> bool {
        matches!(self.data, ValueData::Null(_))
    }

    /// Whether the value is a string, number or bool, including an unknown value of one of those
    /// types.
    pub fn is_primitive(&self) -> bool {
        match &self.data {
            ValueData::Bool(_) | ValueData::Number(_) | ValueData::Text(_) => true,
            ValueData::Unknown(ty) => ty.is_primitive(),
            _ => false,
        }
    }

    /// Whether the value is a (possibly empty) list, set, tuple, map or object, including an
    /// unknown value of one of those types.
    pub fn is_collection(&self) -> bool {
        let may_be_null = matches!(
            self.data,
            ValueData::Null(_) | ValueData::Unknown(Type::Unknown | Type::Any)
        );
        !may_be_null && !self.is_primitive()
    }

    /// Whether the value is known at the top level. Its elements may still be unknown.
    pub fn is_known(&self) -> bool {
        !matches!(self.data, ValueData::Unknown(_) | ValueData::Partial(_))
    }

    /// Whether the value and everything nested in it is known.
    pub fn is_wholly_known(&self) -> bool {
        !self.contents().has_unknown
    }

    /// Whether this is a set of uncertain size, because its unknown elements may turn out to be
    /// duplicates.
    pub(super) fn is_uncertain_set(&self) -> bool {
        matches!(self.data, ValueData::Set(..)) && self.child_count() > 1 && !self.is_wholly_known()
    }

    /// The combined marks of the value and everything nested in it.
    pub fn all_marks(&self) -> Marks {
        self.contents().marks
    }

    /// The combined marks of the value's unknown parts, and of the collections that contain them.
    ///
    /// Known parts are skipped because they can carry the marks of an unknown value too, such as
    /// the object they were selected from.
    pub fn marks_of_unknown_parts(&self) -> Marks {
        if self.is_wholly_known() {
            return Marks::default();
        }
        let inner = self.children().map(Value::marks_of_unknown_parts);
        inner.collect::<Marks>() | self.marks
    }

    /// Fills in the unknown parts of this value from `other`, which is another source for the same
    /// value. The replaced parts keep their marks, so secrets stay hidden.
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

    /// Collects all known strings in the value, at any depth.
    pub fn list_texts(&self) -> Vec<&str> {
        let inner = self.children().flat_map(Value::list_texts);
        self.as_text().into_iter().chain(inner).collect()
    }

    /// Iterates over the elements of a sequence, or the values of an object or map.
    pub fn children(&self) -> impl Iterator<Item = &Value> {
        let values = self.entries().iter().map(|entry| &entry.value);
        self.elements().iter().chain(values)
    }

    /// Returns the value's own location, falling back to the first nested value that has one.
    pub fn first_location(&self) -> Option<&Location> {
        let own = self.origin.as_ref().map(|origin| &origin.location);
        own.or_else(|| self.children().find_map(Self::first_location))
    }

    /// The elements of a tuple, list or set. Empty for other values.
    pub fn elements(&self) -> &[Value] {
        self.element_list().map_or(&[], |elements| elements)
    }

    /// The known entries of an object or map. Empty for other values.
    pub fn entries(&self) -> &[ValueEntry] {
        self.entry_list().map_or(&[], |entries| entries)
    }

    /// Looks up a key in an object or map. For other known values, every key is absent.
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

    /// Returns the value for `key`, if the key is known to exist.
    pub fn entry_value(&self, key: &str) -> Option<&Value> {
        match self.get(key) {
            KeyLookup::Entry(entry) => Some(&entry.value),
            KeyLookup::Absent | KeyLookup::Unknown => None,
        }
    }

    /// Returns the content if this is a known string.
    pub fn as_text(&self) -> Option<&str> {
        match &self.data {
            ValueData::Text(text) => Some(text),
            _ => None,
        }
    }

    /// Converts the value to a string. Returns `None` if it is sensitive, unknown, null or not
    /// convertible.
    pub fn to_visible_text(&self) -> Option<Arc<str>> {
        if let ValueData::Text(text) = &self.data {
            return (!self.is_sensitive()).then(|| text.clone());
        }
        match convert(self, &Type::Text).ok()?.data {
            ValueData::Text(text) if !self.is_sensitive() => Some(text),
            _ => None,
        }
    }

    /// Returns the value as a `bool`, converting from a string if necessary.
    pub fn as_bool(&self) -> Option<bool> {
        to_bool(self).ok()?
    }

    /// Returns the value as an integer, converting from a string if necessary.
    pub fn as_integer(&self) -> Option<i64> {
        match &self.data {
            ValueData::Number(number) => number.as_integer(),
            ValueData::Text(text) => text.parse().ok(),
            _ => self.to_unconverted()?.as_integer(),
        }
    }

    /// The value's type. The type of a partly known object is `Type::Unknown`.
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

    /// Applies `change` bottom-up to every nested value, and finally to the value itself.
    pub fn map_all(&self, change: &mut dyn FnMut(Value) -> Value) -> Value {
        let data = self.map_children(&mut |child| child.map_all(change));
        change(self.with_data(data))
    }

    /// Returns the value's data with `change` applied to each element or entry value. Doesn't
    /// recurse.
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

    /// Like [`Hash`], but ignores source locations, so that moving a value within the configuration
    /// doesn't change its hash.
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

    /// Strips the marks at every level, and returns the unmarked value along with the marks that
    /// were removed.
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
    /// Creates an entry whose key has no source location.
    pub fn new(key: &str, value: Value) -> Self {
        Self {
            key: normalize_text(key),
            key_location: None,
            value,
        }
    }

    /// Returns an entry with the same key and a different value.
    pub fn with_value(&self, value: Value) -> Self {
        Self {
            key: self.key.clone(),
            key_location: self.key_location.clone(),
            value,
        }
    }

    /// Returns the key as a string value, whose origin is the key's location.
    pub(super) fn key_value(&self) -> Value {
        Value {
            origin: self.key_location.clone().map(ValueOrigin::literal),
            ..ValueData::Text(self.key.clone()).into()
        }
    }
}

/// Sorts entries by key. If a key is repeated, the last entry wins.
fn sort_entries(mut entries: Vec<ValueEntry>) -> Children<ValueEntry> {
    if !entries.is_sorted_by(|a, b| a.key < b.key) {
        entries.reverse();
        entries.sort_by(|a, b| a.key.cmp(&b.key));
        entries.dedup_by(|a, b| a.key == b.key);
    }
    entries.into()
}

/// Normalizes a string to NFC, as Terraform does. See
/// <https://github.com/zclconf/go-cty/blob/v1.16.0/cty/value_init.go#L99>.
fn normalize_text(text: &str) -> Arc<str> {
    if text.is_ascii() || is_nfc_quick(text.chars()) == IsNormalized::Yes {
        return text.into();
    }
    text.nfc().collect::<String>().into()
}
