//! Terraform's date and time functions: `formatdate`, `timeadd` and `timecmp`.
//!
//! We only support RFC 3339 timestamps and durations in whole seconds. For anything else, the
//! helpers return `None` and the result is unknown.

use jiff::SignedDuration;
use jiff::civil::DateTime;
use jiff::fmt::strtime::BrokenDownTime;
use jiff::fmt::temporal::Pieces;
use jiff::tz::Offset;

use super::*;

/// A time of day and its offset from UTC. A `jiff::Timestamp` ends just before
/// `9999-12-31T23:59:59Z`, which configurations use for "never".
#[derive(Clone, Copy)]
struct Timestamp {
    local: DateTime,
    offset: Offset,
}

impl Timestamp {
    fn format(self, pattern: &str) -> Option<String> {
        let mut time = BrokenDownTime::from(self.local);
        time.set_offset(Some(self.offset));
        time.to_string(pattern).ok()
    }

    fn is_utc(self) -> bool {
        self.offset == Offset::UTC
    }

    fn to_rfc3339(self, uses_z: bool) -> Option<String> {
        let is_valid = self.local.year() >= 0 && self.offset.seconds().abs() < 24 * 3600;
        let zone = if uses_z && self.is_utc() { "Z" } else { "%:z" };
        self.format(&format!("%FT%T{zone}")).filter(|_| is_valid)
    }

    fn since(self, other: Self) -> SignedDuration {
        self.local.duration_since(other.local) - self.offset.duration_since(other.offset)
    }
}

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
            times.map(|(one, other)| Value::integer(one.since(other).signum().into())),
        )
    }),
];

/// Parses an RFC 3339 timestamp in canonical form, without fractional seconds. Other forms are
/// rejected because jiff and Go accept different variations.
fn parse_time(value: &Value) -> Option<Timestamp> {
    let text = value.as_text()?;
    let pieces = Pieces::parse(text).ok()?;
    let time = Timestamp {
        local: pieces.date().to_datetime(pieces.time()?),
        offset: pieces.to_numeric_offset()?,
    };
    (time.to_rfc3339(text.ends_with('Z'))? == text).then_some(time)
}

fn timeadd(args: &[Value]) -> Option<Value> {
    let mut time = parse_time(&args[0])?;
    let duration = args[1].as_text()?;
    let sign = if duration.starts_with('-') { -1 } else { 1 };
    let parts = duration.trim_prefix(['-', '+']);
    let mut total = SignedDuration::ZERO;
    for part in parts.split_inclusive(|it: char| !it.is_ascii_digit() && it != '.') {
        let mut units = [('h', 3600), ('m', 60), ('s', 1)].into_iter();
        let (count, unit) =
            units.find_map(|(name, seconds)| Some((part.strip_suffix(name)?, seconds)))?;
        let seconds = Number::parse(count)
            .ok()??
            .times(Number::integer(unit))?
            .as_integer()?;
        total = total.checked_add(SignedDuration::from_secs(sign * seconds))?;
    }
    // Go stores durations as 64-bit nanoseconds, so give up if this one would overflow.
    i64::try_from(total.as_nanos()).ok()?;
    time.local = time.local.checked_add(total).ok()?;
    let text = time.to_rfc3339(true)?;
    (!parts.is_empty()).then(|| Value::text(&text))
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
            result += &time.format(translate_verb(&rest[..length], time)?)?;
        }
        rest = &rest[length..];
    }
    (!is_quoted).then(|| Value::text(&result))
}

/// Translates a `formatdate` sequence such as `YYYY` into a `strftime` format string.
fn translate_verb(verb: &str, time: Timestamp) -> Option<&'static str> {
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
        "Z" if time.is_utc() => "Z",
        "ZZZ" if time.is_utc() => "UTC",
        "Z" | "ZZZZZ" => "%:z",
        "ZZZ" | "ZZZZ" => "%z",
        _ => return None,
    })
}
