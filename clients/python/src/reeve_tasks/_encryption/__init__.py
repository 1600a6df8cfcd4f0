"""Encrypts the values and texts of tasks. docs/reference/values.md describes the formats."""
