//! Completes the gantrycd tags in maps that end up in the tags of a resource or in default tags.
//!
//! Other language servers complete everything else in the same editor. So nothing is offered unless
//! it is certain that the map contains tags.

use std::iter::once;
use std::path::Path;
use std::sync::Arc;

use crate::base::text::{Source, Span, count_noun};
use crate::engine::analysis::{Snapshot, TagDestination, find_tag_destination};
use crate::identity::TagScheme;
use crate::inputs::config::ConfigFile;
use crate::language::syntax::{CursorContext, CursorWord, WordKind};

use super::heredoc::isolate_heredoc;
use super::{Completion, CompletionKind, closers};

/// A quoted key that does not occur in real files. It shows where an entry at the cursor ends up.
const PROBE: &str = "\"gantrycd:(on trial)\"";

/// The tags or values at byte `offset` of a configuration file, unless the file is JSON.
pub(super) fn complete(
    snapshot: &Snapshot,
    file: &ConfigFile,
    offset: u32,
) -> Option<Vec<Completion>> {
    let heredoc = snapshot
        .is_terragrunt_file(&file.path)
        .then(|| isolate_heredoc(file, offset));
    let heredoc = heredoc.flatten();
    let code = heredoc.as_ref().unwrap_or(file);
    let cursor = code.syntax()?.cursor_context(offset)?;
    let completer = TagCompleter {
        source: code.source(),
        around_heredoc: heredoc.as_ref().map(|_| file.source()),
        path: &file.path,
        offset,
        cursor: &cursor,
    };
    match &cursor.words_before[..] {
        [] => completer.complete_keys(snapshot),
        [key, equals] if equals.kind == WordKind::Equals => {
            completer.complete_values(snapshot, *key)
        }
        _ => None,
    }
}

/// The text around the cursor.
struct TagCompleter<'a> {
    source: &'a Source,
    /// The whole file, if `source` has only the code in one of its heredocs.
    around_heredoc: Option<&'a Source>,
    path: &'a Arc<Path>,
    offset: u32,
    cursor: &'a CursorContext,
}

/// The file with [`PROBE`] in place of the entry at the cursor.
struct ProbedFile {
    file: Arc<ConfigFile>,
    probe_key: Span,
    /// The other keys of the map, without quotes.
    other_keys: Vec<String>,
}

impl TagCompleter<'_> {
    fn complete_keys(&self, snapshot: &Snapshot) -> Option<Vec<Completion>> {
        let (word, typed) = (self.word(), self.typed_text());
        if !all_keys(snapshot).any(|key| key.starts_with(typed)) || self.is_before_quote() {
            return None;
        }
        let has_value = self.is_followed_by(&["=", ":"]);
        let value = if has_value { "" } else { " = \"\"" };
        let entry = format!("{PROBE}{value}");
        let span = self.span_with_quotes(word);
        let (probed, destination) = self.find_destination(snapshot, span, &entry)?;
        let schemes = destination.schemes.iter();
        let keys = schemes
            .flat_map(|scheme| [(scheme.realm_key, *scheme), (scheme.identity_key, *scheme)]);
        let unused_keys = keys.filter(|(key, _)| {
            key.starts_with(typed) && !probed.other_keys.iter().any(|tag| tag == key)
        });
        let complete = |(key, scheme): (&str, &TagScheme)| {
            let quoted_key = word.kind.complete_string(key);
            // behind a closing quote, the user types the value next
            let (value, snippet) = if has_value || word.kind == WordKind::Text(true) {
                ("", None)
            } else {
                (" = ", Some(format!("{quoted_key} = \"$1\"")))
            };
            let about = describe_key(key == scheme.realm_key, &destination);
            Completion {
                new_text: quoted_key + value,
                snippet,
                ..Completion::new(key, CompletionKind::Key, about, word.span)
            }
        };
        Some(unused_keys.map(complete).collect())
    }

    fn complete_values(&self, snapshot: &Snapshot, key: CursorWord) -> Option<Vec<Completion>> {
        let name = self.source.slice(key.span);
        let is_text = matches!(key.kind, WordKind::Text(true) | WordKind::Name);
        let (word, typed) = (self.word(), self.typed_text());
        let in_quotes = matches!(word.kind, WordKind::Text(_));
        // a word without quotes is the start of a reference
        let accepts_literal = in_quotes || typed.is_empty() || "null".starts_with(typed);
        let has_template = ["${", "%{"].iter().any(|it| typed.contains(it));
        if has_template
            || !is_text
            || !all_keys(snapshot).any(|key| key == name)
            || !accepts_literal
            || self.is_before_quote()
        {
            return None;
        }
        let start = self.span_with_quotes(key).start;
        let item: Span = (start..self.span_with_quotes(word).end).into();
        let entry = format!("{PROBE} = \"\"");
        let (_, destination) = self.find_destination(snapshot, item, &entry)?;
        let mut schemes = destination.schemes.iter();
        let scheme = schemes.find(|scheme| scheme.keys().contains(&name))?;
        let value = |value: &str, detail: String, about: &str| Completion {
            detail: Some(detail),
            new_text: word.kind.complete_string(value),
            ..Completion::new(value, CompletionKind::Value, about, word.span)
        };
        if name == scheme.identity_key {
            let about = describe_opt_out(&destination);
            return Some(vec![value("null", "opt out".to_owned(), about)]);
        }
        if !in_quotes && !typed.is_empty() {
            return None;
        }
        let mut realms = self.realms_in_use(snapshot, typed);
        realms.retain(|(realm, _)| scheme.parse_realm(realm).is_ok());
        let offered = realms.into_iter().map(|(realm, stacks)| {
            let detail = format!("used by {}", count_noun(stacks, "stack"));
            value(&realm, detail, "")
        });
        Some(offered.collect())
    }

    /// The realms in use, the most frequent first. Leaves out the half-typed realm at the cursor, unless
    /// other stacks use it.
    fn realms_in_use(&self, snapshot: &Snapshot, typed: &str) -> Vec<(String, usize)> {
        let readers = snapshot.stacks_affected_by(self.path);
        let is_only_typed = |realm: &str| {
            realm == typed && {
                snapshot.stacks.iter_lazy().all(|stack| {
                    readers.contains(&stack.id)
                        || !stack
                            .outline
                            .realms
                            .iter()
                            .any(|known| known.as_str() == realm)
                })
            }
        };
        let counts = snapshot
            .realms()
            .iter()
            .map(|(realm, count)| (realm, *count));
        let mut realms: Vec<_> = counts
            .filter(|(realm, _)| !is_only_typed(realm.as_str()))
            .map(|(realm, count)| (realm.as_str().to_owned(), count))
            .collect();
        realms.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
        realms
    }

    /// The word at the cursor. A string without a closing quote ends at the cursor, or it would contain
    /// the rest of the line.
    fn word(&self) -> CursorWord {
        let mut word = self.cursor.word;
        if word.kind == WordKind::Text(false) {
            word.span.end = self.offset;
        }
        word
    }

    /// The part of the word before the cursor.
    fn typed_text(&self) -> &str {
        let start = self.cursor.word.span.start;
        self.source.slice(start..self.offset)
    }

    /// The span of a word and its quotes.
    fn span_with_quotes(&self, word: CursorWord) -> Span {
        let Span { start, end } = word.span;
        match word.kind {
            WordKind::Text(is_closed) => Span {
                start: start - 1,
                end: end + u32::from(is_closed),
            },
            _ => word.span,
        }
    }

    /// The line behind the word.
    fn rest_of_line(&self) -> &str {
        let end = self.span_with_quotes(self.word()).end;
        let rest = self.source.text().get(end as usize..).unwrap_or_default();
        rest.lines().next().unwrap_or_default().trim_start()
    }

    fn is_followed_by(&self, marks: &[&str]) -> bool {
        marks
            .iter()
            .any(|mark| self.rest_of_line().starts_with(mark))
    }

    /// Whether a string starts directly behind the cursor.
    fn is_before_quote(&self) -> bool {
        let word = self.cursor.word;
        let rest = self.source.text().get(self.offset as usize..);
        word.kind == WordKind::Other
            || word.kind == WordKind::Name
                && word.span.is_empty()
                && rest.is_some_and(|it| it.starts_with('"'))
    }

    /// Finds the tags that contain `entry` if it replaces `span`. `entry` starts with [`PROBE`].
    fn find_destination(
        &self,
        snapshot: &Snapshot,
        span: Span,
        entry: &str,
    ) -> Option<(ProbedFile, TagDestination)> {
        // only braces can enclose a map
        self.cursor
            .open_brackets
            .last()
            .filter(|bracket| bracket.bracket == b'{')?;
        let is_last =
            self.rest_of_line().is_empty() || self.is_followed_by(&[",", "}", "=", ":", "#", "//"]);
        let mut text = entry.to_owned();
        if !is_last {
            text.push('\n');
        }
        let probed = self.with_probe(span, &text)?;
        let destination = find_tag_destination(snapshot, &probed.file, probed.probe_key);
        destination.is_any().then_some((probed, destination))
    }

    /// The file with `entry` in place of `span`. Closes as many of the open brackets as the block needs
    /// to have no syntax errors.
    fn with_probe(&self, span: Span, entry: &str) -> Option<ProbedFile> {
        let key = Span::new(span.range().start, span.range().start + PROBE.len());
        let mut closing = String::new();
        let mut first = None;
        for closer in once("").chain(closers(self.cursor)) {
            closing.push_str(closer);
            let edited = |source: &Source| {
                let (text, range) = (source.text(), span.range());
                let changed = [&text[..range.start], entry, &closing, &text[range.end..]].concat();
                ConfigFile::parse(self.path.clone(), Source::new(&changed))
            };
            let file = edited(self.source);
            let Some(probe_entry) = file.entry_at(key) else {
                continue;
            };
            let other_entries = probe_entry
                .entries()
                .iter()
                .filter(|entry| entry.key.span() != key);
            let beside = other_entries.filter_map(|entry| Some(entry.key.literal()?.0.to_owned()));
            let is_valid = match file.block_at(key.start) {
                Some(block) => file.body(block.id).errors.is_empty(),
                None => file.top_level().errors.is_empty(),
            };
            let probed = ProbedFile {
                other_keys: beside.collect(),
                file: self.around_heredoc.map_or(file, edited).into(),
                probe_key: key,
            };
            if is_valid {
                return Some(probed);
            }
            first = first.or(Some(probed));
        }
        first
    }
}

/// The keys of all providers.
fn all_keys(snapshot: &Snapshot) -> impl Iterator<Item = &'static str> {
    snapshot.registry.tag_schemes().flat_map(TagScheme::keys)
}

fn describe_key(is_realm: bool, destination: &TagDestination) -> &'static str {
    match (is_realm, destination.own_tags) {
        (true, _) => {
            "Keeps resources apart that have the same id but are different objects, for example in \
             two emulators."
        }
        (_, true) => {
            "The id of this resource for gantrycd, instead of the recorded one. `\"null\"` opts it out."
        }
        (_, false) => {
            "Here only `\"null\"` is allowed. It opts out all resources of this provider."
        }
    }
}

fn describe_opt_out(destination: &TagDestination) -> &'static str {
    if destination.own_tags {
        "gantrycd gives this resource no identity, for duplicates and for dependencies."
    } else {
        "gantrycd gives the resources of this provider no identity, for duplicates and for \
         dependencies."
    }
}

#[cfg(test)]
mod tests {
    use crate::fixture::completions;

    const REALM: &str = "gantrycd:resource-identity-realm";
    const ID: &str = "gantrycd:resource-identity";

    /// Stacks of three realms, of which two use one.
    const REALMS: &str = r#"
#- r1/terraform.tfstate
aws_s3_bucket.b arn=arn:aws:s3:::b1 realm=live
#- r2/terraform.tfstate
aws_s3_bucket.b arn=arn:aws:s3:::b2 realm=live
#- r3/terraform.tfstate
aws_s3_bucket.b arn=arn:aws:s3:::b3 realm=dev
"#;

    fn completions_of(text: &str) -> Vec<(String, String)> {
        let file = if text.contains("#- ") {
            ""
        } else {
            "#- a/main.tf\n"
        };
        completions(&format!("{REALMS}{file}{text}"))
    }

    /// The names that are offered at the cursor.
    #[track_caller]
    fn names(text: &str) -> Vec<String> {
        completions_of(text)
            .into_iter()
            .map(|(name, _)| name)
            .collect()
    }

    /// The line at the cursor after the user accepts the completion `name`.
    #[track_caller]
    fn chosen(text: &str, name: &str) -> String {
        let offered = completions_of(text);
        let mut chosen = offered.iter().filter(|completion| completion.0 == name);
        let (_, line) = chosen
            .next()
            .unwrap_or_else(|| panic!("{text}: {offered:#?}"));
        assert!(chosen.next().is_none(), "twice");
        line.clone()
    }

    /// A queue with these tags.
    fn queue(tags: &str) -> String {
        format!("resource \"aws_sqs_queue\" \"q\" {{\n  tags = {tags}\n}}\n")
    }

    #[test]
    fn the_two_keys_in_tags() {
        for tags in [
            "{ $0 }",
            "{$0}",
            "{\n    $0\n  }",
            "{ gan$0 }",
            "{ \"gan$0\" }",
            "{ \"$0\" = \"x\" }",
            "{\n    Name = \"x\"\n    gan$0\n  }",
            "{ Name = \"x\", gan$0 }",
            "{ gan$0, Name = \"x\" }",
            "{ gan$0 Name = \"x\" }",
            "{ gan$0 : \"x\" }",
            "merge(local.common, { gan$0 })",
            "merge({ gan$0 }, var.more)",
            "true ? { gan$0 } : {}",
            "tomap({ gan$0 })",
            "({ gan$0 })",
        ] {
            let text = queue(tags)
                + "locals {\n  common = {}\n}\nvariable \"more\" {\n  type = map(string)\n}\n";
            assert_eq!(names(&text), [REALM, ID], "{text}");
        }
        // a tag that the map already has is not offered again
        for key in [REALM, ID] {
            let other = if key == ID { REALM } else { ID };
            let text = queue(&format!("{{\n    \"{key}\" = \"x\"\n    $0\n  }}"));
            assert_eq!(names(&text), [other]);
            let text = queue(&format!("{{\n    $0\n    \"{key}\" : \"x\"\n  }}"));
            assert_eq!(names(&text), [other]);
        }
        assert_eq!(
            names(&queue(&format!("{{ \"{REALM}$0\" = \"x\" }}"))),
            [REALM]
        );
    }

    #[test]
    fn an_existing_part_of_a_key_is_kept() {
        let line = |tags: &str| chosen(&queue(tags), REALM);
        let key = "\"gantrycd:resource-identity-realm\"";
        assert_eq!(line("{ gan$0 }"), format!("  tags = {{ {key} =  }}"));
        assert_eq!(line("{ $0 }"), format!("  tags = {{ {key} =  }}"));
        assert_eq!(
            line("{ gan$0 = \"x\" }"),
            format!("  tags = {{ {key} = \"x\" }}")
        );
        assert_eq!(
            line("{ gan$0: \"x\" }"),
            format!("  tags = {{ {key}: \"x\" }}")
        );
        assert_eq!(line("{ \"gan$0\" }"), format!("  tags = {{ {key} }}"));
        assert_eq!(
            line("{ \"gan$0try\" = 1 }"),
            format!("  tags = {{ {key} = 1 }}")
        );
        assert_eq!(line("{ \"gan$0 }"), format!("  tags = {{ {key} =  }}"));
        assert_eq!(line("{\n    \"gan$0\n  }"), format!("    {key} = "));
        assert_eq!(
            line("{\n    é = 1, \"gan$0\n  }"),
            format!("    é = 1, {key} = ")
        );
    }

    #[test]
    fn keys_are_offered_wherever_they_reach_tags() {
        let uses = queue("merge(local.common, { Name = \"q\" })");
        for text in [
            format!("locals {{\n  common = {{ gan$0 }}\n}}\n{uses}"),
            format!("locals {{\n  common = merge(local.more, {{}})\n  more = {{\n    gan$0\n  }}\n}}\n{uses}"),
            format!("locals {{\n  all = {{ sqs = {{ gan$0 }} }}\n  common = local.all.sqs\n}}\n{uses}"),
            format!("variable \"t\" {{\n  default = {{ gan$0 }}\n}}\nlocals {{\n  common = var.t\n}}\n{uses}"),
            format!("locals {{\n  common = {{ for k, v in {{ gan$0 }} : k => v }}\n}}\n{uses}"),
            // each instance has its own tags
            "locals {\n  queues = {\n    a = { tags = { gan$0 } }\n  }\n}\nresource \"aws_sqs_queue\" \"q\" {\n  \
             for_each = local.queues\n  tags = each.value.tags\n}\n"
                .to_owned(),
            "provider \"aws\" {\n  default_tags {\n    tags = { gan$0 }\n  }\n}\n".to_owned(),
            "provider \"aws\" {\n  default_tags {\n    tags = local.t\n  }\n}\nlocals {\n  t = { gan$0 }\n}\n"
                .to_owned(),
            // tags that pass through a module's variable, a module's output or a variable file
            "module \"m\" {\n  source = \"../m\"\n  tags = { gan$0 }\n}\n#- m/main.tf\nvariable \"tags\" {}\n\
             resource \"aws_sqs_queue\" \"q\" {\n  tags = var.tags\n}\n"
                .to_owned(),
            "module \"m\" {\n  source = \"../m\"\n}\nresource \"aws_sqs_queue\" \"q\" {\n  tags = module.m.tags\n}\n\
             #- m/main.tf\noutput \"tags\" {\n  value = { gan$0 }\n}\n"
                .to_owned(),
            "variable \"tags\" {}\nresource \"aws_sqs_queue\" \"q\" {\n  tags = var.tags\n}\n\
             #- a/terraform.tfvars\ntags = { gan$0 }\n"
                .to_owned(),
            "variable \"tags\" {}\nresource \"aws_sqs_queue\" \"q\" {\n  tags = var.tags\n}\n\
             #- a/x.auto.tfvars\ntags = {\n  \"gan$0"
                .to_owned(),
        ] {
            let text = format!("#- a/main.tf\n{text}");
            assert_eq!(names(&text), [REALM, ID], "{text}");
        }
    }

    #[test]
    fn no_keys_where_they_reach_no_tags() {
        for text in [
            "$0",
            "gan$0",
            "locals {\n  gan$0\n}\n",
            // no resource uses these tags
            "locals {\n  common = { gan$0 }\n}\n",
            "locals {\n  common = { other = { gan$0 } }\n}\nresource \"aws_sqs_queue\" \"q\" {\n  tags = local.common\n}\n",
            "locals {\n  common = { gan$0 }\n}\nresource \"aws_sqs_queue\" \"q\" {\n  tags = { Name = local.common.Name }\n}\n",
            // untaggable, not supported, no tags
            "resource \"aws_kms_alias\" \"k\" {\n  tags = { gan$0 }\n}\n",
            "resource \"aws_autoscaling_group\" \"g\" {\n  tags = { gan$0 }\n}\n",
            "resource \"aws_inspector_resource_group\" \"g\" {\n  tags = { gan$0 }\n}\n",
            "resource \"aws_unheard_of\" \"g\" {\n  tags = { gan$0 }\n}\n",
            "resource \"oracle_storage_bucket\" \"g\" {\n  labels = { gan$0 }\n}\n",
            "resource \"azuread_storage_account\" \"g\" {\n  tags = { gan$0 }\n}\n",
            "terraform {\n  required_providers {\n    aws = { source = \"acme/aws\" }\n  }\n}\nresource \"aws_sqs_queue\" \"q\" {\n  tags = { gan$0 }\n}\n",
            "provider \"oracle\" {\n  default_tags {\n    tags = { gan$0 }\n  }\n}\n",
            "data \"aws_vpc\" \"v\" {\n  tags = { gan$0 }\n}\n",
            "resource \"aws_sqs_queue\" \"q\" {\n  redrive = { gan$0 }\n}\n",
            "resource \"aws_sqs_queue\" \"q\" {\n  tags = gan$0\n}\n",
            "resource \"aws_sqs_queue\" \"q\" {\n  tags = [gan$0]\n}\n",
            "resource \"aws_sqs_queue\" \"q\" {\n  tags {\n    gan$0\n  }\n}\n",
            "resource \"aws_sqs_queue\" \"q\" {\n  tags = { Name = gan$0 }\n}\n",
            "resource \"aws_sqs_queue\" \"q\" {\n  tags = { Name = \"gan$0\" }\n}\n",
            "resource \"aws_sqs_queue\" \"q\" {\n  tags = { Na$0 }\n}\n",
            "resource \"aws_sqs_queue\" \"q\" {\n  tags = { (gan$0) = 1 }\n}\n",
            "resource \"aws_sqs_queue\" \"q\" {\n  tags = { $0\"x\" = 1 }\n}\n",
            "resource \"aws_sqs_queue\" \"q\" {\n  tags = { for k, v in { gan$0 } : k => v if k == \"x\" }\n}\n",
            "resource \"aws_sqs_queue\" \"q\" {\n  tags = { # gantrycd:$0\n  }\n}\n",
            // it is unknown which of the two maps sets the tag
            "resource \"aws_sqs_queue\" \"q\" {\n  tags = merge({ gan$0 }, data.x.y.tags)\n}\n",
            // the variable's type has no such attribute, so Terraform drops the tag
            "variable \"t\" {\n  type = object({ Name = string })\n  default = { gan$0 }\n}\nresource \"aws_sqs_queue\" \"q\" {\n  tags = var.t\n}\n",
            // a variable file that Terraform does not load automatically, and a downloaded module
            "#- a/main.tf\nvariable \"tags\" {}\nresource \"aws_sqs_queue\" \"q\" {\n  tags = var.tags\n}\n#- a/x.tfvars\ntags = { gan$0 }\n",
            "#- a/main.tf\nmodule \"m\" {\n  source = \"acme/m/aws\"\n}\n#- a/.terraform/modules/modules.json\n{\"Modules\": [{\"Key\": \"m\", \"Source\": \"registry.terraform.io/acme/m/aws\", \"Dir\": \".terraform/modules/m\"}]}\n#- a/.terraform/modules/m/main.tf\nresource \"aws_sqs_queue\" \"q\" {\n  tags = { gan$0 }\n}\n",
        ] {
            assert_eq!(names(text), [""; 0], "{text}");
        }
    }

    #[test]
    fn realms_in_use_and_how_many_use_them() {
        let realm = |value: &str| queue(&format!("{{ \"{REALM}\" = {value} }}"));
        for value in ["\"$0\"", "\"li$0\"", "\"$0", "\"de$0v\"", "$0"] {
            assert_eq!(names(&realm(value)), ["live", "dev"], "{value}");
        }
        assert_eq!(
            names(&queue(&format!("{{ \"{REALM}\": \"$0\" }}"))),
            ["live", "dev"]
        );
        assert_eq!(
            chosen(&realm("\"li$0\""), "live"),
            format!("  tags = {{ \"{REALM}\" = \"live\" }}")
        );
        assert_eq!(
            chosen(&realm("\"li$0x\""), "live"),
            format!("  tags = {{ \"{REALM}\" = \"live\" }}")
        );
        assert_eq!(
            chosen(&realm("\"li$0"), "live"),
            format!("  tags = {{ \"{REALM}\" = \"live\" }}")
        );
        assert_eq!(
            chosen(&realm("$0"), "live"),
            format!("  tags = {{ \"{REALM}\" = \"live\" }}")
        );
        // a word without quotes is the start of a reference
        assert_eq!(names(&realm("li$0")), [""; 0]);
        assert_eq!(names(&realm("local.li$0")), [""; 0]);
        assert_eq!(names(&realm("\"${li$0}\"")), [""; 0]);
        // no values for other tags, or for maps that do not reach any tags
        assert_eq!(names(&queue("{ \"Name\" = \"$0\" }")), [""; 0]);
        assert_eq!(
            names(&format!(
                "locals {{\n  x = {{ \"{REALM}\" = \"$0\" }}\n}}\n"
            )),
            [""; 0]
        );
        // a half-typed realm is not offered, unless another stack uses it
        let row = "aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q";
        let applied = |value: &str| {
            let text = realm(value);
            format!("#- a/terraform.tfstate\n{row}\n#- a/main.tf\n{text}")
        };
        assert_eq!(names(&applied("\"deve$0\"")), ["live", "dev"]);
        assert_eq!(names(&applied("\"dev$0\"")), ["dev", "live"]);
    }

    #[test]
    fn the_opt_out_and_what_it_means() {
        let id = |value: &str| format!("{{ \"{ID}\" = {value} }}");
        for value in ["\"$0\"", "\"nu$0", "$0", "nu$0"] {
            let tags = id(value);
            assert_eq!(names(&queue(&tags)), ["null"], "{value}");
            let line = chosen(&queue(&tags), "null");
            assert_eq!(
                line,
                format!("  tags = {{ \"{ID}\" = \"null\" }}"),
                "{value}"
            );
        }
        let default = |tags: &str| {
            format!("provider \"aws\" {{\n  default_tags {{\n    tags = {tags}\n  }}\n}}\n")
        };
        assert_eq!(names(&default(&id("\"$0\""))), ["null"]);
        assert_eq!(
            names(&default(&format!("{{ \"{REALM}\" = \"$0\" }}"))),
            ["live", "dev"]
        );
    }

    /// While the user types, quotes and brackets may not be closed yet.
    #[test]
    fn every_typed_prefix_is_completed() {
        let before = [
            "resource \"aws_sqs_queue\" \"q\" {\n  name = \"q\"\n  tags = { ",
            "resource \"aws_sqs_queue\" \"q\" {\n  tags = {\n    Name = \"x\"\n    ",
            "resource \"aws_sqs_queue\" \"q\" {\n  tags = merge(local.c, {\n    ",
            "resource \"aws_sqs_queue\" \"q\" {\n  tags = local.t\n}\nlocals {\n  t = {\n    ",
            "provider \"aws\" {\n  default_tags {\n    tags = { ",
        ];
        let behind = [
            "",
            "\n",
            "\n}\n",
            " }\n}\n",
            "\n  }\n}\n",
            "\n\nresource \"aws_s3_bucket\" \"other\" {\n  bucket = \"b\"\n}\n",
            "\n    Other = \"y\"\n  }\n}\n",
        ];
        for before in before {
            // every prefix, each with a different text behind it
            let mut behind = behind.iter().cycle();
            for quote in ["", "\""] {
                let longest = if quote.is_empty() { "gantrycd" } else { REALM };
                for length in 0..=longest.len() {
                    let behind = behind.next().unwrap();
                    let text = format!("{before}{quote}{}$0{behind}", &REALM[..length]);
                    let names = names(&text);
                    assert!(
                        names.iter().any(|label| label == REALM),
                        "{text}: {names:?}"
                    );
                    let count = if length > ID.len() { 1 } else { 2 };
                    assert_eq!(names.len(), count, "{text}");
                }
            }
            for (value, behind) in ["", "l", "li", "liv"].iter().zip(behind) {
                let text = format!("{before}\"{REALM}\" = \"{value}$0{behind}");
                assert_eq!(names(&text), ["live", "dev"], "{text}");
            }
        }
    }
}
