"""Converts values to their stored form and back. `codec` is the entry point."""
