"""The HTTP client. Its logic is written once, as coroutines over an `Io` that either blocks or uses asyncio."""
