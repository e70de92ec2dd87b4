# This batch has no lists.
