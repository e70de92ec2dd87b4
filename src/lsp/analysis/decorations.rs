//! Whether code lenses and inlay hints have changed, so that the client must request them again.

use std::collections::{BTreeSet, HashMap};
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::{MAX_ACTIVE_STACKS, Snapshot, SnapshotDiff, has_new_configured_uses};
use gantrycd_checks::{Finding, FindingsByFile};
use gantrycd_claims::SharedKey;
use gantrycd_inputs::project::StackId;
use gantrycd_plan::Stack;

/// The decorations that have changed.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub(crate) struct StaleDecorations {
    /// Lenses show dependencies, links and duplicates.
    pub(crate) lenses: bool,
    /// Hints show identities.
    pub(crate) hints: bool,
}

impl StaleDecorations {
    pub(crate) const ALL: Self = Self {
        lenses: true,
        hints: true,
    };

    pub(crate) fn merge(&mut self, other: Self) {
        self.lenses |= other.lenses;
        self.hints |= other.hints;
    }
}

/// The snapshot whose decorations the client has, and the changes since then.
#[derive(Default)]
pub(crate) struct UnsentChanges(Option<(Snapshot, SnapshotDiff)>);

impl UnsentChanges {
    pub(crate) fn add(&mut self, before: &Snapshot, diff: &SnapshotDiff) {
        let new = || (before.clone(), SnapshotDiff::default());
        self.0.get_or_insert_with(new).1.merge(diff.clone());
    }

    /// Returns the decorations that have changed, and resets the changes. An edit that was undone
    /// is not a change.
    pub(crate) fn take(&mut self, after: &Snapshot) -> StaleDecorations {
        let Some((before, diff)) = self.0.take() else {
            return StaleDecorations::default();
        };
        if diff.stack_list_changed {
            return StaleDecorations::ALL;
        }
        let stacks = diff.stacks.iter();
        let mut stacks = stacks.map(|id| (before.stacks.lazy(*id), after.stacks.lazy(*id)));
        let mut groups = diff.shared.iter().filter_map(SharedKey::object);
        // Comparing many stacks would unpack all their rows. The client asks only for open files.
        let is_large = diff.stacks.len() > MAX_ACTIVE_STACKS;
        StaleDecorations {
            lenses: diff.dependencies_changed
                || groups.any(|group| before.duplicate(group) != after.duplicate(group))
                || diff.shared.iter().any(|key| match key {
                    SharedKey::Overlap(key) => {
                        before.claims.overlaps_of_key(*key) != after.claims.overlaps_of_key(*key)
                    }
                    SharedKey::Object(_) | SharedKey::State(_) | SharedKey::LostIds(_) => false,
                })
                || is_large
                || diff
                    .stacks
                    .iter()
                    .any(|id| has_new_relations(&before, after, *id)),
            hints: is_large
                || stacks.any(|(a, b)| {
                    a.if_planned()
                        .is_none_or(|a| !has_same_identities(a, b.force()))
                }),
        }
    }
}

/// The files and texts of the lenses that name harm, as the client has them.
#[derive(Default)]
pub(crate) struct SentHeadlines {
    by_file: HashMap<Arc<Path>, Vec<String>>,
    /// The files whose findings changed since the last update.
    changed_files: Vec<Arc<Path>>,
}

impl SentHeadlines {
    pub(crate) fn add_changed_files(&mut self, files: &BTreeSet<Arc<Path>>) {
        self.changed_files.extend(files.iter().cloned());
    }

    /// Returns whether they have changed.
    pub(crate) fn update(&mut self, findings: &FindingsByFile) -> bool {
        let mut has_changed = false;
        for path in std::mem::take(&mut self.changed_files) {
            let headlines = findings.with_relocated(&path).filter_map(Finding::headline);
            let headlines = Vec::from_iter(headlines.map(str::to_owned));
            has_changed |= headlines != self.by_file.remove(&path).unwrap_or_default();
            if !headlines.is_empty() {
                self.by_file.insert(path, headlines);
            }
        }
        has_changed
    }
}

/// Whether a lens may have changed with a stack, although all dependencies and duplicates are the same.
fn has_new_relations(before: &Snapshot, after: &Snapshot, id: StackId) -> bool {
    let (old, new) = (before.stacks.lazy(id), after.stacks.lazy(id));
    let has_facts = before.claims.has_stack(id) && after.claims.has_stack(id);
    !old.has_same_state(new)
        || has_facts && !before.claims.facts(id).reads_same_outputs(after.claims.facts(id))
        // A lens plans the stacks of its block.
        || old.if_planned().is_some_and(|old| !has_same_moves(old, new.force()))
        || has_new_configured_uses(old, after)
}

/// A `moved` block takes the lens of a row to another block or module call.
fn has_same_moves(a: &Stack, b: &Stack) -> bool {
    let [a, b] = [a, b].map(Stack::temporary);
    let mut rows = a.rows.unpack_all().iter().zip(b.rows.unpack_all());
    rows.all(|(a, b)| a.extras.moved_to == b.extras.moved_to)
}

fn has_same_identities(a: &Stack, b: &Stack) -> bool {
    let [a, b] = [a, b].map(Stack::temporary);
    let mut rows = a.rows.unpack_all().iter().zip(b.rows.unpack_all());
    a.rows.len() == b.rows.len()
        && rows.all(|(a, b)| (&a.claim, &a.lookup, &a.change) == (&b.claim, &b.lookup, &b.change))
}

#[cfg(test)]
mod tests {
    use gantrycd_analysis::Analyzer;
    use gantrycd_base::text::Source;
    use gantrycd_checks::Findings;
    use gantrycd_fixture::{Fixture, state_json};
    use gantrycd_inputs::settings::Settings;

    use super::*;

    const WORKSPACE: &str = r#"
#- a/main.tf
resource "aws_s3_bucket" "b" {}
resource "aws_iam_role" "r" {}
#- a/terraform.tfstate
aws_s3_bucket.b arn=arn:aws:s3:::b
aws_iam_role.r arn=arn:aws:iam::111122223333:role/r
#- b/main.tf
resource "aws_s3_bucket" "b" {}
data "aws_iam_role" "r" {}
#- b/terraform.tfstate
aws_s3_bucket.b arn=arn:aws:s3:::b
data.aws_iam_role.r arn=arn:aws:iam::111122223333:role/r
"#;

    const NONE_STALE: StaleDecorations = StaleDecorations {
        lenses: false,
        hints: false,
    };

    /// The stale decorations after `a/main.tf` had these texts, one after the other.
    fn stale_after_edits(texts: &[&str]) -> StaleDecorations {
        let fixture = Fixture::new(WORKSPACE);
        let mut workspace = fixture.workspace();
        let mut analyzer = Analyzer::default();
        let (mut before, _) = analyzer.update(&mut workspace);
        let mut unsent = UnsentChanges::default();
        for text in texts {
            workspace.open_document(&fixture.path("a/main.tf"), Source::new(text));
            let (after, diff) = analyzer.update(&mut workspace);
            unsent.add(&before, &diff);
            before = after;
        }
        let stale = unsent.take(&before);
        assert_eq!(
            unsent.take(&before),
            NONE_STALE,
            "each change is reported once"
        );
        stale
    }

    const PLAIN: &str = "resource \"aws_s3_bucket\" \"b\" {}\nresource \"aws_iam_role\" \"r\" {}\n";

    #[test]
    fn edits_without_effect_refresh_nothing() {
        let typed = format!("# a\n{PLAIN}resource \"aws_sqs_queue\" \"n\" {{}}\n");
        assert_eq!(
            stale_after_edits(&[&typed]),
            NONE_STALE,
            "even in a stack with a duplicate"
        );
        let out = format!("# gantrycd:resource-identity: ignore=true\n{PLAIN}");
        assert!(
            !stale_after_edits(&[&out, PLAIN]).hints,
            "the edit was undone"
        );
    }

    #[test]
    fn changed_duplicates_refresh_everything() {
        let out = format!("# gantrycd:resource-identity: ignore=true\n{PLAIN}");
        assert_eq!(
            stale_after_edits(&[&out]),
            StaleDecorations::ALL,
            "the duplicate is resolved"
        );
        let reader = PLAIN.replace("\nres", "\n# gantrycd:resource-identity: ignore=true\nres");
        assert_eq!(
            stale_after_edits(&[&out, PLAIN, &reader]),
            StaleDecorations::ALL,
            "the dependency is removed"
        );
        assert_eq!(stale_after_edits(&["\n"]), StaleDecorations::ALL);
    }

    #[test]
    fn planned_identities_refresh_hints() {
        let realm = "{ tags = { \"gantrycd:resource-identity-realm\" = \"x\" } }";
        let (first, last) = PLAIN.rsplit_once("{}").unwrap();
        let planned = [first, realm, last].concat();
        let hints = StaleDecorations {
            hints: true,
            ..NONE_STALE
        };
        assert_eq!(stale_after_edits(&[&planned]), hints);
    }

    #[test]
    fn links_reads_and_moves_in_another_file_refresh_lenses() {
        let reader = "data \"terraform_remote_state\" \"a\" {\n  backend = \"local\"\n  \
                      config = { path = \"../a/terraform.tfstate\" }\n}\n";
        let fixture = Fixture::new(&format!(
            "#- a/main.tf\nmodule \"m\" {{ source = \"../m\" }}\n\
             #- a/terraform.tfstate\nmodule.old.aws_x.x\n#- a/more.tf\n\
             #- m/main.tf\nresource \"aws_x\" \"x\" {{}}\n\
             #- b/main.tf\nterraform {{\n  backend \"s3\" {{}}\n}}\n{reader}#- b/more.tf\n"
        ));
        let user = "resource \"aws_instance\" \"i\" { subnet_id = \"subnet-0123456789abcdef0\" }";
        let read = "output \"o\" { value = data.terraform_remote_state.a.outputs.o }";
        for (path, text, is_stale) in [
            ("b/more.tf", user, true),
            ("b/more.tf", read, true),
            (
                "a/more.tf",
                "moved {\n  from = module.old\n  to = module.m\n}",
                true,
            ),
            ("b/more.tf", "locals { a = 1 }", false),
        ] {
            let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
            let (before, _) = analyzer.update(&mut workspace);
            gantrycd_views::ide::lens_spans(&before, &fixture.path("a/main.tf"));
            workspace.open_document(&fixture.path(path), Source::new(text));
            let (after, diff) = analyzer.update(&mut workspace);
            let mut unsent = UnsentChanges::default();
            unsent.add(&before, &diff);
            assert_eq!(unsent.take(&after).lenses, is_stale, "{text}");
        }
    }

    #[test]
    fn headlines_change_only_with_the_harm() {
        let fixture = Fixture::new(WORKSPACE);
        let (mut workspace, path) = (fixture.workspace(), fixture.path("a/main.tf"));
        let (mut analyzer, mut sent) = (Analyzer::default(), SentHeadlines::default());
        let without_bucket = PLAIN.split_once('\n').unwrap().1;
        let commented = format!("# a\n{without_bucket}");
        let changes = [PLAIN, without_bucket, &commented, PLAIN].map(|text| {
            workspace.open_document(&path, Source::new(text));
            let snapshot = analyzer.update(&mut workspace).0;
            sent.add_changed_files(&BTreeSet::from([path.as_path().into()]));
            sent.update(Findings::new(&snapshot, &Settings::default()).by_file())
        });
        assert_eq!(changes[1..], [true, false, true]);
    }

    #[test]
    fn new_addresses_and_stacks_refresh_lenses() {
        let fixture = Fixture::new(WORKSPACE);
        let mut workspace = fixture.workspace();
        let mut analyzer = Analyzer::default();
        let (before, _) = analyzer.update(&mut workspace);
        let mut reload = |before: &Snapshot| {
            workspace.reload();
            let (after, diff) = analyzer.update(&mut workspace);
            let mut unsent = UnsentChanges::default();
            unsent.add(before, &diff);
            (unsent.take(&after), after)
        };
        assert_eq!(reload(&before).0, NONE_STALE);
        let moved = "aws_s3_bucket.b arn=arn:aws:s3:::b\n\
                     aws_iam_role.renamed arn=arn:aws:iam::111122223333:role/r\n";
        let path = fixture.path("a/terraform.tfstate");
        std::fs::write(path, state_json("a", moved)).unwrap();
        let (stale, after) = reload(&before);
        assert!(stale.lenses);
        let path = fixture.path("c/terraform.tfstate");
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, state_json("c", moved)).unwrap();
        assert_eq!(reload(&after).0, StaleDecorations::ALL);
    }
}
