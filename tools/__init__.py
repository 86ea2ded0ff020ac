"""The tools. Those in Python that share code are modules of this package."""
