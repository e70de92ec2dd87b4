# This batch has no children.
