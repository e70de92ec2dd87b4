//! Quick fixes that add a gantrycd tag: an opt-out or a realm.

use std::sync::Arc;

use unicode_normalization::UnicodeNormalization;
use unicode_normalization::char::is_combining_mark;

use crate::base::text::Span;
use crate::engine::analysis::Snapshot;
use crate::engine::claims::{RowRef, Timing};
use crate::engine::plan::{SectionTags, Stack, Tag, may_ignore_tag_changes, takes_tags};
use crate::identity::{DefaultTagsSyntax, Mode, Realm, TagScheme};
use crate::inputs::config::{Argument, BlockRef, ConfigFile, MergedBlock};
use crate::inputs::project::is_editable;
use crate::language::syntax::{Expression, ExpressionKind, string_literal};

use super::object_editor::ObjectEditor;
use super::{Edit, Finding, Fix, indent_before, takes_declarations};

/// Opts out the resource with the finding by its own tags.
pub(crate) fn opt_out_fix(snapshot: &Snapshot, finding: &Finding) -> Option<Fix> {
    let resource = TaggableResource::from_finding(snapshot, finding, |it| &it.identity)?;
    let title = format!("Opt out {} with a {}", resource.name, resource.scheme.noun);
    let edits = resource.add_tag(resource.scheme.identity_key, "null")?;
    Some(Fix::new(title, edits))
}

/// Gives the resource with the finding its own realm. `None` in a module of several stacks, because
/// they would all get the same realm. Also `None` in a real cloud, where a realm hides a real conflict.
pub(crate) fn own_realm_fix(snapshot: &Snapshot, finding: &Finding) -> Option<Fix> {
    let resource = TaggableResource::from_finding(snapshot, finding, |it| &it.realm)?;
    let stack = single_stack(snapshot, &resource.block.file).filter(|it| it.uses_emulator)?;
    let realm = realm_from_stack_name(stack, resource.scheme);
    let title = format!("Set the realm {realm:?} for {}", resource.name);
    let edits = resource.add_tag(resource.scheme.realm_key, &realm)?;
    Some(Fix::new(title, edits))
}

/// Adds a realm to the default tags of the provider block with the finding, or related to it.
pub(crate) fn default_realm_fix(snapshot: &Snapshot, finding: &Finding) -> Option<Fix> {
    let related = finding.related.iter().map(|it| &it.location);
    let blocks = related.chain([&finding.location]);
    let mut blocks = blocks.filter_map(|location| snapshot.block_at(location));
    let block = blocks.find(|block| block.block().keyword == "provider")?;
    let stack = single_stack(snapshot, &block.file)?;
    let mut providers = stack
        .provider_configs
        .iter()
        .filter(|provider| provider.block.header_location() == block.header_location());
    let scheme = providers.clone().next()?.scheme;
    if providers.any(|it| it.ignored_tags.may_ignore(scheme.realm_key)) {
        return None;
    }
    let realm = realm_from_stack_name(stack, scheme);
    let (key, value) = (string_literal(scheme.realm_key), string_literal(&realm));
    let body = block.body();
    let mut default_tags = body.blocks("default_tags");
    let edits = match (scheme.defaults, default_tags.next(), default_tags.next()) {
        (DefaultTagsSyntax::Block, None, _) => {
            let text = format!("default_tags {{\n  tags = {{\n    {key} = {value}\n  }}\n}}");
            vec![append_to_body(&block, &text)?]
        }
        (DefaultTagsSyntax::Block, Some(default_tags), None) => {
            let tags = default_tags.body.attribute("tags")?;
            add_entry(&block.file, tags, &key, &value)?
        }
        (DefaultTagsSyntax::Argument(name), ..) => match body.attribute(name) {
            Some(tags) => add_entry(&block.file, tags, &key, &value)?,
            None => append_map(&block, name, &key, &value)?,
        },
        _ => return None,
    };
    let provider = block.block().label()?;
    let title = format!("Set the realm {realm:?} for all resources of provider {provider:?}");
    Some(Fix::new(title, edits))
}

/// Makes a valid realm from a text: removes accents, replaces other characters by `-`, and shortens
/// it.
pub(crate) fn sanitize_realm(text: &str, scheme: &TagScheme) -> Option<Realm> {
    let mut realm = String::new();
    for c in text.trim().nfd().filter(|it| !is_combining_mark(*it)) {
        if c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-') {
            realm.push(c);
        } else if !realm.ends_with('-') {
            realm.push('-');
        }
    }
    scheme.fit_realm(&mut realm);
    Realm::parse(realm.trim_matches('-')).ok()
}

/// A realm with the name of a stack.
pub(crate) fn realm_from_stack_name(stack: &Stack, scheme: &TagScheme) -> String {
    let directory = stack.directory.file_name().unwrap_or_default();
    let root_name = directory.to_string_lossy();
    let name = if &*stack.name == "." {
        &*root_name
    } else {
        &*stack.name
    };
    sanitize_realm(name, scheme).map_or_else(|| "realm".to_owned(), |it| it.to_string())
}

/// The stack that uses a file, if there is only one.
fn single_stack<'a>(snapshot: &'a Snapshot, file: &ConfigFile) -> Option<&'a Stack> {
    let stacks = Vec::from_iter(snapshot.stacks_of(file));
    let [stack] = stacks[..] else {
        return None;
    };
    Some(&snapshot.stacks[stack])
}

/// A managed resource that can get another tag.
struct TaggableResource<'a> {
    block: BlockRef,
    resource: &'a MergedBlock,
    name: String,
    scheme: &'static TagScheme,
}

impl<'a> TaggableResource<'a> {
    /// The resource whose block has the finding. `None` if the new tag would have no effect, if
    /// `tag` is set already, or if an edit has resolved the duplicate.
    fn from_finding(
        snapshot: &'a Snapshot,
        finding: &Finding,
        tag: impl Fn(&SectionTags) -> &Tag,
    ) -> Option<Self> {
        let block = snapshot.block_at(&finding.location)?;
        let (Mode::Managed, resource_type, name) = block.resource()? else {
            return None;
        };
        if !takes_declarations(snapshot, &block) {
            return None;
        }
        let is_taggable = |row: &RowRef| {
            let stack = snapshot.stack(*row);
            let configured = stack.row_config(row.row);
            let recorded = stack.record(row.row).map(|it| &*it.row.provider);
            let source = recorded.or_else(|| configured?.provider.source.as_deref());
            let duplicates = snapshot.duplicate_of(*row);
            source.and_then(|it| takes_tags(stack, resource_type, it)) == Some(true)
                && duplicates.is_none_or(|group| group.timing() != Timing::UntilApply)
                && configured.is_none_or(|config| {
                    tag(&config.own_tags).key.is_none()
                        && !config.provider.ignored_tags.may_ignore_gantrycd_tags()
                })
        };
        let rows = snapshot.rows_of(&block.file, block.block().id);
        let first = *rows.first()?;
        let resource_id = snapshot.row(first).resource_id?;
        let resource = snapshot.stack(first).resource(resource_id);
        if !rows.iter().all(is_taggable) || may_ignore_tag_changes(resource) {
            return None;
        }
        let name = format!("{resource_type}.{name}");
        Some(Self {
            block,
            resource,
            name,
            scheme: resource.tag_scheme(),
        })
    }

    fn add_tag(&self, key: &str, value: &str) -> Option<Vec<Edit>> {
        let (key, value) = (string_literal(key), string_literal(value));
        if let Some(Argument { file, value: tags }) = self.resource.attribute(self.scheme.own) {
            return add_entry(file, &tags, &key, &value);
        }
        if !self.resource.is_complete() || !self.resource.blocks(self.scheme.own).is_empty() {
            return None;
        }
        append_map(&self.block, self.scheme.own, &key, &value)
    }
}

/// Adds the argument `name` to a block: a map with one entry.
fn append_map(block: &BlockRef, name: &str, key: &str, value: &str) -> Option<Vec<Edit>> {
    let text = format!("{name} = {{\n  {key} = {value}\n}}");
    Some(vec![append_to_body(block, &text)?])
}

/// Adds an entry to a map of tags so that it overrides the others. `None` if that is not possible,
/// and for JSON.
fn add_entry(
    file: &Arc<ConfigFile>,
    tags: &Expression,
    key: &str,
    value: &str,
) -> Option<Vec<Edit>> {
    file.syntax()?;
    if !is_editable(&file.path) {
        return None;
    }
    let insert = |at: u32, text: &str| Edit::in_file(file, (at..at).into(), text);
    let argument = format!(", {{ {key} = {value} }}");
    match &tags.kind {
        ExpressionKind::Object(_) => ObjectEditor::new(file, tags)?.insert(key, value),
        ExpressionKind::Call(call) if *call.name.text == *"merge" && !call.expands_last => {
            let last = call.arguments.last()?;
            if let Some(object) = ObjectEditor::new(file, last) {
                return object.insert(key, value);
            }
            let rest = file.source().slice(last.span.end..tags.span.end);
            (rest == ")").then(|| vec![insert(last.span.end, &argument)])
        }
        ExpressionKind::Null | ExpressionKind::Unreadable => None,
        _ => Some(vec![
            insert(tags.span.start, "merge("),
            insert(tags.span.end, &format!("{argument})")),
        ]),
    }
}

/// Adds lines at the end of a block's body, after a blank line. `None` if the closing brace is not
/// on its own line.
pub(crate) fn append_to_body(block: &BlockRef, text: &str) -> Option<Edit> {
    let (file, block) = (&block.file, block.block());
    let body = file.syntax()?.block(block.id).body?;
    let source = file.source();
    let line_end = source.line_ending();
    let indent = indent_before(source, block.span.start)?;
    let lines = text
        .lines()
        .map(|line| format!("{indent}  {line}{line_end}"));
    let lines: String = lines.collect();
    if source.slice(body).trim().is_empty() {
        let new_text = format!("{line_end}{lines}{indent}");
        return Some(Edit::in_file(file, body, new_text));
    }
    let closing_indent = indent_before(source, body.end)?;
    let before = source.slice(body).strip_suffix(closing_indent)?;
    let has_blank_line = before
        .trim_end_matches([' ', '\t'])
        .ends_with(&line_end.repeat(2));
    let blank_line = if has_blank_line { "" } else { line_end };
    let closing_line = Span::empty_at(source.line_start(body.end) as usize);
    let new_text = format!("{blank_line}{lines}");
    Some(Edit::in_file(file, closing_line, new_text))
}

#[cfg(test)]
mod tests {
    use super::sanitize_realm;
    use crate::fixture::{actions, check_action};
    use crate::identity::TagScheme;

    #[test]
    fn invalid_texts_become_realms() {
        for (text, realm) in [
            ("two words", Some("two-words")),
            ("localstack/bob", Some("localstack-bob")),
            (" émile ", Some("emile")),
            ("a / b", Some("a-b")),
            ("${var.realm}", Some("var.realm")),
            ("(sensitive value)", Some("sensitive-value")),
            ("", None),
            ("/", None),
            ("日本", None),
        ] {
            let near = sanitize_realm(text, TagScheme::for_provider("aws"));
            assert_eq!(near.as_ref().map(|it| it.as_str()), realm, "{text:?}");
        }
        assert_eq!(
            sanitize_realm(&"x".repeat(65), TagScheme::for_provider("aws"))
                .unwrap()
                .as_str(),
            "x".repeat(64)
        );
    }

    const OTHER: &str = "\n#- a/terraform.tfstate\naws_vpc.emulated arn=arn:aws:ec2:us-east-1:000000000000:vpc/v\naws_s3_bucket.x arn=arn:aws:s3:::logs\n#- b/terraform.tfstate\naws_s3_bucket.y arn=arn:aws:s3:::logs\n";

    /// Checks that the fix replaces the body `before` by `after`.
    fn check_fix(title: &str, before: &str, after: &str) {
        let block =
            |name: &str, body: &str| format!("resource \"aws_s3_bucket\" \"{name}\" {{{body}}}\n");
        check_action(
            &format!("#- a/main.tf\n{}{OTHER}", block("x$0", before)),
            title,
            &format!("{}\n", block("x", after)),
        );
    }

    #[test]
    fn opt_out_in_all_forms_of_tags() {
        let opt_out = "\"gantrycd:resource-identity\" = \"null\"";
        for (before, after) in [
            ("", "\n  tags = {\n    OUT\n  }\n"),
            (
                "\n  policy = \"é\"\n",
                "\n  policy = \"é\"\n\n  tags = {\n    OUT\n  }\n",
            ),
            (
                "\n  tags = {\n    Name = \"logs\"\n    T    = 1 # one\n  }\n",
                "\n  tags = {\n    Name                         = \"logs\"\n    T                            = 1 # one\n    OUT\n  }\n",
            ),
            (
                "\n  tags = {\n    a_key_that_is_longer_than_the_one_of_gantrycd = 1\n  }\n",
                "\n  tags = {\n    a_key_that_is_longer_than_the_one_of_gantrycd = 1\n    \"gantrycd:resource-identity\"                  = \"null\"\n  }\n",
            ),
            (
                "\n  tags = {\n    Name = \"logs\",\n    T    = 1\n  }\n",
                "\n  tags = {\n    Name                         = \"logs\",\n    T                            = 1,\n    OUT\n  }\n",
            ),
            (
                "\n  tags = {\n    list = [\n      1\n    ]\n  }\n",
                "\n  tags = {\n    list = [\n      1\n    ]\n    OUT\n  }\n",
            ),
            ("\n  tags = {}\n", "\n  tags = { OUT }\n"),
            ("\n  tags = { /* c */ }\n", "\n  tags = { /* c */ OUT }\n"),
            // Commas between entries are optional on separate lines.
            (
                "\n  tags = {\n    A = 1,\n    B = <<EOT\nx\nEOT\n  }\n",
                "\n  tags = {\n    A                            = 1,\n    B                            = <<EOT\nx\nEOT\n    OUT\n  }\n",
            ),
            (
                "\n  tags = {\n    a_key_as_long_as_the_one_of_gantrycd = 1,\n    b_key_as_long_as_the_one_of_gantrycd = 2 /* c */,\n  }\n",
                "\n  tags = {\n    a_key_as_long_as_the_one_of_gantrycd = 1,\n    b_key_as_long_as_the_one_of_gantrycd = 2 /* c */,\n    \"gantrycd:resource-identity\"         = \"null\"\n  }\n",
            ),
            (
                "\n  tags = merge(\n    local.tags, {\n      A = 1\n  })\n",
                "\n  tags = merge(\n    local.tags, {\n      A                            = 1\n      OUT\n  })\n",
            ),
            (
                "\n  tags = { Name = \"logs\" }\n",
                "\n  tags = { Name = \"logs\", OUT }\n",
            ),
            (
                "\n  tags = local.tags\n",
                "\n  tags = merge(local.tags, { OUT })\n",
            ),
            (
                "\n  tags = merge(local.tags, var.more)\n",
                "\n  tags = merge(local.tags, var.more, { OUT })\n",
            ),
            (
                "\n  tags = merge(local.tags, {\n    Name = \"logs\"\n  })\n",
                "\n  tags = merge(local.tags, {\n    Name                         = \"logs\"\n    OUT\n  })\n",
            ),
            (
                "\n  tags = true ? local.tags : {}\n",
                "\n  tags = merge(true ? local.tags : {}, { OUT })\n",
            ),
        ] {
            check_fix(
                "Opt out aws_s3_bucket.x with a tag",
                before,
                &after.replace("OUT", opt_out),
            );
        }
    }

    #[test]
    fn fix_keeps_line_endings_and_indentation() {
        check_action(
            &format!(
                "#- a/main.tf\n\u{feff}\tresource \"aws_s3_bucket\" \"x$0\" {{\r\n\t  policy = 1\r\n\r\n\t}}\r\n{OTHER}"
            ),
            "Opt ",
            "\u{feff}\tresource \"aws_s3_bucket\" \"x\" {\r\n\t  policy = 1\r\n\r\n\t  tags = {\r\n\t    \"gantrycd:resource-identity\" = \"null\"\r\n\t  }\r\n\t}\r\n\n",
        );
    }

    #[test]
    fn fix_names_the_realm_after_the_stack() {
        check_fix(
            "Set the realm \"a\"",
            "",
            "\n  tags = {\n    \"gantrycd:resource-identity-realm\" = \"a\"\n  }\n",
        );
    }

    #[test]
    fn no_fix_without_a_safe_effect() {
        let offered = |text: &str| {
            let mut titles = actions(&format!("#- a/main.tf\n{text}{OTHER}"));
            titles.retain(|title| !title.starts_with("Ignore ") && !title.starts_with("Read "));
            titles
        };
        let block = |body: &str| format!("resource \"aws_s3_bucket\" \"x$0\" {{{body}}}\n");
        assert_eq!(offered(&block("")).len(), 2);
        let declared = "\n  tags = {\n    \"gantrycd:resource-identity\" = \"x\"\n    \"gantrycd:resource-identity-realm\" = \"x\"\n  }\n";
        for body in [
            declared,
            " policy = 1 ",
            "\n  tags = null\n",
            "\n  tags = )\n",
        ] {
            assert_eq!(offered(&block(body)), [""; 0], "{body}");
        }
        let json = "{\"resource\": {\"aws_s3_bucket\": {\"x$0\": {}}}}";
        let in_json = format!("#- a/main.tf.json\n{json}{OTHER}");
        assert_eq!(actions(&in_json), [""; 0]);
        // The tag would never be applied, or an edit resolves the duplicate.
        for body in [
            "\n  lifecycle {\n    ignore_changes = [tags]\n  }\n",
            "\n  lifecycle {\n    ignore_changes = all\n  }\n",
        ] {
            assert_eq!(offered(&block(body)), [""; 0], "{body}");
        }
        let provider =
            "provider \"aws\" {\n  ignore_tags {\n    key_prefixes = [\"gantrycd:\"]\n  }\n}\n";
        assert_eq!(offered(&format!("{provider}{}", block(""))), [""; 0]);
        let realm = "\n  tags = { \"gantrycd:resource-identity-realm\" = \"x\" }\n";
        assert_eq!(offered(&block(realm)), [""; 0]);
        // The type has no tags.
        let alias = "#- a/main.tf\nresource \"aws_kms_alias\" \"x$0\" {}\n#- a/terraform.tfstate\naws_kms_alias.x id=1 untaggable arn=arn:aws:kms:eu-west-1:111122223333:alias/x\n#- b/terraform.tfstate\naws_kms_alias.x arn=arn:aws:kms:eu-west-1:111122223333:alias/x untaggable\n"
            .replace("id=1 ", "");
        assert_eq!(actions(&alias).len(), 1);
    }

    #[test]
    fn shared_module_is_opted_out_but_gets_no_realm() {
        let stack = |name: &str| {
            format!(
                "#- {name}/main.tf\nmodule \"m\" {{\n  source = \"../m\"\n}}\n#- {name}/terraform.tfstate\nmodule.m.aws_s3_bucket.x arn=arn:aws:s3:::logs\n"
            )
        };
        let module = "#- m/main.tf\nresource \"aws_s3_bucket\" \"x$0\" {}\n";
        assert_eq!(
            actions(&[stack("a"), stack("b"), module.to_owned()].concat()),
            [
                "Ignore aws_s3_bucket.x in gantrycd in all 2 stacks that use it",
                "Opt out aws_s3_bucket.x with a tag in all 2 stacks that use it"
            ]
        );
    }
}
