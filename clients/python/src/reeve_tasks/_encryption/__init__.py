"""Encrypts the values and texts of tasks. docs/reference/rules/values.md describes the formats."""
