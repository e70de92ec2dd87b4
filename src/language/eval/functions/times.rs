//! Terraform's date and time functions: `formatdate`, `timeadd` and `timecmp`.
//!
//! We only support RFC 3339 timestamps and durations in whole seconds. For anything else, the
//! helpers return `None` and the result is unknown.

use chrono::{DateTime, Datelike, FixedOffset, SecondsFormat, TimeDelta};

use super::*;

type Timestamp = DateTime<FixedOffset>;

pub(super) const FUNCTIONS: &[Function] = &[
    fixed("formatdate", &[TEXT, TEXT], TEXT, |it, args| {
        or_unknown(it, formatdate(args))
    }),
    fixed("timeadd", &[TEXT, TEXT], TEXT, |it, args| {
        or_unknown(it, timeadd(args))
    }),
    fixed("timecmp", &[TEXT, TEXT], NUMBER, |it, args| {
        let times = parse_time(&args[0]).zip(parse_time(&args[1]));
        or_unknown(
            it,
            times.map(|(one, other)| Value::integer(one.cmp(&other) as i64)),
        )
    }),
];

/// Parses an RFC 3339 timestamp in canonical form, without fractional seconds. Other forms are
/// rejected because chrono and Go accept different variations.
fn parse_time(value: &Value) -> Option<Timestamp> {
    let text = value.as_text()?;
    let time = Timestamp::parse_from_rfc3339(text).ok()?;
    let is_usual = time.to_rfc3339_opts(SecondsFormat::Secs, text.ends_with('Z')) == text;
    (is_usual && time.timestamp_subsec_nanos() == 0).then_some(time)
}

fn timeadd(args: &[Value]) -> Option<Value> {
    let mut time = parse_time(&args[0])?;
    let duration = args[1].as_text()?;
    let sign = if duration.starts_with('-') { -1 } else { 1 };
    let parts = duration.trim_prefix(['-', '+']);
    let mut total = TimeDelta::zero();
    for part in parts.split_inclusive(|it: char| !it.is_ascii_digit() && it != '.') {
        let mut units = [('h', 3600), ('m', 60), ('s', 1)].into_iter();
        let (count, unit) =
            units.find_map(|(name, seconds)| Some((part.strip_suffix(name)?, seconds)))?;
        let seconds = Number::parse(count)
            .ok()??
            .times(Number::integer(unit))?
            .as_integer()?;
        total = total.checked_add(&TimeDelta::try_seconds(sign * seconds)?)?;
    }
    // Go stores durations as 64-bit nanoseconds, so give up if this one would overflow.
    total.num_nanoseconds()?;
    time = time.checked_add_signed(total)?;
    (!parts.is_empty() && (0..=9999).contains(&time.year()))
        .then(|| Value::text(&time.to_rfc3339_opts(SecondsFormat::Secs, true)))
}

fn formatdate(args: &[Value]) -> Option<Value> {
    let mut rest = args[0].as_text()?;
    let time = parse_time(&args[1])?;
    let mut result = String::new();
    let mut is_quoted = false;
    while let Some(first) = rest.chars().next() {
        let mut length = first.len_utf8();
        if rest.starts_with("''") {
            result.push(first);
            length = 2;
        } else if first == '\'' {
            is_quoted = !is_quoted;
        } else if is_quoted || !first.is_ascii_alphabetic() {
            result.push(first);
        } else {
            length = rest.len() - rest.trim_start_matches(first).len();
            result += &time
                .format(translate_verb(&rest[..length], time)?)
                .to_string();
        }
        rest = &rest[length..];
    }
    (!is_quoted).then(|| Value::text(&result))
}

/// Translates a `formatdate` sequence such as `YYYY` into a chrono format string.
fn translate_verb(verb: &str, time: Timestamp) -> Option<&'static str> {
    let is_utc = time.offset().local_minus_utc() == 0;
    Some(match verb {
        "YYYY" => "%Y",
        "YY" => "%y",
        "MMMM" => "%B",
        "MMM" => "%b",
        "MM" => "%m",
        "M" => "%-m",
        "DD" => "%d",
        "D" => "%-d",
        "EEEE" => "%A",
        "EEE" => "%a",
        "hh" => "%H",
        "h" => "%-H",
        "HH" => "%I",
        "H" => "%-I",
        "AA" => "%p",
        "aa" => "%P",
        "mm" => "%M",
        "m" => "%-M",
        "ss" => "%S",
        "s" => "%-S",
        "Z" if is_utc => "Z",
        "ZZZ" if is_utc => "UTC",
        "Z" | "ZZZZZ" => "%:z",
        "ZZZ" | "ZZZZ" => "%z",
        _ => return None,
    })
}
