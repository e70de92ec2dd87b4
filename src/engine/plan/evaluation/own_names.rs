//! Evaluates the names and tags by which other stacks can find a resource's object.
//!
//! ```hcl
//! resource "aws_security_group" "web" {
//!   name = "shop-web"
//!   tags = { Role = "frontend" }
//! }
//! ```
//!
//! Another stack can refer to this group as `shop-web`, or look it up by its tag. Since both come
//! from the configuration, they reveal dependencies between stacks even when no state is available.

use gantrycd_identity::mention::{
    KeyMeaning, OwnName, PlainName, ReferringType, has_objects, read_parent,
};
use gantrycd_identity::search::{SearchType, TextHash};
use gantrycd_identity::template::split_path;
use gantrycd_identity::{Address, IdHash, Mode, ResourceType};
use gantrycd_inputs::config::MergedBlock;

use super::{BlockInstance, Evaluation, Evaluations, Guesses};

impl Evaluations<'_> {
    /// Collects the names returned by `find`, which also reports whether its list is complete.
    /// While the list is incomplete, `find` is retried under each guess about the unknown inputs.
    pub(crate) fn prove_or_guess_names(
        &self,
        guesses: &Guesses,
        find: impl Fn(&Evaluation) -> (Vec<OwnName>, bool),
    ) -> Vec<OwnName> {
        let (mut names, mut is_complete) = self.prove(|found: &(_, bool)| found.1, &find);
        for (_, evaluation) in guesses.iter() {
            if is_complete {
                break;
            }
            let guessed;
            (guessed, is_complete) = find(evaluation);
            for name in guessed {
                if !guesses.is_bare_input(name.id) && names.iter().all(|known| known.id != name.id)
                {
                    names.push(name);
                }
            }
        }
        names
    }

    /// Returns the hashed name of the parent (such as a resource group) of a resource or data
    /// source, assuming that unset variables take their defaults.
    pub(crate) fn find_parent(&self, address: &Address, block: &MergedBlock) -> Option<IdHash> {
        let rules = ReferringType::new(Mode::Managed, &address.resource_type);
        self.with_defaults
            .find_parent_name(&self.with_defaults.instance_at(address, block)?, &rules)
    }

    /// Returns the names that a resource's configuration assigns to its object, including the tags
    /// that a data source lookup could match.
    pub(crate) fn configured_names(
        &self,
        guesses: &Guesses,
        address: &Address,
        block: &MergedBlock,
    ) -> Vec<OwnName> {
        let resource_type = &*address.resource_type;
        if !has_objects(resource_type) {
            return Vec::new();
        }
        let rules = ReferringType::new(Mode::Managed, resource_type);
        let arguments = block.provider_arguments();
        let usual = arguments.iter().map(|name| &**name);
        let listed = rules.listed_names().iter().copied();
        let is_set = |path: &&str| arguments.iter().any(|name| **name == *split_path(path).0);
        let paths: Vec<_> = usual
            .filter(|name| rules.is_usual_name(name))
            .chain(listed.filter(is_set))
            .collect();
        self.prove_or_guess_names(guesses, |evaluation| {
            let Some(resource) = evaluation.instance_at(address, block) else {
                return (Vec::new(), true);
            };
            let (mut names, mut is_complete) = evaluation.read_names(&resource, &paths);
            if !names.is_empty() {
                if evaluation.guess.is_none() {
                    ResourceType::find(resource_type).mark_host_names(&mut names, |name| {
                        evaluation.argument(&resource, name).to_visible_text()
                    });
                }
                let parent = evaluation
                    .find_parent_name(&resource, &rules)
                    .or_else(|| self.find_parent(address, block));
                names.iter_mut().for_each(|name| name.parent = parent);
            }
            if SearchType::find(resource_type).is_some() {
                is_complete &= evaluation.add_tag_names(&resource, &mut names);
            }
            (names, is_complete)
        })
    }
}

impl Evaluation<'_> {
    /// Evaluates the names at the given argument paths, and reports whether all of those arguments
    /// are known.
    pub(crate) fn read_names(
        &self,
        resource: &BlockInstance,
        paths: &[&str],
    ) -> (Vec<OwnName>, bool) {
        let mut names = Vec::new();
        let mut is_complete = true;
        // An argument that is part of the ID isn't a secret, even if it is called `secret_id`.
        let known = resource
            .block
            .base()
            .block()
            .label()
            .map(ResourceType::find);
        let is_in_id = |path| known.is_some_and(|it| it.used_arguments().any(|name| name == path));
        for &path in paths {
            let value = self.argument_at(resource, path);
            is_complete &= value.is_known();
            if let Some(text) = value.to_visible_text()
                && let Some(name) = PlainName::find(&text)
                && (!KeyMeaning::find(path).is_secret || is_in_id(path))
            {
                names.push(self.to_own_name(name, &text, path));
            }
        }
        (names, is_complete)
    }

    /// Builds the name that `text` gives an object, marking it as guessed if this evaluation
    /// guesses.
    pub(crate) fn to_own_name(&self, name: PlainName, text: &str, path: &str) -> OwnName {
        let mut own = OwnName::given(name, path.into());
        own.form = self.describe_guessed_name(text).unwrap_or(own.form);
        own
    }

    /// Returns the hashed name of a resource's parent: the object within which the resource's name
    /// is unique, such as a namespace or resource group.
    fn find_parent_name(&self, resource: &BlockInstance, rules: &ReferringType) -> Option<IdHash> {
        let argument = rules
            .list_parent_arguments()
            .into_iter()
            .find(|name| !self.argument_at(resource, name).is_null())?;
        if let Some(text) = self.argument_at(resource, argument).to_visible_text() {
            return read_parent(&text);
        }
        // The fallback below uses the `name` of the referenced parent. Skip it if we know what has
        // been applied, because state records the parent's generated ID, which wouldn't match that
        // name.
        if self.stack.knows_all_rows() {
            return None;
        }
        let [source] = &self.find_sources(resource, argument).attributes[..] else {
            return None;
        };
        let name = self.argument(&self.resource_at(&source.address)?, "name");
        read_parent(&name.to_visible_text()?)
    }

    /// Appends a resource's tags to `names`, skipping unknown and secret ones. Returns whether all
    /// tags are known.
    fn add_tag_names(&self, resource: &BlockInstance, names: &mut Vec<OwnName>) -> bool {
        let argument = resource.block.tag_scheme().own;
        let tags = self.argument(resource, argument);
        for tag in tags.entries() {
            if let Some(value) = tag.value.to_visible_text()
                && !tags.is_sensitive()
                && !KeyMeaning::find(&tag.key).is_secret
            {
                let name = PlainName::for_tag(TextHash::for_tag(&tag.key), TextHash::new(&value));
                names.push(self.to_own_name(name, &value, argument));
            }
        }
        tags.is_wholly_known()
    }
}
