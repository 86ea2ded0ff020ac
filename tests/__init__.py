"""The tests. Those in Python are modules of this package: docs/internals/development.md."""
