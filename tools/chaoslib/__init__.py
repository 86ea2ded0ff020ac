"""The program tools/chaos: tests/chaos/README.md describes it."""
