"""The producer. `AsyncReeve` has the logic, and `Reeve` runs the same coroutines with blocking I/O."""
