"""Finds out from a provider's documentation which arguments take which type's ID.

This is only used to choose trial values and to reject a wrong ID format. It is never the
source of a format.
"""

import re
from collections import Counter, defaultdict
from pathlib import Path

BLOCK = re.compile(r'^resource "(\w+)" .*?^}', re.MULTILINE | re.DOTALL)
ID_REFERENCE = re.compile(r"^  (\w+) *= *(?:data\.)?(\w+)\.[\w-]+\.id$", re.MULTILINE)
AZURE_IMPORT = re.compile(r"""terraform import (\w+)\.\S+ +["']?(/subscriptions/[^\s"']+)""")


class Documentation:
    def __init__(self, checkout: Path) -> None:
        # The ID in each Azure type's import example.
        self.sample_ids: dict[str, str] = {}
        # How often the examples pass each type's ID to an argument. Keyed by
        # `TYPE.ARGUMENT`, and by `ARGUMENT` alone for the total across types.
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
        """Returns the type whose ID the examples most often pass to this argument."""
        owners = self.owners.get(f"{resource_type}.{argument}")
        if not owners and argument.endswith("_id"):
            owners = self.owners.get(argument)
        return owners.most_common(1)[0][0] if owners else None
