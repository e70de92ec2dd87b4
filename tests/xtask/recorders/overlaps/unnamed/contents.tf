# This batch has no contents.
