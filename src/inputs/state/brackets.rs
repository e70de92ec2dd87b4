//! Finds the end and the members of a JSON value, 64 bytes at a time.
//!
//! Each kind of character becomes a mask with one bit for each byte, as in simdjson. The safe
//! interfaces of JSON libraries validate every token that they skip, which is several times slower.

use wide::u8x16;

const BLOCK: usize = 64;
const ODD_BITS: u64 = 0xaaaa_aaaa_aaaa_aaaa;

/// Counts the brackets outside of strings. It starts at an opening bracket.
#[derive(Default)]
pub(super) struct BracketCounter {
    depth: usize,
    is_in_string: bool,
    /// Whether a backslash escapes the next byte.
    is_escaped: bool,
}

impl BracketCounter {
    /// The position after the closing bracket. `None` if the value continues after `bytes`.
    pub(super) fn find_end(&mut self, bytes: &[u8]) -> Option<usize> {
        let (blocks, rest) = bytes.as_chunks::<BLOCK>();
        for (index, block) in blocks.iter().enumerate() {
            if let Some(end) = self.count_block(block) {
                return Some(index * BLOCK + end);
            }
        }
        let last = rest.iter().position(|byte| self.count_byte(*byte))?;
        Some(blocks.len() * BLOCK + last + 1)
    }

    /// Returns whether the byte ends the value.
    fn count_byte(&mut self, byte: u8) -> bool {
        let is_escaped = std::mem::take(&mut self.is_escaped);
        match byte {
            b'\\' => self.is_escaped = !is_escaped,
            b'"' => self.is_in_string ^= !is_escaped,
            b'{' | b'[' if !self.is_in_string => self.depth += 1,
            b'}' | b']' if !self.is_in_string => self.depth -= 1,
            _ => {}
        }
        self.depth == 0
    }

    #[inline(always)]
    fn classify(&mut self, block: &[u8; BLOCK]) -> BlockMasks {
        let (parts, _) = block.as_chunks();
        let bytes = map_parts([parts[0], parts[1], parts[2], parts[3]], u8x16::new);
        let quotes = find(bytes, b'"') & !self.find_escaped(find(bytes, b'\\'));
        let strings = fill_pairs(quotes) ^ u64::from(self.is_in_string).wrapping_neg();
        self.is_in_string = strings >> 63 == 1;
        // This bit turns square brackets into curly ones.
        let curly = map_parts(bytes, |part| part | u8x16::splat(0x20));
        BlockMasks {
            opening: find(curly, b'{') & !strings,
            closing: find(curly, b'}') & !strings,
            separators: (find(bytes, b',') | find(bytes, b':')) & !strings,
        }
    }

    #[inline]
    fn count_block(&mut self, block: &[u8; BLOCK]) -> Option<usize> {
        let BlockMasks {
            opening, closing, ..
        } = self.classify(block);
        let mut brackets = opening | closing;
        while brackets != 0 {
            let position = brackets.trailing_zeros();
            self.depth = self.depth + 2 * (opening >> position & 1) as usize - 1;
            if self.depth == 0 {
                return Some(position as usize + 1);
            }
            brackets &= brackets - 1;
        }
        None
    }

    /// The separators outside of all brackets. `None` if a closing bracket has no opening one.
    #[inline(always)]
    fn find_outer_separators(&mut self, block: &[u8; BLOCK]) -> Option<u64> {
        let masks = self.classify(block);
        let mut nested = u64::from(self.depth > 0).wrapping_neg();
        let mut brackets = masks.opening | masks.closing;
        while brackets != 0 {
            let (position, before) = (brackets.trailing_zeros(), self.depth);
            self.depth = (before + 2 * (masks.opening >> position & 1) as usize).checked_sub(1)?;
            nested ^= u64::from(before + self.depth == 1).wrapping_neg() << position;
            brackets &= brackets - 1;
        }
        Some(masks.separators & !nested)
    }

    /// The bytes that follow an odd number of backslashes.
    #[inline]
    fn find_escaped(&mut self, backslashes: u64) -> u64 {
        let first = u64::from(self.is_escaped);
        let runs = backslashes & !first;
        // The subtraction borrows through each run, so its bits alternate from the start of the run.
        let alternating = (runs << 1 | ODD_BITS).wrapping_sub(runs) ^ ODD_BITS;
        self.is_escaped = (alternating & backslashes) >> 63 == 1;
        alternating ^ (backslashes | first)
    }
}

/// The characters of a block that are outside of strings.
struct BlockMasks {
    opening: u64,
    closing: u64,
    /// Commas and colons.
    separators: u64,
}

/// Calls `visit` with the key and the value of each member. The key has no quotes, but keeps its
/// escapes. `None` if the text is no object, or if `visit` fails.
pub(super) fn split_members<'a>(
    object: &'a [u8],
    mut visit: impl FnMut(&'a [u8], &'a [u8]) -> Option<()>,
) -> Option<()> {
    let content = object.strip_prefix(b"{")?.strip_suffix(b"}")?;
    if content.trim_ascii().is_empty() {
        return Some(());
    }
    let (blocks, rest) = content.as_chunks::<BLOCK>();
    let mut last = [b' '; BLOCK];
    last[..rest.len()].copy_from_slice(rest);
    last[rest.len()] = b',';
    let (mut counter, mut start, mut key) = (BracketCounter::default(), 0, None);
    for (index, block) in blocks.iter().chain([&last]).enumerate() {
        let mut separators = counter.find_outer_separators(block)?;
        while separators != 0 {
            let end = index * BLOCK + separators.trailing_zeros() as usize;
            let text = content[start..end].trim_ascii();
            match key.take() {
                Some(key) => visit(key, text)?,
                None => key = Some(text.strip_prefix(b"\"")?.strip_suffix(b"\"")?),
            }
            start = end + 1;
            separators &= separators - 1;
        }
    }
    (key.is_none() && start > content.len()).then_some(())
}

/// The length of the string at the start of `bytes`, if it has less than 32 bytes and no escape.
#[inline]
pub(super) fn plain_string_length(bytes: &[u8]) -> Option<usize> {
    let content = bytes.strip_prefix(b"\"")?;
    let [low, high] = *content.as_chunks().0.first_chunk()?;
    let (low, high) = (u8x16::new(low), u8x16::new(high));
    let parts = [low, high, u8x16::splat(0), u8x16::splat(0)];
    let length = (find(parts, b'"') | find(parts, b'\\')).trailing_zeros() as usize;
    (length < 32 && content[length] == b'"').then_some(length)
}

/// Like `array::map`, which is not always inlined. Its calls would take more time than the search.
#[inline(always)]
fn map_parts<T, U>([a, b, c, d]: [T; 4], map: impl Fn(T) -> U) -> [U; 4] {
    [map(a), map(b), map(c), map(d)]
}

/// The mask of the bytes that equal `wanted`.
#[inline(always)]
fn find(bytes: [u8x16; 4], wanted: u8) -> u64 {
    let [a, b, c, d] = map_parts(bytes, |part| {
        part.cmp_eq(u8x16::splat(wanted)).move_mask() as u64
    });
    a | b << 16 | c << 32 | d << 48
}

/// Sets the bits from the first bit of each pair up to the second one.
#[inline]
fn fill_pairs(mask: u64) -> u64 {
    [1, 2, 4, 8, 16, 32]
        .iter()
        .fold(mask, |mask, shift| mask ^ mask << shift)
}

#[cfg(test)]
mod tests {
    use super::BracketCounter;

    #[test]
    fn escapes_and_brackets_in_strings_at_every_position() {
        for padding in 0..130 {
            for backslashes in [0, 1, 2, 3, 32, 65] {
                let text = " ".repeat(padding) + &"\\".repeat(backslashes);
                let value = serde_json::json!([text, { text.clone() + "\"]}": [[], "{é"] }]);
                let value = value.to_string();
                let input = format!("{value},{value}");
                for size in [1, 64, 65, 100, 4096] {
                    let mut counter = BracketCounter::default();
                    let mut chunks = input.as_bytes().chunks(size).enumerate();
                    let end = chunks.find_map(|(at, it)| Some(at * size + counter.find_end(it)?));
                    assert_eq!(end, Some(value.len()), "{value} in chunks of {size}");
                }
            }
        }
    }
}
