//! The verdict on an edit must not depend on the states, on the moment of the owner's apply, or on the
//! commit at which its branch has started.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use gantrycd_analysis::{Analyzer, Snapshot, configured_uses};
use gantrycd_base::files::FileVersion;
use gantrycd_checks::{Finding, Severity};
use gantrycd_claims::Harm;
use gantrycd_identity::replacement::{Trait, ValueDigest};
use gantrycd_inputs::project::StackId;
use gantrycd_inputs::state::OutputShape;
use gantrycd_plan::assumed::applied_configuration;
use gantrycd_plan::{Action, Stack};
use gantrycd_support::fixture::Fixture;
use gantrycd_support::review::{OlderFiles, review, review_branch};
use serde_json::Value;

use super::case::{ALL_CASES, Case, append, list_files, list_instances, read_state};
use super::evidence_laws::write_scope;
use super::law::assert_law_for;
use super::older_texts::list_older_texts;

fn find_older_files(case: &Case, fixture: &Fixture, snapshot: &Snapshot) -> OlderFiles {
    let mut files = OlderFiles::new();
    let Some(base) = case.base.as_deref().map(Fixture::new) else {
        for (file, text) in list_older_texts(snapshot) {
            files.insert(
                file.path.to_path_buf(),
                FileVersion::Content(text.as_bytes().into()),
            );
        }
        return files;
    };
    for path in list_files(&snapshot.root) {
        files.insert(path, FileVersion::Missing);
    }
    for old in list_files(&base.path("")) {
        let path = fixture
            .path("")
            .join(old.strip_prefix(base.path("")).unwrap());
        let content = fs::read(old).unwrap();
        if fs::read(&path).is_ok_and(|new| new == content) {
            files.remove(&path);
        } else {
            files.insert(path, FileVersion::Content(content.into()));
        }
    }
    files.retain(|path, _| !is_state(path));
    files
}

fn is_state(path: &Path) -> bool {
    path.extension() == Some("tfstate".as_ref()) || path.iter().any(|step| step == ".gantrycd")
}

/// Without its local state, a stack counts as applied only if it has a scope of its own.
fn declare_stacks(case: &Case, fixture: &Fixture, snapshot: &Snapshot) {
    for id in snapshot.stacks.ids() {
        let stack = &snapshot.stacks[id];
        let block = match write_scope(stack) {
            Some(block) if !case.files.contains("scopes") => block,
            _ => format!(
                "\nstack {:?} {{ scopes = {{ \"aws.unused\" = \"unused\" }} }}\n",
                id.name()
            ),
        };
        append(&fixture.path("gantrycd.hcl"), &block);
    }
}

/// A case with states and an edit.
pub(super) struct Edit {
    pub fixture: Fixture,
    pub older: OlderFiles,
}

/// An owner, and a stack that its apply harms.
type Pair = (StackId, StackId);

impl Edit {
    pub fn new(case: &Case) -> Option<Self> {
        let fixture = case.write_without_plans();
        let snapshot = fixture.snapshot();
        let older = find_older_files(case, &fixture, &snapshot);
        if older.is_empty() || !list_files(&snapshot.root).iter().any(|it| is_state(it)) {
            return None;
        }
        declare_stacks(case, &fixture, &snapshot);
        Some(Self { fixture, older })
    }

    pub fn without_states(self) -> Self {
        for path in list_files(&self.fixture.path("")) {
            if is_state(&path) {
                fs::remove_file(path).unwrap();
            }
        }
        self
    }

    fn list_failures(&self) -> Vec<Finding> {
        let mut findings = review(&self.fixture, &self.older);
        findings.retain(|finding| finding.severity >= Severity::Warning);
        findings
    }

    fn list_victims(&self, is_wanted: impl Fn(Harm) -> bool) -> BTreeSet<Pair> {
        let mut pairs = BTreeSet::new();
        for finding in self.list_failures() {
            if finding.caused_harm().is_some_and(&is_wanted) {
                let victims = finding.conflict.as_ref().unwrap().victims.iter();
                let harmed = victims.filter(|victim| victim.is_harmed());
                pairs.extend(harmed.map(|it| (finding.parties[0].stack, it.party.stack)));
            }
        }
        pairs
    }

    /// The pairs that no finding names, not even a note.
    fn list_unnamed(&self, pairs: &BTreeSet<Pair>) -> BTreeSet<Pair> {
        let mut unnamed = pairs.clone();
        for finding in review(&self.fixture, &self.older) {
            let named = BTreeSet::from_iter(finding.involved_stacks());
            unnamed.retain(|(owner, victim)| !named.contains(owner) || !named.contains(victim));
        }
        unnamed
    }

    /// Takes two of three unedited blocks out of the checkout and its base. Returns the files of the tip,
    /// which adds these blocks.
    fn fall_behind(&mut self) -> OlderFiles {
        let (snapshot, mut newer, mut count) = (self.fixture.snapshot(), OlderFiles::new(), 0);
        let files = BTreeMap::from_iter(
            snapshot
                .editable_files()
                .map(|it| (it.path.to_path_buf(), it)),
        );
        let to_version = |text: &str| FileVersion::Content(text.as_bytes().into());
        for (path, file) in files {
            if path.is_symlink() || !path.exists() || path.extension() != Some("tf".as_ref()) {
                continue;
            }
            let mut own = file.source().text().to_owned();
            let tip = match self.older.get(&path) {
                Some(FileVersion::Content(bytes)) => String::from_utf8_lossy(bytes).into_owned(),
                Some(_) => continue,
                None => own.clone(),
            };
            let mut base = tip.clone();
            for block in file
                .blocks()
                .filter(|it| it.resource().is_some() || it.keyword == "output")
            {
                let text = format!("{}\n", file.source().slice(block.span));
                count += 1;
                if count % 3 != 0 && base.contains(&text) {
                    [base, own] = [base, own].map(|it| it.replacen(&text, "", 1));
                }
            }
            if base != tip {
                fs::write(&path, own).unwrap();
                self.older
                    .entry(path.clone())
                    .and_modify(|it| *it = to_version(&base));
                newer.insert(path, to_version(&tip));
            }
        }
        newer
    }

    fn analyse_base(&self) -> Snapshot {
        let mut workspace = self.fixture.workspace();
        let overlay = workspace.build_overlay(self.older.clone());
        let older = Analyzer::default().analyse_revision(&mut workspace, "HEAD", overlay);
        older.snapshot
    }
}

fn describe(pairs: BTreeSet<Pair>) -> Vec<String> {
    let pairs = pairs.into_iter();
    Vec::from_iter(
        pairs.map(|(owner, victim)| format!("no finding says that {owner} harms {victim}")),
    )
}

#[test]
fn an_edit_that_passes_with_states_also_passes_without_them() {
    assert_law_for(&*ALL_CASES, "stateless", 100, |case| {
        let edit = Edit::new(case)?;
        if !edit.list_failures().is_empty() {
            return None;
        }
        let failures = edit.without_states().list_failures();
        Some(failures.iter().map(Finding::message).collect())
    });
}

#[test]
fn an_edit_that_warns_with_states_names_its_victim_without_them() {
    assert_law_for(&*ALL_CASES, "victim", 50, |case| {
        let edit = Edit::new(case)?;
        let mut pairs = edit.list_victims(|_| true);
        let edit = edit.without_states();
        if case.base.is_none() && !pairs.is_empty() {
            // In many made-up cases, only the states have the link.
            let base = edit.analyse_base();
            let links = base.claims.all_links(configured_uses(&base));
            pairs.retain(|pair| {
                links
                    .iter()
                    .any(|it| (it.owner.stack(), it.user.stack()) == *pair)
            });
        }
        (!pairs.is_empty()).then(|| describe(edit.list_unnamed(&pairs)))
    });
}

fn to_verdict(findings: &[Finding]) -> BTreeSet<String> {
    let findings = findings.iter().filter(|it| it.code != "branch-behind");
    BTreeSet::from_iter(findings.map(|it| {
        let stacks = BTreeSet::from_iter(it.involved_stacks());
        format!("{:?} {} {:?} {stacks:?}", it.severity, it.code, it.address)
    }))
}

#[test]
fn a_branch_that_is_behind_has_the_verdict_of_its_merge() {
    assert_law_for(&*ALL_CASES, "behind", 100, |case| {
        let mut differences = Vec::new();
        for mut edit in [Edit::new(case)?, Edit::new(case)?.without_states()] {
            let merged = to_verdict(&review(&edit.fixture, &edit.older));
            let newer = Some(edit.fall_behind()).filter(|it| !it.is_empty())?;
            let behind = to_verdict(&review_branch(&edit.fixture, &edit.older, &newer));
            differences.extend(
                merged
                    .difference(&behind)
                    .map(|it| format!("it lacks {it}")),
            );
            differences.extend(behind.difference(&merged).map(|it| format!("it adds {it}")));
        }
        Some(differences)
    });
}

/// Takes the objects out of a state that its apply destroys for good. Returns whether there are any.
fn apply_destructions(stack: &Stack) -> bool {
    let Some(mut state) = read_state(stack) else {
        return false;
    };
    let rows = stack.rows.unpack_all();
    // Only a provider can give a new object its generated id.
    if rows
        .iter()
        .any(|row| row.change.action == Action::Replace && row.planned_claim().is_none())
    {
        return false;
    }
    let destroyed = rows.iter().filter(|row| {
        let mut successors = rows.iter().filter_map(|other| other.planned_claim());
        matches!(row.change.action, Action::Destroy | Action::Replace)
            && !successors.any(|claim| Some(claim) == row.recorded_claim())
    });
    let destroyed = BTreeSet::from_iter(destroyed.map(|row| &row.address));
    let mut kept = Vec::new();
    for (address, resource, instance) in list_instances(&state) {
        if !destroyed.contains(&address) {
            let mut resource = resource.clone();
            resource["instances"] = Value::from_iter([instance.clone()]);
            kept.push(resource);
        }
    }
    state["resources"] = kept.into();
    fs::write(&stack.local_state().unwrap().path, state.to_string()).unwrap();
    !destroyed.is_empty()
}

#[test]
fn the_apply_of_the_owner_ends_no_finding() {
    assert_law_for(&*ALL_CASES, "applied", 20, |case| {
        let edit = Edit::new(case)?;
        let mut pairs = edit.list_victims(|harm| harm == Harm::Breaks);
        if pairs.is_empty() {
            return None;
        }
        // After the apply, only the base shows the object.
        pairs = &pairs - &Edit::new(case)?.without_states().list_unnamed(&pairs);
        let snapshot = edit.fixture.snapshot();
        pairs.retain(|(owner, _)| apply_destructions(&snapshot.stacks[*owner]));
        (!pairs.is_empty()).then(|| describe(edit.list_unnamed(&pairs)))
    });
}

/// Whether the real shape has each part that the assumed one knows.
fn fits(assumed: &OutputShape, real: &OutputShape) -> bool {
    use OutputShape::{Keyed, Reference, Sequence, Text, Unknown};
    match (assumed, real) {
        (Unknown, _) | (Text, Reference(_)) => true,
        (Sequence(_, own), Sequence(_, real)) => {
            own.len() == real.len() && own.iter().zip(real).all(|(own, real)| fits(own, real))
        }
        (Keyed(own), Keyed(real)) => {
            let mut pairs = own.iter().zip(real);
            own.len() == real.len()
                && pairs.all(|(own, real)| own.0 == real.0 && fits(&own.1, &real.1))
        }
        _ => assumed == real,
    }
}

/// The values of an assumed state that the real one contradicts.
fn list_wrong_assumptions(base: &Snapshot, real: &Stack) -> Vec<String> {
    let (Some(old), Some(state)) = (base.stacks.get_lazy(real.id), &real.state) else {
        return Vec::new();
    };
    let applied = applied_configuration(old, &base.registry);
    let mut wrong = Vec::new();
    for (address, assumed) in &applied.rows {
        let Some(record) = real.records().find(|it| it.row.address == *address) else {
            // Recordings leave out the resources that only take a value.
            if address.resource_type != "terraform_data" {
                wrong.push(format!("{} has no {address}", real.id));
            }
            continue;
        };
        let [own, recorded] = [assumed, &record.row].map(|row| &row.attributes);
        if own.arn.is_some() && own.arn != recorded.arn {
            wrong.push(format!("{address} is not {:?}", own.arn));
        }
        if let Some((own, recorded)) = own.properties.as_ref().zip(recorded.properties.as_ref())
            && !own.iter().all(|property| recorded.contains(property))
        {
            wrong.push(format!("{address} has other tags"));
        }
        for ((argument, own), (_, recorded)) in assumed
            .compared_arguments()
            .zip(record.row.compared_arguments())
        {
            let covers = |all: &[ValueDigest], others: &[ValueDigest]| {
                let mut values = others.iter().filter(|it| it.has_hash());
                values.all(|value| all.iter().any(|it| it.matches(*value)))
            };
            let is_known =
                !own.contains(&ValueDigest::Unknown) && !recorded.contains(&ValueDigest::Unknown);
            // The state of a value of any type also has the names of its types.
            let is_complete = argument.has(Trait::Dynamic) || covers(&own, &recorded);
            if is_known && !(covers(&recorded, &own) && is_complete) {
                wrong.push(format!(
                    "{address}.{} is {recorded:?}, not {own:?}",
                    argument.path
                ));
            }
        }
    }
    for (name, shape) in applied.output_shapes.iter() {
        if state
            .file
            .output_shapes
            .get(name)
            .is_some_and(|real| !fits(shape, real))
        {
            wrong.push(format!("the output {name} of {} is no {shape:?}", real.id));
        }
    }
    wrong
}

#[test]
fn an_assumed_state_agrees_with_the_recorded_one() {
    assert_law_for(&*ALL_CASES, "assumed", 100, |case| {
        case.base.as_ref()?;
        let edit = Edit::new(case)?;
        let real = edit.fixture.snapshot();
        let edit = edit.without_states();
        let base = edit.analyse_base();
        let stacks = real.stacks.ids().map(|id| &real.stacks[id]);
        Some(
            stacks
                .flat_map(|stack| list_wrong_assumptions(&base, stack))
                .collect(),
        )
    });
}
