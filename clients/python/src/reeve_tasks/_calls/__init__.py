"""The calls that a handler makes through its console."""
