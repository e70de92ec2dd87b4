//! Tests which identity and realm result from every combination of a resource's own tag and the
//! provider's default tag, for both gantrycd tags.
//!
//! Each cell in the grids below becomes a stack with one resource that has an `arn`. The expected
//! result is compared with both the identity read from the tags in the state and the identity
//! predicted from the configuration.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_checks as checks;
use gantrycd_identity::{IdOrigin, Identity, IdentityRegistry, NoIdentity};
use gantrycd_inputs::project::Workspace;
use gantrycd_plan::IdentityAfter;
use gantrycd_plan::ResolvedRow;
use indoc::{formatdoc, indoc};
use serde_json::{Map, Value as Json, json};

const IDENTITY: &str = "gantrycd:resource-identity";
const REALM: &str = "gantrycd:resource-identity-realm";

/// The expected identity for each value of the resource's own identity tag (rows) and of the
/// provider's default tag (columns).
///
/// - `arn`: the resource's ARN
/// - `own`: the ID in the resource's own tag
/// - `hidden`: the literal ID `(sensitive value)`
/// - `out`: none, because the tag opts the resource out
/// - `refused`: none, because an ID in `default_tags` isn't unique
/// - `?`: unknown
const IDENTITIES: &str = indoc! {r#"
                 absent   text     "null"   ""       null     unknown  sensitive
    absent       arn      refused  out      out      arn      ?        refused
    text         own      own      own      own      own      own      own
    "null"       out      out      out      out      out      out      out
    ""           out      out      out      out      out      out      out
    null         arn      refused  out      out      arn      ?        refused
    unknown      ?        ?        ?        ?        ?        ?        ?
    sensitive    hidden   hidden   hidden   hidden   hidden   hidden   hidden
"#};

/// The expected realm, laid out like [`IDENTITIES`]. `words` is a value that contains a space.
///
/// - `none`: no realm
/// - `own`, `default`: the realm in that tag
/// - `called`: a realm that is literally called `null`
/// - `bad`: a malformed realm
/// - `secret`: the sensitive value, in plain text
/// - `?`: unknown
const REALMS: &str = indoc! {r#"
                 absent   text     "null"   ""       words    null     unknown  sensitive
    absent       none     default  called   bad      bad      none     ?        secret
    text         own      own      own      own      own      own      own      own
    "null"       called   called   called   called   called   called   called   called
    ""           bad      bad      bad      bad      bad      bad      bad      bad
    words        bad      bad      bad      bad      bad      bad      bad      bad
    null         none     default  called   bad      bad      none     ?        secret
    unknown      ?        ?        ?        ?        ?        ?        ?        ?
    sensitive    bad      bad      bad      bad      bad      bad      bad      bad
"#};

/// One cell of a grid: the kind of value in each tag, and the expected result. `name` identifies
/// the cell, and is also the name of its stack.
struct Cell<'a> {
    name: String,
    own: &'a str,
    default: &'a str,
    expected: &'a str,
}

fn cells(grid: &str) -> Vec<Cell<'_>> {
    let mut lines = grid.trim_matches('\n').lines();
    let defaults: Vec<_> = lines.next().unwrap().split_whitespace().collect();
    let mut cells = Vec::new();
    for (row, line) in lines.enumerate() {
        let mut words = line.split_whitespace();
        let own = words.next().unwrap();
        for (column, expected) in words.enumerate() {
            cells.push(Cell {
                name: format!("r{row}c{column}"),
                own,
                default: defaults[column],
                expected,
            });
        }
        assert_eq!(cells.len(), (row + 1) * defaults.len());
    }
    cells
}

impl Cell<'_> {
    fn arn(&self) -> String {
        format!("arn:aws:sqs:eu-west-1:111122223333:{}", self.name)
    }

    /// Returns the string for a `kind` of value, or `None` if it has none. `section` is `own` or
    /// `default`. Each cell uses a different ID, so that there are no duplicates.
    fn text(&self, kind: &str, section: &str, key: &str) -> Option<String> {
        match kind {
            "absent" | "null" | "unknown" => None,
            "text" if key == IDENTITY => Some(format!("{section}/{}", self.name)),
            "text" => Some(section.to_owned()),
            "words" => Some("two words".to_owned()),
            "sensitive" => Some("secret".to_owned()),
            quoted => Some(quoted.trim_matches('"').to_owned()),
        }
    }

    /// Returns the tag as a line of HCL.
    fn entry(&self, kind: &str, section: &str, key: &str) -> String {
        let value = match kind {
            "absent" => return String::new(),
            "null" => "null".to_owned(),
            "unknown" => "var.unknown".to_owned(),
            "sensitive" => "var.secret".to_owned(),
            _ => format!("{:?}", self.text(kind, section, key).unwrap()),
        };
        format!("{key:?} = {value}")
    }

    /// Returns the stack's configuration. `more` is an extra line for the resource's tags.
    fn configuration(&self, key: &str, more: &str) -> String {
        let own = self.entry(self.own, "own", key);
        let default = self.entry(self.default, "default", key);
        formatdoc! {r#"
            variable "unknown" {{}}
            variable "secret" {{
              default   = "secret"
              sensitive = true
            }}
            provider "aws" {{
              default_tags {{
                tags = {{
                  Team = "x"
                  {default}
                }}
              }}
            }}
            resource "aws_sqs_queue" "q" {{
              tags = {{
                Name = "q"
                {more}
                {own}
              }}
            }}
        "#}
    }

    /// Returns a state in which the queue has these tags and sensitive paths.
    fn state(&self, tags: Json, tags_all: Json, sensitive: Json) -> String {
        let attributes = json!({"arn": self.arn(), "tags": tags, "tags_all": tags_all});
        let instance = json!({"attributes": attributes, "sensitive_attributes": sensitive});
        let resource = json!({
            "mode": "managed", "type": "aws_sqs_queue", "name": "q",
            "provider": r#"provider["registry.terraform.io/hashicorp/aws"]"#,
            "instances": [instance],
        });
        let lineage = &self.name;
        json!({"version": 4, "serial": 1, "lineage": lineage, "resources": [resource]}).to_string()
    }

    /// Returns the state that applying the configuration would produce.
    fn applied(&self, key: &str, more: Option<(&str, String)>) -> String {
        let mut own = Map::from_iter([("Name".to_owned(), json!("q"))]);
        own.extend(more.map(|(key, value)| (key.to_owned(), value.into())));
        if self.own != "absent" {
            own.insert(key.to_owned(), self.text(self.own, "own", key).into());
        }
        let mut all = Map::from_iter([("Team".to_owned(), json!("x"))]);
        all.extend(
            self.text(self.default, "default", key)
                .map(|it| (key.to_owned(), it.into())),
        );
        all.extend(own.clone().into_iter().filter(|(_, it)| !it.is_null()));
        let path = |section: &str| {
            let index = json!({"type": "index", "value": {"value": key, "type": "string"}});
            json!([{"type": "get_attr", "value": section}, index])
        };
        let sensitive = if self.own == "sensitive" {
            vec![path("tags"), path("tags_all")]
        } else {
            Vec::new()
        };
        self.state(own.into(), all.into(), sensitive.into())
    }
}

fn write(path: &Path, text: &str) {
    std::fs::create_dir_all(path.parent().unwrap()).unwrap();
    std::fs::write(path, text).unwrap();
}

fn open(root: &Path) -> Snapshot {
    gantrycd_analysis::analyze(&mut Workspace::open(
        root,
        Arc::new(IdentityRegistry::built_in()),
    ))
}

/// Maps the name of each stack to its only resource instance.
fn rows(snapshot: &Snapshot) -> BTreeMap<&str, &ResolvedRow> {
    let row = |it: &gantrycd_plan::Stack| it.rows.len() == 1;
    let stacks = snapshot.stacks.plan_all();
    stacks
        .filter(|it| row(it))
        .map(|it| (&*it.name, &it.rows[0]))
        .collect()
}

/// Translates an identity into the notation of [`IDENTITIES`].
fn identity_word(cell: &Cell, claim: &Result<Identity, NoIdentity>) -> &'static str {
    match claim {
        Ok(it) if *it.id == *cell.arn() && it.origin == IdOrigin::Discovered => "arn",
        Ok(it) if *it.id == *format!("own/{}", cell.name) => "own",
        Ok(it) if &*it.id == "(sensitive value)" => "hidden",
        Err(NoIdentity::OptedOutByTag(_)) => "out",
        Err(NoIdentity::IdentityInDefaultTags(_)) => "refused",
        other => panic!("{}: {other:?}", cell.name),
    }
}

/// Translates an identity's realm into the notation of [`REALMS`].
fn realm_word(cell: &Cell, claim: &Result<Identity, NoIdentity>) -> &'static str {
    match claim {
        Ok(it) => match it.realm.as_ref().map(|it| it.as_str()) {
            None => "none",
            Some("own") => "own",
            Some("default") => "default",
            Some("secret") => "secret",
            Some("null") => "called",
            other => panic!("{}: {other:?}", cell.name),
        },
        Err(NoIdentity::MalformedRealm(_)) => "bad",
        other => panic!("{}: {other:?}", cell.name),
    }
}

type Word = fn(&Cell, &Result<Identity, NoIdentity>) -> &'static str;

/// Compares a grid for the tag `key` with the identities read from state and those predicted from
/// the configuration. `more` is the key of an extra tag to set on each resource.
fn check(grid: &str, key: &str, more: Option<&str>, word: Word) {
    let cells = cells(grid);
    let more_tag = |cell: &Cell| more.map(|key| (key, format!("own/{}", cell.name)));
    let in_state = tempfile::tempdir().unwrap();
    let in_configuration = tempfile::tempdir().unwrap();
    for cell in &cells {
        let directory = in_state.path().join(&cell.name);
        if cell.own != "unknown" && cell.default != "unknown" {
            let state = cell.applied(key, more_tag(cell));
            write(&directory.join("terraform.tfstate"), &state);
        }
        let directory = in_configuration.path().join(&cell.name);
        let more = more_tag(cell).map(|(key, value)| format!("{key:?} = {value:?}"));
        let configuration = cell.configuration(key, &more.unwrap_or_default());
        write(&directory.join("main.tf"), &configuration);
        let untagged = cell.state(json!({}), json!({}), json!([]));
        write(&directory.join("terraform.tfstate"), &untagged);
    }
    let (recorded, planned) = (open(in_state.path()), open(in_configuration.path()));
    let (recorded, planned) = (rows(&recorded), rows(&planned));
    let mut wrong = Vec::new();
    for cell in &cells {
        let place = format!("own {} over default {}", cell.own, cell.default);
        // State can't contain unknown values.
        if cell.own != "unknown" && cell.default != "unknown" {
            let found = word(cell, recorded[&*cell.name].claim.as_ref().unwrap());
            if found != cell.expected {
                wrong.push(format!("recorded, {place}: {found}, not {}", cell.expected));
            }
        }
        let row = planned[&*cell.name];
        let found = match &row.change.identity_after {
            IdentityAfter::Changed(claim) => word(cell, claim),
            // The identity is either unknown, or the same as in the untagged state.
            IdentityAfter::Unchanged => match cell.expected {
                "?" => "?",
                _ => word(cell, row.claim.as_ref().unwrap()),
            },
            IdentityAfter::Reads(_) => "reads",
            IdentityAfter::UnknownId => "new id",
            IdentityAfter::Gone => "gone",
        };
        if found != cell.expected {
            wrong.push(format!("planned, {place}: {found}, not {}", cell.expected));
        }
    }
    assert_eq!(wrong, Vec::<String>::new());
}

#[test]
fn own_identity_tag_takes_precedence_over_default_tags() {
    check(IDENTITIES, IDENTITY, None, identity_word);
}

#[test]
fn own_realm_tag_takes_precedence_over_default_tags_when_the_id_is_an_arn() {
    check(REALMS, REALM, None, realm_word);
}

#[test]
fn own_realm_tag_takes_precedence_over_default_tags_when_the_id_is_a_tag() {
    check(REALMS, REALM, Some(IDENTITY), realm_word);
}

#[test]
fn resource_without_state_has_an_identity_only_if_its_own_tag_declares_one() {
    let cells = cells(IDENTITIES);
    let root = tempfile::tempdir().unwrap();
    for cell in &cells {
        let path = root.path().join(&cell.name).join("main.tf");
        write(&path, &cell.configuration(IDENTITY, ""));
    }
    let snapshot = open(root.path());
    let rows = rows(&snapshot);
    for cell in &cells {
        let claim = rows.get(&*cell.name).and_then(|it| it.planned_claim());
        let found = claim.map(|it| identity_word(cell, &Ok(it.clone())));
        let declared = ["own", "hidden"].contains(&cell.expected);
        let expected = declared.then_some(cell.expected);
        assert_eq!(
            found, expected,
            "own {} over default {}",
            cell.own, cell.default
        );
    }
}

#[test]
fn ids_in_default_tags_and_malformed_realms_are_reported_on_their_lines() {
    for (grid, key) in [(IDENTITIES, IDENTITY), (REALMS, REALM)] {
        let cells = cells(grid);
        let root = tempfile::tempdir().unwrap();
        for cell in &cells {
            let directory = root.path().join(&cell.name);
            write(&directory.join("main.tf"), &cell.configuration(key, ""));
            let untagged = cell.state(json!({}), json!({}), json!([]));
            write(&directory.join("terraform.tfstate"), &untagged);
        }
        let snapshot = open(root.path());
        let mut found: BTreeMap<String, Vec<(&str, u32)>> = BTreeMap::new();
        for finding in checks::run(&snapshot, &Default::default()) {
            let source = snapshot.source(&finding.location.path).unwrap();
            let line = source
                .position(finding.location.span.start, Default::default())
                .line;
            let path = snapshot.relative(&finding.location.path);
            let stack = path.split('/').next().unwrap().to_owned();
            if ["malformed-realm", "identity-in-default-tags"].contains(&finding.code) {
                found.entry(stack).or_default().push((finding.code, line));
            }
        }
        for cell in &cells {
            // These are zero-based lines in `Cell::configuration`: the default of `var.secret`, the
            // tag in `default_tags`, and the resource's own tag.
            let (of_variable, of_default, of_own) = (2, 9, 17);
            let malformed = |it: &str| ["\"\"", "words"].contains(&it);
            let mut expected = Vec::new();
            if key == IDENTITY && cell.default == "text" {
                expected.push(("identity-in-default-tags", of_default));
            }
            if key == IDENTITY && cell.default == "sensitive" {
                expected.push(("identity-in-default-tags", of_variable));
            }
            if key == REALM && malformed(cell.default) {
                expected.push(("malformed-realm", of_default));
            }
            if key == REALM && malformed(cell.own) {
                expected.push(("malformed-realm", of_own));
            }
            let found = found.remove(&cell.name).unwrap_or_default();
            assert_eq!(
                found, expected,
                "own {} over default {}",
                cell.own, cell.default
            );
        }
    }
}
