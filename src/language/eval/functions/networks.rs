//! Terraform's and OpenTofu's IP network functions, such as `cidrsubnet` and `cidrhost`.
//!
//! The helpers return `None` for out-of-range arguments and for edge cases in which Go or different
//! Terraform versions might disagree with us. The call then evaluates to unknown.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use ipnet::IpNet;

use super::*;

/// The most bits that one call may add to a prefix. Whether more are allowed depends on the
/// Terraform or OpenTofu version.
const MAX_NEW_BITS: i64 = 32;

pub(super) const FUNCTIONS: &[Function] = &[
    fixed("cidrcontains", &[TEXT, TEXT], BOOL, |it, args| {
        with_network(it, args, contains)
    }),
    fixed("cidrhost", &[TEXT, NUMBER], TEXT, |it, args| {
        with_network(it, args, host)
    }),
    fixed("cidrnetmask", &[TEXT], TEXT, |it, args| {
        with_network(it, args, netmask)
    }),
    fixed("cidrsubnet", &[TEXT, NUMBER, NUMBER], TEXT, |it, args| {
        with_network(it, args, subnet)
    }),
    variadic("cidrsubnets", &[TEXT], NUMBER, TEXTS, |it, args| {
        with_network(it, args, subnets)
    }),
];

/// Parses the first argument as a CIDR prefix, and passes it to `compute` along with the remaining
/// arguments. If `compute` returns `None`, the result is unknown.
fn with_network(
    evaluator: &Evaluator<'_>,
    args: &[Value],
    compute: fn(IpNet, &[Value]) -> Option<Value>,
) -> EvalResult {
    let prefix = text(&args[0])?;
    if !prefix.contains('/') {
        return Err(EvalError);
    }
    or_unknown(
        evaluator,
        parse_network(prefix).and_then(|network| compute(network, &args[1..])),
    )
}

fn parse_network(text: &str) -> Option<IpNet> {
    // Validate the address with `std` first, because `ipnet` would accept leading zeros.
    unambiguous(text.split_once('/')?.0.parse().ok()?)?;
    Some(text.parse::<IpNet>().ok()?.trunc())
}

/// Rejects IPv4-mapped IPv6 addresses such as `::ffff:10.0.0.1`, which Go can treat as either IP
/// version.
fn unambiguous(address: IpAddr) -> Option<IpAddr> {
    (address.to_canonical() == address).then_some(address)
}

/// Returns the number of addresses and the prefix length of a subnet that extends `network`'s
/// prefix by `new_bits`.
fn measure(network: IpNet, new_bits: i64) -> Option<(u128, u8)> {
    if !(0..=MAX_NEW_BITS).contains(&new_bits) {
        return None;
    }
    let length = network.prefix_len() + new_bits as u8;
    Some((
        1_u128.checked_shl(network.max_prefix_len().checked_sub(length)?.into())?,
        length,
    ))
}

/// Returns the address at `offset` within `network`, or `None` if the offset is out of range.
fn address_at(network: IpNet, offset: u128) -> Option<IpAddr> {
    if offset >= measure(network, 0)?.0 {
        return None;
    }
    unambiguous(match network.addr() {
        IpAddr::V4(first) => Ipv4Addr::from_bits(first.to_bits() + offset as u32).into(),
        IpAddr::V6(first) => Ipv6Addr::from_bits(first.to_bits() + offset).into(),
    })
}

fn contains(network: IpNet, args: &[Value]) -> Option<Value> {
    let text = args[0].as_text()?;
    let inner = parse_network(text).or_else(|| Some(unambiguous(text.parse().ok()?)?.into()))?;
    (network.addr().is_ipv4() == inner.addr().is_ipv4())
        .then(|| Value::bool(network.contains(&inner)))
}

fn host(network: IpNet, args: &[Value]) -> Option<Value> {
    let number = args[0].as_integer()?;
    let start = if number < 0 {
        measure(network, 0)?.0
    } else {
        0
    };
    Some(Value::text(
        &address_at(network, start.checked_add_signed(number.into())?)?.to_string(),
    ))
}

fn netmask(network: IpNet, _: &[Value]) -> Option<Value> {
    network
        .addr()
        .is_ipv4()
        .then(|| Value::text(&network.netmask().to_string()))
}

fn subnet(network: IpNet, args: &[Value]) -> Option<Value> {
    let (size, length) = measure(network, args[0].as_integer()?)?;
    let offset = size.checked_mul(args[1].as_integer()?.try_into().ok()?)?;
    Some(Value::text(&format!(
        "{}/{length}",
        address_at(network, offset)?
    )))
}

fn subnets(network: IpNet, args: &[Value]) -> Option<Value> {
    // Terraform and OpenTofu start from the subnet before the first address. For an all-zero
    // address that wraps around, and they mistake the next step for an overflow.
    if network.addr().is_unspecified() {
        return None;
    }
    let mut found = Vec::new();
    let mut offset = 0_u128;
    for new_bits in args {
        let (size, length) = measure(network, new_bits.as_integer().filter(|bits| *bits > 0)?)?;
        offset = offset.next_multiple_of(size);
        found.push(format!("{}/{length}", address_at(network, offset)?));
        offset += size;
    }
    Some(Value::texts(found.iter().map(String::as_str)))
}
