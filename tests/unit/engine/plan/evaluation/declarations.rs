//! Tests how a resource's own tags and its provider's `default_tags` combine to set its identity.
//! The identity tag replaces the resource's ARN as its ID, and the realm tag keeps equal IDs apart.
//!
//! The grids below list the expected result for every combination of values. Each cell becomes a
//! stack with one queue, and [`check_grid`] compares the cell with both the identity read from the
//! state and the one predicted from the configuration.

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
/// provider's default tag (columns). A tag is absent, ordinary text, the string `"null"` or `""`,
/// a real `null`, or the value of an unknown or sensitive variable. The results are:
///
/// - `arn`: the resource's ARN
/// - `own`: the ID in the resource's own tag
/// - `hidden`: the literal ID `(sensitive value)`, which replaces a sensitive ID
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
/// - `bad`: a malformed realm, which includes the placeholder `(sensitive value)`
/// - `secret`: the sensitive value, in plain text, which only happens in `default_tags`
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

/// Parses [`IDENTITIES`] or [`REALMS`].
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
        assert_eq!(cells.len(), (row + 1) * defaults.len(), "ragged grid");
    }
    cells
}

impl Cell<'_> {
    fn arn(&self) -> String {
        format!("arn:aws:sqs:eu-west-1:111122223333:{}", self.name)
    }

    /// Returns the string for a `kind` of value, or `None` if it has none. `section` is `own` or
    /// `default`. Each cell uses a different ID, so that there are no duplicates.
    fn tag_value(&self, kind: &str, section: &str, key: &str) -> Option<String> {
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
    fn tag_line(&self, kind: &str, section: &str, key: &str) -> String {
        let value = match kind {
            "absent" => return String::new(),
            "null" => "null".to_owned(),
            "unknown" => "var.unknown".to_owned(),
            "sensitive" => "var.secret".to_owned(),
            _ => format!("{:?}", self.tag_value(kind, section, key).unwrap()),
        };
        format!("{key:?} = {value}")
    }

    /// Returns the stack's configuration for testing the tag `key`. `extra` is another line for the
    /// resource's tags.
    fn configuration(&self, key: &str, extra: &str) -> String {
        let own = self.tag_line(self.own, "own", key);
        let default = self.tag_line(self.default, "default", key);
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
                {extra}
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

    /// Returns the state that applying the configuration would produce. `extra` is the key and
    /// value of another tag on the resource.
    fn applied_state(&self, key: &str, extra: Option<(&str, String)>) -> String {
        let mut own = Map::from_iter([("Name".to_owned(), json!("q"))]);
        own.extend(extra.map(|(key, value)| (key.to_owned(), value.into())));
        if self.own != "absent" {
            own.insert(key.to_owned(), self.tag_value(self.own, "own", key).into());
        }
        let mut all = Map::from_iter([("Team".to_owned(), json!("x"))]);
        all.extend(
            self.tag_value(self.default, "default", key)
                .map(|it| (key.to_owned(), it.into())),
        );
        all.extend(own.clone().into_iter().filter(|(_, it)| !it.is_null()));
        // Terraform lists the paths of sensitive values in `sensitive_attributes`.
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

/// Maps the name of each stack to its only resource instance. An instance's `claim` is its identity
/// in the state, and `planned_claim()` is its identity after the next apply.
fn resource_by_stack(snapshot: &Snapshot) -> BTreeMap<&str, &ResolvedRow> {
    snapshot
        .stacks
        .plan_all()
        .filter(|stack| stack.rows.len() == 1)
        .map(|stack| (&*stack.name, &stack.rows[0]))
        .collect()
}

/// Translates an identity into the notation of [`IDENTITIES`].
fn identity_notation(cell: &Cell, identity: &Result<Identity, NoIdentity>) -> &'static str {
    match identity {
        Ok(it) if *it.id == *cell.arn() && it.origin == IdOrigin::Discovered => "arn",
        Ok(it) if *it.id == *format!("own/{}", cell.name) => "own",
        Ok(it) if &*it.id == "(sensitive value)" => "hidden",
        Err(NoIdentity::OptedOutByTag(_)) => "out",
        Err(NoIdentity::IdentityInDefaultTags(_)) => "refused",
        other => panic!("{}: {other:?}", cell.name),
    }
}

/// Translates an identity's realm into the notation of [`REALMS`].
fn realm_notation(cell: &Cell, identity: &Result<Identity, NoIdentity>) -> &'static str {
    match identity {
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

/// Either [`identity_notation`] or [`realm_notation`].
type ToNotation = fn(&Cell, &Result<Identity, NoIdentity>) -> &'static str;

/// Compares a grid for the tag `key` with the identities read from state and those predicted from
/// the configuration. `extra` is the key of another tag, which is set to a unique value on each
/// resource.
fn check_grid(grid: &str, key: &str, extra: Option<&str>, to_notation: ToNotation) {
    let cells = cells(grid);
    let extra_tag = |cell: &Cell| extra.map(|key| (key, format!("own/{}", cell.name)));
    // In the first directory, the tags have been applied. In the second, they are only in the
    // configuration, and the queue in the state is still untagged.
    let in_state = tempfile::tempdir().unwrap();
    let in_configuration = tempfile::tempdir().unwrap();
    for cell in &cells {
        let directory = in_state.path().join(&cell.name);
        if cell.own != "unknown" && cell.default != "unknown" {
            let state = cell.applied_state(key, extra_tag(cell));
            write(&directory.join("terraform.tfstate"), &state);
        }
        let directory = in_configuration.path().join(&cell.name);
        let extra = extra_tag(cell).map(|(key, value)| format!("{key:?} = {value:?}"));
        let configuration = cell.configuration(key, &extra.unwrap_or_default());
        write(&directory.join("main.tf"), &configuration);
        let untagged = cell.state(json!({}), json!({}), json!([]));
        write(&directory.join("terraform.tfstate"), &untagged);
    }
    let (recorded, planned) = (open(in_state.path()), open(in_configuration.path()));
    let (recorded, planned) = (resource_by_stack(&recorded), resource_by_stack(&planned));
    let mut mismatches = Vec::new();
    for cell in &cells {
        let place = format!("own {} over default {}", cell.own, cell.default);
        // State can't contain unknown values.
        if cell.own != "unknown" && cell.default != "unknown" {
            let found = to_notation(cell, recorded[&*cell.name].claim.as_ref().unwrap());
            if found != cell.expected {
                mismatches.push(format!("recorded, {place}: {found}, not {}", cell.expected));
            }
        }
        let row = planned[&*cell.name];
        let found = match &row.change.identity_after {
            IdentityAfter::Changed(identity) => to_notation(cell, identity),
            // The identity is either unknown, or the same as in the untagged state.
            IdentityAfter::Unchanged => match cell.expected {
                "?" => "?",
                _ => to_notation(cell, row.claim.as_ref().unwrap()),
            },
            // No grid expects any of these.
            IdentityAfter::Reads(_) => "reads",
            IdentityAfter::UnknownId => "new id",
            IdentityAfter::Gone => "gone",
        };
        if found != cell.expected {
            mismatches.push(format!("planned, {place}: {found}, not {}", cell.expected));
        }
    }
    assert_eq!(mismatches, Vec::<String>::new());
}

#[test]
fn own_identity_tag_takes_precedence_over_default_tags() {
    check_grid(IDENTITIES, IDENTITY, None, identity_notation);
}

#[test]
fn own_realm_tag_takes_precedence_over_default_tags_for_a_resource_identified_by_its_arn() {
    check_grid(REALMS, REALM, None, realm_notation);
}

#[test]
fn own_realm_tag_takes_precedence_over_default_tags_for_a_resource_with_an_identity_tag() {
    check_grid(REALMS, REALM, Some(IDENTITY), realm_notation);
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
    let resources = resource_by_stack(&snapshot);
    for cell in &cells {
        let identity = resources.get(&*cell.name).and_then(|it| it.planned_claim());
        let found = identity.map(|it| identity_notation(cell, &Ok(it.clone())));
        // The ARN of a queue that doesn't exist yet is unknown here.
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
fn custom_ids_in_default_tags_and_malformed_realms_are_reported_on_the_line_that_sets_them() {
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
        // The code and line of each relevant finding, by stack.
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
