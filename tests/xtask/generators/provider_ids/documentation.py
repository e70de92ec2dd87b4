"""Reads from the manual of a provider which arguments take the id of which type.

These facts choose the values of a trial, and can refute a form. They never give one.
"""

import re
from collections import Counter, defaultdict
from pathlib import Path

BLOCK = re.compile(r'^resource "(\w+)" .*?^}', re.MULTILINE | re.DOTALL)
ID_REFERENCE = re.compile(r"^  (\w+) *= *(?:data\.)?(\w+)\.[\w-]+\.id$", re.MULTILINE)
AZURE_IMPORT = re.compile(r"""terraform import (\w+)\.\S+ +["']?(/subscriptions/[^\s"']+)""")


class Documentation:
    def __init__(self, checkout: Path) -> None:
        self.sample_ids: dict[str, str] = {}
        # By `TYPE.ARGUMENT`, and by `ARGUMENT` for all types.
        self.owners: dict[str, Counter[str]] = defaultdict(Counter)
        pages = sorted((checkout / "website/docs/r").glob("*.markdown"))
        if not pages:
            raise SystemExit(f"{checkout} has no pages in website/docs/r")
        for page in pages:
            text = page.read_text("utf-8")
            self.sample_ids.update(AZURE_IMPORT.findall(text))
            for block in BLOCK.finditer(text):
                for argument, owner in ID_REFERENCE.findall(block[0]):
                    self.owners[f"{block[1]}.{argument}"][owner] += 1
                    self.owners[argument][owner] += 1

    def find_owner(self, resource_type: str, argument: str) -> str | None:
        """The type whose id the argument takes."""
        owners = self.owners.get(f"{resource_type}.{argument}")
        if not owners and argument.endswith("_id"):
            owners = self.owners.get(argument)
        return owners.most_common(1)[0][0] if owners else None
