//! Tests where the graph layout puts stacks and edges. A small graph is drawn in columns, with each
//! upstream stack (*owner*) left of its consumers (*readers*). A large one is drawn as labeled
//! lists.
//!
//! `stack(name, realm, reads)` builds a stack that depends on those in `reads`. The realm is
//! irrelevant here. `stack_with_bucket(name, bucket)` builds one that manages a bucket, which is a
//! *duplicate* if another stack does too. `Layout::stacks` holds each box's top-left corner, in
//! alphabetical order.

use std::collections::BTreeSet;

use gantrycd_graph::internals::{Arc, BOX_HEIGHT, Layout, Point, Ranks, layered};
use gantrycd_graph::{Graph, Selection};
use gantrycd_support::fixture::Fixture;

use super::{stack, stack_with_bucket};

/// Returns a pseudo-random number less than `below`, and advances `seed`.
fn random(seed: &mut usize, below: usize) -> usize {
    let next = seed.wrapping_mul(6_364_136_223_846_793_005);
    *seed = next.wrapping_add(1_442_695_040_888_963_407);
    (*seed >> 33) % below
}

/// Builds a fixture with `stacks` stacks that each read from `reads` random earlier ones,
/// optionally with cycles. It also adds some unconnected stacks, and some pairs with a duplicate.
fn random_stacks(stacks: usize, reads: usize, cycles: bool) -> String {
    let mut seed = 11;
    let mut text = String::new();
    for at in 0..stacks {
        // To create cycles, every seventh stack also reads the one after it.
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

/// Lays out a fixture's graph, and asserts that the boxes are in bounds and don't overlap, and that
/// each edge connects the right boxes.
#[track_caller]
fn lay_out_and_check(text: &str) -> Layout {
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
        // An edge starts and ends in the middle of a box's left or right side.
        for (end, stack) in [(first, reader), (last, owner)] {
            assert!(end.x == stack.x || end.x == stack.x + width, "{route:?}");
            assert_eq!(end.y, stack.y + height / 2.0);
        }
        // Only the column layout, which has no labels, orders stacks from left to right.
        if it.cycle.is_none() && layout.labels.is_empty() {
            assert!(
                owner.x + width < reader.x,
                "an owner must be left of its reader"
            );
        }
    }
    // The layout is deterministic.
    assert_eq!(format!("{:?}", Layout::new(&graph)), format!("{layout:?}"));
    layout
}

#[test]
fn boxes_do_not_overlap_in_random_graphs() {
    // Each case is the number of stacks, and how many others each of them reads.
    for (stacks, reads) in [(1, 0), (2, 1), (12, 1), (12, 3), (30, 2), (90, 3)] {
        for cycles in [false, true] {
            let text = random_stacks(stacks, reads, cycles && stacks > 2);
            let layout = lay_out_and_check(&text);
            assert!(layout.dependencies.iter().all(|route| route.len() >= 2));
        }
    }
}

#[test]
fn boxes_do_not_overlap_when_stacks_are_assigned_to_random_columns() {
    for seed in 0..60 {
        let mut seed = seed;
        // Number the stacks consecutively, in 2 to 7 columns of 1 to 9 stacks each.
        let mut columns: Vec<Vec<usize>> = Vec::new();
        let mut stacks = 0;
        for _ in 0..2 + random(&mut seed, 6) {
            let more = 1 + random(&mut seed, 9);
            columns.push((stacks..stacks + more).collect());
            stacks += more;
        }
        let column_of = |stack| columns.iter().position(|it| it.contains(&stack)).unwrap();
        // Connect the whole first column to the last stack, and each later stack to up to three
        // stacks in earlier columns.
        let first_column_len = columns[0].len();
        let mut pairs: BTreeSet<(usize, usize)> = (0..first_column_len)
            .map(|stack| (stack, stacks - 1))
            .collect();
        for stack in first_column_len..stacks {
            for _ in 0..1 + random(&mut seed, 3) {
                let before = columns[column_of(stack) - 1][0];
                pairs.insert((random(&mut seed, before + 1), stack));
            }
        }
        // An `Arc` is the layout's type for an edge, and its length is in columns.
        let arcs = pairs.iter().enumerate().map(|(at, (left, right))| Arc {
            left: *left,
            right: *right,
            length: column_of(*right) - column_of(*left),
            dependency: Some(at),
        });
        let arcs = arcs.collect();
        let box_width = 100.0;
        // `Ranks` is the assignment to columns, and the result holds each box's top-left corner.
        let part = layered::lay_out(&Ranks { columns, arcs }, box_width);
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
fn long_edge_is_routed_around_the_stacks_in_between() {
    let text = [
        stack("a", "", &[]),
        stack("b", "", &["a"]),
        stack("c", "", &["b", "a"]),
    ]
    .concat();
    let layout = lay_out_and_check(&text);
    // The edges are b→a, c→a and c→b. The second one has to get past `b`.
    let route = &layout.dependencies[1];
    assert_eq!(route.len(), 4);
    let stack_b = layout.stacks[1];
    // Between its two ends, the route passes above or below the right and left sides of `b`.
    let passes = [route[1], route[2]];
    assert_eq!(
        passes.map(|it| it.x),
        [stack_b.x + layout.box_width, stack_b.x]
    );
    for Point { y, .. } in passes {
        assert!(
            y < stack_b.y || y > stack_b.y + BOX_HEIGHT,
            "through a stack"
        );
    }
}

#[test]
fn many_consumers_of_one_stack_wrap_into_sorted_columns() {
    let mut text = stack("hub", "", &[]);
    for at in 0..120 {
        text += &stack(&format!("reader/{at:03}"), "", &["hub"]);
    }
    let layout = lay_out_and_check(&text);
    // A single column would be far taller than it is wide.
    let ratio = layout.size.x / layout.size.y;
    assert!((1.0..2.5).contains(&ratio), "{:?}", layout.size);
    // They are sorted by name, from top to bottom and then from left to right.
    let readers = &layout.stacks[1..];
    let in_order = |pair: &[Point]| (pair[0].x, pair[0].y) < (pair[1].x, pair[1].y);
    assert!(readers.windows(2).all(in_order));
}

#[test]
fn unconnected_stacks_are_placed_below_all_others() {
    let names = ["a", "m", "z"];
    let text: String = names.iter().map(|it| stack(it, "", &[])).collect();
    let text = text + &stack("x", "", &["y"]) + &stack("y", "", &[]);
    let layout = lay_out_and_check(&text);
    // The order is `a`, `m`, `x`, `y`, `z`, so 2 and 3 are the connected stacks.
    let bottom_of_connected = layout.stacks[2].y.max(layout.stacks[3].y) + BOX_HEIGHT;
    // The unconnected stacks have a title above them.
    let (title, text) = layout.title.unwrap();
    assert_eq!(text, "3 stacks with no connections");
    assert!(title.y >= bottom_of_connected);
    for alone in [0, 1, 4] {
        assert!(layout.stacks[alone].y > title.y);
    }
}

#[test]
fn stacks_that_share_a_duplicate_are_laid_out_as_connected() {
    let pairs = |from: usize| {
        stack_with_bucket(&format!("s{from}"), "one")
            + &stack_with_bucket(&format!("s{}", from + 1), "one")
    };
    let layout = lay_out_and_check(&(pairs(0) + &pairs(2) + &stack("t", "", &[])));
    // `s0` to `s3` all manage one bucket, so a line joins each of their six pairs. Only `t` is
    // unconnected.
    assert_eq!(layout.lines.len(), 6);
    assert_eq!(layout.title.unwrap().1, "1 stack with no connections");
}

#[test]
fn hundred_stacks_are_listed_by_directory_and_fit_on_a_screen() {
    // Each of four stages has a `vpc` stack and 24 stacks that read it.
    let stages = ["dev", "production", "sandbox", "staging"];
    let mut text = String::new();
    for stage in stages {
        let vpc = format!("live/{stage}/vpc");
        text += &stack(&vpc, "", &[]);
        for number in 0..24 {
            let name = format!("live/{stage}/email-callbacks-of-team-{number}");
            text += &stack(&name, "", &[&vpc]);
        }
    }
    let layout = lay_out_and_check(&text);
    assert!(
        layout.size.x < 1280.0 && layout.size.y < 700.0,
        "{:?}",
        layout.size
    );
    let labels: Vec<_> = layout.labels.into_iter().map(|(_, text)| text).collect();
    assert_eq!(labels, stages.map(|stage| format!("live/{stage}/*")));
    // A box doesn't repeat the directory in its label.
    assert!(layout.captions.iter().all(|it| !it.name.contains('/')));
}
