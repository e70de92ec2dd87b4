//! Represents Terraform numbers as exact decimals.
//!
//! Terraform uses binary floating point with 64 to 512 bits of precision, which we don't emulate.
//! Instead, arithmetic only succeeds if the result would be the same at any precision. For example,
//! `1.5 + 2.25` is `3.75`, but `0.1 + 0.2` returns `None` and evaluates to unknown.

use std::cmp::Ordering;
use std::fmt;

use super::convert::EvalError;

/// The maximum number of decimal places. This ensures that any two numbers fit in an `i128` when
/// brought to a common scale.
const MAX_SCALE: u32 = 18;

/// The number `digits / 10^scale`, with the smallest possible scale.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Number {
    digits: i64,
    scale: u32,
}

impl Number {
    /// Creates the number `digits / 10^scale`. Returns `None` if it has too many digits or decimal
    /// places.
    fn new(mut digits: i128, mut scale: i32) -> Option<Self> {
        while scale > 0 && digits % 10 == 0 {
            digits /= 10;
            scale -= 1;
        }
        if scale < 0 {
            digits = digits.checked_mul(10i128.checked_pow(scale.unsigned_abs())?)?;
        }
        Some(Self {
            digits: digits.try_into().ok()?,
            scale: u32::try_from(scale.max(0))
                .ok()
                .filter(|scale| *scale <= MAX_SCALE)?,
        })
    }

    pub(crate) fn integer(digits: i64) -> Self {
        Self { digits, scale: 0 }
    }

    /// Parses a decimal number. Returns `Ok(None)` if Terraform might accept the string but we
    /// can't represent it, as with negative zero, infinity or too many digits. An error means that
    /// it is certainly not a number.
    pub(super) fn parse(text: &str) -> Result<Option<Self>, EvalError> {
        let unsigned = text.trim_prefix(['-', '+']);
        if !unsigned.starts_with(|c: char| c.is_ascii_digit() || c == '.') {
            let is_infinity = matches!(unsigned, "Inf" | "inf");
            return if is_infinity {
                Ok(None)
            } else {
                Err(EvalError)
            };
        }
        let (mantissa, exponent) = unsigned.split_once(['e', 'E']).unwrap_or((unsigned, "0"));
        let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
        let digits = [whole, fraction].concat();
        if !digits.bytes().all(|byte| byte.is_ascii_digit()) {
            return Ok(None);
        }
        let (Ok(digits), Ok(exponent)) = (digits.parse::<i128>(), exponent.parse::<i8>()) else {
            return Ok(None);
        };
        let is_negative = text.starts_with('-');
        if is_negative && digits == 0 {
            return Ok(None);
        }
        let digits = if is_negative { -digits } else { digits };
        let places = i32::try_from(fraction.len()).unwrap_or(i32::MAX);
        Ok(Self::new(digits, places - i32::from(exponent)))
    }

    /// Brings both numbers to a common scale, and returns their digits along with that scale.
    fn align(self, other: Self) -> (i128, i128, i32) {
        let scale = self.scale.max(other.scale);
        let digits = |number: Self| i128::from(number.digits) * 10i128.pow(scale - number.scale);
        (digits(self), digits(other), scale as i32)
    }

    /// Whether the number can be represented exactly in binary floating point.
    fn is_binary(&self) -> bool {
        self.digits % 5i64.pow(self.scale) == 0
    }

    /// Builds the result of an operation on `self` and `other`. Returns `None` unless the result
    /// and both operands are exact in binary floating point.
    fn result(self, other: Self, digits: i128, scale: i32) -> Option<Self> {
        let result = Self::new(digits, scale)?;
        let is_exact = [self, other, result].iter().all(Self::is_binary);
        is_exact.then_some(result)
    }

    /// Whether one operand is zero and the other negative, so that multiplying or dividing them
    /// could produce negative zero, which Terraform prints as `-0`.
    fn gives_negative_zero(self, other: Self) -> bool {
        self.digits == 0 && other.digits < 0 || self.digits < 0 && other.digits == 0
    }

    pub(super) fn plus(self, other: Self) -> Option<Self> {
        let (left, right, scale) = self.align(other);
        self.result(other, left + right, scale)
    }

    pub(super) fn minus(self, other: Self) -> Option<Self> {
        let (left, right, scale) = self.align(other);
        self.result(other, left - right, scale)
    }

    pub(super) fn times(self, other: Self) -> Option<Self> {
        if self.gives_negative_zero(other) {
            return None;
        }
        let digits = i128::from(self.digits) * i128::from(other.digits);
        self.result(other, digits, (self.scale + other.scale) as i32)
    }

    pub(super) fn divided_by(self, other: Self) -> Option<Self> {
        let (mut dividend, divisor, _) = self.align(other);
        if divisor == 0 || self.gives_negative_zero(other) {
            return None;
        }
        let mut scale = 0;
        while dividend % divisor != 0 {
            dividend = dividend.checked_mul(10)?;
            scale += 1;
        }
        self.result(other, dividend / divisor, scale)
    }

    pub(super) fn modulo(self, other: Self) -> Option<Self> {
        let (left, right, scale) = self.align(other);
        self.result(other, left.checked_rem(right)?, scale)
    }

    /// Negates the number. Returns `None` on overflow, and for zero, which is signed in Terraform.
    pub(super) fn negated(self) -> Option<Self> {
        let digits = self.digits.checked_neg().filter(|digits| *digits != 0)?;
        Some(Self { digits, ..self })
    }

    /// Rounds down to an integer.
    pub(super) fn floor(self) -> Self {
        Self::integer(self.digits.div_euclid(10i64.pow(self.scale)))
    }

    /// Rounds up to an integer.
    pub(super) fn ceil(self) -> Self {
        let floor = self.floor();
        Self::integer(floor.digits + i64::from(floor != self))
    }

    /// Returns the number as an integer, or `None` if it has a fractional part.
    pub fn as_integer(self) -> Option<i64> {
        (self.scale == 0).then_some(self.digits)
    }
}

impl Ord for Number {
    fn cmp(&self, other: &Self) -> Ordering {
        let (left, right, _) = self.align(*other);
        left.cmp(&right)
    }
}

impl PartialOrd for Number {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl fmt::Display for Number {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let one = 10u64.pow(self.scale);
        let digits = self.digits.unsigned_abs();
        let sign = if self.digits < 0 { "-" } else { "" };
        write!(f, "{sign}{}", digits / one)?;
        if self.scale > 0 {
            write!(f, ".{:0width$}", digits % one, width = self.scale as usize)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn number(text: &str) -> Number {
        Number::parse(text)
            .unwrap()
            .expect("the number is supported")
    }

    #[test]
    fn numbers_print_without_zeros_at_the_end() {
        for (text, printed) in [
            ("1", "1"),
            ("-1.50", "-1.5"),
            ("1e3", "1000"),
            ("1.", "1"),
            (".05", "0.05"),
            ("1e-7", "0.0000001"),
            ("9223372036854775807", "9223372036854775807"),
        ] {
            assert_eq!(number(text).to_string(), printed);
        }
    }

    #[test]
    fn texts_that_terraform_may_read_as_numbers_are_unknown() {
        for text in [
            "-0",
            "Inf",
            "1e999",
            "0x10",
            "123456789012345678901234567890",
        ] {
            assert_eq!(Number::parse(text).unwrap(), None, "{text}");
        }
        for text in ["", "x", "-", "true"] {
            assert!(Number::parse(text).is_err(), "{text}");
        }
    }

    #[test]
    fn only_results_that_are_exact_in_binary_are_known() {
        let printed = |number: Option<Number>| number.map(|it| it.to_string());
        let known = |text: &str| Some(text.to_owned());
        assert_eq!(printed(number("1.5").plus(number("2.25"))), known("3.75"));
        assert_eq!(printed(number("10").divided_by(number("4"))), known("2.5"));
        assert_eq!(printed(number("-10").modulo(number("3"))), known("-1"));
        assert_eq!(printed(number("0.1").plus(number("0.2"))), None);
        assert_eq!(printed(number("1").divided_by(number("3"))), None);
        assert_eq!(printed(number("1").divided_by(number("10"))), None);
        assert_eq!(printed(number("0").times(number("-1"))), None);
        assert_eq!(printed(number("1").divided_by(number("0"))), None);
    }
}
