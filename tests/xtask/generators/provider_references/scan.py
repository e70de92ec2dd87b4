"""Finds the arguments that refer to an attribute of another resource.

The scanner handles HCL embedded in other text, such as Markdown or a Go string. It only
counts a reference that is an argument's entire value, or an entire list element.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import NamedTuple

HEADER = re.compile(
    r'(?:^|`)[ \t]*(resource|data) +"([a-z0-9]+_\w+)" +[^\s{]+ *\{', re.MULTILINE
)
TOKEN = re.compile(
    r"""
      (?:\#|//)[^\n]* | /\*.*?\*/                       # a comment
    | "(?:\$\{[^}\n]*\}|\\.|[^"\n])*"                   # a string
    | <<-?\w+                                           # the start of a heredoc
    | [\w%](?:[\w%.*-]|\[[^\[\]\n]*\])*                 # a name, with indexes
    | == | != | <= | >= | => | [^ \t\r]
    """,
    re.VERBOSE | re.DOTALL,
)
INDEX = re.compile(r"\[[^\[\]]*\]|\.(?:\d+|\*)(?=\.|$)")
REFERENCE = re.compile(r"(data\.)?([a-z0-9]+_\w+)\.[\w%-]+\.([a-z_][\w.]*)")
PLAIN_KEY = re.compile(r"[A-Za-z_][\w:./-]*")

# These arguments belong to Terraform, so they say nothing about the resource type.
META_ARGUMENTS = {
    "connection",
    "count",
    "depends_on",
    "for_each",
    "lifecycle",
    "provider",
    "provisioner",
}
# These functions pass their arguments' values through unchanged.
TRANSPARENT_CALLS = {"jsonencode", "yamlencode", "tolist", "toset", "concat", "flatten"}
VALUE_ENDS = {"\n", ",", "]", "}", ")"}


class Reference(NamedTuple):
    """An argument of `user_type` whose value is an attribute of `owner_type`."""

    mode: str
    user_type: str
    path: str
    owner_type: str
    owner_attribute: str


@dataclass
class Scope:
    """An open bracket or heredoc."""

    closer: str
    path: tuple[str, ...]
    # False inside an expression that may change the value, such as `format(...)`.
    is_plain: bool = True
    is_dynamic: bool = False
    # The argument whose value is being read, and the tokens of that value so far.
    key: str | None = None
    tokens: list[str] = field(default_factory=list)

    def value_path(self) -> tuple[str, ...]:
        return self.path if self.key is None else (*self.path, self.key)


def normalize_key(token: str) -> str:
    """Unquotes a key, or returns `*` if it is an expression."""
    key = token.strip('"')
    return key if PLAIN_KEY.fullmatch(key) else "*"


def parse_reference(token: str) -> tuple[str, str] | None:
    """Returns the referenced type and attribute, if the token is a single reference."""
    if token.startswith('"${') and token.endswith('}"'):
        token = token[3:-2].strip()
    match = REFERENCE.fullmatch(INDEX.sub("", token))
    return ((match[1] or "") + match[2], match[3]) if match else None


def open_scope(parent: Scope, opener: str) -> Scope:
    """Returns the scope that a bracket or a heredoc starts."""
    closer = {"{": "}", "[": "]", "(": ")"}.get(opener) or opener.lstrip("<-")
    before = parent.tokens
    if opener == "{" and parent.closer == "}" and parent.key is None and before:
        is_dynamic = before[0] == "dynamic"
        name = normalize_key(before[-1] if is_dynamic else before[0])
        # A dynamic block's `content` isn't part of the path in the provider's schema.
        path = parent.path if parent.is_dynamic else (*parent.path, name)
        return Scope(closer, path, parent.is_plain, is_dynamic)
    is_call = opener == "(" and len(before) == 1 and before[0] in TRANSPARENT_CALLS
    is_plain = parent.is_plain and (is_call or not before)
    return Scope(closer, parent.value_path(), is_plain)


def scan_values(body: str) -> Iterator[tuple[tuple[str, ...], str]]:
    """Yields the path and the token of each value that is a single token."""
    stack = [Scope("}", ())]
    for token in TOKEN.findall(body):
        scope = stack[-1]
        if token.startswith(("#", "//", "/*")):
            continue
        if token in VALUE_ENDS or token == scope.closer:
            is_value = scope.key is not None or scope.closer in ("]", ")")
            is_argument = scope.is_plain and not scope.is_dynamic
            if is_value and is_argument and len(scope.tokens) == 1:
                yield scope.value_path(), scope.tokens[0]
            scope.key, scope.tokens = None, []
            if token == scope.closer:
                stack.pop()
            if not stack:
                return
        elif token in ("{", "[", "(") or token.startswith("<<"):
            stack.append(open_scope(scope, token))
            scope.tokens.append(token)
        elif token == "for" and not scope.tokens:
            scope.is_plain = False
        elif token in ("=", ":") and scope.closer == "}" and scope.key is None:
            scope.key = normalize_key("".join(scope.tokens))
            scope.tokens = []
        else:
            scope.tokens.append(token)


def scan_text(text: str) -> Iterator[Reference]:
    """Yields the references of each `resource` and `data` block."""
    headers = list(HEADER.finditer(text))
    # Stop at the next header, in case a block's brackets are unbalanced.
    ends = [header.start() for header in headers[1:]] + [len(text)]
    for header, end in zip(headers, ends, strict=False):
        mode = "managed" if header[1] == "resource" else "data"
        for path, token in scan_values(text[header.end() : end]):
            owner = parse_reference(token)
            if owner and path and path[0] not in META_ARGUMENTS:
                yield Reference(mode, header[2], ".".join(path), *owner)
