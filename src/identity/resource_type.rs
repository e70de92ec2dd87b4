//! One row of `types.json`: everything that is known about a resource type.

pub(crate) mod schema_names;

use std::collections::BTreeMap;
use std::mem::take;
use std::sync::Arc;

use serde::Deserialize;

use super::behavior::{PlacementLookup, PlacementSource};
use super::deletion::Deletion;
use super::id_form::{FormMiss, IdForm};
use super::import::ImportRule;
use super::mention::{BindingAttributes, FurtherId, IdHash, ObjectPart, find_ids, hash_whole_id};
use super::naming::is_name_argument;
use super::overlap::{CLOUD_SCOPE, OverlapRole, OverlapRule, OverlapType};
use super::replacement::{ArgumentList, StableResults};
use super::search::{GENERATED_ATTRIBUTE, SearchType};
use super::tables::find_row;
use super::template::{
    KeyInput, KeySource, KeyValues, ValueTemplate, as_flag, at_path, known, normalize, split_path,
};
use super::{
    ArgumentLookup, DataSourceType, IdSource, IdentityKeys, Mode, OnConflict, PlacementPart,
    ProviderRules, RecordedName, RecordedNames, RowAttributes, SENSITIVE, StateRow, TagScheme,
};

/// The row of one type. Each field is optional.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ResourceType {
    /// The word for its objects in messages, if that is not the last word of the type.
    pub noun: Option<&'static str>,

    /// The attribute with the id, and then the others that the identity rules read. It is empty for
    /// a refused id, which can contain a ciphertext, a signature or the address of a person.
    id_from: Option<Vec<&'static str>>,
    /// For a type without an id of its own. Other types must not have it, because a state without
    /// Terraform identities must match one that has them.
    terraform_identity: Option<Box<IdentityKeys>>,
    /// The attribute in which its data source has the ARN, if that is not `arn`.
    pub data_arn: Option<&'static str>,
    /// Why its Terraform identity is never read.
    pub(super) unread_identity: Option<&'static str>,
    /// Why several objects can have one id. For AWS: the object that the `arn` belongs to. A type
    /// lacks this if only one resource can exist for each id, because two are then a real conflict.
    pub foreign_id: Option<&'static str>,
    /// Whether each of its objects is a scope, as a project is.
    pub is_scope: bool,
    /// Whether its id can have another account than its provider.
    pub(super) has_foreign_account: bool,

    /// The forms of its id. For a new object, the first one that fits the arguments counts.
    pub id: Vec<IdForm>,
    /// The form of the full id, if an import takes only the part that the cloud generates (`id`).
    generated_id: Option<Box<IdForm>>,
    /// The id that an `import` block takes, or why the type must not be imported.
    pub import: Option<Arc<ImportRule>>,
    /// The parts of the placement that the ids of its settings have, and its own id lacks.
    pub(super) id_lacks: Vec<PlacementPart>,
    /// The result of creating an object whose id exists. `None` if it is not known.
    on_conflict: Option<OnConflict>,
    /// Why no rule needs to look for a second resource with the same arguments.
    pub second_resource: Option<SecondResource>,
    /// If this argument is true, the provider adopts an object or takes a slot that exists.
    pub adopts_with: Option<&'static str>,
    /// The arguments in the id whose change renames the object. A change of the others replaces it.
    pub renames: Vec<&'static str>,
    /// The arguments in the id for which the provider plans an update that is no such renaming.
    uncompared: Vec<&'static str>,
    /// The top-level arguments that can force replacement, but that `replaces.json` can't cover,
    /// such as scripts, secrets and deeply nested blocks.
    pub may_replace: Vec<&'static str>,
    pub deletion: Deletion,
    /// For a setting without a rule as a content: the type of its parent, and the key that names it.
    pub(super) setting_of: Option<(&'static str, &'static str)>,
    /// The type that this type is an alias for. A data source of that type can ask for its object
    /// by the name of the alias.
    pub alias_of: Option<&'static str>,
    /// If its data source needs an object of another type: that type, and the argument with the
    /// name or the id of that object.
    pub reads: Option<(&'static str, &'static str)>,

    /// The prefix of its short id, such as `subnet`.
    pub short_id: Option<&'static str>,
    /// The attributes by which other resources can mention its object, beside the usual id.
    pub further_ids: BTreeMap<&'static str, FurtherId>,
    /// The paths of the attributes with its unique names, such as a generated host name. A name counts
    /// only if it has a form of `mention/names.json`.
    pub names: Vec<&'static str>,
    /// The forms of those unique names that follow from its arguments and its placement.
    pub(super) name_forms: Vec<IdForm>,
    pub parts: Vec<ObjectPart>,
    /// The arguments of its resource whose value its data source returns, under each of these names.
    pub passed_values: Vec<&'static str>,
    /// The argument and its text that make the passed value a secret.
    pub secret_if: Option<(&'static str, &'static str)>,
    /// Whether its full name can be that of a host.
    pub is_dns_record: bool,
    /// The arguments of its data source that locate another state, and have no login.
    pub state_address: Vec<&'static str>,
    /// Whether its data source only builds a policy, and asks no cloud.
    pub is_document: bool,
    /// Whether no two of its objects in the whole cloud have one name.
    pub has_global_name: bool,
    pub(super) binds: Option<BindingAttributes>,
    /// Whether it is a setting of another object, and has the id of that object. Unlike
    /// [`Self::foreign_id`], this does not change its identity.
    pub carries_id: bool,
    /// Whether its users need the object only while they are created or started, such as an image.
    pub users_survive: bool,
    /// The arguments whose names need no object, such as the domains of a certificate.
    pub(super) free_names: Vec<&'static str>,
    /// Whether several objects have one name, such as the revisions of an API.
    pub shares_name: bool,
    /// A computed attribute that has the same text as `id`.
    pub id_copy: Option<&'static str>,
    /// Whether its objects hold data, so that a new object with the same id does not replace one.
    pub holds_data: bool,
    /// Whether its objects are encryption keys, whose loss makes the data of other objects unreadable.
    pub is_key: bool,
    /// For a type that holds no data: what its object has that a new one lacks, such as "its messages".
    pub loses: Option<&'static str>,
    /// Whether some of its objects have more than their block describes, as a Helm release can.
    pub(super) may_hold_data: bool,
    /// Whether each new resource has new values, as a random suffix has.
    pub is_generated: bool,
    /// For a type without a generated table: the arguments that replace or update its objects.
    pub(super) compared_arguments: ArgumentList,
    pub stable_results: Option<Box<StableResults>>,
    /// The attributes of users that make the cloud refuse a deletion, so that a replacement fails too.
    pub held_by: Vec<&'static str>,
    /// The arguments, beside its lists, that the provider fills from separate resources.
    pub(super) echoes: Vec<&'static str>,
    /// The echoes that few modules set. In an unread module, they only hint at a use.
    pub deprecated_echoes: Vec<&'static str>,

    /// The argument with its own tags, if that is not the usual one of the provider.
    own_tags: Option<&'static str>,
    /// Whether its tags select other objects, so that they are never read.
    tags_select: bool,

    pub placement: Option<Box<PlacementSource>>,
    pub data_source: Option<Box<DataSourceType>>,
    pub search: Option<Box<SearchType>>,
    /// The computed attributes through which blocks refer to an object. The value is the argument
    /// that the attribute repeats, or null if only a state has it.
    pub(super) references: BTreeMap<&'static str, Option<&'static str>>,
    /// The attributes of keys that the provider computes from arguments. The input `body:a.b` is the
    /// text at `a.b` in the YAML of the argument `body`.
    pub(super) derived: BTreeMap<&'static str, ValueTemplate>,
    /// Its slots, lists and parents. The loader moves them and the references to `keys`.
    pub(super) overlaps: Vec<OverlapRule>,

    #[serde(skip)]
    pub keys: OverlapType,
    /// Whether a table has a written row for the type, or for its ending.
    #[serde(skip)]
    pub(super) is_listed: bool,
    /// Whether `id` is from `ids.json`, which says nothing about the data source.
    #[serde(skip)]
    pub(super) has_generated_form: bool,
    #[serde(skip)]
    tag_scheme: Option<&'static TagScheme>,
    /// The attribute with the project of its object, if no form of its id has that.
    #[serde(skip)]
    pub(super) scope_attribute: Option<&'static str>,
}

/// A harmless result of two resources with the same arguments.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SecondResource {
    /// Each creation makes an object with a new id, and no argument must be unique.
    Separate,
    /// The creation changes nothing, and teams often repeat it on purpose.
    Repeats,
}

/// The noun for an object of a type in messages: "bucket" for `aws_s3_bucket`.
pub fn object_noun(resource_type: &str) -> &str {
    let word = resource_type.rsplit('_').next().unwrap_or_default();
    let is_plural = word.ends_with('s')
        && !["ss", "us", "sis", "alias"]
            .iter()
            .any(|it| word.ends_with(it));
    match ResourceType::find(resource_type).noun {
        Some(noun) => noun,
        None if is_plural || word.contains(char::is_numeric) => "object",
        None => (ACRONYMS.into_iter())
            .find(|it| it.eq_ignore_ascii_case(word))
            .unwrap_or(word),
    }
}

/// The acronyms that resource type names can end in.
const ACRONYMS: [&str; 10] = [
    "ACL", "API", "ARN", "CIDR", "ID", "IP", "URI", "URL", "VPC", "VPN",
];

impl ResourceType {
    /// Finds the row of a type in the tables. An unknown type has an empty row.
    pub fn find(resource_type: &str) -> &'static Self {
        find_row(resource_type)
    }

    /// Takes the form from its line in `ids.json`, unless the row has its own.
    pub(super) fn add_generated_form(&mut self, line: Self) {
        if self.id.is_empty() {
            self.id = line.id;
            self.on_conflict = self.on_conflict.or(line.on_conflict);
            self.has_generated_form = true;
        }
    }

    /// Fills in the values from the provider, and from the `general` row for the ending of the type.
    pub(super) fn complete(&mut self, provider: &ProviderRules, general: &Self) {
        self.noun = self.noun.or(general.noun);
        self.foreign_id = self.foreign_id.or(general.foreign_id);
        self.id_from = self.id_from.take().or_else(|| general.id_from.clone());
        self.import = self.import.take().or_else(|| general.import.clone());
        self.is_listed |= general.is_listed;
        self.carries_id |= general.carries_id;
        self.second_resource = self.second_resource.or(general.second_resource);
        self.further_ids.extend(general.further_ids.clone());
        self.names.extend(&general.names);
        self.binds = self.binds.take().or_else(|| general.binds.clone());
        self.keys = general.keys.clone();
        self.keys.references = take(&mut self.references);
        for name in self.stable_results.iter().flat_map(|it| &it.lists) {
            self.keys.keep(Mode::Data, name, &[]);
        }
        for name in self
            .parts
            .iter()
            .flat_map(|it| self.part_settings(it))
            .collect::<Vec<_>>()
        {
            self.keys.keep(Mode::Managed, name, &[]);
        }
        if !matches!(&self.id[..], [form] if form.has_scope()) {
            self.scope_attribute = provider.behavior.placement_argument(PlacementPart::Account);
        }
        self.tag_scheme = provider.tags.as_ref().map(|tags| tags.scheme);
        if self.own_tags.is_some() || self.tags_select {
            let mut scheme = self.tag_scheme().clone();
            scheme.own = self.own_tags.unwrap_or(scheme.own);
            scheme.own_needs_all |= self.tags_select;
            self.tag_scheme = Some(Box::leak(Box::new(scheme)));
        }
    }

    /// The arguments whose change gives a part a new id, although the part stays.
    pub fn part_settings(&self, part: &ObjectPart) -> impl Iterator<Item = &'static str> {
        let rule = self.further_ids.get(part.attribute());
        let names = rule.into_iter().flat_map(|rule| &rule.changes_with);
        names.copied().filter(|name| *name != part.argument())
    }

    pub fn tag_scheme(&self) -> &'static TagScheme {
        self.tag_scheme.unwrap_or(&TagScheme::USUAL)
    }

    pub fn id_source(&'static self, mode: Mode) -> IdSource {
        match (&self.terraform_identity, mode) {
            (Some(keys), Mode::Managed) => IdSource::TerraformIdentity(keys),
            // A data source never has a Terraform identity.
            _ => IdSource::Attributes(self.id_from.as_deref().unwrap_or_default()),
        }
    }

    /// The attribute that a key of the Terraform identity repeats.
    pub fn attribute_of_key<'a>(&self, key: &'a str) -> &'a str {
        let keys = self.terraform_identity.as_ref();
        keys.and_then(|it| it.attributes.get(key).copied())
            .unwrap_or(key)
    }

    /// The top-level arguments that decide the id, and the result of a conflict.
    pub fn used_arguments(&self) -> impl Iterator<Item = &'static str> {
        let in_identity = self.terraform_identity.iter().flat_map(|keys| &keys.names);
        let templates = self
            .id
            .iter()
            .flat_map(IdForm::templates)
            .chain(in_identity);
        let paths = templates.flat_map(|template| template.attributes());
        paths
            .map(|(path, _)| split_path(path).0)
            .chain(self.adopts_with)
    }

    pub(super) fn has_names_in_id(&self) -> bool {
        let keys = self.terraform_identity.as_ref();
        !self.id.is_empty() || keys.is_some_and(|keys| !keys.names.is_empty())
    }

    /// Whether the arguments and the placement decide the id.
    pub fn has_predictable_id(&self) -> bool {
        self.terraform_identity.is_none() && self.id.iter().any(IdForm::is_predictable)
    }

    /// Whether a second resource with the same arguments is known to get an ID of its own.
    pub fn has_generated_id(&self) -> bool {
        self.second_resource.is_some()
            || self.generated_id.is_some()
            || self.short_id.is_some()
            || self.has_id_form() && !self.has_predictable_id()
    }

    pub fn has_id_form(&self) -> bool {
        !self.id.is_empty()
    }

    /// Whether several of its objects can have one id.
    pub fn has_foreign_id(&self) -> bool {
        self.foreign_id.is_some()
    }

    pub(super) fn has_form_of(&'static self, id: &str) -> bool {
        self.id.iter().any(|form| form.split(id).is_some())
    }

    /// The id of a new object, if it is certain.
    pub fn fill_id(&self, arguments: ArgumentLookup, placement: PlacementLookup) -> Option<String> {
        let forms = self.id.iter().filter(|_| self.has_predictable_id());
        let mut ids = forms.map(|form| form.fill(&|input| read_input(input, arguments, placement)));
        ids.find(|id| *id != Err(FormMiss::Mismatch))?.ok()
    }

    /// Whether its resource only takes over an object, which the cloud deletes with another one.
    pub fn is_only_adopted(&self) -> bool {
        matches!(self.deletion, Deletion::Forgets)
    }

    /// Whether other resources can mention a new object by an id that follows from its arguments.
    pub fn owns_predictable_id(&self) -> bool {
        !self.carries_id
            && self.foreign_id.is_none()
            && (self.has_predictable_id()
                || self.has_random_suffix()
                || !self.name_forms.is_empty())
    }

    /// The hash of the id of a new object. A random suffix is left out, as users may do too.
    pub fn fill_own_id(
        &self,
        arguments: ArgumentLookup,
        placement: PlacementLookup,
    ) -> Option<IdHash> {
        let id = match self.fill_lookup_id(arguments, placement) {
            Some(id) => id.rsplit_once('-')?.0.to_owned(),
            None => self.fill_id(arguments, placement)?,
        };
        hash_whole_id(&id)
    }

    /// The unique names of a new object, as far as they are certain.
    pub fn fill_names(&self, arguments: ArgumentLookup, placement: PlacementLookup) -> Vec<IdHash> {
        let mut names = Vec::new();
        for form in &self.name_forms {
            if let Ok(name) = form.fill(&|input| read_input(input, arguments, placement)) {
                find_ids(&name, &mut |id, _| names.push(id));
            }
        }
        names
    }

    /// Whether the arguments of its data source and the placement select exactly one id.
    pub fn is_read_by_name(&self) -> bool {
        let has_lookup = self
            .data_source
            .as_ref()
            .is_some_and(|data| !data.lookup.is_empty());
        self.has_predictable_id() && !self.has_generated_form
            || self.reads.is_some()
            || has_lookup && self.has_random_suffix()
    }

    pub(super) fn has_random_suffix(&self) -> bool {
        self.id.iter().any(IdForm::has_random_suffix)
    }

    /// The argument of its data source for an argument of the object.
    pub fn reading_argument<'a>(&'a self, name: &'a str) -> &'a str {
        if let Some((object_type, argument)) = self.reads
            && is_name_argument(object_type, name)
        {
            return argument;
        }
        let mut lookup = self.data_source.iter().flat_map(|data| &data.lookup);
        lookup
            .find(|(_, own)| *own == name)
            .map_or(name, |(argument, _)| argument)
    }

    /// The id of an object with a random suffix, in the form of [`Self::to_lookup_id`].
    pub fn fill_lookup_id(
        &self,
        arguments: ArgumentLookup,
        placement: PlacementLookup,
    ) -> Option<String> {
        let form = self.id.iter().find(|form| form.has_random_suffix())?;
        form.fill_lookup(&|input| read_input(input, arguments, placement))
    }

    /// An id without the parts that a data source need not know.
    pub fn to_lookup_id(&self, id: &str) -> String {
        self.id
            .iter()
            .find_map(|form| form.to_lookup(id))
            .unwrap_or_else(|| id.to_owned())
    }

    /// The argument whose value an import takes in place of the full id.
    pub fn imported_name(&self) -> Option<&'static str> {
        match self.generated_id {
            Some(_) => Some(GENERATED_ATTRIBUTE),
            None => self.id.first()?.only_name(),
        }
    }

    /// The attributes of an existing object, if the arguments have its generated id.
    pub fn fill_generated_id(
        &'static self,
        arguments: ArgumentLookup,
        placement: PlacementLookup,
    ) -> Option<RowAttributes> {
        let form = self.generated_id.as_ref()?;
        let id = form.fill(&|input| read_input(input, arguments, placement));
        Some(self.attributes_with_id(&id.ok()?))
    }

    /// Whether a new object lacks the data of an old one, or cannot decrypt it.
    pub fn is_irreplaceable(&self) -> bool {
        self.holds_data || self.is_key
    }

    /// Whether its objects have something that a new object lacks.
    pub fn has_content(&self) -> bool {
        self.is_irreplaceable() || self.loses.is_some()
    }

    /// Whether its row shows that a new object is as good as an old one.
    pub fn loses_nothing(&self) -> bool {
        self.is_listed && !self.may_hold_data && !self.has_content()
    }

    /// Whether all regions have the same objects of this type.
    pub fn is_global(&self) -> bool {
        self.id_lacks.contains(&PlacementPart::Region)
    }

    /// Whether only one object in the whole cloud can have a given name, although the ID contains an
    /// account, as with an Azure storage account.
    pub fn has_globally_unique_name(&self) -> bool {
        let mut rules = self.keys.rules.iter().map(|id| id.rule());
        rules.any(|rule| rule.role == OverlapRole::Slot && rule.scope == Some(CLOUD_SCOPE))
    }

    /// Whether its id shows that each region has its own objects of this type, or may have.
    pub fn may_be_regional(&self) -> bool {
        !self.is_global() && (self.id.is_empty() || self.id.iter().any(IdForm::has_region))
    }

    pub fn has_short_id(&self) -> bool {
        self.short_id.is_some()
    }

    /// Hashes a short id such as that of a VPC. Returns `None` unless the text is a short id of
    /// this type.
    pub fn hash_short_id(&self, text: &str) -> Option<IdHash> {
        let mut found = None;
        if text.starts_with(self.short_id?) {
            find_ids(text, &mut |id, _| found = Some(id));
        }
        found
    }

    /// Whether a search or an import can name its objects without their full id.
    pub fn is_found_by_id(&self) -> bool {
        self.search.is_some() || self.has_short_id()
    }

    /// Computes the value of a derived attribute. Returns `None` unless the provider computes the
    /// attribute from the arguments in `source`.
    pub fn derive<'a>(&self, attribute: &str, source: KeySource<'_, 'a>) -> Option<KeyValues<'a>> {
        Some(self.derived.get(attribute)?.evaluate(source, normalize))
    }

    /// The attributes of a new object with this id.
    pub fn attributes_with_id(&'static self, id: &str) -> RowAttributes {
        let source = self.id_source(Mode::Managed);
        RowAttributes::with_id(
            source,
            |name| (name == source.name()).then(|| id.into()),
            None,
        )
    }

    /// The id that the provider recorded for a managed row.
    fn recorded_id<'a>(&'static self, row: &'a StateRow) -> Option<&'a str> {
        let attribute = self.id_source(Mode::Managed).choose(row).name();
        let id = row
            .attributes
            .arn
            .as_ref()
            .or_else(|| row.attributes.text(attribute))?;
        (row.address.mode == Mode::Managed).then_some(id)
    }

    /// The arguments whose recorded values are part of the id of a managed row. A new value of each
    /// replaces or renames the object.
    pub fn recorded_names<'a>(&'static self, row: &'a StateRow) -> RecordedNames<'a> {
        let mut names = RecordedNames::new();
        if let (Some(keys), Some(identity)) =
            (&self.terraform_identity, &row.attributes.terraform_identity)
        {
            names.extend(keys.names.iter().filter_map(|template| {
                let text = identity.get(template.attributes().next()?.0)?;
                if !text.is_empty() && text != SENSITIVE {
                    RecordedName::new(template, text, false)
                } else {
                    None
                }
            }));
        } else if let Some(id) = self.recorded_id(row) {
            names = self.list_names_in(id);
        }
        names.retain(|name| !self.uncompared.contains(&name.argument));
        names
    }

    pub(super) fn list_names_in<'a>(&'static self, id: &'a str) -> RecordedNames<'a> {
        let mut names = RecordedNames::new();
        for form in &self.id {
            form.add_names(id, &mut names);
        }
        names
    }

    /// The attributes and the names in the id of a managed row. A text is `None` if the argument
    /// may have had another spelling, or if the state reader hid it.
    pub fn recorded_arguments<'a>(
        &'static self,
        row: &'a StateRow,
    ) -> BTreeMap<&'a str, Option<&'a str>> {
        let names = self.recorded_names(row).into_iter();
        let mut arguments: BTreeMap<_, _> =
            names.map(|name| (name.argument, name.spelling())).collect();
        for (name, _) in row.attributes.others.iter() {
            let text = OverlapType::recorded_reference(&row.attributes, name);
            // Several lines are the elements of a list.
            let text = text.filter(|text| !text.contains('\n'));
            let spelling = arguments.entry(name).or_default();
            *spelling = text.or(*spelling);
        }
        // The object stays the same if these change.
        for name in self.parts.iter().flat_map(|it| self.part_settings(it)) {
            arguments.remove(name);
        }
        arguments
    }

    /// Whether the arguments give another id than a row has. Unlike [`Self::recorded_names`], this
    /// proves no replacement.
    pub fn contradicts_id(
        &'static self,
        row: &StateRow,
        arguments: ArgumentLookup,
        placement: PlacementLookup,
    ) -> bool {
        let source = |input| read_input(input, arguments, placement);
        let id = self.recorded_id(row);
        id.is_some_and(|id| self.id.iter().any(|form| form.contradicts(id, &source)))
    }

    /// A part of the placement in a recorded id, unless the id of a parent can have supplied it.
    pub(super) fn placement_in_id<'a>(
        &'static self,
        row: &'a StateRow,
        part: PlacementPart,
    ) -> Option<&'a str> {
        self.find_placement(self.recorded_id(row)?, part)
    }

    /// Finds a part of the placement in any id of this type, unless the id of a parent can have
    /// supplied it.
    pub fn find_placement<'a>(&self, id: &'a str, part: PlacementPart) -> Option<&'a str> {
        match &self.id[..] {
            [form] => form.placement_in(id, part),
            _ => None,
        }
    }

    /// Whether an argument makes a creation adopt an existing object. `None` if it is unknown.
    pub fn adopts(&self, source: KeySource) -> Option<bool> {
        let argument = self.adopts_with.map(KeyInput::Attribute);
        argument.map_or(Some(false), |input| as_flag(&source(input)))
    }

    /// The result of the apply if a new object already exists. `None` if it is unknown.
    pub fn on_conflict(&self, arguments: ArgumentLookup) -> Option<OnConflict> {
        let usual = self.on_conflict?;
        let adopts = self.adopts(&|input| read_input(input, arguments, &|_| None))?;
        Some(if adopts { OnConflict::Adopts } else { usual })
    }

    /// Whether the object stays when Terraform destroys its resource. `None` if it is unknown.
    /// `state` has all rows of its stack.
    pub fn survives_destroy<'a>(
        &self,
        row: &StateRow,
        state: impl Iterator<Item = &'a StateRow>,
    ) -> Option<bool> {
        if row.attributes.survives_destroy {
            return Some(true);
        }
        self.deletion.keeps_object(row, state)
    }
}

fn read_input<'a>(
    input: KeyInput,
    arguments: ArgumentLookup,
    placement: PlacementLookup,
) -> KeyValues<'a> {
    match input {
        KeyInput::Attribute(path) | KeyInput::Written(path) => {
            let (name, rest) = split_path(path);
            at_path(&arguments(name), rest)
        }
        KeyInput::Placement(part) => known(placement(part).map(|text| text.to_string())),
        KeyInput::Provider(_) | KeyInput::Id | KeyInput::Host | KeyInput::Service => {
            KeyValues::new()
        }
    }
}
