//! Tests the invariants of the graph layout, for example that stacks don't overlap.

use std::collections::BTreeSet;

use gantrycd_graph::internals::{Arc, BOX_HEIGHT, Layout, Point, Ranks, group_names, layered};
use gantrycd_graph::{Graph, Selection};
use gantrycd_support::fixture::Fixture;

use super::{stack, stack_with_bucket};

/// Stacks that each read from `reads` earlier ones, others with duplicates, and others without a
/// line.
fn workspace(stacks: usize, reads: usize, cycles: bool) -> String {
    let mut seed = 11;
    let mut text = String::new();
    for at in 0..stacks {
        let others: Vec<_> = (0..reads)
            .filter(|_| at > 0)
            .map(|_| format!("s{}", random(&mut seed, at)))
            .chain((cycles && at % 7 == 1).then(|| format!("s{}", at + 1)))
            .collect();
        let others: Vec<_> = others.iter().map(|it| &**it).collect();
        text += &stack(&format!("s{at}"), "", &others);
    }
    for at in 0..stacks / 5 {
        text += &stack(&format!("alone/a{at}"), "", &[]);
        text += &stack_with_bucket(&format!("pair/{at}"), &format!("b{}", at / 2));
    }
    text
}

#[track_caller]
fn check(text: &str) -> Layout {
    let snapshot = Fixture::new(text).snapshot();
    let graph = Graph::new(&snapshot, &Selection::default()).unwrap();
    let layout = Layout::new(&graph);
    let (width, height) = (layout.box_width, layout.box_height);
    for (at, a) in layout.stacks.iter().enumerate() {
        assert!(a.x >= 0.0 && a.x + width <= layout.size.x, "{at} at {a:?}");
        assert!(a.y >= 0.0 && a.y + height <= layout.size.y, "{at} at {a:?}");
        for b in &layout.stacks[at + 1..] {
            let apart = (a.x - b.x).abs() >= width || (a.y - b.y).abs() >= height;
            assert!(apart, "{a:?} lies over {b:?}");
        }
    }
    for (it, route) in graph.dependencies.iter().zip(&layout.dependencies) {
        let (reader, owner) = (layout.stacks[it.reader], layout.stacks[it.owner]);
        let (first, last) = (route[0], route[route.len() - 1]);
        for (end, stack) in [(first, reader), (last, owner)] {
            assert!(end.x == stack.x || end.x == stack.x + width, "{route:?}");
            assert_eq!(end.y, stack.y + height / 2.0);
        }
        if it.cycle.is_none() && layout.labels.is_empty() {
            assert!(
                owner.x + width < reader.x,
                "an owner must be left of its reader"
            );
        }
    }
    // the same graph gives the same layout
    assert_eq!(format!("{:?}", Layout::new(&graph)), format!("{layout:?}"));
    layout
}

#[test]
fn stacks_do_not_overlap() {
    for (stacks, reads) in [(1, 0), (2, 1), (12, 1), (12, 3), (30, 2), (90, 3)] {
        for cycles in [false, true] {
            let text = workspace(stacks, reads, cycles && stacks > 2);
            let layout = check(&text);
            assert!(layout.dependencies.iter().all(|route| route.len() >= 2));
        }
    }
}

/// A pseudo-random number.
fn random(seed: &mut usize, below: usize) -> usize {
    let next = seed.wrapping_mul(6_364_136_223_846_793_005);
    *seed = next.wrapping_add(1_442_695_040_888_963_407);
    (*seed >> 33) % below
}

#[test]
fn any_columns_can_be_laid_out() {
    for seed in 0..60 {
        let mut seed = seed;
        let mut columns: Vec<Vec<usize>> = Vec::new();
        let mut stacks = 0;
        for _ in 0..2 + random(&mut seed, 6) {
            let more = 1 + random(&mut seed, 9);
            columns.push((stacks..stacks + more).collect());
            stacks += more;
        }
        let column_of = |stack| columns.iter().position(|it| it.contains(&stack)).unwrap();
        let first = columns[0].len();
        let mut pairs: BTreeSet<(usize, usize)> =
            (0..first).map(|stack| (stack, stacks - 1)).collect();
        for stack in first..stacks {
            for _ in 0..1 + random(&mut seed, 3) {
                let before = columns[column_of(stack) - 1][0];
                pairs.insert((random(&mut seed, before + 1), stack));
            }
        }
        let arcs = pairs.iter().enumerate().map(|(at, (left, right))| Arc {
            left: *left,
            right: *right,
            length: column_of(*right) - column_of(*left),
            dependency: Some(at),
        });
        let arcs = arcs.collect();
        let part = layered::lay_out(&Ranks { columns, arcs }, 100.0);
        assert_eq!(part.stacks.len(), stacks);
        for (at, (_, a)) in part.stacks.iter().enumerate() {
            assert!(
                a.y >= 0.0 && a.y + BOX_HEIGHT <= part.size.y + 0.01,
                "{a:?}"
            );
            for (_, b) in &part.stacks[at + 1..] {
                assert!(a.x != b.x || (a.y - b.y).abs() >= BOX_HEIGHT, "{a:?} {b:?}");
            }
        }
    }
}

#[test]
fn a_line_passes_between_the_stacks_of_a_column() {
    let text = [
        stack("a", "", &[]),
        stack("b", "", &["a"]),
        stack("c", "", &["b", "a"]),
    ]
    .concat();
    let layout = check(&text);
    // b→a, c→a, c→b
    let route = &layout.dependencies[1];
    assert_eq!(route.len(), 4);
    let beside = layout.stacks[1];
    let passes = [route[1], route[2]];
    assert_eq!(
        passes.map(|it| it.x),
        [beside.x + layout.box_width, beside.x]
    );
    for Point { y, .. } in passes {
        assert!(y < beside.y || y > beside.y + BOX_HEIGHT, "through a stack");
    }
}

#[test]
fn an_owner_stands_next_to_its_first_reader() {
    let text = [
        stack("a", "", &[]),
        stack("b", "", &["a"]),
        stack("c", "", &["b", "late"]),
        stack("late", "", &[]),
    ]
    .concat();
    let layout = check(&text);
    // a b c late
    assert_eq!(layout.stacks[3].x, layout.stacks[1].x);
}

#[test]
fn many_readers_are_laid_out_as_lists() {
    let mut text = stack("hub", "", &[]);
    for at in 0..120 {
        text += &stack(&format!("reader/{at:03}"), "", &["hub"]);
    }
    let layout = check(&text);
    let ratio = layout.size.x / layout.size.y;
    assert!((1.0..2.5).contains(&ratio), "{:?}", layout.size);
    // sorted by name: down, then to the right
    let readers = &layout.stacks[1..];
    let in_order = |pair: &[Point]| (pair[0].x, pair[0].y) < (pair[1].x, pair[1].y);
    assert!(readers.windows(2).all(in_order));
}

#[test]
fn stacks_without_a_line_stand_below_all_others() {
    let names = ["a", "m", "z"];
    let text: String = names.iter().map(|it| stack(it, "", &[])).collect();
    let text = text + &stack("x", "", &["y"]) + &stack("y", "", &[]);
    let layout = check(&text);
    // a m x y z
    let lowest = layout.stacks[2].y.max(layout.stacks[3].y) + BOX_HEIGHT;
    let (title, text) = layout.title.unwrap();
    assert_eq!(text, "3 stacks with no connections");
    assert!(title.y >= lowest);
    for alone in [0, 1, 4] {
        assert!(layout.stacks[alone].y > title.y);
    }
}

#[test]
fn duplicates_are_laid_out_together() {
    let pairs = |from: usize| {
        stack_with_bucket(&format!("s{from}"), "one")
            + &stack_with_bucket(&format!("s{}", from + 1), "one")
    };
    let layout = check(&(pairs(0) + &pairs(2) + &stack("t", "", &[])));
    assert_eq!(layout.lines.len(), 6);
    assert_eq!(layout.title.unwrap().1, "1 stack with no connections");
}

#[test]
fn a_hundred_stacks_are_labelled_groups_that_fit_on_a_screen() {
    let stages = ["dev", "production", "sandbox", "staging"];
    for pattern in ["STAGE/*", "*/STAGE"] {
        let labels = stages.map(|stage| pattern.replace("STAGE", stage));
        let mut text = String::new();
        for label in &labels {
            let name = |own: &str| format!("live/{}", label.replace('*', own));
            text += &stack(&name("vpc"), "", &[]);
            for number in 0..24 {
                text += &stack(
                    &name(&format!("email-callbacks-of-team-{number}")),
                    "",
                    &[&name("vpc")],
                );
            }
        }
        let layout = check(&text);
        assert!(
            layout.size.x < 1280.0 && layout.size.y < 700.0,
            "{:?}",
            layout.size
        );
        assert_eq!(layout.title.unwrap().1, "100 stacks in live/");
        let (corners, found): (Vec<_>, Vec<_>) = layout.labels.into_iter().unzip();
        assert_eq!(found, labels);
        assert!(corners.iter().all(|corner| corner.y == corners[0].y));
        assert!(layout.captions.iter().all(|it| !it.name.contains('/')));
        // Each line leads up to the owner.
        assert_eq!(layout.dependencies.len(), 96);
        assert!(
            layout
                .dependencies
                .iter()
                .all(|route| route[1].y < route[0].y)
        );
    }
}

#[test]
fn stacks_are_grouped_by_their_backend_file() {
    let names =
        (0..20).flat_map(|number| ["production", "staging"].map(|it| format!("é{number}@{it}")));
    let names = Vec::from_iter(names);
    let groups = group_names(&Vec::from_iter(names.iter().map(String::as_str)));
    assert_eq!(groups.len(), 2);
    assert_eq!(groups[&("", "@staging")][0], (1, "é0"));
}
