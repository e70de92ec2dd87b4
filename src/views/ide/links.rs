//! Links from ARNs in literals and comments to the resources that own the objects.

use std::path::Path;

use memchr::memmem;

use crate::base::text::{Span, join_names};
use crate::engine::analysis::Snapshot;
use crate::engine::claims::RowRef;
use crate::inputs::config::ConfigFile;
use crate::language::syntax::Comment;
use crate::views::report::row_name;

use super::target::{NavigationTarget, targets};

/// An ARN, and the resource that owns the object.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ArnLink {
    /// The ARN, in bytes of the file.
    pub span: Span,
    /// The block of the owner.
    pub target: NavigationTarget,
    /// The names of the owners.
    pub(crate) tooltip: String,
}

/// The links of a file, in order. An ARN has no link if blocks in several places own it, for example
/// in different realms.
pub fn links(snapshot: &Snapshot, path: &Path) -> Vec<ArnLink> {
    let Some(file) = snapshot.file(path) else {
        return Vec::new();
    };
    let finder = ArnFinder::new(file);
    finder
        .find_starts(0)
        .filter_map(|at| finder.link_from(snapshot, at))
        .collect()
}

/// The link that a cursor touches.
pub(super) fn link_at(snapshot: &Snapshot, file: &ConfigFile, offset: u32) -> Option<ArnLink> {
    let finder = ArnFinder::new(file);
    let line = file.source().line_start(offset) as usize;
    let mut starts = finder
        .find_starts(line)
        .take_while(|at| *at <= offset as usize);
    starts.find_map(|at| {
        let link = finder.link_from(snapshot, at);
        link.filter(|it| it.span.touches(offset))
    })
}

/// Finds ARNs in a file.
struct ArnFinder<'a> {
    file: &'a ConfigFile,
    text: &'a str,
    /// Parsed only if the file has an ARN.
    comments: std::cell::OnceCell<Vec<Comment>>,
}

const ARN_PREFIX: &str = "arn:";

impl<'a> ArnFinder<'a> {
    fn new(file: &'a ConfigFile) -> Self {
        Self {
            file,
            text: file.source().text(),
            comments: Default::default(),
        }
    }

    /// Where an ARN may start, from byte `from` on.
    fn find_starts(&self, from: usize) -> impl Iterator<Item = usize> {
        let prefixes = memmem::find_iter(&self.text.as_bytes()[from..], ARN_PREFIX);
        let starts = prefixes.map(move |at| from + at);
        starts.filter(|at| {
            let before = self.text[..*at].chars().next_back();
            before.is_none_or(|letter| {
                !letter.is_alphanumeric() && !matches!(letter, '_' | '-' | ':' | '/')
            })
        })
    }

    /// The link of the ARN that starts at a byte.
    fn link_from(&self, snapshot: &Snapshot, at: usize) -> Option<ArnLink> {
        let ends = self.possible_ends(at);
        ends.into_iter().find_map(|end| {
            let owners = owners_of_arn(snapshot, &self.text[at..end]);
            let [target] = &targets(snapshot, owners.iter().copied())[..] else {
                return None;
            };
            let span = Span::new(at, end);
            let is_own_block =
                target.location.path == self.file.path && target.block_span.contains(span);
            let names = owners.iter().map(|it| row_name(snapshot, *it));
            (!is_own_block).then(|| ArnLink {
                span,
                target: target.clone(),
                tooltip: format!("Owned by {}", join_names(names, ", ")),
            })
        })
    }

    /// The offsets where the ARN that starts at a byte may end. In a literal, it ends with the
    /// literal or the line. In a comment, it ends with the word, with or without punctuation at its
    /// end.
    fn possible_ends(&self, at: usize) -> Vec<usize> {
        let rest = &self.text[at..];
        if !self.is_in_comment(at) {
            let literal = rest.split(['"', '\\', '\n', '\r']).next();
            return vec![at + literal.unwrap_or_default().trim_end().len()];
        }
        let is_end = |letter: char| letter.is_whitespace() || "\"'`,;()[]{}<>".contains(letter);
        let mut word = rest.split(is_end).next().unwrap_or_default();
        let mut ends = vec![at + word.len()];
        while let Some(shorter) = word.strip_suffix(['.', ':', '!', '?']) {
            word = shorter;
            ends.push(at + word.len());
        }
        ends
    }

    fn is_in_comment(&self, at: usize) -> bool {
        let parse = || self.file.syntax().map(|it| it.comments());
        let comments = self.comments.get_or_init(|| parse().unwrap_or_default());
        let behind = comments.partition_point(|comment| comment.span.range().end <= at);
        let comment = comments.get(behind);
        comment.is_some_and(|comment| comment.span.range().contains(&at))
    }
}

/// The resources that claim an ARN; without one, those that will claim it after the next apply.
fn owners_of_arn(snapshot: &Snapshot, arn: &str) -> Vec<RowRef> {
    let matches = snapshot.identity_matches(arn);
    if matches.recorded.is_empty() {
        matches.planned
    } else {
        matches.recorded
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{Fixture, describe_targets};

    const OWNERS: &str = r#"
#- account/terraform.tfstate
aws_iam_role.r arn=arn:aws:iam::111122223333:role/r
aws_sns_topic.t arn=arn:aws:sns:eu-west-1:111122223333:t
aws_cloudwatch_event_rule.e arn=arn:aws:events:eu-west-1:111122223333:rule/a.b
#- account/main.tf
resource "aws_iam_role" "r" {}
resource "aws_sns_topic" "t" {}
resource "aws_cloudwatch_event_rule" "e" {}
#- one/terraform.tfstate
aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:000000000000:q realm=one
#- two/terraform.tfstate
aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:000000000000:q realm=two
data.aws_s3_bucket.nobodys arn=arn:aws:s3:::nobodys
"#;

    const ROLE: &str = "arn:aws:iam::111122223333:role/r";

    /// The links of a configuration: each ARN and its target.
    fn links_in(text: &str) -> Vec<(String, String)> {
        let fixture = Fixture::new(&format!("{OWNERS}#- web/main.tf\n{text}\n"));
        let (snapshot, path) = (fixture.snapshot(), fixture.path("web/main.tf"));
        let source = snapshot.source(&path).unwrap();
        let links = links(&snapshot, &path).into_iter();
        let links = links.map(|link| {
            let to = describe_targets(&snapshot, &[link.target]).remove(0);
            (source.slice(link.span).to_owned(), to)
        });
        links.collect()
    }

    /// The linked ARNs of a text.
    fn linked_arns(text: &str) -> Vec<String> {
        links_in(text).into_iter().map(|(arn, _)| arn).collect()
    }

    #[test]
    fn a_literal_and_a_comment_lead_to_the_owner() {
        let to = "account/main.tf:1 resource \"aws_iam_role\" \"r\"";
        let link = (ROLE.to_owned(), to.to_owned());
        for text in [
            format!("locals {{\n  a = \"{ROLE}\"\n}}"),
            format!("locals {{\n  a = [\"x\", \"{ROLE}\"]\n}}"),
            format!("locals {{\n  a = <<E\n{{\"Resource\": \"{ROLE}\"}}\nE\n}}"),
            format!("locals {{\n  a = \"{{\\\"Resource\\\": \\\"{ROLE}\\\"}}\"\n}}"),
            format!("locals {{\n  a = <<E\nrole = {ROLE} \nE\n}}"),
            format!("# {ROLE}"),
            format!("# made by {ROLE}."),
            format!("# see `{ROLE}`, and (more)"),
            format!("/* ({ROLE}) */"),
            format!("locals {{ # {ROLE}: deploys\n}}"),
        ] {
            assert_eq!(links_in(&text), std::slice::from_ref(&link), "{text}");
        }
    }

    #[test]
    fn a_json_literal_leads_to_the_owner() {
        let text = format!("{OWNERS}#- web/main.tf.json\n{{\"locals\": {{\"a\": \"{ROLE}\"}}}}\n");
        let fixture = Fixture::windows(&text);
        let (snapshot, path) = (fixture.snapshot(), fixture.path("web/main.tf.json"));
        let links = links(&snapshot, &path);
        let source = snapshot.source(&path).unwrap();
        let linked: Vec<_> = links.iter().map(|it| source.slice(it.span)).collect();
        assert_eq!(linked, [ROLE]);
    }

    #[test]
    fn only_a_whole_arn_is_linked() {
        let none = [""; 0];
        for text in [
            format!("locals {{\n  a = \"{ROLE}/more\"\n}}"),
            format!("locals {{\n  a = \"{ROLE}*\"\n}}"),
            format!("locals {{\n  a = \"{ROLE}.\"\n}}"),
            format!("locals {{\n  a = \"{ROLE} too\"\n}}"),
            format!("locals {{\n  a = \"my{ROLE}\"\n}}"),
            "locals {\n  a = \"arn:aws:iam::${var.account}:role/r\"\n}".to_owned(),
            format!("# {ROLE}-2"),
            format!("# {ROLE}:*"),
            format!("# x:{ROLE}"),
            "# arn:".to_owned(),
        ] {
            assert_eq!(linked_arns(&text), none, "{text}");
        }
        // a full stop that belongs to the ARN, and one that does not
        let rule = "arn:aws:events:eu-west-1:111122223333:rule/a.b";
        assert_eq!(linked_arns(&format!("# {rule}.")), [rule]);
    }

    #[test]
    fn no_link_when_several_realms_match() {
        assert_eq!(
            linked_arns("# arn:aws:sqs:eu-west-1:000000000000:q"),
            [""; 0]
        );
        assert_eq!(linked_arns("# arn:aws:s3:::nobodys"), [""; 0], "a reader");
    }

    #[test]
    fn no_link_to_the_surrounding_block() {
        let text = format!(
            "{OWNERS}#- web/terraform.tfstate\naws_iam_role.w id={ROLE}-w\n#- web/main.tf\n\
             resource \"aws_iam_role\" \"w\" {{\n  tags = {{ \"gantrycd:resource-identity\" = \
             \"{ROLE}-w\" }}\n}}\nlocals {{\n  a = \"{ROLE}-w\"\n}}\n"
        );
        let fixture = Fixture::new(&text);
        let (snapshot, path) = (fixture.snapshot(), fixture.path("web/main.tf"));
        let links = links(&snapshot, &path);
        let [link] = &links[..] else {
            panic!("{links:#?}");
        };
        let locals = snapshot
            .source(&path)
            .unwrap()
            .text()
            .find("locals")
            .unwrap();
        assert!(link.span.range().start > locals);
        assert_eq!(link.tooltip, "Owned by aws_iam_role.w of web");
    }

    #[test]
    fn planned_owners_count_without_a_recorded_one() {
        let import = "resource \"aws_iam_role\" \"new\" {}\nimport {\n  to = aws_iam_role.new\n  \
                      id = \"arn:aws:iam::111122223333:role/new\"\n}\n\
                      # arn:aws:iam::111122223333:role/new";
        let links = links_in(import);
        let to = "web/main.tf:1 resource \"aws_iam_role\" \"new\"";
        assert_eq!(links.len(), 2);
        assert!(links.iter().all(|link| link.1 == to), "{links:#?}");
    }

    #[test]
    fn the_tooltip_names_ten_owners_and_counts_the_rest() {
        let tooltip = |stacks: usize| {
            let mut text = String::from(
                "#- m/main.tf\nresource \"aws_iam_role\" \"r\" {}\n#- web/main.tf\n# arn:aws:s3:::x\n",
            );
            for stack in 0..stacks {
                text += &format!(
                    "#- s{stack:02}/main.tf\nmodule \"m\" {{\n  source = \"../m\"\n}}\n\
                     #- s{stack:02}/terraform.tfstate\nmodule.m.aws_iam_role.r arn=arn:aws:s3:::x\n"
                );
            }
            let fixture = Fixture::new(&text);
            let links = links(&fixture.snapshot(), &fixture.path("web/main.tf"));
            links[0].tooltip.clone()
        };
        let two = "Owned by module.m.aws_iam_role.r of s00, module.m.aws_iam_role.r of s01";
        assert_eq!(tooltip(2), two);
        assert!(tooltip(10).ends_with("aws_iam_role.r of s09"));
        assert!(tooltip(12).ends_with("aws_iam_role.r of s09, and 2 more"));
    }

    #[test]
    fn a_cursor_finds_the_link_that_it_touches() {
        let text = format!("{OWNERS}#- web/main.tf\n# {ROLE} and {ROLE}\n");
        let fixture = Fixture::new(&text);
        let (snapshot, path) = (fixture.snapshot(), fixture.path("web/main.tf"));
        let file = snapshot.file(&path).unwrap();
        let second = 2 + ROLE.len() + " and ".len();
        for (at, expected) in [
            (1, None),
            (2, Some(2)),
            (2 + ROLE.len(), Some(2)),
            (3 + ROLE.len(), None),
            (second, Some(second)),
            (second + ROLE.len(), Some(second)),
        ] {
            let link = link_at(&snapshot, file, at as u32);
            assert_eq!(link.map(|link| link.span.range().start), expected, "{at}");
        }
    }
}
