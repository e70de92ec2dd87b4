//! Defines [`ResourceType`], which holds everything we know about one resource type.
//!
//! Provider schemas don't say what an object's ID looks like, whether creating a duplicate fails or
//! adopts the original, or whether a replacement loses data. These facts are kept as data, with one
//! entry per type in each cloud's `types.json`. The methods here use them to predict a new object's
//! ID from its arguments, and to recover arguments from an ID in the state.
//!
//! An ID *form* is a template such as `arn:aws:s3:::{bucket}`. The *placement* is the account,
//! region and similar parts of an ID, which usually come from the provider configuration.

pub(crate) mod schema_names;

use std::collections::BTreeMap;
use std::mem::take;
use std::sync::Arc;

use gantrycd_language::eval::has_holes;
use serde::Deserialize;

use super::behavior::{PlacementLookup, PlacementSource};
use super::deletion::Deletion;
use super::id_form::{FormMiss, IdForm};
use super::import::ImportRule;
use super::mention::{BindingAttributes, FurtherId, IdHash, ObjectPart, find_ids, hash_whole_id};
use super::naming::is_name_argument;
use super::overlap::{CLOUD_SCOPE, OverlapRole, OverlapRule, OverlapType};
use super::replacement::{ArgumentList, ProviderVersion, StableResults, ValueRule};
use super::search::{GENERATED_ATTRIBUTE, SearchType};
use super::setting::Setting;
use super::tables::find_row;
use super::template::{
    KeyInput, KeySource, KeyValues, ValueTemplate, as_flag, at_path, known, normalize, split_path,
};
use super::{
    ArgumentLookup, DataSourceType, IdSource, IdentityKeys, Mode, OnConflict, PlacementPart,
    ProviderRules, RecordedName, RecordedNames, RowAttributes, SENSITIVE, StateRow, TagScheme,
};

/// The table entry for one resource type. Every field is optional in the JSON.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ResourceType {
    /// What messages call the type's objects, if not the last word of the type name.
    pub noun: Option<&'static str>,

    /// The attribute that holds the ID, followed by any others that the identity rules read. Empty
    /// if the ID must not be read, because it can contain a ciphertext, a signature or a person's
    /// email address.
    id_from: Option<Vec<&'static str>>,
    /// The keys of the Terraform identity, for a type with no ID of its own. Other types must not
    /// set this, because state written with and without Terraform identities has to match.
    terraform_identity: Option<Box<IdentityKeys>>,
    /// The attribute in which the data source returns the ARN, if not `arn`.
    pub data_arn: Option<&'static str>,
    /// The reason why the type's Terraform identity is never read.
    pub(super) unread_identity: Option<&'static str>,
    /// The reason why several objects can share one ID. For AWS, this names the object that `arn`
    /// really belongs to. It is left unset if only one resource can exist per ID, because a second
    /// one is then a real conflict.
    pub foreign_id: Option<&'static str>,
    /// Whether each object is itself a scope, such as a project.
    pub is_scope: bool,
    /// Whether the account in the ID can differ from the provider's account.
    pub(super) has_foreign_account: bool,

    /// The forms of the ID. For a new object, the first form that fits the arguments is used.
    pub id: Vec<IdForm>,
    /// The form of the full ID, for a type that is imported by just the cloud-generated part
    /// (`id`).
    pub(super) generated_id: Option<Box<IdForm>>,
    /// A form of the ID that is too loose to predict an identity from, and is only shown in hovers.
    pub(super) shown_id: Option<Box<IdForm>>,
    /// Whether the `id` attribute is never an identity, although it usually is for this provider.
    pub(super) lacks_id: bool,
    /// Whether the entry has nothing but `shown_id` or `lacks_id`, so that its silence about what a
    /// recreated object loses means nothing.
    pub(super) only_describes_id: bool,
    /// The ID that an `import` block takes, or the reason why the type must not be imported.
    pub import: Option<Arc<ImportRule>>,
    /// The placement parts that the type's own ID omits, although the IDs of its settings include
    /// them.
    pub(super) id_lacks: Vec<PlacementPart>,
    /// What happens when creating an object whose ID already exists. `None` if unknown.
    on_conflict: Option<OnConflict>,
    /// The reason why a second resource with the same arguments is harmless, so that no rule needs
    /// to look for one.
    pub second_resource: Option<SecondResource>,
    /// A Boolean argument that makes the provider take over an existing object or slot.
    pub adopts_with: Option<&'static str>,
    /// The arguments in the ID that rename the object when changed. Changing any other argument in
    /// the ID forces replacement.
    pub renames: Vec<&'static str>,
    /// The arguments in the ID that aren't compared, because changing them causes an in-place
    /// update that isn't a rename.
    uncompared: Vec<&'static str>,
    /// The top-level arguments that can force replacement, but that `replaces.json` can't cover,
    /// such as scripts, secrets, deeply nested blocks and arguments from newer provider releases.
    pub may_replace: Vec<&'static str>,
    /// The rules for arguments that only some new values replace, oldest provider version first.
    pub value_rules: Vec<ValueRule>,
    /// For a type that `tags.json` lists without a tags argument, the provider version that removed
    /// the argument.
    pub tags_removed_in: Option<ProviderVersion>,
    pub deletion: Deletion,
    /// For a setting of another object that has no `content` overlap rule, the parent's type and
    /// the key that names the parent.
    pub(super) setting_of: Option<(&'static str, &'static str)>,
    /// The type whose objects this type provides aliases for, as `aws_kms_alias` does for
    /// `aws_kms_key`. That type's data source can look up an object by its alias.
    pub alias_of: Option<&'static str>,
    /// For a data source that needs an object of another type, that type and the argument with the
    /// object's name or ID. For example, `aws_ecr_image` reads an `aws_ecr_repository`.
    pub reads: Option<(&'static str, &'static str)>,

    /// The prefix of the type's short ID, such as `subnet`.
    pub short_id: Option<&'static str>,
    /// The attributes that hold additional IDs by which other resources can refer to the object.
    pub further_ids: BTreeMap<&'static str, FurtherId>,
    /// The paths of attributes that hold unique names, such as a generated hostname. A name is only
    /// used if it matches a format in `mention/names.json`.
    pub names: Vec<&'static str>,
    /// The forms of the unique names that can be predicted from the arguments and placement.
    pub(super) name_forms: Vec<IdForm>,
    pub parts: Vec<ObjectPart>,
    /// The arguments through which the resource passes a value to its data source, which returns it
    /// under each of these names.
    pub passed_values: Vec<&'static str>,
    /// The argument and value that mark the passed value as a secret.
    pub secret_if: Option<(&'static str, &'static str)>,
    /// Whether the type is a DNS record, whose fully qualified name can be a hostname.
    pub is_dns_record: bool,
    /// For a data source that reads another state, the arguments that locate that state. None of
    /// them contain credentials.
    pub state_address: Vec<&'static str>,
    /// Whether the data source only builds a policy document, without querying the cloud.
    pub is_document: bool,
    /// Whether the objects' names are unique across the whole cloud.
    pub has_global_name: bool,
    pub(super) binds: Option<BindingAttributes>,
    /// Whether the type is a setting of another object and reuses that object's ID. Unlike
    /// [`Self::foreign_id`], this doesn't affect its identity.
    pub carries_id: bool,
    /// Whether consumers only need the object while they are being created or started, as with an
    /// image.
    pub users_survive: bool,
    /// The arguments that contain names without requiring an object to exist, such as a
    /// certificate's domains.
    pub(super) free_names: Vec<&'static str>,
    /// Whether several objects can share a name, like the revisions of an API.
    pub shares_name: bool,
    /// Templates for the computed attributes that follow from the ID, such as a service account's
    /// `email`. They are evaluated for an object that doesn't exist yet.
    from_id: BTreeMap<&'static str, ValueTemplate>,
    /// Whether the objects hold data, so that recreating one with the same ID doesn't restore it.
    pub holds_data: bool,
    /// Whether the objects are encryption keys, so that losing one makes other objects' data
    /// unreadable.
    pub is_key: bool,
    /// What is lost when an object is recreated, if messages shouldn't call it "its data". Unless the
    /// type holds data, the loss is a lesser one, such as "its IP address".
    pub loses: Option<&'static str>,
    /// Whether some objects contain more than their block describes, as a Helm release can.
    pub may_hold_data: bool,
    /// The settings that mean an object's data lives elsewhere, as a view's or a replica's does, or
    /// is archived on destroy.
    pub holds_no_data_with: Vec<Setting>,
    /// The setting that overrides `holds_no_data_with`, because it turns a replica into a primary.
    promoted_with: Option<Setting>,
    /// For a type that doesn't hold data, the arguments whose real value was set outside Terraform
    /// if `ignore_changes` lists them.
    pub holds_data_if_ignored: Vec<&'static str>,
    /// Whether the provider keeps a destroyed object unless a `deletion_policy` says otherwise.
    pub is_abandoned_by_default: bool,
    /// Whether each new resource generates fresh values, like a random suffix.
    pub is_generated: bool,
    /// For a type without a generated `replaces.json`, the arguments that replace or update its
    /// objects.
    pub(super) compared_arguments: ArgumentList,
    pub stable_results: Option<Box<StableResults>>,
    /// The attributes through which a consumer prevents the cloud from deleting the object, which
    /// also makes a replacement fail.
    pub held_by: Vec<&'static str>,
    /// The arguments that the provider fills in from separate resources, other than those already
    /// covered by list rules.
    pub(super) echoes: Vec<&'static str>,
    /// The `echoes` that few modules set. In a module whose source isn't available, they are only a
    /// hint of a dependency.
    pub deprecated_echoes: Vec<&'static str>,

    /// The argument that holds the resource's own tags, if not the provider's usual one.
    own_tags: Option<&'static str>,
    /// Whether the tags argument selects other objects, and so must not be read as the object's own
    /// tags.
    tags_select: bool,

    pub placement: Option<Box<PlacementSource>>,
    pub data_source: Option<Box<DataSourceType>>,
    pub search: Option<Box<SearchType>>,
    /// The computed attributes through which other blocks refer to the object. Each maps to the
    /// argument whose value it repeats, or to null if the value is only available from the state.
    pub(super) references: BTreeMap<&'static str, Option<&'static str>>,
    /// Templates for the attributes in overlap keys that the provider computes from arguments. The
    /// input `body:a.b` is the string at `a.b` in the YAML passed as `body`.
    pub(super) derived: BTreeMap<&'static str, ValueTemplate>,
    /// The type's overlap rules for slots, lists and parents. Loading moves them and `references`
    /// into `keys`.
    pub(super) overlaps: Vec<OverlapRule>,

    #[serde(skip)]
    pub keys: OverlapType,
    /// Whether the table has an explicit entry for the type, or for a suffix of its name.
    #[serde(skip)]
    pub(super) is_listed: bool,
    /// Whether `id` comes from the generated `ids.json`, which says nothing about the data source.
    #[serde(skip)]
    pub(super) has_generated_form: bool,
    #[serde(skip)]
    tag_scheme: Option<&'static TagScheme>,
    /// The attribute that holds the object's project or other scope. It is only set if the ID can't
    /// be relied on to contain the scope.
    #[serde(skip)]
    pub(super) scope_attribute: Option<&'static str>,
}

/// Why two resources with the same arguments don't conflict.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SecondResource {
    /// Each one creates an object with a new ID, and none of the arguments have to be unique.
    Separate,
    /// Creating the second one changes nothing, and teams often repeat it on purpose.
    Repeats,
}

/// Returns what messages call an object of the given type, such as "bucket" for `aws_s3_bucket`.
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
    /// Looks up a type's table entry. An unknown type gets an empty or inherited entry.
    pub fn find(resource_type: &str) -> &'static Self {
        find_row(resource_type)
    }

    /// Adopts the ID forms from the type's line in `ids.json`, unless the entry defines its own.
    pub(super) fn add_generated_form(&mut self, line: Self) {
        if self.id.is_empty() {
            self.id = line.id;
            self.on_conflict = self.on_conflict.or(line.on_conflict);
            self.has_generated_form = true;
        }
    }

    /// Finishes loading the entry by filling in values from the provider and from `general`, the
    /// wildcard entry that matches the type's suffix.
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
        for rule in &self.value_rules {
            self.keys.keep(Mode::Managed, rule.argument, &[]);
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

    /// Returns the arguments that change a part's ID without removing the part, such as
    /// `stream_view_type` for a table's stream.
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

    /// Returns the attribute that corresponds to a key of the Terraform identity.
    pub fn attribute_of_key<'a>(&self, key: &'a str) -> &'a str {
        let keys = self.terraform_identity.as_ref();
        keys.and_then(|it| it.attributes.get(key).copied())
            .unwrap_or(key)
    }

    /// Returns the top-level arguments that determine the ID, plus the one that decides whether an
    /// existing object is adopted.
    pub fn used_arguments(&self) -> impl Iterator<Item = &'static str> {
        let arguments = self.list_id_paths().map(|path| split_path(path).0);
        arguments.chain(self.adopts_with)
    }

    /// Returns the paths of the names in the ID that can't change without replacing the object.
    pub fn replacing_names(&self) -> impl Iterator<Item = &'static str> {
        self.list_id_paths().filter(|path| {
            let (argument, _) = split_path(path);
            !self.renames.contains(&argument) && !self.uncompared.contains(&argument)
        })
    }

    fn list_id_paths(&self) -> impl Iterator<Item = &'static str> {
        let in_identity = self.terraform_identity.iter().flat_map(|keys| &keys.names);
        let templates = self
            .id
            .iter()
            .flat_map(IdForm::templates)
            .chain(in_identity);
        templates.flat_map(|template| template.attributes().map(|(path, _)| path))
    }

    pub(super) fn has_names_in_id(&self) -> bool {
        let keys = self.terraform_identity.as_ref();
        !self.id.is_empty() || keys.is_some_and(|keys| !keys.names.is_empty())
    }

    /// Whether the ID can be predicted from the arguments and placement.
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

    /// Whether several objects of this type can share one ID.
    pub fn has_foreign_id(&self) -> bool {
        self.foreign_id.is_some()
    }

    pub(super) fn has_form_of(&'static self, id: &str) -> bool {
        self.id.iter().any(|form| form.split(id).is_some())
    }

    /// Predicts the ID of a new object. Returns `None` unless the result is certain.
    pub fn fill_id(&self, arguments: ArgumentLookup, placement: PlacementLookup) -> Option<String> {
        let forms = self.id.iter().filter(|_| self.has_predictable_id());
        let mut ids = forms.map(|form| form.fill(&|input| read_input(input, arguments, placement)));
        ids.find(|id| *id != Err(FormMiss::Mismatch))?.ok()
    }

    /// Whether the resource merely adopts an existing object, which the cloud deletes along with
    /// another one.
    pub fn is_only_adopted(&self) -> bool {
        matches!(self.deletion, Deletion::Forgets)
    }

    /// Whether other resources can refer to a new object by an ID or unique name that is
    /// predictable from its arguments.
    pub fn owns_predictable_id(&self) -> bool {
        !self.carries_id
            && self.foreign_id.is_none()
            && (self.has_predictable_id()
                || self.has_random_suffix()
                || !self.name_forms.is_empty())
    }

    /// Predicts the hash of a new object's ID. Any random suffix is omitted, since consumers can
    /// omit it too.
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

    /// Predicts the hashes of a new object's unique names, skipping any that are uncertain.
    pub fn fill_names(&self, arguments: ArgumentLookup, placement: PlacementLookup) -> Vec<IdHash> {
        let mut names = Vec::new();
        for form in &self.name_forms {
            if let Ok(name) = form.fill(&|input| read_input(input, arguments, placement)) {
                find_ids(&name, &mut |id, _| names.push(id));
            }
        }
        names
    }

    /// Whether the data source's arguments and placement determine exactly one ID.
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

    /// Returns the data source argument that corresponds to the resource argument `name`.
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

    /// Predicts the ID of an object with a random suffix, in the format of [`Self::to_lookup_id`].
    pub fn fill_lookup_id(
        &self,
        arguments: ArgumentLookup,
        placement: PlacementLookup,
    ) -> Option<String> {
        let form = self.id.iter().find(|form| form.has_random_suffix())?;
        form.fill_lookup(&|input| read_input(input, arguments, placement))
    }

    /// Replaces the parts of an ID that a data source doesn't need to know, such as a random
    /// suffix, with fixed strings.
    pub fn to_lookup_id(&self, id: &str) -> String {
        self.id
            .iter()
            .find_map(|form| form.to_lookup(id))
            .unwrap_or_else(|| id.to_owned())
    }

    /// Returns the argument whose value an import takes instead of the full ID.
    pub fn imported_name(&self) -> Option<&'static str> {
        match self.generated_id {
            Some(_) => Some(GENERATED_ATTRIBUTE),
            None => self.id.first()?.only_name(),
        }
    }

    /// Builds the ID attributes of an existing object, if `arguments` supplies the cloud-generated
    /// part of its ID.
    pub fn fill_generated_id(
        &'static self,
        arguments: ArgumentLookup,
        placement: PlacementLookup,
    ) -> Option<RowAttributes> {
        let form = self.generated_id.as_ref()?;
        let id = form.fill(&|input| read_input(input, arguments, placement));
        Some(self.attributes_with_id(&id.ok()?))
    }

    /// Whether a recreated object would lose the original's data or be unable to decrypt it.
    pub fn is_irreplaceable(&self) -> bool {
        self.holds_data || self.is_key
    }

    /// Whether recreating an object is known to lose something.
    pub fn has_content(&self) -> bool {
        self.is_irreplaceable() || self.loses.is_some()
    }

    /// Whether an object's data lives elsewhere, given a test for the settings that it has.
    pub fn holds_no_data(&self, has: impl Fn(Setting) -> bool) -> bool {
        self.holds_no_data_with.iter().any(|it| has(*it)) && !self.promoted_with.is_some_and(has)
    }

    /// Names what recreating an object loses, if that is something other than data or a key.
    pub fn lesser_loss(&self) -> Option<&'static str> {
        self.loses.filter(|_| !self.is_irreplaceable())
    }

    /// Whether the table entry shows that a recreated object is as good as the original.
    pub fn loses_nothing(&self) -> bool {
        self.is_listed && !self.may_hold_data && !self.has_content()
    }

    /// Whether the type's objects are global rather than regional.
    pub fn is_global(&self) -> bool {
        self.id_lacks.contains(&PlacementPart::Region)
    }

    /// Whether only one object in the whole cloud can have a given name, as with a bucket. The ID may
    /// still contain an account, as that of an Azure storage account does.
    pub fn has_globally_unique_name(&self) -> bool {
        let mut rules = self.keys.rules.iter().map(|id| id.rule());
        self.has_global_name
            || rules.any(|rule| rule.role == OverlapRole::Slot && rule.scope == Some(CLOUD_SCOPE))
    }

    /// Whether the type's objects may be regional: either the ID contains a region, or its form is
    /// unknown.
    pub fn may_be_regional(&self) -> bool {
        !self.is_global() && (self.id.is_empty() || self.id.iter().any(IdForm::has_region))
    }

    pub fn has_short_id(&self) -> bool {
        self.short_id.is_some()
    }

    /// Hashes a short ID such as `vpc-0123abcd`. Returns `None` unless the string is a short ID of
    /// this type.
    pub fn hash_short_id(&self, text: &str) -> Option<IdHash> {
        let mut found = None;
        if text.starts_with(self.short_id?) {
            find_ids(text, &mut |id, _| found = Some(id));
        }
        found
    }

    /// Whether a data source lookup or an import can refer to an object without its full ID.
    pub fn is_found_by_id(&self) -> bool {
        self.search.is_some() || self.has_short_id()
    }

    /// Computes the value of a derived attribute. Returns `None` unless the provider computes the
    /// attribute from the arguments in `source`.
    pub fn derive<'a>(&self, attribute: &str, source: KeySource<'_, 'a>) -> Option<KeyValues<'a>> {
        Some(self.derived.get(attribute)?.evaluate(source, normalize))
    }

    /// Builds the attributes of a new object with the given ID.
    pub fn attributes_with_id(&'static self, id: &str) -> RowAttributes {
        let source = self.id_source(Mode::Managed);
        let mut attributes = RowAttributes::with_id(
            source,
            |name| (name == source.name()).then(|| id.into()),
            None,
        );
        for (name, template) in &self.from_id {
            let values = template.evaluate(&|_| known(Some(id)), normalize);
            // A value with a hole would seem to differ from the same value written out.
            if let [Some(value)] = &values[..]
                && (value == id || !has_holes(value))
            {
                attributes.others.insert(name, value);
            }
        }
        attributes
    }

    /// Returns a managed resource's ID from the state, or `None` for a data source.
    fn recorded_id<'a>(&'static self, row: &'a StateRow) -> Option<&'a str> {
        let attribute = self.id_source(Mode::Managed).choose(row).name();
        let id = row
            .attributes
            .arn
            .as_ref()
            .or_else(|| row.attributes.text(attribute))?;
        (row.address.mode == Mode::Managed).then_some(id)
    }

    /// Extracts argument values from a managed resource's ID or Terraform identity in the state.
    /// Changing any of these arguments replaces or renames the object.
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

    /// Returns a managed resource's known argument values, from its stored attributes and its ID. A
    /// value is `None` if the argument may have been spelled differently, or if the state reader
    /// redacted it.
    pub fn recorded_arguments<'a>(
        &'static self,
        row: &'a StateRow,
    ) -> BTreeMap<&'a str, Option<&'a str>> {
        let names = self.recorded_names(row).into_iter();
        let mut arguments: BTreeMap<_, _> =
            names.map(|name| (name.argument, name.spelling())).collect();
        for (name, _) in row.attributes.others.iter() {
            let text = OverlapType::recorded_reference(&row.attributes, name);
            // A multiline value is an encoded list.
            let text = text.filter(|text| !text.contains('\n'));
            let spelling = arguments.entry(name).or_default();
            *spelling = text.or(*spelling);
        }
        // Changing these arguments only affects a part, not the object itself.
        for name in self.parts.iter().flat_map(|it| self.part_settings(it)) {
            arguments.remove(name);
        }
        arguments
    }

    /// Whether the arguments produce a different ID from the one in the state. Unlike a change to
    /// one of the [`Self::recorded_names`], this doesn't prove a replacement.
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

    /// Extracts a placement part, such as the region, from a resource's ID in the state. Returns
    /// `None` if the part may have come from a parent's ID.
    pub(super) fn placement_in_id<'a>(
        &'static self,
        row: &'a StateRow,
        part: PlacementPart,
    ) -> Option<&'a str> {
        self.find_placement(self.recorded_id(row)?, part)
    }

    /// Extracts a placement part, such as the region, from an ID of this type. Returns `None` if
    /// the type doesn't have exactly one ID form, or the part may have come from a parent's ID.
    pub fn find_placement<'a>(&self, id: &'a str, part: PlacementPart) -> Option<&'a str> {
        match &self.id[..] {
            [form] => form.placement_in(id, part),
            _ => None,
        }
    }

    /// Whether the `adopts_with` argument makes the provider adopt an existing object. Returns
    /// `None` if its value is unknown.
    pub fn adopts(&self, source: KeySource) -> Option<bool> {
        let argument = self.adopts_with.map(KeyInput::Attribute);
        argument.map_or(Some(false), |input| as_flag(&source(input)))
    }

    /// Returns what the apply does if the object to create already exists, or `None` if that is
    /// unknown.
    pub fn on_conflict(&self, arguments: ArgumentLookup) -> Option<OnConflict> {
        let usual = self.on_conflict?;
        let adopts = self.adopts(&|input| read_input(input, arguments, &|_| None))?;
        Some(if adopts { OnConflict::Adopts } else { usual })
    }

    /// Whether the provider deletes every object of this type when its resource is destroyed,
    /// unless an argument says otherwise.
    pub fn is_always_deleted(&self) -> bool {
        matches!(self.deletion, Deletion::Deletes)
    }

    /// Whether the object still exists after Terraform destroys its resource, or `None` if that is
    /// unknown. `state` yields all resource instances in the same stack.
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
