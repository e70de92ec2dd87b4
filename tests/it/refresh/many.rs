//! Tests that `refresh` limits how many downloads run at once, and stops cleanly on Ctrl+C. Both
//! tests refresh 200 stacks through a fake `tofu`.

use std::fs;
use std::io::{BufRead as _, BufReader, Read as _};
use std::process::{Command, Stdio};

use gantrycd_support::tools::wait_until;
use indoc::formatdoc;

use crate::refresh::World;

/// Creates 200 stacks whose fake `tofu` logs `begin` and `end` to the file `work`. The first
/// downloads wait for each other, so that even a busy machine reaches the `parallelism` limit.
fn world_with_parallelism(parallelism: usize) -> World {
    let names: Vec<_> = (0..200).map(|it| format!("s/{it:03}")).collect();
    let names: Vec<_> = names.iter().map(|it| &**it).collect();
    let world = World::new(&names);
    for name in names {
        world.set_behavior(name, "slow");
    }
    world.outside.write("parallelism", parallelism.to_string());
    let settings = formatdoc! {"
        states {{
          parallelism = {parallelism}
          timeout_seconds = 3600
        }}
    "};
    world.workspace.write("gantrycd.hcl", settings);
    world
}

#[test]
fn the_number_of_parallel_downloads_is_limited() {
    let world = world_with_parallelism(6);
    let run = world.run(&["refresh", "--all"]);
    assert_eq!(
        (run.code, &*run.out),
        (Some(0), "200 of 200 stacks refreshed\n")
    );
    // The progress lines count from `[1/200]` to `[200/200]`, in order.
    let counts: Vec<_> = run
        .err
        .lines()
        .filter_map(|it| it.split_once(']'))
        .collect();
    let counts: Vec<_> = counts.iter().map(|it| it.0.to_owned()).collect();
    let expected: Vec<_> = (1..=200).map(|it| format!("[{it}/200")).collect();
    assert_eq!(counts, expected);
    // Replay the log to find the largest number of `tofu` processes that ran at once.
    let work = fs::read_to_string(world.outside.path("work")).unwrap();
    let (mut running, mut peak) = (0, 0);
    for line in work.lines() {
        match line {
            "begin" => running += 1,
            _ => running -= 1,
        }
        peak = peak.max(running);
    }
    assert_eq!((running, peak), (0, 6));
    world.expect_no_processes();
}

#[test]
fn interrupted_refresh_stops_tofu_and_keeps_finished_downloads() {
    let world = world_with_parallelism(4);
    // One download never ends, so `refresh` is still running when it is interrupted.
    world.set_behavior("s/100", "hang");
    let mut refresh = world.command(&["refresh", "--all"]);
    let mut refresh = refresh
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(refresh.stderr.take().unwrap()).lines();
    let half = lines.find(|it| it.as_ref().is_ok_and(|it| it.starts_with("[100/200]")));
    assert!(half.is_some(), "`refresh` ended before it was halfway");
    // Every shell has a `kill` builtin, but not every system has the program.
    let interrupt = format!("kill -INT {}", refresh.id());
    assert!(
        Command::new("sh")
            .args(["-c", &interrupt])
            .status()
            .unwrap()
            .success()
    );
    wait_until("the refresh has ended", || {
        refresh.try_wait().unwrap().is_some()
    });
    let code = refresh.wait().unwrap().code();
    assert_eq!(code, Some(130), "the conventional exit code for SIGINT");
    let mut out = String::new();
    refresh.stdout.unwrap().read_to_string(&mut out).unwrap();
    assert!(
        out.contains("of 200 stacks refreshed") && out.contains("canceled"),
        "{out}"
    );
    // The interrupted downloads are reported as canceled, not as failed.
    assert!(!out.contains("failed"), "{out}");
    world.expect_no_processes();
    // Finished downloads are kept.
    assert!(
        fs::read_dir(world.workspace.path(".gantrycd/state/s"))
            .unwrap()
            .count()
            >= 100
    );
}
