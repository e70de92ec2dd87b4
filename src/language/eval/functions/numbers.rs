//! Terraform's `abs`, `signum`, `log`, `pow` and `parseint` functions.
//!
//! Terraform and OpenTofu compute powers and logarithms in 64-bit floating point. We only return a
//! result if it can't be affected by rounding on any processor, and leave the others unknown.

use super::*;

pub(super) const FUNCTIONS: &[Function] = &[
    fixed("abs", &[NUMBER], NUMBER, |it, args| {
        match number(&args[0])? {
            number if number < Number::integer(0) => {
                or_unknown(it, number.negated().map(Value::from))
            }
            number => Ok(number.into()),
        }
    }),
    fixed("signum", &[NUMBER], NUMBER, |it, args| {
        or_unknown(
            it,
            args[0]
                .as_integer()
                .map(|number| Value::integer(number.signum())),
        )
    }),
    fixed("log", &[NUMBER, NUMBER], NUMBER, |it, args| {
        or_unknown(it, log(args))
    }),
    fixed("pow", &[NUMBER, NUMBER], NUMBER, |it, args| {
        or_unknown(it, pow(args))
    }),
    fixed("parseint", &[ANY, NUMBER], NUMBER, parseint),
];

fn log(args: &[Value]) -> Option<Value> {
    let number = args[0].as_integer()?;
    let base = args[1].as_integer()?;
    let exponent = number.checked_ilog(base)?;
    // Even exact powers can be off in floating point: `log(1000, 10)` is slightly below 3, and
    // `log(536870912, 2)` is slightly above 29.
    let is_exact = base.pow(exponent) == number && (exponent <= 1 || base == 2 && exponent < 29);
    is_exact.then(|| Value::integer(exponent.into()))
}

fn pow(args: &[Value]) -> Option<Value> {
    let power = args[0]
        .as_integer()?
        .checked_pow(args[1].as_integer()?.try_into().ok()?)?;
    // Terraform and OpenTofu round sums of these results to 53 bits, so leave some headroom.
    (power.unsigned_abs() < 1 << 40).then(|| Value::integer(power))
}

fn parseint(evaluator: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    let (digits, base @ 2..=36) = (text(&args[0])?, integer(&args[1])?) else {
        return Ok(evaluator.unsupported());
    };
    match i64::from_str_radix(digits, base as u32) {
        Ok(number) => Ok(Value::integer(number)),
        Err(error) if *error.kind() == std::num::IntErrorKind::InvalidDigit => Err(EvalError),
        Err(_) => Ok(evaluator.unsupported()),
    }
}
