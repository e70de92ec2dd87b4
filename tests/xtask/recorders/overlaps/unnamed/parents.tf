# This batch has no parents.
